// Tests how the conditions of a search are read.
#include "common/base/field_match.h"

#include "tests/support/catch.h"

namespace baton::client::field_match_test {
namespace {

std::string read(std::string_view text) {
  const Result<FieldMatch> match = parse_field_match(text);
  return match.ok() ? match.value().path + "|" + match.value().value : match.status().message();
}

TEST_CASE("a condition is read as people type it") {
  for (const char* text :
       {"customer=4711", " customer = 4711 ", "customer==4711", "customer='4711'",
        "customer=“4711”", "\"customer\"=4711", "'customer'='4711'", "\"customer=4711\"",
        "\uFEFFcustomer=4711\u00A0\r\n", "customer=\"4711\""})
    CHECK(read(text) == "customer|4711");
  CHECK(read("order.url=a?b=c") == "order.url|a?b=c");
  CHECK(read("name=\" Zo\\u00eb\"") == "name| Zoë");
  CHECK(read("name=\"a\" b") == "name|\"a\" b");
  CHECK(read("note=") == "note|");
}

TEST_CASE("a refusal names its cause") {
  CHECK(read("4711").contains("FIELD=VALUE"));
  CHECK(read("total>=5").contains("only equal values"));
  CHECK(read("=5").contains("1 to 200 bytes"));
  CHECK(read("a=\xff").contains("UTF-8"));
  CHECK(read("a=" + std::string(1025, 'x')).contains("1,024 bytes"));
  CHECK_FALSE(validate_field_matches(std::vector<FieldMatch>(9, {"a", "b"})).ok());
}

}  // namespace
}  // namespace baton::client::field_match_test

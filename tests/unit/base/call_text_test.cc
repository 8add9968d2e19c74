// Tests how a task is written as a call.
#include "common/base/text/call_text.h"

#include "common/base/random.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"
#include "tests/support/catch.h"

namespace baton::call_text_test {
namespace {

TEST_CASE("the members of a JSON object are the arguments") {
  CHECK(call_text("send_invoice", R"({"customer": 4875})") == "send_invoice(customer=4875)");
  CHECK(call_text("f", R"({"a":"Zo\u00eb","b":[1,null],"c":{"d":true}})") ==
        R"(f(a="Zoë", b=[1, null], c={d: true}))");
  CHECK(call_text("f", "\xef\xbb\xbf{\r\n\"id\": 12345678901234567890\r\n}\r\n") ==
        "f(id=12345678901234567890)");
  CHECK(call_text("f", "{}") == "f()");
  CHECK(call_text("f", "") == "f()");
}

TEST_CASE("any other payload is one argument") {
  CHECK(call_text("f", "[1,2,3,4,5,6,7]") == "f([1, 2, 3, 4, 5, …])");
  CHECK(call_text("f", "42") == "f(42)");
  CHECK(call_text("f", "42 apples\n") == R"(f("42 apples"))");
  CHECK(call_text("f", "\xff\xfe") == "f(…)");
  CHECK(call_text("f", std::nullopt) == "f(…)");
}

TEST_CASE("long, deep and cut payloads are shortened") {
  CHECK(call_text("f", R"({"a":")" + std::string(99, 'x') + R"(","b":1})") ==
        "f(a=\"" + std::string(40, 'x') + "…\", b=1)");
  CHECK(call_text("f", R"({"a":{"b":{"c":{"d":1}}},"e":2})") == "f(a={b: {c: {…}}}, e=2)");
  CHECK(call_text("f", R"({"a":1,"b":[2,"cut)") == "f(a=1, b=[2, …])");
  CHECK(call_text("f", R"({"a":1,"b":2,"c":3})", 8) == "f(a=1, b=2, …)");
}

TEST_CASE("secrets are masked, wherever they are") {
  CHECK(call_text("f", R"({"user":"ada","password":"x","db":{"API_KEY":["x"]}})") ==
        R"(f(user="ada", password=***, db={API_KEY: ***}))");
  CHECK(call_text("f", R"({"to\u006ben":"x"})") == "f(token=***)");
  CHECK(call_text("f", R"({"secret":"cut)") == "f(secret=…)");
  CHECK(call_text("f", "user=ada&password=x") == "f(***)");
  CHECK(call_text("f", "{'password': 'x'}") == "f(…)");
  CHECK(call_text("f", R"({"url":"postgres://ada:x@db/shop"})") == "f(url=***)");
  CHECK(call_text("f", R"({"body":"{\"token\":\"x\"}"})") == "f(body=***)");
  CHECK(call_text("f", R"([["Authorization","Bearer x"],"https://h/?key=x"])") ==
        R"(f([["Authorization", ***], ***]))");
  CHECK(contains_secret("{'user': 'ada', 'password': 'x'}"));
  CHECK(contains_secret("{'stripe_key': 'x'}"));
  for (const char* name :
       {"stripe_key", "signingKey", "dbPass", "X-Auth-Token", "client_secret", "cardNumber", "PIN"})
    CHECK(is_secret_name(name));
  for (const char* name : {"author", "passenger", "shipping", "key", "X-Idempotency-Key",
                           "source_s3_key", "monkey", "customer"})
    CHECK_FALSE(is_secret_name(name));
}

TEST_CASE("a call is one short line of harmless text, whatever the payload is") {
  const std::vector<std::string> pieces{"{",     "}",  "[",    "]",       ",",       ":",
                                        "\"a\"", "\"", "\x1b", "\\u001b", "\\u202e", "\xc3\xab",
                                        "\xff",  "1",  "\n",   "{\"a\":"};
  Random random(83);
  for (int round = 0; round < 5000; ++round) {
    std::string payload;
    for (std::uint64_t n = random.next() % 40; n > 0; --n)
      payload += pieces[random.next() % pieces.size()];
    const std::string call = call_text("f\x1b", payload);
    if (!is_utf8(call) || visible(call) != call || call.size() > 400) FAIL(payload);
  }
}

}  // namespace
}  // namespace baton::call_text_test

#include "common/base/text/json_reader.h"

#include <nlohmann/json.hpp>

#include "common/base/random.h"
#include "gateway/http/json_writer.h"
#include "tests/support/catch.h"

namespace baton::http::json_reader_test {
namespace {

std::optional<std::string> copy_of(std::string_view text) {
  JsonReader json(text);
  std::string copy;
  if (json.read_value(copy) && json.expect_end()) return copy;
  CHECK_FALSE(json.error().ok());
  return std::nullopt;
}

std::string random_text(Random& random, const std::vector<std::string>& pieces) {
  std::string text;
  for (auto left = random.below(7); left > 0; --left) text += pieces[random.below(pieces.size())];
  return text;
}

TEST_CASE("half of a surrogate pair is replaced in a string and kept in a value") {
  const std::string text = R"("a\ud83e \udd14\uD83E\ud83e\udd14\ud83e\n\ud83e")";
  std::string content;
  CHECK(JsonReader(text).read_string(content));
  CHECK(content == "a\ufffd \ufffd\ufffd\U0001f914\ufffd\n\ufffd");
  CHECK(copy_of(text) == "\"a\\ud83e \\udd14\\uD83E\U0001f914\\ud83e\\n\\ud83e\"");
}

TEST_CASE("numbers beyond a double are kept") {
  const std::string text = "[1e999,-1E-999," + std::string(400, '9') + "]";
  CHECK(copy_of(text) == text);
}

TEST_CASE("an error quotes only what is wrong, however much comes before and after it") {
  const std::string text = std::string(1 << 20, '\n') + std::string(1 << 20, 'x');
  JsonReader json(text);
  std::string copy;
  CHECK_FALSE(json.read_value(copy));
  CHECK(json.error().message() ==
        "the body is not JSON: at line 1048577, column 1, expected a value but found "
        "'xxxxxxxxxxxxxxxx'");
}

TEST_CASE("values are accepted as nlohmann-json accepts them") {
  const std::vector<std::string> pieces = {
      "[", "[", "]",   "]",    "{",      "}",       ",",    ":",    " ",    "0",    "7",
      "-", ".", "e1,", "E+2]", "\"a\":", "{\"b\":", "\"\"", "\r\n", "true", "null", "fals"};
  Random random(GENERATE(1U, 2U));
  int valid = 0;
  for (int round = 0; round < 5000; ++round) {
    const std::string text = random_text(random, pieces);
    for (const std::string& whole : {text, "[" + text + "]", "{\"k\":" + text + "}"}) {
      const auto copy = copy_of(whole);
      if (copy.has_value() != nlohmann::json::accept(whole)) FAIL(whole);
      if (copy && nlohmann::json::parse(*copy) != nlohmann::json::parse(whole)) FAIL(whole);
      valid += copy ? 1 : 0;
    }
  }
  CHECK(valid > 1000);
}

// Payloads keep the bytes that 0.2.0 gave them, since a repeated requestId compares them.
TEST_CASE("strings are read and written byte for byte as nlohmann-json does") {
  const std::vector<std::string> pieces = {
      "a",         "\\",      "\\\\",           "\\\"",     "\\/",     "\\b\\f",
      "\\n\\r\\t", "\\u12",   "\x7f",           "\\u001F",  "\\u0000", "\\u0022",
      "\\u00e9",   "\\u20AC", "\\ud83e\\udd14", "é",        "\x01",    "\n",
      "\xe2",      "\x82",    "\xf0\x9f",       "\xed\xa0", "\xff"};
  Random random(GENERATE(1U, 2U));
  for (int round = 0; round < 5000; ++round) {
    const std::string raw = random_text(random, pieces);
    std::string written;
    append_json_string(written, raw);
    if (written !=
        nlohmann::json(raw).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace))
      FAIL(raw);
    const std::string text = '"' + raw + '"';
    const auto theirs = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
    if (theirs.is_discarded()) {
      // An escaped backslash can split a pair, whose other half only we accept.
      if (copy_of(text) && raw.find("\\\\ud83e") == std::string::npos) FAIL(text);
      continue;
    }
    std::string content;
    if (!JsonReader(text).read_string(content) || content != theirs.get<std::string>()) FAIL(text);
    if (copy_of(text) != theirs.dump()) FAIL(text);
  }
}

TEST_CASE("a byte that needs an escape is found at any place of a long text") {
  for (int byte = 0; byte < 256; ++byte) {
    const bool plain = byte >= ' ' && byte < 0x80 && byte != '"' && byte != '\\';
    for (std::size_t at = 0; at < 20; ++at) {
      std::string text(20, 'x');
      text[at] = static_cast<char>(byte);
      if (unescaped_length(text) != (plain ? text.size() : at)) FAIL(byte << " at " << at);
    }
  }
}

}  // namespace
}  // namespace baton::http::json_reader_test

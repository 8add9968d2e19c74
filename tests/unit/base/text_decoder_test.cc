#include "common/base/text/text_decoder.h"

#include "tests/support/catch.h"

using namespace baton;
using namespace std::string_literals;

namespace {

constexpr std::size_t kWhole = 100;

// Decodes `file` in chunks of `piece` bytes. Returns "refused" on error.
std::string read(const std::string& file, std::size_t piece) {
  TextDecoder decoder;
  std::string text;
  for (std::size_t at = 0; at < file.size(); at += piece) {
    if (!decoder.add(std::string_view(file).substr(at, piece), text).ok()) return "refused";
  }
  return decoder.end(text).ok() ? text : "refused";
}

}  // namespace

TEST_CASE("a byte order mark is stripped, and UTF-16 is converted to UTF-8") {
  const std::string text = "gr\xc3\xbc\xc3\x9f \xe4\xbd\xa0\xf0\x9f\x98\x80\r\n";
  const std::string little = "\xff\xfeg\0r\0\xfc\0\xdf\0 \0\x60\x4f\x3d\xd8\0\xde\r\0\n\0"s;
  const std::string big = "\xfe\xff\0g\0r\0\xfc\0\xdf\0 \x4f\x60\xd8\x3d\xde\0\0\r\0\n"s;
  for (const std::size_t piece :
       {std::size_t{1}, std::size_t{2}, std::size_t{3}, std::size_t{5}, kWhole}) {
    CHECK(read("\xef\xbb\xbf" + text, piece) == text);
    CHECK(read(little, piece) == text);
    CHECK(read(big, piece) == text);
  }
}

TEST_CASE("input without a byte order mark is unchanged") {
  for (const std::string& file : {""s, "a"s, "plain\n"s, "\xef"s, "\xef\xbb"s, "\xff"s, "\xfe"s,
                                  "\xffg"s, "a\0b\0"s, "x\xef\xbb\xbf"s, "gr\xfc\xdf"s}) {
    for (const std::size_t piece : {std::size_t{1}, std::size_t{2}, kWhole})
      CHECK(read(file, piece) == file);
  }
}

TEST_CASE("only the first byte order mark is stripped") {
  CHECK(read("\xef\xbb\xbf\xef\xbb\xbfx", kWhole) == "\xef\xbb\xbfx");
}

TEST_CASE("damaged UTF-16, and UTF-32, are refused") {
  for (const std::size_t piece : {std::size_t{1}, std::size_t{2}, kWhole}) {
    CHECK(read("\xff\xfeg\0x"s, piece) == "refused");         // half a character
    CHECK(read("\xff\xfe\x3d\xd8g\0"s, piece) == "refused");  // half a pair
    CHECK(read("\xff\xfe\x3d\xd8"s, piece) == "refused");     // the same at the end
    CHECK(read("\xff\xfe\0\xde"s, piece) == "refused");       // the other half
    CHECK(read("\xff\xfe\0\0g\0\0\0"s, piece) == "refused");
  }
}

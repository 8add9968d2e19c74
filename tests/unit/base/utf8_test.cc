#include "common/base/text/utf8.h"

#include <string>

#include "common/base/text/visible.h"
#include "tests/support/catch.h"

using namespace baton;
using namespace std::string_literals;

TEST_CASE("invalid UTF-8 is detected") {
  CHECK(is_utf8(""));
  CHECK(is_utf8("plain"));
  CHECK(is_utf8("gr\xc3\xbc\xc3\x9f \xe4\xbd\xa0 \xf0\x9f\x98\x80"));
  CHECK(is_utf8("zero\0byte"s));

  CHECK_FALSE(is_utf8("\xff"));
  CHECK_FALSE(is_utf8("\xc3"));              // cut off
  CHECK_FALSE(is_utf8("\x80"));              // begins in the middle
  CHECK_FALSE(is_utf8("\xc0\xaf"));          // overlong
  CHECK_FALSE(is_utf8("\xe0\x9f\xbf"));      // overlong, in three bytes
  CHECK_FALSE(is_utf8("\xf0\x8f\xbf\xbf"));  // overlong, in four
  CHECK_FALSE(is_utf8("\xed\xa0\x80"));      // a surrogate
  CHECK_FALSE(is_utf8("\xf4\x90\x80\x80"));  // above U+10FFFF
  CHECK_FALSE(is_utf8("fine, then \xff"));
}

TEST_CASE("a cut keeps whole characters, and cuts invalid UTF-8 at the limit") {
  CHECK(utf8_cut("plain", 5) == "plain");
  CHECK(utf8_cut("plain", 2) == "pl");
  CHECK(utf8_cut("a\xc3\xbc", 2) == "a");
  CHECK(utf8_cut("\xf0\x9f\x98\x80\xf0\x9f\x98\x80", 7) == "\xf0\x9f\x98\x80");
  CHECK(utf8_cut("\xf0\x9f\x98\x80", 3).empty());
  CHECK(utf8_cut("\x80\x80\x80\x80\x80\x80\x80", 6).size() == 6);
}

TEST_CASE("a character is as long as its first byte says, if all of it is there") {
  CHECK(utf8_length("ab") == 1);
  CHECK(utf8_length("\xc3\xbc.") == 2);
  CHECK(utf8_length("\xe4\xbd\xa0.") == 3);
  CHECK(utf8_length("\xf0\x9f\x98\x80.") == 4);
  CHECK(utf8_length("\xe4\xbd.") == 0);
}

TEST_CASE("visible text has no controls and no invalid bytes, and keeps their neighbours") {
  for (const char* control : {"\t", "\x1f", "\x7f", "\u0080", "\u009f", "\u061c", "\u200e",
                              "\u200f", "\u2028", "\u202c", "\u2069"})
    CHECK(visible("a"s + control + "b") == "a b");
  const std::string harmless = " ~\u00a0\u05d0\u200d\u2027\u202f\u2065\U0001f600";
  CHECK(visible(harmless) == harmless);
  CHECK(visible("\x9b\xe2\x80") == "\ufffd\ufffd\ufffd");
  CHECK(json_escape("\x7f") + json_escape("\u2028") == "\\u007f\\u2028");
}

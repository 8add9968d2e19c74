#include "agent/exec/kept_output.h"

#include <algorithm>
#include <string>

#include "agent/exec/last_line.h"
#include "common/base/text/utf8.h"
#include "tests/support/catch.h"

using namespace baton;
using namespace baton::exec;

namespace {

KeptOutput output_of(const std::string& text, std::size_t piece = 64 << 10) {
  KeptOutput output;
  for (std::size_t at = 0; at < text.size(); at += piece) output.add(text.substr(at, piece));
  return output;
}

std::string numbers(std::size_t bytes) {
  std::string text;
  for (std::size_t n = 0; text.size() < bytes; ++n) text += std::to_string(n) + "\n";
  text.resize(bytes);
  return text;
}

}  // namespace

TEST_CASE("what fits is kept as it is") {
  CHECK(output_of("").cut(0).bytes.empty());
  CHECK(output_of("123").cut(3).bytes == "123");
  for (const std::size_t size : {kResultBytesMax / 2, kResultBytesMax - 1, kResultBytesMax}) {
    const std::string text = numbers(size);
    const KeptOutput::Cut cut = output_of(text).cut(kResultBytesMax);
    CHECK(cut.bytes == text);
    CHECK(cut.left_out == 0);
  }
}

TEST_CASE("long output keeps its beginning and end, with a note of the missing bytes") {
  for (const std::size_t size : {kResultBytesMax + 1, 3 * kResultBytesMax, std::size_t{700'000}}) {
    for (const std::size_t bytes_max : {kResultBytesMax, std::size_t{600'000}, std::size_t{100}}) {
      if (size <= bytes_max) continue;
      const std::string text = numbers(size);
      const KeptOutput::Cut cut = output_of(text, 4097).cut(bytes_max);
      INFO(size << " to " << bytes_max);
      CHECK(cut.bytes.size() <= bytes_max);
      CHECK(cut.bytes.size() + 12 >= bytes_max);
      const std::string note = "\n[baton: " + std::to_string(cut.left_out) + " bytes left out]\n";
      const std::size_t at = cut.bytes.find(note);
      REQUIRE(at != std::string::npos);
      const std::string end = cut.bytes.substr(at + note.size());
      CHECK(text.starts_with(cut.bytes.substr(0, at)));
      CHECK(text.ends_with(end));
      CHECK(at + end.size() + cut.left_out == size);
    }
  }
}

TEST_CASE("no character is cut in two") {
  std::string text;
  for (int i = 0; i < 200; ++i) text += "\xe2\x82\xac\xf0\x9f\x90\x98\xc3\xa4x";
  for (std::size_t bytes_max = 0; bytes_max < 200; ++bytes_max) {
    const KeptOutput::Cut cut = output_of(text).cut(bytes_max);
    INFO(bytes_max);
    CHECK(cut.bytes.size() <= bytes_max);
    CHECK(is_utf8(cut.bytes));
    CHECK(cut.left_out > 0);
  }
}

TEST_CASE("bytes that are no text are cut where the limit is") {
  const KeptOutput::Cut cut = output_of(std::string(1000, '\x80')).cut(200);
  CHECK(cut.bytes.size() + 1 >= 200);
  const auto kept = std::count(cut.bytes.begin(), cut.bytes.end(), '\x80');
  CHECK(cut.left_out == 1000 - static_cast<std::uint64_t>(kept));
}

TEST_CASE("the last line is short, plain UTF-8, however it arrives") {
  const auto last_of = [](const std::string& text) {
    LastLine line;
    for (const char& byte : text) line.add({&byte, 1});
    return line.text();
  };
  CHECK(last_of(" \n\t\r\n").empty());
  CHECK(last_of("first\n  \xc3\xa4\tb \r\n \n") == "\xc3\xa4 b");
  CHECK(last_of("\x1b]8;;file:///a\x1b\\x.c\x1b]8;;\a: error") == "x.c: error");
  CHECK(last_of("10%\r20%\rfailed") == "failed");
  CHECK(last_of("\x1b[1;31merror\x1b(B:\a\xff\n\x1b[0m") == "error: \xef\xbf\xbd");
  CHECK(last_of(std::string(252, 'x') + "\xc3\xa4" + std::string(9999, 'y')) ==
        std::string(252, 'x') + "...");
}

#include "common/base/text/json_reader.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "common/base/text/json_string.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton {
namespace {

constexpr std::size_t kUnitEscapeBytes = 6;  // \uXXXX
constexpr std::uint32_t kFirstHalves = 0xd800;
constexpr std::uint32_t kSecondHalves = 0xdc00;
constexpr std::uint32_t kHalves = 0x400;  // of each kind

// What a backslash makes of this letter, or 0.
std::uint32_t meaning_of(char letter) {
  constexpr std::string_view kLetters = "n\"\\/trbf";
  constexpr std::string_view kMeanings = "\n\"\\/\t\r\b\f";
  for (std::size_t at = 0; at < kLetters.size(); ++at) {
    if (kLetters[at] == letter) return static_cast<unsigned char>(kMeanings[at]);
  }
  return 0;
}

// REQUIRES: `character` is not ASCII.
void append_wide(std::string& out, std::uint32_t character) {
  constexpr std::array<std::uint32_t, 4> kLeads = {0, 0xc0, 0xe0, 0xf0};
  std::size_t more = character < 0x800 ? 1 : 2;
  if (character >= 0x10000) more = 3;
  out += static_cast<char>(kLeads[more] | character >> (6 * more));
  while (more-- > 0) out += static_cast<char>(0x80U | (character >> (6 * more) & 0x3fU));
}

}  // namespace

char JsonReader::peek() {
  for (; at_ < text_.size(); ++at_) {
    const char c = text_[at_];
    if (c != ' ' && c != '\n' && c != '\r' && c != '\t') return c;
  }
  return '\0';
}

bool JsonReader::take(char sign) {
  peek();
  return skip(sign);
}

bool JsonReader::expect(char sign, std::string_view wanted) { return take(sign) || fail(wanted); }

bool JsonReader::expect_end() {
  peek();
  return at_ == text_.size() || fail("the end");
}

bool JsonReader::read_value(std::string& out) {
  std::string closers;
  while (true) {
    if (!closers.empty() && closers.back() == '}' && !copy_key(out)) return false;
    if (const char first = peek(); first == '{' || first == '[') {
      out += text_[at_++];
      closers += first == '{' ? '}' : ']';
      if (peek() != closers.back()) continue;
    } else if (!copy_scalar(out)) {
      return false;
    }
    for (; !closers.empty() && take(closers.back()); closers.pop_back()) out += closers.back();
    if (closers.empty()) return true;
    if (!take(',')) return fail(closers.back() == '}' ? "',' or '}'" : "',' or ']'");
    out += ',';
  }
}

bool JsonReader::copy_key(std::string& out) {
  if (!copy_string(out, /*as_json=*/true) || !expect(':', "':'")) return false;
  out += ':';
  return true;
}

bool JsonReader::copy_scalar(std::string& out) {
  const char first = peek();
  if (first == '"') return copy_string(out, /*as_json=*/true);
  const std::size_t start = at_;
  if (first == '-' || (first >= '0' && first <= '9')) {
    if (!skip_number()) return false;
  } else {
    for (const std::string_view word : {"true", "false", "null"}) {
      if (text_.substr(start).starts_with(word)) at_ += word.size();
    }
  }
  out += text_.substr(start, at_ - start);
  return at_ > start || fail("a value");
}

bool JsonReader::copy_string(std::string& out, bool as_json) {
  if (!expect('"', "a string in double quotes")) return false;
  if (as_json) out += '"';
  while (true) {
    if (const std::size_t plain = unescaped_length(text_.substr(at_)); plain > 0) {
      out += text_.substr(at_, plain);
      at_ += plain;
    }
    if (skip('"')) break;
    if (at_ == text_.size()) return fail("the end of the string");
    if (static_cast<unsigned char>(text_[at_]) >= 0x80) return fail("UTF-8");
    if (text_[at_] != '\\') return fail("an escape such as \\n for a control character");
    if (!copy_escape(out, as_json)) return false;
  }
  if (as_json) out += '"';
  return true;
}

bool JsonReader::copy_escape(std::string& out, bool as_json) {
  std::uint32_t character = at_ + 1 < text_.size() ? meaning_of(text_[at_ + 1]) : 0;
  if (character != 0) {
    at_ += 2;
  } else if (const auto unit = escaped_unit()) {
    character = *unit;
    at_ += kUnitEscapeBytes;
  } else {
    return fail(R"(an escape such as \\ or \u00e9)");
  }
  if (const std::uint32_t high = character - kFirstHalves; high < 2 * kHalves) {
    const std::uint32_t low = escaped_unit().value_or(0) - kSecondHalves;
    if (high >= kHalves || low >= kHalves) {
      out +=
          as_json ? text_.substr(at_ - kUnitEscapeBytes, kUnitEscapeBytes) : kReplacementCharacter;
      if (!as_json) ++replaced_;
      return true;
    }
    character = 0x10000 + (high * kHalves) + low;
    at_ += kUnitEscapeBytes;
  }
  if (character >= 0x80) {
    append_wide(out, character);
  } else if (as_json) {
    append_json_ascii(out, static_cast<char>(character));
  } else {
    out += static_cast<char>(character);
  }
  return true;
}

bool JsonReader::skip_number() {
  skip('-');
  if (!skip('0') && !skip_digits()) return false;
  if (skip('.') && !skip_digits()) return false;
  if (!skip('e') && !skip('E')) return true;
  if (!skip('+')) skip('-');
  return skip_digits();
}

bool JsonReader::skip_digits() {
  const std::size_t start = at_;
  while (at_ < text_.size() && text_[at_] >= '0' && text_[at_] <= '9') ++at_;
  return at_ > start || fail("a digit");
}

bool JsonReader::skip(char sign) {
  if (at_ == text_.size() || text_[at_] != sign) return false;
  ++at_;
  return true;
}

// The value of the \uXXXX that comes next, if one does.
std::optional<std::uint32_t> JsonReader::escaped_unit() const {
  const std::string_view escape = text_.substr(at_, kUnitEscapeBytes);
  if (escape.size() < kUnitEscapeBytes || !escape.starts_with("\\u")) return std::nullopt;
  std::uint32_t unit = 0;
  const bool whole = std::from_chars(&escape[2], escape.end(), unit, 16).ptr == escape.end();
  return whole ? std::optional(unit) : std::nullopt;
}

bool JsonReader::fail(std::string_view wanted) {
  wanted_ = wanted;
  return false;
}

std::string_view JsonReader::advice() const {
  const std::string_view rest = text_.substr(at_);
  if (rest.starts_with("NaN") || rest.starts_with("Infinity"))
    return ". JSON has no such number: send null or a string";
  if (wanted_ == "the end" && rest.starts_with('{'))
    return ". Several objects go into one list: [{...}, {...}]";
  const bool closes = rest.starts_with('}') || rest.starts_with(']');
  return closes && trimmed(text_.substr(0, at_)).ends_with(',') ? ". Remove the comma before it"
                                                                : "";
}

Status JsonReader::error() const {
  const std::string_view before = text_.substr(0, at_);
  const std::string_view found = utf8_cut(text_.substr(at_), 16);
  return Status(ErrorCode::kInvalidArgument,
                "the body is not JSON: at line " +
                    std::to_string(std::ranges::count(before, '\n') + 1) + ", column " +
                    std::to_string(at_ - (before.rfind('\n') + 1) + 1) + ", expected " +
                    std::string(wanted_) + " but found " +
                    (found.empty() ? "the end" : in_quotes(found)) + std::string(advice()));
}

}  // namespace baton

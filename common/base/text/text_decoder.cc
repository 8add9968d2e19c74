#include "common/base/text/text_decoder.h"

#include <algorithm>
#include <array>
#include <cstddef>

namespace baton {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kUtf16LittleMark = "\xff\xfe";
constexpr std::string_view kUtf16BigMark = "\xfe\xff";
constexpr std::string_view kUtf32LittleMark{"\xff\xfe\0\0", 4};
constexpr std::array kMarks{kUtf8Mark, kUtf16BigMark, kUtf32LittleMark};

Status damaged() {
  return {ErrorCode::kInvalidArgument, "it is malformed UTF-16: save it as UTF-8 and try again"};
}

void append_utf8(std::uint32_t character, std::string& text) {
  const auto byte = [&](std::uint32_t value) { text += static_cast<char>(value); };
  const auto rest = [&](int shift) { byte(0x80U | ((character >> shift) & 0x3fU)); };
  if (character < 0x80) return byte(character);
  if (character < 0x800) {
    byte(0xc0U | (character >> 6));
  } else if (character < 0x10000) {
    byte(0xe0U | (character >> 12));
    rest(6);
  } else {
    byte(0xf0U | (character >> 18));
    rest(12);
    rest(6);
  }
  rest(0);
}

}  // namespace

Status TextDecoder::add(std::string_view bytes, std::string& text) {
  if (form_ == Form::kAsItIs) {  // the common case
    text += bytes;
    return {};
  }
  held_ += bytes;
  if (form_ != Form::kUnknown) return convert(text);
  return may_be_mark() ? Status() : recognise(text);
}

Status TextDecoder::end(std::string& text) {
  if (form_ == Form::kUnknown) BATON_RETURN_IF_ERROR(recognise(text));
  return held_.empty() && surrogate_ == 0 ? Status() : damaged();
}

// Returns true if the bytes so far could be an incomplete byte order mark.
bool TextDecoder::may_be_mark() const {
  return std::ranges::any_of(kMarks, [this](std::string_view mark) {
    return held_.size() < mark.size() && mark.starts_with(held_);
  });
}

Status TextDecoder::recognise(std::string& text) {
  const std::string_view held = held_;
  if (held.starts_with(kUtf32LittleMark)) {
    return {ErrorCode::kInvalidArgument, "it is UTF-32: save it as UTF-8 and try again"};
  }
  form_ = held.starts_with(kUtf16LittleMark) ? Form::kUtf16Little
          : held.starts_with(kUtf16BigMark)  ? Form::kUtf16Big
                                             : Form::kAsItIs;
  if (form_ != Form::kAsItIs) {
    held_.erase(0, kUtf16LittleMark.size());
    return convert(text);
  }
  text += held.substr(held.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0);
  held_.clear();
  return {};
}

Status TextDecoder::convert(std::string& text) {
  const std::size_t high = form_ == Form::kUtf16Big ? 0 : 1;
  std::size_t at = 0;
  for (; at + 2 <= held_.size(); at += 2) {
    const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(held_[at + i]); };
    const std::uint32_t unit = std::uint32_t{byte(high)} << 8 | byte(1 - high);
    const bool second_half = unit >= 0xdc00 && unit < 0xe000;
    if (second_half != (surrogate_ != 0)) return damaged();
    if (second_half) {
      append_utf8(0x10000 + ((surrogate_ - 0xd800) << 10) + (unit - 0xdc00), text);
      surrogate_ = 0;
    } else if (unit >= 0xd800 && unit < 0xdc00) {
      surrogate_ = unit;
    } else {
      append_utf8(unit, text);
    }
  }
  held_.erase(0, at);
  return {};
}

}  // namespace baton

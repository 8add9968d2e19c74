#include "agent/exec/kept_output.h"

#include <algorithm>

#include "common/base/text/utf8.h"

namespace baton::exec {
namespace {

constexpr std::size_t kCharacterBytesMax = 4;

std::string note(std::uint64_t left_out) {
  return "\n[baton: " + std::to_string(left_out) + " bytes left out]\n";
}

// Returns true for a UTF-8 continuation byte.
bool goes_on(char byte) { return (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U; }

// Returns the last `size` bytes, or a few less to start at a character boundary.
std::string_view last(std::string_view text, std::size_t size) {
  if (size >= text.size()) return text;
  text.remove_prefix(text.size() - size);
  for (std::size_t less = 0; less < std::min(kCharacterBytesMax, size); ++less) {
    if (!goes_on(text[less])) return text.substr(less);
  }
  return text;
}

}  // namespace

void KeptOutput::add(std::string_view bytes) {
  size_ += bytes.size();
  const std::string_view begin = bytes.substr(0, kHalf - begin_.size());
  begin_ += begin;
  bytes.remove_prefix(begin.size());
  end_ += bytes;
  if (end_.size() > 2 * kHalf) end_.erase(0, end_.size() - kHalf);
}

KeptOutput::Cut KeptOutput::cut(std::size_t bytes_max) const {
  // Bytes may be missing between the two halves, but only within the part that is cut out.
  std::string all = begin_ + end_;
  if (size_ <= bytes_max) return {std::move(all), 0};
  const std::size_t room = bytes_max - std::min(bytes_max, note(size_).size());
  const bool with_end = room >= 2 * kCharacterBytesMax;
  const std::string_view begin = utf8_cut(all, with_end ? room - room / 2 : bytes_max);
  const std::string_view end = with_end ? last(all, room / 2) : std::string_view();
  const std::uint64_t left_out = size_ - begin.size() - end.size();
  std::string bytes(begin);
  if (with_end) bytes.append(note(left_out)).append(end);
  return {std::move(bytes), left_out};
}

}  // namespace baton::exec

#include "common/base/text/base64.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace baton {
namespace {

constexpr std::string_view kAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

constexpr std::uint8_t kNotInAlphabet = 0xff;
constexpr auto kPlacesInAlphabet = [] {
  std::array<std::uint8_t, 256> places{};
  places.fill(kNotInAlphabet);
  std::uint8_t next = 0;
  for (const char c : kAlphabet) places[static_cast<std::uint8_t>(c)] = next++;
  return places;
}();

std::uint8_t byte_at(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint8_t>(bytes[at]);
}

Status not_base64() { return {ErrorCode::kInvalidArgument, "not base64"}; }

}  // namespace

std::string encode_base64(std::string_view bytes) {
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    const std::size_t have = std::min<std::size_t>(3, bytes.size() - at);
    std::uint32_t group = 0;
    for (std::size_t i = 0; i < 3; ++i)
      group = (group << 8) | (i < have ? byte_at(bytes, at + i) : 0U);
    for (std::size_t i = 0; i < 4; ++i) {
      text += i <= have ? kAlphabet[(group >> (18 - 6 * i)) & 0x3fU] : '=';
    }
  }
  return text;
}

Result<std::string> decode_base64(std::string_view text) {
  if (text.size() % 4 != 0) return not_base64();
  std::string bytes;
  bytes.reserve(text.size() / 4 * 3);
  for (std::size_t at = 0; at < text.size(); at += 4) {
    const bool last = at + 4 == text.size();
    const std::size_t padding = !last ? 0 : text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
    std::uint32_t group = 0;
    for (std::size_t i = 0; i < 4; ++i) {
      const std::size_t value = i < 4 - padding ? kPlacesInAlphabet[byte_at(text, at + i)] : 0U;
      if (value == kNotInAlphabet) return not_base64();
      group = (group << 6) | static_cast<std::uint32_t>(value);
    }
    // Reject non-canonical input: unused trailing bits must be zero (RFC 4648, 3.5).
    if ((group & ((1U << (8 * padding)) - 1)) != 0) return not_base64();
    for (std::size_t i = 0; i < 3 - padding; ++i) {
      bytes += static_cast<char>((group >> (16 - 8 * i)) & 0xffU);
    }
  }
  return bytes;
}

}  // namespace baton

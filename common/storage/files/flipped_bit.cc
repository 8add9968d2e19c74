#include "common/storage/files/flipped_bit.h"

#include <functional>
#include <memory>

#include "common/storage/files/small_record.h"
#include "common/storage/files/survivor_damage.h"

namespace baton {
namespace {

constexpr std::size_t kCorrectedValueBytesMax = 4096;

bool is_small_bookkeeping(std::string_view key, std::string_view value) {
  if (value.size() > kCorrectedValueBytesMax || is_survivor_key(key)) return false;
  // The owner has no checksum, but each start compares it with the directory's identity.
  return key == "aowner" || open_record(key, value, UINT8_MAX, "").ok();
}

}  // namespace

// A flipped bit enters the CRC as a 1, which every step from there on shifts. This undoes the steps.
std::optional<std::size_t> find_flipped_bit(std::size_t bytes, std::uint32_t difference) {
  constexpr std::uint32_t kPolynomial = 0x82f63b78U;
  for (std::size_t bit = bytes * 8; bit-- > 0;) {
    const std::uint32_t lowest = difference >> 31U;
    difference = ((difference ^ (lowest * kPolynomial)) << 1U) | lowest;
    if (difference == 1) return bit;
  }
  return std::nullopt;
}

bool allows_correction(std::string_view key, std::string_view value, const char* corrected) {
  const bool is_inside = std::less_equal()(value.data(), corrected) &&
                         std::less()(corrected, std::to_address(value.end()));
  return is_inside ? is_small_bookkeeping(key, value) : survivor_difference(key, value) == 0;
}

}  // namespace baton

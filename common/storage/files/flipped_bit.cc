#include "common/storage/files/flipped_bit.h"

#include <functional>
#include <memory>

#include "common/storage/files/survivor_damage.h"

namespace baton {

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
  return !is_inside && survivor_difference(key, value) == 0;
}

}  // namespace baton

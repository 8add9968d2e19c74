#include "common/storage/files/flipped_bit.h"

#include <algorithm>
#include <functional>
#include <memory>

#include "common/base/hashes/crc32c.h"
#include "common/storage/files/small_record.h"
#include "common/storage/files/survivor_damage.h"

namespace baton {
namespace {

constexpr std::size_t kCorrectedValueBytesMax = 4096;
constexpr std::size_t kSearchedBytes = std::size_t{64} << 10;

bool is_small_bookkeeping(std::string_view key, std::string_view value) {
  if (value.size() > kCorrectedValueBytesMax || is_survivor_key(key)) return false;
  // The owner has no checksum, but each start compares it with the directory's identity.
  return key == "aowner" || open_record(key, value, UINT8_MAX, "").ok();
}

// Tries the bits of the bytes from `begin` to `end`. A flipped bit enters the CRC as a 1, which every
// step from there on shifts, so each bit changes the CRC by one step more than the bit behind it.
std::optional<std::size_t> find_between(std::size_t begin, std::size_t end, std::size_t bytes,
                                        std::uint32_t difference) {
  constexpr std::uint32_t kPolynomial = 0x82f63b78U;
  const std::string behind(bytes - end, '\0');
  std::uint32_t change = crc32c_extend(kPolynomial, behind) ^ crc32c(behind);
  for (std::size_t bit = end * 8; bit-- > begin * 8;) {
    if (change == difference) return bit;
    change = (change >> 1U) ^ ((change & 1U) * kPolynomial);
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::size_t> find_flipped_bit(std::size_t bytes, std::uint32_t difference) {
  const std::size_t head = std::min(bytes, kSearchedBytes);
  if (const auto bit = find_between(0, head, bytes, difference)) return bit;
  return find_between(std::max(head, bytes - head), bytes, bytes, difference);
}

bool allows_correction(std::string_view key, std::string_view value, const char* corrected) {
  const bool is_inside = std::less_equal()(value.data(), corrected) &&
                         std::less()(corrected, std::to_address(value.end()));
  return is_inside ? is_small_bookkeeping(key, value) : survivor_difference(key, value) == 0;
}

}  // namespace baton

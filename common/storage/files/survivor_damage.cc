#include "common/storage/files/survivor_damage.h"

#include <string>

#include "common/base/bytes.h"
#include "common/base/hashes/crc32c.h"

namespace baton {
namespace {

constexpr std::size_t kSurvivorCrcBytes = 4;

}  // namespace

// These are the keys of tasks and of results (manager/storage/records/payload_keys.h).
bool is_survivor_key(std::string_view key) { return key.starts_with('v') || key.starts_with('r'); }

std::uint32_t survivor_difference(std::string_view key, std::string_view value) {
  if (!is_survivor_key(key) || value.size() <= kSurvivorCrcBytes) return 0;
  const std::string_view covered = value.substr(0, value.size() - kSurvivorCrcBytes);
  return ByteReader(value.substr(covered.size())).u32() ^ crc32c_extend(crc32c(key), covered);
}

void SurvivorDamage::add_checksum(std::size_t end, std::uint32_t difference) {
  const std::string zeros(bytes_.size() - end, '\0');
  sum_ ^= crc32c_extend(difference, zeros) ^ crc32c(zeros);
}

void SurvivorDamage::add_entry(std::string_view key, std::string_view value) {
  const std::uint32_t difference = survivor_difference(key, value);
  if (difference == 0) return;
  has_damaged_survivor_ = true;
  add_checksum(
      static_cast<std::size_t>(value.data() - bytes_.data()) + value.size() - kSurvivorCrcBytes,
      difference);
}

}  // namespace baton

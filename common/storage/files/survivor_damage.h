// SurvivorDamage proves that a checksum of LevelDB is wrong only because of damage within survivors.
//
// LevelDB has one checksum for many entries, so one bad payload would cost them all. But a survivor is
// a small record with a checksum of its own, and both checksums are CRC32C. A CRC is linear: how it
// differs from the stored one depends only on the damage, and on the number of bytes that follow. If
// the survivors' differences add up to LevelDB's, then all other bytes are intact, as surely as a CRC can tell.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace baton {

bool is_survivor_key(std::string_view key);

// Returns a survivor's stored XOR its computed checksum, and 0 for any other entry.
std::uint32_t survivor_difference(std::string_view key, std::string_view value);

class SurvivorDamage {
 public:
  // `bytes` is a table's block or a log's record, and must outlive this object.
  explicit SurvivorDamage(std::string_view bytes) : bytes_(bytes) {}

  // Adds a checksum whose data ends at `end`. `difference` is the stored XOR the computed checksum.
  void add_checksum(std::size_t end, std::uint32_t difference);
  // Ignores all but survivors. REQUIRES: `value` is a part of the bytes.
  void add_entry(std::string_view key, std::string_view value);

  [[nodiscard]] bool explains_all() const { return has_damaged_survivor_ && sum_ == 0; }

 private:
  const std::string_view bytes_;
  std::uint32_t sum_ = 0;  // of all differences, as they would be at the end of the bytes
  bool has_damaged_survivor_ = false;
};

}  // namespace baton

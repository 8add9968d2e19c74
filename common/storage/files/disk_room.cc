#include "common/storage/files/disk_room.h"

#include <algorithm>

#include "common/base/text/visible.h"

namespace baton {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;
constexpr std::uint64_t kFloorMost = 1024 * kMiB;
constexpr std::uint64_t kFloorLeast = 64 * kMiB;  // needed for compaction on a small disk
// The size of a store without tasks: its current log file and its uncompacted tables.
constexpr std::uint64_t kEmptyStore = 32 * kMiB;

std::string about(std::uint64_t bytes) {
  return bytes < kMiB ? std::to_string(bytes >> 10) + " KiB"
                      : std::to_string(bytes / kMiB) + " MiB";
}

}  // namespace

std::uint64_t disk_floor(std::uint64_t total) {
  return std::clamp(total / 8, kFloorLeast, kFloorMost);
}

std::uint64_t result_floor(const DiskFacts& disk, std::uint64_t floor) {
  return std::min(floor, disk_floor(disk.total)) / 4;
}

bool is_disk_low(const DiskFacts& disk, std::uint64_t floor, bool was_low) {
  return disk.free < floor + (was_low ? floor / 32 : 0);
}

bool may_come_back(const DiskFacts& disk, std::uint64_t floor) {
  const std::uint64_t tasks = disk.stored - std::min(disk.stored, kEmptyStore);
  return disk.free + tasks >= floor;
}

std::uint64_t stored_enough(std::uint64_t floor) { return floor + kEmptyStore; }

std::string disk_text(const std::string& folder, const DiskFacts& disk, std::uint64_t floor) {
  // Clients get this in a field that must be UTF-8.
  return visible(folder) + " has " + about(disk.free) + " free and keeps " + about(floor);
}

}  // namespace baton

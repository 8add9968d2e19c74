// What taking, reading and restoring a backup need to know about the disk.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>

#include "common/storage/files/durable_env.h"

namespace baton::backup {

// Returns how many bytes must stay free, or 0 if the disk has no known size. It is a quarter more than
// the default of --disk-free-min, so that daemons on the same disk keep working.
inline std::uint64_t disk_reserve(const DurableEnv& env, const std::string& directory) {
  const std::uint64_t total = env.total_bytes(directory);
  if (total == std::numeric_limits<std::uint64_t>::max()) return 0;
  return std::min(std::uint64_t{1} << 30, total / 8) / 4 * 5;
}

}  // namespace baton::backup

// The free space that a daemon keeps in reserve (the floor), and the messages about it.
//
// Below the floor the daemon accepts no new work, but acks and other operations that free space
// continue. The floor covers the log writes and compactions that those need.
#pragma once

#include <cstdint>
#include <string>

namespace baton {

struct DiskFacts {
  std::uint64_t free = 0;    // available to an unprivileged process
  std::uint64_t total = 0;   // size of the file system
  std::uint64_t stored = 0;  // used by this daemon; counting may stop at stored_enough()
};

// Returns the default floor: 1 GiB, or an eighth of a smaller disk, but at least the space that a
// store needs to keep working.
std::uint64_t disk_floor(std::uint64_t total);

// Returns the free space below which results, checkpoints and logs are refused too. What is left
// then is for collecting garbage. A floor above the default one does not raise it.
std::uint64_t result_floor(const DiskFacts& disk, std::uint64_t floor);

// Returns true if free space is below the floor. Leaving that state takes an extra margin, so that
// the answer does not flap as files come and go.
bool is_disk_low(const DiskFacts& disk, std::uint64_t floor, bool was_low);

// Returns true if finishing all stored tasks would restore the floor. If not, waiting is futile:
// other files fill the disk, or it is too small.
bool may_come_back(const DiskFacts& disk, std::uint64_t floor);
// Returns the value of `stored` above which may_come_back() is always true.
std::uint64_t stored_enough(std::uint64_t floor);

// "/var/lib/baton/a has 41 MiB free and keeps 112 MiB".
std::string disk_text(const std::string& folder, const DiskFacts& disk, std::uint64_t floor);

// Advice for the operator when the disk is low.
inline constexpr const char* kDiskAdvice =
    "make room on that disk, or start the daemon with a smaller --disk-free-min";

}  // namespace baton

// The main function of the guardian process, and its protocol with the consumer (see guardian.h).
//
// Each packet holds one of the structs below. A kBegin order is followed by the environment, as
// NUL-terminated NAME=VALUE strings, and carries descriptors for stdin, stdout and optionally
// stderr.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace baton::exec {

enum class GuardianOrderKind : std::uint32_t { kBegin = 1, kEnd = 2 };

struct GuardianOrder {
  GuardianOrderKind kind = GuardianOrderKind::kBegin;
  std::uint32_t unused = 0;
  std::uint64_t command = 0;
  std::int64_t grace_ms = 0;  // For kEnd: the time from SIGTERM to SIGKILL.
};

struct GuardianReport {
  std::uint64_t command = 0;
  std::int32_t error = 0;   // errno if the command could not be started.
  std::int32_t status = 0;  // From waitpid(2).
};

// The maximum size of the environment in one order.
inline constexpr std::size_t kGuardianTextMax = std::size_t{128} << 10;

// Settings shared by all commands. The guardian inherits them through the fork.
struct GuardianSetup {
  std::string command;              // Passed to `sh -c`.
  std::string folder;               // If set, removed when the guardian exits.
  std::string processes = "/proc";  // Passed to running_processes().
};

// Runs commands until `socket` is closed, then terminates the remaining ones and exits.
[[noreturn]] void be_guardian(int socket, const GuardianSetup& setup);

}  // namespace baton::exec

// ErrorCause: why a call failed, where its error code says too little. For example, a full disk and a
// full queue both have the code retry_later. Programs decide by code and cause, never by the message.
#pragma once

#include <cstdint>
#include <string_view>

namespace baton {

// Later releases may add causes, and may give one to an error that has kOther today.
enum class ErrorCause : std::uint8_t {
  // Daemons send these causes. proto/error.proto has the same numbers, and explains each cause.
  kOther = 1,
  kDiskFull = 2,
  kQueueHasLimit = 3,
  kTooManyQueues = 4,
  kDependencyDenied = 5,
  kCenterUnreachable = 6,
  kCannotStore = 7,
  kTopicSealed = 8,
  kManagerOnline = 9,
  kNoCredentials = 10,
  kTlsMismatch = 11,
  kForeignCluster = 12,
  kLedgerWentBack = 13,
  kNameTaken = 14,
  kWrongName = 15,
  kDuplicateDaemon = 16,
  kRemoved = 17,
  kMemoryFull = 18,

  // These causes stay within the process that meets them. Their numbers may change.
  kFirstLocal = 100,
  kForeignProtocol = kFirstLocal,  // The other end does not speak Baton's protocol.
  kNoManager,                      // No manager answers.
  kCannotListen,
  kDrained,         // The manager was drained and then removed. It stops, but has not failed.
  kUnknownShard,    // The center does not know the manager's shard.
  kHistoryDiffers,  // This copy of a log contradicts the other copies.
  kWrongDirectory,  // The path is not, and cannot become, this daemon's data directory.
  kDirectoryLocked,
  kDirectoryGone,
  kRestoreUnfinished,
  kUnusableSegments,  // A store's LevelDB can be opened, but its log segments cannot.
  kMissingTable,      // PostgreSQL lacks a table or schema.
};

// Returns the cause as it is told to other processes, to which a local cause is kOther.
ErrorCause public_cause(ErrorCause cause);

// Returns the name of the public cause: "disk_full", "other", ...
std::string_view to_string(ErrorCause cause);

// Converts the cause of an error that was received. A number from a newer release becomes kOther.
// Daemons up to 0.4.0 send no cause, which reads as 0. Only then is the cause derived from `message`.
ErrorCause error_cause_from_wire(int number, std::string_view message);

}  // namespace baton

// Enums shared by the ledger, the managers and the client library's internals. The values match
// proto/, and 0 is never valid.
#pragma once

#include <cstdint>

namespace baton {

// What a consumer may do with a claim.
enum class OperationKind : std::uint8_t {
  kAck = 1,
  kNack = 2,
  kRelease = 3,
  kExtend = 4,
  kSave = 5,       // stores progress and a checkpoint for the next attempt
  kRenew = 6,      // reports that work has started and restarts the lease
  kHandOver = 7,   // Another agent continues from the last checkpoint.
  kOutput = 8,     // Adds a chunk to the task's log.
  kTimeOut = 9,    // The work was stopped at its time limit, which makes it an expiry.
  kPostpone = 10,  // Gives the task back for a while. The attempt does not count.
  kSuspend = 11,   // Saves, and postpones until a time, a signal or the end of the children.
};

// Why a manager could not deliver a grant.
enum class GiveBackReason : std::uint8_t {
  kUndelivered = 1,  // the connection was gone, or its line had ended
  kUnreachable = 2,  // the payload's manager is silent; this manager skips the shard for a while
  kDamaged = 3,      // the payload is missing or corrupt; the task is quarantined
  kStepsLost = 4,    // the checkpoint with its steps is lost; the task is dead
};

// The ledger's answer when a store registers as the owner of its shard.
enum class RegisterResult : std::uint8_t {
  kRegistered = 1,
  kBehind = 2,      // a later epoch, or another life of this epoch, is registered
  kExpected = 3,    // created_hi_seen differs from created_hi: read that record and retry
  kRolledBack = 4,  // records that were already reported are missing or different
  kSealed = 5,
  kInUse = 6,    // another life of this shard is online, so the directory was copied
  kUnknown = 7,  // no such shard, or it belongs to another store
};

// What to do with a result record whose ack is still unanswered. kOpen means ask again later.
enum class SettleVerdict : std::uint8_t { kKeep = 1, kDrop = 2, kOpen = 3 };

}  // namespace baton

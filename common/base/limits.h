// Limits and defaults shared by manager, ledger and client.
//
// A manager enforces the limits before it confirms a task, the ledger relies on them, and
// docs/reference/protocol.md lists them. Where a daemon has a flag for a value, this is its default.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/base/time.h"

namespace baton {

// Default listen ports.
inline constexpr std::uint16_t kCenterPortDefault = 10000;
inline constexpr std::uint16_t kManagerPortDefault = 7101;

inline constexpr std::size_t kQueueNameBytesMax = 200;
inline constexpr std::size_t kManagerNameBytesMax = 200;
inline constexpr std::uint32_t kCopiesOfShard = 3;  // if it has more than one
// How long a manager may be down before its copies are made anew on others.
inline constexpr Millis kRepairAfterDefault = std::chrono::minutes(30);
inline constexpr Millis kRepairAfterMin = std::chrono::seconds(1);
inline constexpr Millis kRepairAfterMax = std::chrono::days(365);
inline constexpr std::size_t kCenterNameBytesMax = 64;
inline constexpr std::size_t kCentersMax = 9;  // five voters, and standbys
inline constexpr std::size_t kConsumerNameBytesMax = 200;
inline constexpr std::size_t kPayloadBytesDefaultMax = std::size_t{1} << 20;
inline constexpr std::size_t kPayloadBytesHardMax = std::size_t{16} << 20;
inline constexpr std::size_t kResultBytesMax = std::size_t{1} << 20;
inline constexpr std::size_t kHeadersBytesMax = std::size_t{192} << 10;
inline constexpr std::size_t kHeadersBytesMaxAtLevel6 = std::size_t{16} << 10;
inline constexpr std::size_t kReasonBytesMax = 1024;   // for a nack or an operator's action
inline constexpr std::size_t kTaskTextBytesMax = 200;  // a key, a type, a content type, progress
// Room for metadata beside the largest payload of a frame.
inline constexpr std::size_t kFrameMetadataBytesMax = std::size_t{64} << 10;
// Returns the frame limit for a given payload limit. A delivery carries the payload plus the
// checkpoint of an earlier attempt, which can be as large as a result.
constexpr std::size_t frame_bytes_max_of(std::size_t payload_bytes_max) {
  return payload_bytes_max + kResultBytesMax + kFrameMetadataBytesMax;
}

// Items in one produce, operations or heartbeat request.
inline constexpr std::size_t kBatchItemsMax = 1024;
inline constexpr std::size_t kImportDefinitionsMax = 256;  // in one request
inline constexpr std::size_t kCreatedTasksMax = 4096;      // tasks that one created message reports
inline constexpr std::size_t kEntryTasksMax = 4096;        // tasks that one ledger entry may touch
inline constexpr std::size_t kSessionWindowMax = 1024;     // claims a session may hold at once
inline constexpr std::size_t kSessionOutcomesMax = 4096;   // unanswered operations kept per session
// Claims that a client may list as held in ATTACH: a full window plus all unanswered operations.
inline constexpr std::size_t kHeldMax = kSessionWindowMax + kSessionOutcomesMax;
inline constexpr std::size_t kSessionLinesMax = 64;  // queues one session may wait on
// Unresolved sequence numbers of one producer.
inline constexpr std::size_t kProducerWindow = 1024;
// All sequence numbers are below this, so adding a count to one cannot overflow.
inline constexpr std::uint64_t kProducerSeqEnd = std::uint64_t{1} << 63;
// Shards that one message may list as possibly holding a copy of a moved task.
inline constexpr std::size_t kMaybeAtMax = 64;

inline constexpr Millis kLeaseMin = std::chrono::seconds(3);
inline constexpr Millis kLeaseMax = std::chrono::hours(12);
inline constexpr Millis kLeaseDefault = std::chrono::seconds(30);
// How far past its time limit a claim can be renewed, so that its holder can stop the work gently.
inline constexpr Millis kGraceMax = std::chrono::minutes(10);
inline constexpr std::size_t kUidBytesMax = 64;
inline constexpr Millis kAttemptTimeoutDefault = std::chrono::hours(1);
inline constexpr std::uint32_t kMaxAttemptsDefault = 5;
inline constexpr Millis kBackoffMin = std::chrono::seconds(1);
inline constexpr Millis kBackoffMax = std::chrono::minutes(5);
inline constexpr std::uint32_t kPriorityDefault = 5;
// Receives tasks that were damaged before the ledger learned their queue.
inline constexpr std::string_view kLostAndFoundQueue = "lost+found";
inline constexpr std::uint32_t kPriorityMin = 1;
inline constexpr std::uint32_t kPriorityMax = 10;

// ---- options of tasks and settings of queues ----

// The longest delay or timeout. Larger values are probably typos, and the bound prevents overflow.
inline constexpr Millis kTaskSpanMax = std::chrono::hours(24) * 3653;
inline constexpr WallTime kNotBeforeMax{7'258'118'400'000};  // 2200-01-01
inline constexpr std::uint32_t kMaxAttemptsMax = 1000;
inline constexpr std::uint32_t kMaxExpiriesDefault = 10;
inline constexpr std::uint32_t kWeightMax = 100;
inline constexpr std::size_t kAfterMax = 16;
// Unfinished children that one claim may have.
inline constexpr std::size_t kChildrenMax = 1024;
inline constexpr Millis kKeyWindowMin = std::chrono::seconds(60);  // covers a producer's retries
inline constexpr Millis kKeyWindowDefault = std::chrono::hours(24);
inline constexpr std::uint64_t kKeysPerQueueMax = 1'000'000;  // idempotency keys remembered
inline constexpr std::uint64_t kKeysMax = 10'000'000;
inline constexpr std::size_t kQueuesMaxDefault = 100'000;          // in a cluster
inline constexpr Millis kKeepAgeDefault = std::chrono::hours(24);  // for finished tasks
inline constexpr std::uint64_t kKeepCountDefault = 100'000;
inline constexpr std::uint64_t kKeepCountMax = 50'000'000;  // also the highest finished_max
// Finished tasks of all queues. Below feature level 8 it is fixed, and also the highest keep_count.
inline constexpr std::uint64_t kFinishedMaxDefault = 1'000'000;
inline constexpr std::uint32_t kAgeingDefault = 32;
inline constexpr std::uint32_t kAgeingMax = 1'000'000;
inline constexpr std::uint32_t kRateMax = 10'000'000;
inline constexpr Millis kRatePeriodMin = std::chrono::seconds(1);
inline constexpr Millis kRatePeriodMax = std::chrono::hours(24);
inline constexpr std::uint64_t kLogBytesDefault = std::uint64_t{1} << 20;  // per attempt
inline constexpr std::uint64_t kLogBytesMax = std::uint64_t{16} << 20;

// The most lease time that one tick may add. The ledger also waits this much longer than a lease,
// so that no lease expires early.
inline constexpr Millis kTickCap = std::chrono::seconds(1);
inline constexpr Millis kTickWhileClaimed = std::chrono::milliseconds(100);
inline constexpr Millis kGraceAfterTermStart = std::chrono::seconds(10);
inline constexpr Millis kSessionIdleMax = std::chrono::minutes(10);
inline constexpr Millis kProducerIdleMax = std::chrono::minutes(10);
inline constexpr Millis kElectionTimeoutDefault = std::chrono::milliseconds(300);
inline constexpr Millis kElectionTimeoutMin = std::chrono::milliseconds(60);
inline constexpr Millis kElectionTimeoutMax = std::chrono::seconds(10);
inline constexpr Millis kPingInterval = std::chrono::milliseconds(200);
inline constexpr Millis kConnectionDeadAfter = std::chrono::milliseconds(600);
inline constexpr Millis kPeerDeadAfter = kConnectionDeadAfter;  // Its name in 0.1.0.

// Returns true for A-Z a-z 0-9 - _ . : / +
bool is_name_byte(char c);
// Returns invalid_argument unless the name is 1 to 200 such bytes.
Status validate_queue_name(std::string_view name);
// Also refuses "." and "..", which no URL can name. Older queues with these names go on working.
Status validate_new_queue_name(std::string_view name);
// Applies the rule for new queues to a "topic" or a "schedule".
Status validate_new_name(const std::string& noun, std::string_view name);
// Applies the same rule, which admits a manager's default name: its listen address.
Status validate_manager_name(std::string_view name);
Status validate_zone_name(std::string_view name);
// The same rule again. The AMQP door writes other bytes as +XX.
Status validate_exchange_name(std::string_view name);
// Returns invalid_argument unless the name is 1 to 64 bytes of the same characters.
Status validate_center_name(std::string_view name);
// Returns invalid_argument unless [seq, seq + count) lies within [1, kProducerSeqEnd).
Status validate_producer_seqs(std::uint64_t seq, std::uint64_t count);
// Returns invalid_argument if the lease is outside [kLeaseMin, kLeaseMax].
Status validate_lease(Millis lease);

}  // namespace baton

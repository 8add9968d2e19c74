// choose_leader: the one place that decides who should lead a shard, a topic or the centers.
//
// It is a pure function. Its callers gather the facts, and carry out the choice. As long as the facts
// stay the same, the lead comes to rest. docs/internals/replicas.md ("Who should lead") has the rules.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "common/base/time.h"
#include "common/raft/configuration.h"

namespace baton {

// What the member that asks knows. A fact that is left at its default moves no lead.
struct LeadFacts {
  struct Voter {
    MemberId id{};
    Lsn stored{};               // its last entry
    bool is_heard = true;       // It answers the leader.
    bool is_up = true;          // It also has caught up, and is not doubtful.
    bool is_well = true;        // Its disk has been neither full nor slow for a minute.
    bool is_healthier = false;  // It is well, has room, and would relieve a sick leader.
    // A manager is ready while it is registered, and is not stopping, drained or stalled by its disk.
    std::optional<MonoTime> ready_since = MonoTime();
    bool is_drained = false;     // An operator has its manager emptied.
    bool is_online = true;       // The ledger counts its manager as up.
    bool is_wanted = true;       // The ledger wants this copy.
    bool is_leaving = false;     // The next change of the configuration removes it.
    bool asks_for_lead = false;  // It is the owner, and has a stuck result.
    int topics_led = 0;          // counted only when this topic may be spread
  };

  Voter self{};
  std::vector<Voter> others{};
  bool leads = true;
  MonoTime paused_until{};  // It has just won, lost or offered the lead.

  // ---- Of a leader ----
  bool sync_hangs = false;
  bool is_stopping = false;
  bool has_appends = false;   // Some of its appends are not committed yet.
  bool is_unreached = false;  // No other center reaches its port.
  bool lacks_center = false;
  bool is_accepted = false;  // by the ledger
  MemberId owner{};          // set if the shard is open, and the ledger has judged this lead
  bool is_sick = false;
  std::optional<Duration> since_sick_transfer{};  // its last hand-over for sickness
  std::optional<Duration> retry_after{};          // set if that hand-over has failed

  // ---- Of an owner that does not lead ----
  Duration result_refused_for{};  // how long a consumer has been bringing the same result
  bool disk_is_slow = false;
};

enum class LeadReason : std::uint8_t {
  kStays,
  kSyncHangs,
  kStopping,
  kUnreached,
  kCannotServe,
  kOwner,
  kSick,
  kLeaving,
  kSpread,
  kStuckResult,
};

struct LeadChoice {
  LeadReason reason = LeadReason::kStays;
  MemberId to{};  // unset if the lead stays
};

// A leader gets another voter that is up. A member that does not lead can only get itself.
LeadChoice choose_leader(const LeadFacts& facts, MonoTime now);
// Returns the voter that gets the lead if the leader cannot stay. It is unset if no voter is up.
MemberId successor(const LeadFacts& facts);
// With a difference of one, moving a topic would only turn the difference around.
constexpr bool is_worth_spreading(int led_here, int led_there) { return led_there + 2 <= led_here; }

// A slow leader delays other clients too. So wait longer than the HTTP door repeats a request by itself.
inline constexpr Duration kStuckAfterIfSlow = std::chrono::seconds(12);

}  // namespace baton

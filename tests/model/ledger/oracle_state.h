// The oracle's state, as plain structs in plain maps.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "center/core/command.h"
#include "center/core/effects.h"
#include "center/core/shard_group.h"
#include "center/core/views.h"

namespace baton::center::model {

// The state of a link to a child or dependency: still awaited, failed, or resolved.
enum class Bond { kOpen, kFailed, kOver };

// What a suspended task waits for.
struct OracleWait {
  std::optional<std::int64_t> until;  // real time
  std::string signal;
  bool children = false;
  std::optional<std::uint64_t> news{};  // Later news end the wait, and `signal` is only its name.
};

struct OracleTask {
  std::string queue;
  std::uint32_t priority = 0;
  TaskState state = TaskState::kNone;
  std::uint64_t order = 0;
  std::uint64_t exact_order = 0;
  Token token;
  SessionId session;
  GrantNumber number;
  LineId line;
  std::int64_t lease = 0;
  std::int64_t deadline = 0;  // the end of the lease or backoff, or when the task finished
  std::int64_t claimed_at = 0;
  std::int64_t claimed_real = 0;
  std::uint32_t attempt = 0;
  std::uint32_t failures = 0;
  std::uint32_t expiries = 0;
  std::uint32_t taken_away = 0;
  bool result_cut = false;
  bool writer_killed = false;
  std::set<Token> completed_by;
  ResultPlace result;
  bool damaged = false;
  bool started = false;

  // Unset timeouts default to those of the queue.
  TaskOptions options;
  std::uint32_t bytes = 0;
  std::int64_t delay_end = 0;  // real time; 0: it has no delay
  std::int64_t ttl_at = 0;     // lease time; 0: never
  bool soft_total = false;
  std::int64_t total_at = 0;    // lease time; 0: never
  std::int64_t wait_until = 0;  // lease time; set while the task is ready
  std::int64_t wait_timeout = 0;
  bool backs_off = false;                  // delayed by a nack, not by its not_before
  bool redriven = false;                   // if so, not_before does not apply
  std::optional<std::string> reason = "";  // nullopt if the ledger chooses the text
  // The fingerprint of the last nack with a reason, and that reason. The generator gives such a reason
  // to nothing else, so the fingerprint holds for as long as the task shows it.
  std::string fingerprint;
  std::string fingerprinted_reason;

  std::optional<std::string> order_key;  // empty for the implicit key of an ordered queue
  std::map<TaskId, Bond> after;
  std::optional<Bond> bond;  // the link to the parent; nullopt for a pending or void child
  bool unborn = false;       // a pending child whose parent has not been acked yet
  std::optional<std::pair<Uuid, std::uint64_t>> birth_key;  // key and content hash
  bool is_parent = false;                                   // has, or had, children
  bool acked = false;
  FailurePolicy policy = FailurePolicy::kDefault;  // set by the ack

  bool kept = false;                  // finished, and remembered
  TaskId kept_parent;                 // Level 1 keeps a task without its parent.
  bool forgotten_at_level_1 = false;  // Its key does not remember that it was cancelled.
  bool keeps_payload = false;
  ResultPlace checkpoint;
  Token checkpoint_token;
  std::uint32_t percent = 0;
  std::string progress;

  std::string target;               // not empty while its holder is asked to hand it over
  std::int64_t reserved_until = 0;  // lease time; 0: no slot is kept free
  bool automatic = false;
  std::uint32_t granted_attempt = 0;  // `attempt` at the last grant
  bool has_migrated = false;
  bool lost_its_agent = false;
  bool postponed = false;  // since its last attempt that counted

  std::optional<OracleWait> wait;
  std::map<std::string, std::string> signals;
  std::uint64_t save_number = 0;  // the highest of the current claim
  bool has_steps = false;
  bool kept_for_parent = false;
  bool parent_can_know = false;  // The parent was claimed since this child ended.
  bool queue_keeps = false;      // what the queue's settings said when it ended
  bool replaceable = false;
  std::int64_t first_asked =
      0;  // real time at which it, or the first task that it stands for, came
  TaskId replaced_by;
  bool is_latest = false;    // It has the option, and came at level 8 or later.
  TaskId newer;              // the next task with its `latest` key, if that came before it finished
  bool kept_apart = false;   // It does not count towards keep_count.
  bool is_untold = false;    // It is dead, and no worker knows that.
  std::int64_t died_at = 0;  // in Oracle::led; 0 if it died below level 8
  bool died_since_8 = false;

  std::vector<Piece> pieces;
  std::vector<Piece> dropped_pieces;
  std::vector<Arrival> inbox;
  std::map<std::string, Arrival> signal_arrivals;  // of the signals from level 8 on
  std::set<std::string> message_ids;
  std::map<std::string, std::uint64_t> signal_requests;  // the id of each signal's request
  std::set<std::uint64_t> forgotten_requests;
  std::uint64_t news = 0;
  std::uint64_t last_start = 0;  // the number of the newest message with `starts`
  std::int64_t ahead = 0;        // of its clock, beyond real time
  std::uint32_t redrives = 0;
  bool forced = false;
  bool cancel_requested = false;

  [[nodiscard]] std::uint32_t checkpoint_bytes() const {
    std::uint32_t sum = checkpoint.bytes;
    for (const Piece& piece : pieces) sum += piece.place.bytes;
    return sum;
  }
  [[nodiscard]] std::size_t inbox_bytes() const {
    std::size_t sum = 0;
    for (const Arrival& message : inbox) sum += message.name.size() + message.value.size();
    return sum;
  }
  [[nodiscard]] bool is_late(const Operation& save) const {
    return save.save_number != 0 && save.save_number <= save_number;
  }
  [[nodiscard]] bool may_run_again() const { return unfinished() || state == TaskState::kDead; }
  [[nodiscard]] std::vector<Signal> signal_list() const {
    std::vector<Signal> list;
    list.reserve(signals.size());
    for (const auto& [name, value] : signals) list.push_back({name, value});
    return list;
  }
  [[nodiscard]] bool waits() const {
    return state == TaskState::kReady || state == TaskState::kDelayed ||
           state == TaskState::kBlocked || state == TaskState::kPending;
  }
  [[nodiscard]] bool unfinished() const {
    return waits() || state == TaskState::kClaimed || state == TaskState::kHeld;
  }
  // Returns true if the state is final.
  [[nodiscard]] bool finished() const {
    return state == TaskState::kDone || state == TaskState::kCancelled || state == TaskState::kVoid;
  }
  [[nodiscard]] std::size_t after_with(Bond wanted) const {
    std::size_t count = 0;
    for (const auto& [task, is] : after) count += is == wanted ? 1 : 0;
    return count;
  }
  // Returns the number of dependencies that still block the task.
  [[nodiscard]] std::size_t blocked_on() const { return after.size() - after_with(Bond::kOver); }
};

struct OracleShard {
  std::string manager;
  StoreId store;
  Epoch epoch;
  Life life;
  bool online = false;
  bool sealed = false;
  bool removed = false;
  std::uint64_t missing_from = 0;
  std::pair<std::uint64_t, std::uint64_t> of_others;  // from, to
  std::uint64_t created_hi = 1;
  std::uint64_t durable_end = 1;
  std::uint32_t crc = 0;
  std::uint64_t registered_at = 0;
  std::uint64_t registered_next = 0;
  std::map<Offset, Epoch> last_life_from;
  std::uint64_t caught_up_at = 0;

  std::vector<Copy> copies;
  std::uint64_t last_copy = 0;
  std::uint64_t roster_version = 0;
  std::string leader;
  Incarnation led_by;        // the leader's life, or 0 if nobody leads
  std::uint32_t led_in = 0;  // a generation
  bool awaits_copies = false;
  bool closing = false;
  std::uint64_t recovers_from = 0;
  std::uint64_t recovery_end = 0;

  [[nodiscard]] const std::string& server() const { return led_by ? leader : manager; }
  [[nodiscard]] auto voters() const { return std::ranges::count(copies, true, &Copy::voter); }
  [[nodiscard]] bool is_in(StoreId other) const {
    return copies.empty() ? store == other : std::ranges::count(copies, other, &Copy::store) > 0;
  }
  void become_group() {
    if (copies.empty()) copies = {{kOwnersCopy, store, true, true, true}};
  }
  void forget_strangers() {
    std::erase_if(copies, [](const Copy& copy) { return !copy.wanted && !copy.member; });
  }
};

struct OracleManager {
  StoreId store;
  std::string address;
  Incarnation incarnation;
  std::vector<ShardId> shards;
  bool removed = false;
  bool draining = false;
  std::string zone;
};

struct OracleLine {
  std::string queue;
  std::int64_t lease = 0;
  TaskId task;
  std::uint64_t turn = 0;  // 0: not waiting
};

struct OracleSession {
  ConnEpoch conn_epoch;
  std::string manager;
  Incarnation incarnation;
  std::uint64_t credit = 0;
  std::uint64_t grants = 0;
  std::int64_t seen = 0;
  std::int64_t looked_at = 0;  // lease time of the next idle check
  LineId last_line;
  LineId served;
  QueueId served_queue;  // of a bearer
  std::uint32_t served_in_a_row = 0;
  std::map<LineId, OracleLine> lines;
  std::vector<SessionDemand> poll;
  std::uint64_t serial = 0;
  OpSeq answered;
  std::map<OpSeq, OperationOutcome> outcomes;
  std::string user;
  [[nodiscard]] bool shuts_out(const std::string& other) const {
    return !(user.empty() || other.empty() || user == other);
  }
  bool bearer = false;
  bool connected = false;
  bool demanded = false;
  std::string name;
  std::optional<AgentProfile> agent;  // set if it has attached as an agent
  AgentLoad load;
  AgentOrders by_hand;
  std::int64_t heard = 0;
  bool online = false;
  bool has_left = false;

  // Returns kIdle for a busy agent too.
  [[nodiscard]] AgentState standing() const {
    if (!online) return AgentState::kOffline;
    if (by_hand.draining || load.draining) return AgentState::kDraining;
    return by_hand.overloaded || load.overloaded ? AgentState::kOverloaded : AgentState::kIdle;
  }
};

struct OracleNumber {
  TaskId task;
  bool plain = false;
  bool moved = false;
  std::optional<std::uint64_t> hash;
  std::uint64_t resolved_at = 0;
  std::uint32_t shards_then = 0;
  bool anywhere = false;
  std::set<ShardId> maybe_at;
};

struct OracleProducer {
  std::uint64_t resolved_below = 0;
  std::int64_t seen = 0;
  std::int64_t looked_at = 0;
  bool active = false;
  std::map<std::uint64_t, OracleNumber> numbers;
};

// The ready tasks of one fairness key, or of none, of one priority.
struct OracleLane {
  std::set<TaskId> tasks;
  std::uint64_t pass = 0;
  bool in_turn = false;
  std::uint32_t overtaken = 0;
  bool repaying = false;
};

struct OracleLevel {
  std::map<std::string, OracleLane> lanes;  // "": the tasks without a fairness key
  std::uint64_t pass = 0;                   // the pass of the lane that had the last turn
  std::uint32_t passed = 0;                 // grants to higher priorities since its own last one

  [[nodiscard]] bool is_shared() const { return lanes.size() > (lanes.contains("") ? 1U : 0U); }
  [[nodiscard]] std::size_t ready() const {
    std::size_t count = 0;
    for (const auto& [key, lane] : lanes) count += lane.tasks.size();
    return count;
  }
};

struct OracleFairKey {
  std::uint64_t serial = 0;
  std::uint32_t weight = 1;
  std::uint64_t tasks = 0;  // reference count
  std::uint32_t claimed = 0;
};

struct OracleOrderKey {
  TaskId holder;
  std::vector<TaskId> series;
};

struct OracleKey {
  Uuid hash;
  TaskId task;
  std::uint64_t content = 0;
  std::int64_t at = 0;      // real time without outages, in whole seconds
  bool pushed_out = false;  // It counts only while its task is unfinished.
  bool given_up = false;    // It names no task any more, but still takes its place in the list.
};

// The nanoseconds of a rate that claims had taken in advance at one moment.
struct OracleDebt {
  std::int64_t owed = 0;
  std::int64_t at = 0;  // real time without outages
  bool stops_claims = false;
};

struct OracleQueue {
  QueueSettings settings;
  std::int64_t pause_end = 0;               // real time; if 0, settings.paused_until applies
  bool is_set = false;                      // the queue was configured
  std::int64_t rate_credit = 0;             // in thousandths of a claim
  std::map<std::string, OracleDebt> debts;  // by fairness key; "": of the whole queue
  std::map<std::uint32_t, OracleLevel, std::greater<>> levels;
  std::map<std::string, OracleFairKey> fair_keys;
  std::map<std::string, OracleOrderKey> order_keys;
  std::vector<OracleKey> keys;   // idempotency keys, oldest first
  std::vector<TaskId> finished;  // the kept finished tasks, oldest first
  // From level 8 on, the limit that took the last of them, and when that task had finished.
  client::ResultsLimit cut_by = client::ResultsLimit::kUnknown;
  std::int64_t cut_at = 0;
  struct Lent {
    std::uint64_t tasks = 0;
    std::uint64_t bytes = 0;
  };
  std::map<std::string, Lent> lent;  // by manager

  [[nodiscard]] std::size_t ready() const {
    std::size_t count = 0;
    for (const auto& [priority, level] : levels) count += level.ready();
    return count;
  }
};

}  // namespace baton::center::model

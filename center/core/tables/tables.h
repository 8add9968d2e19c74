// Tables: the whole state of the ledger. Copies share pages until they are edited, which makes
// starting a snapshot cheap.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "center/core/lineage.h"
#include "center/core/tables/agent_table.h"
#include "center/core/tables/bar_table.h"
#include "center/core/tables/catalog_table.h"
#include "center/core/tables/completion_ring.h"
#include "center/core/tables/due_table.h"
#include "center/core/tables/family_table.h"
#include "center/core/tables/finished_table.h"
#include "center/core/tables/job_table.h"
#include "center/core/tables/key_table.h"
#include "center/core/tables/lease_table.h"
#include "center/core/tables/lent_table.h"
#include "center/core/tables/line_table.h"
#include "center/core/tables/log_table.h"
#include "center/core/tables/member_table.h"
#include "center/core/tables/options_table.h"
#include "center/core/tables/order_table.h"
#include "center/core/tables/producer_table.h"
#include "center/core/tables/queue_table.h"
#include "center/core/tables/rate_table.h"
#include "center/core/tables/row_table.h"
#include "center/core/tables/session_table.h"
#include "center/core/tables/signal_table.h"
#include "center/core/tables/slot_table.h"
#include "center/core/tables/task_index.h"
#include "center/core/tables/title_table.h"
#include "center/core/tables/workflow_table.h"
#include "center/core/views.h"
#include "common/base/containers/paged_map.h"
#include "common/base/hashes/hash64.h"
#include "common/base/limits.h"

namespace baton::center {

// All scalar state, kept together so that a snapshot cannot miss a field.
struct Counters {
  Lsn index;
  ClusterId cluster;
  Generation generation{1};
  Lineage lineage;
  Term term;
  std::uint64_t grants = 0;  // total; also the counter part of tokens
  std::uint64_t completions = 0;
  std::uint64_t superseded = 0;
  std::uint64_t created = 0;  // total, including void tasks; orders tasks across shards
  // `created` at the upgrade to Rules::k8. The ranks up to it may be too low (task_pages.h).
  std::uint64_t created_below_8 = 0;
  std::uint64_t sessions = 0;  // total
  std::uint64_t claimed = 0;
  std::uint64_t waiting = 0;  // ready or delayed
  std::int64_t lease_ms = 0;  // lease time since the first entry
  // Real time since the first entry. Equals lease time while all entries use Rules::k1.
  std::int64_t real_ms = 0;
  std::int64_t away_ms = 0;  // the part of real_ms in which no center was leading
  std::int64_t grace_until_ms = 0;
  WallTime calendar;
  WallTime last_wall;   // as proposed by the last tick; 0 before the first
  WallTime event_time;  // see Ledger::event_time(); 0 before Rules::k8
  // The center's own wall clock at the last tick, and the real time of that tick.
  WallTime own_wall;
  std::int64_t wall_at_ms = 0;
  // The boot id of the machine that measures real time, and its last monotonic reading (0 if none).
  Uuid boot;
  std::int64_t clock_ms = 0;
  std::uint64_t state_hash = 0;
  Rules rules = Rules::k1;  // the rules of the latest entry
  OutcomeTotals outcomes;
  std::uint32_t replicas = 1;          // the copies that each shard is to have
  std::int64_t repair_after_ms = 0;    // 0 if the copies of a manager that is down stay there
  CatalogVersion catalog_version = 0;  // of its last write
  std::uint32_t topic_ids = 0;         // the shard ids of topics that were given out or skipped
  bool began_at_8 = false;             // decides the settings of new queues
  std::uint64_t finished_max = kFinishedMaxDefault;  // finished rows of all queues
  std::int64_t led_below_8_ms = 0;                   // led_ms() at the upgrade to Rules::k8

  // Returns the token of the last grant: 12 bits of generation, then 52 bits of grant counter.
  [[nodiscard]] Token newest_token() const {
    return Token((std::uint64_t{generation.value()} << 52) | grants);
  }
  // Returns real time without the outages of the center.
  [[nodiscard]] std::int64_t led_ms() const { return real_ms - away_ms; }
  // Converts real time to calendar time, assuming that the wall clocks are not adjusted.
  [[nodiscard]] WallTime calendar_at(std::int64_t at_ms) const {
    return {calendar.ms + at_ms - wall_at_ms};
  }
  // Returns the wall time of the latest entry, extrapolated from the last tick; 0 before any tick.
  [[nodiscard]] WallTime entry_time() const {
    return {last_wall.ms == 0 ? 0 : last_wall.ms + (real_ms - wall_at_ms)};
  }
};

// The location of the data that a claim saved for the task's next attempt.
struct Checkpoint {
  ResultPlace place;
  Token token;
  bool has_steps = false;  // The task must not run without it. It stays as long as the row.
};

// What a suspended task waits for. It is kept until the task is ready again, also while that is dead.
struct Suspension {
  static constexpr std::int64_t kNoEnd = -1;

  std::int64_t until_ms = kNoEnd;  // real time
  std::string signal;              // With `for_news`, this is only the name of the wait.
  // The wait ends with the first of: news beyond `news`, `until_ms`, and if wanted the children's end.
  bool for_news = false;
  bool or_children = false;
  std::uint64_t news = 0;

  [[nodiscard]] bool is_for_children() const {
    return for_news ? or_children : until_ms == kNoEnd && signal.empty();
  }
};

struct Progress {
  std::uint32_t percent = 0;
  std::string text;
};

// Why a task is in its state, for people.
struct Reason {
  std::string text;
  std::string fingerprint;  // of the nack that gave the text; since Rules::k8

  [[nodiscard]] std::size_t bytes() const { return heap_bytes(text) + heap_bytes(fingerprint); }
};

// A task's parent, the task it is a copy of, and its replacement. Outlives the task's options.
struct Origin {
  TaskId parent;
  TaskId retry_of;
  TaskId replaced_by{};
  TaskId newer{};  // The next task with its `latest` key, if that came before this one finished.
};

// The queue, the CRC32C of the task's type, and the task. A worker skips all tasks of a foreign type at once.
using DeathNoticeKey = std::pair<std::pair<QueueId, std::uint32_t>, TaskId>;

struct Tables {
  Counters counters;
  MemberTable members;
  QueueTable queues;
  RowTable rows;
  TaskIndex task_index;
  SessionTable sessions;
  AgentTable agents;
  LineTable lines;
  ProducerTable producers;
  CompletionRing completions;
  FinishedTable finished;
  BarTable bars;
  JobTable jobs;
  PagedMap<TaskId, Reason> reasons;
  std::size_t reason_bytes = 0;     // the sum of their bytes()
  LeaseTable lease_ends;            // claimed rows
  DueTable<DueRetry> backoff_ends;  // delayed rows, in real time

  OptionsTable task_options;
  OrderTable order_keys;
  // Blocked tasks that have a row and an ordering key, by the key's slot and then by age. Only a redriven
  // task can wait for its key with a row.
  PagedSet<std::tuple<std::uint32_t, std::uint64_t, TaskId>> redriven;
  FairTable fair_keys;
  KeyTable keys;
  FamilyTable families;
  LentTable lent;
  PagedMap<TaskId, Checkpoint> checkpoints;
  PagedMap<TaskId, Progress> progress;
  PagedMap<TaskId, std::uint64_t> save_numbers;  // the highest of each current claim that has one
  PagedMap<TaskId, Suspension> suspensions;
  SignalTable signals;
  WorkflowTable workflows;
  RateTable rates;
  LogTable logs;
  PagedMap<TaskId, Migration> migrations;
  // Lease time; see Migration::reserved_until_ms.
  PagedSet<std::pair<std::int64_t, TaskId>> reservation_ends;
  TitleTable titles;
  CatalogTable catalog;
  // The shards of topics. They have no tasks and no owner: `manager` is where they began.
  std::map<ShardId, Shard> topics;
  PagedMap<TaskId, Origin> origins;  // for finished rows, and for tasks with a newer one
  // Delayed tasks without a row. `not_before` is in calendar time and `delays` in real time.
  DueTable<DueTask> not_before;
  DueTable<DueTask> delays;
  DueTable<DueTask> waiting_ends;  // lease time at which waiting tasks time out
  std::set<std::pair<std::int64_t, QueueId>> pause_ends;       // calendar time
  std::set<std::pair<std::int64_t, QueueId>> pause_real_ends;  // real time
  std::set<QueueId> rated_queues;                              // queues with a rate limit
  DueTable<DueTask> deaths;  // dead tasks that are not spared, by when they died
  DeadlineHeap kept_ends;    // by queue: when its oldest finished row expires, in lease time
  DeadlineHeap kept_counts;  // by queue: the number of its finished rows, negated
  DeadlineHeap dead_ends;    // by queue: when its first of `deaths` expires, in led_ms()
  // Tasks that are dead although no worker has reported their last failure, until a worker has been told.
  PagedSet<DeathNoticeKey> death_notices;

  [[nodiscard]] std::size_t memory_bytes() const {
    return members.memory_bytes() + queues.memory_bytes() + rows.memory_bytes() +
           sessions.memory_bytes() + lines.memory_bytes() + producers.memory_bytes() +
           completions.memory_bytes() + reasons.memory_bytes() + reason_bytes +
           lease_ends.memory_bytes() + backoff_ends.memory_bytes() + task_options.memory_bytes() +
           order_keys.memory_bytes() + fair_keys.memory_bytes() + keys.memory_bytes() +
           families.memory_bytes() + checkpoints.memory_bytes() + progress.memory_bytes() +
           not_before.memory_bytes() + delays.memory_bytes() + waiting_ends.memory_bytes() +
           titles.memory_bytes() + origins.memory_bytes() + logs.memory_bytes() +
           agents.memory_bytes() + migrations.memory_bytes() + catalog.memory_bytes() +
           topics.size() * sizeof(Shard) + save_numbers.memory_bytes() +
           suspensions.memory_bytes() + signals.bytes() + rates.memory_bytes() +
           redriven.memory_bytes() + task_index.memory_bytes() + deaths.memory_bytes() +
           families.spared.memory_bytes() + death_notices.memory_bytes() + workflows.memory_bytes();
  }
};

// Returns true if the manager is draining, and has no copy of any shard or topic left.
inline bool is_drained(const Tables& tables, const Manager& manager) {
  const auto holds_tasks = [&](const Shard& shard) {
    return !shard.removed && shard.has_copy_in(manager.store) &&
           !tables.members.is_placeholder(shard);
  };
  const auto holds_topic = [&](const auto& topic) {
    return topic.second.group.in(manager.store) != nullptr;
  };
  return manager.draining && std::ranges::none_of(tables.members.shards(), holds_tasks) &&
         std::ranges::none_of(tables.topics, holds_topic);
}

}  // namespace baton::center

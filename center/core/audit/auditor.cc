#include "center/core/audit/auditor.h"

#include <algorithm>
#include <utility>

#include "center/core/audit/transition_rules.h"
#include "common/base/hashes/hash64.h"

namespace baton::center {
namespace {

// Returns where the set's runs begin and end, with adjacent ones merged, so that equal sets compare
// equal. The last bound is above all offsets, so two different sets differ before either list ends.
std::vector<std::uint64_t> bounds_of(const RunSet& set) {
  std::vector<std::uint64_t> bounds;
  set.for_each_run([&](const RunSet::Run& run) {
    if (!bounds.empty() && bounds.back() == run.first) {
      bounds.back() += run.count;
    } else {
      bounds.insert(bounds.end(), {run.first, run.first + run.count});
    }
  });
  bounds.push_back(UINT64_MAX);
  return bounds;
}

}  // namespace

// ---- rows -----------------------------------------------------------------------------------

std::size_t Auditor::RowMap::home(TaskId task) const {
  return static_cast<std::size_t>(hash64(task.value())) & (rows_.size() - 1);
}

const Auditor::RowMap::Row* Auditor::RowMap::find(TaskId task) const {
  for (std::size_t at = home(task);; at = (at + 1) & (rows_.size() - 1)) {
    if (rows_[at].task == task) return &rows_[at];
    if (!rows_[at].task) return nullptr;
  }
}

Auditor::RowMap::Row* Auditor::RowMap::find(TaskId task) {
  return const_cast<Row*>(std::as_const(*this).find(task));
}

Auditor::RowMap::Row& Auditor::RowMap::put(TaskId task) {
  if (2 * (used_ + 1) > rows_.size()) grow();
  ++used_;
  std::size_t at = home(task);
  while (rows_[at].task) at = (at + 1) & (rows_.size() - 1);
  rows_[at] = Row{task, {}, TaskState::kNone};
  return rows_[at];
}

void Auditor::RowMap::erase(Row* row) {
  const std::size_t mask = rows_.size() - 1;
  auto hole = static_cast<std::size_t>(row - rows_.data());
  for (std::size_t at = (hole + 1) & mask; rows_[at].task; at = (at + 1) & mask) {
    // A row must not move before its home slot.
    const std::size_t distance = (at - home(rows_[at].task)) & mask;
    if (distance < ((at - hole) & mask)) continue;
    rows_[hole] = rows_[at];
    hole = at;
  }
  rows_[hole] = Row();
  --used_;
}

void Auditor::RowMap::grow() {
  const std::vector<Row> old = std::exchange(rows_, std::vector<Row>(2 * rows_.size()));
  used_ = 0;
  for (const Row& row : old) {
    if (row.task) put(row.task) = row;
  }
}

// ---- the shadow -----------------------------------------------------------------------------

Auditor::Auditor() = default;

void Auditor::begin_at(const Ledger& ledger) {
  shards_.clear();
  buckets_.clear();
  rows_.fill(RowMap());
  newest_ = Token((std::uint64_t{ledger.generation().value()} << 52) | ledger.totals().grants);
  begun_late_ = false;
  for (const ShardId id : ledger.shards()) {
    Shard& known = shards_[id];
    known.adopted = true;
    const LiveOffsets live = ledger.live(id, Offset(1), Offset(kOffsetMax));
    known.created_hi = known.known_from = live.created_hi;
    std::uint64_t at = 1;
    for (const LiveOffsets::Run& run : live.runs) {
      if (run.first.value() > at) known.finished.push_back(at, run.first.value() - at);
      at = run.first.value() + run.count;
    }
    if (live.created_hi.value() > at) known.finished.push_back(at, live.created_hi.value() - at);
  }
  ledger.visit_rows([this](TaskId task, TaskState state, Token token, bool acked) {
    Shard& in = shards_[task.shard()];
    if (is_final(state)) {
      in.finished.insert(task.offset().value());
    } else {
      put(in, task, nullptr, {task, token, state, acked});
    }
  });
}

void Auditor::begin_anywhere() {
  *this = Auditor();
  begun_late_ = true;
}

TaskState Auditor::state_of(TaskId task) const {
  const auto found = shards_.find(task.shard());
  if (!task.valid() || found == shards_.end()) return TaskState::kNone;
  const Shard& in = found->second;
  if (task.offset() >= in.created_hi) return TaskState::kNone;
  return state_in(in, task.offset(), rows_[map_of(task)].find(task));
}

// A task with a row is in none of the sets.
TaskState Auditor::state_in(const Shard& in, Offset offset, const RowMap::Row* row) {
  if (row != nullptr) return row->state;
  const auto has = [&](const RunSet& set) { return !set.empty() && set.contains(offset.value()); };
  if (has(in.finished)) return TaskState::kDone;
  if (has(in.quarantined)) return TaskState::kQuarantined;
  if (has(in.delayed)) return TaskState::kDelayed;
  if (has(in.blocked)) return TaskState::kBlocked;
  return offset < in.known_from ? TaskState::kNone : TaskState::kReady;
}

std::size_t Auditor::memory_bytes() const {
  std::size_t bytes = shards_.size() * sizeof(Shard) + buckets_.size() * sizeof(*buckets_.begin());
  for (const RowMap& rows : rows_) bytes += rows.memory_bytes();
  for (const auto& [id, in] : shards_) {
    bytes += in.finished.memory_bytes() + in.quarantined.memory_bytes() +
             in.delayed.memory_bytes() + in.blocked.memory_bytes() + in.returned.memory_bytes() +
             in.suspended.memory_bytes() + in.to_cancel.memory_bytes();
  }
  return bytes;
}

std::uint64_t Auditor::known_tasks() const {
  std::uint64_t tasks = 0;
  for (const auto& [id, in] : shards_) tasks += in.created_hi.value() - 1;
  return tasks;
}

std::uint64_t Auditor::finished_tasks() const {
  std::uint64_t tasks = 0;
  for (const auto& [id, in] : shards_) tasks += in.finished.size();
  return tasks;
}

std::string Auditor::disagreement(const Ledger& ledger) const {
  Auditor other;
  other.begin_at(ledger);
  const auto name = [](ShardId id, std::uint64_t offset) {
    return "task " + to_string(TaskId(id, Offset(offset)));
  };
  for (const auto& [id, ours] : shards_) other.shards_.try_emplace(id);
  for (const auto& [id, theirs] : other.shards_) {
    const Shard ours = shards_.contains(id) ? shards_.at(id) : Shard();
    if (ours.created_hi != theirs.created_hi) {
      return name(id, std::min(ours.created_hi, theirs.created_hi).value()) +
             ": the ledger and the transitions disagree on whether it exists";
    }
    const std::vector<std::uint64_t> a = bounds_of(ours.finished);
    const std::vector<std::uint64_t> b = bounds_of(theirs.finished);
    if (const auto [in_a, in_b] = std::ranges::mismatch(a, b); in_a != a.end()) {
      return name(id, std::min(*in_a, *in_b)) +
             ": the ledger and the transitions disagree on whether it is finished";
    }
  }
  std::string found;
  ledger.visit_rows([&](TaskId task, TaskState state, Token, bool) {
    const TaskState here = state_of(task);
    // The shadow state stores every final state as done.
    const bool both_ended = here == TaskState::kDone && is_final(state);
    const bool same = here == state || here == TaskState::kNone || both_ended;
    if (!same && found.empty()) {
      found = "task " + to_string(task) + ": it is " + std::string(to_string(state)) +
              " in the ledger and " + std::string(to_string(here)) + " by its transitions";
    }
  });
  // Check the other direction too.
  const TaskId missing = first_unknown_to(other);
  if (found.empty() && missing) {
    found = "task " + to_string(missing) + ": it is " + std::string(to_string(state_of(missing))) +
            " by its transitions, and plain in the ledger";
  }
  return found;
}

// Returns the first task that is in a state other than ready here, but unknown to `other`.
TaskId Auditor::first_unknown_to(const Auditor& other) const {
  TaskId first;
  const auto look = [&](TaskId task) {
    if (other.state_of(task) == TaskState::kNone && (!first || task < first)) first = task;
  };
  for (const RowMap& rows : rows_) {
    rows.for_each([&](const RowMap::Row& row) {
      if (row.state != TaskState::kReady) look(row.task);
    });
  }
  for (const auto& [shard, in] : shards_) {
    const ShardId id = shard;
    for (const RunSet* set : {&in.delayed, &in.blocked}) {
      set->for_each_run([&](const RunSet::Run& run) {
        for (std::uint64_t at = run.first; at < run.first + run.count; ++at)
          look(TaskId(id, Offset(at)));
      });
    }
  }
  return first;
}

// ---- checking -------------------------------------------------------------------------------

std::uint64_t Auditor::check(Lsn index, const std::vector<Transition>& transitions,
                             const std::vector<RatedClaim>& rated) {
  const std::uint64_t before = violations_;
  index_ = index;
  ++counts_.entries;
  for (const Transition& transition : transitions) {
    const TaskId first = transition.first;
    if (!is_legal(transition.from, transition.to, transition.cause)) {
      violated(transition, first, "this transition is not allowed for this cause");
    }
    if (transition.cause >= Cause::kSignal) check_neighbours(transitions, transition);
    if (is_note(transition)) continue;
    if (!first.valid() || transition.count == 0 ||
        first.offset().value() + transition.count > kOffsetMax + 1) {
      violated(transition, first, "no such tasks");
    } else if (transition.from == TaskState::kNone) {
      check_created(transition);
    } else {
      for (std::uint32_t i = 0; i < transition.count; ++i) {
        check_moved(TaskId(first.value() + i), transition);
      }
    }
  }
  for (const RatedClaim& claim : rated) check_rate(claim);
  return violations_ - before;
}

void Auditor::check_created(const Transition& transition) {
  const TaskId first = transition.first;
  Shard& in = shards_[first.shard()];
  if (begun_late_ && !in.adopted && first.offset() >= in.created_hi) {
    in.created_hi = in.known_from = first.offset();
  }
  in.adopted = true;
  if (first.offset() < in.created_hi) {
    return violated(transition, first, "it was created before");
  }
  if (first.offset() > in.created_hi) {
    violated(transition, first,
             "tasks from offset " + std::to_string(in.created_hi.value()) + " on were left out");
  }
  counts_.created += transition.count;
  const std::uint64_t offset = first.offset().value();
  in.created_hi = Offset(offset + transition.count);
  if (is_final(transition.to)) {
    in.finished.push_back(offset, transition.count);
  } else if (transition.to != TaskState::kReady) {
    for (std::uint32_t i = 0; i < transition.count; ++i) {
      set_state(in, TaskId(first.value() + i), nullptr, transition);
    }
  }
}

[[gnu::always_inline]] inline void Auditor::check_moved(TaskId task, const Transition& transition) {
  Shard& in = shards_[task.shard()];
  if (task.offset() >= in.created_hi) {
    if (!begun_late_ || in.adopted) violated(transition, task, "it was never created");
    in.created_hi = in.known_from = task.offset().next();
  }
  RowMap::Row* const row = rows_[map_of(task)].find(task);
  const TaskState state = state_in(in, task.offset(), row);
  if (state == TaskState::kDone) {
    const bool again = transition.to == TaskState::kDone;
    return violated(transition, task, again ? "it was completed before" : "it is finished");
  }
  // begin_at() knows all claims, so an unknown claim is trusted only after begin_anywhere().
  const bool taken_on_trust =
      state == TaskState::kNone && (begun_late_ || transition.from != TaskState::kClaimed);
  if (state != transition.from && !taken_on_trust) {
    const bool second = state == TaskState::kClaimed && transition.to == TaskState::kClaimed;
    violated(transition, task,
             second ? "it is claimed already"
                    : "it was " + std::string(to_string(state)) + " before, not " +
                          std::string(to_string(transition.from)));
  }
  check_token(transition, row);
  check_ack(transition, row, task);
  check_past(in, task, transition);
  if (transition.cause == Cause::kStarted && row != nullptr && row->started)
    violated(transition, task, "this claim was started before");
  set_state(in, task, row, transition);
}

// Checks what depends on how the task's earlier claims ended.
[[gnu::always_inline]] inline void Auditor::check_past(Shard& in, TaskId task,
                                                       const Transition& transition) {
  using enum TaskState;
  const Cause cause = transition.cause;
  const TaskState to = transition.to;
  if (to == kClaimed || (to == kDone && in.returned.empty() && in.to_cancel.empty())) return;
  const std::uint64_t offset = task.offset().value();
  if (cause == Cause::kReplaced && in.returned.contains(offset))
    violated(transition, task, "it was claimed before, so nothing may replace it");
  if (cause == Cause::kTimeToLive && in.suspended.contains(offset))
    violated(transition, task, "its time to live ended when it was suspended");
  const bool wakes = cause == Cause::kSignalled || (cause == Cause::kChildrenDone && to == kReady);
  // An older task may have been suspended before the audit began.
  if (wakes && (task.offset() >= in.known_from || in.returned.contains(offset)) &&
      !in.suspended.contains(offset))
    violated(transition, task, "it was not suspended");
  const bool was_asked = is_final(to) && in.to_cancel.erase(offset);
  if (cause == Cause::kCleanedUp && !was_asked && task.offset() >= in.known_from)
    violated(transition, task, "nobody has requested its cancel");

  if (cause == Cause::kSuspended) in.suspended.insert(offset);
  if (to == kReady || is_final(to)) in.suspended.erase(offset);
  if (is_final(to)) {
    in.returned.erase(offset);
  } else if (transition.from == kClaimed) {
    in.returned.insert(offset);
  }
}

// Checks signals and replacements against the rest of their entry. REQUIRES: `transition` is in `all`.
void Auditor::check_neighbours(const std::vector<Transition>& all, const Transition& transition) {
  const auto at = all.begin() + (&transition - all.data());
  const TaskId task = transition.first;
  const auto is_news = [](Cause cause) {
    return cause == Cause::kSignal || cause == Cause::kMessage || cause == Cause::kCancelRequested;
  };
  if (is_news(transition.cause) && state_of(task) == TaskState::kDone)
    violated(transition, task, "it is finished");
  for (std::uint32_t i = 0; transition.cause == Cause::kCancelRequested && i < transition.count;
       ++i)
    shards_[task.shard()].to_cancel.insert(task.offset().value() + i);
  if (transition.cause == Cause::kSignalled) {
    const bool has_come = at != all.begin() && is_news(at[-1].cause) &&
                          at[-1].first.value() + at[-1].count == task.value() + 1;
    if (!has_come) violated(transition, task, "no signal has come");
  }
  if (transition.cause == Cause::kReplaced &&
      std::ranges::find(at, all.end(), Cause::kCreated, &Transition::cause) == all.end())
    violated(transition, task, "no task takes its place");
}

// Forgetting a bucket can hide a violation, but never causes one.
void Auditor::check_rate(const RatedClaim& claim) {
  constexpr std::size_t kBucketsMax = 16'384;
  constexpr Millis kBurst{100};
  if (!claim.task) {
    buckets_.erase(buckets_.lower_bound({claim.queue, ""}),
                   buckets_.lower_bound({claim.queue.next(), ""}));
    return;
  }
  if (buckets_.size() == kBucketsMax) buckets_.clear();
  Bucket& bucket = buckets_[{claim.queue, claim.fair_key}];
  if (claim.refunded) {
    bucket.level -= claim.period;
    return;
  }
  const Millis passed = std::min(claim.at - bucket.at, claim.period + kBurst);
  const Millis level = std::max(Millis(0), bucket.level - passed * claim.count);
  if (level > kBurst * claim.count) {
    const Transition grant{claim.task, 1, TaskState::kReady, TaskState::kClaimed, Cause::kGranted,
                           {},         {}};
    return violated(grant, claim.task, "it exceeds the rate of its queue or fairness key");
  }
  bucket = {level + claim.period, claim.at};
}

// An acked parent must never become runnable again.
void Auditor::check_ack(const Transition& transition, const RowMap::Row* row, TaskId task) {
  if (row == nullptr || !row->acked || is_final(transition.to)) return;
  if (transition.to != TaskState::kBlocked && transition.to != TaskState::kDead)
    violated(transition, task, "its own work was completed before");
}

[[gnu::always_inline]] inline void Auditor::check_token(const Transition& transition,
                                                        const RowMap::Row* row) {
  const bool granted = transition.to == TaskState::kClaimed && transition.from != transition.to;
  if (granted) {
    ++counts_.claims;
    if (transition.token <= newest_) {
      violated(
          transition, transition.first,
          "its token does not grow: " + std::to_string(newest_.value()) + " was granted before");
    }
    newest_ = std::max(newest_, transition.token);
  } else if (transition.from == TaskState::kClaimed && row != nullptr &&
             row->state == TaskState::kClaimed && row->token != transition.token) {
    violated(transition, transition.first,
             "it is claimed with another token, " + std::to_string(row->token.value()));
  }
}

// `row` is the task's row, or null.
void Auditor::set_state(Shard& in, TaskId task, RowMap::Row* row, const Transition& by) {
  counts_.completions += by.to == TaskState::kDone;
  const bool acks = by.cause == Cause::kAck && by.to == TaskState::kBlocked;
  const bool acked = acks || (row != nullptr && row->acked);
  const bool started =
      by.cause == Cause::kStarted || (by.from == by.to && row != nullptr && row->started);
  put(in, task, row, {task, by.token, by.to, acked, started});
}

[[gnu::always_inline]] inline void Auditor::put(Shard& in, TaskId task, RowMap::Row* row,
                                                const RowMap::Row& known) {
  const std::uint64_t offset = task.offset().value();
  if (row == nullptr) {
    for (RunSet* set : {&in.quarantined, &in.delayed, &in.blocked}) {
      if (!set->empty() && set->erase(offset)) break;
    }
  }
  RunSet* plain = is_final(known.state) ? &in.finished : in.plain(known.state);
  const bool forgets = known.state == TaskState::kReady && task.offset() >= in.known_from;
  if ((plain == nullptr && !forgets) || (known.acked && !is_final(known.state))) {
    if (row == nullptr) row = &rows_[map_of(task)].put(task);
    *row = known;
    return;
  }
  if (plain != nullptr) plain->insert(offset);
  if (row != nullptr) rows_[map_of(task)].erase(row);
}

void Auditor::violated(const Transition& transition, TaskId task, std::string what) {
  ++violations_;
  last_ = {index_, transition,
           "task " + to_string(task) + ", from " + std::string(to_string(transition.from)) +
               " to " + std::string(to_string(transition.to)) + " (" +
               std::string(to_string(transition.cause)) + "): " + std::move(what)};
  if (violations_ == 1) first_ = last_;
}

}  // namespace baton::center

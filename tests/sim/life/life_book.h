// LifeBook: records a run's life cycle requests, complementing its History.
//
// The history records who held which task when. The book adds task options, checkpoints and
// operator actions, linked to the history by operation numbers and moments. The checkers
// (life_checkers.h) read both.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/protocol_enums.h"
#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/history/history.h"

namespace baton::check {

// A position in a run. History event i is at 2i + 1, and book entries fall between events.
using Moment = std::uint64_t;
inline constexpr Moment kNever = UINT64_MAX;

// The parameters of a produce.
struct Wish {
  std::string queue;
  TaskOptions options;
  std::uint64_t content = 0;
  ErrorCode answer = ErrorCode::kUnavailable;  // Valid once the produce has ended.
  bool duplicate = false;
  bool asked_one = false;  // Only the manager of the task's shard was asked.
};

// One action on one task.
struct ActNote {
  TaskAction action = TaskAction::kCancel;
  TaskId task;
  Moment begin = 0;
  Moment end = kNever;              // If unanswered, it may take effect at any time.
  std::optional<ErrorCode> code{};  // Unset if the outcome is unknown.

  [[nodiscard]] bool ok() const { return code == ErrorCode::kOk; }
};

// A change to a queue. The changes to one queue are requested sequentially.
struct QueueNote {
  enum class Kind : std::uint8_t {
    kPause,
    kResume,  // also a timed pause, from the time of its request
    kPurge,
    kOrdered,       // from now on
    kTimeToLive,    // of tasks that state none: `value` seconds
    kTotalTimeout,  // the same
    kLimit,         // of claims at once: `value`; 0: none
    kKeyLimit,      // of claims at once of one fairness key: `value`; 0: none
    kRate,          // claims begun in a second: `value`; 0: no limit
    kAgeing,        // `value`; 0: strict priorities
    kLossLimit,     // attempts cut off until a task is dead: `value`
    kKeyWindow,     // how long an idempotency key is remembered: `value` seconds
    kKeyCount,      // how many idempotency keys are remembered: `value`
    kKeepCount,     // how many finished tasks are kept: `value`
    kDiscardDead,   // dead tasks expire after `value` milliseconds
    kHold,          // 1: uncertain tasks are held; 0: they are not
  };
  std::string queue;
  Kind kind = Kind::kPause;
  std::uint64_t value = 0;
  Duration until{0};  // The earliest end of a timed pause; otherwise 0.
  Moment begin = 0;
  Moment end = kNever;
  bool ok = false;
  bool prompt =
      false;  // it was answered before the center would have given up waiting for managers
};

// A queue's total of created tasks, from a prompt answer (see above).
struct QueueLook {
  std::string queue;
  Moment begin = 0;
  std::uint64_t created = 0;
};

// A task's end as reported to a waiting client.
struct ToldEnd {
  TaskId task;
  FinalState state = FinalState::kNotFound;
  Moment at = 0;
  Duration time{0};
};

// An attempt that timed out according to the task's history, measured by the ledger's clock.
struct TimedOut {
  TaskId task;
  Token token;
  Millis lasted{0};
  bool by_agent = false;  // Then `lasted` is by the agent's clock.
};

// A lookup that found no result for a task that was acked with one.
struct LostResult {
  TaskId task;
  Moment at = 0;
};

class LifeBook {
 public:
  explicit LifeBook(const History& history) : history_(history) {}

  [[nodiscard]] Moment now() const { return 2 * history_.events().size(); }

  // `operation` is the produce's number in the history.
  void wished(std::uint64_t operation, std::string queue, TaskOptions options,
              std::uint64_t content = 0) {
    wishes_[operation] = {
        .queue = std::move(queue), .options = std::move(options), .content = content};
  }
  void answered(std::uint64_t operation, ErrorCode code, bool duplicate) {
    Wish& wish = wishes_[operation];
    wish.answer = code;
    wish.duplicate = duplicate;
  }
  // Records that the produce was sent only to the manager that answered.
  void asked_one(std::uint64_t operation) {
    if (const auto wish = wishes_.find(operation); wish != wishes_.end())
      wish->second.asked_one = true;
  }
  void saved(std::uint64_t operation, std::string checkpoint) {
    saves_[operation] = std::move(checkpoint);
  }
  void handed(Token token, std::string checkpoint, std::uint32_t expiries = 0) {
    handed_[token] = std::move(checkpoint);
    expiries_[token] = expiries;
  }
  // Records a release that the library made because the claim seemed lost, at level 6.
  void cut_off(std::uint64_t release) { cut_off_.insert(release); }
  // Records a claim that was requested for a specific task and so skips the queue order.
  void picked(Token token) { picked_.insert(token); }
  void told_end(TaskId task, FinalState state, Duration time) {
    told_ends_.push_back({task, state, now(), time});
  }
  void timed_out(TaskId task, Token token, Millis lasted, bool by_agent = false) {
    timed_out_.push_back({task, token, lasted, by_agent});
  }
  void lost_result(TaskId task) { lost_results_.push_back({task, now()}); }
  void acked(std::uint64_t operation, FailurePolicy policy) { policies_[operation] = policy; }

  // Returns the number to pass to acted().
  std::size_t act(TaskAction action, TaskId task) {
    acts_.push_back({.action = action, .task = task, .begin = now()});
    return acts_.size() - 1;
  }
  // Pass nullopt if the outcome is unknown.
  void acted(std::size_t number, std::optional<ErrorCode> code) {
    acts_[number].end = now();
    acts_[number].code = code;
  }
  std::size_t change(std::string queue, QueueNote::Kind kind, std::uint64_t value = 0,
                     Duration until = Duration(0)) {
    changes_.push_back(
        {.queue = std::move(queue), .kind = kind, .value = value, .until = until, .begin = now()});
    return changes_.size() - 1;
  }
  void changed(std::size_t number, bool ok, bool prompt = false) {
    changes_[number].ok = ok;
    changes_[number].prompt = prompt;
    if (ok) changes_[number].end = now();
  }
  void looked_at(QueueLook look) { queue_looks_.push_back(std::move(look)); }
  // The calendars of the daemons were at most this far apart.
  void set_calendar_spread(Duration spread) { calendar_spread_ = spread; }
  // Sets how fast the clocks that measure durations may have run.
  void set_clock_error(std::int64_t ppm) { clock_error_ppm_ = ppm; }
  // Disables duration checks, because elapsed time was taken from a wall clock that had been set.
  void set_lengths_unknown(Duration now) {
    clock_error_ppm_ = 1'000'000;
    lengths_known_until_ = std::min(lengths_known_until_, now);
  }
  [[nodiscard]] Duration lengths_known_until() const { return lengths_known_until_; }
  // Records that one daemon's calendar may have begun a duration, and another's ended it.
  void set_lengths_by_calendar() { lengths_by_calendar_ = true; }
  // Sets the calendar time at the start of the run.
  void set_calendar_begin(WallTime begin) { calendar_begin_ = begin; }
  // Records that all shards stayed reachable, so that any known task could go to any consumer.
  void set_shards_stayed(bool stayed) { shards_stayed_ = stayed; }

  [[nodiscard]] const History& history() const { return history_; }
  [[nodiscard]] const std::map<std::uint64_t, Wish>& wishes() const { return wishes_; }
  [[nodiscard]] const std::map<std::uint64_t, std::string>& saves() const { return saves_; }
  [[nodiscard]] const std::map<Token, std::string>& checkpoints_handed() const { return handed_; }
  [[nodiscard]] const std::map<std::uint64_t, FailurePolicy>& policies() const { return policies_; }
  [[nodiscard]] const std::vector<ActNote>& acts() const { return acts_; }
  [[nodiscard]] const std::vector<QueueNote>& changes() const { return changes_; }
  [[nodiscard]] const std::vector<QueueLook>& queue_looks() const { return queue_looks_; }
  [[nodiscard]] Duration calendar_spread() const { return calendar_spread_; }
  // Returns the least real duration of a nominal `length`. Several clocks each round down by up to
  // 1 ms.
  [[nodiscard]] Duration least_of(Millis length) const {
    const Duration by_clock = Millis(length.count() * (1'000'000 - clock_error_ppm_) / 1'000'000);
    const Duration by_calendar = lengths_by_calendar_ ? length - calendar_spread_ : by_clock;
    return std::min(by_clock, by_calendar) - Millis(5);
  }
  // Converts calendar time to time in the run, ignoring the clocks' spread.
  [[nodiscard]] Duration time_of(WallTime calendar) const {
    return Millis(calendar.ms - calendar_begin_.ms);
  }
  [[nodiscard]] bool shards_stayed() const { return shards_stayed_; }
  [[nodiscard]] const std::map<Token, std::uint32_t>& expiries_handed() const { return expiries_; }
  [[nodiscard]] bool was_cut_off(std::uint64_t release) const { return cut_off_.contains(release); }
  [[nodiscard]] bool was_picked(Token token) const { return picked_.contains(token); }
  [[nodiscard]] const std::vector<ToldEnd>& told_ends() const { return told_ends_; }
  [[nodiscard]] const std::vector<TimedOut>& timed_out() const { return timed_out_; }
  [[nodiscard]] const std::vector<LostResult>& lost_results() const { return lost_results_; }

 private:
  const History& history_;
  std::map<std::uint64_t, Wish> wishes_;        // by produce
  std::map<std::uint64_t, std::string> saves_;  // checkpoints, by save
  std::map<Token, std::string> handed_;         // checkpoints that came with deliveries
  std::map<Token, std::uint32_t> expiries_;     // attempts cut off before these deliveries
  std::set<Token> picked_;
  std::set<std::uint64_t> cut_off_;
  std::map<std::uint64_t, FailurePolicy> policies_;  // stated by acks
  std::vector<ActNote> acts_;
  std::vector<QueueNote> changes_;
  std::vector<QueueLook> queue_looks_;
  std::vector<ToldEnd> told_ends_;
  std::vector<TimedOut> timed_out_;
  std::vector<LostResult> lost_results_;
  Duration calendar_spread_{0};
  Duration lengths_known_until_ = Duration::max();
  std::int64_t clock_error_ppm_ = 0;
  WallTime calendar_begin_{};
  bool lengths_by_calendar_ = false;
  bool shards_stayed_ = false;
};

}  // namespace baton::check

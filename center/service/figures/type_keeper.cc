#include "center/service/figures/type_keeper.h"

#include <algorithm>
#include <limits>
#include <string_view>
#include <tuple>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text/utf8.h"

namespace baton::center {
namespace {

// Such a claim says nothing about its function: it reached no worker, or the worker gave it back. The
// packages postpone a task whose function they do not know.
bool is_given_back(Cause cause) {
  return cause == Cause::kPostponed || cause == Cause::kReleased || cause == Cause::kUndelivered ||
         cause == Cause::kUnreachable;
}

void note_failure(TypeKeeper::Record& record, std::string_view reason, Millis now) {
  if (record.failed_at && now - *record.failed_at >= TypeKeeper::kFailurePause)
    record.failure_score = 0;
  if (record.failure_score == 0) record.failing_since = now;
  record.failure_score =
      std::min(record.failure_score + TypeKeeper::kFailureWeight, TypeKeeper::kFailureScoreMax);
  record.failed_at = now;
  record.last_failure = utf8_cut(reason, kTaskTextBytesMax);
}

}  // namespace

TypeKeeper::TypeKeeper(const Ledger& ledger) : ledger_(ledger) {
  std::ignore = ledger.visit_typed(
      TaskId(), std::numeric_limits<std::size_t>::max(),
      [this](TaskId task, QueueId queue, TaskState state, std::string_view type) {
        if (state != TaskState::kReady && state != TaskState::kDelayed &&
            state != TaskState::kClaimed)
          return;
        counts_.add_existing({queue, type}, state);
        find_place({queue, type}, 1, Millis(0));
        if (state == TaskState::kClaimed) stopwatch_.add_claim(task);
      });
}

TypeKeeper::Record* TypeKeeper::find_place(TypeName name, std::uint64_t activity, Millis now) {
  // While there is room, a pair without a place has had no transition since the start.
  const Millis began = places_.full() ? now : Millis(0);
  Record* record = places_.add(name, activity,
                               [this](const TypeKey& key) { return !ledger_.load_of(key.first); });
  if (record != nullptr && !record->began) record->began = began;
  return record;
}

void TypeKeeper::add(const Effects& effects, Millis now) {
  places_.set_time(now);
  auto failure = effects.failures.begin();
  for (std::size_t i = 0; i < effects.transitions.size(); ++i) {
    const Transition& step = effects.transitions[i];
    const bool failed = failure != effects.failures.end() && failure->transition == i;
    const std::string_view reason = failed ? std::string_view((failure++)->reason) : "";
    const bool changes = step.from != step.to;
    if (step.type == 0 || !step.queue || !(changes || failed)) continue;
    const TypeName name(step.queue, effects.type_of(step));
    if (changes) counts_.add(name, step);
    const std::optional<Millis> took = changes ? stopwatch_.add(step) : std::nullopt;
    Record* record = find_place(name, step.count, now);
    if (record == nullptr) continue;

    const auto tasks_if = [&step](bool happened) { return happened ? step.count : 0U; };
    const TypeTotals counts{tasks_if(step.from == TaskState::kNone),
                            tasks_if(step.to == TaskState::kDone), tasks_if(failed),
                            tasks_if(step.to == TaskState::kDead)};
    const bool begins = step.to == TaskState::kClaimed;
    const bool has_run = !begins && (failed || !is_given_back(step.cause));
    record->timeline.add(counts, begins ? took : std::nullopt, has_run ? took : std::nullopt, now);
    if (std::exchange(record->term, term_) != term_) record->totals = {};
    record->totals.add(counts);
    record->failure_score -= std::min<std::uint64_t>(record->failure_score, counts.done);
    if (failed) note_failure(*record, reason, now);
  }
}

void TypeKeeper::fill(TypeName name, client::PastSpan span, bool with_steps, Millis now,
                      client::TypeInfo& info) const {
  static const Record kQuiet{.began = Millis(0)};
  const Record* record = places_.find(name);
  if (record == nullptr && places_.full()) return;
  if (record == nullptr) record = &kQuiet;
  const TypeTimeline::Scale scale = TypeTimeline::scale_of(span);
  const std::int64_t last = now / scale.step;
  const Millis from = std::max(record->began.value_or(now), (last - scale.steps + 1) * scale.step);
  const std::int64_t first = from / scale.step;
  info.span = std::max(Millis(1), now - from);
  info.total = record->timeline.sum(span, first, last);
  for (std::int64_t step = first; with_steps && step <= last; ++step)
    info.steps.push_back(record->timeline.sum(span, step, step));
  if (!record->failed_at) return;
  const Millis age = std::max(Millis(0), now - *record->failed_at);
  info.last_failure = record->last_failure;
  info.last_failure_age = age;
  if (age < kFailurePause && record->failure_score >= kFailureWeight)
    info.failing_for = std::max(age, now - record->failing_since);
}

}  // namespace baton::center

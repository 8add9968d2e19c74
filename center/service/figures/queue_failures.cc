#include "center/service/figures/queue_failures.h"

#include <algorithm>
#include <chrono>

#include "common/base/limits.h"
#include "common/base/text/utf8.h"

namespace baton::center {
namespace {

// A suspend saves first. Only its own transition tells whether the step has failed.
bool is_part_of_suspend(const Effects& effects, std::size_t save) {
  const auto& all = effects.transitions;
  return save + 1 < all.size() && all[save + 1].cause == Cause::kSuspended &&
         all[save + 1].token == all[save].token;
}

}  // namespace

void QueueFailures::add(const Ledger& ledger, const Effects& effects, MonoTime now) {
  for (const QueueId queue : effects.stepped) ++queues_[queue].steps;
  if (queues_.empty() && effects.failures.empty()) return;
  auto failure = effects.failures.begin();
  QueueId acked;  // Saves a lookup for each further ack of a run.
  for (std::size_t i = 0; i < effects.transitions.size(); ++i) {
    const Transition& step = effects.transitions[i];
    if (failure != effects.failures.end() && failure->transition == i) {
      Counts& counts = queues_[step.queue];
      ++(failure->timed_out ? counts.timed_out : counts.failed);
      ++counts.in_a_row;
      // A page of 1,000 queues must fit in a frame.
      counts.reason = utf8_cut(failure->reason, kTaskTextBytesMax);
      counts.at = now;
      acked = QueueId();
      ++failure;
    } else if ((step.cause == Cause::kAck || step.cause == Cause::kSuspended) &&
               step.queue != acked) {
      acked = step.queue;
      if (const auto found = queues_.find(acked); found != queues_.end())
        found->second.in_a_row = 0;
    } else if (step.cause == Cause::kSaved && !is_part_of_suspend(effects, i)) {
      const auto found = queues_.find(step.queue);
      if (found != queues_.end() && found->second.in_a_row > 0 &&
          std::ranges::contains(effects.stepped, step.queue))
        found->second.in_a_row = 0;
    }
  }
  if (queues_.size() <= 2 * swept_size_) return;
  std::erase_if(queues_, [&](const auto& queue) { return !ledger.load_of(queue.first); });
  swept_size_ = queues_.size();
}

void QueueFailures::fill(QueueView& view, MonoTime now) const {
  const auto found = queues_.find(view.id);
  if (found == queues_.end()) return;
  const Counts& counts = found->second;
  view.steps = counts.steps;
  if (counts.failed + counts.timed_out == 0) return;
  view.failed_attempts = counts.failed;
  view.timed_out_attempts = counts.timed_out;
  view.failures_in_a_row = counts.in_a_row;
  view.last_failure = counts.reason;
  view.last_failure_age = std::chrono::floor<Millis>(now - counts.at);
}

}  // namespace baton::center

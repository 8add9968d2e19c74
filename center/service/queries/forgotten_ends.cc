#include "center/service/queries/forgotten_ends.h"

#include <memory>
#include <utility>

#include "center/core/audit/transition_rules.h"

namespace baton::center {
namespace {

constexpr std::size_t kPage = 1000;

}  // namespace

bool has_ended(TaskState state) {
  return state == TaskState::kDone || state == TaskState::kDead || state == TaskState::kCancelled ||
         state == TaskState::kQuarantined || state == TaskState::kVoid;
}

bool is_forgotten(const TaskView& task) {
  return task.state == TaskState::kDone && task.queue.empty();
}

std::string reason_of(Cause cause) {
  switch (cause) {
    case Cause::kTimeToLive:
      return "its time to live was over";
    case Cause::kPurged:
      return "its queue was purged";
    case Cause::kDiscarded:
      return "it was discarded";
    case Cause::kDeadTooLong:
      return "it was dead for longer than its queue's discard_dead_after";
    case Cause::kReplaced:
      return "a later task with the same key has replaced it";
    case Cause::kCleanedUp:
      return "it has followed a request to cancel";
    default:
      return "";
  }
}

void ForgottenEnds::applied(const Effects& effects) {
  for (const Transition& transition : effects.transitions) {
    // Only the archive has the reason that an operator gave.
    const Cause cause = transition.cause;
    const bool known = is_final(transition.to) && cause != Cause::kCancelled &&
                       cause != Cause::kDiscarded && cause != Cause::kCompleted;
    if (!known || transition.count != 1) continue;
    if (!recent_.empty()) {
      Remembered& run = recent_.front();
      if (run.first.value() + run.count == transition.first.value() && run.state == transition.to &&
          run.cause == transition.cause && run.queue == transition.queue &&
          run.count < UINT32_MAX) {
        ++run.count;
        continue;
      }
    }
    if (recent_.size() == kRememberedMax) recent_.pop_back();
    recent_.push_front({transition.first, 1, transition.to, transition.cause, transition.queue});
  }
}

// Most tasks are found at once, and a search in vain costs less than the lookup that follows.
const ForgottenEnds::Remembered* ForgottenEnds::find(TaskId task) const {
  for (const Remembered& run : recent_) {
    if (task.value() - run.first.value() < run.count) return &run;
  }
  return nullptr;
}

void ForgottenEnds::ask(TaskId task, Told told) {
  if (const Remembered* end = find(task); end != nullptr)
    return told(
        End{end->state, reason_of(end->cause), std::string(host_.ledger().queue_name(end->queue))});
  if (askers_ >= kAskingMax)
    return told(Status(ErrorCode::kRetryLater, "too many lookups of finished tasks are waiting"));
  ++askers_;
  std::vector<Told>& askers = asking_[task];
  askers.push_back(std::move(told));
  if (askers.size() == 1) look_up(task, "", std::nullopt);
}

// Pages through the task's history to find its last transition.
void ForgottenEnds::look_up(TaskId task, const std::string& cursor,
                            std::optional<HistoryEvent> last) {
  const auto page = std::make_shared<std::optional<Result<HistoryPage>>>();
  const Closure found =
      gate_.on_loop([this, task, page, last = std::move(last)] { on_page(task, **page, last); });
  host_.look_up(task, cursor, kPage, [page, found](const Result<HistoryPage>& looked_up) {
    *page = looked_up;
    found();
  });
}

void ForgottenEnds::on_page(TaskId task, const Result<HistoryPage>& page,
                            std::optional<HistoryEvent> last) {
  if (!page.ok()) return tell(task, page.status());
  for (const HistoryEvent& event : page.value().events) {
    if (!is_note(event.transition)) last = event;
  }
  if (!page.value().next.empty()) return look_up(task, page.value().next, std::move(last));
  // If the archive has dropped the end, all we know is that the task finished.
  if (!last || !has_ended(last->transition.to)) return tell(task, End{});
  tell(task, End{last->transition.to,
                 last->reason.empty() ? reason_of(last->transition.cause) : last->reason,
                 last->label.queue});
}

void ForgottenEnds::tell(TaskId task, const Result<End>& end) {
  const auto asking = asking_.extract(task);
  askers_ -= asking.mapped().size();
  for (const Told& told : asking.mapped()) told(end);
}

}  // namespace baton::center

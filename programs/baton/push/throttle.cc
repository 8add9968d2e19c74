#include "programs/baton/push/throttle.h"

#include <algorithm>

namespace baton::push {

// An open request does not hold up the next probe, since it may hang for its own reasons.
std::size_t Throttle::allowed(std::size_t open, MonoTime now) const {
  if (paused_since_) return now < next_probe_ ? 0 : std::min(open + 1, open_max_);
  return now < slow_until_ ? window_ : open_max_;
}

MonoTime Throttle::next_change(MonoTime now) const {
  const MonoTime next = paused_since_ ? next_probe_ : slow_until_;
  return next > now ? next : MonoTime::max();
}

Millis Throttle::delay(MonoTime now) const {
  return std::max(kIntervalMin, std::chrono::ceil<Millis>(next_probe_ - now));
}

Millis Throttle::backoff(TaskId task, std::uint64_t random) const {
  const auto failed = failures_.find(task);
  Millis longest = kIntervalMin;
  for (int left = failed == failures_.end() ? 1 : failed->second; left > 0 && longest < kBackoffMax;
       --left)
    longest = std::min(2 * longest, kBackoffMax);
  return kIntervalMin +
         Millis(random % static_cast<std::uint64_t>((longest - kIntervalMin).count()));
}

bool Throttle::is_endpoint_at_fault(MonoTime now) const {
  return failed_in_a_row_ >= kSeveralTasks || (now < slow_until_ && halvings_ >= kSeveralTasks);
}

std::optional<Millis> Throttle::pass_over(TaskId task) {
  if (!paused_since_) return std::nullopt;
  const auto failed = failures_.find(task);
  if (failed == failures_.end() || !passed_over_.insert(task).second) return std::nullopt;
  return std::min(kIntervalMin * failed->second, kIntervalMax);
}

Throttle::Request Throttle::begin(TaskId task, MonoTime now) {
  passed_over_.clear();
  if (!paused_since_) return {task};
  interval_ = std::min(2 * interval_, kIntervalMax);
  next_probe_ = now + interval_;
  return {task, pauses_};
}

void Throttle::end(const Request& request, Outcome outcome, Millis retry_after, MonoTime now) {
  // A request from before the pause cannot show that the trouble is over.
  const bool is_probe = paused_since_ && request.pause == pauses_;
  if (outcome == Outcome::kAnswered || outcome == Outcome::kFailed) {
    if (is_probe) paused_since_.reset();
    return note_answer(request.task);
  }
  const bool is_news = note_failure(request.task);
  const bool several = failed_in_a_row_ >= kSeveralTasks;
  if (outcome == Outcome::kNotSent) return pause(now);
  if (is_news) {
    if (several) pause(now);
    if (outcome == Outcome::kBusy) slow_down(retry_after, now);
  } else if (is_probe && !several) {
    // No other task is waiting, and the next that comes must not wait because of this one.
    paused_since_.reset();
  }
  if (outcome == Outcome::kBusy && paused_since_) delay_next_probe(request.task, retry_after, now);
}

void Throttle::pause(MonoTime now) {
  if (paused_since_) return;
  paused_since_ = now;
  ++pauses_;
  interval_ = kIntervalMin;
  next_probe_ = now + interval_;
  refused_.clear();
}

void Throttle::note_answer(TaskId task) {
  failures_.erase(task);
  if (!paused_since_) failed_in_a_row_ = 0;
  if (++answers_ < kAnswersPerStep) return;
  answers_ = 0;
  window_ = std::min(window_ + 1, open_max_);
}

bool Throttle::note_failure(TaskId task) {
  // Tasks that have died, or that another sender has finished, are forgotten only here.
  if (failures_.size() >= kTasksRememberedMax) failures_.clear();
  if (++failures_[task] > 1) return false;
  ++failed_in_a_row_;
  return true;
}

void Throttle::slow_down(Millis retry_after, MonoTime now) {
  if (now >= slow_until_) {
    window_ = open_max_;
    halvings_ = 0;
  }
  if (window_ == 1 || retry_after > Millis(0)) pause(now);
  window_ = std::max<std::size_t>(window_ / 2, 1);
  ++halvings_;
  answers_ = 0;
  slow_until_ = now + kSlowFor;
}

void Throttle::delay_next_probe(TaskId refused, Millis retry_after, MonoTime now) {
  if (refused_.size() < kSeveralTasks) refused_.insert(refused);
  const Millis longest = refused_.size() < kSeveralTasks ? kWaitForOneMax : kWaitForSeveralMax;
  next_probe_ = std::max(next_probe_, now + std::min(retry_after, longest));
  if (now < slow_until_) slow_until_ = next_probe_ + kSlowFor;
}

}  // namespace baton::push

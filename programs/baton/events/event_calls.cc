#include "programs/baton/events/event_calls.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

namespace baton::commands {
namespace {

constexpr std::size_t kCallReadsEachSecond = 200;
constexpr Duration kCallWaitEachSecond = std::chrono::milliseconds(100);
constexpr Duration kCallWaitAtEnd = std::chrono::seconds(2);
constexpr std::size_t kCallsRemembered = 4096;

}  // namespace

void EventCalls::read(const std::vector<client::Event>& events, bool are_last, Closure done) {
  if (are_last || loop_.now() >= budget_ends_) {
    budget_ends_ = loop_.now() + std::chrono::seconds(1);
    reads_left_ = kCallReadsEachSecond;
    wait_left_ = are_last ? kCallWaitAtEnd : kCallWaitEachSecond;
  }
  if (wait_left_ <= Duration(0) || (open_ > 0 && !are_last)) return done();
  std::vector<TaskId> ids;
  for (const client::Event& event : events | std::views::reverse) {
    if (ids.size() == reads_left_) break;
    const bool is_unknown = event.task && !event.type.empty() && !calls_.contains(event.task);
    if (is_unknown && !std::ranges::contains(ids, event.task)) ids.push_back(event.task);
  }
  if (ids.empty()) return done();
  reads_left_ -= ids.size();
  ++open_;
  done_ = std::move(done);
  waits_since_ = loop_.now();
  timer_ = loop_.call_after(wait_left_, [this] { stop_waiting(); });
  fetch_calls_by_id(admin_, ids, [this](const Calls& read) {
    remember(read);
    if (--open_ == 0) stop_waiting();
  });
}

void EventCalls::remember(const Calls& read) {
  for (const auto& [task, call] : read) {
    if (calls_.emplace(task, call).second) oldest_first_.push_back(task);
  }
  for (; oldest_first_.size() > kCallsRemembered; oldest_first_.pop_front())
    calls_.erase(oldest_first_.front());
}

void EventCalls::stop_waiting() {
  if (!done_) return;
  loop_.cancel(std::exchange(timer_, 0));
  wait_left_ -= loop_.now() - waits_since_;
  std::exchange(done_, {})();
}

}  // namespace baton::commands

#include "client/producer/queue_producers.h"

#include <algorithm>
#include <utility>

namespace baton::client {
namespace {

constexpr std::size_t kOutletsMax = 64;
constexpr std::size_t kFullOutletsMax = 4;

}  // namespace

void QueueProducers::produce(std::string queue, std::string payload, TaskOptions options,
                             ProduceCallback done) {
  const std::weak_ptr<char> alive = alive_;
  if (bytes_ / kFullOutletsMax >= options_.unresolved_bytes_max) {
    return loop_.post([alive, done = std::move(done)] {
      if (alive.expired() || !done) return;
      done({ProduceState::kFailed, TaskId(),
            Status(ErrorCode::kRetryLater, "too many tasks have no outcome yet")});
    });
  }
  const auto use = uses_.try_emplace(queue).first;
  if (use->second.unresolved++ == 0) {
    use->second.outlet = pick_outlet();
    ++use->second.outlet->queues;
  }
  const std::size_t bytes = payload.size();
  bytes_ += bytes;
  use->second.outlet->producer->produce(
      std::move(queue), std::move(payload), std::move(options),
      [this, alive, use, bytes, done = std::move(done)](const ProduceOutcome& outcome) {
        if (alive.expired()) return;
        bytes_ -= bytes;
        resolved(use, outcome);
        if (done) done(outcome);
      });
}

// Returns an unused producer, else a new one, else the one that most recently confirmed a task.
QueueProducers::Outlets::iterator QueueProducers::pick_outlet() {
  const auto free = std::ranges::find(outlets_, std::size_t{0}, &Outlet::queues);
  if (free != outlets_.end()) return free;
  if (outlets_.size() == kOutletsMax)
    return std::ranges::max_element(outlets_, {}, &Outlet::confirmed_at);
  return outlets_.insert(outlets_.end(), Outlet{client_.make_producer(options_)});
}

void QueueProducers::resolved(Uses::iterator use, const ProduceOutcome& outcome) {
  const auto outlet = use->second.outlet;
  if (outcome.confirmed()) outlet->confirmed_at = loop_.now();
  if (--use->second.unresolved > 0) return;
  uses_.erase(use);
  // Discard a producer that is still backing off, so that the next queue does not inherit the
  // delay.
  if (--outlet->queues == 0 && is_retriable(outcome.status.code())) outlets_.erase(outlet);
}

}  // namespace baton::client

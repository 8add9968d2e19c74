#include "programs/node/top_queues.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace baton::node {
namespace {

using center::QueueView;

constexpr std::chrono::duration<double> kActivityHalvesIn = std::chrono::minutes(10);
// Keeps two similar queues from displacing each other in turn.
constexpr double kLeadOfNamed = 2;

// A queue that was removed and made again begins at 0.
std::uint64_t growth_of(std::uint64_t before, std::uint64_t now) {
  return now >= before ? now - before : now;
}

}  // namespace

void TopQueues::look_at(const std::vector<QueueView>& queues, MonoTime now) {
  const double left = std::exp2((std::exchange(seen_at_, now) - now) / kActivityHalvesIn);
  const std::vector<Seen> before = std::exchange(seen_, {});
  for (const QueueView& queue : queues) {
    const std::size_t id = queue.id.value();
    const Seen was = id < before.size() ? before[id] : Seen();
    if (id >= seen_.size()) seen_.resize(id + 1);
    Seen& seen = seen_[id];
    seen.ever = {queue.created, queue.done, queue.died, queue.cancelled};
    if (!first_call_) {
      seen.growth = {growth_of(was.ever.created, queue.created),
                     growth_of(was.ever.done, queue.done), growth_of(was.ever.died, queue.died),
                     growth_of(was.ever.cancelled, queue.cancelled)};
    }
    const auto& [created, done, died, cancelled] = seen.growth;
    seen.activity = was.activity * left + static_cast<double>(created + done + died + cancelled);
    const auto there = static_cast<double>(queue.ready + queue.claimed + queue.held);
    seen.rank = (1 + seen.activity + there) * (was.named ? kLeadOfNamed : 1);
  }
  first_call_ = false;
}

void TopQueues::add_to_others(const QueueView& queue, QueueView& others) {
  const Counts& growth = seen_[queue.id.value()].growth;
  others_.created += growth.created;
  others_.done += growth.done;
  others_.died += growth.died;
  others_.cancelled += growth.cancelled;
  for (const auto count :
       {&QueueView::ready, &QueueView::delayed, &QueueView::claimed, &QueueView::held,
        &QueueView::blocked, &QueueView::dead, &QueueView::quarantined, &QueueView::bytes}) {
    others.*count += queue.*count;
  }
  others.oldest_ready = std::max(others.oldest_ready, queue.oldest_ready);
  others.longest_wait = std::max(others.longest_wait, queue.longest_wait);
}

std::vector<QueueView> TopQueues::choose(std::vector<QueueView> queues, MonoTime now) {
  look_at(queues, now);
  const auto rest =
      queues.begin() + static_cast<std::ptrdiff_t>(std::min(named_max_, queues.size()));
  std::ranges::partial_sort(queues, rest, {}, [this](const QueueView& queue) {
    return std::pair(-seen_[queue.id.value()].rank, queue.id.value());
  });
  QueueView others;
  std::for_each(rest, queues.end(), [&](const QueueView& queue) { add_to_others(queue, others); });
  others.name = kOthers;
  others.created = others_.created;
  others.done = others_.done;
  others.died = others_.died;
  others.cancelled = others_.cancelled;
  queues.erase(rest, queues.end());
  for (const QueueView& queue : queues) seen_[queue.id.value()].named = true;
  queues.push_back(std::move(others));
  return queues;
}

}  // namespace baton::node

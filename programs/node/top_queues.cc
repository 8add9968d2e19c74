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
    seen.activity = was.activity * left;
    for (std::size_t i = 0; i < kTotals.size(); ++i) {
      seen.ever[i] = queue.*kTotals[i];
      seen.growth[i] = first_call_ ? 0 : growth_of(was.ever[i], seen.ever[i]);
      seen.activity += static_cast<double>(seen.growth[i]);
    }
    const auto there = static_cast<double>(queue.ready + queue.retrying + queue.claimed +
                                           queue.held + queue.blocked);
    seen.rank = (1 + seen.activity + there) * (was.named ? kLeadOfNamed : 1);
  }
  first_call_ = false;
}

void TopQueues::add_to_others(const QueueView& queue, QueueView& others) {
  const Counts& growth = seen_[queue.id.value()].growth;
  for (std::size_t i = 0; i < kTotals.size(); ++i) others_[i] += growth[i];
  for (const auto count :
       {&QueueView::ready, &QueueView::delayed, &QueueView::retrying, &QueueView::claimed,
        &QueueView::held, &QueueView::blocked, &QueueView::dead, &QueueView::quarantined,
        &QueueView::bytes, &QueueView::suspended}) {
    others.*count += queue.*count;
  }
  others.failures_in_a_row = std::max(others.failures_in_a_row, queue.failures_in_a_row);
  others.oldest_ready = std::max(others.oldest_ready, queue.oldest_ready);
  others.longest_wait = std::max(others.longest_wait, queue.longest_wait);
  if (!queue.paused) others.stalled_for = std::max(others.stalled_for, queue.stalled_for);
  others.key_window_ratio = std::min(others.key_window_ratio, queue.key_window_ratio);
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
  for (std::size_t i = 0; i < kTotals.size(); ++i) others.*kTotals[i] = others_[i];
  queues.erase(rest, queues.end());
  for (const QueueView& queue : queues) seen_[queue.id.value()].named = true;
  queues.push_back(std::move(others));
  return queues;
}

}  // namespace baton::node

#include "center/service/figures/past_keeper.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <limits>
#include <utility>
#include <vector>

namespace baton::center {
namespace {

constexpr Millis kActivityStep = Timeline::scale_of(client::PastSpan::kHour).step;
constexpr double kStepsOfHalving = 60;
// Keeps two similar queues from displacing each other in turn, which would leave neither a past.
constexpr double kLeadOfKept = 2;

}  // namespace

double& PastKeeper::Activity::at(std::int64_t now) {
  if (now != step) value *= std::exp2(static_cast<double>(step - now) / kStepsOfHalving);
  step = now;
  return value;
}

void PastKeeper::start(MonoTime now) {
  started_ = now;
  set_time(now);
  cluster_ = Timeline();
  kept_.clear();
  rivals_.clear();
  least_ = 0;
  std::vector<std::pair<std::uint64_t, QueueId>> loaded;
  for (QueueId queue(1); !ledger_.queue_name(queue).empty(); queue = QueueId(queue.value() + 1)) {
    const QueueLoad load = ledger_.load_of(queue).value_or(QueueLoad());
    note_blocked(queue, load.blocked);
    if (const std::uint64_t tasks = load.waiting + load.claimed + load.blocked; tasks > 0)
      loaded.emplace_back(tasks, queue);
  }
  std::sort(loaded.rbegin(), loaded.rend());
  loaded.resize(std::min(loaded.size(), kQueuesMax));
  for (const auto& [tasks, queue] : loaded) record({.queue = queue, .transitions = tasks});
  record({});
}

void PastKeeper::set_time(MonoTime now) {
  now_ = std::chrono::floor<Millis>(now - started_);
  const std::int64_t step = now_ / kActivityStep;
  if (std::exchange(step_, step) != step) least_ = 0;
}

void PastKeeper::add(const Effects& effects, MonoTime now) {
  if (effects.transitions.empty()) return;
  set_time(now);
  auto failure = effects.failures.begin();
  News news;
  for (std::size_t i = 0; i < effects.transitions.size(); ++i) {
    const Transition& step = effects.transitions[i];
    const bool failed = failure != effects.failures.end() && failure->transition == i;
    if (failed) ++failure;
    if (step.from == step.to || (step.from == TaskState::kNone && step.to == TaskState::kVoid))
      continue;
    if (step.queue) {
      count(step, step.queue, step.count, failed, news);
      continue;
    }
    // Before Rules::k5 one transition may cover tasks of several queues.
    for (std::uint32_t n = 0; n < step.count; ++n)
      count(step, ledger_.queue_of(TaskId(step.first.value() + n)), 1, failed, news);
  }
  record(news);
}

void PastKeeper::count(const Transition& step, QueueId queue, std::uint32_t tasks, bool failed,
                       News& news) {
  if (queue != news.queue && news.transitions > 0) record(std::exchange(news, News()));
  news.queue = queue;
  news.transitions += tasks;
  if (step.from == TaskState::kNone) news.counts.created += tasks;
  if (step.to == TaskState::kDone) news.counts.done += tasks;
  if (failed) news.counts.failed += tasks;
}

void PastKeeper::note_blocked(QueueId queue, std::uint64_t tasks) {
  if (queue.value() >= blocked_in_.size()) blocked_in_.resize(queue.value() + 1);
  blocked_ += tasks;
  blocked_ -= std::exchange(blocked_in_[queue.value()], tasks);
}

void PastKeeper::record(const News& news) {
  const auto add_to = [&](Timeline& timeline, const QueueLoad& load) {
    const client::PastStep& counts = news.counts;
    timeline.add(
        {counts.created, counts.done, counts.failed, load.waiting, load.claimed, load.blocked},
        now_);
  };
  const std::optional<QueueLoad> load = ledger_.load_of(news.queue);
  note_blocked(news.queue, load ? load->blocked : 0);
  QueueLoad all = ledger_.load_of(QueueId()).value_or(QueueLoad());
  all.blocked = blocked_;
  add_to(cluster_, all);
  if (!news.queue || !load) return;
  if (Kept* kept = find_place(news.queue, news.transitions)) add_to(kept->timeline, *load);
}

// Adds to the queue's activity. Returns null if that is too little for a place.
PastKeeper::Kept* PastKeeper::find_place(QueueId queue, std::uint64_t transitions) {
  if (const auto kept = kept_.find(queue); kept != kept_.end()) {
    kept->second.activity.at(step_) += static_cast<double>(transitions);
    return &kept->second;
  }
  if (rivals_.size() >= kRivalsMax) thin_out_rivals();
  Activity& activity = rivals_[queue];
  activity.at(step_) += static_cast<double>(transitions);
  if (kept_.size() >= kQueuesMax && !make_room(activity.value)) return nullptr;
  Kept& kept = kept_.emplace(queue, Kept{activity}).first->second;
  rivals_.erase(queue);
  return &kept;
}

// Drops the least active queue, if `activity` is enough to displace it.
bool PastKeeper::make_room(double activity) {
  if (activity <= kLeadOfKept * least_) return false;
  QueueId weakest;
  least_ = std::numeric_limits<double>::infinity();
  for (auto& [queue, kept] : kept_) {
    const double own = ledger_.load_of(queue) ? kept.activity.at(step_) : 0;
    if (own >= least_) continue;
    least_ = own;
    weakest = queue;
  }
  if (activity <= kLeadOfKept * least_) return false;
  kept_.erase(weakest);
  return true;
}

void PastKeeper::thin_out_rivals() {
  std::vector<std::pair<double, QueueId>> ranked;
  ranked.reserve(rivals_.size());
  for (auto& [queue, activity] : rivals_) ranked.emplace_back(activity.at(step_), queue);
  const auto middle = ranked.begin() + std::ssize(ranked) / 2;
  std::nth_element(ranked.begin(), middle, ranked.end());
  for (auto at = ranked.begin(); at != middle; ++at) rivals_.erase(at->second);
}

client::Past PastKeeper::read(std::optional<QueueId> queue, client::PastSpan span,
                              MonoTime now) const {
  const auto since_start = std::chrono::floor<Millis>(now - started_);
  client::Past past;
  past.step = Timeline::scale_of(span).step;
  past.last_step = std::max(Millis(1), since_start % past.step);
  if (!queue) return past;
  const auto kept = kept_.find(*queue);
  if (*queue && kept == kept_.end()) return past;
  const auto steps = (*queue ? kept->second.timeline : cluster_).read(span, since_start);
  past.steps.assign(steps.begin(), steps.end());
  return past;
}

}  // namespace baton::center

#include "center/service/figures/past_keeper.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace baton::center {

void PastKeeper::start(MonoTime now) {
  started_ = now;
  places_ = Places<QueueId, Timeline>(kQueuesMax);
  set_time(now);
  cluster_ = Timeline();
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
  places_.set_time(now_);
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
    // A workflow's step fails in a save, which changes no state.
    if ((step.from == step.to && !failed) ||
        (step.from == TaskState::kNone && step.to == TaskState::kVoid))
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
  const auto is_gone = [this](QueueId queue) { return !ledger_.load_of(queue); };
  if (Timeline* kept = places_.add(news.queue, news.transitions, is_gone)) add_to(*kept, *load);
}

client::Past PastKeeper::read(std::optional<QueueId> queue, client::PastSpan span,
                              MonoTime now) const {
  const auto since_start = std::chrono::floor<Millis>(now - started_);
  client::Past past;
  past.step = Timeline::scale_of(span).step;
  past.last_step = std::max(Millis(1), since_start % past.step);
  if (!queue) return past;
  const Timeline* timeline = *queue ? places_.find(*queue) : &cluster_;
  if (timeline == nullptr) return past;
  const auto steps = timeline->read(span, since_start);
  past.steps.assign(steps.begin(), steps.end());
  return past;
}

}  // namespace baton::center

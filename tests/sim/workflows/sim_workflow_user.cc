#include "tests/sim/workflows/sim_workflow_user.h"

#include <algorithm>
#include <utility>

#include "tests/sim/workflows/sim_workflow_worker.h"

namespace baton::sim {

void SimWorkflowUser::take_turn() {
  const WorkflowsPlan& plan = world_.plan.workflows;
  loop().call_after(up_to(random_, world_.healed ? 4s : 400ms), [this] { take_turn(); });
  if (!book_.has_queues) return;
  if (world_.healed) return tidy_up();
  if (random_.below(100) < plan.starts) start_workflow();
  if (random_.below(100) < plan.latest) produce_latest();
  if (random_.below(100) < plan.rated) produce_rated();
  disturb();
}

void SimWorkflowUser::start_workflow() {
  using enum WorkflowStep;
  std::string steps;
  for (std::uint64_t left = 1 + random_.below(4); left > 0; left--) {
    steps += static_cast<char>(one_of(random_, {kSleep, kWait, kTimedWait, kGather}));
    steps.append(1 + random_.below(2), static_cast<char>(kWork));
  }
  TaskOptions options;
  if (random_.one_in(4)) options.order_key = "order" + std::to_string(random_.below(2));
  if (random_.one_in(6)) options.total_timeout = 1s + millis_up_to(8s);
  if (random_.one_in(3)) options.max_expiries = 1;
  produce(kWorkflowQueue, std::move(steps), std::move(options),
          [this](const client::ProduceOutcome& outcome) {
            if (outcome.confirmed() && random_.one_in(2))
              signal(outcome.task, one_of(random_, kSignalNames));
          });
}

void SimWorkflowUser::produce_latest() {
  TaskOptions options{.order_key = "document" + std::to_string(random_.below(2)), .latest = true};
  if (random_.one_in(2)) options.delay = millis_up_to(2s);
  if (random_.one_in(3)) options.max_delay = millis_up_to(3s);
  // One that sleeps is waiting again, but must not be replaced any more.
  const std::string steps(random_.below(2), static_cast<char>(WorkflowStep::kSleep));
  for (std::uint64_t left = 1 + random_.below(2); left > 0; left--)
    produce(kLatestQueue, steps, options);
}

void SimWorkflowUser::produce_rated() {
  for (int left = random_.one_in(8) ? 8 : 1; left > 0; left--)
    produce(kRatedQueue, "", {.fair_key = one_of<const char*>(random_, {"", "ann", "ann", "bob"})});
}

// Chooses a task that has changed lately, so that the request races with its next change.
void SimWorkflowUser::disturb() {
  if (book_.feed.empty()) return;
  const std::size_t back = random_.below(std::min<std::size_t>(book_.feed.size(), 60));
  const TaskId task = book_.feed[book_.feed.size() - 1 - back].task;
  const auto& [produce, state] = book_.tasks.at(task);
  if (produce->queue == kWorkflowQueue) signal(task, one_of(random_, kSignalNames));
  if (state == client::TaskState::kDead) return act(TaskAction::kRedrive, task);
  if (!produce->options.latest && random_.below(100) < world_.plan.workflows.acts)
    act(random_.one_in(4) ? TaskAction::kCancel : TaskAction::kKill, task);
}

void SimWorkflowUser::tidy_up() {
  for (const auto& [task, known] : book_.tasks) {
    if (book_.has_ended(task)) continue;
    if (known.state == client::TaskState::kDead) act(TaskAction::kRedrive, task);
    if (known.produce->queue != kWorkflowQueue) continue;
    for (const char* name : kSignalNames) {
      const auto is_confirmed = [name](const BookedSignal& sent) {
        return sent.signal.name == name && sent.confirmed_at != SimTime::max();
      };
      if (std::ranges::none_of(book_.signals[task], is_confirmed)) signal(task, name);
    }
  }
}

void SimWorkflowUser::signal(TaskId task, const std::string& name) {
  std::deque<BookedSignal>& all = book_.signals[task];
  all.push_back({{name, std::to_string(all.size())}, world_.scheduler.now()});
  BookedSignal& sent = all.back();
  client().admin().signal(
      task, sent.signal, kRequestLimit, [this, task, &sent](const auto& answer) {
        world_.trace("signal " + sent.signal.name + "=" + sent.signal.value + " to task " +
                     to_string(task) + ": " + answer.status().to_string());
        if (answer.ok()) sent.confirmed_at = world_.scheduler.now();
        if (answer.status().code() == ErrorCode::kConflict)
          sent.conflict_at = world_.scheduler.now();
      });
}

void SimWorkflowUser::act(TaskAction action, TaskId task) {
  client().admin().act(action, {task}, "", kRequestLimit, [](const auto&) {});
}

}  // namespace baton::sim

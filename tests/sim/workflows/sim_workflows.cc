#include "tests/sim/workflows/sim_workflows.h"

#include <algorithm>
#include <utility>

#include "center/core/ledger.h"
#include "center/service/center_node.h"
#include "tests/sim/workflows/inbox_checkers.h"
#include "tests/sim/workflows/sim_inbox_user.h"
#include "tests/sim/workflows/sim_inbox_worker.h"
#include "tests/sim/workflows/sim_workflow_user.h"
#include "tests/sim/workflows/sim_workflow_worker.h"
#include "tests/sim/workflows/workflow_checkers.h"

namespace baton::sim {

SimWorkflows::SimWorkflows(SimWorld& world, const SimCenters& centers,
                           const std::vector<std::string>& managers)
    : SimClient(world, "workflow-operator", managers), centers_(centers) {
  for (const char* name : {"starter1", "starter2"})
    programs_.push_back(std::make_unique<SimWorkflowUser>(world, book_, name, managers));
  for (const char* name : {"worker1", "worker2", "worker3"})
    programs_.push_back(std::make_unique<SimWorkflowWorker>(world, book_, name, managers));
  if (world.plan.workflows.inboxes == 0) return;
  world.inboxes = &book_.inboxes;
  for (const char* name : {"sender1", "sender2"})
    programs_.push_back(std::make_unique<SimInboxUser>(world, book_, name, managers));
  for (const char* name : {"receiver1", "receiver2", "receiver3"})
    programs_.push_back(std::make_unique<SimInboxWorker>(world, book_, name, managers));
}

std::vector<SimClient*> SimWorkflows::programs() const {
  std::vector<SimClient*> all;
  all.reserve(programs_.size());
  for (const auto& program : programs_) all.push_back(program.get());
  return all;
}

void SimWorkflows::on_start() {
  const WorkflowsPlan& plan = world_.plan.workflows;
  set_up(kWorkflowQueue, {.keep = KeepFinished::kAll, .keep_count = 2});
  set_up(kChildQueue, {.keep = KeepFinished::kNone});
  set_up(kInboxQueue, {.keep = KeepFinished::kAll});
  set_up(kRatedQueue, {.max_rate_count = plan.queue_rate.count,
                       .max_rate_period = plan.queue_rate.period,
                       .max_rate_per_fair_key = plan.key_rate.count,
                       .max_rate_per_fair_key_period = plan.key_rate.period});
  client::EventHandlers handlers;
  handlers.on_events = [this](const client::EventBatch& batch) {
    book_.has_whole_feed &= batch.kept_from <= 1;
    for (const client::Event& event : batch.events) on_event(event);
  };
  handlers.on_refused = [this](const Status& why) {
    world_.fail("the feed is refused: " + why.to_string());
  };
  const client::EventOptions from_start{.after = client::EventCursor{1, 0}, .details = true};
  reader_ = client().read_events(from_start, std::move(handlers)).value();
}

// The rates are refused until an upgrade is final.
void SimWorkflows::set_up(const std::string& queue, const QueueChange& change) {
  settings_open_++;
  loop().call_after(200ms, [=, this] {
    client().admin().set_queue(queue, change, 2s, [=, this](const Status& status) {
      if (!status.ok()) set_up(queue, change);
      book_.has_queues = --settings_open_ == 0;
    });
  });
}

void SimWorkflows::on_event(const client::Event& event) {
  using enum client::TaskState;
  const auto produce = book_.produces.find(event.name);
  if (produce != book_.produces.end() && event.to != kVoid)
    book_.tasks[event.task].produce = &produce->second;
  const auto task = book_.tasks.find(event.task);
  if (task == book_.tasks.end()) return;
  if (event.to != kNone) task->second.state = event.to;
  book_.feed.push_back(event);
  world_.trace("entry " + to_string(event.cursor) + ": task " + to_string(event.task) + " (" +
               task->second.produce->options.name + ") is " +
               std::string(to_string(task->second.state)) + ", " + event.cause + ", token " +
               std::to_string(event.token.value()));
}

// The newest entry of a serving center has a reading of that machine's clock, whose error is known here.
void SimWorkflows::look_after() {
  for (const SimDaemon* daemon : centers_.all()) {
    if (daemon->center() == nullptr) continue;
    const center::CenterRole role = daemon->center()->role();
    if (!role.serving || !book_.has_queues) continue;
    book_.proposed_at.try_emplace(role.ledger.index().value(),
                                  daemon->clock().world(MonoTime(role.ledger.clock())));
  }
}

TaskId SimWorkflows::open_task() const {
  for (const auto& [task, known] : book_.tasks) {
    if (!book_.has_ended(task)) return task;
  }
  for (const auto& [name, produce] : book_.produces) {
    if (produce.outcome.confirmed() && !book_.has_ended(produce.outcome.task))
      return produce.outcome.task;
  }
  return {};
}

void SimWorkflows::read_end(TaskId task) {
  ends_open_++;
  read_workflow(
      client().admin(), task, {}, world_.scheduler.now(), [=, this](Result<InboxReading> read) {
        ends_open_--;
        if (read.status().code() == ErrorCode::kUnavailable) return read_end(task);
        if (!read.ok())
          return world_.fail("W7 task " + to_string(task) +
                             " cannot be read after its end: " + read.status().to_string());
        book_.inboxes.tasks[task].at_end = std::move(read).value();
      });
}

void SimWorkflows::finish(const std::function<bool(const std::function<bool()>&)>& await) {
  // Faults outlast the healing, and so may requests that their senders have given up.
  SimTime look_at = world_.scheduler.now() + 10s;
  const bool ended = await([&] {
    if (world_.scheduler.now() < look_at) return false;
    look_at += 500ms;
    return book_.has_queues && std::ranges::all_of(programs_, &SimWorkflowClient::is_answered) &&
           (!book_.has_whole_feed || !open_task());
  });
  if (book_.has_whole_feed) check_workflows(book_, world_);
  for (const auto& [task, known] : book_.tasks) {
    if (known.produce->queue == kInboxQueue && book_.has_ended(task)) read_end(task);
  }
  if (!await([this] { return ends_open_ == 0; }) && world_.failures.empty())
    world_.fail("W7 the pieces of finished workflows cannot be read long after healing");
  check_inboxes(book_, world_);
  if (!book_.has_whole_feed) world_.sometimes.happened("run without a whole feed");
  if (const TaskId task = open_task(); !ended && task) {
    std::string why;
    client().admin().explain_task(task, 10s, [&why](const Result<client::Explanation>& answer) {
      why = answer.ok() ? answer.value().sentence : answer.status().to_string();
    });
    await([&why] { return !why.empty(); });
    world_.fail("W3 task " + to_string(task) + " is open long after healing: " + why);
  } else if (!ended) {
    world_.fail("requests about workflows are open long after healing");
  }
  for (const auto& program : programs_) program->shut_down();
  shut_down();
}

}  // namespace baton::sim

#include "tests/sim/workflows/sim_workflow_worker.h"

#include <functional>
#include <sstream>
#include <utility>

#include "tests/sim/cluster/sim_notes.h"

namespace baton::sim {

void SimWorkflowWorker::on_start() {
  const client::ConsumerOptions options{
      .queues = {kWorkflowQueue, kChildQueue, kLatestQueue, kRatedQueue},
      .lease = std::chrono::duration_cast<Millis>(world_.plan.lease),
      .concurrency = world_.plan.concurrency,
      .prefetch_max = world_.plan.prefetch,
      .cut_off = one_of(random_, {CutOff::kStop, CutOff::kFinish})};
  client::ConsumerHandlers handlers{.on_task = std::bind_front(&SimWorkflowWorker::on_task, this)};
  consumer_ = client().make_consumer(options, std::move(handlers)).value();
}

void SimWorkflowWorker::on_gone() {
  SimWorkflowClient::on_gone();
  consumer_.reset();
  jobs_.clear();
}

void SimWorkflowWorker::on_task(const client::Claim& claim) {
  const client::Delivery& delivery = claim.delivery();
  BookedClaim& booked = book_.claims[delivery.token];
  if (booked.delivery.task) return world_.fail("a token is delivered twice", delivery.task);
  booked.delivery = delivery;
  Job& job = jobs_.emplace(delivery.token, Job{claim, booked}).first->second;
  std::istringstream checkpoint(delivery.checkpoint);
  checkpoint >> job.position;
  for (std::uint64_t child = 0; checkpoint >> child;) job.unread.emplace_back(child);
  go_on_later(job);
}

void SimWorkflowWorker::go_on_later(Job& job) {
  const bool is_slow = !world_.healed && random_.one_in(10);
  loop().call_after(up_to(random_, is_slow ? 1s : 20ms), [this, &job] { go_on(job); });
}

void SimWorkflowWorker::go_on(Job& job) {
  const client::Delivery& delivery = job.booked.delivery;
  if (!world_.healed && !world_.plan.well_behaved && random_.one_in(12))
    return end(job).nack("not today", {.delay = millis_up_to(1s), .dead = random_.one_in(3)}, {});
  if (delivery.options.parent) return end(job).ack(result_of_child(delivery.task));
  if (job.position >= delivery.payload.size()) return end(job).ack();
  if (!job.unread.empty()) return read_result(job);
  switch (static_cast<WorkflowStep>(delivery.payload[job.position])) {
    case WorkflowStep::kWork:
      return save(job);
    case WorkflowStep::kSleep:
      return suspend(job, {.delay = millis_up_to(4s)});
    case WorkflowStep::kWait:
      return suspend(job, {.signal = one_of(random_, kSignalNames)});
    case WorkflowStep::kTimedWait:
      // No run lasts for a day, so only the signal can end such a wait.
      return suspend(job, {.delay = random_.one_in(4) ? 24h : millis_up_to(2s),
                           .signal = one_of(random_, kSignalNames)});
    case WorkflowStep::kGather:
      return gather(job);
  }
}

void SimWorkflowWorker::read_result(Job& job) {
  client().admin().task_result(
      job.unread.back(), kRequestLimit, [this, &job](const Result<client::TaskResult>& answer) {
        if (answer.ok() || answer.status().code() == ErrorCode::kNotFound) {
          job.results[job.unread.back()] = answer.ok() ? answer.value().result : "";
          job.unread.pop_back();
        }
        go_on_later(job);
      });
}

void SimWorkflowWorker::save(Job& job) {
  const client::Progress progress = progress_of(job);
  job.booked.saves.push_back({progress.checkpoint.value_or(""), std::exchange(job.results, {})});
  job.claim.save(progress, [this, &job](const client::OperationResult& answer) {
    if (outcome_of(answer) != check::Outcome::kOk) return end(job).release();
    job.booked.saves.back().confirmed = true;
    job.position++;
    if (job.booked.saves.size() > 1 && random_.one_in(2)) {
      // Over HTTP, a request that its sender has given up can arrive this late.
      job.claim.save({.checkpoint = job.booked.saves[0].checkpoint, .step = true, .number = 1});
      world_.sometimes.happened("older save came late");
    }
    go_on_later(job);
  });
}

void SimWorkflowWorker::gather(Job& job) {
  if (random_.one_in(3)) return suspend(job, {.children = true});
  const client::Delivery& parent = job.booked.delivery;
  produce(one_of(random_, {kWorkflowQueue, kChildQueue}), "",
          {.parent = parent.task,
           .parent_token = parent.token,
           .with_completion = true,
           .awaited = true},
          [this, &job](const client::ProduceOutcome& outcome) {
            if (!outcome.confirmed()) return end(job).release();
            job.booked.children.push_back(outcome.task);
            go_on_later(job);
          });
}

void SimWorkflowWorker::suspend(Job& job, client::SuspendOptions options) {
  BookedClaim& booked = job.booked;
  options.saved = progress_of(job);
  options.saved.step = random_.one_in(2);
  booked.suspend = options;
  end(job).suspend(std::move(options), [&booked](const client::OperationResult& answer) {
    booked.suspend_confirmed = outcome_of(answer) == check::Outcome::kOk;
  });
}

client::Progress SimWorkflowWorker::progress_of(const Job& job) {
  std::ostringstream checkpoint;
  checkpoint << job.position + 1;
  for (const TaskId child : job.booked.children) checkpoint << ' ' << child.value();
  // The padding fills stretches, so that checkpoints and results meet the garbage collector.
  checkpoint << " by " << job.booked.delivery.token.value() << std::string(random_.below(500), '.');
  return {.checkpoint = checkpoint.str(), .step = true, .number = job.booked.saves.size() + 1};
}

client::Claim SimWorkflowWorker::end(Job& job) {
  return jobs_.extract(job.booked.delivery.token).mapped().claim;
}

}  // namespace baton::sim

#include "tests/sim/cluster/sim_agent.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/base/check.h"
#include "tests/sim/cluster/sim_notes.h"
#include "tests/support/draw.h"

namespace baton::sim {

void wish_needs(const AgentPlan& plan, TaskOptions& options, Random& random) {
  options.type = one_of<const char*>(random, {"", "SHELL", "shell", "COMPUTE"});
  if (random.below(100) >= plan.labels) return;
  options.labels =
      one_of<std::vector<std::string>>(random, {{"gpu"}, {"GPU"}, {"zone=eu"}, {"zone=eu", "gpu"}});
}

SimAgent::SimAgent(SimWorld& world, std::string host, std::vector<std::string> managers,
                   bool serves_all)
    : SimClient(world, std::move(host), std::move(managers)), serves_all_(serves_all) {}

agent::AgentOptions SimAgent::draw_options() {
  const auto most_of = [this](std::vector<std::string> all) {
    if (!serves_all_ && all.size() > 1 && random_.one_in(3))
      all.erase(all.begin() + static_cast<std::ptrdiff_t>(random_.below(all.size())));
    return all;
  };
  std::vector<std::string> queues(world_.plan.queues);
  for (std::size_t i = 0; i < queues.size(); i++) queues[i] = "q" + std::to_string(i);
  agent::AgentOptions options;
  options.queues = most_of(queues);
  options.profile.slots = one_of<std::uint32_t>(random_, {1, 4, 8, 16});
  options.profile.types = most_of({"", "SHELL", "COMPUTE"});
  options.profile.labels = most_of({"gpu", "zone=eu"});
  options.overload_at.cpu_percent = 90;
  if (!world_.plan.well_behaved && random_.one_in(8)) options.time_limit = 4s;
  return options;
}

void SimAgent::on_start() {
  process_ = world_.next_process();
  signals_ = 0;
  agent::AgentOptions options = draw_options();
  profile_ = options.profile;
  agent::AgentEvents events;
  events.on_saved = std::bind_front(&SimAgent::on_saved, this);
  events.on_ending = [this](const client::Claim& claim, agent::Ending ending,
                            const std::string& text,
                            const exec::RunResult&) { return on_ending(claim, ending, text); };
  events.on_end = [this](const Status& status) {
    if (signals_ == 0) return world_.fail(host() + " was refused: " + status.to_string());
    world_.sometimes.happened(signals_ == 1 ? "agent drained by a signal"
                                            : "agent ended by a second signal");
    exit_soon(up_to(random_, 2s));
  };
  agent_ = std::make_unique<agent::Agent>(agent::AgentContext{loop(), client(), *this, logger()},
                                          std::move(options), std::move(events));
  const Status started = agent_->start();
  BATON_CHECK(started.ok());
}

void SimAgent::on_gone() {
  if (agent_->running() > 0) world_.sometimes.happened("agent died with running tasks");
  has_died_ = true;
  world_.agents.reopen(host(), world_.tasks.book.now());
  agent_.reset();
  notes_.clear();
}

void SimAgent::terminate() {
  if (!up()) return;
  loop().call_after(Duration(0), [this] {
    world_.trace(host() + " gets SIGTERM");
    ++signals_ == 1 ? agent_->drain() : agent_->end();
  });
}

agent::MachineLoad SimAgent::load() {
  const bool strained = !world_.healed && world_.scheduler.now() < strained_until_;
  return {strained ? 100 : static_cast<std::uint32_t>(random_.below(80)),
          static_cast<std::uint32_t>(random_.below(80))};
}

Result<std::unique_ptr<agent::Program>> SimAgent::start(const client::Delivery& task,
                                                        agent::ProgramEvents events) {
  note_delivery(world_, process_, task);
  world_.tasks.book.picked(task.token);  // Needs and migrations both let a task skip the queue.
  world_.history.sample({world_.scheduler.now(), process_, "programs of an agent",
                         agent_->running(), profile_.slots});
  const auto [run, is_new] = world_.agents.runs.emplace(
      task.token,
      check::ProgramRun{task.task, host(), profile_, task.expiries, world_.agents.stamp()});
  if (!is_new) world_.fail(host() + " starts a second program for one claim", task.task);
  if (!world_.healed && !world_.plan.well_behaved && random_.one_in(30)) {
    run->second.gone = world_.agents.stamp();
    return Status(ErrorCode::kUnavailable, "cannot fork");
  }
  ProgramNotes& notes = notes_[task.token];
  notes.process = process_;
  return std::unique_ptr<agent::Program>(
      std::make_unique<SimProgram>(world_, loop(), random_.fork(), task, std::move(events), notes));
}

void SimAgent::on_saved(const client::Claim& claim, const client::Progress& progress) {
  ProgramNotes& notes = notes_.at(claim.delivery().token);
  check::ProgramRun& run = world_.agents.runs.at(claim.delivery().token);
  const ProgramNotes::Written written = notes.checkpoints.at(progress.checkpoint.value_or(""));
  world_.history.end(written.operation, world_.scheduler.now(), check::Outcome::kOk);
  if (written.on_request) run.answer_saved = std::min(run.answer_saved, world_.agents.stamp());
  if (run.gone == check::kNever) notes.claim = claim;
}

client::OperationCallback SimAgent::on_ending(const client::Claim& claim, agent::Ending ending,
                                              const std::string& text) {
  using enum agent::Ending;
  check::ProgramRun& run = world_.agents.runs.at(claim.delivery().token);
  run.given_up = world_.agents.stamp();
  run.handed_over = ending == kHandOver;
  if (run.handed_over) world_.trace(host() + " hands over task " + to_string(run.task));
  // This only frees the slot. A release in the history would excuse a task that was not held.
  if (claim.superseded()) {
    world_.sometimes.happened("program stopped for a lost claim");
    return {};
  }
  if (ending == kTimeOut) {  // To the history it is an expiry.
    run.timed_out = true;
    if (run.stopped_after < claim.delivery().time_limit)
      world_.fail(host() + " stopped a program before its time limit", run.task);
    return {};
  }
  const check::Action action = ending == kAck    ? check::Action::kAck
                               : ending == kNack ? check::Action::kNack
                                                 : check::Action::kRelease;
  const std::uint64_t operation = note_operation(world_, process_, action, claim);
  return [this, &run, ending, text, noted = answer_noter(world_, process_, operation, claim)](
             const client::OperationResult& answer) {
    noted(answer);
    run.accepted = outcome_of(answer) == check::Outcome::kOk;
    if (run.accepted && ending == kAck) world_.results[run.task] = text;
    if (run.handed_over && outcome_of(answer) == check::Outcome::kFail)
      world_.sometimes.happened("hand-over refused as superseded");
  };
}

}  // namespace baton::sim

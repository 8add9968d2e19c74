#include "tests/sim/cluster/sim_agent_operator.h"

#include <algorithm>
#include <utility>

#include "common/base/strategies.h"
#include "tests/support/draw.h"

namespace baton::sim {
namespace {

constexpr Duration kOrderPatience = std::chrono::seconds(5);

}  // namespace

SimAgentOperator::SimAgentOperator(SimWorld& world, std::vector<std::string> managers,
                                   std::vector<SimAgent*> agents)
    : SimClient(world, "agent-operator", std::move(managers)), agents_(std::move(agents)) {}

bool SimAgentOperator::all_idle() const {
  return listed_idle_ && std::ranges::all_of(agents_, &SimAgent::idle);
}

void SimAgentOperator::on_start() {
  for (std::uint64_t queue = 0; queue < world_.plan.queues; queue++) set_strategy(queue);
  take_turn();
}

void SimAgentOperator::take_turn() {
  if (world_.healed) return recover_all();
  const AgentPlan& plan = world_.plan.agents;
  const auto chance = [this](std::uint64_t percent) { return random_.below(100) < percent; };
  if (chance(plan.migrations)) migrate(any_claim(), false);
  if (chance(plan.forced_migrations)) migrate(any_claim(), true);
  if (chance(plan.drains)) close(any_agent(), AgentAction::kDrain);
  if (chance(plan.overloads)) close(any_agent(), AgentAction::kOverload);
  if (chance(plan.strains)) any_agent().strain(between(random_, 4s, 15s));
  if (chance(plan.signals)) terminate(any_agent());
  if (chance(2)) set_strategy(random_.below(world_.plan.queues));
  if (chance(20)) read_log();
  loop().call_after(up_to(random_, 600ms), [this] { take_turn(); });
}

void SimAgentOperator::set_strategy(std::uint64_t queue) {
  const std::uint64_t strategy = random_.below(strategies().size());
  QueueChange change;
  change.strategy = static_cast<Strategy>(strategy);
  change.log_bytes = world_.plan.agents.log_bytes;
  client().admin().set_queue(
      "q" + std::to_string(queue), change, kOrderPatience, [this, strategy](const Status& status) {
        if (status.ok())
          world_.sometimes.happened("strategy " + std::string(strategies()[strategy].name));
      });
}

Token SimAgentOperator::any_claim() {
  constexpr check::Stamp kRecent = 5;
  std::vector<Token> tokens;
  for (const auto& [token, run] : world_.agents.runs) {
    if (run.gone == check::kNever || run.gone + kRecent > world_.agents.last_stamp)
      tokens.push_back(token);
  }
  return tokens.empty() ? Token() : tokens[random_.below(tokens.size())];
}

void SimAgentOperator::migrate(Token token, bool now) {
  if (!token) return;
  const check::ProgramRun& run = world_.agents.runs.at(token);
  const std::string to = random_.one_in(3) ? "" : any_agent().host();
  const client::MigrateOptions options{to, now, token};
  world_.agents.migrations.push_back({run.task, options});
  world_.trace("task " + to_string(run.task) + (now ? " is forced to " : " is asked to go to ") +
               (to.empty() ? "any agent" : to));
  if (!now && random_.below(100) < world_.plan.agents.forced_migrations) lose_patience(token);
  client().admin().migrate(run.task, options, kOrderPatience,
                           [this, &run, to](const Status& status) {
                             if (status.code() == ErrorCode::kConflict)
                               world_.sometimes.happened("migration refused");
                             if (!status.ok() || run.gone != check::kNever) return;
                             if (!to.empty())
                               world_.sometimes.happened("migration to a named agent");
                             if (random_.below(100) >= world_.plan.agents.deaths) return;
                             to.empty() ? kill_soon(run.agent, "migration lost its holder")
                                        : kill_soon(to, "migration lost its target");
                           });
}

void SimAgentOperator::lose_patience(Token token) {
  loop().call_after(5ms, [this, token] {
    const check::ProgramRun& run = world_.agents.runs.at(token);
    if (run.told_to_stop != check::kNever) return migrate(token, true);
    if (run.gone == check::kNever) lose_patience(token);
  });
}

void SimAgentOperator::kill_soon(const std::string& name, const char* event) {
  SimAgent* agent = *std::ranges::find(agents_, name, &SimAgent::host);
  world_.scheduler.after(up_to(random_, 10ms), [this, agent, event] {
    if (world_.healed || !agent->up()) return;
    world_.sometimes.happened(event);
    const Death death = random_.one_in(3) ? Death::kMachine : Death::kProcess;
    agent->vanish(death, up_to(random_, 8s));
  });
}

void SimAgentOperator::close(SimAgent& agent, AgentAction action) {
  const std::string what = action == AgentAction::kDrain ? "drained by hand" : "overloaded by hand";
  world_.trace(agent.host() + " is " + what);
  client().admin().set_agent(
      agent.host(), action, kOrderPatience, [this, &agent, what](const Status& status) {
        loop().call_after(up_to(random_, 8s), [this, &agent] { recover(agent.host()); });
        if (!status.ok()) return;
        world_.sometimes.happened("agent " + what);
        // After a restart, the order may have gone to the agent's former session.
        if (agent.in_first_life() && !recovered_.contains(agent.host()))
          world_.agents.closed.push_back({agent.host(), world_.tasks.book.now()});
      });
}

void SimAgentOperator::recover(const std::string& name) {
  world_.trace(name + " is recovered by hand");
  recovered_.insert(name);
  world_.agents.reopen(name, world_.tasks.book.now());
  client().admin().set_agent(name, AgentAction::kRecover, kOrderPatience, [](const Status&) {});
}

void SimAgentOperator::recover_all() {
  client().admin().list_agents(
      "", 100, "", kOrderPatience, [this](const Result<client::ConsumerPage>& page) {
        loop().call_after(3s, [this] { recover_all(); });
        if (!page.ok()) return;
        std::size_t idle = 0;
        for (const client::ConsumerInfo& listed : page.value().consumers) {
          const AgentState state = listed.agent.value_or(AgentInfo()).state;
          if (state == AgentState::kIdle) idle++;
          if (state == AgentState::kDraining || state == AgentState::kOverloaded)
            recover(listed.name);
        }
        listed_idle_ = idle == agents_.size();
      });
}

void SimAgentOperator::terminate(SimAgent& agent) {
  agent.terminate();
  if (random_.one_in(3)) loop().call_after(up_to(random_, 500ms), [&agent] { agent.terminate(); });
}

void SimAgentOperator::read_log() {
  const Token token = any_claim();
  if (!token) return;
  const TaskId task = world_.agents.runs.at(token).task;
  client().admin().task_log({.task = task, .live = random_.one_in(2), .wait = 1s}, kOrderPatience,
                            [this, task](const Result<LogPage>& page) {
                              if (!page.ok() || page.value().pieces.empty()) return;
                              if (page.value().running)
                                world_.sometimes.happened("log read while its task ran");
                              world_.agents.logs.push_back({task, page.value().pieces});
                            });
}

}  // namespace baton::sim

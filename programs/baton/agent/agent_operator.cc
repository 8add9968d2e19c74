#include "programs/baton/agent/agent_operator.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/admin/migration.h"
#include "common/base/agent_rules.h"
#include "common/base/text/suggest.h"
#include "programs/baton/application/running_calls.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/query.h"

namespace baton::commands {
namespace {

constexpr std::uint32_t kPageAgents = 1000;

Json agent_json(const client::ConsumerInfo& consumer) {
  const AgentInfo agent = consumer.agent.value_or(AgentInfo());
  const auto if_online = [&](std::uint32_t value) {
    return agent.state == AgentState::kOffline ? Json() : Json(value);
  };
  Json tasks = Json::array();
  for (const client::HeldTask& held : consumer.held) tasks.push_back(to_string(held.task));
  return {{"name", consumer.name},
          {"state", std::string(to_string(agent.state))},
          {"running", consumer.claims},
          {"slots", agent.profile.slots},
          {"cpu_percent", if_online(agent.load.cpu_percent)},
          {"memory_percent", if_online(agent.load.memory_percent)},
          {"queues", consumer.queues},
          {"types", agent.profile.types},
          {"labels", agent.profile.labels},
          {"manager", text_or_null(consumer.manager)},
          {"silent_ms", consumer.silent.count()},
          {"tasks", std::move(tasks)},
          {"without_room", agent.without_room}};
}

void print_agents(Query& query, RowWriter& rows, RunningCalls& running, const std::string& cursor) {
  const auto on_page = [&query, &rows, &running](const Result<client::ConsumerPage>& page) {
    if (!page.ok()) return query.fail(page.status());
    for (const client::ConsumerInfo& agent : page.value().consumers) {
      rows.add(agent_json(agent));
      running.add(agent);
    }
    if (!page.value().next.empty() && query.out().ok())
      return print_agents(query, rows, running, page.value().next);
    rows.finish();
    std::move(running).print_and_finish(query);
  };
  query.admin().list_agents("", kPageAgents, cursor, query.timeout(), on_page);
}

int list_agents(CommonOptions common) {
  const std::vector<Column> columns = {{"name", "NAME"},        {"state", "STATE"},
                                       {"running", "RUNNING"},  {"slots", "SLOTS"},
                                       {"cpu_percent", "CPU%"}, {"memory_percent", "MEMORY%"},
                                       {"queues", "QUEUES"},    {"types", "TYPES"},
                                       {"labels", "LABELS"},    {"manager", "MANAGER"}};
  return run_query(std::move(common), [&](Query& query) {
    print_agents(query,
                 query.own(std::make_unique<RowWriter>(query.out(), query.format(), columns)),
                 query.own(std::make_unique<RunningCalls>()), "");
  });
}

void fail_unknown_agent(Query& query, const std::string& name) {
  const auto on_page = [&query, name](const Result<client::ConsumerPage>& page) {
    std::vector<std::string> names;
    if (page.ok()) {
      for (const client::ConsumerInfo& agent : page.value().consumers) names.push_back(agent.name);
    }
    const std::string meant = suggest(name, names);
    const std::string hint =
        meant.empty() ? "`baton agent ls` lists them" : "did you mean '" + meant + "'?";
    query.fail({ErrorCode::kNotFound, "there is no agent '" + name + "'; " + hint});
  };
  query.admin().list_agents("", kPageAgents, "", query.timeout(), on_page);
}

std::string agent_sentence(const client::ConsumerInfo& consumer) {
  const AgentInfo agent = consumer.agent.value_or(AgentInfo());
  const std::string state = consumer.name + " is " + std::string(to_string(agent.state));
  const std::string by_hand =
      ": it gets no new tasks until `baton agent recover " + consumer.name + "`";
  switch (agent.state) {
    case AgentState::kOffline:
      return state + ": start it again on its machine";
    case AgentState::kDraining:
      return state + (agent.load.draining ? ": its process is about to stop" : by_hand);
    case AgentState::kOverloaded:
      return state + (agent.load.overloaded ? ": it is over its own thresholds" : by_hand);
    case AgentState::kIdle:
    case AgentState::kBusy:
      break;
  }
  return state + " and takes tasks";
}

void show_agent(Query& query, const std::string& name) {
  const auto on_page = [&query, name](const Result<client::ConsumerPage>& page) {
    if (!page.ok()) return query.fail(page.status());
    if (page.value().consumers.empty()) return fail_unknown_agent(query, name);
    const client::ConsumerInfo& agent = page.value().consumers.front();
    if (query.format() != OutputFormat::kTable) return query.print_and_finish(agent_json(agent));
    query.out().write_line(agent_sentence(agent));
    const std::string note = client::room_note(agent.agent.value_or(AgentInfo()));
    if (!note.empty()) query.out().write_line(note);
    query.finish();
  };
  query.admin().list_agents(name, 1, "", query.timeout(), on_page);
}

int set_agent(CommonOptions common, const std::string& name, AgentAction action) {
  return run_query(std::move(common), [&](Query& query) {
    query.admin().set_agent(name, action, query.timeout(), [&query, name](const Status& status) {
      if (status.code() == ErrorCode::kNotFound) return fail_unknown_agent(query, name);
      status.ok() ? show_agent(query, name) : query.fail(status);
    });
  });
}

void add_agent_action(Program& program, CLI::App& agent, AgentAction action,
                      const std::string& verb, const std::string& summary) {
  auto name = std::make_shared<std::string>();
  program
      .add_command(
          agent,
          {.name = verb, .summary = summary, .examples = "  baton agent " + verb + " worker-1"},
          [name, action](CommonOptions common) {
            return set_agent(std::move(common), *name, action);
          })
      .add_option("NAME", *name, "the name shown by `baton agent ls`")
      ->required()
      ->check([](const std::string& text) { return validate_agent_name(text).message(); });
}

}  // namespace

void add_agent_operator_commands(Program& program, CLI::App& agent) {
  program.add_command(
      agent,
      {.name = "ls",
       .summary =
           "List the agents with their state and load. An offline agent stays listed for an hour.",
       .examples = "  baton agent ls\n"
                   "  baton agent ls -o jsonl | jq -r .name"},
      list_agents);
  add_agent_action(program, agent, AgentAction::kDrain, "drain",
                   "Give an agent no new tasks, and migrate its tasks that have a checkpoint.\n"
                   "Other tasks finish where they are. The agent's process keeps running.");
  add_agent_action(
      program, agent, AgentAction::kOverload, "overload",
      "Mark an agent as overloaded, so that it gets no new tasks. Its tasks of priority 5\n"
      "and below migrate to agents with a free slot, if they have a checkpoint.");
  add_agent_action(program, agent, AgentAction::kRecover, "recover",
                   "Undo drain and overload, so that the agent takes tasks again.");
}

}  // namespace baton::commands

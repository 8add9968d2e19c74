#include "center/core/queries/explain_routing.h"

#include <algorithm>
#include <string>
#include <vector>

#include "center/core/tasks/routing.h"
#include "center/core/tasks/task_facts.h"
#include "common/base/labels.h"
#include "common/base/text/plain_text.h"

namespace baton::center {
namespace {

// The agents, as far as they concern one task. The lists are in order of name.
struct AgentSurvey {
  std::uint32_t lines = 0;              // lines of agents on the task's queue
  bool waits = false;                   // a fitting agent waits for a task of that queue
  std::vector<const Agent*> occupied;   // fitting agents without room
  std::vector<const Agent*> elsewhere;  // fitting agents that are offline or on other queues
  std::vector<const Agent*> unfit;      // live agents of the queue that lack the type or a label
};

AgentSurvey survey_agents(const Tables& tables, const Queue& queue, const Needs& needs,
                          bool names_others) {
  AgentSurvey survey;
  for (auto at = tables.agents.by_name().begin(); !at.done(); ++at) {
    const Agent& agent = tables.agents[at->second];
    const bool fits = needs.are_met_by(agent.profile);
    bool on_queue = false;
    const Session& session = tables.sessions[agent.session];
    for (const std::uint32_t slot : session.lines) {
      if (tables.lines[slot].queue != queue.id) continue;
      ++survey.lines;
      on_queue = agent.online;
      survey.waits = survey.waits || (fits && tables.lines[slot].waiting);
    }
    // An agent without room opens no lines when it changes its manager.
    if (agent.online && session.lines.empty()) {
      session.claims.for_each([&](Token, std::uint32_t row) {
        on_queue =
            on_queue || names_others || facts_of(tables, tables.rows[row].task).queue == queue.id;
      });
    }
    if (fits) (on_queue ? survey.occupied : survey.elsewhere).push_back(&agent);
    if (!fits && on_queue) survey.unfit.push_back(&agent);
  }
  return survey;
}

// Returns "'a' is full, 'b' is draining, 'c' is full, and 7 more".
template <class Say>
std::string about_agents(const std::vector<const Agent*>& agents, Say&& say) {
  constexpr std::size_t kNamedMax = 3;
  std::string text;
  for (std::size_t i = 0; i < std::min(agents.size(), kNamedMax); ++i)
    text += (i == 0 ? "'" : ", '") + agents[i]->name + "' " + say(*agents[i]);
  if (agents.size() > kNamedMax)
    text += ", and " + std::to_string(agents.size() - kNamedMax) + " more";
  return text;
}

const char* standing_or(const Agent& agent, const char* otherwise) {
  const AgentState state = agent.standing();
  if (state == AgentState::kOffline) return "is offline";
  if (state == AgentState::kDraining) return "is draining";
  return state == AgentState::kOverloaded ? "is overloaded" : otherwise;
}

std::string nobody_serves(const Queue& queue, const std::string& type, const Needs& needs,
                          const AgentSurvey& survey, bool names_others) {
  std::string text = "no live agent of queue '" + queue.name + "' serves " +
                     (type.empty() ? "tasks without a type" : "type '" + type + "'");
  if (!needs.labels.empty())
    text += (needs.labels.size() == 1 ? " and has the label " : " and has the labels ") +
            joined(needs.labels, ", ");
  if (names_others && !survey.elsewhere.empty()) {
    return text + ": " + about_agents(survey.elsewhere, [](const Agent& agent) {
             return standing_or(agent, "does not ask this queue for tasks");
           });
  }
  if (survey.unfit.empty()) return text;
  return text + ": " + about_agents(survey.unfit, [&](const Agent& agent) {
           return needs.type_is_in(agent.profile) ? "lacks a label" : "serves other types";
         });
}

bool plain_consumer_waits(const Tables& tables, const Queue& queue) {
  for (std::uint32_t slot = queue.ring_first; slot != kNoSlot; slot = tables.lines[slot].after) {
    if (!tables.sessions[tables.lines[slot].session].of_agent) return true;
  }
  return false;
}

}  // namespace

std::optional<Explanation> explain_routing(const Tables& tables, const Queue& queue, TaskId task,
                                           bool names_others) {
  const Needs& needs = needs_of(tables, task);
  const bool only_agents = !needs.labels.empty();
  if (!only_agents && plain_consumer_waits(tables, queue)) return std::nullopt;
  const AgentSurvey survey = survey_agents(tables, queue, needs, names_others);
  if (survey.waits) return std::nullopt;
  if (!survey.occupied.empty()) {
    const auto why = [](const Agent& agent) { return standing_or(agent, "is full"); };
    return Explanation{ExplainCode::kNoConsumer,
                       "no agent that serves it has room: " + about_agents(survey.occupied, why)};
  }
  const std::string nobody =
      nobody_serves(queue, shared_options_of(tables, task).type, needs, survey, names_others);
  const bool has_plain = tables.lines.count(queue.id) > survey.lines;
  const bool has_agents =
      !survey.unfit.empty() || (!needs.type.empty() && !survey.elsewhere.empty());
  if (only_agents || (has_agents && !has_plain)) return Explanation{ExplainCode::kNoAgent, nobody};
  if (survey.unfit.empty() && (needs.type.empty() || has_plain || queue.claimed > 0))
    return std::nullopt;
  // Nothing tells whether the task is meant for an agent or for a plain consumer.
  return Explanation{ExplainCode::kNoConsumer, "no consumer waits for it, and " + nobody};
}

}  // namespace baton::center

// The oracle's routing: who can serve a task, and which of them gets it.
#include <algorithm>
#include <cctype>

#include "common/base/hashes/hash64.h"
#include "tests/model/ledger/oracle.h"

namespace baton::center::model {

std::set<std::string> in_lower_case(const std::vector<std::string>& words) {
  std::set<std::string> lower;
  for (std::string word : words) {
    for (char& c : word) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    lower.insert(word);
  }
  return lower;
}

bool Oracle::can_serve(const SessionId& session, TaskId task) const {
  const TaskOptions& options = tasks.at(task).options;
  const std::optional<AgentProfile>& agent = sessions.at(session).agent;
  if (!agent) return options.labels.empty();
  const auto has_all = [](const std::vector<std::string>& has,
                          const std::vector<std::string>& all) {
    return std::ranges::includes(in_lower_case(has), in_lower_case(all));
  };
  return (has_all(agent->types, {options.type}) || has(Mistake::kAnyType)) &&
         (has_all(agent->labels, options.labels) || has(Mistake::kAnyLabels));
}

bool Oracle::has_task_for(const OracleLevel& level, const std::vector<SessionId>& takers) const {
  for (const auto& [key, lane] : level.lanes) {
    for (const TaskId task : lane.tasks) {
      for (const SessionId& session : takers) {
        if (can_serve(session, task)) return true;
      }
    }
  }
  return false;
}

// Chooses among lines that can all take the task and are in order of turn.
std::pair<SessionId, LineId> Oracle::by_strategy(TaskId task, const Ring& lines) {
  const Strategy strategy = queue_of(tasks[task]).settings.strategy;
  if (strategy == Strategy::kRandom && !has(Mistake::kNoRandom)) {
    return std::ranges::min(lines, {}, [&](const auto& line) {
      Hash64 dice;
      for (const std::uint64_t part : {line.first.hi, line.first.lo, counter_}) dice.add(part);
      return hash64(dice.value());
    });
  }
  if (strategy == Strategy::kLeastLoad && !has(Mistake::kNoLeastLoad))
    return std::ranges::min(lines, {}, [&](const auto& line) { return load_of(line.first); });
  const auto is_busy = [&](const auto& line) {
    return since(Rules::k7) && !sessions[line.first].agent &&
           std::ranges::any_of(claimed_,
                               [&](TaskId id) { return tasks[id].session == line.first; });
  };
  // A local plain consumer may overtake up to 15 other plain consumers.
  for (std::size_t i = 0; i < lines.size() && i < 16 && !sessions[lines[i].first].agent; ++i) {
    if (is_busy(lines[i])) continue;
    if (sessions[lines[i].first].manager == shards[task.shard()].server()) return lines[i];
  }
  const bool one_is_idle = std::ranges::any_of(
      lines, [&](const auto& line) { return !sessions[line.first].agent && !is_busy(line); });
  return one_is_idle ? *std::ranges::find_if_not(lines, is_busy) : lines.front();
}

std::uint64_t Oracle::load_of(const SessionId& id) const {
  const OracleSession& session = sessions.at(id);
  std::uint64_t claims = 0;
  for (const TaskId task : claimed_) claims += tasks.at(task).session == id ? 1U : 0U;
  if (!session.agent)
    return 100 * claims / (claims + std::min<std::uint64_t>(session.credit - session.grants, 1024));
  return 100 * claims / session.agent->slots +
         std::max(session.load.cpu_percent, session.load.memory_percent);
}

}  // namespace baton::center::model

// The oracle's order within a queue: priorities, ageing and fairness.
#include <algorithm>
#include <tuple>

#include "tests/model/ledger/oracle.h"

namespace baton::center::model {
namespace {

constexpr std::uint64_t kStep = 1'000'000;  // the stride of a lane of weight 1

}  // namespace

void Oracle::enter_ready(TaskId id) {
  const OracleTask& task = tasks[id];
  OracleQueue& queue = queue_of(task);
  OracleLevel& level = queue.levels[task.priority];
  const std::string key = has(Mistake::kNoShares) ? "" : task.options.fair_key;
  OracleLane& plain = level.lanes[""];
  const auto let_plain_in = [&] {
    if (plain.tasks.empty() || plain.in_turn) return;
    plain.pass = std::max(plain.pass, level.pass);
    plain.in_turn = true;
  };
  if (!key.empty() && !level.lanes.contains(key)) {
    // Start one stride after the lane that was served last.
    const std::uint32_t weight = has(Mistake::kNoWeights) ? 1 : queue.fair_keys[key].weight;
    level.lanes[key].pass = level.pass + kStep / weight;
    let_plain_in();
  }
  level.lanes[key].tasks.insert(id);
  if (!key.empty()) {
    refresh_turns(task.queue, key);
  } else if (level.is_shared()) {
    let_plain_in();
  }
}

void Oracle::leave_ready(TaskId id) {
  const OracleTask& task = tasks[id];
  OracleLevel& level = queue_of(task).levels[task.priority];
  const std::string key = has(Mistake::kNoShares) ? "" : task.options.fair_key;
  OracleLane& lane = level.lanes[key];
  lane.tasks.erase(id);
  if (!lane.tasks.empty()) return;
  lane.in_turn = false;
  if (!key.empty()) level.lanes.erase(key);
  if (level.is_shared()) return;
  // No fairness keys are left.
  level.pass = 0;
  level.lanes[""].pass = 0;
  level.lanes[""].in_turn = false;
}

// A fairness key gets no turns while it is at max_per_fair_key or at its rate.
void Oracle::refresh_turns(const std::string& name, const std::string& key) {
  OracleQueue& queue = of_queue[name];
  const std::uint32_t most = queue.settings.max_per_fair_key;
  const bool may =
      (most == 0 || queue.fair_keys[key].claimed < most || has(Mistake::kKeyWithoutLimit)) &&
      !is_too_fast(name, key);
  for (auto& [priority, level] : queue.levels) {
    const auto lane = level.lanes.find(key);
    if (lane == level.lanes.end() || lane->second.in_turn == may) continue;
    lane->second.in_turn = may;
    if (may) lane->second.pass = std::max(lane->second.pass, level.pass);
  }
}

// REQUIRES: the task is still ready.
void Oracle::had_turn(const OracleTask& task) {
  OracleQueue& queue = queue_of(task);
  OracleLevel& level = queue.levels[task.priority];
  if (since(Rules::k5) && task.options.fair_key.empty() && level.lanes[""].tasks.size() == 1)
    level.lanes[""].overtaken = 0;
  if (!level.is_shared()) return;
  const std::string& key = task.options.fair_key;
  OracleLane& lane = level.lanes[key];
  if (since(Rules::k5)) lane.pass = std::max(lane.pass, level.pass);
  level.pass = lane.pass;
  const bool alike = key.empty() || has(Mistake::kNoWeights);
  lane.pass += kStep / (alike ? 1 : queue.fair_keys[key].weight);
}

void Oracle::count_claim(const OracleTask& task, int change) {
  OracleQueue& queue = queue_of(task);
  if (change > 0 && queue.settings.max_rate > 0 && !since(Rules::k7)) queue.rate_credit -= 1000;
  if (change > 0) charge(task.queue, "", 1);
  if (const std::string& key = task.options.fair_key; !key.empty()) {
    queue.fair_keys[key].claimed += static_cast<std::uint32_t>(change);
    if (change > 0) charge(task.queue, key, 1);
    refresh_turns(task.queue, key);
  }
  const bool limited = queue.settings.max_in_flight > 0 || queue.settings.max_per_fair_key > 0;
  if (change < 0 && limited && queue.ready() > 0) reopen(task.queue);
}

bool Oracle::key_is_full(const OracleTask& task) const {
  if (!task.options.fair_key.empty() && is_too_fast(task.queue, task.options.fair_key)) return true;
  const OracleQueue& queue = of_queue.at(task.queue);
  const std::uint32_t most = queue.settings.max_per_fair_key;
  return most > 0 && !task.options.fair_key.empty() && !has(Mistake::kKeyWithoutLimit) &&
         queue.fair_keys.at(task.options.fair_key).claimed >= most;
}

// Counts a grant against every lower priority that has a task for the same session.
void Oracle::pass_levels(const OracleTask& task) {
  OracleQueue& queue = queue_of(task);
  if (queue.settings.ageing == 0) return;
  for (auto& [priority, level] : queue.levels) {
    if (priority == task.priority) level.passed = 0;
    if (priority < task.priority && has_task_for(level, {task.session})) ++level.passed;
  }
}

// Returns the levels, highest priority first, except that an aged level goes before all others.
Oracle::Levels Oracle::levels_in_order(const std::string& name,
                                       const std::vector<SessionId>& takers) {
  OracleQueue& queue = of_queue[name];
  const std::uint64_t ageing = queue.settings.ageing;
  Levels order;
  OracleLevel* aged = nullptr;
  std::uint32_t top = 0;
  for (auto& [priority, level] : queue.levels) {
    if (!has_task_for(level, takers)) continue;
    if (order.empty()) top = priority;
    const bool patient = ageing == 0 || level.passed < ageing * (top - priority);
    if (aged == nullptr && priority < top && !patient && !has(Mistake::kNoAgeing)) aged = &level;
    order.push_back(&level);
  }
  if (aged == nullptr) return order;
  std::erase(order, aged);
  order.insert(order.begin(), aged);
  return order;
}

// Returns the eligible lanes, lowest pass first. The older key wins a tie.
Oracle::Lanes Oracle::lanes_in_order(const std::string& name, OracleLevel& level) {
  if (!level.is_shared()) return {&level.lanes[""]};
  std::map<std::tuple<std::uint64_t, std::uint64_t>, OracleLane*> order;
  for (auto& [key, lane] : level.lanes) {
    const std::uint64_t serial = key.empty() ? 0 : of_queue[name].fair_keys[key].serial;
    if (lane.in_turn) order[{lane.pass, serial}] = &lane;
  }
  Lanes lanes;
  for (const auto& [place, lane] : order) lanes.push_back(lane);
  return lanes;
}

}  // namespace baton::center::model

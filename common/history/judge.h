// judge() runs all checkers on a history. The simulation, the benchmark and baton_judge use it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/history/checkers.h"

namespace baton::check {

struct JudgeOptions {
  bool quarantine_allowed = false;            // disks were damaged or rolled back
  bool twice_allowed = false;                 // two copies of a store ran, so skip C6
  bool dead_allowed = false;                  // handlers refuse tasks
  bool states_asked = true;                   // all confirmed tasks were queried at the end (C1)
  bool healed = false;                        // consumers had time after the last fault (C8)
  Explained explained = {};                   // final states that C1 and C8 accept
  std::function<bool(TaskId)> redriven = {};  // tasks whose attempts may restart (C2)
  Revived revived = {};                       // lost payloads that a restore brought back (C6)
  LinearizabilityOptions order{};             // C5
};

struct Judgement {
  std::vector<Violation> violations;
  Totals totals;
  Linearizability order;  // its violations are also in `violations`
  std::uint64_t samples = 0;

  // An undecided task is not a violation, but it leaves the run unproven.
  [[nodiscard]] bool good() const { return violations.empty() && order.undecided == 0; }
  // Counts the violations of one checker, such as "C1".
  [[nodiscard]] std::uint64_t count(std::string_view checker) const;
  // Returns one line per violation, plus one if any tasks were undecided.
  [[nodiscard]] std::vector<std::string> lines() const;
  // Returns History::story for up to `tasks_max` distinct tasks with violations.
  [[nodiscard]] std::string stories(const History& history, std::size_t tasks_max = 20) const;
};

Judgement judge(const History& history, JudgeOptions options = {});

}  // namespace baton::check

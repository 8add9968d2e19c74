// AgentBook: records what a run's agents and their operator did, and what the cluster said about it
// afterwards. The checkers (agent_checkers.h) read it together with the history and its LifeBook.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "client/admin_values.h"
#include "common/base/agent_values.h"
#include "common/base/log_values.h"
#include "tests/sim/life/life_book.h"

namespace baton::check {

// Orders what happens to programs. Unlike a Moment, no two are equal.
using Stamp = std::uint64_t;

// The program that an agent ran for one claim.
struct ProgramRun {
  TaskId task;
  std::string agent;
  AgentProfile profile{};
  std::uint32_t expiries = 0;  // As delivered.
  Stamp started = 0;
  Stamp answer_saved = kNever;  // A checkpoint that the agent had asked for was confirmed.
  Stamp told_to_stop = kNever;
  Stamp gone = kNever;
  Stamp given_up = kNever;             // The agent sent the operation that ends the claim.
  bool handed_over = false;            // That operation was a hand-over.
  bool accepted = false;               // The ledger accepted it.
  std::uint32_t steps_after_loss = 0;  // Its agent knew that the claim was lost, and let it work.
  std::string output{};                // Capital letters went to standard error.
  Millis stopped_after{0};             // By its agent's clock.
  bool timed_out = false;              // The agent ended the claim for its time limit.
};

// An operator's request to migrate a claim, whatever the answer was.
struct MigrationNote {
  TaskId task;
  client::MigrateOptions options;
};

// A period in which an agent was certainly drained or overloaded by hand.
struct ClosedAgent {
  std::string agent;
  Moment from = 0;
  Moment until = kNever;
};

// What the ledger said about a task after its end.
struct TaskTrail {
  std::uint32_t counted = 0;  // Failures plus expiries; 0 if its details were dropped.
  std::vector<client::HistoryEvent> events{};
};

// A task's log, read from its beginning.
struct LogReading {
  TaskId task;
  std::vector<LogPiece> pieces;
  bool whole = false;  // The task is done, and nothing allows the cluster to have dropped its log.
};

struct AgentBook {
  Stamp stamp() { return ++last_stamp; }
  // Records that the agent may get tasks again.
  void reopen(const std::string& agent, Moment now) {
    for (ClosedAgent& period : closed) {
      if (period.agent == agent && period.until == kNever) period.until = now;
    }
  }

  std::map<Token, ProgramRun> runs;
  std::vector<MigrationNote> migrations;
  std::vector<ClosedAgent> closed;
  std::map<TaskId, TaskTrail> trails;
  std::vector<LogReading> logs;
  std::uint64_t log_bytes = 0;  // No queue keeps less of a log.
  Stamp last_stamp = 0;
};

}  // namespace baton::check

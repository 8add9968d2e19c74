// SimProgram: the program of one task on a simulated agent.
//
// It works in steps, each of which may print and write a checkpoint, and continues at the step that
// its checkpoint names. Some programs fail, ignore requests for a checkpoint or are slow to stop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "agent/machine.h"
#include "tests/sim/cluster/sim_world.h"

namespace baton::sim {

// What a program shares with its SimAgent. A save can be confirmed after the program has ended.
struct ProgramNotes {
  struct Written {
    std::uint64_t operation = 0;  // In the history.
    bool on_request = false;
  };
  std::uint64_t process = 0;  // The agent's session in the history.
  std::map<std::string, Written> checkpoints{};
  std::optional<client::Claim> claim{};  // From the first confirmed save to the program's end.
};

class SimProgram final : public agent::Program {
 public:
  // REQUIRES: the AgentBook has a run for the claim, and `notes` outlives the program.
  SimProgram(SimWorld& world, Loop& loop, Random random, const client::Delivery& task,
             agent::ProgramEvents events, ProgramNotes& notes);
  ~SimProgram() override;

  void want_checkpoint(bool wanted) override;
  void stop(Duration grace) override;

 private:
  void plan_step();
  void step();
  void print();
  void write_checkpoint();
  void end(agent::ProgramEnd::Kind kind);

  SimWorld& world_;
  Loop& loop_;
  Random random_;
  const Token token_;
  const agent::ProgramEvents events_;
  ProgramNotes& notes_;
  check::ProgramRun& run_;
  const bool saves_;
  std::uint64_t steps_left_;
  const MonoTime began_ = loop_.now();
  bool asked_ = false;
  Loop::TimerId step_timer_ = 0;
  Loop::TimerId answer_timer_ = 0;
  Loop::TimerId stop_timer_ = 0;
};

}  // namespace baton::sim

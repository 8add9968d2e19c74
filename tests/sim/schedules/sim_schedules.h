// SimSchedules: the operator of a run with schedules. It changes them at random, and owns their workers.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/schedules/sim_schedule_client.h"
#include "tests/sim/schedules/sim_schedule_worker.h"

namespace baton::sim {

class SimSchedules final : public SimScheduleClient {
 public:
  // Runs the world until its argument holds, or returns false.
  using Await = std::function<bool(const std::function<bool()>&)>;

  SimSchedules(SimWorld& world, std::vector<SimDaemon*> daemons,
               const std::vector<std::string>& managers)
      : SimScheduleClient(world, std::move(daemons), managers),
        first_(world, "runner1", managers),
        second_(world, "runner2", managers) {}

  // The caller starts them.
  [[nodiscard]] std::vector<SimClient*> programs() { return {&first_, &second_}; }
  // Requires the schedules to go on, pauses them, and fails the run for what the checkers find.
  void finish(const Await& await);

 private:
  // Each has at most one open request, so its state is known whenever that is confirmed.
  struct Wanted {
    Schedule schedule;
    bool paused = false;
  };

  void on_start() override;
  void set_up(const std::string& queue, const QueueChange& settings);
  void redefine(Schedule& schedule);
  void take_turn(Wanted& wanted);
  void request(client::ScheduleAction action, Wanted& wanted, bool may_change = true);
  void expect_state(const Wanted& wanted);
  // Returns true if it is up to date, and has had a run after the entry `since` unless it is too rare.
  [[nodiscard]] bool goes_on(const Wanted& wanted, std::uint64_t since) const;

  SimScheduleWorker first_;
  SimScheduleWorker second_;
  std::vector<Wanted> wanted_;
  std::size_t definitions_ = 0;
  std::size_t requests_open_ = 0;
};

}  // namespace baton::sim

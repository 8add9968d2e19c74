// SimOperator: acts on tasks, copies finished ones, changes settings, and pauses and purges queues
// according to the plan. After healing it resumes everything and resolves tasks that need an
// operator.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/admin.h"
#include "client/producer.h"
#include "tests/sim/cluster/sim_client.h"

namespace baton::sim {

class SimOperator final : public SimClient {
 public:
  using SimClient::SimClient;
  ~SimOperator() override { shut_down(); }

  void tidy_up();
  // Returns true once all its produces are answered.
  [[nodiscard]] bool finished() const { return open_ == 0; }

 private:
  using Kind = check::QueueNote::Kind;

  void on_start() override;
  void on_gone() override { producer_.reset(); }
  void set_up();
  void set_finished_max();
  void plan_next();
  void do_something();

  void act(TaskAction action, std::vector<TaskId> tasks);
  // Acts on one task of a queue in this state, if there is any.
  void decide(client::TaskState state);
  void copy_one();
  void change_a_setting();
  // Changes a queue and records that for the checkers. A queue has one change in flight at most.
  void set_queue(const std::string& queue, QueueChange change, std::vector<std::size_t> notes,
                 bool until_done);
  void pause();
  void resume(const std::string& queue, bool until_done);
  // Starts a pause that ends by itself.
  void pause_until();
  // Checks that the pause has ended by itself, then resumes the queue in any case.
  void look_at_pause(const std::string& queue);
  // Waits for a task to end.
  void wait_for_one();
  void set_rate();
  void set_loss_limit();
  void look_around();
  void use_spare_queue();
  void purge();
  void sweep();
  void sweep_state(const std::string& queue, client::TaskState state);
  void settle(client::TaskState state, const std::vector<client::TaskInfo>& tasks);

  std::string any_queue();
  std::size_t note(const std::string& queue, Kind kind, std::uint64_t value = 0) {
    return world_.tasks.book.change(queue, kind, value);
  }

  std::unique_ptr<client::Producer> producer_;
  std::uint64_t process_ = 0;
  std::uint64_t number_ = 0;
  std::uint64_t open_ = 0;
  std::set<std::string> busy_;            // Queues with an unanswered change.
  std::map<std::string, SimTime> until_;  // The end of each queue's confirmed pause.
  bool tidying_ = false;
  std::uint64_t looks_ = 0;
  bool spare_in_use_ = false;
  std::uint64_t sweeps_ = 0;
  std::set<TaskId> redriven_;  // by sweeps, once each
};

}  // namespace baton::sim

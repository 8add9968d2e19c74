// SimConsumer: a program that works on the tasks of one queue, well or badly, and writes down what
// it did.
//
// What it does with a task is drawn per task: most are acked quickly, some late, some never; some
// are nacked, given back, extended, or forgotten. Once the world is healed it only acks.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "client/consumer.h"
#include "client/producer.h"
#include "tests/sim/cluster/sim_client.h"

namespace baton::sim {

class SimConsumer final : public SimClient {
 public:
  // If `queue` is empty, each life picks one.
  SimConsumer(SimWorld& world, std::string host, std::vector<std::string> managers,
              std::string queue = {});
  ~SimConsumer() override { shut_down(); }

  // Ends all held claims at once, and acks later ones quickly.
  void behave();
  // Returns true once every spawn has been answered.
  [[nodiscard]] bool finished() const { return spawning_ == 0; }
  // Returns true if it currently consumes from `queue`.
  [[nodiscard]] bool serves(const std::string& queue) const {
    return up() && queue_ == queue && !picked_;
  }

 private:
  void on_start() override;
  void on_gone() override;
  client::ConsumerOptions draw_options();
  // Occasionally asks for one specific task.
  void pick_one(client::ConsumerOptions& options);
  void on_task(client::Claim claim);
  void on_end(const client::ConsumerSummary& summary);
  void stop_some_day();
  void take(std::uint64_t key, client::Claim claim);
  // Records that the library releases the claim because the consumer was stopped.
  void is_released(const client::Claim& claim);
  // Removes a held claim and returns it.
  client::Claim let_go(std::uint64_t key);
  void decide(std::uint64_t key);
  void later(Duration delay, std::uint64_t key, void (SimConsumer::*what)(std::uint64_t));
  void ack(std::uint64_t key);
  void nack(std::uint64_t key);
  void release(std::uint64_t key);
  void extend_then_ack(std::uint64_t key);
  void forget(std::uint64_t key);
  // A brisk consumer acks at once and without a result, so that its acks form runs.
  [[nodiscard]] bool is_brisk() const { return process_ % 3 == 0; }
  // Exercises life cycle features on a claim before deciding how to end it.
  void use_life(std::uint64_t key);
  void save(std::uint64_t key);
  void spawn(std::uint64_t key);

  const std::string fixed_queue_;
  std::string queue_;  // of this life
  TaskId picked_;      // The requested task; unset means any.
  bool ended_ = false;
  bool releasing_ = false;  // stopped: the library gives back whatever the handler has
  std::unique_ptr<client::Consumer> consumer_;
  std::unique_ptr<client::Producer> producer_;  // Spawns children, if the plan has any.
  std::uint64_t producing_ = 0;                 // The history process that spawns them.
  std::uint64_t children_ = 0;                  // of this life
  std::uint64_t spawning_ = 0;                  // Unanswered spawns.
  std::uint64_t process_ = 0;                   // The history process of this life's session.
  std::uint64_t next_key_ = 1;
  std::map<std::uint64_t, client::Claim> held_;
};

}  // namespace baton::sim

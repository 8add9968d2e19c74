// BenchRun: generates and measures the load of `baton bench`. It runs on one loop, so it uses one
// core and leaves the rest to the daemons.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "programs/baton/bench/bench_history.h"
#include "programs/baton/bench/bench_workload.h"
#include "programs/baton/kit/progress.h"
#include "programs/baton/kit/runtime.h"

namespace baton::commands {

enum class BenchMode {
  kCycle,    // Produce and consume concurrently, as fast as the windows allow.
  kBacklog,  // Produce all tasks, then consume them.
  kSingle,   // Keep one task in flight.
  kPaced,    // Produce at a fixed rate.
};

struct BenchOptions {
  BenchMode mode = BenchMode::kCycle;
  std::size_t producers = 4;
  std::size_t consumers = 4;
  std::size_t window = 64;  // Unconfirmed tasks per producer, and open claims per consumer.
  std::size_t payload_bytes = 256;
  Millis duration = std::chrono::seconds(10);  // For kCycle and kPaced.
  std::uint64_t tasks = 0;                     // For kBacklog and kSingle.
  std::uint64_t rate = 2000;                   // For kPaced: tasks per second.
  std::string queue;
  bool drain = true;  // For kBacklog: consume the tasks afterwards.
  // The number of distinct keys, assigned to tasks in turn. 0 means no key.
  std::uint64_t order_keys = 0;
  std::uint64_t fair_keys = 0;
  bool keys = false;  // Give each task its own idempotency key.
  Millis delay{0};
  bool results = false;  // Ack each task with its payload as the result.
};

// The durations of one run, in seconds.
struct BenchTimes {
  double produce = 0;     // From the first produce to the last outcome.
  double consume = 0;     // From starting the consumers to the last completion.
  double first_task = 0;  // From starting the consumers to the first delivery.
  std::uint64_t completed_while_producing = 0;
};

class BenchRun {
 public:
  BenchRun(Runtime& runtime, const BenchOptions& options, const std::vector<std::string>& managers);
  ~BenchRun();

  // In backlog mode, calls `on_filled` when all tasks are produced and pauses until it calls
  // `next`. Calls `done` at the end of the run.
  void start(std::function<void(std::function<void()> next)> on_filled, std::function<void()> done);

  [[nodiscard]] const BenchWorkload& workload() const { return workload_; }
  [[nodiscard]] const BenchHistory& history() const { return history_; }
  [[nodiscard]] const BenchTimes& times() const { return times_; }
  [[nodiscard]] client::Admin& admin() { return clients_.front()->admin(); }

 private:
  struct Source {
    std::unique_ptr<client::Producer> producer;
    std::size_t open = 0;  // Tasks that have no outcome yet.
  };

  client::Client* make_client(std::size_t number);
  void make_producers();
  bool make_consumers();
  void pump(Source& source);
  void pace();
  void produce_one(Source& source);
  [[nodiscard]] TaskOptions options_of(std::uint64_t number) const;
  void on_outcome(Source& source, std::uint64_t number, std::uint64_t operation,
                  const client::ProduceOutcome& outcome);
  [[nodiscard]] bool wants_more() const;
  void end_of_producing();
  void on_task(std::uint64_t consumer, const client::Claim& claim);
  void on_completed();
  void watch_drain();
  void finish();
  [[nodiscard]] double since(MonoTime begin) const;

  Runtime& runtime_;
  BenchOptions options_;
  std::vector<std::string> managers_;
  BenchWorkload workload_;
  BenchHistory history_;
  Progress progress_;
  std::vector<std::unique_ptr<client::Client>> clients_;
  std::vector<std::unique_ptr<Source>> sources_;
  std::vector<std::unique_ptr<client::Consumer>> consumers_;
  std::function<void(std::function<void()>)> on_filled_;
  std::function<void()> done_;

  BenchTimes times_;
  MonoTime began_;
  MonoTime consuming_since_;
  MonoTime last_completion_;
  std::uint64_t outcomes_ = 0;
  bool stopped_producing_ = false;  // No more tasks will be sent.
  bool produced_ = false;           // In addition, every sent task has its outcome.
  bool over_ = false;
  std::uint64_t completed_seen_ = 0;
  MonoTime last_progress_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace baton::commands

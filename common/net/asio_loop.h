// AsioLoop and AsioWorker implement Loop and Worker with real clocks and threads.
#pragma once

#include <memory>
#include <string>

#include "common/base/ids.h"
#include "common/base/loop.h"

namespace boost::asio {
class io_context;  // NOLINT(readability-identifier-naming)
}  // namespace boost::asio

namespace baton {

// Runs one io_context on the thread that calls run(). Each turn handles the ready sockets and
// timers, and then the closures (see asio_turn_queue.h).
class AsioLoop : public Loop {
 public:
  AsioLoop();
  ~AsioLoop() override;
  AsioLoop(const AsioLoop&) = delete;
  AsioLoop& operator=(const AsioLoop&) = delete;

  [[nodiscard]] MonoTime now() const override;       // CLOCK_BOOTTIME
  [[nodiscard]] WallTime wall_now() const override;  // CLOCK_REALTIME
  void post(Closure closure) override;               // from any thread
  void post_last(Closure closure) override;
  [[nodiscard]] bool has_unread_input() const override;
  TimerId call_at(MonoTime at, Closure closure) override;
  TimerId call_with_slack(MonoTime at, Closure closure) override;
  void cancel(TimerId timer) override;

  // For connections: runs `closure` when the posted closures of this turn have run.
  void post_send(Closure closure);
  // For connections: one of them has more input than it read in this turn.
  void note_unread_input();

  // Runs closures, or waits for more, until stop() is called. An exception that escapes a closure
  // terminates the process.
  void run() noexcept;
  // Makes run() return soon. Thread-safe. Pending closures are destroyed with the loop.
  void stop();
  // For tests: runs until `ready` returns true. Returns false if `timeout` passes first.
  bool run_until(const std::function<bool()>& ready, Duration timeout);

  [[nodiscard]] boost::asio::io_context& context();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

// A single thread. The destructor finishes the queued jobs but does not post their `done`.
class AsioWorker : public Worker {
 public:
  // `loop` outlives the worker. `name` is the thread's name in ps and gdb (15 bytes).
  explicit AsioWorker(AsioLoop& loop, const std::string& name = "storage");
  ~AsioWorker() override;
  AsioWorker(const AsioWorker&) = delete;
  AsioWorker& operator=(const AsioWorker&) = delete;

  void run(Closure job, Closure done) override;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

// Returns a seed for Random from the system's entropy source.
std::uint64_t system_seed();

// Returns the machine's boot id (see NodeContext::boot), or zero if it is unavailable.
Uuid system_boot();

}  // namespace baton

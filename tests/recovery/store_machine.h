// StoreMachine runs a script against one store on a simulated disk.
//
// This base class provides the disk and its injected fault, the loop, crashes and restarts. A
// derived class opens the store, records in a "book" what the store has confirmed, and compares the
// two.
//
// Confirmed data must survive every restart and crash, in every twin. Unconfirmed data may or may
// not survive.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/storage/data_dir.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/fsck/examined_dir.h"
#include "tests/recovery/planted_env.h"
#include "tests/support/manual_loop.h"
#include "tests/support/sim_env.h"

namespace baton::recovery {

// Thrown when a store breaks a guarantee.
struct Violation : std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline void require(bool fact, const std::string& otherwise) {
  if (!fact) throw Violation(otherwise);
}

// A disk fault that fires once, at the given operation number. Numbers continue across restarts.
struct Trap {
  static constexpr std::uint64_t kNever = ~std::uint64_t{0};
  std::uint64_t crash_at = kNever;
  std::uint64_t fail_at = kNever;
  sim::Fault fault = sim::Fault::kError;
  bool sticky = false;
  std::uint64_t fail_read_at = kNever;
};

enum class Death : std::uint8_t { kKill, kPowerCut };
const char* to_string(Death death);

// Where batches go at first. LevelDB takes them below the feature level of log segments.
enum class Appends : std::uint8_t { kToSegments, kToLevelDb };

class StoreMachine {
 public:
  virtual ~StoreMachine() = default;
  StoreMachine(const StoreMachine&) = delete;
  StoreMachine& operator=(const StoreMachine&) = delete;

  [[nodiscard]] sim::SimEnv& env() { return env_; }
  [[nodiscard]] const sim::SimEnv& env() const { return env_; }

  // ---- what a sweep does ----

  // Runs the script until it ends, the machine crashes, an open is refused or the store fails.
  void play(const Trap& trap);
  // Kills the process. Afterwards the store is closed and the disk is healthy.
  void die(Death death);
  // Opens the store and compares it with the book. Returns an error if the open is refused. `trap`
  // can crash the recovery itself.
  Status recover(const Trap& trap = {});
  // Reads everything and returns a summary that is equal for equal stores. REQUIRES: open.
  virtual std::string verify() = 0;
  // Writes new data and makes it durable. REQUIRES: open.
  virtual void go_on() = 0;
  // Throws a Violation if `baton fsck` finds damage. REQUIRES: the store is closed.
  void examine() const;
  // The files in which starts have kept what they dropped, with their bytes.
  [[nodiscard]] std::map<std::string, std::string> dropped() const;
  // Returns a copy of this machine. REQUIRES: the store is closed.
  [[nodiscard]] virtual std::unique_ptr<StoreMachine> twin() const = 0;

  // The error of a refused open, if that ended the script.
  [[nodiscard]] const std::optional<Status>& refusal() const { return refusal_; }
  // The failures that the store reported.
  [[nodiscard]] const std::vector<Status>& failures() const { return failures_; }
  // Returns true if the script killed the store before it could report a fault.
  [[nodiscard]] bool fault_met_dying() const { return fault_met_dying_; }
  // Throws a Violation if the failed, still open store accepts another write.
  virtual void check_refuses() = 0;

  // ---- steps of scripts ----

  void open();
  // Lets the logs go on in segments.
  void take_over();
  // Restarts cleanly, as on SIGTERM: pending work finishes first.
  void restart();
  // Restarts after a kill -9 or a power cut, abandoning pending work.
  void restart_after(Death death);
  // Runs until no work is pending.
  void settle();
  // Runs only `steps` closures and jobs, so that work stays half done.
  void run_some(int steps);
  void advance(Duration by);

 protected:
  StoreMachine(std::uint64_t seed, Plant plant);

  virtual void run_script() = 0;
  // Opens the store and, on success, compares it with the book.
  virtual Status open_store() = 0;
  virtual void close_store() = 0;
  virtual void examine_contents(const ExaminedDir&, const OnFinding&, const OnProgress&) const {}

  // Opens store_ in data_dir_.
  Status open_kv_store(std::size_t write_buffer_bytes, Appends appends);
  // Ends the script if a blocking step has failed.
  void end_unless(const Status& status);
  // Ends the script if the process is dead or should have exited. Call it after every step.
  void end_if_over() const;
  // Checks that a request may be acknowledged. `faults_then` is write_faults_met() at its start.
  void check_may_acknowledge(std::uint64_t faults_then) const;
  [[nodiscard]] std::uint64_t faults_met() const { return env_.faults_met(); }
  [[nodiscard]] std::uint64_t write_faults_met() const { return env_.write_faults_met(); }
  void on_failed(const Status& status);
  // Copies the disk of `other`, for twin().
  void copy_disk(const StoreMachine& other);
  [[nodiscard]] std::uint64_t seed() const { return seed_; }
  [[nodiscard]] Plant plant() const { return plant_; }
  [[nodiscard]] leveldb::Env& disk() { return plant_ == Plant::kNone ? env_ : planted_base(); }

  baton::testing::ManualLoop loop_;
  baton::testing::ManualWorker worker_;
  Random random_;
  std::unique_ptr<DurableEnv> durable_env_;
  std::unique_ptr<DataDir> data_dir_;
  std::unique_ptr<Store> store_;
  std::uint64_t life_ = 0;  // detects callbacks from before a restart

 private:
  struct Ended : Violation {  // unwinds a script; anywhere else it is a violation
    Ended() : Violation("the store ended itself on a healthy disk") {}
  };
  void arm();
  void close();
  leveldb::Env& planted_base() { return planted_; }

  const std::uint64_t seed_;
  const Plant plant_;
  sim::SimEnv env_;
  PlantedEnv planted_;
  Trap trap_;
  std::optional<Status> refusal_;
  std::vector<Status> failures_;
  bool fault_met_dying_ = false;
  std::uint64_t faults_at_open_ = 0;
};

}  // namespace baton::recovery

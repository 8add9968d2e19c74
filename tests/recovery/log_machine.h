// LogMachine simulates a bare BatchLog with tiny segments, so that a short script rolls, prepares and
// recycles files, and cuts the log at both ends.
//
// Its book holds the body of every batch. No two bodies are equal, so a revived batch is noticed.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/storage/log/batch_log.h"
#include "tests/recovery/store_machine.h"

namespace baton::recovery {

class LogMachine final : public StoreMachine {
 public:
  struct Scenario {
    const char* name;
    void (*script)(LogMachine&);
    SyncMode sync_mode = SyncMode::kInline;
    Appends appends = Appends::kToSegments;
  };

  LogMachine(const Scenario& scenario, std::uint64_t seed, Plant plant = Plant::kNone)
      : StoreMachine(seed, plant), scenario_(scenario) {}
  ~LogMachine() override;

  std::string verify() override;
  void go_on() override;
  [[nodiscard]] std::unique_ptr<StoreMachine> twin() const override;
  void check_refuses() override;

  // ---- steps of scripts ----

  // Begins to write batches that share a sync. Four fill a segment.
  void append(int batches);
  // Begins to cut the front.
  void keep_last(std::uint64_t batches);
  // Cuts the tail, as a new leader does.
  void drop_last(std::uint64_t batches);
  // Requires that a recycled file holds batches.
  void expect_recycled() const;

 private:
  struct Book {
    std::vector<std::string> bodies;  // by lsn - 1
    Lsn told;
    Lsn front_told{1};
    Lsn front_asked{1};
    std::optional<Lsn> tail_asked;  // the end after a cut that may or may not have happened
    Epoch term;
    std::uint64_t stamp = 0;
  };

  void run_script() override { scenario_.script(*this); }
  Status open_store() override;
  void close_store() override;

  const Scenario& scenario_;
  Book book_;
  std::unique_ptr<BatchLog> log_;
};

std::span<const LogMachine::Scenario> log_scenarios();

}  // namespace baton::recovery

// BenchWorkload: the numbered tasks of one `baton bench` run, and their latencies.
//
// A payload holds the run id, the task number and bytes derived from both. Deliveries can thus be
// verified byte by byte, and foreign tasks in the queue are detected. Broken guarantees are
// reported by BenchHistory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "programs/baton/bench/latency_histogram.h"

namespace baton::commands {

class BenchWorkload {
 public:
  // Payloads are at least 16 bytes.
  BenchWorkload(std::uint64_t run, std::size_t payload_bytes);

  // Returns the payload of a new task sent at `now`, and sets `number`.
  std::string make(MonoTime now, std::uint64_t& number);
  void confirmed(std::uint64_t number, MonoTime now);
  void not_confirmed(bool unknown) { ++(unknown ? unknown_ : failed_); }
  // Returns the number of a delivered task. Counts a wrong payload as damaged and returns nullopt.
  std::optional<std::uint64_t> arrived(std::string_view payload, MonoTime now);
  // Records that the task's ack was accepted. Idempotent.
  void completed(std::uint64_t number);
  void superseded() { ++superseded_; }

  [[nodiscard]] std::uint64_t sent() const { return tasks_.size(); }
  [[nodiscard]] std::uint64_t confirmed_count() const { return confirmed_; }
  [[nodiscard]] std::uint64_t completed_count() const { return completed_; }
  [[nodiscard]] std::uint64_t failed_count() const { return failed_; }
  [[nodiscard]] std::uint64_t unknown_count() const { return unknown_; }
  [[nodiscard]] std::uint64_t superseded_count() const { return superseded_; }
  [[nodiscard]] std::uint64_t damaged_count() const { return damaged_; }
  // Returns the number of tasks that are confirmed but not completed.
  [[nodiscard]] std::uint64_t missing_count() const;
  [[nodiscard]] const LatencyHistogram& confirm_latency() const { return confirm_latency_; }
  [[nodiscard]] const LatencyHistogram& end_to_end_latency() const { return end_to_end_latency_; }

 private:
  struct Task {
    MonoTime sent;
    bool confirmed = false;
    bool arrived = false;
    bool completed = false;
  };

  void fill(std::uint64_t number, std::string& payload) const;

  std::uint64_t run_;
  std::size_t payload_bytes_;
  std::vector<Task> tasks_;  // Indexed by number.
  std::string expected_;     // A scratch buffer.
  std::uint64_t confirmed_ = 0;
  std::uint64_t completed_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t unknown_ = 0;
  std::uint64_t superseded_ = 0;
  std::uint64_t damaged_ = 0;
  LatencyHistogram confirm_latency_;
  LatencyHistogram end_to_end_latency_;
};

}  // namespace baton::commands

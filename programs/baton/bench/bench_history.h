// BenchHistory: records the requests and answers of a `baton bench` run for the checkers in
// common/history, which also judge the simulation.
//
// Costs about 100 bytes and under half a microsecond per task. All producers of a run share one
// name. BenchWorkload verifies the payloads, so this class identifies an intact one by its number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "client/consumer.h"
#include "client/producer.h"
#include "common/history/judge.h"

namespace baton::commands {

class BenchHistory {
 public:
  // produce(), ack() and nack() return an operation number for produced() or answered().
  std::uint64_t produce(std::uint64_t number, MonoTime now);
  void produced(std::uint64_t operation, const client::ProduceOutcome& outcome, MonoTime now);
  // `number` is the task's number, or unset if the payload differs from what was sent.
  void delivered(const client::Delivery& delivery, std::uint64_t consumer,
                 std::optional<std::uint64_t> number, MonoTime now);
  std::uint64_t ack(const client::Delivery& delivery, std::uint64_t consumer, MonoTime now);
  std::uint64_t nack(const client::Delivery& delivery, std::uint64_t consumer, MonoTime now);
  void answered(std::uint64_t operation, const client::OperationResult& result, MonoTime now);

  // Set `drained` if the consumers had time to complete every task.
  [[nodiscard]] check::Judgement judge(bool drained) const;
  // Replaces `file`. Returns unavailable if it cannot be written.
  [[nodiscard]] Status write(const std::string& file) const;
  [[nodiscard]] const check::History& history() const { return history_; }

 private:
  check::History history_;
};

}  // namespace baton::commands

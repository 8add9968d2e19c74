// TinySession: a consumer as the ledger sees it, including late and invalid requests.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "common/history/history.h"
#include "tests/sim/small/tiny_center.h"
#include "tests/sim/small/tiny_manager.h"
#include "tests/support/sim_scheduler.h"

namespace baton::sim {

// A claim granted to any session.
struct TinyClaim {
  TaskId task;
  Token token;
};

class TinySession {
 public:
  TinySession(SimScheduler& scheduler, TinyCenter& center, check::History& history,
              std::uint64_t process);

  [[nodiscard]] SessionId id() const { return id_; }
  [[nodiscard]] std::uint64_t process() const { return process_; }
  [[nodiscard]] Incarnation manager() const { return manager_; }
  [[nodiscard]] std::size_t holding() const { return held_.size(); }
  // Returns and clears the descriptions of wrong answers.
  std::vector<std::string> take_complaints() { return std::exchange(complaints_, {}); }

  // Attaches through any manager. If `keep` is false, the process has lost its state.
  void attach(Incarnation manager, bool keep, center::Effects& effects);
  void demand(const std::string& queue, std::size_t window, center::Effects& effects);
  void heartbeat(center::Effects& effects);
  // The delivery reached the session.
  void take(const Grant& grant) { held_[grant.token] = grant.task; }

  // One operation on a claim that it holds.
  void operate(OperationKind kind, bool wants_next, center::Effects& effects);
  // Acks a claim that belongs to another session or has ended.
  void lie(const TinyClaim& claim, center::Effects& effects);
  // The answer to the last operation was lost: it is sent again and must be answered in the same
  // way.
  void repeat_last(center::Effects& effects);

 private:
  struct Sent {
    Operation operation;
    ErrorCode code;
  };
  ErrorCode send(const Operation& operation, center::Effects& effects);
  ErrorCode send_noted(const Operation& operation, center::Effects& effects);

  SimScheduler& scheduler_;
  TinyCenter& center_;
  check::History& history_;
  const std::uint64_t process_;
  const SessionId id_;
  Incarnation manager_;
  ConnEpoch conn_epoch_;
  LineId line_;
  OpSeq last_seq_;
  std::map<Token, TaskId> held_;
  std::size_t held_at_attach_ = 0;
  std::uint64_t answered_ = 0;  // since attach
  std::optional<Sent> last_;
  std::vector<std::string> complaints_;
};

}  // namespace baton::sim

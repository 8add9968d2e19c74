// CatchUpReceiver: fetches the leader's snapshot and archive while this center is too far behind for
// the log, and makes the log adopt them.
//
// The member keeps following and voting meanwhile. Whatever goes wrong ends the attempt, and the next
// one goes on with the files that have arrived (center/storage/incoming.h).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "center/service/ledger_host.h"
#include "center/service/replicas/fellows.h"
#include "center/storage/incoming.h"
#include "common/log/group_log.h"

namespace baton::center {

class CatchUpReceiver {
 public:
  struct Events {
    // The log has adopted the snapshot. The host must go at once, and its successor comes with on_ready.
    Closure on_adopted;
    std::function<void(LedgerHost::Loaded)> on_ready;
    std::function<void(const Status&)> on_failed;
  };

  // The referenced objects must outlive this one.
  CatchUpReceiver(const NodeContext& context, DurableEnv& env, const std::string& data,
                  Fellows& fellows, GroupLog& log, std::uint64_t seed, Events events);
  ~CatchUpReceiver();

  // Call it at each review of the fellows, unless there is no host.
  void step(const LedgerHost& host);
  [[nodiscard]] bool is_busy() const { return attempt_ != nullptr; }

 private:
  struct Attempt;

  void begin(const LedgerHost& host);
  void ask(const v1::CatchUp& request);
  void on_frame(const Frame& frame);
  void on_offer(const v1::CatchUpPart& offer);
  void on_part(std::string_view bytes);
  void on_damaged(const Status& why);
  void fetch_next();
  void adopt(const LedgerHost& host);
  void run(std::function<Status(Attempt&)> job, std::function<void(const Status&)> then);
  void give_up(const Status& why);

  const NodeContext& context_;
  DurableEnv& env_;
  const std::string data_;
  Fellows& fellows_;
  GroupLog& log_;
  Random random_;
  const Events events_;
  Incoming incoming_;  // Only jobs use it.
  std::unique_ptr<Channel> channel_;
  std::shared_ptr<Attempt> attempt_;
  MonoTime not_before_{};
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center

// Session: one consumer session over one channel. Use it only on the loop.
//
// It attaches on every connection, states its credit and receives deliveries. It has one line per
// queue (session_lines.h), and drives Heartbeats and OperationSender. All decisions about the
// handler are made in consumer_engine.h.
//
// Repeated and late messages are harmless because:
// - every connection has a higher conn_epoch, and deliveries for another one are dropped;
// - ATTACH lists the held tokens after the last frame of the previous connection was read;
// - an operation keeps its number until it is answered.
//
// If the session ends while grants may be in flight, its last message lists the tokens that it
// holds. The ledger takes back the others, so they need not wait for their leases to expire.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/consumer.h"
#include "client/consumer/claim_logs.h"
#include "client/consumer/credit.h"
#include "client/consumer/cut_off_rules.h"
#include "client/consumer/heartbeats.h"
#include "client/consumer/lease_table.h"
#include "client/consumer/number_set.h"
#include "client/consumer/operation_queue.h"
#include "client/consumer/operation_sender.h"
#include "client/consumer/session_lines.h"
#include "client/environment.h"
#include "common/base/random.h"
#include "common/net/channel.h"

namespace baton::client {

struct SessionOptions {
  std::vector<std::string> queues;  // at least one
  Millis lease{0};                  // 0 uses the queue's setting
  TaskId task;                      // if set, claim only this task
  std::optional<CutOff> cut_off;    // if unset, each queue's setting applies
  std::size_t first_manager = 0;    // index of the manager to try first
  std::optional<AgentProfile> agent = {};
  // Holds a delivery back until those that were granted before it have come or died. A payload from
  // another manager takes longer than a local one. That manager may hang, so only a door waits for over 100 ms.
  bool keeps_order = false;
  // For a door, whose manager is in the same process: it pings rarely.
  bool of_door = false;
};

// These callbacks never run inside a call to the session.
struct SessionEvents {
  std::function<void(Delivery&&, MonoTime now)> on_delivery;
  // A claim was lost, with the cause if it is known. Also called, before on_answered, when an ack,
  // nack or release fails with claim_superseded.
  std::function<void(Token, std::optional<LostCause>)> on_lost;
  // A claim's lease may have expired, but its handler continues.
  std::function<void(Token)> on_uncertain;
  // An ack, nack or release was answered: the slot is free.
  std::function<void(Token)> on_answered;
  // Called after every event, so that the owner can react to the new state.
  std::function<void()> on_change;
  // A manager refused the session permanently.
  std::function<void(const Status&)> on_refused;
  // For agents: called before every heartbeat, and with every answer to one.
  std::function<AgentLoad()> measure_load;
  std::function<void(AgentOrders)> on_orders;
  // See ConsumerHandlers::on_retrying. It may be empty.
  std::function<void(const Status&)> on_retrying = {};
};

class Session : public std::enable_shared_from_this<Session> {
 public:
  Session(Environment& environment, SessionOptions options, SessionEvents events);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  void start();
  // Stops without running callbacks. Held claims remain until their leases expire.
  void shutdown();

  // Sets how many claims the session may hold. It requests tasks until it has that many.
  void set_window(std::size_t window);
  // Sends the operation until it is answered, then calls `operation.done`. REQUIRES: the token is
  // held, and no ack, nack or release was submitted for it.
  void submit(PendingOperation&& operation);
  // Stops requesting tasks. Deliveries can still arrive until may_come() returns false.
  void end_wait();
  // Requests tasks again, of these queues and under this name. With `once`, it takes only what is
  // ready, and then ends the wait by itself. REQUIRES: !may_come(), and no callback is running.
  void wait_on(const std::vector<std::string>& queues, const std::string& name, bool once);
  // Keeps `ticket` until the center has received the demand for the current queues and window. A
  // demand has no answer, so the session sends a heartbeat behind it. The ticket is also released
  // if a heartbeat fails, or by the next call.
  void confirm_demand(std::shared_ptr<void> ticket);
  [[nodiscard]] bool has_ended_wait() const { return ending_ && !may_come(); }

  [[nodiscard]] bool attached() const { return attached_; }
  // Returns true if the last connected manager supports RENEW.
  [[nodiscard]] bool takes_renew() const { return features_.meet(needs::kStartReports); }
  // Returns true if the ledger may make, or have made, grants that have not arrived. Only
  // WAIT_ENDED for all lines or a new attach rules that out.
  [[nodiscard]] bool may_come() const { return unseen_ && !(going_ && !lines_.any_open()); }
  // Returns how many grants can still arrive without another DEMAND.
  [[nodiscard]] std::size_t ahead() const { return attached_ ? credit_.ahead() : 0; }
  [[nodiscard]] bool lost(Token token);
  [[nodiscard]] std::size_t held() const { return leases_.size(); }
  [[nodiscard]] const Status& last_error() const { return channel_->last_error(); }
  // Forgets a claim that no handler has started, so that shutdown() gives it back.
  void disown(Token token);
  // Gives up the unanswered operations and returns their callbacks.
  std::vector<OperationCallback> abandon();

 private:
  using Line = SessionLines::Line;

  // Returns true if the request can be retried unchanged. Another manager may not share an internal
  // error.
  static bool may_repeat(ErrorCode code) {
    return is_retriable(code) || code == ErrorCode::kInternal;
  }

  void event(const Closure& run);
  void on_frame(const Frame& frame);
  void on_error(const Frame& frame);
  void schedule_flush();
  void flush();
  Duration backoff(int& failures);
  void pause(MonoTime now);
  void report_retries(const Status& why, int failures);

  // ---- connections (session_attach.cc) ---------------------------------------------------------
  Status on_open(const v1::HelloOk& hello);
  Status skip_old_manager();
  void on_closed();
  [[nodiscard]] v1::Attach next_attach();
  void send_attach();
  Status on_attached(const Frame& frame);
  void attach_failed(const Status& status);
  void take_leave();
  void move_on(Status reason);

  // ---- getting tasks (session_demand.cc) -------------------------------------------------------
  void state_credit();
  void open_lines();
  void send_heartbeat_behind_demand();
  std::uint64_t send_demand(const Line& line, std::uint64_t total);
  void demand_refused(std::uint64_t request, const Status& status);
  Status on_tasks(const Frame& frame);
  Status take_run(const v1::Delivery& run, std::uint64_t uid_base, std::string_view& payload,
                  MonoTime now);
  void pass_on_in_order(std::uint64_t through, MonoTime now);
  void end_lines();
  std::uint64_t send_end_wait(const Line& line);
  void wait_over(std::uint64_t request);

  // ---- keeping and ending claims (session_claims.cc) -------------------------------------------
  void advance_logs();
  void send_operations();
  void send_operations_now(MonoTime now);
  Status on_operations_done(const Frame& frame);
  void operation_answered(OpSeq seq, const OperationResult& result);
  void send_heartbeat(MonoTime now);
  void hurry_heartbeat();
  Status on_heartbeat_done(const Frame& frame);
  void heartbeat_failed(const Status& status);
  void ask_cut_off(const std::string& queue);
  Status on_answer(const Frame& frame);  // handles the answer to ask_cut_off()
  Status on_claims_lost(const Frame& frame);
  void lose(Token token, std::optional<LostCause> cause = {});
  void lose_uncertain();

  // ---- time -----------------------------------------------------------------------------------
  void on_timer();
  [[nodiscard]] MonoTime next_check(MonoTime now) const;
  // Returns when the first unanswered attach, heartbeat or operation times out.
  [[nodiscard]] MonoTime answer_due() const;
  void arm(MonoTime at);

  Environment& env_;
  const SessionOptions options_;
  const SessionEvents events_;
  Random random_;
  const Uuid id_;
  std::unique_ptr<Channel> channel_;

  // State that survives a reconnect.
  std::uint64_t conn_epoch_ = 0;  // as sent in the last ATTACH
  LeaseTable leases_;
  OperationQueue operations_;
  ClaimLogs logs_;
  Credit credit_;
  CutOffRules cut_off_;
  std::set<std::string> too_old_;  // managers that cannot serve an agent
  std::string name_;
  bool once_ = false;
  bool ending_ = false;
  bool unseen_ = false;  // the ledger may have grants that we do not hold

  std::shared_ptr<void> demand_ticket_;  // see confirm_demand()
  bool demand_heartbeat_sent_ = false;   // the answer to the latest heartbeat releases that ticket

  // State of the current connection.
  std::string manager_;  // the manager's name
  std::size_t bytes_max_ = 0;
  PeerFeatures features_;
  bool open_ = false;
  bool going_ = false;  // the manager sent GOODBYE
  bool attached_ = false;
  SessionLines lines_;
  std::set<std::uint64_t> ends_;  // ids of unanswered END_WAIT requests
  std::uint64_t attach_request_ = 0;
  MonoTime attach_sent_at_{};
  NumberSet numbers_;
  std::map<std::uint64_t, Delivery> early_;  // by number; see SessionOptions::keeps_order
  MonoTime early_until_ = MonoTime::max();
  OperationSender sender_;
  Heartbeats heartbeats_;
  MonoTime move_at_ = MonoTime::max();  // when to leave a manager that refused the attach
  Status refusal_;                      // why it refused

  MonoTime report_retries_from_{};
  int failures_ = 0;        // consecutive temporary errors
  MonoTime pause_until_{};  // no operations or demands are sent before this time
  bool restate_ = false;    // the ledger may not have our credit

  bool stopped_ = false;
  bool flush_scheduled_ = false;
  int depth_ = 0;
  Loop::TimerId timer_ = 0;
  MonoTime timer_at_{};
};

}  // namespace baton::client

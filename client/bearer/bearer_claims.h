// BearerClaims: claims tasks for callers that keep no connection, such as the clients of a door.
//
// A bearer claim belongs to anyone who presents its task and token, at any manager. No heartbeats
// are sent for it: it expires with its lease unless the bearer calls renew().
//
// For embedded clients only; this header is not installed. Each callback runs once, in a later turn
// of the loop, and may call or destroy this object.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/bearer/claim_wish.h"
#include "client/embedded.h"
#include "client/turn_timer.h"
#include "common/base/log_chunk.h"
#include "common/base/workflow_values.h"

namespace baton::client {

// Only declared, to keep the protocol's headers out of the doors.
class BearerOperations;
class BearerSession;
class QueryEngine;
struct BearerEnvironment;
struct Environment;
struct PendingOperation;

struct ShownClaim {
  TaskId task;
  Token token;
  std::optional<WorkflowOptions> workflow{};  // for an ack, a nack, a save or a suspend
};

// A task that has died without a nack. The delivery has no token, and tells of the last attempt.
struct DeathNotice {
  Delivery task;
  std::string reason;
};

// The fields are those of DeathNoticeTake in proto/broker.proto.
struct NoticeWish {
  std::vector<std::string> queues;
  Millis lease{0};
  TaskId done;
  TaskId keep;
  std::vector<std::string> types;
};

class BearerClaims {
 public:
  using WishId = ClaimWish::Id;
  using Taken = Result<std::vector<Delivery>>;

  // Use open_bearer_claims().
  explicit BearerClaims(Environment environment);
  ~BearerClaims();

  // Calls `done` as soon as there are tasks, or with none when the wait is over. Fails with
  // unavailable if the center is unreachable, and with retry_later if too many callers are waiting.
  //
  // An answer has at most 4 MiB of payloads, checkpoints and signals, or a single larger task.
  // Wishes with the same consumer, queues and lease share a session, which holds at most 1,024 claims.
  // While there are no tasks, each long wait gets a session of its own: see key_for().
  WishId take(ClaimWish wish, std::function<void(Taken)> done);
  // Cancels a wish. Its callback never runs, and its tasks are released as not started.
  void withdraw(WishId wish);
  // Ends all waits as if their time were up.
  void end_waits();
  // The same for the wishes that would share a session with this one.
  void end_waits(ClaimWish like);

  // These work like the methods of Claim. Without an answer in 10 s they fail with unavailable, and
  // their effect is unknown.
  void ack(const ShownClaim& claim, std::string result, AckOptions options, OperationCallback done);
  void nack(const ShownClaim& claim, std::string reason, NackOptions options,
            OperationCallback done);
  void release(const ShownClaim& claim, bool started, OperationCallback done);
  void postpone(const ShownClaim& claim, Millis delay, OperationCallback done);
  void suspend(const ShownClaim& claim, SuspendOptions options, OperationCallback done);
  void save(const ShownClaim& claim, Progress progress, OperationCallback done);
  // Releases a claim whose work was stopped. A queue with on_uncertain=hold holds the task.
  void cut_off(const ShownClaim& claim, OperationCallback done);
  // Marks the task as started and restarts its lease.
  // A lease that reaches the time limit lasts `grace` longer. REQUIRES: grace <= kGraceMax.
  void renew(const ShownClaim& claim, Millis grace, OperationCallback done);
  // Stores text at `offset` of the attempt's log. REQUIRES: is_log_range(offset, text.text.size()).
  void write_log(const ShownClaim& claim, std::uint64_t offset, LogRun text,
                 OperationCallback done);
  // Tells for each of up to 1,024 claims whether it is current. It writes no ledger entry.
  void check(const std::vector<ShownClaim>& claims,
             std::function<void(const Result<std::vector<bool>>&)> done);
  // Returns no notice if the queues have none. It does not wait for one.
  void take_notice(const NoticeWish& wish,
                   std::function<void(Result<std::optional<DeathNotice>>)> done);

 private:
  struct Caller {
    std::function<void(Taken)> done;
    BearerSession* session = nullptr;  // holds the wish until it is answered
    std::optional<Taken> taken;        // the answer, until its callback runs
  };

  void operate(const ShownClaim& claim, PendingOperation operation);
  [[nodiscard]] std::string key_for(const ClaimWish& wish) const;
  Result<BearerSession*> session_for(const ClaimWish& wish);
  bool drop_longest_idle();
  void sweep();
  void answer(WishId wish, Taken taken);
  void call(Closure closure);
  void run_calls();

  const std::unique_ptr<BearerEnvironment> env_;
  const Uuid salt_;
  std::unique_ptr<BearerOperations> operations_;
  std::shared_ptr<QueryEngine> checks_;  // null until the first check
  std::shared_ptr<QueryEngine>
      notices_;  // separate, because a retry delays all queries of an engine
  std::map<std::string, std::unique_ptr<BearerSession>> sessions_;  // by session_key()
  std::map<WishId, Caller> callers_;
  WishId last_wish_ = 0;
  std::vector<Closure> calls_;
  TurnTimer call_turns_;
  TurnTimer sweep_turns_;
  const std::shared_ptr<char> alive_ = std::make_shared<char>();
};

// Returns the same errors as Client::open. REQUIRES: options.seed is not 0 and differs from the
// seed of every other client.
Result<std::unique_ptr<BearerClaims>> open_bearer_claims(const EmbeddedContext& context,
                                                         ClientOptions options);

}  // namespace baton::client

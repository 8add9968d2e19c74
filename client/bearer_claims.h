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
#include <memory>
#include <string>
#include <vector>

#include "client/embedded.h"

namespace baton::client {

struct ClaimWish {
  std::string consumer;  // the name shown to people
  std::string queue;
  std::uint32_t tasks_max = 1;  // 1 to 1,024
  Millis lease{0};              // 0 uses the queue's setting
  Duration wait{0};             // how long to wait for the first task; 0 takes only ready tasks
};

struct ShownClaim {
  TaskId task;
  Token token;
};

class BearerClaims {
 public:
  using WishId = std::uint64_t;

  virtual ~BearerClaims() = default;

  // Calls `done` as soon as there are tasks, or with none when the wait is over. Fails with
  // unavailable if the center is unreachable, and with retry_later if too many callers are waiting.
  //
  // An answer has at most 4 MiB of payloads and checkpoints, or a single larger task. Wishes with
  // the same consumer, queue and lease share a session, which holds at most 1,024 claims.
  virtual WishId take(ClaimWish wish, std::function<void(Result<std::vector<Delivery>>)> done) = 0;
  // Cancels a wish. Its callback never runs, and its tasks are released as not started.
  virtual void withdraw(WishId wish) = 0;
  // Ends all waits as if their time were up.
  virtual void end_waits() = 0;

  // These work like the methods of Claim. Without an answer in 10 s they fail with unavailable, and
  // their effect is unknown.
  virtual void ack(ShownClaim claim, std::string result, AckOptions options,
                   OperationCallback done) = 0;
  virtual void nack(ShownClaim claim, std::string reason, NackOptions options,
                    OperationCallback done) = 0;
  virtual void release(ShownClaim claim, bool started, OperationCallback done) = 0;
  virtual void save(ShownClaim claim, Progress progress, OperationCallback done) = 0;
  // Marks the task as started and restarts its lease.
  virtual void renew(ShownClaim claim, OperationCallback done) = 0;
};

// Returns the same errors as Client::open. REQUIRES: options.seed is not 0 and differs from the
// seed of every other client.
Result<std::unique_ptr<BearerClaims>> open_bearer_claims(const EmbeddedContext& context,
                                                         ClientOptions options);

}  // namespace baton::client

// BearerClaims: claims on behalf of callers who keep no connection, as those of a door.
//
// Such a claim belongs to whoever shows its task and token, at any manager. Nothing here renews it:
// it lasts as long as its lease, and as its bearer's own renew() calls make it.
//
// For embedded clients only, and not installed. Callbacks run on the loop, once, never inside the call.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/embedded.h"

namespace baton::client {

struct ClaimWish {
  std::string consumer;  // name for people
  std::string queue;
  std::uint32_t tasks_max = 1;  // 1 to 1,024
  Millis lease{0};              // 0: the queue's
  Duration wait{0};             // for a first task; 0: only what is ready now
};

struct ShownClaim {
  TaskId task;
  Token token;
};

class BearerClaims {
 public:
  using WishId = std::uint64_t;

  virtual ~BearerClaims() = default;

  // Answers as soon as there are tasks, with none when the wait is over. unavailable: no center could
  // be asked. retry_later: too many wait already.
  // An answer has at most 4 MiB of payloads and checkpoints, or one task. Wishes of the same consumer,
  // queue and lease are one session: while that holds 1,024 claims they get no more.
  virtual WishId take(ClaimWish wish, std::function<void(Result<std::vector<Delivery>>)> done) = 0;
  // The caller is gone: its callback never runs, and what was granted for it is given back unseen.
  virtual void withdraw(WishId wish) = 0;
  // Every wait ends now, as if its time were over.
  virtual void end_waits() = 0;

  // As those of Claim. unavailable: no answer within 10 s, and it may or may not have happened.
  virtual void ack(ShownClaim claim, std::string result, AckOptions options,
                   OperationCallback done) = 0;
  virtual void nack(ShownClaim claim, std::string reason, NackOptions options,
                    OperationCallback done) = 0;
  virtual void release(ShownClaim claim, bool started, OperationCallback done) = 0;
  virtual void save(ShownClaim claim, Progress progress, OperationCallback done) = 0;
  // The work has started and goes on: the lease begins anew.
  virtual void renew(ShownClaim claim, OperationCallback done) = 0;
};

// REQUIRES: options.seed is not 0, and no client has it. invalid_argument as Client::open.
Result<std::unique_ptr<BearerClaims>> open_bearer_claims(const EmbeddedContext& context,
                                                         ClientOptions options);

}  // namespace baton::client

// SessionPool: the consumer sessions of one log-in at a door, which its receivers borrow.
//
// The ledger remembers a session for ten minutes, so callers that come and go must not each make one.
//
// For embedded clients only; this header is not installed.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "client/embedded.h"
#include "client/turn_timer.h"

namespace baton::client {

// Only declared, to keep the protocol's headers out of the doors.
struct Environment;
class Session;

class SessionPool {
 public:
  // If the door dies, its claims come back after this long.
  static constexpr Millis kLease = std::chrono::seconds(10);

  class Borrower;
  struct Lane {
    std::shared_ptr<Session> session;
    Borrower* borrower = nullptr;
    std::size_t claims = 0;  // that the borrower has not ended
    bool refused = false;
  };
  // These run inside the session's callbacks. After on_refused() the lane is no longer borrowed.
  class Borrower {
   public:
    virtual void on_delivery(Lane& lane, Delivery&& delivery, MonoTime now) = 0;
    virtual void on_change(Lane& lane) = 0;
    virtual void on_refused(Lane& lane, const Status& why) = 0;

   protected:
    ~Borrower() = default;
  };

  // REQUIRES: `seed` differs from that of every other client.
  SessionPool(const EmbeddedContext& context, const Address& manager, std::uint64_t seed);
  ~SessionPool();

  [[nodiscard]] Loop& loop() const;
  // Returns a lane that holds nothing and waits for nothing. A new one starts with `queues`.
  Lane& borrow(Borrower& borrower, const std::vector<std::string>& queues);
  // REQUIRES: its claims were ended. The pool waits for their answers, and releases late grants.
  void give_back(Lane& lane);

 private:
  void open(Lane& lane, const std::vector<std::string>& queues);
  void sweep();

  const std::unique_ptr<Environment> env_;
  std::list<Lane> lanes_;
  std::vector<Lane*> returned_;
  TurnTimer sweeps_;
};

}  // namespace baton::client

// Logins: a door's clients of its manager, one set for each log-in.
//
// The door checks rights itself, since they go by the names of exchanges too. The clients log in all
// the same, so that the history of a task names its users.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>

#include "client/door/session_pool.h"
#include "client/producer/queue_producers.h"
#include "common/base/random.h"
#include "gateway/own_manager.h"

namespace baton::amqp {

// How long the cluster may take to answer a question.
inline constexpr Duration kAskTimeout = std::chrono::seconds(10);

class Login {
 public:
  Login(Loop& loop, Logger& logger, const OwnManager& manager, const Shown& shown, Random& random);

  client::Admin& admin() { return client_->admin(); }
  // Like Admin::show_queue, but waits for its turn instead of failing when many ask at once.
  void show_queue(std::string queue, client::Admin::Callback<client::QueueDetail> done);
  client::QueueProducers& producers() { return producers_; }
  client::SessionPool& sessions() { return sessions_; }

 private:
  InnerLogger logger_;
  const std::unique_ptr<Transport> transport_;
  const std::unique_ptr<client::Client> client_;
  client::QueueProducers producers_;
  client::SessionPool sessions_;
  std::size_t asking_ = 0;
  std::deque<Closure> to_ask_;
};

// Keeps a login from being closed as idle, but does not own it: what a login's callbacks hold must
// not keep it beyond the door.
using LoginPtr = std::shared_ptr<Login>;

class Logins {
 public:
  // Each takes a few of the manager's connections.
  static constexpr std::size_t kLoginsMax = 512;

  // The referenced objects must outlive this one.
  Logins(Loop& loop, Logger& logger, const OwnManager& manager, Random& random)
      : loop_(loop), logger_(logger), manager_(manager), random_(random) {}

  // Returns null if there are too many.
  LoginPtr of(Shown shown);
  // Returns one that has all rights, for the door's own work.
  std::unique_ptr<Login> open_own();
  // Closes those that have been unused for a minute.
  void sweep();
  [[nodiscard]] bool empty() const { return kept_.empty(); }

 private:
  struct Kept {
    std::unique_ptr<Login> login;
    LoginPtr users;
    MonoTime used_at;
  };

  Loop& loop_;
  Logger& logger_;
  const OwnManager& manager_;
  Random& random_;
  std::map<Shown, Kept> kept_;
};

}  // namespace baton::amqp

// DeadHolders: lets a request for an exclusive queue or consumer wait if a dead manager holds that.
//
// A client is back at another manager long before the cluster has noticed the death, and most clients
// give up for good if they are refused then.
#pragma once

#include <functional>
#include <string>

#include "gateway/amqp/cluster/logins.h"
#include "gateway/amqp/routing/registry.h"

namespace baton::amqp {

class DeadHolders {
 public:
  // The referenced objects must outlive this one. `life` is that of this door.
  DeadHolders(Loop& loop, const Registry& registry, Login& login, std::uint64_t life)
      : loop_(loop), registry_(registry), login_(login), life_(life) {}

  enum class Wanted : std::uint8_t { kQueue, kConsumer, kExclusiveConsumer };

  // Runs `done` once no other door is in the way, or one of them has proved to be alive, or after 20 s.
  // It may run inside the call.
  void await_clearing(std::string queue, Wanted wanted, Closure done);

 private:
  struct Wait {
    std::string queue;
    Wanted wanted;
    Closure done;
    MonoTime deadline;
    bool was_up = false;  // at the last look
  };

  [[nodiscard]] std::set<std::string> managers_in_the_way(const Wait& wait) const;
  void look(const Wait& wait);
  void on_managers(Wait wait, const Result<std::vector<client::ManagerInfo>>& managers);

  Loop& loop_;
  const Registry& registry_;
  Login& login_;
  const std::uint64_t life_;
  JobGate gate_;
};

}  // namespace baton::amqp

// ServiceContext: the facilities that all parts of a manager share. They outlive those parts.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "common/access/gate.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/base/machine_time.h"
#include "common/base/random.h"
#include "common/base/task_uid.h"
#include "manager/core/backup_hold.h"
#include "manager/service/manager_metrics.h"

namespace baton::manager {

struct ServiceContext {
  Loop& loop;
  Logger& logger;
  Random& random;
  ManagerMetrics& metrics;
  std::weak_ptr<const void> alive;  // Expires when the node is destroyed.
  Uuid boot{};                      // See NodeContext::boot.
  // Returns who has logged in on a client's connection.
  std::function<const Caller&(ConnectionId)> caller_of = [](ConnectionId) -> const Caller& {
    return Caller::anybody();
  };

  BackupHold backup_hold{};
  UidBase uid_base = 0;  // CenterLink learns it with the feature level, and so before any grant.

  // Whatever deletes records must ask this right before it begins.
  [[nodiscard]] bool holds_for_backup() const { return backup_hold.is_held(loop.now()); }
  [[nodiscard]] MachineTime machine_time() const {
    // 64 bits of the boot id are enough to distinguish the boots of one machine.
    return {31 * boot.hi + boot.lo,
            std::chrono::duration_cast<Millis>(loop.now().time_since_epoch()), loop.wall_now()};
  }

  // Wraps `callback` so that it does nothing once the node is destroyed.
  template <class Callback>
  auto guarded(Callback callback) const {
    return [alive = alive, callback = std::move(callback)](auto&&... arguments) mutable {
      if (!alive.expired()) callback(std::forward<decltype(arguments)>(arguments)...);
    };
  }
  // Runs `closure` in a later turn of the loop, unless the node is destroyed first.
  void post(Closure closure) const { loop.post(guarded(std::move(closure))); }
  Loop::TimerId call_after(Duration delay, Closure closure) const {
    return loop.call_after(delay, guarded(std::move(closure)));
  }
};

}  // namespace baton::manager

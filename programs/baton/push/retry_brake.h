// RetryBrake: keeps a short outage from using up the attempts of its tasks. It does no I/O.
//
// An outage can look like failing tasks: a proxy answers 404 during a deployment, or a queue has too
// few tasks to pause the sender. So while no request succeeds, the later retries wait for fixed times
// after the trouble began. First attempts never wait, so a bad task holds up only its own ordering key.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/base/time.h"
#include "programs/baton/push/throttle.h"

namespace baton::push {

class RetryBrake {
 public:
  // Notes the outcome of a request whose task had failed `failures` times before.
  void end(Outcome outcome, std::uint32_t failures, MonoTime now);
  // Returns for how long to postpone a task that has failed so often, if at all.
  [[nodiscard]] std::optional<Millis> delay(std::uint32_t failures, MonoTime now) const;

 private:
  MonoTime since_{};
  std::size_t failed_ = 0;  // Tasks that have failed for the first time since then.
};

}  // namespace baton::push

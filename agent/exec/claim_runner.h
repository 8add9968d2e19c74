// ClaimRunner: does the work of each claim that it is given, and ends the claim by the outcome.
#pragma once

#include <cstddef>

#include "client/consumer.h"

namespace baton::exec {

class ClaimRunner {
 public:
  virtual ~ClaimRunner() = default;

  virtual void run(client::Claim claim) = 0;
  // Stops the work of a lost claim.
  virtual void lose(const client::Claim& claim) = 0;
  // Stops all work and releases its tasks.
  virtual void end_all() = 0;
  [[nodiscard]] virtual std::size_t running() const = 0;
  // Returns true if nothing runs, and every outcome has been reported.
  [[nodiscard]] virtual bool idle() const = 0;
};

}  // namespace baton::exec

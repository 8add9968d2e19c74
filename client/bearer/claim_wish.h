// ClaimWish: a caller's request for tasks, which BearerClaims serves.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace baton::client {

struct ClaimWish {
  using Id = std::uint64_t;

  std::string consumer;             // the name shown to people
  std::vector<std::string> queues;  // 1 to 64, which take turns by their weights
  std::uint32_t tasks_max = 1;      // 1 to 1,024
  Millis lease{0};                  // 0 uses the queue's setting
  Duration wait{0};                 // how long to wait for the first task; 0 takes only ready tasks
  // The caller can read a checkpoint in pieces. Otherwise a task that has one is postponed.
  bool reads_pieces = false;

  [[nodiscard]] bool waits_long() const { return wait >= std::chrono::seconds(1); }
};

}  // namespace baton::client

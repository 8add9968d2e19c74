// RateTable: how much of its rate each queue and fairness key has used (tasks/rates.h).
//
// A meter does not depend on the key's tasks, and stays until its claims no longer matter. All times are
// Counters::led_ms(), so that an outage of the center earns no claims.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"

namespace baton::center {

struct RateTable {
  using Key = std::pair<QueueId, std::string>;  // The name is empty for the queue's own rate.
  struct Meter {
    std::int64_t due_ns = 0;    // when the next claim would be due if all were evenly spaced
    std::int64_t check_ms = 0;  // when claims are allowed again, or else when the meter can go
  };

  PagedMap<Key, Meter> meters;
  PagedSet<std::pair<std::int64_t, Key>> checks;  // by Meter::check_ms

  // Removes and returns the key's meter, or returns an unused one.
  Meter take(const Key& key) {
    const Meter* found = meters.find(key);
    if (found == nullptr) return {};
    const Meter meter = *found;
    checks.erase({meter.check_ms, key});
    meters.erase(key);
    return meter;
  }
  // REQUIRES: the key has no meter.
  void put(const Key& key, Meter meter) {
    meters.insert(key, meter);
    checks.insert({meter.check_ms, key}, {});
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    return meters.memory_bytes() + checks.memory_bytes();
  }
};

}  // namespace baton::center

// What a manager is started with.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/base/topic_rules.h"
#include "common/net/transport.h"
#include "common/storage/log/commit_pacer.h"
#include "manager/core/surplus_pacer.h"

namespace baton::manager {

struct ManagerOptions {
  Address listen{"127.0.0.1", kManagerPortDefault};
  std::vector<Address> centers;
  std::string data;  // The data directory. It is created if missing.
  // If empty, the stored name is used, or at the first start `name_default`.
  std::string name;
  std::string name_default;          // If empty, the manager's address.
  std::optional<Address> advertise;  // If unset, see own_address.h.
  std::size_t connections_max = 10'000;
  std::size_t handshakes_max = 1024;  // Unfinished handshakes, in addition to connections_max.
  std::size_t payload_bytes_max = kPayloadBytesDefaultMax;
  // New tasks are refused below this many free bytes. If unset, it depends on the disk size
  // (disk_room.h).
  std::optional<std::uint64_t> disk_free_min;
  std::string zone;  // The copies of a shard go to different zones. May be empty.
  // The most bytes a second at which it fills a new copy, besides what is written meanwhile. 0 is no bound.
  std::uint64_t move_rate = std::uint64_t{64} << 20;
  SurplusPacer::Options surplus{};
  // Of the shards' groups. Producers do not wait for it, so it may be longer than the centers'.
  Duration election_timeout = 2 * kElectionTimeoutDefault;
  bool trust_tail = false;  // The operator vouches for the copies until each has met a leader.
  std::string anonymous;    // See Gate::Options.
  // The simulator overrides these three, to cover every sync mode, and to fill stretches and expire
  // tombstones in short runs.
  Millis tombstone_life = kTombstoneLife;
  SyncMode sync_mode = SyncMode::kAdaptive;
  std::size_t stretch_bytes = std::size_t{4} << 20;
  std::size_t producers_max = 262'144;  // Further active producers get retry_later.
};

}  // namespace baton::manager

// What the topics of one manager share. The referenced objects outlive them.
#pragma once

#include <cstddef>
#include <functional>

#include "manager/service/center/center_link.h"
#include "manager/service/members.h"
#include "manager/service/produce/disk_watch.h"
#include "manager/service/produce/produce_service.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

struct TopicContext {
  ServiceContext& context;
  ShardLogs& logs;
  CenterLink& link;
  const Members& members;
  DiskWatch& disk;
  ProduceService& produce;
  std::function<bool()> follows_ledger;  // It is registered, and its catalog is current.
  std::size_t payload_bytes_max = 0;
  Millis tombstone_life{0};

  [[nodiscard]] MonoTime now() const { return context.loop.now(); }
  // How often an entity topic closes a stretch, sweeps, and lets tombstones go, at least and at most.
  [[nodiscard]] Millis tombstone_step() const { return tombstone_life / 4; }
};

}  // namespace baton::manager

// LiveAudit: checks that garbage collection has dropped no live task. It runs slowly, once after
// each start.
//
// The store verifies the records that it still has, so the audit asks the ledger only about dropped
// offsets. If one of them is live, the store marks it as damaged and DamageReports reports it.
#pragma once

#include <cstdint>
#include <functional>
#include <set>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "manager/service/center/center_link.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class LiveAudit {
 public:
  // `collecting` returns true while a collection may be dropping offsets.
  LiveAudit(ServiceContext& context, ShardLogs& logs, CenterLink& link,
            std::function<bool()> collecting)
      : context_(context), logs_(logs), link_(link), collecting_(std::move(collecting)) {}

  // Call a few times a second while registered. At most one query is in flight.
  void tick();

 private:
  void ask(LogStore& log, Offset from, Offset to);
  // Returns false if the answer is inconsistent. The query is then repeated.
  bool compare(LogStore& log, Offset from, Offset to, const v1::LiveAnswer& live);

  ServiceContext& context_;
  ShardLogs& logs_;
  CenterLink& link_;
  const std::function<bool()> collecting_;
  MonoTime begin_at_{};
  std::set<ShardId> done_;
  ShardId current_;  // The first unfinished shard, which changes when copies come and go.
  Offset next_{1};   // The next offset to check in it.
  bool asking_ = false;
};

}  // namespace baton::manager

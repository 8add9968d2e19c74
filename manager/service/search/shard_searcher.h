// ShardSearcher searches the logs of this manager, for its own pages and for those of its peers.
//
// A request is one step of a search: it reads slices backwards until it has enough hits, or for a
// short time. All steps take turns on the background worker, one slice at a time, with pauses
// that leave most of a core to producers and consumers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "proto/peer.pb.h"

#include "common/base/job_gate.h"
#include "common/base/status.h"
#include "common/net/reply.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class ShardSearcher {
 public:
  static constexpr std::uint32_t kHitsMax = 250;  // The ledger can always describe so many at once.
  // A step that still waits for the worker by then is refused.
  static constexpr Duration kAnswersWithin = std::chrono::seconds(1);

  ShardSearcher(ServiceContext& context, ShardLogs& logs) : context_(context), logs_(logs) {}

  // Calls `done` once, and later. Fails as proto/peer.proto says, or with invalid_argument.
  using Done = std::function<void(const Result<v1::PeerSearched>&)>;
  void search(const v1::PeerSearch& request, Done done);
  Status on_search(const v1::PeerSearch& request, Reply<v1::PeerSearched> reply);

 private:
  struct Step;
  using StepPtr = std::shared_ptr<Step>;

  Status begin(const StepPtr& step);
  void read_next();
  // `whole` is false if tasks of the slice were missing.
  void on_read(const StepPtr& step, const v1::PeerSearched& found, bool whole);
  void finish(Step& step, const Status& status = {});

  ServiceContext& context_;
  ShardLogs& logs_;
  std::deque<StepPtr> waiting_;
  bool busy_ = false;  // A slice is being read, or the pause after it lasts.
  JobGate gate_;       // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager

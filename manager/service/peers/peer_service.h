// PeerService: serves other managers. It returns payloads and result records, and remembers the
// durable ends and disk states that peers report.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proto/peer.pb.h"

#include "common/base/ids.h"
#include "common/net/reply.h"
#include "manager/service/members.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class PeerService {
 public:
  PeerService(ServiceContext& context, ShardLogs& logs, const Members& members,
              std::size_t frame_bytes_max)
      : context_(context), logs_(logs), members_(members), frame_bytes_max_(frame_bytes_max) {}

  Status on_fetch(const v1::PeerFetch& request, Reply<v1::PeerFetched> reply);
  void on_beat(const v1::PeerBeat& beat, ConnectionId connection, const std::string& peer_name);
  void on_closed(ConnectionId connection) { told_.erase(connection); }

  // Returns true if the named manager has reported that its disk is full.
  [[nodiscard]] bool is_full(const std::string& name) const;
  // Likewise, that it takes no new tasks for now.
  [[nodiscard]] bool is_low(const std::string& name) const;
  // Likewise, what takes the room on that disk, or "".
  [[nodiscard]] std::string disk_use(const std::string& name) const {
    return told_by(name).disk_use;
  }
  // Likewise, that it asks to lead its own shard although its disk is sick.
  [[nodiscard]] bool needs_shard(const std::string& name) const {
    return told_by(name).needs_shard;
  }
  // Returns since when it has reported that it is registered and not stopping, if it does.
  [[nodiscard]] std::optional<MonoTime> may_lead_since(const std::string& name) const {
    return told_by(name).may_lead_since;
  }

  // Returns the highest durable end that any peer reported for each shard. The center needs these
  // to detect a store that was rolled back.
  [[nodiscard]] const std::map<ShardId, Offset>& durable_ends() const { return ends_; }

 private:
  struct Fetch {
    Reply<v1::PeerFetched> reply;
    LogStore::Tasks tasks;
    std::vector<Result<ResultContent>> results;
    std::size_t open = 0;  // The number of unfinished reads.
  };

  struct Told {
    std::string name;
    bool full = false;
    bool low = false;
    bool needs_shard = false;
    std::optional<MonoTime> may_lead_since;
    std::string disk_use;
  };

  // Returns what the manager's newest connection has told.
  [[nodiscard]] Told told_by(const std::string& name) const;
  [[nodiscard]] Status why_absent(ShardId shard) const;
  void read_tasks(const std::shared_ptr<Fetch>& fetch, const v1::PeerFetch& request);
  void read_results(const std::shared_ptr<Fetch>& fetch, const v1::PeerFetch& request);
  void finish(const std::shared_ptr<Fetch>& fetch);
  void answer(const Fetch& fetch);

  ServiceContext& context_;
  ShardLogs& logs_;
  const Members& members_;
  const std::size_t frame_bytes_max_;
  std::map<ShardId, Offset> ends_;
  std::map<ConnectionId, Told> told_;
};

}  // namespace baton::manager

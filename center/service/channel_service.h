// ChannelService: everything that a manager can ask of the center, as typed requests. It owns the
// parts that do the work and knows nothing of frames or sockets.
//
// A connection may be closed at any time without harm. The manager resends unanswered commands, states
// its credit again, and asks for the grants that were lost on the way.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "proto/center.pb.h"

#include "center/service/backup_service.h"
#include "center/service/center_metrics.h"
#include "center/service/centers.h"
#include "center/service/change_order.h"
#include "center/service/command_service.h"
#include "center/service/entry_proposer.h"
#include "center/service/finalizer.h"
#include "center/service/ledger_host.h"
#include "center/service/manager_connections.h"
#include "center/service/pushes.h"
#include "center/service/queries/query_service.h"
#include "center/service/restore_service.h"
#include "center/service/schedules/schedule_service.h"
#include "center/service/time/manager_liveness.h"
#include "center/service/time/timekeeper.h"
#include "center/service/unsent_grants.h"
#include "center/service/workers/worker_profiles.h"
#include "common/base/limits.h"
#include "common/net/reply.h"

namespace baton::center {

class ChannelService {
 public:
  struct Options {
    ClusterId cluster;  // From the data directory.
    Duration manager_dead_after = kConnectionDeadAfter;
    std::size_t queues_max = kQueuesMaxDefault;
    CatchUpSender* sender = nullptr;  // Only backups need it.
  };

  // One serves for one term. The referenced objects must outlive it. REQUIRES: the host is serving.
  ChannelService(Loop& loop, Logger& logger, LedgerHost& host, Outbox& outbox, Centers& centers,
                 CenterMetrics& metrics, Options options);

  // Call these when leadership begins, when it ends, and after each entry in between.
  void start();
  void stop();
  void on_applied(const Effects& effects);

  // `address` is the manager's end of the connection.
  // If a certificate has `proven` the name, the manager can speak for no store of another name.
  Result<v1::HelloOk> on_hello(ConnectionId id, const v1::Hello& hello, const std::string& address,
                               bool proven = false);
  // REQUIRES: on_hello() accepted the connection.
  void on_closed(ConnectionId id);

  // REQUIRES, for these five: the service is started, and on_hello() accepted the connection.
  // Call heard() for everything that arrives: even a malformed request is a sign of life.
  void heard(ConnectionId id);
  void on_commands(v1::ChannelCommands&& request, std::size_t bytes,
                   Reply<v1::ChannelOutcomes> reply);
  void on_query(const v1::ChannelQuery& query, Reply<v1::ChannelAnswer> reply);
  void on_follow(const v1::Follow& follow, Reply<v1::Events> reply);
  void on_beat(ConnectionId id, const v1::ChannelBeat& beat);

  // Call it whenever they may have changed. A manager must know a center before it can need it.
  void tell_centers(std::vector<std::string> addresses);
  [[nodiscard]] Finalizer& finalizer() { return finalizer_; }
  [[nodiscard]] const ShardService& shards() const { return shards_; }
  [[nodiscard]] Scheduler& scheduler() { return scheduler_; }
  [[nodiscard]] WorkerProfiles& profiles() { return profiles_; }
  [[nodiscard]] BackupService& backups() { return backups_; }
  [[nodiscard]] RestoreService& restore() { return restore_; }
  void set_disk_low(std::string why) {
    backups_.set_disk_low(!why.empty());
    commands_.set_disk_low(std::move(why));
  }
  // Takes the memory of the center that has least room, and tells the managers if that matters.
  void set_memory(const v1::CenterMemory& memory);
  // Refuses new managers and commands. Calls `done` once the commands in flight are answered, which
  // may be at once, or after 5 s.
  void drain(std::function<void()> done);

 private:
  void on_bound(Incarnation manager);
  void answer_entry(const MergedEntry& merged, Lsn index, const Effects& effects);
  void follow_events(const v1::Follow& follow, Reply<v1::Events> reply);
  void tell_went_back(const std::string& sign);
  void place_copies();
  void check_drained();

  Loop& loop_;
  Logger& logger_;
  LedgerHost& host_;
  Outbox& outbox_;
  Centers& centers_;
  const ClusterId cluster_;
  const Lsn recovered_;        // The end of the log when this term began.
  std::set<StoreId> greeted_;  // Managers accepted since then.
  CenterMetrics& metrics_;

  Gate access_;
  ManagerLiveness liveness_;
  ManagerConnections connections_;
  EntryProposer proposer_;
  UnsentGrants unsent_;
  Pushes pushes_;
  ChangeOrder order_;
  IdleHeartbeats idle_;
  IdlePolls polls_;
  ClusterRoom room_;
  CommandService commands_;
  Timekeeper timekeeper_;
  Finalizer finalizer_;
  ShardService shards_;
  BackupService backups_;
  RestoreService restore_;
  Scheduler scheduler_;
  ScheduleService schedules_;
  WorkerProfiles profiles_;
  QueryService queries_;

  std::vector<std::string> centers_told_;
  bool placing_planned_ = false;
  Lsn placed_index_;  // of the ledger, at the last look at the shards
  MonoTime placed_at_{};
  bool draining_ = false;
  std::function<void()> drained_;  // Set from drain() until it is called.
  MonoTime drain_deadline_{};
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center

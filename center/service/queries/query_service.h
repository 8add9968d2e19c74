// QueryService: routes the queries that managers send, for themselves and for their clients.
//
// A query that reads or changes many tasks first waits until the ledger has every task that was
// confirmed before it (see fresh_view.h). A query that changes something becomes a command.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "proto/center.pb.h"

#include "center/service/change_order.h"
#include "center/service/entry_proposer.h"
#include "center/service/finalizer.h"
#include "center/service/queries/catalog_writes.h"
#include "center/service/queries/death_notices.h"
#include "center/service/queries/fresh_view.h"
#include "center/service/queries/list_queries.h"
#include "center/service/queries/manager_queries.h"
#include "center/service/queries/query_reply.h"
#include "center/service/queries/task_queries.h"
#include "center/service/shards/shard_service.h"
#include "center/service/time/calendar.h"
#include "center/service/workers/worker_profiles.h"

namespace baton::center {

class QueryService {
 public:
  static constexpr Millis kTimeoutDefault = std::chrono::seconds(5);
  static constexpr Millis kTimeoutMax = std::chrono::seconds(60);

  using ScheduleQueries = std::function<void(const v1::Query&, const Caller&, QueryReply)>;

  // The referenced objects must outlive this one.
  QueryService(Loop& loop, Logger& logger, LedgerHost& host, EntryProposer& proposer,
               ChangeOrder& order, Finalizer& finalizer, Centers& centers,
               const ShardService& shards, Gate& access, const Calendar& calendar,
               ClusterRoom& room, WorkerProfiles& profiles, ListQueries lists, FreshView::Ask ask,
               ScheduleQueries schedules)
      : loop_(loop),
        host_(host),
        proposer_(proposer),
        order_(order),
        finalizer_(finalizer),
        centers_(centers),
        shards_(shards),
        access_(access),
        calendar_(calendar),
        room_(room),
        profiles_(profiles),
        lists_(std::move(lists)),
        tasks_(loop, host, access),
        death_notices_(loop, logger, host, proposer),
        catalog_(loop, host, proposer, order, shards, room),
        fresh_(loop, host, std::move(ask)),
        schedules_(std::move(schedules)) {}

  // `asker` is unset if the manager has not registered. Calls `reply` once, now or later, unless the
  // service stops first.
  void on_query(Incarnation asker, const v1::ChannelQuery& query, QueryReply reply);

  // These events may release waiting queries.
  void on_applied(const Effects& effects);
  void on_beat(Incarnation manager, const v1::ChannelBeat& beat);
  void on_connected(Incarnation manager) { fresh_.on_connected(manager); }
  // Drops the waiting queries without answering them.
  void stop() {
    fresh_.stop();
    tasks_.stop();
  }
  void start() { catalog_.start(); }

 private:
  void answer_manager(Incarnation asker, const v1::ChannelQuery& query, QueryReply reply);
  void answer_client(const v1::Query& asked, const Caller& caller, MonoTime deadline,
                     QueryReply reply);
  template <class Read>
  void while_leading(Read read);
  void change_centers(const v1::Query& query, MonoTime deadline, QueryReply reply);
  void read_or_change(const v1::Query& query, QueryReply reply,
                      const Caller& caller = Caller::anybody());
  void propose(const Command& command, QueryReply reply);
  void recover_shard(const v1::Query& query, QueryReply reply);
  void foresee_removal(const std::string& name, MonoTime deadline, QueryReply reply);
  void count_loss(const std::shared_ptr<LossCount>& count, MonoTime until, QueryReply reply);
  void announce(const v1::WorkerAnnounce& query, const Caller& caller, QueryReply reply);
  void show_types(const v1::TypeList& query, const Caller& caller, v1::ChannelAnswer& answer);
  void finalize(QueryReply reply);
  void show_status(QueryReply reply);

  Loop& loop_;
  LedgerHost& host_;
  EntryProposer& proposer_;
  ChangeOrder& order_;
  Finalizer& finalizer_;
  Centers& centers_;
  const ShardService& shards_;
  Gate& access_;
  const Calendar& calendar_;
  ClusterRoom& room_;
  WorkerProfiles& profiles_;
  const ListQueries lists_;
  TaskQueries tasks_;
  DeathNotices death_notices_;
  CatalogWrites catalog_;
  FreshView fresh_;
  AnsweredBatches answered_;
  const ScheduleQueries schedules_;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center

// ManagerParts: constructs the parts of a manager and routes events between them.
//
//   Dispatcher ─► ProduceService ─► ShardLogs ─► CreatedSender ─┐
//              ─► SessionService ─► SessionRelay ───────────────┤
//              ─► QueryService, ActService, EventRelay ─────────┼─► CenterLink ─► center
//              ─► SearchService ─► ShardSearcher, or a peer's ──┤
//              ─► PeerService ─► ShardLogs                      │
//              ─► Copies ─► ShardLogs, and other managers ──────┤
//              ─► TopicService ─► HeldTopics, or a peer's ──────┤
//              ─► BackupService ─► ShardLogs, or a peer's ──────┤
//              ─► StatusService ─► TopicService ────────────────┤
//              ─► UserService, ExchangeService, LinkChecks ─────┤
//   Registrar, CenterDuties, QueueRules, CatalogCopy, and more ─┘
//
//   grants ─► Courier ─► ShardLogs or PeerLinks ─► consumer
#pragma once

#include <functional>

#include "manager/core/result_watch.h"
#include "manager/core/session_relay.h"
#include "manager/service/access/callers.h"
#include "manager/service/access/catalog_copy.h"
#include "manager/service/access/link_checks.h"
#include "manager/service/access/user_service.h"
#include "manager/service/act_service.h"
#include "manager/service/backups/backup_service.h"
#include "manager/service/center/center_duties.h"
#include "manager/service/center/center_link.h"
#include "manager/service/center/created_sender.h"
#include "manager/service/center/registrar.h"
#include "manager/service/consume/courier.h"
#include "manager/service/consume/session_service.h"
#include "manager/service/copies/copies.h"
#include "manager/service/dispatcher.h"
#include "manager/service/event_relay.h"
#include "manager/service/exchange_service.h"
#include "manager/service/forwarding/forwarder.h"
#include "manager/service/manager_options.h"
#include "manager/service/members.h"
#include "manager/service/node_identity.h"
#include "manager/service/peers/peer_links.h"
#include "manager/service/peers/peer_service.h"
#include "manager/service/peers/record_source.h"
#include "manager/service/produce/disk_watch.h"
#include "manager/service/produce/produce_service.h"
#include "manager/service/produce/queue_rules.h"
#include "manager/service/produce/task_copies.h"
#include "manager/service/query_service.h"
#include "manager/service/scheduled_runs.h"
#include "manager/service/search/search_service.h"
#include "manager/service/search/shard_searcher.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"
#include "manager/service/shards/damage_reports.h"
#include "manager/service/shards/garbage_collector.h"
#include "manager/service/shards/live_audit.h"
#include "manager/service/shards/sealed_shards.h"
#include "manager/service/status/status_service.h"
#include "manager/service/topics/topic_service.h"

namespace baton::manager {

struct ManagerParts {
  // Nothing listens or connects until start().
  ManagerParts(ServiceContext& shared, Transport& transport, ShardLogs& shard_logs,
               const ManagerOptions& options, std::function<void(const Status&)> on_failed);
  ManagerParts(const ManagerParts&) = delete;
  ManagerParts& operator=(const ManagerParts&) = delete;

  // Starts listening and connecting to the center. Call once.
  Status start(Transport& transport);
  // Returns the answer of the active shard's role.
  [[nodiscard]] bool may_append() const;
  // Returns true if its copies have kept it from that for some seconds.
  [[nodiscard]] bool refuses_tasks() const;
  void tell_peers();
  // Call a few times a second.
  void review_copies();
  void review_clients();

  ServiceContext& context;
  ShardLogs& logs;
  const std::function<void(const Status&)> fail;
  SessionRelay relay;
  ResultWatch results;
  bool draining = false;
  Members members;
  NodeIdentity identity;
  // Outlives the services, which send through its server. A server makes no callback when destroyed.
  Dispatcher dispatcher;
  CenterLink link;
  Registrar registrar;
  CenterDuties duties;
  CatalogCopy catalog;
  Gate gate;
  Callers callers;
  UserService users;
  ExchangeService exchanges;
  CreatedSender sender;
  SealedShards sealed;
  DamageReports damage;
  QueueRules rules;
  PeerLinks peer_links;
  RecordSource records;
  TaskCopies task_copies;
  DiskWatch disk;
  ProduceService produce;
  LinkChecks links;
  PeerService peers;
  Forwarder forwarder;
  Courier courier;
  SessionService sessions;
  ShardSearcher searcher;
  SearchService searches;
  QueryService queries;
  ActService acts;
  EventRelay events;
  GarbageCollector collector;
  LiveAudit audit;
  Copies shard_copies;
  HeldTopics held_topics;
  TopicRouter topic_router;
  TopicService topics;
  BackupService backups;
  ScheduledRuns scheduled_runs;
  StatusService statuses;

 private:
  Dispatcher::Services services();
  CenterLink::Events link_events();
  Registrar::Events registrar_events();
  CenterDuties::Hooks duties_hooks();
  CreatedSender::Events sender_events();
  LeadContext lead_context();
  Copies::Events copies_events();

  // Returns true if the active shard is a Raft group.
  [[nodiscard]] bool is_replicated() const;
  [[nodiscard]] bool takes_scheduled_runs() const;
  [[nodiscard]] warnings::OwnFacts own_facts() const;
  void on_center_open();
  void on_level();
  void on_center_closed();
  Status on_shard_opened(LogStore& log);
  void on_registered(Incarnation incarnation, Offset created_hi);
  void on_members();
  void on_removed();
  void fill_beat(v1::ChannelBeat& beat);
  void on_catalog_changed();
  // Like may_append(), for a client that will rely on the answer.
  bool offer_shard();
  void stop_appending(const char* why);

  v1::Storage storage_;  // as last measured
  MonoTime measure_at_{};
  MonoTime appended_at_ = context.loop.now();  // when records could last be stored or forwarded
  bool offered_shard_ = false;                 // to a client, since the clients were last sent away
};

}  // namespace baton::manager

// Optional protocol features that either end of a connection can announce in the handshake.
#pragma once

#include <string_view>

namespace baton {

// A manager sends a beat as soon as the center asks (ChannelGrants.ask in proto/center.proto).
inline constexpr std::string_view kBeatsWhenAsked = "beats_when_asked";
// Bearer sessions, and the operation RENEW.
inline constexpr std::string_view kBearerClaims = "bearer_claims";
// Task names and types in the ledger, task lists across queues, and the consumer list.
inline constexpr std::string_view kTaskSearch = "task_search";
// The frames FOLLOW and EVENTS (proto/events.proto).
inline constexpr std::string_view kEventFeed = "events";
// Agents, labels, strategies, migrations and logs.
inline constexpr std::string_view kAgents = "agents";
// The daemon follows the cluster's feature level, and knows the query center_finalize.
inline constexpr std::string_view kFeatureLevels = "feature_levels";
// The manager passes on the stamp of a change, and the revision of a refusal (wire_changes.h).
inline constexpr std::string_view kChangeOrder = "change_order";
// Failure counts, the past, RUN_NOW, lists by consumer and priority, and events backwards or by stream.
inline constexpr std::string_view kInsight = "insight";
// The queries center_list and center_change.
inline constexpr std::string_view kCenters = "centers";
// The queries shard_list, center_set and shard_recover. A manager can hold copies of shards.
inline constexpr std::string_view kCopies = "copies";
// The queries who_am_i, user_list and user_change.
inline constexpr std::string_view kUsers = "users";
// The frames TOPIC_REQUEST and TOPIC_ANSWER (proto/topics.proto). A center knows marks.
inline constexpr std::string_view kTopicFrames = "topics";
// The option `headers` of a task.
inline constexpr std::string_view kTaskHeaders = "headers";
// The query exchange_list.
inline constexpr std::string_view kExchangeLists = "exchanges";
// The queries exchange_change and exchange_import.
inline constexpr std::string_view kExchangeChanges = "exchange_changes";
// The option `soft_total_timeout` of a task.
inline constexpr std::string_view kSoftTimeouts = "soft_timeouts";
// The operation POSTPONE, and a backoff among the options of a task.
inline constexpr std::string_view kPostponing = "postponing";
// The queries key_find and claim_check.
inline constexpr std::string_view kLookups = "lookups";
// SUSPEND, steps, signals, the options `latest` and `awaited`, and rates with a period or by key.
inline constexpr std::string_view kWorkflows = "workflows";
// The queries schedule_list and schedule_change.
inline constexpr std::string_view kSchedules = "schedules";
// The query manager_drain, and the setting repair_after.
inline constexpr std::string_view kMoves = "moves";
// The frames BACKUP_REQUEST and BACKUP_ANSWER (proto/backup.proto).
inline constexpr std::string_view kBackups = "backups";
// The option `tombstone` of a task.
inline constexpr std::string_view kTombstones = "tombstones";
// The queue setting `keep_unfinished_keys`.
inline constexpr std::string_view kUnfinishedKeys = "unfinished_keys";
// The settings `finished_max` and `discard_dead_after`, and a `keep_count` above a million.
inline constexpr std::string_view kRetention = "retention";
// The option `uid` of a task.
inline constexpr std::string_view kUids = "uids";
// The query death_notice_take.
inline constexpr std::string_view kDeathNotices = "death_notices";
// Messages, requests to cancel, checkpoints in pieces, the query task_workflow and the option `over_limit`.
inline constexpr std::string_view kMessages = "messages";
// The queries type_list, worker_announce and status_show, lists by payload or id, the frame PEER_SEARCH and the
// setting `keep_payload_bytes`.
inline constexpr std::string_view kApplications = "applications";
// The sender can read runs of deliveries, grants, acks, outcomes and payloads (wire_runs.h).
inline constexpr std::string_view kRuns = "runs";

}  // namespace baton

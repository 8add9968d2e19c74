// What needs which feature level, and which feature of a daemon: the one list for client, manager
// and center. The functions on messages are templates so that this layer does not depend on protobuf.
#pragma once

#include <algorithm>
#include <array>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/features.h"
#include "common/base/ledger_enums.h"
#include "common/base/options/setting_rows.h"
#include "common/base/options/task_option_table.h"
#include "common/base/protocol_enums.h"
#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/wire/wire_options.h"
#include "common/compat/feature_level.h"

namespace baton {

// What a part of a request needs beyond 0.1.0.
struct Need {
  std::string_view what{};                // For messages. Empty if nothing is needed.
  FeatureLevel level = FeatureLevel::k1;  // Of the cluster.
  std::string_view feature{};  // A daemon that does not announce it would ignore that part.

  explicit operator bool() const { return !what.empty(); }
  [[nodiscard]] bool is_met_at(FeatureLevel reached) const { return reached >= level; }
};

constexpr Need need_since(const Since& since) {
  return {since.what, FeatureLevel{since.level}, since.feature};
}

namespace needs {

using enum FeatureLevel;

// clang-format off
inline constexpr Need kNothing{};
inline constexpr Need kFinalize        {"feature levels",                        k1, kFeatureLevels};
inline constexpr Need kSearch          {"this list",                             k1, kTaskSearch};
inline constexpr Need kAgentList       {"lists of agents",                       k1, kAgents};
inline constexpr Need kLogs            {"logs",                                  k1, kAgents};
inline constexpr Need kEvents          {"the event feed",                        k1, kEventFeed};
inline constexpr Need kAgentEvents     {"heartbeats and logs in the event feed", k1, kAgents};
inline constexpr Need kPast            {"figures of the past",                   k1, kInsight};
inline constexpr Need kFinerLists      {"lists by consumer, priority or retry",  k1, kInsight};
inline constexpr Need kFinerEvents     {"events backwards or by stream",         k1, kInsight};
inline constexpr Need kCenterList      {"several centers",                       k1, kCenters};
inline constexpr Need kShardList       {"lists of shards",                       k1, kCopies};
inline constexpr Need kUserList        {"users",                                 k1, kUsers};
inline constexpr Need kExchangeList    {"lists of exchanges",                    k1, kExchangeLists};
inline constexpr Need kExchangeChange  {"changes of exchanges",                  k1, kExchangeChanges};
inline constexpr Need kKeyFind         {"finding a task by its key",             k1, kLookups};
inline constexpr Need kClaimCheck      {"checks of claims",                      k1, kLookups};

inline constexpr Need kScheduleList    {"schedules",                             k1, kSchedules};
inline constexpr Need kCheckpointRead  {"reading a checkpoint",                  k1, kWorkflows};
inline constexpr Need kPayloadSearch   {"lists by payload or by id",             k1, kApplications};
inline constexpr Need kTypeList        {"lists of types",                        k1, kApplications};
inline constexpr Need kWorkerProfiles  {"profiles of workers",                   k1, kApplications};
inline constexpr Need kStatusReport    {"reports of the status",                 k1, kApplications};
inline constexpr Need kRealDelays      {"delays that ignore wall clocks",        k5};
inline constexpr Need kQueueRemoval    {"removing queues",                       k5};
inline constexpr Need kDiscardAny      {"discarding quarantined tasks",          k5};
inline constexpr Need kBearers         {"bearer claims",                         k5, kBearerClaims};
inline constexpr Need kRenew           {"RENEW",                                 k5, kBearerClaims};
inline constexpr Need kStartReports    {"start reports",                         k5, kBearerClaims};
inline constexpr Need kAgentSessions   {"agents",                                k5, kAgents};
inline constexpr Need kHandOver        {"HAND_OVER",                             k5, kAgents};
inline constexpr Need kOutput          {"OUTPUT",                                k5, kAgents};
inline constexpr Need kMigrations      {"migrations",                            k5, kAgents};
inline constexpr Need kListsByType     {"lists by type",                         k5, kTaskSearch};
inline constexpr Need kFilteredEvents  {"events by queue or type",               k5, kEventFeed};

inline constexpr Need kRestore         {"--restored",                            k6};
inline constexpr Need kTimeOut         {"TIME_OUT",                              k6};
inline constexpr Need kRunNow          {"running a delayed task now",            k6, kInsight};
inline constexpr Need kMoreCenters     {"several centers",                       k6, kCenters};
inline constexpr Need kMoreCopies      {"copies of payloads",                    k6, kCopies};
inline constexpr Need kCatalog         {"users",                                 k6, kUsers};
inline constexpr Need kTopics          {"topics",                                k6, kTopicFrames};

inline constexpr Need kMetricsRight    {"the right metrics",                     k7};
inline constexpr Need kExchangeImport  {"imports",                               k7, kExchangeChanges};
inline constexpr Need kLargeHeaders    {"headers above 16 KiB",                  k7, kTaskHeaders};
inline constexpr Need kPostpone        {"postponing a task",                     k7, kPostponing};
inline constexpr Need kSuspend         {"suspending a task",                     k7, kWorkflows};
inline constexpr Need kSteps           {"steps and numbered saves",              k7, kWorkflows};
inline constexpr Need kSignals         {"signals",                               k7, kWorkflows};
inline constexpr Need kRates           {"rates with a period or by key",         k7, kWorkflows};
inline constexpr Need kScheduleChange  {"schedules",                             k7, kSchedules};
inline constexpr Need kDrain           {"draining a manager",                    k7, kMoves};
inline constexpr Need kRepair          {"the setting repair_after",              k7, kMoves};
inline constexpr Need kBackup          {"backups",                               k7, kBackups};

inline constexpr Need kExtendedCron    {"cron with 0/15, ?, L, W or #",          k8};
inline constexpr Need kForcedRedrive   {"forcing a redrive",                     k8};
inline constexpr Need kFinishedMax     {"the setting finished_max",              k8, kRetention};
inline constexpr Need kLargeKeepCount  {"a keep_count above 1000000",            k8, kRetention};
inline constexpr Need kDeathNotice     {"notices of dead tasks",                 k8, kDeathNotices};
inline constexpr Need kMessage         {"messages",                              k8, kMessages};
inline constexpr Need kCancelRequest   {"requests to cancel",                    k8, kMessages};
inline constexpr Need kWorkflow        {"app.workflow",                          k8, kMessages};

inline constexpr Need kVoidCredit      {"taking back grants",                    k8};
// clang-format on

// The need of each task option, in the order of kTaskOptions.
inline constexpr auto kOfTaskOption = [] {
  std::array<Need, kTaskOptions.size()> all;
  std::ranges::transform(kTaskOptions, all.begin(), need_since, &TaskOption::since);
  return all;
}();
inline constexpr Need kTitles = need_since(task_option_table::kSinceTitles);
inline constexpr Need kHeaders = need_since(task_option_table::kSinceHeaders);

// Every feature that the list above names.
inline constexpr std::array kFeatures{
    kFeatureLevels,   kTaskSearch,   kAgents,      kEventFeed,      kBearerClaims, kInsight,
    kCenters,         kCopies,       kUsers,       kTopicFrames,    kTaskHeaders,  kExchangeLists,
    kExchangeChanges, kSoftTimeouts, kPostponing,  kLookups,        kWorkflows,    kSchedules,
    kMoves,           kBackups,      kTombstones,  kUnfinishedKeys, kRetention,    kUids,
    kDeathNotices,    kMessages,     kApplications};

}  // namespace needs

// Returns unsupported_version, with advice for the operator, if `level` is too low.
inline Status check_level(FeatureLevel level, const Need& need) {
  if (need.is_met_at(level)) return {};
  return {ErrorCode::kUnsupportedVersion, "the cluster's feature level " +
                                              std::to_string(level_number(level)) +
                                              " is too low for " + std::string(need.what) +
                                              ": finish the upgrade with `baton center finalize`"};
}

// The features that the other end of a connection announced in the handshake.
class PeerFeatures {
 public:
  PeerFeatures() = default;
  template <class Hello>
  explicit PeerFeatures(const Hello& hello)
      : names_(hello.feature().begin(), hello.feature().end()) {}

  [[nodiscard]] bool has(std::string_view feature) const { return names_.contains(feature); }
  [[nodiscard]] bool meet(const Need& need) const {
    return need.feature.empty() || has(need.feature);
  }
  // Returns true if no need can fail, which saves a look at each request.
  [[nodiscard]] bool meet_all() const {
    return std::ranges::all_of(needs::kFeatures, [this](auto feature) { return has(feature); });
  }

 private:
  std::set<std::string, std::less<>> names_;
};

// ---- The need of each kind of request. Where several apply, the one that implies the others. ----

// A newer option has a higher tag, so the last need implies the others.
inline const Need& need_of(const TaskOptions& options) {
  const Need* newest = &needs::kNothing;
  for_each_set_option(options, [&newest](const TaskOption& option, const auto&) {
    const Need& need =
        needs::kOfTaskOption[static_cast<std::size_t>(&option - kTaskOptions.data())];
    if (need) newest = &need;
  });
  const bool has_large_headers = options.headers.size() > kHeadersBytesMaxAtLevel6;
  return has_large_headers && newest->level < needs::kLargeHeaders.level ? needs::kLargeHeaders
                                                                         : *newest;
}

inline const Need& need_of(OperationKind kind) {
  if (kind == OperationKind::kRenew) return needs::kRenew;
  if (kind == OperationKind::kHandOver) return needs::kHandOver;
  if (kind == OperationKind::kPostpone) return needs::kPostpone;
  if (kind == OperationKind::kSuspend) return needs::kSuspend;
  if (kind == OperationKind::kTimeOut) return needs::kTimeOut;
  return kind == OperationKind::kOutput ? needs::kOutput : needs::kNothing;
}

// Takes a v1::Operation or a v1::LedgerOperation.
template <class Message>
const Need& need_of_operation(const Message& operation) {
  if (operation.has_workflow()) return needs::kWorkflow;
  const auto kind = enum_from_wire<OperationKind>(operation.kind());
  const bool is_new_save =
      kind == OperationKind::kSave && (operation.step() || operation.save_number() != 0);
  return is_new_save ? needs::kSteps : need_of(kind);
}

inline const Need& need_of(TaskAction action) {
  if (action == TaskAction::kSignal) return needs::kSignals;
  if (action == TaskAction::kForceRedrive) return needs::kForcedRedrive;
  if (action == TaskAction::kMessage) return needs::kMessage;
  if (action == TaskAction::kRequestCancel) return needs::kCancelRequest;
  if (action == TaskAction::kRunNow) return needs::kRunNow;
  return is_migration(action) ? needs::kMigrations : needs::kNothing;
}

template <class Attach>
const Need& need_of_attach(const Attach& attach) {
  if (attach.has_agent()) return needs::kAgentSessions;
  return attach.bearer() ? needs::kBearers : needs::kNothing;
}

// Returns the highest need that the table of queue settings gives for `change`, leaving out rates.
inline const Need& need_of_rows(const QueueChange& change) {
#define BATON_NEED(name, Type, default_value, values, first, help) \
  Need{"the setting " #name, FeatureLevel{(first).level}, (first).feature},
  static constexpr Need kNeeds[] = {BATON_QUEUE_SETTINGS(BATON_NEED, BATON_SKIP_ROW)};
#undef BATON_NEED
  const auto rank = [](const Need& need) { return std::pair(need.level, !need.feature.empty()); };
  const Need* highest = &needs::kNothing;
  for (std::size_t i = 0; i < std::size(kNeeds); ++i) {
    const SettingRow& row = setting_rows()[i];
    // Released programs write back all the settings that they have read, whatever the level is.
    const bool is_implied =
        kNeeds[i].level >= FeatureLevel::k8 && row.get(change) == row.default_value;
    if (row.rate.empty() && row.get(change) && !is_implied && rank(kNeeds[i]) > rank(*highest))
      highest = &kNeeds[i];
  }
  return *highest;
}

template <class Settings>
const Need& need_of_settings(const Settings& settings) {
  const auto change = from_wire<QueueChange>(settings);
  const Need& need = need_of_rows(change);
  // An older daemon needs a rate per second as max_rate, and can then ignore the count.
  const bool has_exact_rate = settings.max_rate_per_fair_key() != 0 ||
                              millis_from_wire(settings.max_rate_period_ms()) > kRatePeriodMin ||
                              (settings.has_max_rate_count() && !settings.has_max_rate());
  return has_exact_rate && need.level <= needs::kRates.level ? needs::kRates : need;
}

template <class List>
const Need& need_of_task_list(const List& list) {
  if (list.where_size() > 0 || list.task_size() > 0) return needs::kPayloadSearch;
  if (!list.consumer().empty() || list.priority() != 0 || list.retrying())
    return needs::kFinerLists;
  if (!list.type().empty()) return needs::kListsByType;
  const bool searches = list.newest_first() || list.states_size() > 0 || !list.name_has().empty() ||
                        list.created_after_wall_ms() != 0 || list.parent() != 0 ||
                        list.has_started();
  return searches ? needs::kSearch : needs::kNothing;
}

template <class Query>
const Need& need_of_query(const Query& query) {
  if (query.has_task_list()) return need_of_task_list(query.task_list());
  // Not a need of the command, because older entries may have such a count, which the ledger refused.
  if (query.queue_set().settings().keep_count() > kFinishedMaxDefault)
    return needs::kLargeKeepCount;
  if (query.has_queue_set()) return need_of_settings(query.queue_set().settings());
  if (query.has_queue_remove()) return needs::kQueueRemoval;
  if (query.has_agent_set()) return needs::kAgentSessions;
  if (query.has_past_show()) return needs::kPast;
  if (query.has_type_list()) return needs::kTypeList;
  if (query.has_worker_announce()) return needs::kWorkerProfiles;
  if (query.has_status_show()) return needs::kStatusReport;
  if (!query.center_change().address().empty()) return needs::kMoreCenters;
  if (query.has_center_list() || query.has_center_change()) return needs::kCenterList;
  if (query.has_manager_drain()) return needs::kDrain;
  if (query.center_set().has_finished_max()) return needs::kFinishedMax;
  if (query.center_set().has_repair_after_ms()) return needs::kRepair;
  if (query.has_center_set()) return needs::kMoreCopies;
  if (query.has_shard_list() || query.has_shard_recover()) return needs::kShardList;
  if (query.has_user_change()) return needs::kCatalog;
  if (query.has_user_list() || query.has_who_am_i()) return needs::kUserList;
  if (query.has_exchange_list()) return needs::kExchangeList;
  if (query.has_exchange_import()) return needs::kExchangeImport;
  if (query.has_exchange_change()) return needs::kExchangeChange;
  if (query.has_schedule_list()) return needs::kScheduleList;
  if (query.has_schedule_change()) return needs::kScheduleChange;
  if (query.has_key_find()) return needs::kKeyFind;
  if (query.has_claim_check()) return needs::kClaimCheck;
  if (query.has_death_notice_take()) return needs::kDeathNotice;
  if (query.has_task_workflow() || query.task_checkpoint().offset() != 0 ||
      query.task_checkpoint().token() != 0)
    return needs::kWorkflow;
  if (query.has_task_checkpoint()) return needs::kCheckpointRead;
  if (query.has_task_log()) return needs::kLogs;
  if (query.has_consumer_list())
    return query.consumer_list().agents_only() ? needs::kAgentList : needs::kSearch;
  return query.has_center_finalize() ? needs::kFinalize : needs::kNothing;
}

template <class Follow>
const Need& need_of_follow(const Follow& follow) {
  if (follow.last() != 0 || follow.stream() != 0) return needs::kFinerEvents;
  if (!follow.queue().empty() || !follow.type().empty()) return needs::kFilteredEvents;
  return follow.heartbeats() || follow.output() ? needs::kAgentEvents : needs::kEvents;
}

// Reports of new tasks need nothing, because confirmed tasks cannot be refused. Managers check the
// options before they store a task.
template <class Command>
const Need& need_of_command(const Command& command) {
  if (command.has_attach()) return need_of_attach(command.attach());
  if (command.has_set_queue()) return need_of_settings(command.set_queue().settings());
  if (command.has_remove_queue()) return needs::kQueueRemoval;
  if (command.has_set_manager()) return needs::kDrain;
  if (command.has_restore_backup()) return needs::kBackup;
  if (command.has_void_credit()) return needs::kVoidCredit;
  if (command.has_end_death_notice()) return needs::kDeathNotice;
  if (command.set_replicas().has_finished_max()) return needs::kFinishedMax;
  if (command.set_replicas().has_repair_after_ms()) return needs::kRepair;
  if (command.has_lead() || command.register_().keeps_copies() || command.has_place_copy() ||
      command.has_set_replicas() || command.has_recover_shard())
    return needs::kMoreCopies;
  if (command.has_write_catalog()) return needs::kCatalog;
  if (command.has_move_position()) return needs::kTopics;
  if (command.has_set_agent()) return needs::kAgentSessions;
  if (command.has_act_on()) return need_of(enum_from_wire<TaskAction>(command.act_on().action()));
  const Need* highest = &needs::kNothing;
  for (const auto& operation : command.operations().operation()) {
    const Need& need = need_of_operation(operation);
    if (need.level > highest->level) highest = &need;
  }
  return *highest;
}

}  // namespace baton

#include "client/admin/admin_answers.h"

#include <array>

#include "common/base/wire/wire_ledger.h"
#include "common/base/wire/wire_lists.h"
#include "common/base/wire/wire_options.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::client {
namespace {

constexpr std::array<std::string_view, 24> kExplainNames = {
    "none",        "finished", "running",         "delayed",        "backoff",     "paused",
    "no_consumer", "turn",     "in_flight_limit", "fair_key_limit", "rate_limit",  "order_key",
    "after",       "children", "decision",        "dead",           "quarantined", "manager_away",
    "barred",      "pending",  "purging",         "deadlock",       "no_agent",    "signal"};

CenterRole read_role(v1::CenterRole role) {
  return v1::CenterRole_IsValid(role) ? static_cast<CenterRole>(role) : CenterRole::kStandby;
}

CenterState read_state(v1::CenterState state) {
  return v1::CenterState_IsValid(state) ? static_cast<CenterState>(state) : CenterState::kDown;
}

Health read_health(const v1::Health& from) {
  return {
      from.disk_full(), from.disk_slow(), {from.cannot_reach().begin(), from.cannot_reach().end()}};
}

ManagerInfo read_manager(const v1::ManagerInfo& from) {
  ManagerInfo info;
  info.name = from.name();
  info.address = from.address();
  info.page = from.page();
  info.tls = from.protection().tls();
  info.tls_optional = from.protection().tls_optional();
  info.auth = from.protection().auth();
  info.up = from.up();
  info.health = read_health(from.health());
  if (v1::DrainState_IsValid(from.drain())) info.drain = static_cast<DrainState>(from.drain());
  info.zone = from.zone();
  info.bytes = from.bytes();
  info.room_bytes = from.room_bytes();
  info.since = WallTime{from.since_wall_ms()};
  for (const std::uint32_t shard : from.shard()) info.shards.emplace_back(shard);
  for (const std::uint32_t shard : from.copy()) info.copies.emplace_back(shard);
  if (info.copies.empty()) info.copies = info.shards;  // An older center knows only one copy.
  info.waiting = from.waiting();
  info.lag = from.lag();
  info.sessions = from.sessions();
  info.sealed = from.sealed();
  info.store = StoreId(from_wire(from.store()));
  info.incarnation = Incarnation(from.incarnation());
  info.clock_off = Millis(from.clock_off_ms());
  return info;
}

HistoryEvent read_history_event(const v1::HistoryEvent& from) {
  HistoryEvent event;
  event.index = from.index();
  event.term = from.term();
  event.time = WallTime{from.wall_ms()};
  event.lease_time = Millis(from.lease_time_ms());
  event.from = task_state_from_wire(from.from());
  event.to = task_state_from_wire(from.to());
  event.cause = from.cause();
  event.token = Token(from.token());
  event.attempt = from.attempt();
  event.uncertain = from.uncertain();
  event.result_bytes = from.result_bytes();
  event.result_cut = from.result_cut();
  event.writer_killed = from.writer_killed();
  event.agent_lost = from.agent_lost();
  event.user = from.user();
  event.manager = from.manager();
  event.consumer = from.consumer();
  event.session = SessionId(from_wire(from.session()));
  event.reason = from.reason();
  event.from_checkpoint = from.from_checkpoint();
  return event;
}

}  // namespace

std::string_view to_string(ExplainCode code) {
  return kExplainNames[static_cast<std::size_t>(code)];
}

TaskInfo read_task(const v1::Answer& answer) { return from_wire<TaskInfo>(answer.task()); }

Past read_past(const v1::Answer& answer) { return past_from_wire(answer.past()); }

Explanation read_explanation(const v1::Answer& answer) {
  const v1::Explanation& from = answer.explanation();
  Explanation explanation;
  explanation.task = from_wire<TaskInfo>(from.task());
  explanation.sentence = from.sentence();
  const auto code = static_cast<std::size_t>(from.because());
  if (code < kExplainNames.size()) explanation.because = static_cast<ExplainCode>(code);
  explanation.other = TaskId(from.other());
  return explanation;
}

QueueDetail read_queue_detail(const v1::Answer& answer) {
  const v1::QueueDetail& from = answer.queue();
  QueueDetail detail;
  detail.info = from_wire<QueueInfo>(from.info());
  detail.settings = changed(QueueSettings(), from_wire<QueueChange>(from.settings()));
  detail.keys = from.keys();
  detail.order_keys = from.order_keys();
  detail.fair_keys = from.fair_keys();
  detail.finished_kept = from.finished_kept();
  detail.finished_kept_bytes = from.finished_kept_bytes();
  detail.ready_bytes = from.ready_bytes();
  return detail;
}

CenterInfo read_center(const v1::Answer& answer) {
  const v1::CenterInfo& from = answer.center();
  CenterInfo info;
  info.address = from.address();
  info.version = from.version();
  info.cluster = ClusterId(from_wire(from.cluster()));
  info.generation = Generation(from.generation());
  info.index = from.index();
  info.term = from.term();
  info.leader = from.leader();
  info.lease_time = Millis(from.lease_time_ms());
  info.tasks_waiting = from.tasks_waiting();
  info.tasks_claimed = from.tasks_claimed();
  info.sessions = from.sessions();
  info.memory_bytes = from.memory_bytes();
  info.snapshot_index = from.snapshot_index();
  info.state_hash = from.state_hash();
  info.grants = from.grants();
  info.completions = from.completions();
  info.superseded = from.superseded();
  info.up_since = WallTime{from.up_since_wall_ms()};
  info.audit_violations = from.audit_violations();
  info.clock_off = Millis(from.clock_off_ms());
  info.tasks_held = from.tasks_held();
  info.tasks_blocked = from.tasks_blocked();
  info.tasks_dead = from.tasks_dead();
  info.feature_level = from.feature_level();
  info.feature_level_max = from.feature_level_max();
  info.name = from.name();
  info.voters = from.voters();
  info.tolerates = from.tolerates();
  info.replicas = from.replicas();
  info.shards_degraded = from.shards_degraded();
  info.shards_unavailable = from.shards_unavailable();
  info.repair_after = Millis(from.repair_after_ms());
  info.last_backup = WallTime{from.last_backup_wall_ms()};
  info.last_backup_bytes = from.last_backup_bytes();
  info.backup_running = from.backup_running();
  info.missing_copies = from.missing_copies();
  info.missing_centers = from.missing_centers();
  info.restore_hold = from.restore_hold();
  info.finished_max = from.finished_max();
  info.finished_kept = from.finished_kept();
  info.memory_used_bytes = from.memory().used_bytes();
  info.memory_max_bytes = from.memory().max_bytes();
  info.memory_refusing = from.memory().state() >= v1::MEMORY_REFUSING;
  info.memory_warning = from.memory().explanation();
  return info;
}

AuditInfo read_audit(const v1::Answer& answer) {
  const v1::AuditInfo& from = answer.audit();
  AuditInfo info;
  info.violations = from.violations();
  info.first_violation = from.first_violation();
  info.checked_from = from.checked_from();
  info.checked_entries = from.checked_entries();
  info.memory_bytes = from.memory_bytes();
  info.archive_first = from.archive_first();
  info.archive_last = from.archive_last();
  info.archive_bytes = from.archive_bytes();
  info.archive_segments = from.archive_segments();
  info.indexes_waiting = from.indexes_waiting();
  info.replayable = from.replayable();
  return info;
}

ShardInfo read_shard(const v1::ShardInfo& from) {
  ShardInfo info;
  info.shard = ShardId(from.shard());
  info.owner = from.owner();
  info.leader = from.leader();
  info.term = from.term();
  if (v1::ShardState_IsValid(from.state())) info.state = static_cast<ShardState>(from.state());
  info.tasks = from.tasks();
  info.sealed = from.sealed();
  info.topic = from.topic();
  info.bytes = from.bytes();
  info.shares_zone = from.shares_zone();
  info.moving_from = from.moving_from();
  info.moving_to = from.moving_to();
  for (const v1::CopyInfo& copy : from.copy()) {
    info.copies.push_back({copy.manager(), read_role(copy.role()), read_state(copy.state()),
                           copy.lag(), read_health(copy.health()), copy.zone(), copy.bytes()});
  }
  return info;
}

ShardRecovery read_recovery(const v1::Answer& answer) {
  const v1::ShardRecovery& from = answer.recovery();
  return {ShardId(from.shard()),
          from.manager(),
          Offset(from.end()),
          from.missing(),
          {from.trust_tail().begin(), from.trust_tail().end()},
          WallTime{from.end_wall_ms()}};
}

Result<RemovalLoss> read_removal_loss(const v1::Answer& answer) {
  if (!answer.managers().has_loss())
    return Status(ErrorCode::kUnsupportedVersion, "the center is too old to foresee a removal");
  const v1::RemovalLoss& from = answer.managers().loss();
  RemovalLoss loss;
  for (const std::uint32_t shard : from.shard()) loss.shards.emplace_back(shard);
  loss.unfinished = from.unfinished();
  loss.dead = from.dead();
  loss.finished = from.finished();
  loss.results = from.results();
  loss.checkpoints = from.checkpoints();
  loss.incomplete = from.incomplete();
  loss.topics.assign(from.topic().begin(), from.topic().end());
  for (const std::uint32_t shard : from.unsure_shard()) loss.unsure_shards.emplace_back(shard);
  return loss;
}

TaskResult read_task_result(const v1::Answer& answer, std::string_view payload) {
  const v1::ResultInfo& from = answer.result();
  return {TaskId(from.task()), Token(from.token()), std::string(payload), from.content_type(),
          from.cut()};
}

TaskPage read_task_page(const v1::Answer& answer) {
  const v1::TaskPage& page = answer.tasks();
  TaskPage read{from_wire<std::vector<TaskInfo>>(page.task()), page.next(), answer.index()};
  if (page.has_search()) read.search = from_wire<SearchProgress>(page.search());
  return read;
}

QueuePage read_queue_page(const v1::Answer& answer) {
  const v1::QueuePage& page = answer.queues();
  return {from_wire<std::vector<QueueInfo>>(page.queue()), page.next(), answer.index()};
}

ConsumerPage read_consumer_page(const v1::Answer& answer) {
  const v1::ConsumerPage& page = answer.consumers();
  return {from_wire<std::vector<ConsumerInfo>>(page.consumer()), page.next()};
}

std::vector<ManagerInfo> read_managers(const v1::Answer& answer) {
  std::vector<ManagerInfo> managers;
  for (const v1::ManagerInfo& from : answer.managers().manager()) {
    managers.push_back(read_manager(from));
  }
  return managers;
}

Centers read_centers(const v1::Answer& answer) {
  Centers centers;
  for (const v1::CenterMember& from : answer.centers().center()) {
    centers.push_back({from.name(), from.id(), from.address(), read_role(from.role()),
                       read_state(from.state()), from.index(), from.lag(), from.verified_index(),
                       from.version(), from.feature_level_max(), read_health(from.health())});
  }
  return centers;
}

HistoryPage read_history_page(const v1::Answer& answer) {
  HistoryPage page;
  for (const v1::HistoryEvent& event : answer.history().event()) {
    page.events.push_back(read_history_event(event));
  }
  page.next = answer.history().next();
  page.kept_from = answer.history().kept_from();
  return page;
}

std::vector<ActOutcome> read_act_outcomes(const std::vector<TaskId>& tasks,
                                          const std::vector<v1::ActedRun>& runs) {
  std::vector<ActOutcome> outcomes;
  outcomes.reserve(runs.size());
  for (std::size_t i = 0; i < runs.size(); ++i) {
    outcomes.push_back({tasks[i], status_from_wire(runs[i]), task_state_from_wire(runs[i].state()),
                        runs[i].ignored()});
  }
  return outcomes;
}

}  // namespace baton::client

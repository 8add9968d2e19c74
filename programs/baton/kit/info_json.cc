#include "programs/baton/kit/info_json.h"

#include <array>
#include <cstdio>

#include "client/admin/migration.h"
#include "common/base/text/time_text.h"

namespace baton::commands {
namespace {

std::string hex(std::uint64_t value) {
  std::array<char, 17> text{};
  std::snprintf(text.data(), text.size(), "%016llx", static_cast<unsigned long long>(value));
  return text.data();
}

void put_task(Json& object, const char* key, TaskId task) {
  if (task) object[key] = to_string(task);
}
template <class T>
void put_if(Json& object, const char* key, const T& value) {
  if (value != T()) object[key] = value;
}

// Returns what a suspended task waits for.
std::string wait_text(const client::TaskInfo& task) {
  if (task.waits_for_children) return "children";
  if (task.checkpoint_pieces > 0 && task.waits_for_signal.empty()) return "step";
  return task.waits_for_signal.empty() ? "time" : "signal";
}

void put_more(Json& json, const client::TaskInfo& task) {
  if (task.not_before.ms != 0) json["not_before"] = time_or_null(task.not_before);
  if (task.expires_in > Millis(0)) json["expires_in_ms"] = task.expires_in.count();
  put_if(json, "payload_bytes", task.payload_bytes);
  put_if(json, "uncertain", task.uncertain);
  put_if(json, "percent", task.percent);
  put_if(json, "progress", task.progress);
  put_if(json, "checkpoint_bytes", task.checkpoint_bytes);
  put_if(json, "order_key", task.order_key);
  put_if(json, "fair_key", task.fair_key);
  put_task(json, "parent", task.parent);
  put_if(json, "children_open", task.children_open);
  put_if(json, "children_failed", task.children_failed);
  put_if(json, "blocked_on", task.blocked_on);
  put_task(json, "retry_of", task.retry_of);
  put_if(json, "type", task.type);
  put_if(json, "name", task.name);
  if (task.is_tombstone()) json["tombstone"] = true;
  put_if(json, "labels", task.labels);
  put_if(json, "started", task.started);
  put_if(json, "status", std::string(client::migration_status(task)));
  put_if(json, "migrating_to", task.migrating_to);
  put_if(json, "time_limit_ms", task.time_limit.count());
  put_if(json, "result_cut", task.result_cut);
  put_if(json, "writer_killed", task.writer_killed);
  put_if(json, "retrying", task.retrying);
  if (task.duration) json["duration_ms"] = task.duration->count();
  put_if(json, "has_steps", task.has_steps);
  if (task.suspended) json["waits_for"] = wait_text(task);
  put_if(json, "waits_for_signal", task.waits_for_signal);
  put_if(json, "waits_at", task.waits_at);
  put_if(json, "cancel_requested", task.cancel_requested);
  put_if(json, "unread_messages", task.unread_messages);
  put_signals(json, task.signals);
  put_task(json, "replaced_by", task.replaced_by);
  put_task(json, "newer_task", task.newer_task);
  put_if(json, "overtaken", task.overtaken);
}

}  // namespace

Json time_or_null(WallTime time) { return time.ms == 0 ? Json() : Json(rfc3339(time.ms)); }

Json text_or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

Json to_json(const client::TaskInfo& task) {
  const bool claimed = task.state == client::TaskState::kClaimed;
  Json json{{"id", to_string(task.task)},
            {"queue", task.queue.empty() ? Json() : Json(task.queue)},
            {"state", std::string(client::to_string(task.state))},
            {"attempt", task.attempt},
            {"failures", task.failures},
            {"expiries", task.expiries},
            {"priority", task.priority},
            {"token", task.token ? Json(std::to_string(task.token.value())) : Json()},
            {"created", time_or_null(task.created)},
            {"manager", task.manager.empty() ? Json() : Json(task.manager)},
            {"has_result", task.has_result},
            {"result_bytes", task.result_bytes}};
  if (claimed) {
    json["session"] = to_string(task.session);
    json["consumer"] = task.consumer;
    json["lease_left_ms"] = task.lease_left.count();
  }
  if (task.state == client::TaskState::kDelayed) json["ready_in_ms"] = task.ready_in.count();
  if (!task.reason.empty()) json["reason"] = task.reason;
  put_more(json, task);
  return json;
}

void put_signals(Json& object, const std::vector<Signal>& signals) {
  for (const Signal& signal : signals)
    object["signals"][signal.name] = Json::parse(std::string_view(signal.value), nullptr, false);
}

void put_result(Json& object, const client::TaskResult& result) {
  put_bytes(object, "result", result.result);
  if (!result.content_type.empty()) object["content_type"] = result.content_type;
}

Json to_json(const client::Explanation& explanation) {
  Json json{{"id", to_string(explanation.task.task)},
            {"state", std::string(client::to_string(explanation.task.state))},
            {"because", std::string(client::to_string(explanation.because))},
            {"sentence", explanation.sentence}};
  put_task(json, "other", explanation.other);
  return json;
}

Json to_json(const client::QueueInfo& queue) {
  Json json{{"name", queue.name},       {"ready", queue.ready},
            {"delayed", queue.delayed}, {"claimed", queue.claimed},
            {"dead", queue.dead},       {"quarantined", queue.quarantined},
            {"done", queue.done},       {"created", queue.created},
            {"waiting", queue.waiting}, {"held", queue.held},
            {"blocked", queue.blocked}, {"cancelled", queue.cancelled},
            {"bytes", queue.bytes},     {"paused", queue.paused},
            {"acked", queue.acked},     {"keys_reach_back_ms", queue.key_window.count()}};
  if (queue.results_limit != client::ResultsLimit::kUnknown) {
    json["results_reach_back_ms"] = queue.results_reach.count();
    json["results_limited_by"] = to_string(queue.results_limit);
  }
  json["retrying"] = queue.retrying;
  json["failed_attempts"] = queue.failed_attempts;
  json["timed_out_attempts"] = queue.timed_out_attempts;
  json["failures_in_a_row"] = queue.failures_in_a_row;
  json["suspended"] = queue.suspended;
  if (queue.has_failure()) {
    json["last_failure"] = queue.last_failure;
    json["last_failure_age_ms"] = queue.last_failure_age.count();
  }
  if (queue.flow != client::QueueFlow::kFlowing) {
    json["flow"] = to_string(queue.flow);
    json["stalled_ms"] = queue.stalled_for.count();
    put_if(json, "stalled_reason", queue.stalled_reason);
  }
  return json;
}

Json to_json(const client::QueueDetail& queue) {
  Json json = to_json(queue.info);
  json["keys"] = queue.keys;
  json["order_keys"] = queue.order_keys;
  json["fair_keys"] = queue.fair_keys;
  json["finished_kept"] = queue.finished_kept;
  json["finished_kept_bytes"] = queue.finished_kept_bytes;
  return json;
}

Json to_json(const client::ManagerInfo& manager) {
  const auto numbers = [](const std::vector<ShardId>& shards) {
    Json list = Json::array();
    for (const ShardId shard : shards) list.push_back(shard.value());
    return list;
  };
  return {{"name", manager.name},
          {"address", manager.address},
          {"state", manager.up ? "up" : "down"},
          {"since", time_or_null(manager.since)},
          {"tasks", manager.waiting},
          {"lag", manager.lag},
          {"sessions", manager.sessions},
          {"shards", numbers(manager.shards)},
          {"sealed", manager.sealed},
          {"store", to_string(manager.store)},
          {"incarnation", std::to_string(manager.incarnation.value())},
          {"clock_off_ms", manager.clock_off.count()},
          {"page", manager.page.empty() ? Json() : Json(manager.page)},
          {"copies", numbers(manager.copies)},
          {"tls", manager.tls ? Json(manager.tls_optional ? "optional" : "required") : Json()},
          {"auth", manager.auth},
          {"problems", problems_of(manager.health)},
          {"drain", text_or_null(std::string(to_string(manager.drain)))},
          {"zone", text_or_null(manager.zone)},
          {"bytes", manager.bytes},
          {"room_bytes", manager.room_bytes}};
}

Json to_json(const client::CenterInfo& center) {
  return {
      {"address", center.address},
      {"version", center.version},
      {"cluster", to_string(center.cluster)},
      {"leader", center.leader},
      {"up_since", time_or_null(center.up_since)},
      {"generation", center.generation.value()},
      {"term", center.term},
      {"index", center.index},
      {"snapshot_index", center.snapshot_index},
      {"lease_time_ms", center.lease_time.count()},
      {"tasks_waiting", center.tasks_waiting},
      {"tasks_claimed", center.tasks_claimed},
      {"tasks_held", center.tasks_held},
      {"tasks_blocked", center.tasks_blocked},
      {"tasks_dead", center.tasks_dead},
      {"sessions", center.sessions},
      {"grants", center.grants},
      {"completions", center.completions},
      {"superseded", center.superseded},
      {"audit_violations", center.audit_violations},
      {"memory_bytes", center.memory_bytes},
      {"memory_used_bytes", center.memory_max_bytes == 0 ? Json() : Json(center.memory_used_bytes)},
      {"memory_max_bytes", center.memory_max_bytes == 0 ? Json() : Json(center.memory_max_bytes)},
      {"memory_refusing", center.memory_refusing},
      {"state_hash", hex(center.state_hash)},
      {"clock_off_ms", center.clock_off.count()},
      {"feature_level", center.feature_level == 0 ? Json() : Json(center.feature_level)},
      {"final", center.feature_level == center.feature_level_max},
      {"name", center.voters == 0 ? Json() : Json(center.name)},
      {"voters", center.voters == 0 ? Json() : Json(center.voters)},
      {"tolerates", center.voters == 0 ? Json() : Json(center.tolerates)},
      {"replicas", center.replicas == 0 ? Json() : Json(center.replicas)},
      {"shards_degraded", center.replicas == 0 ? Json() : Json(center.shards_degraded)},
      {"shards_unavailable", center.replicas == 0 ? Json() : Json(center.shards_unavailable)},
      {"repair_after_ms", center.repair_after.count()},
      {"last_backup", time_or_null(center.last_backup)},
      {"last_backup_bytes", center.last_backup.ms == 0 ? Json() : Json(center.last_backup_bytes)},
      {"backup_running", center.backup_running},
      {"missing_copies", center.missing_copies},
      {"missing_centers", center.missing_centers},
      {"restore_hold", center.restore_hold},
      {"finished_kept", center.finished_max == 0 ? Json() : Json(center.finished_kept)},
      {"finished_max", center.finished_max == 0 ? Json() : Json(center.finished_max)}};
}

Json to_json(const client::CenterMember& center) {
  const bool heard = !center.version.empty();
  return {{"name", center.name},
          {"id", std::to_string(center.id)},
          {"address", center.address},
          {"role", to_string(center.role)},
          {"state", to_string(center.state)},
          {"index", center.index},
          {"lag", center.lag},
          {"verified_index", center.verified_index},
          {"version", heard ? Json(center.version) : Json()},
          {"feature_level_max", heard ? Json(center.feature_level_max) : Json()},
          {"problems", problems_of(center.health)}};
}

Json to_json(const client::ShardInfo& shard) {
  Json copies = Json::array();
  for (const client::CopyInfo& copy : shard.copies) {
    copies.push_back(Json{{"manager", copy.manager},
                          {"role", to_string(copy.role)},
                          {"state", to_string(copy.state)},
                          {"lag", copy.lag},
                          {"zone", text_or_null(copy.zone)},
                          {"bytes", copy.bytes}});
  }
  return {{"shard", shard.shard.value()},
          {"owner", text_or_null(shard.owner)},
          {"leader", text_or_null(shard.leader)},
          {"term", shard.term},
          {"state", to_string(shard.state)},
          {"tasks", shard.tasks},
          {"sealed", shard.sealed},
          {"topic", text_or_null(shard.topic)},
          {"copies", std::move(copies)},
          {"problems", problems_of(shard)},
          {"bytes", shard.bytes},
          {"shares_zone", shard.shares_zone},
          {"moving_from", text_or_null(shard.moving_from)},
          {"moving_to", text_or_null(shard.moving_to)}};
}

Json to_json(const client::HistoryEvent& event) {
  const bool noted = event.from == client::TaskState::kNone && event.to == client::TaskState::kNone;
  Json json{{"index", event.index},
            {"time", time_or_null(event.time)},
            {"lease_time_ms", event.lease_time.count()},
            {"from", noted ? Json() : Json(std::string(client::to_string(event.from)))},
            {"to", noted ? Json() : Json(std::string(client::to_string(event.to)))},
            {"cause", event.cause},
            {"attempt", event.attempt == 0 ? Json() : Json(event.attempt)},
            {"uncertain", event.uncertain},
            {"token", event.token ? Json(std::to_string(event.token.value())) : Json()},
            {"manager", text_or_null(event.manager)},
            {"consumer", text_or_null(event.consumer)},
            {"session", event.session ? Json(to_string(event.session)) : Json()},
            {"reason", text_or_null(event.reason)},
            {"term", event.term}};
  if (!event.user.empty()) json["user"] = event.user;
  put_if(json, "from_checkpoint", event.from_checkpoint);
  put_if(json, "result_cut", event.result_cut);
  put_if(json, "writer_killed", event.writer_killed);
  if (const std::string_view status = client::migration_status(event); !status.empty())
    json["status"] = std::string(status);
  return json;
}

Json to_json(const client::AuditInfo& audit) {
  return {{"violations", audit.violations},
          {"first_violation", audit.first_violation.empty() ? Json() : Json(audit.first_violation)},
          {"checked_from", audit.checked_from},
          {"checked_entries", audit.checked_entries},
          {"memory_bytes", audit.memory_bytes},
          {"archive_first", audit.archive_first},
          {"archive_last", audit.archive_last},
          {"archive_bytes", audit.archive_bytes},
          {"archive_segments", audit.archive_segments},
          {"indexes_waiting", audit.indexes_waiting},
          {"replayable", audit.replayable}};
}

}  // namespace baton::commands

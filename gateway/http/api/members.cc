// Handlers for the members of the cluster: the managers and their shards, the centers and the auditor.

#include "gateway/http/api/call.h"

namespace baton::http {
namespace {

void write_managers(JsonWriter& json, const std::vector<client::ManagerInfo>& managers) {
  json.list("managers");
  for (const client::ManagerInfo& manager : managers) {
    json.object()
        .text("name", manager.name)
        .text("address", manager.address)
        .text_if_any("page", manager.page)
        .text_if_any("tls", !manager.tls           ? ""
                            : manager.tls_optional ? "optional"
                                                   : "required")
        .flag("auth", manager.auth)
        .flag("up", manager.up)
        .time("since", manager.since)
        .number("waiting", manager.waiting)
        .number("lag", manager.lag)
        .number("sessions", manager.sessions)
        .flag("sealed", manager.sealed)
        .text_if_any("drain", to_string(manager.drain))
        .text_if_any("zone", manager.zone)
        .number("bytes", manager.bytes)
        .number("roomBytes", manager.room_bytes)
        .seconds("clockOff", manager.clock_off);
    write_problems(json, problems_of(manager.health));
    json.list("shards");
    for (const ShardId shard : manager.shards) json.number({}, shard.value());
    json.end().list("copies");
    for (const ShardId shard : manager.copies) json.number({}, shard.value());
    json.end().end();
  }
}

void write_shards(JsonWriter& json, const client::Shards& shards) {
  json.list("shards");
  for (const client::ShardInfo& shard : shards) {
    json.object()
        .number("shard", shard.shard.value())
        .text_if_any("topic", shard.topic)
        .text_if_any("owner", shard.owner)
        .text_if_any("leader", shard.leader)
        .number("term", shard.term)
        .text("state", to_string(shard.state))
        .number("tasks", shard.tasks)
        .flag("sealed", shard.sealed)
        .number("bytes", shard.bytes)
        .flag("sharesZone", shard.shares_zone)
        .text_if_any("movingFrom", shard.moving_from)
        .text_if_any("movingTo", shard.moving_to);
    write_problems(json, problems_of(shard));
    json.list("copies");
    for (const client::CopyInfo& copy : shard.copies) {
      json.object()
          .text("manager", copy.manager)
          .text("role", to_string(copy.role))
          .text("state", to_string(copy.state))
          .number("lag", copy.lag)
          .text_if_any("zone", copy.zone)
          .number("bytes", copy.bytes)
          .end();
    }
    json.end().end();
  }
}

void write_center(JsonWriter& json, const client::CenterInfo& center) {
  json.text("address", center.address)
      .text("version", center.version)
      .text("cluster", to_string(center.cluster))
      .id("index", center.index)
      .number("term", center.term)
      .time("upSince", center.up_since)
      .number("waiting", center.tasks_waiting)
      .number("claimed", center.tasks_claimed)
      .number("held", center.tasks_held)
      .number("blocked", center.tasks_blocked)
      .number("dead", center.tasks_dead)
      .number("sessions", center.sessions)
      .number("grants", center.grants)
      .number("completions", center.completions)
      .number("superseded", center.superseded)
      .number("auditViolations", center.audit_violations)
      .number("memoryBytes", center.memory_bytes)
      .seconds("clockOff", center.clock_off);
  if (center.generation) json.number("generation", center.generation.value());
  if (center.voters != 0)
    json.text("name", center.name)
        .number("voters", center.voters)
        .number("tolerates", center.tolerates);
  if (center.replicas != 0)
    json.number("replicas", center.replicas)
        .number("shardsDegraded", center.shards_degraded)
        .number("shardsUnavailable", center.shards_unavailable);
  json.seconds("repairAfter", center.repair_after).flag("backupRunning", center.backup_running);
  json.number("missingCopies", center.missing_copies)
      .number("missingCenters", center.missing_centers)
      .flag("restoreHold", center.restore_hold);
  if (center.finished_max != 0)
    json.number("finishedMax", center.finished_max).number("finishedKept", center.finished_kept);
  if (center.memory_max_bytes != 0)
    json.number("memoryUsedBytes", center.memory_used_bytes)
        .number("memoryMaxBytes", center.memory_max_bytes)
        .flag("memoryRefusing", center.memory_refusing);
  if (!center.memory_warning.empty()) json.text("memoryWarning", center.memory_warning);
  if (center.last_backup.ms != 0)
    json.time("lastBackup", center.last_backup).number("lastBackupBytes", center.last_backup_bytes);
  if (center.feature_level == 0) return;
  json.number("featureLevel", center.feature_level)
      .flag("final", center.feature_level == center.feature_level_max);
}

void write_centers(JsonWriter& json, const client::Centers& centers) {
  json.list("centers");
  for (const client::CenterMember& center : centers) {
    json.object()
        .text("name", center.name)
        .text("id", std::to_string(center.id))
        .text("address", center.address)
        .text("role", to_string(center.role))
        .text("state", to_string(center.state))
        .text("index", std::to_string(center.index))
        .number("lag", center.lag)
        .text("verifiedIndex", std::to_string(center.verified_index))
        .text_if_any("version", center.version);
    if (center.feature_level_max != 0) json.number("featureLevelMax", center.feature_level_max);
    write_problems(json, problems_of(center.health));
    json.end();
  }
}

void write_audit(JsonWriter& json, const client::AuditInfo& audit) {
  json.number("violations", audit.violations)
      .text_if_any("firstViolation", audit.first_violation)
      .number("checkedEntries", audit.checked_entries)
      .text("archiveFirst", std::to_string(audit.archive_first))
      .text("archiveLast", std::to_string(audit.archive_last))
      .number("archiveBytes", audit.archive_bytes)
      .number("archiveSegments", audit.archive_segments)
      .flag("replayable", audit.replayable);
}

}  // namespace

void write_problems(JsonWriter& json, const std::vector<std::string>& problems) {
  json.list("problems");
  for (const std::string& problem : problems) json.text({}, problem);
  json.end();
}

Status list_managers(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().list_managers(kAskTimeout, call.reply.with(write_managers));
  return {};
}

Status remove_manager(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().remove_manager(call.name, kAskTimeout, call.reply.with_nothing());
  return {};
}

Status list_shards(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().list_shards(kAskTimeout, call.reply.with(write_shards));
  return {};
}

Status show_center(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().center_status(kAskTimeout, call.reply.with(write_center));
  return {};
}

Status list_centers(Call& call) {
  const bool surveys = call.fields.flag("evenWithoutLeader").value_or(false);
  BATON_RETURN_IF_ERROR(call.fields.check());
  if (surveys) {
    call.admin().survey_centers(kAskTimeout, call.reply.with(write_centers));
  } else {
    BATON_RETURN_IF_ERROR(call.reply.cluster.check_center());
    call.admin().list_centers(kAskTimeout, call.reply.with(write_centers));
  }
  return {};
}

Status show_audit(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().audit_status(kAskTimeout, call.reply.with(write_audit));
  return {};
}

}  // namespace baton::http

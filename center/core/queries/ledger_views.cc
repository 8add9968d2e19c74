// Queries about single tasks, sessions, managers and totals. Lists are in ledger_lists.cc.
#include <algorithm>
#include <set>
#include <utility>

#include "center/core/decisions/task_creation.h"
#include "center/core/ledger.h"
#include "center/core/tables/tables.h"
#include "center/core/tasks/dead_rows.h"
#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/task_keys.h"
#include "center/core/tasks/task_logs.h"
#include "center/core/tasks/task_view.h"
#include "common/base/hashes/crc32c.h"

namespace baton::center {
namespace {

ShardView shard_view(const Tables& tables, const Shard& shard) {
  const bool sealed = shard.sealed || predates(shard.id, tables.counters.generation);
  return {shard.id,
          shard.epoch,
          shard.life,
          shard.created_hi(),
          shard.durable_end,
          shard.online,
          sealed,
          shard.removed,
          shard.waiting,
          !is_topic_shard(shard.id) && tables.members.is_placeholder(shard),
          shard.has_copy_in(shard.store) ? "" : tables.members.manager(shard.server()).name};
}

ManagerView view_of(const Tables& tables, const Manager& manager) {
  ManagerView view;
  view.name = manager.name;
  view.address = manager.address;
  view.store = manager.store;
  view.incarnation = manager.incarnation;
  view.sessions = manager.sessions;
  view.online = manager.online;
  view.removed = manager.removed;
  view.since = manager.since;
  view.draining = manager.draining;
  view.drained = is_drained(tables, manager);
  view.zone = manager.zone;
  for (const ShardId id : manager.shards) {
    const Shard& shard = tables.members.shard(id);
    if (!shard.removed) view.shards.push_back(shard_view(tables, shard));
  }
  return view;
}

}  // namespace

TaskId Ledger::find_key(std::string_view queue, const Uuid& key_hash) const {
  const Tables& tables = *tables_;
  const QueueId id = tables.queues.find(queue);
  if (!id) return {};
  return tables.keys.find(id, key_hash, tables.counters.led_ms(), key_limits(tables, id)).task;
}

std::vector<TaskId> Ledger::death_notices(std::string_view queue,
                                          const std::vector<std::string>& types,
                                          std::size_t limit) const {
  const Tables& tables = *tables_;
  const QueueId id = tables.queues.find(queue);
  std::set<std::uint32_t> wanted;  // filled only if the queue has notices
  std::vector<TaskId> tasks;
  auto notice = tables.death_notices.lower_bound({{id, 0}, TaskId()});
  while (!notice.done() && notice->first.first.first == id && tasks.size() < limit) {
    if (wanted.empty())
      for (const std::string& type : types) wanted.insert(crc32c(type));
    const auto [group, task] = notice->first;
    if (!wanted.empty() && !wanted.contains(group.second)) {
      notice = tables.death_notices.lower_bound({group, TaskId(UINT64_MAX)});
    } else if (!tables.members.is_available(tables.members.shard(task.shard()))) {
      const TaskId next_shard(ShardId(task.shard().value() + 1), Offset(1));
      notice = tables.death_notices.lower_bound({group, next_shard});
    } else {
      tasks.push_back(task);
      ++notice;
    }
  }
  return tasks;
}

bool Ledger::has_death_notice(TaskId task) const {
  const auto notice = death_notice_key(*tables_, task);
  return notice && tables_->death_notices.find(*notice) != nullptr;
}

TaskId Ledger::find_replaceable(std::string_view queue, const TaskOptions& latest) const {
  const std::uint32_t key = tables_->order_keys.find(tables_->queues.find(queue), latest.order_key);
  return task_to_replace(*tables_, key, latest.after);
}

Result<TaskView> Ledger::find(TaskId task) const {
  const Tables& tables = *tables_;
  if (!task.valid()) return Status(ErrorCode::kInvalidArgument, "not a task id");
  const Shard* shard = tables.members.find_shard(task.shard());
  if (shard == nullptr) return Status(ErrorCode::kNotFound, "no such task");
  if (task.offset() >= shard->created_hi()) {
    if (shard->is_gone(task.offset()))
      return Status(ErrorCode::kNotFound,
                    "no such task: its shard was sealed or removed without it");
    return Status(ErrorCode::kUnavailable, "the ledger does not know the task yet");
  }
  TaskView view = task_view(tables, task);
  view.signals = tables.signals.of(task);
  // Skip replacements that were replaced themselves, so that a client needs few requests to follow.
  view.replaced_by = last_replacement(tables, view.replaced_by);
  return view;
}

std::vector<PlacedShard> Ledger::placed_shards() const {
  const Tables& tables = *tables_;
  std::vector<PlacedShard> shards;
  for (const Shard& shard : tables.members.shards()) {
    const bool settled = shard.removed || shard.group.led_in == tables.counters.generation;
    const bool forgotten = predates(shard.id, tables.counters.generation) && !settled &&
                           (!shard.sealed || shard.group.led_by);
    ShardView view = shard_view(tables, shard);
    view.sealed = shard.sealed;
    shards.push_back({view, shard.store, tables.members.manager(shard.server()).store, shard.group,
                      shard.starts, shard.missing_from, settled, forgotten});
  }
  for (const auto& [id, shard] : tables.topics) {
    const bool settled = shard.group.led_in == tables.counters.generation;
    shards.push_back({shard_view(tables, shard), StoreId(),
                      tables.members.manager(shard.server()).store, shard.group, shard.starts,
                      shard.missing_from, settled, !settled});
  }
  return shards;
}

std::vector<ManagerView> Ledger::managers(bool removed_too) const {
  std::vector<ManagerView> views;
  for (const Manager& manager : tables_->members.managers()) {
    if (removed_too || !manager.removed) views.push_back(view_of(*tables_, manager));
  }
  std::ranges::sort(views, {}, &ManagerView::name);
  return views;
}

std::optional<ManagerView> Ledger::find_manager(Incarnation incarnation) const {
  const MemberTable& members = tables_->members;
  const std::uint32_t slot = members.find_by_incarnation(incarnation);
  if (slot == MemberTable::kNoManager) return std::nullopt;
  return view_of(*tables_, members.manager(slot));
}

std::vector<Incarnation> Ledger::online() const {
  std::vector<Incarnation> up;
  for (const Manager& manager : tables_->members.managers()) {
    if (manager.online && !manager.removed) up.push_back(manager.incarnation);
  }
  return up;
}

bool Ledger::is_online(Incarnation incarnation) const {
  const MemberTable& members = tables_->members;
  const std::uint32_t slot = members.find_by_incarnation(incarnation);
  return slot != MemberTable::kNoManager && members.manager(slot).online;
}

Offset Ledger::created_hi(ShardId shard) const {
  const Shard* known = tables_->members.find_shard(shard);
  return known == nullptr ? Offset(1) : known->created_hi();
}

bool Ledger::is_missing(TaskId task) const {
  const Shard* shard = tables_->members.find_shard(task.shard());
  return shard != nullptr && shard->is_missing(task.offset());
}

LedgerTotals Ledger::totals() const {
  const Tables& tables = *tables_;
  const Counters& counters = tables.counters;
  return {counters.waiting,      counters.claimed,         tables.sessions.size(),
          counters.grants,       counters.completions,     counters.superseded,
          tables.memory_bytes(), Millis(counters.lease_ms)};
}

OutcomeTotals Ledger::outcome_totals() const { return tables_->counters.outcomes; }

StuckTotals Ledger::stuck_totals() const {
  const QueueTable& queues = tables_->queues;
  StuckTotals totals;
  for (std::uint32_t id = 1; id <= queues.size(); ++id) {
    const Queue& queue = queues[QueueId(id)];
    totals.held += queue.held;
    totals.blocked += queue.blocked;
    totals.dead += queue.dead;
  }
  return totals;
}

SessionView Ledger::resync(SessionId id, ConnEpoch conn_epoch, Incarnation manager,
                           GrantNumber last_number) const {
  const Tables& tables = *tables_;
  SessionView view;
  const std::uint32_t slot = tables.sessions.find(id);
  if (slot == kNoSlot) {
    view.status = {ErrorCode::kNotFound, "no such session: attach again"};
    return view;
  }
  const Session& session = tables.sessions[slot];
  view.conn_epoch = session.conn_epoch;
  if (session.conn_epoch != conn_epoch || session.incarnation != manager) {
    view.status = {ErrorCode::kConflict, "the session is attached by another connection"};
    return view;
  }
  view.grants = GrantNumber(session.grants);
  view.credit_total = session.credit;
  view.serial = session.serial;
  view.poll = session.poll;
  if (last_number >= view.grants) return view;
  session.claims.for_each([&](Token, std::uint32_t row) {
    if (tables.rows[row].number > last_number)
      add_grant(tables, session, tables.rows[row], view.claims);
  });
  return view;
}

SettleVerdict Ledger::settle(TaskId task, Token token, RecordKind kind, ShardId shard,
                             Lsn lsn) const {
  // Keep records of an unknown kind, which a newer version may have written.
  if (kind < RecordKind::kResult || kind > RecordKind::kOutput) return SettleVerdict::kKeep;
  const Tables& tables = *tables_;
  // This token has not been issued yet, so the manager must keep the record and ask again.
  if (token > tables.counters.newest_token()) return SettleVerdict::kOpen;
  const Shard* of_task = task.valid() ? tables.members.find_shard(task.shard()) : nullptr;
  if (of_task == nullptr || task.offset() >= of_task->created_hi()) return SettleVerdict::kOpen;
  if (kind == RecordKind::kOutput) return settle_output(tables, task, token, shard, lsn);
  const TaskValue value = of_task->tasks.get(task.offset());
  if (kind == RecordKind::kCheckpoint) {
    const Checkpoint* saved = tables.checkpoints.find(task);
    const bool points_to_it = saved != nullptr && saved->token == token &&
                              saved->place.shard == shard && saved->place.lsn == lsn;
    const Piece* piece = tables.workflows.find_piece(task, shard, lsn, token);
    if (points_to_it || piece != nullptr) return SettleVerdict::kKeep;
  }
  if (value.kind() != TaskValue::Kind::kRow) return SettleVerdict::kDrop;
  const TaskRow& row = tables.rows[value.row_slot()];
  const bool claimed = row.state == TaskState::kClaimed && row.token == token;
  if (kind == RecordKind::kCheckpoint) return claimed ? SettleVerdict::kOpen : SettleVerdict::kDrop;
  if (claimed) return SettleVerdict::kOpen;
  const bool points_to_it = row.token == token && (row.state == TaskState::kDone || row.acked) &&
                            row.result_shard == shard && row.result_lsn == lsn;
  return points_to_it ? SettleVerdict::kKeep : SettleVerdict::kDrop;
}

LiveOffsets Ledger::live(ShardId id, Offset from, Offset to) const {
  LiveOffsets live;
  live.created_hi = Offset(1);  // nothing may be deleted from an unknown shard
  const Shard* shard = tables_->members.find_shard(id);
  if (shard == nullptr) return live;
  live.created_hi = shard->created_hi();
  live.epoch = shard->epoch;
  live.complete = shard->all_reported();
  const Offset end = std::min(to, live.created_hi);
  for (Offset at = shard->tasks.next_live(from); at < end; at = shard->tasks.next_live(at)) {
    const Offset until = std::min(end, shard->tasks.same_until(at));
    const std::uint64_t count = until.value() - at.value();
    const bool needed = needs_payload(*tables_, shard->tasks.get(at));
    if (needed && !live.runs.empty() &&
        live.runs.back().first.value() + live.runs.back().count == at.value()) {
      live.runs.back().count += count;
    } else if (needed) {
      live.runs.push_back({at, count});
    }
    const bool ended = facts_of(*tables_, TaskId(id, at)).has_ended_for_good();
    std::uint64_t& bytes = ended ? live.finished_bytes : live.unfinished_bytes;
    for (; at < until; at = at.next()) bytes += needed ? shard->tasks.payload_bytes(at) : 0;
  }
  return live;
}

std::uint64_t Ledger::record_bytes(TaskId task, RecordKind kind, ShardId shard, Lsn lsn) const {
  if (kind == RecordKind::kResult) return tables_->rows[facts_of(*tables_, task).row].result_bytes;
  if (kind == RecordKind::kCheckpoint) {
    const Piece* piece = tables_->workflows.find_piece(task, shard, lsn);
    return piece != nullptr ? piece->place.bytes : tables_->checkpoints.find(task)->place.bytes;
  }
  if (kind != RecordKind::kOutput) return 0;
  for (const AttemptLog& attempt : tables_->logs.find(task)->attempts) {
    for (const ChunkPlace& chunk : attempt.chunks) {
      if (chunk.shard == shard && chunk.lsn == lsn) return chunk.length;
    }
  }
  return 0;
}

}  // namespace baton::center

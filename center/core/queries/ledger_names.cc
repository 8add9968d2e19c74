// Queries for the history and the auditor: clocks, names, and the tasks that are not plain.
#include "center/core/ledger.h"
#include "center/core/tables/tables.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {
namespace {

// Visits the delayed, blocked and pending tasks that have no row.
void visit_unclaimed(const Tables& tables, const Ledger::VisitRow& visit) {
  for (const Shard& shard : tables.members.shards()) {
    const TaskPages& pages = shard.tasks;
    for (Offset at = pages.next_live(Offset(1)); at < pages.end();) {
      if (pages.get(at).kind() == TaskValue::Kind::kReady) {
        at = pages.next_live(pages.same_until(at));
        continue;
      }
      const TaskId task(shard.id, at);
      const TaskFacts facts = facts_of(tables, task);
      if (facts.row == kNoSlot && facts.waits() && facts.state != TaskState::kReady)
        visit(task, facts.state, Token(), false);
      at = pages.next_live(at.next());
    }
  }
}

}  // namespace

LedgerTimes Ledger::times() const {
  const Counters& counters = tables_->counters;
  return {Millis(counters.lease_ms), counters.calendar};
}

WallTime Ledger::entry_time() const { return tables_->counters.entry_time(); }

WallTime Ledger::event_time() const {
  return rules() >= Rules::k8 ? tables_->counters.event_time : entry_time();
}

std::string_view Ledger::queue_name(QueueId queue) const {
  const QueueTable& queues = tables_->queues;
  return queues.exists(queue) ? queues.name(queue) : std::string_view();
}

std::optional<QueueLoad> Ledger::load_of(QueueId queue) const {
  if (!queue) return QueueLoad{tables_->counters.waiting, tables_->counters.claimed};
  const QueueTable& queues = tables_->queues;
  if (!queues.exists(queue) || queues[queue].stay != QueueStay::kHere) return std::nullopt;
  const Queue& own = queues[queue];
  return QueueLoad{own.ready + own.delayed, own.claimed,
                   own.unfinished() - own.delayed - own.suspended, own.blocked + own.pending,
                   own.retrying};
}

QueueId Ledger::queue_of(TaskId task) const {
  return tables_->members.knows(task) ? facts_of(*tables_, task).queue : QueueId();
}

QueueId Ledger::queue_of(const std::string& user, const SessionId& session, Token token) const {
  const Tables& tables = *tables_;
  const std::uint32_t slot = tables.sessions.find(session);
  if (slot == kNoSlot || tables.sessions[slot].is_foreign_to(user)) return {};
  const std::uint32_t row = tables.sessions[slot].claims.find(token);
  return row == kNoSlot ? QueueId() : queue_of(tables.rows[row].task);
}

SessionName Ledger::session_name(const SessionId& id) const {
  const Tables& tables = *tables_;
  const std::uint32_t slot = tables.sessions.find(id);
  if (slot == kNoSlot) return {id, {}, {}};
  const Session& session = tables.sessions[slot];
  return {id, session.consumer, tables.members.manager(session.manager).name};
}

std::vector<ShardId> Ledger::shards() const {
  std::vector<ShardId> ids;
  for (const Shard& shard : tables_->members.shards()) ids.push_back(shard.id);
  return ids;
}

std::string Ledger::manager_of(ShardId id) const {
  const MemberTable& members = tables_->members;
  const Shard* shard = members.find_shard(id);
  return shard == nullptr ? std::string() : members.manager(shard->manager).name;
}

void Ledger::visit_rows(const VisitRow& visit) const {
  const RowTable& rows = tables_->rows;
  for (std::uint32_t slot = 0; slot < rows.slots(); ++slot) {
    const TaskRow& row = rows[slot];
    if (row.task) visit(row.task, row.state, row.token, row.acked);
  }
  visit_unclaimed(*tables_, visit);
}

TaskId Ledger::visit_typed(TaskId from, std::size_t limit, const VisitTyped& visit) const {
  for (const Shard& shard : tables_->members.shards()) {
    if (tables_->titles.empty() || shard.id < from.shard()) continue;
    Offset at = shard.id == from.shard() ? from.offset() : Offset(1);
    for (; (at = shard.tasks.next_live(at)) < shard.tasks.end(); at = at.next()) {
      const TaskId task(shard.id, at);
      if (limit-- == 0) return task;
      const std::string& type = shared_options_of(*tables_, task).type;
      if (!type.empty()) visit(task, queue_of(task), facts_of(*tables_, task).state, type);
    }
  }
  return {};
}

Millis Ledger::age_of(TaskId task) const { return center::age_of(*tables_, task); }

Offset Ledger::find_rows(ShardId shard, Offset from, std::vector<TaskId>& found) const {
  constexpr int kTasksAtOnce = 512;
  const TaskPages& pages = tables_->members.shard(shard).tasks;
  Offset at = pages.next_live(from);
  for (int steps = 0; steps < kTasksAtOnce && at < pages.end(); ++steps) {
    if (pages.get(at).kind() == TaskValue::Kind::kRow) found.emplace_back(shard, at);
    at = pages.next_live(pages.same_until(at));
  }
  return at < pages.end() ? at : Offset();
}

}  // namespace baton::center

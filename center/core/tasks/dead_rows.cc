#include "center/core/tasks/dead_rows.h"

#include "center/core/tasks/task_facts.h"
#include "common/base/hashes/crc32c.h"

namespace baton::center {
namespace {

// Returns the task itself if it holds its key or has dependents, or else its parent if that may
// still run. A dead parent can be redriven only after the children that it died of.
TaskId spared_under(const Tables& tables, TaskId task) {
  const TaskFacts facts = facts_of(tables, task);
  if (facts.order_key != kNoSlot && tables.order_keys[facts.order_key].holder == task) return task;
  if (FamilyTable::next(tables.families.dependents, task, TaskId(1))) return task;
  const TaskId parent = origin_of(tables, task, facts).parent;
  return !parent || facts_of(tables, parent).has_ended_for_good() ? TaskId() : parent;
}

}  // namespace

bool index_dead(Tables& tables, TaskId task, bool is_dead) {
  const TaskFacts facts = facts_of(tables, task);
  auto& spared = tables.families.spared;
  for (const TaskId under : {task, origin_of(tables, task, facts).parent})
    if (is_dead ? spared.find({under, task}) != nullptr : spared.erase({under, task})) return true;
  tables.deaths.set(facts.queue, {tables.rows[facts.row].died_ms(), task}, is_dead);
  update_dead_end(tables, facts.queue);
  return false;
}

void update_dead_end(Tables& tables, QueueId id) {
  const std::int64_t after_ms = tables.queues[id].settings.discard_dead_after.count();
  const TaskId oldest = after_ms == 0 ? TaskId() : tables.deaths.first_due(INT64_MAX, id);
  if (!oldest) return tables.dead_ends.erase(id.value());
  const TaskRow& row = tables.rows[facts_of(tables, oldest).row];
  const std::int64_t died_ms = std::max(row.died_ms(), tables.counters.led_below_8_ms);
  tables.dead_ends.set(id.value(), died_ms + after_ms, id.value());
}

TaskId next_expired(Work& work) {
  Tables& tables = work.tables;
  FamilyTable& families = tables.families;
  while (!families.to_reconsider.empty() && work.spend()) {
    const TaskId under = families.to_reconsider.begin()->first;
    const TaskId task = FamilyTable::next(families.spared, under, TaskId(1));
    if (!task) families.to_reconsider.erase(under);
    if (families.spared.erase({under, task})) index_dead(tables, task, true);
  }
  while (tables.dead_ends.next() <= tables.counters.led_ms() && work.spend()) {
    const TaskId task = tables.deaths.first_due(INT64_MAX, QueueId(tables.dead_ends.top().id));
    const TaskId under = spared_under(tables, task);
    if (!under) return task;
    index_dead(tables, task, false);
    families.spared.insert({under, task}, {});
  }
  return {};
}

std::optional<DeathNoticeKey> death_notice_key(const Tables& tables, TaskId task) {
  const Shard* shard = task.valid() ? tables.members.find_shard(task.shard()) : nullptr;
  if (shard == nullptr || task.offset() >= shard->created_hi()) return std::nullopt;
  const TaskFacts facts = facts_of(tables, task);
  if (facts.state != TaskState::kDead) return std::nullopt;
  return DeathNoticeKey{{facts.queue, crc32c(shared_options_of(tables, task).type)}, task};
}

}  // namespace baton::center

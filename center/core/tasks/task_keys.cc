#include "center/core/tasks/task_keys.h"

#include "center/core/tasks/task_view.h"

namespace baton::center {
namespace {

bool has_failed(const Tables& tables, const KeyTable::Known& known) {
  if (known.cancelled) return true;
  const TaskState state = state_of(tables, known.task);
  return state == TaskState::kDead || state == TaskState::kCancelled ||
         state == TaskState::kQuarantined;
}

}  // namespace

KeyTable::Limits key_limits(const Tables& tables, QueueId queue) {
  const QueueSettings& settings = tables.queues[queue].settings;
  return {settings.key_window.count(), settings.key_count};
}

KeyTable::Known last_named(const Work& work, QueueId queue, const Uuid& hash) {
  return work.tables.keys.find(queue, hash, work.tables.counters.led_ms(),
                               key_limits(work.tables, queue));
}

KeyTable::Known find_key(const Work& work, QueueId queue, const Uuid& hash) {
  const Tables& tables = work.tables;
  const KeyTable::Known known = last_named(work, queue, hash);
  const bool may_be_free =
      known.task && tables.queues[queue].settings.failed_keys == FailedKeys::kFree;
  return may_be_free && has_failed(tables, known) ? KeyTable::Known() : known;
}

void name_task(Work& work, QueueId queue, const Uuid& hash, const KeyTable::Known& task) {
  work.tables.keys.add(queue, hash, task, work.tables.counters.led_ms(),
                       key_limits(work.tables, queue));
}

}  // namespace baton::center

#include "center/core/tasks/waiting.h"

#include "center/core/tasks/offers.h"
#include "center/core/tasks/routing.h"
#include "center/core/tasks/task_records.h"
#include "common/base/check.h"

namespace baton::center {
namespace {

using Kind = TaskValue::Kind;

// Stores a task in its page alone. Returns false if it needs an options row.
bool store_small(const Work& work, TaskPages& pages, Offset offset, const TaskFacts& facts) {
  const bool ready = facts.state == TaskState::kReady;
  const bool ordered = facts.order_key != kNoSlot;
  const bool fair = facts.fair_key != kNoSlot;
  const bool mortal = facts.mortal_at_ms != 0;
  const auto store = [&](Kind kind) {
    pages.set(offset, TaskValue::waiting(kind, facts.queue, facts.priority));
    return true;
  };
  const auto store_timed = [&](Kind kind, std::int64_t at_ms) {
    if ((ordered || fair) && !work.since(Rules::k8)) return false;
    pages.set_key(offset, TaskKey::of(facts.order_key, facts.fair_key));
    return pages.set_time(offset, kind, at_ms) && store(kind);
  };
  if (ready && !ordered && !fair && !mortal) return store(Kind::kReady);
  if (ordered && fair) return false;
  if (facts.state == TaskState::kDelayed && !mortal)
    return store_timed(facts.has_delay ? Kind::kDelayed : Kind::kNotBefore, facts.ready_at_ms);
  if (facts.ready_at_ms != 0) return false;
  if (mortal) return ready && store_timed(Kind::kMortal, facts.mortal_at_ms);
  if (ordered && (ready || facts.state == TaskState::kBlocked)) {
    pages.set_extra(offset, facts.order_key);
    return store(ready ? Kind::kOrdered : Kind::kQueued);
  }
  if (fair && ready) {
    pages.set_extra(offset, facts.fair_key);
    return store(Kind::kFair);
  }
  return false;
}

void store(Work& work, TaskId task, TaskFacts& facts) {
  Tables& tables = work.tables;
  if (facts.row != kNoSlot) {
    TaskRow& row = tables.rows.edit(facts.row);
    row.state = facts.state;
    if (facts.state == TaskState::kDelayed) row.deadline_ms = facts.ready_at_ms;
    return;
  }
  TaskPages& pages = tables.members.shard(task.shard()).tasks;
  if (facts.options == kNoSlot) {
    if (store_small(work, pages, task.offset(), facts)) return;
    make_options(work, task, facts);
  }
  tables.task_options.edit(facts.options).state = facts.state;
  pages.set_extra(task.offset(), facts.options);
  pages.set(task.offset(), TaskValue::waiting(Kind::kOptions, facts.queue, facts.priority));
}

void begin_wait_in_ready(Work& work, const TaskFacts& facts) {
  const OptionsRow* options = options_of(work.tables, facts);
  if (options == nullptr || options->wait_timeout_ms == 0) return;
  work.tables.task_options.edit(facts.options).wait_until_ms =
      work.now_ms() + options->wait_timeout_ms;
}

const FairKey* fair_key_of(const Tables& tables, const TaskFacts& facts) {
  return facts.fair_key == kNoSlot ? nullptr : &tables.fair_keys[facts.fair_key];
}

}  // namespace

void index_wait(Tables& tables, TaskId task, const TaskFacts& facts, bool waits) {
  if (facts.state == TaskState::kDelayed && facts.row == kNoSlot) {
    (facts.has_delay ? tables.delays : tables.not_before)
        .set(facts.queue, {facts.ready_at_ms, task}, waits);
  } else if (facts.state == TaskState::kDelayed) {
    tables.backoff_ends.set(facts.queue, {facts.ready_at_ms, tables.rows[facts.row].token, task},
                            waits);
  } else if (facts.state == TaskState::kBlocked && facts.row != kNoSlot &&
             facts.order_key != kNoSlot && !is_acked(tables, facts)) {
    const std::tuple key(facts.order_key, order_of(tables, task), task);
    waits ? tables.redriven.insert(key, {}) : void(tables.redriven.erase(key));
  }
  const OptionsRow* options = options_of(tables, facts);
  const std::int64_t end =
      options == nullptr ? facts.mortal_at_ms : options->waiting_end_ms(facts.state);
  if (end != 0) tables.waiting_ends.set(facts.queue, {end, task}, waits);
}

void start_waiting(Work& work, TaskId task, TaskFacts facts) {
  Tables& tables = work.tables;
  BATON_CHECK(facts.waits());
  if (facts.state == TaskState::kReady) begin_wait_in_ready(work, facts);
  store(work, task, facts);
  if (facts.state == TaskState::kReady) {
    Queue& queue = tables.queues.edit(facts.queue);
    queue.put_back(task, facts.priority, route_of(tables, task), facts.fair_key,
                   fair_key_of(tables, facts));
    offer(work, facts.queue, task, 1);
  }
  index_wait(tables, task, facts, true);
}

void stop_waiting(Work& work, TaskId task, const TaskFacts& facts) {
  Tables& tables = work.tables;
  BATON_CHECK(facts.waits());
  index_wait(tables, task, facts, false);
  if (facts.state == TaskState::kReady) {
    tables.queues.edit(facts.queue)
        .take(task, facts.priority, route_of(tables, task), facts.fair_key);
    if (facts.options != kNoSlot) tables.task_options.edit(facts.options).wait_until_ms = 0;
  }
}

}  // namespace baton::center

#include "center/core/tasks/task_view.h"

#include <algorithm>

#include "center/core/tasks/leases.h"

namespace baton::center {
namespace {

Millis left_until(std::int64_t at_ms, std::int64_t now_ms) {
  return Millis(std::max<std::int64_t>(0, at_ms - now_ms));
}

// The end of a delay is shown as calendar time, assuming that the wall clocks are not adjusted.
WallTime not_before_of(const Counters& now, std::int64_t ready_at_ms, bool has_delay) {
  return has_delay && ready_at_ms != 0 ? now.calendar_at(ready_at_ms) : WallTime{ready_at_ms};
}

void add_row(const Tables& tables, const TaskRow& row, TaskView& view) {
  view.attempt = row.attempt;
  view.failures = row.failures;
  view.expiries = row.expiries;
  view.uncertain = row.expiries + row.taken_away;
  view.result_cut = row.result_cut;
  view.writer_killed = row.writer_killed;
  view.token = row.token;
  view.duration = row.last_duration();
  if (row.state == TaskState::kClaimed) {
    const Counters& now = tables.counters;
    view.duration = Millis(now.rules >= Rules::k5 ? now.real_ms - row.claimed_real_ms
                                                  : now.lease_ms - row.claimed_at_ms);
    view.session = tables.sessions[row.session].id;
    view.consumer = tables.sessions[row.session].consumer;
    view.lease_left = left_until(row.deadline_ms, now.lease_ms);
    view.started = row.started;
    view.time_limit = time_limit_of(tables, row);
  }
  const bool goes_on = row.state == TaskState::kReady || row.state == TaskState::kClaimed;
  // A redrive resets the expiries.
  view.recovering = goes_on && row.last_end == LastEnd::kAgentLost && row.expiries > 0;
  if (row.state == TaskState::kDelayed)
    view.ready_in = left_until(row.deadline_ms, tables.counters.real_ms);
  if (view.state == TaskState::kDead && row.deadline_ms < 0) {
    view.death_stamp = static_cast<std::uint64_t>(row.died_ms()) + 1;
    view.dead_for = Millis(tables.counters.led_ms() - row.died_ms());
  }
  if (row.state == TaskState::kDone || row.acked) view.result = row.result();
}

void add_options(const Tables& tables, const TaskFacts& facts, TaskView& view) {
  std::int64_t end = facts.mortal_at_ms;
  if (const OptionsRow* options = options_of(tables, facts); options != nullptr) {
    end = options->waiting_end_ms(facts.state);
    if (facts.state == TaskState::kClaimed) end = options->total_at_for_claims();
    view.not_before = not_before_of(tables.counters, options->ready_at_ms, options->has_delay);
    view.blocked_on = options->after_open;
  }
  if (end != 0 && (facts.waits() || facts.state == TaskState::kClaimed))
    view.expires_in = Millis(std::max<std::int64_t>(1, end - tables.counters.lease_ms));
  if (facts.state == TaskState::kDelayed && facts.row == kNoSlot) {
    const Counters& now = tables.counters;
    view.not_before = not_before_of(now, facts.ready_at_ms, facts.has_delay);
    view.ready_in = left_until(facts.ready_at_ms,
                               facts.has_delay ? now.real_ms : now.calendar_at(now.real_ms).ms);
  }
  if (facts.order_key != kNoSlot) view.order_key = tables.order_keys[facts.order_key].name;
  if (facts.fair_key != kNoSlot) view.fair_key = tables.fair_keys[facts.fair_key].name;
}

void add_sides(const Tables& tables, TaskId task, TaskView& view) {
  view.log_bytes = tables.logs.kept_bytes(task);
  if (const Reason* reason = tables.reasons.find(task)) view.fingerprint = reason->fingerprint;
  if (const Checkpoint* saved = tables.checkpoints.find(task); saved != nullptr) {
    view.checkpoint_bytes = saved->place.bytes;
    view.checkpoint = saved->place;
    view.checkpoint_token = saved->token;
    view.has_steps = saved->has_steps;
  }
  view.checkpoint_pieces = static_cast<std::uint32_t>(tables.workflows[task].pieces.size());
  view.checkpoint_bytes += static_cast<std::uint32_t>(tables.workflows.piece_bytes(task));
  view.has_steps |= view.checkpoint_pieces != 0;
  view.unread_messages = tables.workflows.inbox(task).messages;
  view.cancel_requested = tables.workflows[task].cancel_requested;
  if (const Suspension* wait = tables.suspensions.find(task); wait != nullptr) {
    view.suspended = true;
    (wait->for_news ? view.waits_at : view.waits_for_signal) = wait->signal;
    view.waits_for_children = wait->is_for_children();
  }
  if (const Progress* progress = tables.progress.find(task); progress != nullptr) {
    view.percent = progress->percent;
    view.progress = progress->text;
  }
  if (const Migration* open = tables.migrations.find(task); open != nullptr) {
    view.migrating = true;
    const std::uint32_t target = tables.agents.find(open->target);
    if (target != kNoSlot && tables.agents[target].takes_tasks()) view.migrating_to = open->target;
  }
  if (const Family* family = tables.families.families.find(task); family != nullptr) {
    view.children_open = family->open + family->pending;
    view.children_failed = family->failed;
  }
}

}  // namespace

TaskState seen_state(const Tables& tables, TaskId task, const TaskFacts& facts) {
  return is_lost(tables, task, facts) ? TaskState::kQuarantined : facts.state;
}

TaskState state_of(const Tables& tables, TaskId task) {
  return seen_state(tables, task, facts_of(tables, task));
}

std::string_view reason_of(const Tables& tables, TaskId task, TaskState seen) {
  if (const Reason* reason = tables.reasons.find(task)) return reason->text;
  if (replacement_of(tables, task)) return "a later task with the same key has replaced it";
  if (seen != TaskState::kQuarantined) return {};
  const bool removed = tables.members.shard(task.shard()).removed;
  return removed ? "its manager was removed" : "its shard was sealed and lacks the payload";
}

bool needs_payload(const Tables& tables, TaskValue value) {
  if (value.kind() != TaskValue::Kind::kRow) return true;
  const TaskRow& row = tables.rows[value.row_slot()];
  if (row.state == TaskState::kDone || row.state == TaskState::kCancelled) return row.keeps_payload;
  return true;
}

void add_grant(const Tables& tables, const Session& session, const TaskRow& row,
               std::vector<Grant>& grants) {
  Grant& grant = grants.emplace_back();
  grant.session = session.id;
  grant.manager = session.incarnation;
  grant.conn_epoch = session.conn_epoch;
  grant.number = row.number;
  grant.line = row.line;
  grant.task = row.task;
  grant.token = row.token;
  grant.attempt = row.attempt;
  grant.lease = Millis(row.lease_ms);
  grant.expiries = row.expiries;
  grant.time_limit = time_limit_of(tables, row);
  if (tables.counters.rules >= Rules::k7) {
    grant.failures = row.failures;
    if (!tables.signals.empty()) grant.signals = tables.signals.of(row.task);
    if (session.bearer)
      grant.created = tables.members.shard(row.task.shard()).tasks.created(row.task.offset());
    if (session.bearer && tables.counters.rules >= Rules::k8)
      grant.attempt_limit =
          attempt_limit_of(limits_of(tables, row), tables.queues[row.queue].settings);
    grant.checkpoint_pieces = static_cast<std::uint32_t>(tables.workflows[row.task].pieces.size());
  }
  if (tables.checkpoints.empty() && tables.progress.empty()) return;
  if (const Checkpoint* saved = tables.checkpoints.find(row.task); saved != nullptr) {
    grant.checkpoint = saved->place;
    grant.checkpoint_token = saved->token;
    grant.has_steps = saved->has_steps;
  }
  if (const Progress* progress = tables.progress.find(row.task); progress != nullptr) {
    grant.percent = progress->percent;
    grant.progress = progress->text;
  }
}

TaskView task_view(const Tables& tables, TaskId task) {
  const Shard& shard = tables.members.shard(task.shard());
  const TaskFacts facts = facts_of(tables, task);
  TaskView view;
  view.task = task;
  view.state = seen_state(tables, task, facts);
  if (!facts.queue) return view;  // finished and forgotten
  view.queue = tables.queues[facts.queue].name;
  view.priority = facts.priority;
  view.retrying = view.state == TaskState::kDelayed && is_retrying(tables, facts);
  view.created = shard.tasks.created(task.offset());
  view.payload_bytes = shard.tasks.payload_bytes(task.offset());
  view.reason = reason_of(tables, task, view.state);
  const Title& title = title_of(tables, task);
  const SharedOptions& shared = shared_options_of(tables, task);
  view.type = shared.type;
  view.name = title.name;
  view.tombstone = title.tombstone;
  view.labels = tables.titles.needs()[shared.needs].labels;
  const Origin origin = origin_of(tables, task, facts);
  view.parent = origin.parent;
  view.retry_of = origin.retry_of;
  view.replaced_by = origin.replaced_by;
  view.newer_task = newer_task(tables, task);
  view.overtaken = is_overtaken(tables, task, facts);
  view.payload_kept =
      needs_payload(tables, shard.tasks.get(task.offset())) && !shard.is_gone(task.offset());
  const KeptChild* child = tables.families.kept.find({origin.parent, task});
  view.deleted = tables.jobs.leaving_queues.contains(facts.queue) ||
                 awaits_purge(tables, task, facts) ||
                 (child != nullptr && !child->stays && view.state == TaskState::kCancelled);
  if (facts.row != kNoSlot) add_row(tables, tables.rows[facts.row], view);
  add_options(tables, facts, view);
  add_sides(tables, task, view);
  return view;
}

}  // namespace baton::center

#include "center/core/snapshot/snapshot_link.h"

#include <algorithm>
#include <string>
#include <utility>

#include "center/core/commands/apply_queues.h"
#include "center/core/tasks/dead_rows.h"
#include "center/core/tasks/finished_rows.h"
#include "center/core/tasks/routing.h"
#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/waiting.h"

namespace baton::center {
namespace {

class SnapshotLinker {
 public:
  explicit SnapshotLinker(SnapshotItems& items) : items_(items), t_(items.tables) {}

  Result<Tables> link() {
    t_.rows.finish_restore();
    t_.task_options.finish_restore();
    t_.titles.finish_restore();
    t_.order_keys.finish_restore();
    t_.fair_keys.finish_restore();
    t_.fair_keys.restore_last_serial(items_.loose.last_fair_serial);
    t_.sessions.finish_restore();
    t_.members.finish_restore(items_.loose.last_incarnation);
    if (t_.counters.rules >= Rules::k8) t_.members.use_level_8();
    t_.finished.restore(items_.loose.finished);
    for (Producer& producer : items_.producers) t_.producers.restore(std::move(producer));
    link_lines();
    BATON_RETURN_IF_ERROR(link_rows());
    BATON_RETURN_IF_ERROR(find_waiting_tasks());
    BATON_RETURN_IF_ERROR(check_families());
    BATON_RETURN_IF_ERROR(check_search());
    BATON_RETURN_IF_ERROR(check_order_keys());
    BATON_RETURN_IF_ERROR(name_sweeps());
    BATON_RETURN_IF_ERROR(check_death_notices());
    if (link_queues() != t_.families.spared.size()) return inconsistent_snapshot("wrongly spared");
    return std::move(t_);
  }

 private:
  static bool is_finished(const TaskRow& row) {
    return row.state == TaskState::kDone || row.state == TaskState::kCancelled;
  }

  [[nodiscard]] bool is_linked(const TaskRow& row) const {
    const auto is_done = [this](std::uint32_t slot) {
      return slot == kNoSlot || (slot < t_.rows.slots() && is_finished(t_.rows[slot]));
    };
    return is_done(row.older) && is_done(row.newer) && is_done(row.newer_in_queue);
  }

  void link_lines() {
    t_.lines.finish_restore(t_.queues, items_.loose.last_turn);
    for (std::uint32_t slot = 0; slot < t_.lines.slots(); ++slot) {
      if (t_.lines[slot].id) t_.sessions.edit(t_.lines[slot].session).lines.push_back(slot);
    }
    for (std::uint32_t slot = 0; slot < t_.sessions.slots(); ++slot) {
      if (!t_.sessions.used(slot)) continue;
      std::ranges::sort(t_.sessions.edit(slot).lines, {},
                        [this](std::uint32_t line) { return t_.lines[line].id; });
    }
  }

  // Checks the rows, and adds the claims to their sessions and to the lease deadlines.
  Status link_rows() {
    std::vector<std::pair<Token, std::uint32_t>> claims;
    for (std::uint32_t slot = 0; slot < t_.rows.slots(); ++slot) {
      const TaskRow& row = t_.rows[slot];
      if (!row.task) continue;
      const Shard* shard = t_.members.find_shard(row.task.shard());
      const bool known = shard != nullptr && row.task.offset() < shard->created_hi() &&
                         shard->tasks.get(row.task.offset()) == TaskValue::row(slot);
      if (!known) return inconsistent_snapshot("a row without its task");
      if (is_finished(row) && !is_linked(row))
        return inconsistent_snapshot("a finished row has a broken link");
      if (!has_wishes(row.options, row.order_key, row.fair_key))
        return inconsistent_snapshot("a row refers to missing options or keys");
      if (row.state != TaskState::kClaimed) continue;
      if (!t_.sessions.used(row.session))
        return inconsistent_snapshot("a claim without its session");
      t_.lease_ends.set(row.queue, slot, {row.deadline_ms, row.token});
      claims.emplace_back(row.token, slot);
    }
    std::sort(claims.begin(), claims.end());
    for (const auto& [token, slot] : claims)
      t_.sessions.edit(t_.rows[slot].session).claims.add(token, slot);
    return claims.size() == t_.counters.claimed ? Status()
                                                : inconsistent_snapshot("claims are missing");
  }

  [[nodiscard]] bool has_wishes(std::uint32_t options, std::uint32_t order_key,
                                std::uint32_t fair_key) const {
    return (options == kNoSlot || t_.task_options.in_use(options)) &&
           (order_key == kNoSlot || t_.order_keys.in_use(order_key)) &&
           (fair_key == kNoSlot || t_.fair_keys.in_use(fair_key));
  }

  // Returns true if everything that the value refers to exists and belongs to this task.
  [[nodiscard]] bool is_whole(TaskId task, TaskValue value, const TaskPages& tasks) const {
    const std::uint32_t extra = tasks.extra(task.offset());
    switch (value.kind()) {
      case TaskValue::Kind::kFinished:
        return true;
      case TaskValue::Kind::kRow:
        return value.row_slot() < t_.rows.slots() && t_.rows[value.row_slot()].task == task;
      case TaskValue::Kind::kOptions: {
        if (!t_.queues.exists(value.queue()) || extra >= t_.task_options.slots()) return false;
        const OptionsRow& options = t_.task_options[extra];
        return options.task == task && has_wishes(kNoSlot, options.order_key, options.fair_key);
      }
      case TaskValue::Kind::kOrdered:
      case TaskValue::Kind::kQueued:
        return t_.queues.exists(value.queue()) && t_.order_keys.in_use(extra);
      case TaskValue::Kind::kFair:
        return t_.queues.exists(value.queue()) && t_.fair_keys.in_use(extra);
      case TaskValue::Kind::kReady:
      case TaskValue::Kind::kQuarantined:
        return t_.queues.exists(value.queue());
      case TaskValue::Kind::kNotBefore:
      case TaskValue::Kind::kDelayed:
      case TaskValue::Kind::kMortal: {
        const TaskKey key = tasks.key(task.offset());
        return t_.queues.exists(value.queue()) &&
               has_wishes(kNoSlot, key.order_key(), key.fair_key());
      }
    }
    return false;
  }

  // Returns the end of a run of tasks that have the same value and the same needs.
  [[nodiscard]] Offset run_end(const TaskPages& tasks, Offset first) const {
    const Offset end = tasks.same_until(first);
    if (t_.titles.empty()) return end;
    const std::uint32_t needs = t_.titles.shared(tasks.title(first)).needs;
    Offset at = first.next();
    while (at < end && t_.titles.shared(tasks.title(at)).needs == needs) at = at.next();
    return at;
  }

  // Rebuilds the indexes of waiting tasks from the pages.
  Status find_waiting_tasks() {
    for (const Shard& shard : t_.members.shards()) {
      for (Offset at = shard.tasks.next_live(Offset(1)); at < shard.created_hi();) {
        const TaskValue value = shard.tasks.get(at);
        const Offset until =
            value.kind() == TaskValue::Kind::kReady ? run_end(shard.tasks, at) : at.next();
        const TaskId task(shard.id, at);
        if (!is_whole(task, value, shard.tasks))
          return inconsistent_snapshot("a task refers to a missing row, queue or key");
        const TaskFacts facts = facts_of(t_, task);
        if (facts.state > TaskState::kVoid) return inconsistent_snapshot("an unknown task state");
        enter(task, until.value() - at.value(), value, facts);
        at = shard.tasks.next_live(until);
      }
    }
    for (std::uint32_t i = 0; i < items_.said.size(); ++i) {
      const Queue& queue = t_.queues[QueueId(i + 1)];
      const SnapshotItems::Said& said = items_.said[i];
      if (queue.ready != said.ready || queue.delayed != said.delayed ||
          queue.blocked != said.blocked || queue.pending != said.pending)
        return inconsistent_snapshot("waiting tasks are missing");
    }
    return {};
  }

  void enter(TaskId task, std::uint64_t count, TaskValue value, const TaskFacts& facts) {
    t_.task_index.update(list_of(t_, facts, facts.state), facts.queue, task, count, true);
    if (value.kind() == TaskValue::Kind::kReady) {
      Queue& queue = t_.queues.edit(value.queue());
      queue.add_ready(task, count, value.priority(), route_of(t_, task));
      for (std::uint64_t i = 0; i < count; ++i)
        queue.ready_bytes += payload_bytes(t_, TaskId(task.value() + i));
      return;
    }
    if (const TaskId parent = origin_of(t_, task, facts).parent)
      t_.families.children.insert({parent, task}, {});
    if (!facts.waits()) return;
    Queue& queue = t_.queues.edit(facts.queue);
    if (facts.state == TaskState::kReady) {
      queue.ready_bytes += payload_bytes(t_, task);
      queue.put_back(task, facts.priority, route_of(t_, task), facts.fair_key,
                     facts.fair_key == kNoSlot ? nullptr : &t_.fair_keys[facts.fair_key]);
    } else if (facts.state == TaskState::kDelayed) {
      ++queue.delayed;
      if (is_suspended(t_, facts)) ++queue.sleeping;
      if (is_retrying(t_, facts)) ++queue.retrying;
    } else {
      ++(facts.state == TaskState::kBlocked ? queue.blocked : queue.pending);
      if (is_suspended(t_, facts)) ++queue.suspended;
    }
    index_wait(t_, task, facts, true);
  }

  Status check_families() const {
    const FamilyTable& families = t_.families;
    for (auto at = families.pending.begin(); !at.done(); ++at) {
      if (!t_.members.knows(at->first.second))
        return inconsistent_snapshot("a child that does not exist");
    }
    for (auto at = t_.workflows.to_cancel.begin(); !at.done(); ++at) {
      if (!t_.members.knows(at->first)) return inconsistent_snapshot("a child that does not exist");
    }
    for (auto at = families.dependents.begin(); !at.done(); ++at) {
      const TaskId task = at->first.second;
      const bool waits = t_.members.knows(task) && facts_of(t_, task).options != kNoSlot;
      if (!waits) return inconsistent_snapshot("a task with dependencies is not waiting");
    }
    for (const JobTable::Telling& telling : t_.jobs.tellings) {
      if (telling.ending == Ending::kDied && !t_.members.knows(telling.task))
        return inconsistent_snapshot("the death of a task that does not exist");
    }
    return {};
  }

  // The path must lead back to its start, and hold all the visits that have begun and not ended.
  Status check_search() const {
    const auto& [began, end, visits] = t_.jobs.search;
    const auto is_open = [](const Visit* visit) {
      return visit != nullptr && visit->stage != Visit::Stage::kUnseen &&
             visit->stage != Visit::Stage::kDone;
    };
    std::size_t open = 0;
    for (auto at = visits.begin(); !at.done(); ++at) open += is_open(&at->second) ? 1U : 0U;
    Waiter at = end;
    for (; open > 0 && t_.members.knows(at.task) && is_open(visits.find(at)); --open)
      at = visits.find(at)->waits_for;
    return open == 0 && !at.task ? Status() : inconsistent_snapshot("a search without a path");
  }

  Status check_order_keys() const {
    for (std::uint32_t slot = 0; slot < t_.order_keys.slots(); ++slot) {
      const OrderKey& key = t_.order_keys[slot];
      const auto is_sound = [this](TaskId task) { return !task || t_.members.knows(task); };
      bool sound = is_sound(key.holder) && is_sound(key.replaceable) && is_sound(key.newest);
      key.series().for_each(
          [&](TaskId task, TaskSeries::Place) { return sound = sound && t_.members.knows(task); });
      if (!sound) return inconsistent_snapshot("an ordering key of a task that does not exist");
    }
    return {};
  }

  Status name_sweeps() {
    for (const auto& [slot, place] : t_.jobs.sweep_series) {
      if (!t_.order_keys.in_use(slot))
        return inconsistent_snapshot("the sweep of a key that does not exist");
      t_.jobs.sweep_names.emplace(t_.order_keys[slot].queue, t_.order_keys[slot].name);
    }
    return {};
  }

  [[nodiscard]] Status check_death_notices() const {
    for (auto notice = t_.death_notices.begin(); !notice.done(); ++notice) {
      if (death_notice_key(t_, notice->first.second) != notice->first)
        return inconsistent_snapshot("a death notice of a task that is not dead");
    }
    return {};
  }

  // Rebuilds each queue's turns, deadlines and bytes of finished rows. Returns the number of spared tasks.
  std::size_t link_queues() {
    std::size_t spared = 0;
    for (std::uint32_t slot = 0; slot < t_.rows.slots(); ++slot) {
      const TaskRow& row = t_.rows[slot];
      if (row.state == TaskState::kDead && index_dead(t_, row.task, true)) ++spared;
      if (!row.task || !is_finished(row)) continue;
      if (is_kept_for_parent(t_, row.task)) {
        ++t_.queues.edit(row.queue).kept_for_parents;
      } else {
        t_.queues.edit(row.queue).done_bytes += finished_bytes(t_, slot);
      }
    }
    for (std::uint32_t i = 1; i <= t_.queues.size(); ++i) {
      const QueueId id(i);
      if (t_.queues[id].stay == QueueStay::kGone) continue;
      restore_turns(t_.queues.edit(id));
      update_kept(t_, id);
      enter_pause_end(t_, t_.queues[id]);
      if (t_.queues[id].settings.max_rate != 0) t_.rated_queues.insert(id);
    }
    return spared;
  }

  void restore_turns(Queue& queue) {
    for (Level& level : queue.levels) {
      const auto restore = [&](std::uint32_t fair_key, const std::vector<LaneItem>& lanes) {
        for (const LaneItem& said : lanes) {
          if (said.priority == level.priority)
            queue.restore_lane(level, fair_key, said.overtaken, said.pass, said.in_turn);
        }
      };
      restore(kNoSlot, items_.said[queue.id.value() - 1].plain);
      for (auto at = level.fair.begin(); !at.done(); ++at)
        restore(at->first, items_.lanes[at->first]);
    }
  }

  SnapshotItems& items_;
  Tables& t_;
};

}  // namespace

Status inconsistent_snapshot(std::string_view what) {
  return {ErrorCode::kDataLoss, "snapshot: " + std::string(what)};
}

Result<Tables> link_snapshot(SnapshotItems items) { return SnapshotLinker(items).link(); }

}  // namespace baton::center

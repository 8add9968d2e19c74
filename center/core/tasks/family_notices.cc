#include "center/core/tasks/family_notices.h"

#include <utility>

namespace baton::center {
namespace {

bool has_dependents(const Tables& tables, TaskId task) {
  return !tables.families.dependents.empty() &&
         FamilyTable::next(tables.families.dependents, task, TaskId(1));
}

void tell_all(Work& work, TaskId task, Ending ending, TaskId parent) {
  if (!parent && !has_dependents(work.tables, task)) return;
  work.tables.jobs.tellings.push_back({task, ending, parent, TaskId(1)});
}

void forget_dependencies(Work& work, TaskId task, const TaskFacts& facts) {
  if (facts.options == kNoSlot) return;
  OptionsRow& options = work.tables.task_options.edit(facts.options);
  if (options.after_open == 0) return;
  options.after_open = options.after_failed = 0;
  FamilyTable& families = work.tables.families;
  while (const TaskId other = FamilyTable::next(families.dependencies, task, TaskId(1)))
    families.undepend(task, other);
}

}  // namespace

void announce_end(Work& work, TaskId task, const TaskFacts& facts, TaskState state) {
  Tables& tables = work.tables;
  forget_dependencies(work, task, facts);
  const OptionsRow* options = options_of(tables, facts);
  TaskId parent = options == nullptr ? TaskId() : options->parent;
  // The parent counts a pending child when it is acked. It has already counted a dead child, unless
  // the notice of that death is still queued; that notice is then dropped.
  const bool counted =
      options != nullptr && (options->unborn || facts.state == TaskState::kPending ||
                             (facts.state == TaskState::kDead && options->failed_in != 0));
  if (counted) parent = TaskId();
  const Ending ending = state == TaskState::kDone   ? Ending::kDone
                        : state == TaskState::kDead ? Ending::kDied
                                                    : Ending::kFailed;
  tell_all(work, task, ending, parent);
}

void announce_redrive(Work& work, TaskId task, const TaskFacts& facts) {
  Tables& tables = work.tables;
  tell_all(work, task, Ending::kRevived, TaskId());
  if (facts.options == kNoSlot) return;
  OptionsRow& options = tables.task_options.edit(facts.options);
  const std::uint32_t failed_in = std::exchange(options.failed_in, 0);
  if (failed_in == 0) return;
  Family* family = tables.families.families.edit(options.parent);
  if (family == nullptr) return;
  if (failed_in == family->decision) --family->failed;
  ++family->open;
}

void announce_void(Work& work, TaskId first, std::uint64_t count, Ending ending) {
  const FamilyTable::Pairs<FamilyTable::Told>& pairs = work.tables.families.dependents;
  if (pairs.empty()) return;
  const TaskId end(first.value() + count);
  for (TaskId at = first; at < end;) {
    const auto pair = pairs.lower_bound({at, TaskId()});
    if (pair.done() || pair->first.first >= end) return;
    const TaskId task = pair->first.first;
    tell_all(work, task, ending, TaskId());
    at = TaskId(task.value() + 1);
  }
}

bool announce_lost(Work& work, ShardId shard, Offset& from) {
  const FamilyTable::Pairs<FamilyTable::Told>& pairs = work.tables.families.dependents;
  while (true) {
    const auto pair = pairs.lower_bound({TaskId(shard, from), TaskId()});
    if (pair.done() || pair->first.first.shard() != shard) return true;
    if (!work.spend()) return false;
    const TaskId task = pair->first.first;
    tell_all(work, task, Ending::kFailed, TaskId());
    from = task.offset().next();
  }
}

void announce_claim_end(Work& work, TaskId parent, Token token, bool acked) {
  const Family* family = work.tables.families.families.find(parent);
  if (family == nullptr || family->pending == 0) return;
  work.tables.jobs.births.push_back({parent, token, acked, TaskId(1)});
}

}  // namespace baton::center

#include "center/core/tasks/task_sieve.h"

#include <utility>

#include "center/core/tasks/task_view.h"
#include "common/base/labels.h"

namespace baton::center {
namespace {

constexpr std::uint64_t kStepsOfBlock = 32;

std::uint32_t bit_of(TaskState state) {
  return state > TaskState::kVoid ? 0 : 1U << static_cast<unsigned>(state);
}

template <class Keys>
bool is_key(const Keys& keys, std::uint32_t slot, const std::string& wanted) {
  return wanted.empty() || (slot != kNoSlot && keys[slot].name == wanted);
}

}  // namespace

TaskSieve::TaskSieve(const Tables& tables, QueueId queue, TaskState state, const TaskFilter& filter,
                     std::function<bool(std::string_view)> sees)
    : tables_(tables),
      queue_(queue),
      filter_(filter),
      sees_(std::move(sees)),
      states_(filter.states.empty() ? ~0U : 0) {
  for (const TaskState one : filter.states) states_ |= bit_of(one);
  if (state != TaskState::kNone) states_ &= bit_of(state);
  if (!filter.consumer.empty()) states_ &= bit_of(TaskState::kClaimed);
  if (filter.retrying) states_ &= bit_of(TaskState::kDelayed);
}

std::vector<const TaskIndex::List*> TaskSieve::lists_in(const Shard& shard) const {
  using enum TaskState;
  // The waiting tasks of a removed shard count as quarantined before they are stored as such.
  const std::uint32_t lost = bit_of(kReady) | bit_of(kDelayed) | bit_of(kPending) | bit_of(kHeld);
  std::uint32_t states = shard.removed ? states_ & ~lost : states_;
  if (shard.removed && (states & bit_of(kQuarantined)) != 0) states |= lost | bit_of(kBlocked);
  std::vector<const TaskIndex::List*> lists;
  if ((states & bit_of(kDelayed)) != 0) lists.push_back(&lists_[TaskIndex::kRetrying]);
  for (unsigned state = 0; state < TaskIndex::kRetrying && !filter_.retrying; ++state)
    if ((states >> state & 1U) != 0) lists.push_back(&lists_[state]);
  return lists;
}

bool TaskSieve::seek_child(const Shard& shard, Offset& at, bool backwards) {
  const TaskId from(TaskId(shard.id, at).value() + (backwards ? 1 : 0));
  const auto* item = tables_.families.children.neighbour({filter_.parent, from}, backwards);
  at = Offset();
  if (item == nullptr || item->first.first != filter_.parent) return false;
  const TaskId child = item->first.second;
  if (child.shard() != shard.id) return false;
  ++steps_;
  const QueueId queue = facts_of(tables_, child).queue;
  const bool fits = (!queue_ || queue == queue_) && (!sees_ || sees_(tables_.queues.name(queue)));
  at = fits        ? child.offset()
       : backwards ? Offset(child.offset().value() - 1)
                   : child.offset().next();
  return fits;
}

bool TaskSieve::seek(const Shard& shard, Offset& at, bool backwards) {
  if (filter_.parent) return seek_child(shard, at, backwards);
  const TaskId block = TaskIndex::block_of(TaskId(shard.id, at));
  auto& [last_read, tasks] = blocks_[shard.id];
  std::uint64_t sets_read = 0;
  if (std::exchange(last_read, block) != block) {
    std::vector<const EdgeSet*> sets;
    for (const TaskIndex::List* list : lists_in(shard)) {
      for (auto set = list->by_block.lower_bound({block, queue_}); !set.done(); ++set) {
        const auto [its_block, queue] = set->first;
        if (its_block != block || (queue_ && queue != queue_)) break;
        ++sets_read;
        if (!sees_ || sees_(tables_.queues.name(queue))) sets.push_back(&*set->second);
      }
    }
    tasks = EdgeUnion(sets);
  }
  const auto found = tasks.nearest(at.value() - block.offset().value(), backwards);
  at = Offset(found ? block.offset().value() + *found : 0);
  if (found) return true;
  steps_ += kStepsOfBlock + sets_read;
  for (const TaskIndex::List* list : lists_in(shard)) {
    const TaskId next = list->next_block(block, queue_, backwards);
    const Offset edge(next.offset().value() + (backwards ? TaskIndex::kBlockTasks - 1 : 0));
    if (next.shard() == shard.id && (!at || (edge > at) == backwards)) at = edge;
  }
  return false;
}

TaskSieve::Fit TaskSieve::fit(TaskId task) {
  ++steps_;
  const TaskFacts facts = facts_of(tables_, task);
  if ((states_ & bit_of(seen_state(tables_, task, facts))) == 0) return Fit::kNoneAlike;
  if (filter_.priority != 0 && facts.priority != filter_.priority) return Fit::kNoneAlike;
  const std::uint32_t attempts = facts.row == kNoSlot ? 0 : tables_.rows[facts.row].attempt;
  if (attempts < filter_.attempts_min) return Fit::kNoneAlike;
  return fits_numbers(task, facts) && fits_texts(task, facts) ? Fit::kYes : Fit::kNo;
}

bool TaskSieve::fits_numbers(TaskId task, const TaskFacts& facts) const {
  if (filter_.started && facts.state == TaskState::kClaimed &&
      tables_.rows[facts.row].started != *filter_.started)
    return false;
  if (filter_.retrying && !is_retrying(tables_, facts)) return false;
  if (filter_.created_before.ms == 0 && filter_.created_after.ms == 0) return true;
  const WallTime created = tables_.members.shard(task.shard()).tasks.created(task.offset());
  return (filter_.created_before.ms == 0 || created < filter_.created_before) &&
         (filter_.created_after.ms == 0 || created > filter_.created_after);
}

bool TaskSieve::fits_texts(TaskId task, const TaskFacts& facts) const {
  if (!filter_.consumer.empty() &&
      tables_.sessions[tables_.rows[facts.row].session].consumer != filter_.consumer)
    return false;
  const Title& title = title_of(tables_, task);
  if (!filter_.type.empty() &&
      !same_ignoring_case(shared_options_of(tables_, task).type, filter_.type))
    return false;
  if (title.name.find(filter_.name_has) == std::string::npos) return false;
  if (!is_key(tables_.order_keys, facts.order_key, filter_.order_key)) return false;
  if (!is_key(tables_.fair_keys, facts.fair_key, filter_.fair_key)) return false;
  if (filter_.reason_has.empty()) return true;
  const std::string_view reason = reason_of(tables_, task, seen_state(tables_, task, facts));
  return reason.find(filter_.reason_has) != std::string_view::npos;
}

}  // namespace baton::center

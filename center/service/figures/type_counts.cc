#include "center/service/figures/type_counts.h"

#include <algorithm>

namespace baton::center {
namespace {

std::uint64_t* counter_of(TypeLoad& load, TaskState state) {
  if (state == TaskState::kReady) return &load.ready;
  if (state == TaskState::kDelayed) return &load.delayed;
  return state == TaskState::kClaimed ? &load.running : nullptr;
}

bool is_counted(TaskState state) {
  TypeLoad any;
  return counter_of(any, state) != nullptr;
}

}  // namespace

TypeCounts::Row* TypeCounts::find_or_add(TypeName name) {
  if (const auto found = rows_.find(name); found != rows_.end()) return &found->second;
  if (!overflowed_ && rows_.size() >= pairs_max_) {
    std::erase_if(rows_,
                  [](const auto& row) { return row.second.load.all() == 0 && !row.second.wanted; });
    // With less room than this, the search above would be repeated too often.
    overflowed_ = rows_.size() > pairs_max_ / 4 * 3;
  }
  if (overflowed_) return nullptr;
  return &rows_.emplace(TypeKey(name), Row{.counting = sweep_.has_value()}).first->second;
}

void TypeCounts::add_existing(TypeName name, TaskState state) {
  if (Row* row = is_counted(state) ? find_or_add(name) : nullptr) ++*counter_of(row->load, state);
}

void TypeCounts::add(TypeName name, const Transition& step) {
  Row* row = is_counted(step.from) || is_counted(step.to) ? find_or_add(name) : nullptr;
  if (row == nullptr) return;
  const std::uint64_t first = step.first.value();
  std::uint64_t tasks = step.count;
  if (row->counting && sweep_) tasks = std::clamp(sweep_->value(), first, first + tasks) - first;
  if (std::uint64_t* left = counter_of(row->load, step.from)) *left -= tasks;
  if (std::uint64_t* entered = counter_of(row->load, step.to)) *entered += tasks;
}

// Keeps only the wanted pairs. The sweep finds the others again, as far as they fit.
void TypeCounts::begin_sweep(std::span<const TypeName> wanted) {
  std::map<TypeKey, Row, std::less<>> rows;
  for (const TypeName& name : wanted) {
    const std::optional<TypeLoad> known = find(name);
    rows.emplace(TypeKey(name), Row{known.value_or(TypeLoad()), !known, true});
  }
  rows_ = std::move(rows);
  overflowed_ = false;
  sweep_ = TaskId();
}

void TypeCounts::want(std::span<const TypeName> wanted, std::size_t tasks) {
  if (!sweep_ &&
      !std::ranges::all_of(wanted, [this](TypeName name) { return find(name).has_value(); }))
    begin_sweep(wanted);
  if (!sweep_) return;
  sweep_ = ledger_.visit_typed(
      *sweep_, tasks, [this](TaskId, QueueId queue, TaskState state, std::string_view type) {
        Row* row = is_counted(state) ? find_or_add({queue, type}) : nullptr;
        if (row != nullptr && row->counting) ++*counter_of(row->load, state);
      });
  if (*sweep_) return;
  sweep_.reset();
  for (auto& [key, row] : rows_) row.counting = false;
}

std::optional<TypeLoad> TypeCounts::find(TypeName name) const {
  const auto found = rows_.find(name);
  if (found == rows_.end() ? overflowed_ || sweep_.has_value() : found->second.counting)
    return std::nullopt;
  return found == rows_.end() ? TypeLoad() : found->second.load;
}

}  // namespace baton::center

#include "manager/core/unanswered_commands.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"

namespace baton::manager {

void UnansweredCommands::add(Entry entry) {
  slots_.push_back({std::move(entry)});
  ++size_;
}

UnansweredCommands::Entry* UnansweredCommands::find(CommandId id) {
  if (id < first_id_ || id >= end_id()) return nullptr;
  Slot& slot = slots_[id - first_id_];
  return slot.removed ? nullptr : &slot.entry;
}

const RelayCommand& UnansweredCommands::command(CommandId id) const {
  BATON_CHECK(id >= first_id_ && id < end_id());
  return slots_[id - first_id_].entry.command;
}

void UnansweredCommands::remove(CommandId id) {
  slots_[id - first_id_].removed = true;
  --size_;
  while (!slots_.empty() && slots_.front().removed) {
    slots_.pop_front();
    ++first_id_;
  }
}

void UnansweredCommands::begin_channel() {
  unsent_from_ = first_id_;
  channel_from_ = end_id();
}

std::vector<CommandId> UnansweredCommands::take_unsent() {
  std::vector<CommandId> ids;
  for (CommandId id = std::max(unsent_from_, first_id_); id < end_id(); ++id) {
    if (!slots_[id - first_id_].removed) ids.push_back(id);
  }
  unsent_from_ = end_id();
  return ids;
}

}  // namespace baton::manager

// UnansweredCommands: the commands that SessionRelay has for the ledger, each kept until it is
// answered so that it can be sent again, in the original order, on the next channel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "common/base/ids.h"
#include "manager/core/relay_values.h"

namespace baton::manager {

class UnansweredCommands {
 public:
  struct Entry {
    RelayCommand command;
    ConnectionId connection = 0;  // 0 if no client waits for the answer.
    std::uint64_t request = 0;
    bool leaving = false;  // An attach that only settles the claims of a client that leaves.
  };

  // Gives the command the next id. Pointers to other entries stay valid.
  void add(Entry entry);
  // Returns null if the command was removed or never existed.
  [[nodiscard]] Entry* find(CommandId id);
  // REQUIRES: the command has not been removed.
  [[nodiscard]] const RelayCommand& command(CommandId id) const;
  // REQUIRES: the command has not been removed.
  void remove(CommandId id);
  // Visits the entries in order. `predicate` may modify its entry, but must not add or remove any.
  template <class Predicate>
  void remove_if(Predicate predicate) {
    for (Slot& slot : slots_) {
      if (slot.removed || !predicate(slot.entry)) continue;
      slot.removed = true;
      --size_;
    }
  }

  // Marks all commands as unsent.
  void begin_channel();
  // Returns the unsent commands in order and marks them as sent.
  std::vector<CommandId> take_unsent();
  // Returns true if the command may already have been sent on an earlier channel.
  [[nodiscard]] bool predates_channel(CommandId id) const { return id < channel_from_; }

  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  struct Slot {
    Entry entry;
    bool removed = false;
  };

  [[nodiscard]] CommandId end_id() const { return first_id_ + slots_.size(); }

  std::deque<Slot> slots_;  // slots_[i] has the id first_id_ + i.
  CommandId first_id_ = 1;
  CommandId unsent_from_ = 1;
  CommandId channel_from_ = 1;
  std::size_t size_ = 0;
};

}  // namespace baton::manager

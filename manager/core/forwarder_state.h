// ForwarderState: whether this manager's own shard is there for its clients.
//
//   state              input                                                         next state
//   any                the ledger closes the shard                                   changing
//   storing            a drain, a low disk, or a sick disk while it cannot store     lacking
//   changing           five seconds pass                                             lacking
//   changing, lacking  it can store in an open shard, without a drain or a low disk  storing
//
// A manager that has only lost its lead or its center stays `storing`: it may be the one that is cut off.
#pragma once

#include <cstdint>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton::manager {

class ForwarderState {
 public:
  enum class State : std::uint8_t {
    kStoring,   // Clients are forwarded only to shards with more room.
    kChanging,  // They go to any shard with room, or else wait for this manager's next shard.
    kLacking,   // They go to any shard with room.
  };
  struct Facts {
    ShardId shard{};
    bool is_closing = false;
    bool is_drained = false;
    bool disk_is_low = false;
    bool was_sick = false;  // The disk hangs, or has been full or slow within the last minute.
    bool can_store = true;
  };

  // Returns true if the shard has just been closed.
  bool advance(const Facts& facts, MonoTime now) {
    if (facts.is_closing && facts.shard != closed_shard_) {
      closed_shard_ = facts.shard;
      changes_until_ = now + kChangeMax;
      state_ = State::kChanging;
      return true;
    }
    const bool is_barred = facts.is_drained || facts.disk_is_low || facts.shard == closed_shard_;
    if (!is_barred && facts.can_store) {
      state_ = State::kStoring;
    } else if (state_ == State::kStoring && (is_barred || facts.was_sick)) {
      state_ = State::kLacking;
    }
    return false;
  }
  [[nodiscard]] State at(MonoTime now) const {
    return state_ == State::kChanging && now >= changes_until_ ? State::kLacking : state_;
  }

 private:
  static constexpr Duration kChangeMax = std::chrono::seconds(5);

  State state_ = State::kStoring;
  ShardId closed_shard_;  // the last of its own
  MonoTime changes_until_{};
};

}  // namespace baton::manager

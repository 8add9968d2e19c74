// CommandQueue: holds commands that are not in the log yet and merges them into entries.
//
// Reports of new tasks (bulk) wait behind all other commands (urgent), so that acks, heartbeats and
// attaches stay fast under a flood of produces. A report that was passed over goes first in the
// next entry. Frames of the same kind keep their order. An entry is limited in bytes and in the
// tasks that it touches, so that applying it never blocks the loop for long.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "proto/center.pb.h"
#include "proto/storage.pb.h"

#include "center/core/command.h"
#include "center/core/effects.h"
#include "center/service/withheld.h"
#include "common/net/reply.h"

namespace baton::center {

// The commands of one request, and the answer that is being assembled for it.
struct CommandFrame {
  Reply<v1::ChannelOutcomes> reply;
  Incarnation incarnation;
  google::protobuf::RepeatedPtrField<v1::Command> commands;  // Only the admitted commands.
  std::vector<int> slots;            // The outcome of commands[i] is answer.outcome(slots[i]).
  std::map<int, Withheld> withheld;  // By slot, for the commands that have lost items.
  std::size_t bytes = 0;
  v1::ChannelOutcomes answer;  // Starts with the outcomes of the refused commands.
  int taken = 0;               // Number of commands already put into entries.
  bool ends_wait = false;      // One of the commands is END_WAIT.
  int answered = 0;

  [[nodiscard]] bool complete() const { return answered == commands.size(); }
};
using CommandFramePtr = std::shared_ptr<CommandFrame>;

// Receives the outcome of one of the center's own commands, or null if leadership ended first.
using OwnDone = std::function<void(Lsn, const Outcome*)>;

// An entry to propose, and the origin of each of its batches.
struct MergedEntry {
  // Share i describes batch i: the commands [first, first + count) of `frame`. `frame` is null for
  // the center's own commands.
  struct Share {
    CommandFramePtr frame;
    int first = 0;
    int count = 0;
    std::vector<OwnDone> done;  // One per command of the center; each may be null.
  };
  v1::LedgerEntry entry;
  std::vector<Share> shares;
  std::uint32_t work = 0;  // The weight of its commands.
};

class CommandQueue {
 public:
  // The size limit of an entry. Larger entries would delay the ones behind them.
  static constexpr std::size_t kEntryBytesMax = std::size_t{1} << 20;

  // Called when a register is put into an entry. Returns the center's commands that must precede
  // it.
  using BeforeRegister = std::function<std::vector<Command>(const v1::Register&)>;

  explicit CommandQueue(BeforeRegister before_register)
      : before_register_(std::move(before_register)) {}

  // REQUIRES: the frame has at least one command.
  void push(CommandFramePtr frame);
  // Queues one of the center's own commands. These come first in the next entry.
  void push_own(const Command& command, OwnDone done = {});

  [[nodiscard]] bool empty() const { return own_.empty() && urgent_.empty() && bulk_.empty(); }

  [[nodiscard]] bool has_own() const { return !own_.empty(); }

  // Returns the sum of command_weight() over the managers' commands that wait.
  [[nodiscard]] std::size_t weight() const { return weight_; }

  // Returns the next entry. A frame may be split across entries. REQUIRES: !empty().
  MergedEntry take();

  // Drops all queued commands. The center's own get a null outcome. Managers resend theirs to the
  // next leader.
  void clear();

 private:
  using Frames = std::deque<CommandFramePtr>;
  struct Budget {
    std::size_t weight = 0;
    std::size_t bytes = 0;
  };

  void fill(Frames& frames, Budget& budget, MergedEntry& merged);
  // Takes as many commands as fit. Returns false if some remain in the frame.
  bool take_frame(const CommandFramePtr& frame, Budget& budget, MergedEntry& merged);

  BeforeRegister before_register_;
  std::vector<std::pair<Command, OwnDone>> own_;
  Frames urgent_;
  Frames bulk_;
  std::size_t weight_ = 0;
  bool bulk_waited_ = false;  // The previous entry had no room for the first bulk frame.
};

}  // namespace baton::center

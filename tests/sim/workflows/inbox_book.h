// InboxBook: what the programs asked and were told about workflows with pieces and an inbox.
//
// Such a workflow saves a journal with one line for each step. A line begins with "work", with "cancel",
// or with the name of the message that the step has received.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "tests/support/sim_scheduler.h"

namespace baton::sim {

inline constexpr const char* kInboxQueue = "inboxes";

// What a program has read of a workflow.
struct InboxReading {
  [[nodiscard]] std::string journal() const;
  // Returns the first word of each line of the journal.
  [[nodiscard]] std::vector<std::string> steps() const;
  // Returns the names of the messages that the journal has received.
  [[nodiscard]] std::vector<std::string> received() const;

  SimTime began{};
  WorkflowInfo info{};
  std::vector<std::string> pieces{};
  std::string middle{};  // from half of the journal's size to the end of that piece
};

// Reads the inbox, and then the checkpoint by offsets. `token` may be unset.
void read_workflow(client::Admin& admin, TaskId task, Token token, SimTime now,
                   std::function<void(Result<InboxReading>)> done);

struct BookedMessage {
  TaskMessage message;  // No other has its name.
  SimTime sent_at;
  SimTime confirmed_at = SimTime::max();
  bool refused = false;  // with a conflict
};

struct BookedPieces {
  std::vector<std::string> pieces;  // the whole checkpoint, if the save is applied
  SimTime confirmed_at = SimTime::max();
};

struct InboxClaim {
  std::optional<InboxReading> reading;
  std::deque<BookedPieces> saves;     // by their numbers
  std::optional<std::uint64_t> news;  // of its suspend or ack
  bool acks = false;
};

struct BookedInbox {
  std::deque<BookedMessage> messages;
  std::map<Token, InboxClaim> claims;
  SimTime cancel_confirmed_at = SimTime::max();
  std::optional<InboxReading> at_end;
};

struct InboxBook {
  std::map<TaskId, BookedInbox> tasks;
};

}  // namespace baton::sim

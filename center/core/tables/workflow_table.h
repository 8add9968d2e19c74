// WorkflowTable: the pieces of checkpoints, the inboxes, and the counters of workflows.
//
// A task has a row from its first piece, signal, message or request to cancel. When the task ends, only
// its pieces and the names of its unread messages stay, for as long as its own row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "center/core/views.h"
#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"
#include "common/base/operation.h"

namespace baton::center {

// When a signal came, and by which request. Its value is in the SignalTable.
struct SignalArrival {
  std::string name;
  std::uint64_t number = 0;
  std::int64_t clock_ms = 0;
  std::uint64_t id = 0;
};

struct WorkflowRow {
  std::vector<Piece> pieces;
  std::vector<SignalArrival> signals;
  std::uint64_t news = 0;        // How many signals, messages and requests to cancel have come.
  std::uint64_t last_start = 0;  // The number of the newest message with `starts`.
  std::int64_t ahead_ms = 0;     // How far run-now has moved the task's clock beyond real time.
  std::uint32_t redrives = 0;
  bool forced = false;  // The last redrive was forced, and nothing was saved since.
  bool cancel_requested = false;
};

class WorkflowTable {
 public:
  using MessageKey = std::pair<TaskId, std::uint64_t>;  // with the message's number
  using MessageId =
      std::pair<TaskId, std::uint64_t>;  // with the hash of the sender's id, also a signal's
  using IdEnds = PagedSet<std::pair<std::int64_t, MessageId>>;
  static constexpr std::size_t kMessageBytesMax = std::size_t{256} << 20;  // in the whole cluster
  static constexpr std::size_t kIdsMax = 2'000'000;

  struct Inbox {
    std::uint32_t messages = 0;
    std::size_t bytes = 0;
    bool has_name = false;
  };

  // Returns a blank row if the task has none. Every claim and ack asks several times, so the test for
  // an empty table must stay small enough to be inlined.
  const WorkflowRow& operator[](TaskId task) const { return rows.empty() ? kBlank : look_up(task); }
  [[nodiscard]] std::uint64_t piece_bytes(TaskId task) const;
  // Returns the task's piece at this place, or null. With a token, only that claim's pieces count.
  [[nodiscard]] const Piece* find_piece(TaskId task, ShardId shard, Lsn lsn,
                                        Token token = {}) const;

  // Returns the unread messages, oldest first.
  [[nodiscard]] std::vector<Arrival> messages(TaskId task) const;
  [[nodiscard]] Inbox inbox(TaskId task, std::string_view name = {}) const;
  [[nodiscard]] bool has_room_for(const Arrival& message) const;
  void add_message(TaskId task, Arrival message);
  // Does nothing if the message has left already.
  void remove_message(TaskId task, std::uint64_t number);

  [[nodiscard]] bool knows(const MessageId& id) const { return ids_.find(id) != nullptr; }
  // Does nothing if the id is known, or if the table is full.
  void remember(const MessageId& id, std::int64_t until_ms);
  // Forgets a few of the ids whose time is over. That is enough, if it precedes each remember().
  void forget_ids(std::int64_t now_ms);

  // Call it when the task has ended for good, and forget() when its row goes.
  void end(TaskId task);
  void forget(TaskId task);

  [[nodiscard]] std::size_t message_bytes() const { return message_bytes_; }
  [[nodiscard]] std::size_t memory_bytes() const;

  // ---- snapshots ----
  [[nodiscard]] const PagedMap<MessageKey, Arrival>& all_messages() const { return messages_; }
  [[nodiscard]] const IdEnds& id_ends() const { return id_ends_; }

  PagedMap<TaskId, WorkflowRow> rows;
  // Children whose parent has passed a request to cancel on, until an entry has room for them.
  PagedSet<TaskId> to_cancel;

 private:
  static inline const WorkflowRow kBlank{};

  [[nodiscard, gnu::noinline]] const WorkflowRow& look_up(TaskId task) const;

  PagedMap<MessageKey, Arrival> messages_;
  PagedSet<MessageId> ids_;
  IdEnds id_ends_;  // in Counters::led_ms(), so that a sender can outwait an outage
  std::size_t message_bytes_ = 0;
};

}  // namespace baton::center

#include "center/core/tables/workflow_table.h"

namespace baton::center {
namespace {

constexpr int kIdsForgottenAtOnce = 8;
constexpr std::size_t kUsualPieces = 4;

// Decisions depend on this, so the overhead is the same on every platform. A message without a value
// belongs to a finished task, and counts towards its queue's keep_bytes instead.
std::size_t bytes_of_message(const Arrival& message) {
  return message.value.empty() ? 0 : message.name.size() + message.value.size() + 100;
}

}  // namespace

const WorkflowRow& WorkflowTable::look_up(TaskId task) const {
  const WorkflowRow* row = rows.find(task);
  return row == nullptr ? kBlank : *row;
}

std::uint64_t WorkflowTable::piece_bytes(TaskId task) const {
  std::uint64_t bytes = 0;
  for (const Piece& piece : (*this)[task].pieces) bytes += piece.place.bytes;
  return bytes;
}

const Piece* WorkflowTable::find_piece(TaskId task, ShardId shard, Lsn lsn, Token token) const {
  for (const Piece& piece : (*this)[task].pieces) {
    if (piece.place.shard == shard && piece.place.lsn == lsn && (!token || piece.token == token))
      return &piece;
  }
  return nullptr;
}

std::vector<Arrival> WorkflowTable::messages(TaskId task) const {
  std::vector<Arrival> unread;
  for (auto at = messages_.lower_bound({task, 0}); !at.done() && at->first.first == task; ++at)
    unread.push_back(at->second);
  return unread;
}

WorkflowTable::Inbox WorkflowTable::inbox(TaskId task, std::string_view name) const {
  Inbox unread;
  if (messages_.empty()) return unread;
  for (auto at = messages_.lower_bound({task, 0}); !at.done() && at->first.first == task; ++at) {
    ++unread.messages;
    unread.bytes += at->second.name.size() + at->second.value.size();
    unread.has_name |= at->second.name == name;
  }
  return unread;
}

bool WorkflowTable::has_room_for(const Arrival& message) const {
  return message_bytes_ + bytes_of_message(message) <= kMessageBytesMax && ids_.size() < kIdsMax;
}

void WorkflowTable::add_message(TaskId task, Arrival message) {
  message_bytes_ += bytes_of_message(message);
  const MessageKey key{task, message.number};
  messages_.insert(key, std::move(message));
}

void WorkflowTable::remove_message(TaskId task, std::uint64_t number) {
  const Arrival* message = messages_.find({task, number});
  if (message == nullptr) return;
  message_bytes_ -= bytes_of_message(*message);
  messages_.erase({task, number});
}

void WorkflowTable::remember(const MessageId& id, std::int64_t until_ms) {
  if (knows(id) || ids_.size() >= kIdsMax) return;
  ids_.insert(id, {});
  id_ends_.insert({until_ms, id}, {});
}

void WorkflowTable::forget_ids(std::int64_t now_ms) {
  for (int i = 0; i < kIdsForgottenAtOnce && !id_ends_.empty(); ++i) {
    const auto oldest = id_ends_.begin()->first;
    if (oldest.first > now_ms) return;
    ids_.erase(oldest.second);
    id_ends_.erase(oldest);
  }
}

void WorkflowTable::end(TaskId task) {
  if (&(*this)[task] == &kBlank) return;
  for (Arrival& message : messages(task)) {
    remove_message(task, message.number);
    message.value = std::string();
    add_message(task, std::move(message));
  }
  rows[task].signals = {};
  rows[task].cancel_requested = false;
}

void WorkflowTable::forget(TaskId task) {
  if (&(*this)[task] == &kBlank) return;
  for (const Arrival& message : messages(task)) remove_message(task, message.number);
  rows.erase(task);
}

std::size_t WorkflowTable::memory_bytes() const {
  return rows.memory_bytes() + rows.size() * kUsualPieces * sizeof(Piece) +
         messages_.memory_bytes() + message_bytes_ + ids_.memory_bytes() + id_ends_.memory_bytes();
}

}  // namespace baton::center

// Writes and reads PEER_FETCHED, the frame in which a manager gives records to a peer. Neither side
// copies a payload.
#pragma once

#include <cstddef>
#include <forward_list>
#include <string_view>
#include <vector>

#include "proto/peer.pb.h"

#include "common/base/status.h"
#include "common/net/reply.h"
#include "manager/storage/log_store.h"

namespace baton::manager {

// Whatever is added must stay in place until send(). A record that does not fit into `room` bytes is
// written as retry_later, and the peer asks for it again.
class FetchedWriter {
 public:
  FetchedWriter(std::size_t room, bool runs) : room_(room), runs_(runs) {}

  void add(const LogStore::Tasks& tasks);
  void add(const Result<ResultContent>& result);
  void send(const Reply<v1::PeerFetched>& reply) const { reply(message_, pieces_); }
  // Returns the number of records whose bytes are in the frame.
  [[nodiscard]] std::size_t records() const { return pieces_.size(); }
  [[nodiscard]] std::size_t room() const { return room_; }

 private:
  // Completes the item. Returns false if it does not fit.
  bool attach(std::string_view bytes, v1::FetchedItem& item);

  std::size_t room_;
  const bool runs_;
  v1::PeerFetched message_;
  std::vector<std::string_view> pieces_;
};

// The message and the payload must outlive the reader.
class FetchedReader {
 public:
  FetchedReader(const v1::PeerFetched& message, std::string_view payload)
      : message_(message), payload_(payload) {}

  // Returns invalid_argument unless the frame holds exactly `items` records. Call it first.
  Status check(std::size_t items) const;
  // The tasks are valid as long as the reader.
  LogStore::Tasks tasks();
  // REQUIRES: the frame holds one record.
  Result<ResultContent> result() const;

 private:
  const v1::PeerFetched& message_;
  const std::string_view payload_;
  std::forward_list<TaskOptions> options_;
};

}  // namespace baton::manager

// FakeOutbox: records what a service sends, so that a test needs no server.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/net/reply.h"

namespace baton {

class FakeOutbox final : public Outbox {
 public:
  struct Sent {
    ConnectionId connection = 0;
    v1::FrameType type = v1::FRAME_NONE;
    std::uint64_t request = 0;
    std::string metadata;
    std::string payload;
  };

  // Returns the sent messages of one type, oldest first.
  template <typename Message>
  [[nodiscard]] std::vector<Message> messages() const {
    std::vector<Message> found;
    for (const Sent& one : sent) {
      Message message;
      if (one.type == frame_type_of(message) && message.ParseFromString(one.metadata)) {
        found.push_back(std::move(message));
      }
    }
    return found;
  }

  [[nodiscard]] bool is_open(ConnectionId id) const override { return !closed.contains(id); }
  [[nodiscard]] bool is_behind(ConnectionId id) const override {
    return is_open(id) && behind.contains(id);
  }
  [[nodiscard]] std::size_t bytes_queued(ConnectionId id) const override {
    return is_behind(id) ? SIZE_MAX : 0;
  }
  [[nodiscard]] bool takes_runs(ConnectionId id) const override { return runs && is_open(id); }
  void close(ConnectionId id, Status reason) override { closed.emplace(id, std::move(reason)); }

  std::vector<Sent> sent;
  bool runs = false;
  std::set<ConnectionId> behind;
  std::map<ConnectionId, Status> closed;  // All other connections are open.

 private:
  void send(ConnectionId id, v1::FrameType type, std::uint64_t request,
            const google::protobuf::MessageLite& message, PayloadPieces payload) override {
    if (!is_open(id)) return;
    sent.push_back({id, type, request, message.SerializeAsString(), {}});
    for (const std::string_view piece : payload) sent.back().payload += piece;
  }
};

}  // namespace baton

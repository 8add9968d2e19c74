// HeldRequests: keeps clients' requests that need the center while the centers elect a leader, so that
// they wait instead of failing. The requests of a connection keep their order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/net/transport.h"

namespace baton::manager {

class HeldRequests {
 public:
  // Beyond this, all are served at once, and so fail.
  static constexpr std::size_t kBytesMax = std::size_t{16} << 20;

  // Returns true if the request would fail, or be misjudged, without the center. Produces and
  // operations wait by themselves, and only operations must stay behind earlier requests.
  [[nodiscard]] bool concerns(ConnectionId id, v1::FrameType type) const {
    if (type == v1::OPERATIONS) return held_.contains(id);
    return type == v1::ATTACH || type == v1::DEMAND || type == v1::END_WAIT ||
           type == v1::HEARTBEAT || type == v1::ACT || type == v1::QUERY || type == v1::FOLLOW;
  }
  [[nodiscard]] bool empty() const { return held_.empty(); }
  [[nodiscard]] bool is_full() const { return bytes_ >= kBytesMax; }

  void add(ConnectionId id, const Frame& frame) {
    bytes_ += sizeof(Held) + frame.metadata.size() + frame.payload.size();
    held_[id].push_back(
        {frame.type, frame.request_id, std::string(frame.metadata), std::string(frame.payload)});
  }
  // REQUIRES: !empty().
  [[nodiscard]] ConnectionId first() const { return held_.begin()->first; }
  void release(ConnectionId id, const std::function<void(const Frame&)>& serve) {
    const auto frames = held_.extract(id);
    if (frames.empty()) return;
    for (const Held& held : frames.mapped()) {
      bytes_ -= sizeof(Held) + held.metadata.size() + held.payload.size();
      serve({held.type, held.request_id, held.metadata, held.payload});
    }
  }

 private:
  struct Held {
    v1::FrameType type;
    std::uint64_t request_id;
    std::string metadata;
    std::string payload;
  };

  std::map<ConnectionId, std::vector<Held>> held_;
  std::size_t bytes_ = 0;
};

}  // namespace baton::manager

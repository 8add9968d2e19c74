// RequestChannel: a Channel whose requests each get one answer, or fail. It repeats nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>

#include "common/net/channel.h"

namespace baton {

class RequestChannel {
 public:
  // Gets ok and the answer, which is valid during the call. Otherwise gets the daemon's ERROR, too_large
  // if nothing was sent, or unavailable if the connection has closed or the time is over.
  using Done = std::function<void(const Status&, const Frame&)>;

  // Starts connecting. It sets `on_frame` and `on_closed` itself. See Channel::create().
  RequestChannel(Loop& loop, Transport& transport, Logger& logger, std::uint64_t seed,
                 ChannelOptions options, ChannelEvents events);
  // Drops the requests without a callback. It may run inside of one.
  ~RequestChannel();
  RequestChannel(const RequestChannel&) = delete;
  RequestChannel& operator=(const RequestChannel&) = delete;

  [[nodiscard]] Channel& channel() const { return *channel_; }
  // Returns false also once the daemon has said goodbye.
  [[nodiscard]] bool is_open() const { return channel_->is_open() && !leaving_; }
  // Calls `done` once, and later. Ignores frames that are neither `answer_type` nor ERROR.
  // REQUIRES: is_open().
  void ask(v1::FrameType type, v1::FrameType answer_type,
           const google::protobuf::MessageLite& request, std::string_view payload, Duration timeout,
           Done done);

 private:
  struct Pending {
    v1::FrameType answer_type = v1::FRAME_NONE;
    Done done;
    Loop::TimerId timer = 0;
  };

  void on_frame(const Frame& frame);
  void on_closed(const Status& why);
  void finish(std::uint64_t id, const Status& status, const Frame& frame = {});

  Loop& loop_;
  std::shared_ptr<Channel> channel_;
  std::map<std::uint64_t, Pending> pending_;
  bool leaving_ = false;
  const std::shared_ptr<int> callbacks_ =
      std::make_shared<int>(0);  // that are running; -1 after the end
};

}  // namespace baton

// BearerLink: keeps one bearer session attached, through lost connections and an absent center.
//
// On the loop only. Its events never run inside a call to it, and must not destroy it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "client/environment.h"
#include "client/turn_timer.h"
#include "common/net/channel.h"

namespace baton::client {

// What all bearer sessions of one client share.
struct BearerEnvironment : Environment {
  // The last one that any of them used, so that a session may come back under its old id.
  std::uint64_t conn_epoch = 0;
};

class BearerLink {
 public:
  struct Events {
    // Nothing that was sent before will be answered; lines and credit begin anew.
    std::function<void()> on_attached;
    // While attached. Not ok: the connection is given up.
    std::function<Status(const Frame&)> on_frame;
    // Only an upgrade or another request can help. The link goes on trying all the same.
    std::function<void(const Status&)> on_refused;
  };

  // Begins to connect.
  BearerLink(BearerEnvironment& environment, Uuid session, std::string consumer, Events events);
  ~BearerLink() { channel_->stop(Status(ErrorCode::kUnavailable, "the session is not needed")); }

  [[nodiscard]] bool attached() const { return attached_ && channel_->is_open(); }
  // The name of the manager.
  [[nodiscard]] const std::string& manager() const { return manager_; }

  // Returns the request's id. REQUIRES: attached.
  std::uint64_t send(v1::FrameType type, const google::protobuf::MessageLite& message,
                     std::span<const std::string_view> payload = {});
  // As Channel::set_outstanding. REQUIRES: attached.
  void set_outstanding(bool outstanding) { channel_->set_outstanding(outstanding); }
  void reconnect(Status reason) { channel_->reconnect(std::move(reason)); }

 private:
  Status on_open(const v1::HelloOk& hello);
  void on_frame(const Frame& frame);
  void on_attach_answer(const Status& status);
  void attach();
  void turn();

  BearerEnvironment& env_;
  const Uuid session_;
  const std::string consumer_;
  const Events events_;
  std::unique_ptr<Channel> channel_;
  std::string manager_;
  bool attached_ = false;
  std::uint64_t attach_request_ = 0;  // 0: none is under way
  MonoTime try_again_at_{};           // unless it is attached by then
  TurnTimer turns_;
};

}  // namespace baton::client

// BearerLink: keeps one bearer session attached across lost connections and outages of the center.
//
// Use it only on the loop. Its callbacks never run inside a call to the link and must not destroy
// it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "client/environment.h"
#include "client/turn_timer.h"
#include "common/compat/needs.h"
#include "common/net/channel.h"

namespace baton::client {

// The state that all bearer sessions of one client share.
struct BearerEnvironment : Environment {
  // The highest conn_epoch used by any of them, so that a recreated session can reuse its id.
  std::uint64_t conn_epoch = 0;
};

class BearerLink {
 public:
  struct Events {
    // Called after each attach. Earlier requests will not be answered, and lines and credit are
    // reset.
    std::function<void()> on_attached;
    // Called for each frame while attached. Returning an error makes the link reconnect.
    std::function<Status(const Frame&)> on_frame;
    // Called when the attach fails with a permanent error. The link keeps trying anyway.
    std::function<void(const Status&)> on_refused;
  };

  // Starts connecting.
  BearerLink(BearerEnvironment& environment, Uuid session, std::string consumer, Events events);
  ~BearerLink() { channel_->stop(Status(ErrorCode::kUnavailable, "the session is not needed")); }

  // Returns true after GOODBYE, which on_frame gets too. The link then closes once nothing is outstanding.
  [[nodiscard]] bool is_going() const { return going_; }
  [[nodiscard]] bool attached() const { return attached_ && channel_->is_open(); }
  // Returns the name of the manager.
  [[nodiscard]] const std::string& manager() const { return manager_; }
  [[nodiscard]] const PeerFeatures& features() const { return features_; }

  // Returns the request's id. REQUIRES: attached.
  std::uint64_t send(v1::FrameType type, const google::protobuf::MessageLite& message,
                     std::span<const std::string_view> payload = {});
  // See Channel::set_outstanding. REQUIRES: attached.
  void set_outstanding(bool outstanding) { channel_->set_outstanding(outstanding); }
  void reconnect(Status reason) { channel_->reconnect(std::move(reason)); }

 private:
  Status on_open(const v1::HelloOk& hello);
  void on_frame(const Frame& frame);
  void on_attach_answer(const Status& status);
  void attach();
  void attach_later();
  void turn();

  BearerEnvironment& env_;
  const Uuid session_;
  const std::string consumer_;
  const Events events_;
  std::unique_ptr<Channel> channel_;
  std::string manager_;
  PeerFeatures features_;
  bool attached_ = false;
  bool going_ = false;
  std::uint64_t attach_request_ = 0;  // 0 if no ATTACH is in flight
  MonoTime try_again_at_{};           // when to retry if the session is still not attached
  TurnTimer turns_;
};

}  // namespace baton::client

// Tunnel: carries the frames of one client's connection to another manager, and that manager's back.
//
// It keeps nothing and repeats nothing. To the client it is a connection to the other manager, which may
// be lost like any other.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/net/server.h"

namespace baton::manager {

class Tunnel : public std::enable_shared_from_this<Tunnel> {
 public:
  // Gets ok once answer() is set, and the reason when the tunnel has ended by itself.
  using OnChange = std::function<void(const Status&)>;

  // `hello.to` is the name of the other manager.
  Tunnel(Server& server, ConnectionId client, v1::Hello hello, OnChange on_change)
      : server_(server),
        client_(client),
        hello_(std::move(hello)),
        on_change_(std::move(on_change)) {}

  void open(Transport& transport, const Address& address);
  // Sends what is queued. No callback follows.
  void close();
  // REQUIRES: answer() is set.
  void send(const Frame& frame);
  void on_client_drained();
  // Call it every kPingInterval.
  void tick();

  [[nodiscard]] const std::string& peer() const { return hello_.to(); }
  [[nodiscard]] const std::optional<v1::HelloOk>& answer() const { return answer_; }

 private:
  Status on_connected(const Result<ConnectionPtr>& connected);
  Status on_hello_answer(const Frame& frame);
  Status on_frame(const Frame& frame);
  void end_unless_ok(const Status& status);

  Server& server_;
  const ConnectionId client_;
  const v1::Hello hello_;
  const OnChange on_change_;
  ConnectionPtr wire_;
  std::optional<v1::HelloOk> answer_;
  bool is_closed_ = false;
  Duration
      silence_{};  // counted in ticks, so that a pause of this process is not blamed on the peer
  std::uint64_t bytes_received_ = 0;
};

}  // namespace baton::manager

// AsioDial: one connection attempt. It tries all addresses of a host name, staggered by a short
// delay, and uses the first that connects. With TLS, the attempt includes the handshake.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "common/net/asio_connection.h"
#include "common/net/asio_handshake.h"
#include "common/net/asio_lookup.h"
#include "common/net/transport.h"

namespace baton {

class AsioDial : public std::enable_shared_from_this<AsioDial> {
 public:
  using Done = std::function<void(Result<ConnectionPtr>)>;

  AsioDial(std::shared_ptr<AsioShared> shared, Address address, Done done);

  // Calls `done` within `timeout`, but never inside this call.
  void start(Duration timeout);

 private:
  using Socket = boost::asio::ip::tcp::socket;

  void found(const HostAddresses& addresses);
  void try_next();
  void tried(std::size_t at, const std::shared_ptr<Socket>& socket,
             boost::system::error_code error);
  void stop_trying();
  void shake_hands(std::size_t at, AsioSocketPtr socket);
  void succeed(AsioSocketPtr socket);
  void fail(const std::string& why, ErrorCode code = ErrorCode::kUnavailable,
            ErrorCause cause = ErrorCause::kOther);
  void finish(Result<ConnectionPtr> result);

  const std::shared_ptr<AsioShared> shared_;
  const Address address_;
  Done done_;
  HostAddresses addresses_;  // empty until the lookup finishes
  std::size_t next_ = 0;
  std::vector<std::shared_ptr<Socket>> trying_;
  Loop::TimerId timer_ = 0;       // times out the whole attempt
  Loop::TimerId next_timer_ = 0;  // starts the next address
  std::shared_ptr<AsioHandshake> handshake_;
  Closure on_end_;  // tells the lookup that the chosen address is used no more
  bool stays_plain_ = false;
  bool finished_ = false;
};

}  // namespace baton

// The listening side of a TCP port, for frames and for doors alike.
#pragma once

#include <functional>
#include <memory>

#include <boost/asio/ip/tcp.hpp>

#include "common/net/asio_connection.h"

namespace baton {

using OnSocket = std::function<void(boost::asio::ip::tcp::socket)>;

// Accepts while `shared` has fewer sockets than it may. unavailable: the port is taken, or the
// address is not ours.
Result<std::unique_ptr<Listener>> accept_sockets(const std::shared_ptr<AsioShared>& shared,
                                                 const Address& address, OnSocket on_accept);

}  // namespace baton

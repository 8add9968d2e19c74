// Accepts TCP connections, for both the frame protocol and the doors.
#pragma once

#include <functional>
#include <memory>

#include <boost/asio/ip/tcp.hpp>

#include "common/net/asio_connection.h"

namespace baton {

using OnSocket = std::function<void(boost::asio::ip::tcp::socket)>;

// Accepts connections while `shared` is below its socket limit. Returns unavailable if the port is
// taken or the address is not local.
Result<std::unique_ptr<Listener>> accept_sockets(const std::shared_ptr<AsioShared>& shared,
                                                 const Address& address, OnSocket on_accept);

}  // namespace baton

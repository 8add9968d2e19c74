#include "common/net/asio_accept.h"

#include <algorithm>
#include <map>
#include <utility>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/v6_only.hpp>

#include "common/net/asio_handshake.h"

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace baton {
namespace {

constexpr std::size_t kTlsHandshakesMin = 4;
constexpr std::size_t kTlsHandshakesMax = 8192;

// Accepts connections until stopped. If descriptors run out or the socket limit is reached, it
// waits and retries.
class AcceptLoop : public std::enable_shared_from_this<AcceptLoop> {
 public:
  AcceptLoop(std::shared_ptr<AsioShared> shared, OnSocket on_accept)
      : acceptor(shared->loop.context()),
        shared_(std::move(shared)),
        on_accept_(std::move(on_accept)) {}

  void accept_next() {
    if (shared_->sockets >= shared_->sockets_max && !make_room()) return accept_later();
    acceptor.async_accept([self = shared_from_this()](const error_code& error, tcp::socket socket) {
      self->accepted(error, std::move(socket));
    });
  }

  void stop() {
    stopped_ = true;
    error_code ignored;
    acceptor.close(ignored);
    shared_->loop.cancel(retry_);
    while (!shaking_.empty()) forget(shaking_.begin()->first).handshake->abandon();
    // Clear the callback later, because on_accept itself may be calling stop().
    shared_->loop.post([self = shared_from_this()] { self->on_accept_ = nullptr; });
  }

  tcp::acceptor acceptor;

 private:
  struct Shaking {
    std::shared_ptr<AsioHandshake> handshake;
    std::string peer;
    Loop::TimerId timer;
  };

  void accepted(const error_code& error, tcp::socket socket) {
    if (stopped_ || shared_->stopped) return;
    if (!error) {
      auto owned = std::make_unique<AsioSocket>(shared_, std::move(socket));
      shared_->tls ? shake_hands(std::move(owned)) : on_accept_(std::move(owned));
      if (!stopped_) accept_next();
      return;
    }
    if (error == asio::error::connection_aborted || error == asio::error::interrupted)
      return accept_next();
    shared_->logger.error("cannot accept connections",
                          {kv("error", error.message()),
                           kv("hint", "check the limit of open files (ulimit -Hn, LimitNOFILE=)")});
    accept_later();
  }

  bool make_room() {
    if (!shared_->end_lingering_socket) return false;
    if (shared_->end_lingering_socket()) return true;
    if (shaking_.size() < kTlsHandshakesMin) return false;
    give_up(shaking_.begin()->first, "too many connections");
    return true;
  }

  void accept_later() {
    retry_ = shared_->loop.call_after(shared_->options.accept_backoff, [self = shared_from_this()] {
      if (!self->stopped_) self->accept_next();
    });
  }

  void shake_hands(AsioSocketPtr socket) {
    // Silent strangers must leave sockets for those who finish.
    if (shaking_.size() >=
        std::clamp(shared_->sockets_max / 2, kTlsHandshakesMin, kTlsHandshakesMax))
      give_up(shaking_.begin()->first, "too many unfinished handshakes");
    const std::uint64_t number = ++accepted_;
    Shaking& shaking = shaking_[number];
    shaking.peer = socket->remote_address();
    shaking.timer = shared_->loop.call_after(shared_->options.handshake_timeout, [this, number] {
      give_up(number, "not finished in time");
    });
    shaking.handshake = std::make_shared<AsioHandshake>(
        std::move(socket), [this, number](Result<AsioSocketPtr> result) {
          const Shaking ended = forget(number);
          if (!result.ok()) return tell_failure(ended, result.status().message());
          if (!shared_->stopped) on_accept_(std::move(result).value());
        });
    shaking.handshake->start_accepted();
  }

  Shaking forget(std::uint64_t number) {
    Shaking shaking = std::move(shaking_.extract(number).mapped());
    shared_->loop.cancel(shaking.timer);
    return shaking;
  }

  void give_up(std::uint64_t number, const std::string& why) {
    const Shaking ended = forget(number);
    ended.handshake->abandon();
    tell_failure(ended, why);
  }

  // A load balancer's check connects and says nothing.
  void tell_failure(const Shaking& ended, const std::string& why) {
    if (ended.handshake->was_answered())
      shared_->logger.warn("TLS handshake failed",
                           {kv("peer", ended.peer), kv("reason", why),
                            kv("hint", "see docs/runbooks/cannot-connect.md")});
  }

  const std::shared_ptr<AsioShared> shared_;
  OnSocket on_accept_;
  std::map<std::uint64_t, Shaking> shaking_;  // oldest first
  std::uint64_t accepted_ = 0;
  Loop::TimerId retry_ = 0;
  bool stopped_ = false;
};

class AsioListener final : public Listener {
 public:
  AsioListener(std::shared_ptr<AcceptLoop> accept_loop, Address address)
      : accept_loop_(std::move(accept_loop)), address_(std::move(address)) {}
  ~AsioListener() override { accept_loop_->stop(); }
  AsioListener(const AsioListener&) = delete;
  AsioListener& operator=(const AsioListener&) = delete;

  [[nodiscard]] Address address() const override { return address_; }

 private:
  const std::shared_ptr<AcceptLoop> accept_loop_;
  const Address address_;
};

Result<tcp::endpoint> resolve_now(AsioLoop& loop, const Address& address) {
  error_code error;
  const auto ip = asio::ip::make_address(address.host, error);
  if (!error) return tcp::endpoint(ip, address.port);
  tcp::resolver resolver(loop.context());
  const auto results = resolver.resolve(address.host, std::to_string(address.port), error);
  if (!error && !results.empty()) return results.begin()->endpoint();
  return Status(ErrorCode::kUnavailable,
                "cannot listen on " + address.to_string() + ": " + error.message(),
                ErrorCause::kCannotListen);
}

// Stops at the first step that fails and returns its error.
error_code bind_to(tcp::acceptor& acceptor, tcp::endpoint endpoint) {
  error_code error;
  acceptor.open(endpoint.protocol(), error);
  // [::] means every address, whatever the system's default, and also on a kernel without IPv6.
  if (endpoint.address() == asio::ip::address_v6::any()) {
    if (!error) acceptor.set_option(asio::ip::v6_only(false), error);
    if (error == asio::error::address_family_not_supported) {
      endpoint.address(asio::ip::address_v4::any());
      acceptor.open(endpoint.protocol(), error);
    }
  }
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  return error;
}

}  // namespace

Result<std::unique_ptr<Listener>> accept_sockets(const std::shared_ptr<AsioShared>& shared,
                                                 const Address& address, OnSocket on_accept) {
  BATON_ASSIGN_OR_RETURN(const tcp::endpoint endpoint, resolve_now(shared->loop, address));
  auto accept_loop = std::make_shared<AcceptLoop>(shared, std::move(on_accept));
  if (const error_code error = bind_to(accept_loop->acceptor, endpoint)) {
    return Status(ErrorCode::kUnavailable,
                  "cannot listen on " + address.to_string() + ": " + error.message(),
                  ErrorCause::kCannotListen);
  }
  const Address bound{address.host, accept_loop->acceptor.local_endpoint().port()};
  accept_loop->accept_next();
  return std::unique_ptr<Listener>(std::make_unique<AsioListener>(std::move(accept_loop), bound));
}

}  // namespace baton

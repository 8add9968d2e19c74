#include "common/net/asio_dial.h"

#include <algorithm>
#include <utility>

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace baton {
namespace {

// Detects a socket connected to itself. The kernel may pick an unused loopback target port as the
// source port, which would keep a restarting daemon from binding it.
bool is_own_end(const tcp::socket& socket) {
  error_code local_error;
  error_code remote_error;
  const auto local = socket.local_endpoint(local_error);
  const auto remote = socket.remote_endpoint(remote_error);
  return !local_error && !remote_error && local == remote;
}

}  // namespace

AsioDial::AsioDial(std::shared_ptr<AsioShared> shared, Address address, Done done)
    : shared_(std::move(shared)), address_(std::move(address)), done_(std::move(done)) {}

void AsioDial::start(Duration timeout) {
  timer_ = shared_->loop.call_after(timeout, [self = shared_from_this()] {
    const char* why = self->addresses_.empty() ? ": the name lookup has not finished"
                      : self->handshake_       ? " to the TLS handshake"
                                               : "";
    self->finish(
        Status(ErrorCode::kDeadlineExceeded, "no answer from " + self->address_.to_string() + why));
  });
  error_code not_numeric;
  asio::ip::make_address(address_.host, not_numeric);
  if (!not_numeric) {
    shared_->loop.post([self = shared_from_this()] { self->found({self->address_.host}); });
    return;
  }
  shared_->lookup->find(address_.host, weak_from_this(),
                        [this](const Result<HostAddresses>& addresses) {
                          if (!addresses.ok()) return fail(addresses.status().message());
                          found(addresses.value());
                        });
}

void AsioDial::found(const HostAddresses& addresses) {
  if (finished_) return;
  addresses_ = addresses;
  try_next();
}

void AsioDial::try_next() {
  shared_->loop.cancel(std::exchange(next_timer_, 0));
  const std::size_t at = next_++;
  const auto socket = std::make_shared<Socket>(shared_->loop.context());
  trying_.push_back(socket);
  error_code wrong;
  const tcp::endpoint endpoint(asio::ip::make_address(addresses_[at], wrong), address_.port);
  if (next_ < addresses_.size()) {
    next_timer_ = shared_->loop.call_after(shared_->options.next_address_after,
                                           [self = shared_from_this()] { self->try_next(); });
  }
  if (wrong) return tried(at, socket, wrong);
  socket->async_connect(endpoint, [self = shared_from_this(), at, socket](const error_code& error) {
    if (std::ranges::count(self->trying_, socket) > 0) self->tried(at, socket, error);
  });
}

void AsioDial::tried(std::size_t at, const std::shared_ptr<Socket>& socket, error_code error) {
  if (!error && is_own_end(*socket)) error = asio::error::connection_refused;
  std::erase(trying_, socket);
  if (!error) {
    stop_trying();
    if (addresses_.size() > 1) {
      shared_->lookup->connected(address_.host, addresses_[at]);
      on_end_ = [lookup = shared_->lookup, host = address_.host, address = addresses_[at]] {
        lookup->ended(host, address);
      };
    }
    auto connected = std::make_unique<AsioSocket>(shared_, std::move(*socket));
    return shared_->tls && !stays_plain_ ? shake_hands(at, std::move(connected))
                                         : succeed(std::move(connected));
  }
  error_code ignored;
  socket->close(ignored);
  if (next_ < addresses_.size()) {
    try_next();
  } else if (trying_.empty()) {
    fail(error.message());
  }
}

void AsioDial::stop_trying() {
  shared_->loop.cancel(std::exchange(next_timer_, 0));
  error_code ignored;
  for (const auto& socket : std::exchange(trying_, {})) socket->close(ignored);
}

void AsioDial::shake_hands(std::size_t at, AsioSocketPtr socket) {
  // The timer keeps this object.
  handshake_ =
      std::make_shared<AsioHandshake>(std::move(socket), [this, at](Result<AsioSocketPtr> result) {
        const auto self = shared_from_this();
        const bool answered = std::exchange(handshake_, nullptr)->was_answered();
        if (result.ok()) return succeed(std::move(result).value());
        if (answered) return fail(result.status().message(), result.status().code());
        const Protection& protection = shared_->tls->protection();
        if (!protection.tls_optional || protection.auth)
          return fail(
              "it does not answer TLS: it may be stopping, or down behind a proxy; does it run "
              "with --tls-dir?",
              ErrorCode::kUnavailable, ErrorCause::kTlsMismatch);
        stays_plain_ = true;
        next_ = at;
        try_next();
      });
  Tls& tls = *shared_->tls;
  handshake_->start_dialled(tls.is_daemon() ? TlsFilter::of_daemon(tls.context(), address_.host)
                                            : TlsFilter::of_client(tls.context(), address_.host));
}

void AsioDial::succeed(AsioSocketPtr socket) {
  const auto stream = std::make_shared<AsioStream>(std::move(socket));
  stream->set_on_end(std::exchange(on_end_, {}));
  finish(ConnectionPtr(std::make_shared<AsioConnection>(stream)));
}

void AsioDial::fail(const std::string& why, ErrorCode code, ErrorCause cause) {
  finish(Status(code, "cannot connect to " + address_.to_string() + ": " + why, cause));
}

void AsioDial::finish(Result<ConnectionPtr> result) {
  if (std::exchange(finished_, true)) return;
  shared_->loop.cancel(timer_);
  stop_trying();
  if (handshake_) handshake_->abandon();
  if (on_end_) on_end_();
  const Done done = std::move(done_);
  if (!shared_->stopped) done(std::move(result));
}

}  // namespace baton

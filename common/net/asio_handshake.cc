#include "common/net/asio_handshake.h"

#include <utility>

#include <boost/asio/write.hpp>
#include <poll.h>

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace baton {
namespace {

constexpr std::size_t kStepBytesMax = std::size_t{16} << 10;

Status hung_up() {
  return {ErrorCode::kUnavailable, "the other end closed the connection during the TLS handshake"};
}

bool has_hung_up(tcp::socket& socket) {
  pollfd state{socket.native_handle(), POLLRDHUP, 0};
  return ::poll(&state, 1, 0) == 1;
}

}  // namespace

AsioHandshake::AsioHandshake(AsioSocketPtr socket, Done done)
    : shared_(socket->shared()), socket_(std::move(socket)), done_(std::move(done)) {}

void AsioHandshake::start_dialled(std::unique_ptr<TlsFilter> filter) {
  filter_ = std::move(filter);
  dialled_ = between_daemons_ = true;  // A client has no queue, so the rank is only a daemon's.
  shared_->loop.post([self = shared_from_this()] {
    if (self->done_) self->await_turn(HandshakeQueue::Rank::kDaemon);
  });
}

std::string_view AsioHandshake::peek(error_code& error) {
  char* buffer = shared_->read_buffer.data();
  return {buffer, socket_->tcp().receive(asio::buffer(buffer, kStepBytesMax),
                                         tcp::socket::message_peek, error)};
}

void AsioHandshake::await_input() {
  socket_->tcp().async_wait(tcp::socket::wait_read, [self = shared_from_this()](const error_code&) {
    if (self->done_) self->on_input();
  });
}

void AsioHandshake::on_input() {
  error_code error;
  const std::string_view bytes = peek(error);
  if (error == asio::error::would_block || error == asio::error::interrupted) return await_input();
  if (!status_.ok()) return error ? finish(status_) : discard_input();
  if (error) return finish(hung_up());
  answered_ = true;
  if (!filter_ && !TlsFilter::is_tls(bytes)) return finish({});
  if (!filter_) between_daemons_ = TlsFilter::claims_to_be_daemon(bytes);
  using enum HandshakeQueue::Rank;
  await_turn(between_daemons_ ? kDaemon : filter_ ? kBegun : kNew);
}

void AsioHandshake::await_turn(HandshakeQueue::Rank rank) {
  HandshakeQueue* queue = shared_->tls->queue();
  if (queue == nullptr) return take_turn();
  ticket_ = queue->await_turn(rank, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->take_turn();
  });
}

void AsioHandshake::take_turn() {
  if (!filter_) {
    if (has_hung_up(socket_->tcp())) return finish(hung_up());
    filter_ = TlsFilter::accepting(
        shared_->tls->context(), shared_->is_door && shared_->tls->protection().doors_take_tls_1_2);
  }
  error_code seen_next_time;
  input_ = answered_ ? peek(seen_next_time) : "";
  // It must not own the handshake, whose socket only the loop may close.
  const auto compute = [this] {
    std::string_view unused = input_;
    status_ = filter_->shake_hands(unused);
    input_.resize(input_.size() - unused.size());
  };
  if (HandshakeQueue* queue = shared_->tls->queue())
    return queue->run(compute, [self = shared_from_this()] { self->on_computed(); });
  compute();
  on_computed();
}

void AsioHandshake::on_computed() {
  if (!done_) return;
  error_code seen_next_time;
  if (!input_.empty()) socket_->tcp().receive(asio::buffer(input_), 0, seen_next_time);
  input_ = {};
  const auto sent = [self = shared_from_this()](const error_code& error, std::size_t) {
    if (!self->done_) return;
    self->filter_->output() = std::string();
    if (error) return self->finish(self->status_.ok() ? hung_up() : self->status_);
    if (self->status_.ok())
      return self->filter_->is_established() ? self->finish({}) : self->await_input();
    if (self->dialled_) return self->finish(self->status_);
    // Closing with unread input would reset the connection, and the client would not learn why.
    self->socket_->end_sending();
    self->await_input();
  };
  asio::async_write(socket_->tcp(), asio::buffer(filter_->output()), sent);
}

void AsioHandshake::discard_input() {
  error_code seen_next_time;
  socket_->tcp().receive(asio::buffer(shared_->read_buffer), 0, seen_next_time);
  await_input();
}

void AsioHandshake::finish(const Status& status) {
  const auto self = shared_from_this();
  const Done done = std::exchange(done_, nullptr);
  if (!status.ok()) {
    if (answered_) ++shared_->tls->counts.handshakes_failed;
    socket_->close();
    return done(status);
  }
  if (filter_) ++shared_->tls->counts.handshakes;
  socket_->secure(std::move(filter_));
  done(std::move(socket_));
}

void AsioHandshake::abandon() {
  if (!std::exchange(done_, nullptr)) return;
  if (answered_) ++shared_->tls->counts.handshakes_failed;
  if (ticket_) shared_->tls->queue()->cancel(*ticket_);
  socket_->close();
}

}  // namespace baton

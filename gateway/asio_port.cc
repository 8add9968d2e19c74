#include "gateway/asio_port.h"

#include <chrono>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include <netinet/tcp.h>

#include "common/net/asio_accept.h"

namespace baton {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

constexpr std::size_t kKeptBufferBytes = std::size_t{16} << 10;
// Otherwise the kernel takes megabytes, and reports room only after a third of them were read.
constexpr int kUnsentBytesMax = 32 << 10;
// A closing socket waits this long for the other end's next bytes, and that long in total.
constexpr Duration kLingerSilence = std::chrono::seconds(5);
constexpr Duration kLingerMax = std::chrono::minutes(5);

class Socket;
// The sockets of one port that wait for the other end to close, oldest first.
using Lingering = std::list<std::weak_ptr<Socket>>;

// Pending Asio handlers keep the socket alive, possibly after its owner has dropped it.
class Socket final : public ByteStream, public std::enable_shared_from_this<Socket> {
 public:
  Socket(AsioSocketPtr socket, std::shared_ptr<Lingering> lingering)
      : shared_(socket->shared()), socket_(std::move(socket)), lingering_(std::move(lingering)) {
    (void)::setsockopt(socket_->tcp().native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT,
                       &kUnsentBytesMax, sizeof kUnsentBytesMax);
    const Result<Address> remote = parse_address(socket_->remote_address());
    host_ = remote.ok() ? remote.value().host : "unknown";
  }

  void start(Events events) override {
    events_ = std::move(events);
    await_bytes();
  }

  void write(std::string_view bytes) override {
    if (closing_) return;
    out_ += bytes;
    flush_soon();
  }
  [[nodiscard]] std::size_t bytes_queued() const override { return out_.size() - written_; }

  void set_reading(bool reading) override {
    paused_ = !reading;
    await_bytes();
  }

  // Keep reading while closing: unread bytes would reset the connection, and the other end would
  // lose the last response. Many clients read it only after they have sent their whole request.
  void close() override {
    if (std::exchange(closing_, true)) return;
    place_ = lingering_->insert(lingering_->end(), weak_from_this());
    linger(shared_->loop.now() + kLingerMax);
    set_reading(true);
    flush_soon();
  }

  [[nodiscard]] const std::string& remote_host() const override { return host_; }
  Status admit() override { return socket_->admit(v1::ROLE_CLIENT, std::nullopt); }
  [[nodiscard]] bool has_tls() const override { return socket_->is_encrypted(); }
  [[nodiscard]] Shown shown() const override { return socket_->shown(); }

  void drop() {
    if (!closing_) shut();
  }

  void shut() {
    closing_ = true;
    socket_->close();
    if (place_) lingering_->erase(*place_);
    place_.reset();
    shared_->loop.cancel(std::exchange(close_timer_, 0));
  }

 private:
  void linger(MonoTime until) {
    heard_ = false;
    close_timer_ = shared_->loop.call_after(kLingerSilence, [self = shared_from_this(), until] {
      self->heard_ && self->shared_->loop.now() < until ? self->linger(until) : self->shut();
    });
  }

  // No read is pending after the end of the input, so nothing else would notice a reset.
  void await_reset() {
    socket_->tcp().async_wait(tcp::socket::wait_error,
                              [self = shared_from_this()](const error_code& waited) {
                                if (!waited) self->fail();
                              });
  }

  void await_bytes() {
    if (paused_ || ended_ || !socket_->tcp().is_open()) return;
    socket_->await([self = shared_from_this()] { self->read(); });
  }

  void read() {
    if (paused_ || !socket_->tcp().is_open()) return;
    const std::string_view bytes = socket_->take();
    if (bytes.empty() && socket_->has_failed()) return fail();
    if (bytes.empty() && socket_->has_ended()) {
      ended_ = true;
      if (closing_) return flush_soon();
      await_reset();
      return events_.on_end();
    }
    heard_ = true;
    if (!closing_ && !bytes.empty()) events_.on_bytes(bytes);
    await_bytes();
  }

  void flush_soon() {
    if (!std::exchange(flushing_, true))
      shared_->loop.post_send([self = shared_from_this()] { self->flush(); });
  }

  void flush() {
    error_code error;
    const std::size_t queued = bytes_queued();
    if (queued > 0) written_ += socket_->write_some(std::string_view(out_).substr(written_), error);
    if (error && error != asio::error::would_block) return fail();
    if (written_ >= bytes_queued()) out_.erase(0, std::exchange(written_, 0));
    flushing_ = !out_.empty();
    if (flushing_) {
      socket_->tcp().async_wait(tcp::socket::wait_write,
                                [self = shared_from_this()](const error_code& waited) {
                                  if (!waited) self->flush();
                                });
    } else if (closing_) {
      if (ended_) return shut();
      socket_->end_sending();
    } else if (out_.capacity() > kKeptBufferBytes) {
      out_.shrink_to_fit();
    }
    if ((!error || bytes_queued() < queued) && !closing_) events_.on_writable();
  }

  void fail() {
    const bool tell = !closing_;
    shut();
    if (tell) events_.on_broken();
  }

  const std::shared_ptr<AsioShared> shared_;
  const AsioSocketPtr socket_;
  const std::shared_ptr<Lingering> lingering_;
  std::optional<Lingering::iterator> place_;
  std::string host_;
  Events events_;
  std::string out_;
  std::size_t written_ = 0;  // bytes of out_ that were sent
  Loop::TimerId close_timer_ = 0;
  bool flushing_ = false;
  bool paused_ = false;
  bool heard_ = false;    // bytes came since linger()
  bool ended_ = false;    // the other end has stopped sending
  bool closing_ = false;  // no more callbacks run
};

}  // namespace

Result<std::unique_ptr<Listener>> open_port(
    AsioLoop& loop, Logger& logger, const Address& address, std::size_t sockets_max,
    std::shared_ptr<Tls> tls, std::function<void(std::shared_ptr<ByteStream>)> on_accept) {
  const auto shared = std::make_shared<AsioShared>(loop, logger, AsioTransportOptions());
  shared->sockets_max = sockets_max;
  shared->tls = std::move(tls);
  shared->is_door = true;
  const auto lingering = std::make_shared<Lingering>();
  shared->end_lingering_socket = [lingering] {
    const std::shared_ptr<Socket> oldest = lingering->empty() ? nullptr : lingering->front().lock();
    if (oldest) oldest->shut();
    return oldest != nullptr;
  };
  return accept_sockets(
      shared, address, [lingering, on_accept = std::move(on_accept)](AsioSocketPtr accepted) {
        const auto socket = std::make_shared<Socket>(std::move(accepted), lingering);
        on_accept({socket.get(), [socket](ByteStream*) { socket->drop(); }});
      });
}

}  // namespace baton

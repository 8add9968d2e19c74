#include "common/net/local_transport.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "common/net/frame.h"

namespace baton {
namespace {

// The unread frames of one end. They are delivered in a later loop turn.
struct Inbox : std::enable_shared_from_this<Inbox> {
  struct Letter {
    v1::FrameType type;
    std::uint64_t request_id;
    std::size_t metadata_bytes;
    std::string bytes;  // metadata, then payload
  };

  explicit Inbox(Loop& own_loop) : loop(own_loop) {}

  void wake() {
    if (std::exchange(woken, true)) return;
    loop.post([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->deliver();
    });
  }

  void deliver() {
    woken = false;
    if (!events.on_closed) return;  // not started yet, or closed
    while (!letters.empty() && !paused) {
      const Letter letter = std::move(letters.front());
      letters.pop_front();
      bytes -= letter.bytes.size();
      if (letter.bytes.size() > frame_bytes_max)
        return close({ErrorCode::kTooLarge, "the frame is larger than this connection allows"});
      const std::string_view all = letter.bytes;
      events.on_frame({letter.type, letter.request_id, all.substr(0, letter.metadata_bytes),
                       all.substr(letter.metadata_bytes)});
    }
    if (!paused && std::exchange(held_up, false)) {
      const auto sender = other.lock();
      if (sender && !sender->end && sender->events.on_writable) sender->events.on_writable();
    }
    if (end && letters.empty() && !dropped) std::exchange(events, {}).on_closed(*end);
  }

  // Discards this end's input. The other end receives its pending frames and then the close.
  void close(Status reason) {
    letters.clear();
    bytes = 0;
    if (!end) end = std::move(reason);
    wake();
    if (const auto far = other.lock(); far && !far->end) {
      far->end = Status(ErrorCode::kUnavailable, "the other end closed the connection");
      far->wake();
    }
  }

  Loop& loop;
  std::weak_ptr<Inbox> other;
  Connection::Events events;
  std::deque<Letter> letters;
  std::size_t bytes = 0;
  std::size_t frame_bytes_max = kFrameBytesBeforeHello;
  std::optional<Status> end;
  bool woken = false;
  bool paused = false;
  bool held_up = false;  // was paused, so the sender may be waiting for on_writable
  bool dropped = false;  // its owner is gone
};

class LocalConnection final : public Connection {
 public:
  explicit LocalConnection(std::shared_ptr<Inbox> inbox, Shown shown = {})
      : inbox_(std::move(inbox)), shown_(std::move(shown)) {}
  ~LocalConnection() override {
    inbox_->dropped = true;
    inbox_->close(Status());
  }

  void start(Events events) override {
    inbox_->events = std::move(events);
    inbox_->wake();
  }

  void send(v1::FrameType type, std::uint64_t request_id,
            const google::protobuf::MessageLite& metadata,
            std::span<const std::string_view> payload) override {
    const auto far = inbox_->other.lock();
    if (!far || inbox_->end) return;
    std::string bytes = metadata.SerializeAsString();
    const std::size_t metadata_bytes = bytes.size();
    for (const std::string_view piece : payload) bytes += piece;
    far->bytes += bytes.size();
    far->letters.push_back({type, request_id, metadata_bytes, std::move(bytes)});
    far->wake();
  }

  void close(Status reason) override { inbox_->close(std::move(reason)); }

  // Only a paused receiver counts as slow. An active one takes everything in the next turn.
  [[nodiscard]] std::size_t bytes_queued() const override {
    const auto far = inbox_->other.lock();
    return far && far->paused ? far->bytes : 0;
  }
  void pause_reading() override { inbox_->paused = inbox_->held_up = true; }
  void resume_reading() override {
    inbox_->paused = false;
    inbox_->wake();
  }
  void set_frame_bytes_max(std::size_t bytes) override { inbox_->frame_bytes_max = bytes; }
  [[nodiscard]] std::string remote_address() const override { return "local:0"; }
  [[nodiscard]] Shown shown() const override { return shown_; }
  [[nodiscard]] bool is_in_process() const override { return true; }

 private:
  const std::shared_ptr<Inbox> inbox_;
  const Shown shown_;
};

struct LocalListener final : Listener {
  [[nodiscard]] Address address() const override { return outer->address(); }

  std::unique_ptr<Listener> outer;
  std::shared_ptr<std::function<void(ConnectionPtr)>> on_accept;
};

}  // namespace

void LocalTransport::connect(const Address& address, Duration timeout,
                             std::function<void(Result<ConnectionPtr>)> done) {
  const auto port = std::ranges::find(ports_, address, &Port::address);
  if (port == ports_.end()) return outer_.connect(address, timeout, std::move(done));
  loop_.post([&loop = loop_, listener = port->on_accept, shown = shown_, done = std::move(done)] {
    const auto on_accept = listener.lock();
    if (!on_accept) return done(Status(ErrorCode::kUnavailable, "this manager is stopping"));
    const auto near = std::make_shared<Inbox>(loop);
    const auto far = std::make_shared<Inbox>(loop);
    near->other = far;
    far->other = near;
    (*on_accept)(std::make_shared<LocalConnection>(far, shown));
    done(ConnectionPtr(std::make_shared<LocalConnection>(near)));
  });
}

std::unique_ptr<Transport> LocalTransport::showing(Shown shown) const {
  auto copy = std::make_unique<LocalTransport>(*this);
  copy->shown_ = std::move(shown);
  return copy;
}

Result<std::unique_ptr<Listener>> LocalTransport::listen(
    const Address& address, std::function<void(ConnectionPtr)> on_accept) {
  auto listener = std::make_unique<LocalListener>();
  BATON_ASSIGN_OR_RETURN(listener->outer, outer_.listen(address, on_accept));
  listener->on_accept = std::make_shared<std::function<void(ConnectionPtr)>>(std::move(on_accept));
  std::erase_if(ports_, [](const Port& port) { return port.on_accept.expired(); });
  ports_.push_back({listener->address(), listener->on_accept});
  return std::unique_ptr<Listener>(std::move(listener));
}

}  // namespace baton

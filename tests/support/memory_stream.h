// MemoryCaller: the far end of a door's ByteStream, in memory.
//
//   MemoryCaller caller;
//   door.accept(caller.stream());
//   caller.send("GET /livez HTTP/1.1\r\n\r\n");
//   caller.receive();
//
// The door hears of everything inside these calls, so they are not for its own callbacks.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "gateway/byte_stream.h"

namespace baton::testing {

class MemoryCaller {
 public:
  // Returns the door's end of the stream. Call it only once.
  std::shared_ptr<ByteStream> stream() {
    return {end_.get(), [end = end_](ByteStream*) { end->close(); }};
  }

  // Delivers the bytes even while the door is not reading().
  void send(std::string_view bytes) {
    if (!closed()) end_->events.on_bytes(bytes);
  }
  // Returns the door's output since the last call. Output counts as unread until then.
  std::string receive() {
    std::string bytes = std::exchange(end_->written, {});
    if (!bytes.empty() && !closed()) end_->events.on_writable();
    return bytes;
  }
  void stop_sending() {
    if (!closed()) end_->events.on_end();
  }
  void break_off() {
    if (!closed()) end_->events.on_broken();
  }

  [[nodiscard]] bool closed() const { return end_->closed; }
  [[nodiscard]] bool reading() const { return end_->reading; }

 private:
  struct End final : ByteStream {
    void start(Events given) override { events = std::move(given); }
    void write(std::string_view bytes) override { written += bytes; }
    [[nodiscard]] std::size_t bytes_queued() const override { return written.size(); }
    void set_reading(bool wanted) override { reading = wanted; }
    void close() override { closed = true; }
    [[nodiscard]] const std::string& remote_host() const override { return host; }

    Events events;
    std::string written;
    std::string host = "127.0.0.1";
    bool reading = true;
    bool closed = false;
  };

  std::shared_ptr<End> end_ = std::make_shared<End>();
};

}  // namespace baton::testing

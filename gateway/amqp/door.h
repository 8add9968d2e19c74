// Door: the AMQP 0-9-1 side of one manager, from the bytes of its connections to the client library.
//
// It uses no sockets (asio_port.h has them), and runs on the manager's loop. Every manager has one,
// also without a port, because any may have to clear up after the others. docs/internals/amqp.md
// explains the design.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "client/turn_timer.h"
#include "gateway/amqp/cluster/door_options.h"
#include "gateway/byte_stream.h"

namespace baton::amqp {

class Connection;
struct Broker;

class Door {
 public:
  // The loop and the logger must outlive the door.
  Door(Loop& loop, Logger& logger, DoorOptions options);
  ~Door();
  Door(const Door&) = delete;
  Door& operator=(const Door&) = delete;

  void accept(std::shared_ptr<ByteStream> stream);
  [[nodiscard]] DoorCounts counts() const;
  // Confirms what it has taken, gives deliveries back and closes. Calls `done` within 3 s.
  void close(Closure done);

 private:
  void tick();

  client::TurnTimer ticks_;
  const std::unique_ptr<Broker> broker_;
  std::map<std::uint64_t, std::unique_ptr<Connection>> connections_;
  std::uint64_t accepted_ = 0;
  bool is_ticking_ = false;
  bool is_closing_ = false;
  MonoTime close_by_{};
  Closure on_closed_;
};

}  // namespace baton::amqp

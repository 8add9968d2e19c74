// Door: the HTTP side of one daemon, from the bytes of its connections to the client library.
//
// It uses no sockets (asio_port.h has them), so the simulation can run it unchanged. Everything
// runs on the node's loop, except for the parsing and writing of large JSON.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "common/base/logger.h"
#include "common/base/loop.h"
#include "gateway/byte_stream.h"
#include "gateway/http/conversation.h"
#include "gateway/http/door_options.h"

namespace baton::http {

class Site;

struct DoorCounts {
  std::size_t connections = 0;
  std::uint64_t responses[5] = {};  // 1xx to 5xx
};

class Door {
 public:
  // The loop and the logger must outlive the door. Returns invalid_argument for a malformed name or
  // origin.
  static Result<std::unique_ptr<Door>> open(Loop& loop, Logger& logger, DoorOptions options);
  ~Door();

  void accept(std::shared_ptr<ByteStream> stream);
  [[nodiscard]] DoorCounts counts() const;

  // Makes /readyz return 503. All other requests are still served.
  void announce_drain();
  // Ends waits and streams, answers open requests and closes. Calls `done` within 3 s.
  void close(Closure done);

 private:
  Door(Loop& loop, Logger& logger, const DoorOptions& options, std::unique_ptr<Site> site);
  void serve(std::uint64_t number, const ExchangePtr& exchange);
  [[nodiscard]] bool is_over_limit() const {
    return conversations_.size() - extra_.size() > connections_max_;
  }
  void forget(std::uint64_t number);
  void report_if_closed();
  void watch_deadlines();
  void tell_all(void (Conversation::*what)());

  Logger& logger_;
  const std::size_t connections_max_;
  const std::size_t extra_connections_max_;
  const std::unique_ptr<Site> site_;
  ServerState server_;
  // Destroyed before the site.
  std::map<std::uint64_t, std::shared_ptr<Conversation>> conversations_;
  std::set<std::uint64_t>
      extra_;  // The conversations beyond the limit that have sent no request yet.
  std::uint64_t accepted_ = 0;
  Loop::TimerId deadline_timer_ = 0;
  Loop::TimerId close_timer_ = 0;
  bool closing_ = false;
  Closure on_closed_;
};

}  // namespace baton::http

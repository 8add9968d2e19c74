// Conversation: the requests and responses of one connection.
//
// Requests are handled one at a time, so pipelined requests take effect and are answered in order.
// Reading pauses while the caller does not read its responses.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/base/loop.h"
#include "gateway/byte_stream.h"
#include "gateway/http/exchange.h"
#include "gateway/http/request_reader.h"

namespace baton::http {

// State shared by the conversations of one door. It outlives them.
struct ServerState {
  Loop& loop;
  std::size_t body_bytes_max;
  std::function<void(const ExchangePtr&)> handle;
  bool draining = false;       // every response closes its connection
  std::size_t body_bytes = 0;  // total over all unanswered requests
  std::uint64_t responses[5] = {};
  std::int64_t date_second = -1;
  std::string date = {};  // the Date header for that second
};

class Conversation : public std::enable_shared_from_this<Conversation> {
 public:
  // `on_over` runs once, and may drop the conversation.
  Conversation(ServerState& server, std::shared_ptr<ByteStream> stream, Closure on_over);
  ~Conversation();

  void start();
  // Responds with this problem and closes.
  void refuse(const Problem& problem);
  // To be called about once a second.
  void check_deadlines();
  // Closes the conversation once the current request is answered.
  void wind_up();
  void abort();

 private:
  friend class Exchange;

  void advance();
  bool read_request(std::string_view& bytes);
  void begin_exchange();
  void respond(Response response);
  void write_head(const Response& response, std::optional<std::size_t> length);
  void write_piece(std::string_view piece);
  void write(std::string_view bytes);
  void end_exchange();
  Exchange::Hooks detach();
  void run_hook(Closure Exchange::Hooks::* hook);
  void count_body(std::size_t bytes);
  [[nodiscard]] bool behind() const;
  [[nodiscard]] bool hung_up() const;

  ServerState& server_;
  std::shared_ptr<ByteStream> stream_;  // null once the conversation is over
  const Closure on_over_;
  std::string unread_;
  std::optional<RequestReader> reader_;  // while a request is coming
  ExchangePtr exchange_;                 // while it is being answered
  std::size_t body_bytes_ = 0;
  MonoTime since_;       // when the idle time or the current request began
  MonoTime written_at_;  // when the caller last read bytes or had none waiting
  bool ended_ = false;   // the caller sends no more
  bool last_ = false;    // no further request is read
  bool winding_up_ = false;
  bool advancing_ = false;
};

}  // namespace baton::http

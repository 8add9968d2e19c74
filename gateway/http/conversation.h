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
#include "gateway/http/loop_share.h"
#include "gateway/http/request_reader.h"

namespace baton::http {

// State shared by the conversations of one door. It outlives them.
struct ServerState {
  Loop& loop;
  std::size_t body_bytes_max;
  Worker* worker = nullptr;    // if null, the loop does all work
  bool draining = false;       // every response closes its connection
  std::size_t body_bytes = 0;  // total over all unanswered requests
  std::uint64_t responses[5] = {};
  std::int64_t date_second = -1;
  std::string date = {};  // the Date header for that second
  LoopShare share{loop};
};

class Conversation : public std::enable_shared_from_this<Conversation> {
 public:
  using Handler = std::function<void(const ExchangePtr&)>;

  // `handle` gets each request. `on_over` runs once, and may drop the conversation.
  Conversation(ServerState& server, std::shared_ptr<ByteStream> stream, Handler handle,
               Closure on_over);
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
  bool gets_turn();
  bool read_request(std::string_view& bytes);
  void begin_exchange();
  void respond(Response response);
  void write_head(const Response& response, std::optional<std::size_t> length);
  void write_piece(std::string_view piece);
  void write(std::string_view bytes);
  void end_exchange();
  Exchange::Hooks detach();
  void set_aside(Closure job, Closure then);
  void run_hook(Closure Exchange::Hooks::* hook);
  void note_progress();
  void count_body(std::size_t bytes);
  [[nodiscard]] bool behind() const;
  [[nodiscard]] bool hung_up() const;

  ServerState& server_;
  std::shared_ptr<ByteStream> stream_;  // null once the conversation is over
  const Handler handle_;
  const Closure on_over_;
  std::string unread_;
  std::optional<RequestReader> reader_;  // while a request is coming
  ExchangePtr exchange_;                 // while it is being answered
  // Owned here, so that a job that waits for the worker is freed when its caller leaves.
  std::shared_ptr<Closure> job_;
  Closure after_job_;
  std::size_t body_bytes_ = 0;
  std::size_t queued_ = 0;         // at the last progress, plus what was written since
  MonoTime since_;                 // when the idle time, the current request or its handling began
  MonoTime written_at_;            // when the caller last read bytes or had none waiting
  MonoTime read_by_;               // when a slow caller will have read what has left the stream
  std::optional<MonoTime> ended_;  // since when the caller sends no more
  bool in_line_ = false;           // for a share of the loop
  bool probed_ = false;            // the next response's first word is written already
  bool last_ = false;              // no further request is read
  bool winding_up_ = false;
  bool advancing_ = false;
};

}  // namespace baton::http

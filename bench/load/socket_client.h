// SocketClient: the buffered TCP connection that the adapters share, so that each makes the same
// system calls: one large read and one write per turn.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "bench/load/client.h"

namespace baton::load {

class SocketClient : public Client {
 public:
  SocketClient(const ClientOptions& options, Observer& observer);
  SocketClient(const SocketClient&) = delete;
  SocketClient& operator=(const SocketClient&) = delete;
  ~SocketClient() override;

  [[nodiscard]] int socket() const override { return socket_; }
  void read() override;
  bool flush() override;

 protected:
  // Handles and removes the first message of `input`. Returns false if that is not yet whole.
  virtual bool take_message(std::string_view& input) = 0;
  // Called when all messages of one read are handled.
  virtual void after_read() {}

  // For the handshake: sends, then blocks until take_message() has set `answered_`.
  void await_answer();

  // Appends texts and decimal numbers to the output.
  template <typename... Parts>
  void put(const Parts&... parts) {
    (put_one(parts), ...);
  }

  const ClientOptions options_;
  Observer& observer_;
  std::string output_;
  bool answered_ = false;

 private:
  void put_one(std::string_view text) { output_ += text; }
  void put_one(std::uint64_t number);

  int socket_;
  std::size_t written_ = 0;  // of output_
  std::string unfinished_;   // the beginning of a message
};

// Remove a line, or so many bytes, and the CRLF behind it. Return nothing if `input` is too short.
std::optional<std::string_view> take_line(std::string_view& input);
std::optional<std::string_view> take_body(std::string_view& input, std::size_t bytes);

// Returns the decimal number that `text` starts with.
std::uint64_t leading_number(std::string_view text);

[[noreturn]] void unexpected_answer(std::string_view answer);

}  // namespace baton::load

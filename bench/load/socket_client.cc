#include "bench/load/socket_client.h"

#include <array>
#include <cerrno>
#include <charconv>
#include <stdexcept>
#include <system_error>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace baton::load {
namespace {

constexpr int kHandshakeMs = 60'000;

int dial(const std::string& address) {
  const std::size_t colon = address.rfind(':');
  sockaddr_in to{};
  to.sin_family = AF_INET;
  std::uint16_t port = 0;
  const char* end = address.data() + address.size();
  if (colon == std::string::npos || std::from_chars(&address[colon + 1], end, port).ptr != end ||
      port == 0 || inet_pton(AF_INET, address.substr(0, colon).c_str(), &to.sin_addr) != 1) {
    throw std::invalid_argument("an address looks like 127.0.0.1:7101, not '" + address + "'");
  }
  to.sin_port = htons(port);
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  if (fd < 0 || ::connect(fd, reinterpret_cast<sockaddr*>(&to), sizeof to) != 0) {
    const int cause = errno;
    ::close(fd);
    throw std::system_error(cause, std::generic_category(), "cannot connect to " + address);
  }
  const int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

}  // namespace

SocketClient::SocketClient(const ClientOptions& options, Observer& observer)
    : options_(options), observer_(observer), socket_(dial(options.address)) {}

SocketClient::~SocketClient() { ::close(socket_); }

void SocketClient::read() {
  static std::array<char, 1 << 20> buffer;  // there is one thread
  const ssize_t got = ::recv(socket_, buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (got < 0 && errno == EAGAIN) return;
  if (got <= 0) throw std::runtime_error(options_.address + " closed the connection");
  std::string_view input(buffer.data(), static_cast<std::size_t>(got));
  if (!unfinished_.empty()) input = unfinished_.append(input);
  for (std::string_view rest = input; !rest.empty() && take_message(rest);) input = rest;
  if (unfinished_.empty()) {
    unfinished_ = input;
  } else {
    unfinished_.erase(0, unfinished_.size() - input.size());
  }
  after_read();
}

bool SocketClient::flush() {
  if (output_.empty()) return true;
  const ssize_t sent = ::send(socket_, output_.data() + written_, output_.size() - written_,
                              MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0 && errno == EAGAIN) return false;
  if (sent < 0) throw std::system_error(errno, std::generic_category(), options_.address);
  written_ += static_cast<std::size_t>(sent);
  if (written_ > output_.size() / 2) {
    output_.erase(0, written_);
    written_ = 0;
  }
  return output_.empty();
}

void SocketClient::await_answer() {
  for (answered_ = false; !answered_; read()) {
    flush();
    pollfd wanted{socket_, POLLIN, 0};
    if (::poll(&wanted, 1, kHandshakeMs) == 0) {
      throw std::runtime_error(options_.address + " does not answer");
    }
  }
}

void SocketClient::put_one(std::uint64_t number) {
  std::array<char, 20> digits{};
  const char* end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
  output_ += std::string_view(digits.data(), end);
}

std::optional<std::string_view> take_line(std::string_view& input) {
  const std::size_t end = input.find('\r');
  if (end == std::string_view::npos) return std::nullopt;
  return take_body(input, end);
}

std::optional<std::string_view> take_body(std::string_view& input, std::size_t bytes) {
  if (input.size() < bytes + 2) return std::nullopt;
  const std::string_view body = input.substr(0, bytes);
  input.remove_prefix(bytes + 2);
  return body;
}

std::uint64_t leading_number(std::string_view text) {
  std::uint64_t number = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), number).ec != std::errc()) {
    unexpected_answer(text);
  }
  return number;
}

void unexpected_answer(std::string_view answer) {
  std::string text(answer.substr(0, 300));
  for (char& c : text) {
    if (c < ' ' || c > '~') c = ' ';
  }
  throw std::runtime_error("the server answered: " + text);
}

}  // namespace baton::load

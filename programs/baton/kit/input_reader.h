// InputReader: reads stdin or a file without blocking the loop. It waits through a private epoll
// instance, so that it need not switch a shared terminal to non-blocking mode.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/posix/stream_descriptor.hpp>

#include "common/base/status.h"
#include "common/base/text/text_decoder.h"
#include "common/net/asio_loop.h"

namespace baton::commands {

class InputReader {
 public:
  // Opens `path`, or stdin for "-". Returns not_found or denied if the file cannot be opened.
  static Result<std::unique_ptr<InputReader>> open(AsioLoop& loop, const std::string& path);
  ~InputReader();

  // Reads one chunk and calls `done` on the loop, never inside this call. An empty chunk marks the
  // end. Only one read may be pending.
  using Done = std::function<void(Result<std::string>)>;
  void read(Done done);

  InputReader(AsioLoop& loop, int file, std::string path);

 private:
  void wait_readable(std::function<void()> then);
  Result<std::string> read_now();

  AsioLoop& loop_;
  int file_;
  std::string path_;
  bool waitable_;
  boost::asio::posix::stream_descriptor poll_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// How to split input into lines.
enum class LineForm : std::uint8_t {
  kText,   // Decode with TextDecoder, and accept CRLF line endings.
  kExact,  // Keep all bytes between newlines.
};

// Splits a byte stream into lines. The last line needs no newline.
class LineSplitter {
 public:
  explicit LineSplitter(LineForm form = LineForm::kText) : form_(form) {}

  // Returns invalid_argument if the input cannot be decoded. Earlier lines remain readable.
  Status add(std::string_view bytes);
  Status end();
  // Returns false if no complete line is available.
  bool next(std::string& line);
  [[nodiscard]] std::size_t bytes() const { return rest_.size() - at_; }

 private:
  LineForm form_;
  TextDecoder decoder_;
  std::string rest_;
  std::size_t at_ = 0;
  bool ended_ = false;
};

}  // namespace baton::commands

// LogBuffer: the head and the tail of one claim's log, cut into chunks. Does no I/O.
//
// Chunks stay here after they were sent, for two reasons. Small ones are merged and sent again as
// one, which keeps the ledger's list short. And all are sent again if their manager is lost.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/log_values.h"

namespace baton::client {

class LogBuffer {
 public:
  // At least this much of the tail is kept, for followers that are behind.
  static constexpr std::uint64_t kTailBytesMin = std::uint64_t{4} << 20;

  struct Chunk {
    std::uint64_t offset = 0;
    std::uint32_t length = 0;
    std::string runs{};  // As in log_chunk.h.
    bool sent = false;

    [[nodiscard]] std::uint64_t end() const { return offset + length; }
  };

  // Holds back a character or colour sequence that is not complete yet.
  void write(LogStream stream, std::string_view bytes);
  // Adds what write() has held back.
  void close();
  // Drops the chunks that a queue with this log_bytes does not need, whether sent or not.
  void trim(std::uint64_t limit);

  [[nodiscard]] std::uint64_t unsent_bytes() const { return unsent_; }
  // Returns the first unsent chunk and marks it as sent. REQUIRES: there is one.
  const Chunk& take();
  void send_all_again();

 private:
  void append(LogStream stream, std::string_view text);

  std::vector<Chunk> chunks_;
  std::array<std::string, 2> held_;  // For standard output and error.
  std::uint64_t end_ = 0;
  std::uint64_t unsent_ = 0;
};

}  // namespace baton::client

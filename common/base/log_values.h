// The values that describe a task's log: what its attempts wrote to standard output and error.
//
// Each claim has its own log, in which the bytes of both streams are counted together. The numbers
// of the enums match proto/broker.proto.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton {

inline constexpr std::uint32_t kLogChunkBytesMax = 256 * 1024;
inline constexpr std::uint32_t kLogPageBytesMax = 512 * 1024;

enum class LogStream : std::uint8_t { kStdout = 1, kStderr = 2 };

// A position in a task's log. The default is its beginning.
struct LogCursor {
  Token token{};
  std::uint64_t offset = 0;

  friend auto operator<=>(const LogCursor&, const LogCursor&) = default;
};

struct LogRequest {
  TaskId task{};
  LogCursor from{};
  bool live = false;  // Include recent text that is over the queue's limit and will be dropped.
  Millis wait{0};     // The longest wait for new text or the task's end. It may end sooner.
  std::uint32_t bytes_max = kLogPageBytesMax;
  bool last = false;  // Read the last `bytes_max` bytes of the last attempt. Overrides `from`.
  bool all_attempts = false;  // With `last`: fill up with the ends of earlier attempts.
};

struct LogPiece {
  enum class Kind : std::uint8_t {
    kStored = 0,  // Only between center and manager: text that is still to be fetched.
    kStdout = 1,
    kStderr = 2,
    kOmitted = 3,      // These bytes were not kept.
    kUnavailable = 4,  // `manager` stores these bytes and cannot supply them now.
  };

  Kind kind = Kind::kStdout;
  std::uint32_t attempt = 0;
  LogCursor at{};
  std::uint64_t length = 0;
  std::string text{};  // As written, so not always UTF-8. No character is split between pieces.
  std::string manager{};

  [[nodiscard]] bool has_text() const { return kind == Kind::kStdout || kind == Kind::kStderr; }
  [[nodiscard]] LogCursor end() const { return {at.token, at.offset + length}; }
};

struct LogPage {
  std::vector<LogPiece> pieces;  // Read on from the end() of the last one.
  bool more = false;             // More can be read at once.
  bool ended = false;            // The task has ended, and this is the end of its log.
  Token running;                 // The token of the task's current claim, if it has one.
};

}  // namespace baton

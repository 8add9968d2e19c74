// SessionLines: the lines of a session on its current connection, one per queue. Does no I/O.
//
// A line that was refused or has ended is reopened under a higher number, because manager and
// ledger ignore numbers below those that they have seen. The number modulo the count of queues
// identifies the queue, even after the line is closed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/base/time.h"

namespace baton::client {

class SessionLines {
 public:
  struct Line {
    std::string queue;
    std::uint32_t number = 0;   // 0 if the line is closed
    std::uint64_t opening = 0;  // the id of the DEMAND that opened the line
    std::uint64_t ending = 0;   // the id of its unanswered END_WAIT, or 0
    int failures = 0;           // consecutive refusals
    MonoTime not_before{};      // end of the backoff after a refusal
  };

  // REQUIRES: `queues` is not empty.
  explicit SessionLines(const std::vector<std::string>& queues);

  // REQUIRES: the same, and no grant of an earlier line can come any more.
  void replace(const std::vector<std::string>& queues);
  // Closes all lines and clears their backoffs, for a new connection.
  void reset();

  [[nodiscard]] std::size_t size() const { return lines_.size(); }
  [[nodiscard]] bool any_open() const { return first_open() != nullptr; }
  // Returns the line on which increased credit is stated, or null if no line is open.
  [[nodiscard]] const Line* first_open() const;
  // Returns the closed lines that are not backing off.
  std::vector<Line*> to_open(MonoTime now);
  // Returns the open lines that are neither ending nor backing off.
  std::vector<Line*> to_end(MonoTime now);
  // Returns when the next backoff ends, or MonoTime::max() if there is none.
  [[nodiscard]] MonoTime next_try(MonoTime now) const;

  // Assigns the line a new number. The caller sets `opening`.
  void open(Line& line);
  static void close(Line& line);

  // Returns the line that a DEMAND was sent for, or null if no line is open. A request that opened
  // no line is attributed to the first open line, which states increased credit. If that guess is
  // wrong, the line is merely reopened.
  Line* demanded_by(std::uint64_t request);
  // Returns the line that an END_WAIT was sent for, or null.
  Line* ended_by(std::uint64_t request);
  // Returns the queue of a line number, or null if the number is out of range. With a single queue
  // the number is not checked.
  [[nodiscard]] const std::string* queue_of(std::uint32_t number) const;

 private:
  std::vector<Line> lines_;
  std::uint32_t highest_ = 0;  // of the numbers that were given
};

}  // namespace baton::client

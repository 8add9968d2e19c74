// LogReader: reads a task's log page by page, and can follow it until the task ends. Use it only on
// the client's loop.
//
// If text of the running attempt is unavailable, the reader waits for it for a while, because the
// claim's holder sends it again once it has found another manager.
#pragma once

#include <memory>
#include <optional>

#include "client/admin.h"
#include "common/base/log_values.h"
#include "common/base/loop.h"

namespace baton::client {

// Create it with std::make_shared. No callback runs after it is destroyed.
class LogReader : public std::enable_shared_from_this<LogReader> {
 public:
  struct Options {
    TaskId task;
    LogCursor from{};
    bool follow = false;
    Duration timeout{};  // For each request.
  };

  // The referenced objects must outlive this one.
  LogReader(Loop& loop, Admin& admin, const Options& options)
      : loop_(loop), admin_(admin), options_(options) {}

  // Reads the next page, which may be empty. A follower waits a few seconds for text, except for the
  // first page. Call it again only after `done`; that is also possible after an error.
  void next(Admin::Callback<LogPage> done);

 private:
  void ask(const Admin::Callback<LogPage>& done);
  void advance(LogPage& page);
  void doubt_first_gap(LogPage& page);

  Loop& loop_;
  Admin& admin_;
  Options options_;
  bool begun_ = false;
  bool has_doubted_ = false;
  Duration pause_{};                    // Before the next request.
  std::optional<MonoTime> give_up_at_;  // Set while text is unavailable.
};

// Returns true if a follower should go on after this error.
inline bool is_outage(const Status& status) {
  return is_retriable(status.code()) || status.code() == ErrorCode::kDeadlineExceeded;
}

}  // namespace baton::client

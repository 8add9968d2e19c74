// TaskIds: supplies task ids to a bulk command in bounded pieces, from its arguments, from stdin or
// by listing a queue.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "common/base/error_groups.h"
#include "common/base/status.h"
#include "common/net/asio_loop.h"

namespace baton::commands {

class TaskIds {
 public:
  virtual ~TaskIds() = default;

  // Calls `done` on the loop, never inside this call, with up to `max` ids. An empty list or an
  // error marks the end. Only one call may be pending.
  // REQUIRES: 1 <= max <= 1,000.
  using Done = std::function<void(Result<std::vector<TaskId>>)>;
  virtual void next(std::size_t max, Done done) = 0;
  // Returns a warning if tasks may be missing from the ids so far, and otherwise "".
  [[nodiscard]] virtual std::string warning() const { return ""; }
};

// Returns an error message unless `word` is a task id or "-" (stdin).
std::string check_id_word(const std::string& word);
// Returns true if `words` may name more than one task.
bool names_many(const std::vector<std::string>& words);

// Supplies the ids in `words`, in order. "-" reads one id per line from stdin and ignores anything
// after a space or tab, so that the output of other commands can be piped in.
std::unique_ptr<TaskIds> make_named_ids(AsioLoop& loop, std::vector<std::string> words);

struct TaskListing {
  std::string queue;
  client::TaskState state = client::TaskState::kReady;  // kNone matches any state.
  client::TaskFilter filter;
  // Only the tasks that were counted in this group. Only make_listed_ids() applies it.
  std::optional<client::ErrorGroupId> group;

  [[nodiscard]] bool searches() const { return !filter.where.empty(); }
  // A page of a search takes a while even if all is well.
  [[nodiscard]] Duration page_timeout(Duration timeout) const {
    return searches() ? timeout + std::chrono::seconds(2) : timeout;
  }
};

// Returns a warning that names the shards which the search could not reach, or "".
std::string partial_warning(const client::SearchProgress& search);

// Supplies every task that matches `listing`. Fails with not_found if the queue does not exist.
std::unique_ptr<TaskIds> make_listed_ids(AsioLoop& loop, client::Admin& admin, TaskListing listing,
                                         Duration timeout);

}  // namespace baton::commands

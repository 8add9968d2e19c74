// ErrorGroups: groups dead tasks by queue, type and error. The error is the fingerprint that the worker
// has sent, or else the error_pattern() of the reason.
//
// A group's id names the tasks that were counted, and not the error. So an action on a group leaves
// out the tasks that have died since it was shown, and nobody has to remember what was shown.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/list_values.h"
#include "common/base/status.h"

namespace baton::client {

struct ErrorGroupId {
  std::uint64_t key = 0;  // A hash of queue, type and error.
  std::uint64_t count = 0;
  std::uint64_t death_stamp_max = 0;
  std::uint64_t token_max = 0;  // Of the tasks without a death stamp.
  WallTime created_min{};       // Set if older tasks were not examined.

  // Returns true if the dead task can be one of those that were counted. Take at most `count` such
  // tasks from a list that has the newest first.
  [[nodiscard]] bool covers(const TaskInfo& task) const;
};

// The text is like "1f3k9x2mqa-40-8kq2zj". Its first part is the same whenever the error is listed.
std::string to_string(const ErrorGroupId& id);
Result<ErrorGroupId> parse_error_group_id(std::string_view text);

struct ErrorGroup {
  ErrorGroupId id;
  std::string queue;
  std::string type;
  std::string fingerprint;
  TaskId example;       // The task that died last. Its log has the traceback.
  std::string reason;   // That of `example`.
  bool varies = false;  // Some tasks have another reason.
  // When the first and the last task died. Below feature level 8, when they were created.
  WallTime first;
  WallTime last;
};

class ErrorGroups {
 public:
  // Add dead tasks newest first. `now` is when the task was read. A task that has died since the first one
  // was read is ignored, because the earlier pages lack such tasks, and the id would cover those too.
  void add(const TaskInfo& task, WallTime now);
  [[nodiscard]] std::size_t size() const { return groups_.size(); }
  // Returns up to `count` groups, the largest first. `is_whole` says that no older task was left out.
  [[nodiscard]] std::vector<ErrorGroup> largest(std::size_t count, bool is_whole) const;

 private:
  std::map<std::uint64_t, ErrorGroup> groups_;  // by key
  std::uint64_t began_ = 0;  // The death stamp of the moment at which the first page was read.
};

}  // namespace baton::client

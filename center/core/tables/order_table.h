// OrderTable: the ordering keys in use.
//
// The tasks of one key form a series. Only its holder may be granted; the others wait in the order
// they were reported. A key is deleted when no task refers to it. Dead tasks keep their reference,
// because they can be redriven.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "center/core/tables/named_table.h"
#include "center/core/tables/task_series.h"

namespace baton::center {

struct OrderKey {
  QueueId queue;     // unset in a free slot
  std::string name;  // empty for the implicit key of an ordered queue
  TaskId holder;
  Cow<TaskSeries> behind;   // Most keys never have a second task, and then this is null.
  std::uint64_t tasks = 0;  // reference count
  TaskId replaceable;  // The newest task with the option `latest`, until it is claimed or ends.
  TaskId newest;       // Likewise, but in whatever state. Unset below Rules::k8.
  std::int64_t replacing_since_ms = 0;  // real time; when the first that it replaces arrived

  [[nodiscard]] bool in_use() const { return static_cast<bool>(queue); }
  // The tasks behind the holder. The series may contain stale entries.
  [[nodiscard]] const TaskSeries& series() const {
    static const TaskSeries kEmpty;
    return behind ? *behind : kEmpty;
  }
  TaskSeries& edit_series() { return (behind ? behind : behind = Cow(TaskSeries())).edit(); }
};

class OrderTable : public NamedTable<OrderKey> {
 public:
  // Returns the key's slot, adding the key if it is new.
  std::uint32_t intern(QueueId queue, const std::string& name) {
    const std::uint32_t known = find(queue, name);
    if (known != kNoSlot) return known;
    OrderKey key;
    key.queue = queue;
    key.name = name;
    return add(std::move(key));
  }
};

}  // namespace baton::center

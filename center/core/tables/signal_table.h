// SignalTable: the signals that unfinished and dead tasks have received.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"
#include "common/base/task_signal.h"

namespace baton::center {

class SignalTable {
 public:
  static constexpr std::size_t kBytesMax = std::size_t{256} << 20;  // in the whole cluster
  using Key = std::pair<TaskId, std::string>;

  [[nodiscard]] bool has(TaskId task, const std::string& name) const {
    return values_.find({task, name}) != nullptr;
  }
  // Returns the task's signals, ordered by name.
  [[nodiscard]] std::vector<Signal> of(TaskId task) const {
    std::vector<Signal> signals;
    for (auto at = values_.lower_bound({task, {}}); !at.done() && at->first.first == task; ++at)
      signals.push_back({at->first.second, at->second});
    return signals;
  }

  // REQUIRES: the task has no signal of this name.
  void add(TaskId task, const Signal& signal) {
    values_.insert({task, signal.name}, signal.value);
    bytes_ += bytes_of(signal);
  }
  void remove(TaskId task, const std::string& name) {
    const std::string* value = values_.find({task, name});
    if (value == nullptr) return;
    bytes_ -= bytes_of({name, *value});
    values_.erase({task, name});
  }
  void forget(TaskId task) {
    for (const Signal& signal : of(task)) remove(task, signal.name);
  }

  [[nodiscard]] bool has_room_for(const Signal& signal) const {
    return bytes_ + bytes_of(signal) <= kBytesMax;
  }
  [[nodiscard]] bool empty() const { return values_.empty(); }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] const PagedMap<Key, std::string>& all() const { return values_; }

 private:
  // Decisions depend on this, so the overhead is the same on every platform.
  static std::size_t bytes_of(const Signal& signal) {
    return signal.name.size() + signal.value.size() + 100;
  }

  PagedMap<Key, std::string> values_;
  std::size_t bytes_ = 0;
};

}  // namespace baton::center

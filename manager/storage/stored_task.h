// StoredTask: what is needed to deliver or copy a stored task. It shares the memory in which the
// task was found, so reading it copies nothing.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/task_options.h"

namespace baton::manager {

class StoredTask {
 public:
  StoredTask() = default;
  StoredTask(std::string payload, TaskOptions options);
  // REQUIRES: the owner of `options` also keeps `payload` alive.
  StoredTask(std::string_view payload, std::shared_ptr<const TaskOptions> options)
      : payload_(payload), options_(std::move(options)) {}

  [[nodiscard]] std::string_view payload() const { return payload_; }
  // The tasks of one stored run return the same object, and those without options no_options().
  [[nodiscard]] const TaskOptions& options() const { return options_ ? *options_ : no_options(); }
  static const TaskOptions& no_options();
  // What counts against limits of memory.
  [[nodiscard]] std::size_t bytes() const {
    return payload_.size() + (options_ ? options_->headers.size() : 0);
  }

  // Returns a copy that does not hold the task's whole batch in memory.
  [[nodiscard]] StoredTask detached() const { return {std::string(payload_), options()}; }

 private:
  std::string_view payload_;
  std::shared_ptr<const TaskOptions> options_;
};

}  // namespace baton::manager

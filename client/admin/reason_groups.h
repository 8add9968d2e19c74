// ReasonGroups: counts tasks by queue and reason, where the same error with other numbers is one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/list_values.h"
#include "common/base/text/reason_pattern.h"

namespace baton::client {

class ReasonGroups {
 public:
  struct Group {
    std::string queue;
    std::string reason;  // That of `example`, the first task added.
    TaskId example;
    std::uint64_t count = 0;
    bool varies = false;  // Some tasks have other numbers in their reason.
  };

  // Tasks of one queue with the same `key`, such as the pattern of their reason, form a group.
  void add(const TaskInfo& task, std::string key);
  [[nodiscard]] std::size_t size() const { return groups_.size(); }
  // Returns up to `count` groups: the largest first, and equal ones in the order of adding.
  [[nodiscard]] std::vector<Group> largest(std::size_t count) const;

 private:
  std::vector<Group> groups_;
  std::map<std::pair<std::string, std::string>, std::size_t> places_;
};

}  // namespace baton::client

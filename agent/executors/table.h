// ExecutorTable: the executors that one agent uses, by task type.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/executors/executor.h"

namespace baton::agent {

class ExecutorTable {
 public:
  // `allowed` has names or types, in any letter case; if it is empty, all that work here are used.
  // A command always allows "exec". Returns invalid_argument if one is unknown or cannot work here,
  // or if a type of the command belongs to another executor.
  static Result<ExecutorTable> make(const std::vector<std::string>& allowed,
                                    const ExecutorSettings& settings);
  // Returns "shell, python, ...".
  static std::string names();

  // Ignores ASCII case. Returns null if the type is not served.
  [[nodiscard]] const Executor* find(const std::string& type) const;
  [[nodiscard]] std::vector<std::string> types() const;

 private:
  std::map<std::string, std::shared_ptr<const Executor>> by_type_;
};

}  // namespace baton::agent

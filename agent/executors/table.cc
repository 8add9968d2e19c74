#include "agent/executors/table.h"

#include <algorithm>
#include <set>

#include <strings.h>

namespace baton::agent {

MakeExecutor make_shell, make_python, make_compute, make_exec;

namespace {

struct ExecutorRow {
  const char* name;  // For --allow.
  const char* type;
  MakeExecutor* make;
};

constexpr ExecutorRow kExecutors[] = {
    {"shell", "SHELL", make_shell},
    {"python", "PYTHON_SCRIPT", make_python},
    {"compute", "COMPUTE", make_compute},
    {"exec", "EXEC", make_exec},
    {"exec", "", make_exec},  // Tasks without a type.
};

bool same_word(const std::string& one, const std::string& other) {
  return ::strcasecmp(one.c_str(), other.c_str()) == 0;
}

}  // namespace

Result<ExecutorTable> ExecutorTable::make(const std::vector<std::string>& allowed,
                                          const ExecutorSettings& settings) {
  std::set<std::string> wanted;
  if (!settings.command.empty() || !settings.command_types.empty()) wanted.insert("exec");
  for (const std::string& word : allowed) {
    const auto* found = std::ranges::find_if(kExecutors, [&](const ExecutorRow& row) {
      return same_word(word, row.name) || same_word(word, row.type);
    });
    if (found == std::end(kExecutors))
      return Status(ErrorCode::kInvalidArgument, "'" + word + "' is not one of " + names());
    wanted.insert(found->name);
  }
  ExecutorTable table;
  for (const ExecutorRow& row : kExecutors) {
    if (!allowed.empty() && !wanted.contains(row.name)) continue;
    const MadeExecutor made = row.make(settings);
    if (made.ok()) {
      table.by_type_[row.type] = made.value();
    } else if (wanted.contains(row.name)) {
      return Status(ErrorCode::kInvalidArgument, made.status().message());
    }
  }
  for (const std::string& type : settings.command_types) {
    for (const ExecutorRow& row : kExecutors) {
      if (row.make != make_exec && same_word(type, row.type))
        return Status(ErrorCode::kInvalidArgument, "'" + type + "' has an executor of its own");
    }
    if (table.find(type) == nullptr) table.by_type_.emplace(type, table.by_type_.at("EXEC"));
  }
  return table;
}

std::string ExecutorTable::names() {
  std::string all;
  for (const ExecutorRow& row : kExecutors) {
    if (*row.type != 0) all.append(all.empty() ? "" : ", ").append(row.name);
  }
  return all;
}

const Executor* ExecutorTable::find(const std::string& type) const {
  for (const auto& [served, executor] : by_type_) {
    if (same_word(served, type)) return executor.get();
  }
  return nullptr;
}

std::vector<std::string> ExecutorTable::types() const {
  std::vector<std::string> all;
  for (const auto& [type, executor] : by_type_) all.push_back(type);
  return all;
}

}  // namespace baton::agent

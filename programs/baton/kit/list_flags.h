// Flags that select tasks, shared by `baton task ls` and the verbs of `baton dead`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"
#include "programs/baton/kit/task_ids.h"

namespace baton::commands {

// Returns an error message unless `text` can be a name, a type or a key.
std::string check_filter_text(const std::string& text);

struct ListFlags {
  std::string queue;
  std::string reason;
  Millis older_than{0};
  std::uint32_t min_attempts = 0;
  std::string order_key;
  std::string fair_key;
  std::string type;
  std::string name;
  std::string reason_like;
  std::vector<client::FieldMatch> where;
  TaskId parent;

  enum class Use : std::uint8_t { kList, kAction };
  // Adds -q and the filters.
  void add_to(CLI::App& command, Use use);
  void add_queue_and_type_to(CLI::App& command, Use use);
  // Returns true if any of these flags but --reason was given.
  [[nodiscard]] bool given() const;
  // Returns true if a filter other than -q and --type was given.
  [[nodiscard]] bool splits_groups() const;
  // Without a queue, the listing is of all queues, newest first.
  [[nodiscard]] TaskListing listing(client::TaskState state, WallTime now) const;

 private:
  [[nodiscard]] bool has_finer_filter() const;
};

// The --limit and --all flags of list commands.
struct PageFlags {
  std::uint64_t limit = 1000;
  bool all = false;
  void add_to(CLI::App& command);
  [[nodiscard]] std::uint64_t rows_max() const;
};

}  // namespace baton::commands

// Flags that select tasks, shared by `baton task ls` and the verbs of `baton dead`.
#pragma once

#include <cstdint>
#include <string>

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

  enum class Use : std::uint8_t { kList, kAction };
  // Adds -q and the filters.
  void add_to(CLI::App& command, Use use);
  // Returns true if any of these flags but --reason was given.
  [[nodiscard]] bool given() const;
  // Without a queue, the listing is of all queues, newest first.
  [[nodiscard]] TaskListing listing(client::TaskState state, WallTime now) const;
};

// The --limit and --all flags of list commands.
struct PageFlags {
  std::uint64_t limit = 1000;
  bool all = false;
  void add_to(CLI::App& command);
  [[nodiscard]] std::uint64_t rows_max() const;
};

// Prints the matching tasks and finishes the query. Fails with not_found if the queue does not
// exist.
void list_tasks(Query& query, const TaskListing& listing, const PageFlags& pages);
// Prints how many of the matching tasks have each reason, and finishes the query like list_tasks().
void list_reasons(Query& query, const TaskListing& listing, const PageFlags& pages);

}  // namespace baton::commands

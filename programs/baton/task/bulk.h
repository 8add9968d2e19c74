// BulkAction: applies one action to many tasks, in bounded pieces and optionally at a limited rate.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "client/admin/foresight.h"
#include "programs/baton/kit/query.h"
#include "programs/baton/kit/task_ids.h"

namespace baton::commands {

struct BulkPlan {
  TaskAction action = TaskAction::kCancel;
  std::string done;                   // The outcome to print, such as "cancelled".
  std::string reason;                 // Stored with the task, for people to read.
  std::uint64_t limit = 0;            // The maximum number of tasks; 0 means all.
  std::optional<std::uint32_t> rate;  // Tasks per second.
  bool dry_run = false;
};

// The flags that every bulk command has: --dry-run, --yes.
struct BulkFlags {
  bool dry_run = false;
  bool yes = false;
  void add_to(CLI::App& command);
};

// Counts outcomes. print() writes `before` and "12 cancelled, 1 refused" to stderr.
struct BulkCounts {
  std::uint64_t done = 0;
  std::uint64_t refused = 0;
  [[nodiscard]] std::uint64_t all() const { return done + refused; }
  void print(const char* before, const std::string& what, bool dry_run) const;
};

// Prints a row per task and finishes the query with 0 if all succeeded, 8 if some did or the
// search for the tasks was partial, or else the code of the first refusal. A dry run predicts each
// outcome instead. If interrupted, prints the outcomes so far.
class BulkAction {
 public:
  BulkAction(Query& query, BulkPlan plan, std::unique_ptr<TaskIds> ids);

  void start();
  // Prints and counts a task that its source of ids has refused instead of passing it on.
  void refuse(const client::TaskInfo& task, const Status& why);

 private:
  void next();
  void on_ids(Result<std::vector<TaskId>> ids);
  void foresee(const std::vector<TaskId>& ids);
  void on_foreseen();
  void on_acted(const std::vector<client::ActOutcome>& outcomes);
  void add_row(TaskId task, const std::string& outcome, client::TaskState state,
               const std::string& message);
  void finish();
  void interrupt(int signal);
  [[nodiscard]] std::size_t piece() const;

  Query& query_;
  const BulkPlan plan_;
  const std::unique_ptr<TaskIds> ids_;
  RowWriter rows_;
  client::Foresight foresight_;
  MonoTime began_;
  std::vector<client::Foreseen> looks_;  // A dry run's predictions for the current piece, in order.
  std::vector<TaskId> looked_at_;
  std::size_t looks_open_ = 0;
  BulkCounts counts_;
  std::size_t asked_ = 0;  // Tasks in the request that is in flight.
  Status first_refusal_;
  Status broken_;  // The error that ended the run early.
};

}  // namespace baton::commands

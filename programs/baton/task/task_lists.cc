#include "programs/baton/task/task_lists.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "client/admin/reason_groups.h"
#include "common/base/text/reason_pattern.h"
#include "programs/baton/kit/calls.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/short_text.h"
#include "programs/baton/kit/task_pager.h"

namespace baton::commands {
namespace {

std::vector<Column> task_columns(bool all_queues, bool with_calls) {
  std::vector<Column> columns{{"id", "ID"},
                              {"state", "STATE"},
                              {.key = "priority", .title = "PRIORITY", .is_minor = with_calls},
                              {.key = "attempt", .title = "ATTEMPT", .is_minor = with_calls},
                              {.key = "failures", .title = "FAILURES", .is_minor = with_calls},
                              {.key = "expiries", .title = "EXPIRIES", .is_minor = with_calls},
                              {.key = "manager", .title = "MANAGER", .is_minor = with_calls},
                              {"created", "CREATED"},
                              {.key = "reason", .title = "REASON", .cut_to = with_calls ? 12U : 0U},
                              {"status", "STATUS", true},
                              {"waits_for", "WAITS_FOR", true, true}};
  if (all_queues) columns.insert(columns.begin() + 1, {"queue", "QUEUE"});
  if (with_calls) columns.insert(columns.begin(), {.key = "call", .title = "CALL", .cut_to = 30});
  return columns;
}

class TaskLister final : public TaskPager {
 public:
  TaskLister(Query& query, const TaskListing& listing, std::uint64_t rows_max)
      : TaskPager(query, listing, rows_max), rows_(make_rows()) {}

 private:
  [[nodiscard]] std::unique_ptr<RowWriter> make_rows() const {
    return std::make_unique<RowWriter>(query().out(), query().format(),
                                       task_columns(listing().queue.empty(), reader_ != nullptr));
  }

  void add(const std::vector<client::TaskInfo>& tasks, Closure go_on) override {
    const auto has_type = [](const client::TaskInfo& task) { return !task.type.empty(); };
    if (!reader_ && query().is_for_person() && std::ranges::any_of(tasks, has_type)) {
      reader_ = query().make_client();
      rows_->flush();
      rows_ = make_rows();
    }
    page_ = tasks;
    const auto print = [this, go_on = std::move(go_on)](const Calls& calls) {
      print_page(calls);
      go_on();
    };
    reader_ ? fetch_calls(reader_->admin(), page_, print) : print({});
  }

  void print_page(const Calls& calls) {
    for (const client::TaskInfo& task : std::exchange(page_, {})) {
      Json row = to_json(task);
      if (!task.fingerprint.empty()) row["fingerprint"] = task.fingerprint;
      if (reader_) {
        row["call"] = call_of(calls, task.task, task.type);
        row["created"] = ago(task.created, query().loop().wall_now());
      }
      rows_->add(row);
    }
    if (listing().searches()) rows_->flush();
  }

  void finish_rows(bool more_tasks, const std::function<void(bool)>& done) override {
    print_page({});
    rows_->finish();
    done(more_tasks);
  }

  // Reads the arguments, so that a manager that is down does not delay the next page. Null until
  // the table shows calls.
  std::unique_ptr<client::Client> reader_;
  std::unique_ptr<RowWriter> rows_;
  std::vector<client::TaskInfo> page_;  // Waits for its calls.
};

class ReasonLister final : public TaskPager {
 public:
  ReasonLister(Query& query, const TaskListing& listing, std::uint64_t rows_max)
      : TaskPager(query, listing), rows_max_(rows_max) {}

 private:
  void add(const std::vector<client::TaskInfo>& tasks, Closure go_on) override {
    for (const client::TaskInfo& task : tasks) groups_.add(task, reason_pattern(task.reason));
    go_on();
  }

  void finish_rows(bool /*more_tasks*/, const std::function<void(bool)>& done) override {
    RowWriter rows(query().out(), query().format(),
                   {{"count", "COUNT"},
                    {"queue", "QUEUE"},
                    {"example", "EXAMPLE"},
                    {"varies", "VARIES"},
                    {"reason", "REASON"}});
    for (const client::ReasonGroups::Group& group : groups_.largest(rows_max_)) {
      rows.add(Json{{"count", group.count},
                    {"queue", group.queue},
                    {"example", to_string(group.example)},
                    {"varies", group.varies},
                    {"reason", text_or_null(group.reason)}});
    }
    rows.finish();
    done(groups_.size() > rows_max_);
  }

  const std::uint64_t rows_max_;
  client::ReasonGroups groups_;
};

}  // namespace

void list_tasks(Query& query, const TaskListing& listing, const PageFlags& pages) {
  query.own(std::make_unique<TaskLister>(query, listing, pages.rows_max())).start();
}

void list_reasons(Query& query, const TaskListing& listing, const PageFlags& pages) {
  query.own(std::make_unique<ReasonLister>(query, listing, pages.rows_max())).start();
}

}  // namespace baton::commands

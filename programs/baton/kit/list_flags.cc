#include "programs/baton/kit/list_flags.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "client/admin/reason_groups.h"
#include "common/base/messages.h"
#include "common/base/text/utf8.h"
#include "common/daemon/arguments.h"
#include "common/daemon/flags.h"
#include "programs/baton/kit/count_check.h"
#include "programs/baton/kit/info_json.h"

namespace baton::commands {
namespace {

constexpr std::uint32_t kPageTasks = 1000;

// Reads the tasks of a listing page by page, up to a limit, and finishes the query.
class TaskPager {
 public:
  TaskPager(Query& query, TaskListing listing, std::uint64_t tasks_max)
      : query_(query), listing_(std::move(listing)), tasks_max_(tasks_max) {}
  virtual ~TaskPager() = default;

  void next_page(const std::string& cursor) {
    const auto limit =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(tasks_max_ - listed_, page_tasks_));
    query_.admin().list_tasks(
        listing_.queue, listing_.state, listing_.filter, limit, cursor, query_.timeout(),
        [this, cursor](const Result<client::TaskPage>& page) { on_page(cursor, page); });
  }

 protected:
  virtual void add(const client::TaskInfo& task) = 0;
  // Returns true if not everything was printed.
  virtual bool finish_rows(bool more_tasks) = 0;

 private:
  void on_page(const std::string& cursor, const Result<client::TaskPage>& page) {
    // Long reasons can make a page too large; retry with fewer tasks.
    if (page.status().code() == ErrorCode::kTooLarge && page_tasks_ > 1) {
      page_tasks_ = std::max(1U, page_tasks_ / 4);
      return next_page(cursor);
    }
    if (!page.ok()) return query_.fail(page.status());
    for (const client::TaskInfo& task : page.value().tasks) add(task);
    listed_ += page.value().tasks.size();
    const bool more = !page.value().next.empty() && query_.out().ok();
    if (more && listed_ < tasks_max_) return next_page(page.value().next);
    if (listed_ > 0 || listing_.queue.empty()) return end(more);
    query_.admin().show_queue(listing_.queue, query_.timeout(),
                              [this](const Result<client::QueueDetail>& queue) {
                                if (!queue.ok()) return query_.fail(queue.status());
                                end(false);
                              });
  }

  void end(bool more) {
    if (finish_rows(more)) print_message("there are more: --limit N or --all shows them");
    query_.finish();
  }

  Query& query_;
  const TaskListing listing_;
  const std::uint64_t tasks_max_;
  std::uint32_t page_tasks_ = kPageTasks;
  std::uint64_t listed_ = 0;
};

std::vector<Column> task_columns(bool all_queues) {
  std::vector<Column> columns{{"id", "ID"},
                              {"state", "STATE"},
                              {"priority", "PRIORITY"},
                              {"attempt", "ATTEMPT"},
                              {"failures", "FAILURES"},
                              {"expiries", "EXPIRIES"},
                              {"manager", "MANAGER"},
                              {"created", "CREATED"},
                              {"reason", "REASON"},
                              {"status", "STATUS", true},
                              {"waits_for", "WAITS_FOR", true, true}};
  if (all_queues) columns.insert(columns.begin() + 1, {"queue", "QUEUE"});
  return columns;
}

class TaskLister final : public TaskPager {
 public:
  TaskLister(Query& query, const TaskListing& listing, std::uint64_t rows_max)
      : TaskPager(query, listing, rows_max),
        rows_(query.out(), query.format(), task_columns(listing.queue.empty())) {}

 private:
  void add(const client::TaskInfo& task) override { rows_.add(to_json(task)); }
  bool finish_rows(bool more_tasks) override {
    rows_.finish();
    return more_tasks;
  }

  RowWriter rows_;
};

class ReasonLister final : public TaskPager {
 public:
  ReasonLister(Query& query, const TaskListing& listing, std::uint64_t rows_max)
      : TaskPager(query, listing, std::numeric_limits<std::uint64_t>::max()),
        rows_max_(rows_max),
        rows_(query.out(), query.format(),
              {{"count", "COUNT"},
               {"queue", "QUEUE"},
               {"example", "EXAMPLE"},
               {"varies", "VARIES"},
               {"reason", "REASON"}}) {}

 private:
  void add(const client::TaskInfo& task) override {
    groups_.add(task, reason_pattern(task.reason));
  }
  bool finish_rows(bool /*more_tasks*/) override {
    for (const client::ReasonGroups::Group& group : groups_.largest(rows_max_)) {
      rows_.add(Json{{"count", group.count},
                     {"queue", group.queue},
                     {"example", to_string(group.example)},
                     {"varies", group.varies},
                     {"reason", text_or_null(group.reason)}});
    }
    rows_.finish();
    return groups_.size() > rows_max_;
  }

  const std::uint64_t rows_max_;
  RowWriter rows_;
  client::ReasonGroups groups_;
};

}  // namespace

std::string check_filter_text(const std::string& text) {
  return text.size() <= kTaskTextBytesMax && is_utf8(text) ? "" : "at most 200 bytes of UTF-8";
}

void ListFlags::add_to(CLI::App& command, Use use) {
  const bool lists = use == Use::kList;
  command.add_option("-q,--queue", queue, lists ? "the queue (default: all queues)" : "the queue")
      ->check([](const std::string& text) { return validate_queue_name(text).message(); });
  CLI::Option* only_reason =
      command.add_option("--reason", reason, "only tasks whose last reason contains this text");
  only_reason->check([](const std::string& text) {
    return text.size() <= kReasonBytesMax ? "" : "at most 1,024 bytes";
  });
  // An empty filter matches every task. That is harmless in a list, but not in an action.
  if (lists) may_be_empty(only_reason);
  command.add_option(
      "--reason-like", reason_like,
      "only tasks whose last reason equals this text, ignoring numbers except exit codes");
  command.add_option("--type", type, "only tasks of this type")->check(check_filter_text);
  command.add_option("--name", name, "only tasks whose name contains this text")
      ->check(check_filter_text);
  add_duration_flag(command, "--older-than", older_than,
                    "only tasks created more than this long ago")
      ->default_str("");
  command.add_option("--min-attempts", min_attempts, "only tasks with at least this many attempts")
      ->check(CLI::Range(1U, 1'000'000U));
  command.add_option("--order-key", order_key, "only tasks of this ordering key")
      ->check(check_filter_text);
  command.add_option("--fair-key", fair_key, "only tasks of this fairness key")
      ->check(check_filter_text);
}

bool ListFlags::given() const {
  return !queue.empty() || older_than > Millis(0) || min_attempts > 0 || !order_key.empty() ||
         !fair_key.empty() || !type.empty() || !name.empty() || !reason_like.empty();
}

TaskListing ListFlags::listing(client::TaskState state, WallTime now) const {
  TaskListing listing;
  listing.queue = queue;
  listing.state = state;
  listing.filter.reason_has = reason;
  if (older_than > Millis(0)) listing.filter.created_before = {now.ms - older_than.count()};
  listing.filter.attempts_min = min_attempts;
  listing.filter.order_key = order_key;
  listing.filter.fair_key = fair_key;
  listing.filter.type = type;
  listing.filter.name_has = name;
  if (!reason_like.empty()) listing.filter.reason_like = reason_like;
  listing.filter.newest_first = queue.empty();
  return listing;
}

void PageFlags::add_to(CLI::App& command) {
  CLI::Option* some = command.add_option("--limit", limit, "at most this many rows")
                          ->check(at_least_one())
                          ->capture_default_str();
  command.add_flag("--all", all, "all rows, fetched page by page")->excludes(some);
}

std::uint64_t PageFlags::rows_max() const {
  return all ? std::numeric_limits<std::uint64_t>::max() : limit;
}

void list_tasks(Query& query, const TaskListing& listing, const PageFlags& pages) {
  query.own(std::make_unique<TaskLister>(query, listing, pages.rows_max())).next_page("");
}

void list_reasons(Query& query, const TaskListing& listing, const PageFlags& pages) {
  query.own(std::make_unique<ReasonLister>(query, listing, pages.rows_max())).next_page("");
}

}  // namespace baton::commands

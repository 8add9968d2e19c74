#include "programs/baton/task/dead_groups.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/error_groups.h"
#include "common/base/messages.h"
#include "common/base/text/plain_text.h"
#include "programs/baton/kit/calls.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/list_flags.h"
#include "programs/baton/kit/log_format.h"
#include "programs/baton/kit/short_text.h"
#include "programs/baton/kit/task_pager.h"

namespace baton::commands {
namespace {

constexpr std::uint32_t kTracebackBytes = 4096;

// Returns the end of a log, from the start of a line.
std::string traceback_in(const LogPage& log) {
  std::string text;
  for (const LogPiece& piece : log.pieces)
    text += piece.has_text() ? piece.text : "--- " + missing_text(piece) + " ---\n";
  const bool is_cut = !log.pieces.empty() && log.pieces.front().at.offset > 0;
  if (is_cut && trimmed(text).contains('\n')) text.erase(0, text.find('\n') + 1);
  return text;
}

class GroupLister final : public TaskPager {
 public:
  GroupLister(Query& query, TaskListing listing, std::uint64_t rows_max, bool tracebacks)
      : TaskPager(query, std::move(listing)),
        rows_max_(rows_max),
        tracebacks_(tracebacks),
        rows_(query.out(), query.format(), columns()) {}

 private:
  static std::vector<Column> columns() {
    return {{"count", "COUNT"},
            {.key = "type", .title = "FUNCTION", .cut_to = 14},
            {.key = "queue", .title = "QUEUE", .is_minor = true, .cut_to = 8},
            {.key = "first", .title = "FIRST", .is_minor = true, .cut_to = 12},
            {"last", "LAST"},
            {"group", "GROUP"},
            {.key = "error", .title = "ERROR", .cut_to = 24}};
  }

  void add(const std::vector<client::TaskInfo>& tasks, Closure go_on) override {
    for (const client::TaskInfo& task : tasks) all_.add(task, query().loop().wall_now());
    go_on();
  }

  void finish_rows(bool /*more_tasks*/, const std::function<void(bool)>& done) override {
    groups_ = all_.largest(rows_max_, /*is_whole=*/true);
    done_ = done;
    if (tracebacks_ && query().is_for_person()) return read_examples();
    if (tracebacks_) return read_traceback(0);
    for (const client::ErrorGroup& group : groups_) {
      Json row = json_of(group);
      const bool has_both = !group.fingerprint.empty() && !group.reason.empty();
      if (is_table()) row["error"] = group.fingerprint + (has_both ? " | " : "") + group.reason;
      rows_.add(row);
    }
    rows_.finish();
    say_what_follows();
  }

  [[nodiscard]] bool is_table() const { return query().format() == OutputFormat::kTable; }

  [[nodiscard]] Json json_of(const client::ErrorGroup& group) const {
    const auto time = [this](WallTime at) {
      return query().is_for_person() ? Json(ago(at, query().loop().wall_now())) : time_or_null(at);
    };
    return {{"group", to_string(group.id)},
            {"count", group.id.count},
            {"type", text_or_null(group.type)},
            {"queue", group.queue},
            {"fingerprint", text_or_null(group.fingerprint)},
            {"first", time(group.first)},
            {"last", time(group.last)},
            {"example", to_string(group.example)},
            {"reason", text_or_null(group.reason)},
            {"varies", group.varies}};
  }

  void read_examples() {
    std::vector<TaskId> examples;
    examples.reserve(groups_.size());
    for (const client::ErrorGroup& group : groups_) examples.push_back(group.example);
    fetch_calls_by_id(query().admin(), std::move(examples), [this](const Calls& calls) {
      calls_ = calls;
      read_traceback(0);
    });
  }

  void read_traceback(std::size_t place) {
    if (place == groups_.size() || !query().out().ok()) {
      if (!is_table() || groups_.empty()) rows_.finish();
      return say_what_follows();
    }
    const auto print = [this, place](const Result<LogPage>& log) {
      if (place > 0 && is_table()) query().out().write_line("");
      print_with_traceback(groups_[place], log);
      read_traceback(place + 1);
    };
    // After one failure, the other logs are not worth a timeout each.
    const Duration timeout = has_failed_ ? Duration(Millis(100)) : query().timeout();
    query().admin().task_log(
        {.task = groups_[place].example, .bytes_max = kTracebackBytes, .last = true}, timeout,
        print);
  }

  void print_with_traceback(const client::ErrorGroup& group, const Result<LogPage>& log) {
    Json json = json_of(group);
    has_failed_ = has_failed_ || !log.ok();
    if (!log.ok()) json["traceback_error"] = log.status().to_string();
    const std::string traceback = log.ok() ? traceback_in(log.value()) : "";
    if (!is_table()) {
      json["traceback"] = text_or_null(traceback);
      rows_.add(json);
      return;
    }
    if (query().is_for_person() && !group.type.empty())
      json["example"] =
          call_of(calls_, group.example, group.type) + "  " + to_string(group.example);
    if (log.ok() && traceback.empty()) json["traceback"] = "none: the example has no log";
    print_object(query().out(), query().format(), json);
    query().out().write(quoted_lines(traceback));
  }

  void say_what_follows() {
    query().out().flush();
    if (query().is_for_person() && !groups_.empty()) {
      if (!tracebacks_) print_message("`baton dead groups --traceback` shows each error in full");
      print_message("`baton dead redrive --group GROUP` runs a group's tasks again");
    }
    done_(all_.size() > rows_max_);
  }

  const std::uint64_t rows_max_;
  const bool tracebacks_;
  RowWriter rows_;
  client::ErrorGroups all_;
  std::vector<client::ErrorGroup> groups_;  // Those that are shown.
  Calls calls_;                             // Of their examples.
  std::function<void(bool)> done_;
  bool has_failed_ = false;
};

}  // namespace

void add_dead_groups(Program& program, CLI::App& noun) {
  struct GroupFlags {
    ListFlags flags;
    PageFlags pages;
    bool tracebacks = false;
  };
  auto options = std::make_shared<GroupFlags>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "groups",
       .summary =
           "Count dead tasks by function and error, the largest group first.\n"
           "The error is the fingerprint that the worker has sent, such as an exception's class "
           "and "
           "place.\n"
           "Without one, it is the reason, apart from its numbers, ids and addresses.\n"
           "A group's id names exactly the tasks that were counted, for `redrive` and `purge`.",
       .examples = "  baton dead groups\n"
                   "  baton dead groups --type send_invoice --traceback --limit 1\n"
                   "  baton dead groups -q mail -o jsonl | jq -r .group"},
      [options](CommonOptions common) {
        return run_query(std::move(common), [&](Query& query) {
          TaskListing listing =
              options->flags.listing(client::TaskState::kDead, query.loop().wall_now());
          listing.filter.newest_first = true;
          query
              .own(std::make_unique<GroupLister>(query, std::move(listing),
                                                 options->pages.rows_max(), options->tracebacks))
              .start();
        });
      });
  options->flags.add_queue_and_type_to(command, ListFlags::Use::kList);
  command.add_flag("--traceback", options->tracebacks,
                   "show each group in full, with the end of the log of the task that died last");
  options->pages.add_to(command);
}

}  // namespace baton::commands


#include "programs/baton/task/task_history.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "common/base/messages.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/list_flags.h"
#include "programs/baton/kit/query.h"

namespace baton::commands {
namespace {

constexpr std::uint32_t kPageEvents = 1000;

// Prints history events page by page, up to the limit.
class HistoryLister {
 public:
  HistoryLister(Query& query, TaskId task, std::uint64_t rows_max)
      : query_(query),
        task_(task),
        rows_max_(rows_max),
        rows_(query.out(), query.format(),
              {{"index", "INDEX"},
               {"time", "TIME"},
               {"cause", "CAUSE"},
               {"from", "FROM"},
               {"to", "TO"},
               {"attempt", "ATTEMPT"},
               {"uncertain", "UNCERTAIN"},
               {"token", "TOKEN"},
               {"manager", "MANAGER"},
               {"consumer", "CONSUMER"},
               {"reason", "REASON"},
               {"from_checkpoint", "FROM_CHECKPOINT", true},
               {"user", "USER", true}}) {}

  void next_page(const std::string& cursor) {
    const auto limit =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(rows_max_ - listed_, kPageEvents));
    query_.admin().task_history(task_, limit, cursor, query_.timeout(),
                                [this](Result<client::HistoryPage> page) { on_page(page); });
  }

 private:
  void on_page(const Result<client::HistoryPage>& page) {
    if (!page.ok()) return query_.fail(page.status());
    if (!begun_) say_where_it_begins(page.value());
    if (!begun_ && page.value().events.empty() && page.value().next.empty()) {
      return query_.fail(
          Status(ErrorCode::kNotFound, "no history is kept for task " + to_string(task_) +
                                           ": the history only goes back to ledger entry " +
                                           std::to_string(page.value().kept_from)));
    }
    begun_ = true;
    for (const client::HistoryEvent& event : page.value().events) rows_.add(to_json(event));
    listed_ += page.value().events.size();
    const bool more = !page.value().next.empty() && query_.out().ok();
    if (more && listed_ < rows_max_) return next_page(page.value().next);
    rows_.finish();
    if (more) print_message("there is more: --limit N or --all shows it");
    query_.finish();
  }

  static void say_where_it_begins(const client::HistoryPage& page) {
    const bool whole = page.kept_from <= 1 || page.events.empty() ||
                       (page.events.front().from == client::TaskState::kNone &&
                        page.events.front().to != client::TaskState::kNone);
    if (!whole) {
      print_message("note: history is kept from ledger entry " + std::to_string(page.kept_from) +
                    " on; earlier events of the task are gone");
    }
  }

  Query& query_;
  const TaskId task_;
  const std::uint64_t rows_max_;
  RowWriter rows_;
  std::uint64_t listed_ = 0;
  bool begun_ = false;
};

}  // namespace

void add_task_history(Program& program, CLI::App& noun) {
  struct Options {
    std::string id;
    PageFlags pages;
  };
  auto options = std::make_shared<Options>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "history",
       .summary = "Show a task's history: who claimed it when, and how each attempt ended.\n"
                  "An attempt is uncertain if it was interrupted, since its consumer may have kept "
                  "working.",
       .examples = "  baton task history 17592186044417\n"
                   "  baton task history 17592186044417 --all -o jsonl | jq .cause"},
      [options](CommonOptions common) {
        return run_query(std::move(common), [&](Query& query) {
          const TaskId task = parse_task_id(options->id).value();
          query.own(std::make_unique<HistoryLister>(query, task, options->pages.rows_max()))
              .next_page("");
        });
      });
  command.add_option("ID", options->id, "the task's id")
      ->required()
      ->check([](const std::string& text) { return parse_task_id(text).status().message(); });
  options->pages.add_to(command);
}

}  // namespace baton::commands

#include "programs/baton/task/workflow_show.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/messages.h"
#include "programs/baton/task/journal.h"

namespace baton::commands {
namespace {

constexpr int kPieceReadingsMax = 5;
constexpr std::size_t kLatestStepsShown = 20;
constexpr std::size_t kEarlierStepsShown = 30;
constexpr std::size_t kMessagesShown = 20;
constexpr std::size_t kValueBytesShown = 500;

// A workflow only appends to its checkpoint, until a restart replaces it and changes its first line.
class PieceReader {
 public:
  PieceReader(Query& query, const client::TaskInfo& task, client::Admin::Callback<std::string> done)
      : query_(query), task_(task.task), bytes_(task.checkpoint_bytes), done_(std::move(done)) {}

  void read_on() {
    read(joined_.size(), [this](const std::string& piece) {
      const bool is_first = joined_.empty();
      joined_ += piece;
      if (!piece.empty() && joined_.size() < bytes_) return read_on();
      is_first ? done_(std::move(joined_)) : check_run();
    });
  }

 private:
  void read(std::size_t offset, const std::function<void(const std::string&)>& use) {
    query_.admin().checkpoint_piece(task_, offset, Token(), query_.timeout(),
                                    [this, use](const Result<std::string>& piece) {
                                      piece.ok() ? use(piece.value()) : done_(piece.status());
                                    });
  }

  void check_run() {
    read(0, [this](std::string_view first) {
      if (joined_.starts_with(first.substr(0, first.find('\n')))) return done_(std::move(joined_));
      if (++readings_ == kPieceReadingsMax)
        return done_(Status(ErrorCode::kRetryLater, "the workflow restarts too often to be read"));
      joined_.clear();
      read_on();
    });
  }

  Query& query_;
  const TaskId task_;
  const std::size_t bytes_;  // Reading stops here, or a busy workflow could keep it going.
  const client::Admin::Callback<std::string> done_;
  std::string joined_;
  int readings_ = 0;
};

// Returns the value as JSON for people. The cut may split a character, which visible() then escapes.
std::string short_json(const Json& value) {
  const std::string text = json_text(value);
  return text.size() <= kValueBytesShown ? text : text.substr(0, kValueBytesShown) + "...";
}

// Prints `shown`, which are some of `all` rows, as a table below what was printed before.
void print_part(Output& out, const std::vector<Column>& columns, const std::vector<Json>& shown,
                std::size_t all) {
  if (shown.empty()) return;
  out.write_line("");
  RowWriter rows(out, OutputFormat::kTable, columns);
  for (const Json& row : shown) rows.add(row);
  rows.finish();
  if (shown.size() < all)
    out.write_line("(" + std::to_string(shown.size()) + " of " + std::to_string(all) +
                   " are shown; -o json has all)");
}

// Prints the latest steps. Of the earlier ones, it prefers those that are not done to those that are
// done after an error, and leaves out the rest.
void print_steps(Output& out, const Json& steps) {
  const std::size_t latest = steps.size() - std::min(steps.size(), kLatestStepsShown);
  std::vector<std::size_t> places;
  for (const bool done : {false, true}) {
    for (std::size_t i = latest; i-- > 0 && places.size() < kEarlierStepsShown;) {
      if ((steps[i]["status"] == "done") == done && (!done || steps[i].contains("last_error")))
        places.push_back(i);
    }
  }
  for (std::size_t i = latest; i < steps.size(); ++i) places.push_back(i);
  std::ranges::sort(places);
  std::vector<Json> shown;
  shown.reserve(places.size());
  for (const std::size_t place : places) shown.push_back(steps[place]);
  print_part(out,
             {{"name", "STEP"},
              {"kind", "KIND"},
              {"status", "STATUS"},
              {"attempts", "ATTEMPTS"},
              {"until", "UNTIL"},
              {"last_error", "LAST_ERROR"}},
             shown, steps.size());
}

void print_unread(Output& out, const Json& messages) {
  std::vector<Json> shown;
  for (std::size_t i = 0; i < std::min(messages.size(), kMessagesShown); ++i) {
    Json& row = shown.emplace_back(messages[i]);
    if (row.contains("value")) row["value"] = short_json(row["value"]);
  }
  print_part(out, {{"name", "UNREAD_MESSAGE"}, {"value", "VALUE"}}, shown, messages.size());
}

void print_workflow(Query& query, Json json) {
  if (query.format() != OutputFormat::kTable) return query.print_and_finish(json);
  const Json steps = std::move(json["steps"]);
  const Json messages = std::move(json["messages"]);
  json.erase("steps");
  json.erase("messages");
  if (json.contains("workflow_state")) json["workflow_state"] = short_json(json["workflow_state"]);
  print_object(query.out(), query.format(), json);
  print_steps(query.out(), steps);
  print_unread(query.out(), messages);
  query.finish();
}

void put_unread(Json& json, const std::vector<Arrival>& messages) {
  Json& rows = json["messages"] = Json::array();
  for (const Arrival& message : messages) {
    Json& row = rows.emplace_back(Json{{"name", message.name}});
    if (message.value.empty()) continue;
    Json value = Json::parse(std::string_view(message.value), nullptr, false);
    // The library refuses some valid JSON, such as 1e999.
    row["value"] = value.is_discarded() ? Json(message.value) : std::move(value);
  }
}

void show_with_messages(Query& query, const client::TaskInfo& task, Json json) {
  if (task.unread_messages == 0) return print_workflow(query, std::move(json));
  query.admin().task_workflow(
      task.task, Token(), query.timeout(),
      [&query, task, json = std::move(json)](const Result<WorkflowInfo>& workflow) mutable {
        if (workflow.ok()) {
          put_unread(json, workflow.value().messages);
        } else {
          json["messages_error"] = workflow.status().to_string();
        }
        print_workflow(query, std::move(json));
        warn_of_unread_messages(task);
      });
}

// Supplies one id. Before it reports the end, and so after the action, it warns of unread messages.
class WithUnreadWarning final : public TaskIds {
 public:
  WithUnreadWarning(Query& query, TaskId task) : query_(query), task_(task) {}

  void next(std::size_t /*max*/, Done done) override {
    query_.admin().task(task_, std::min<Duration>(query_.timeout(), std::chrono::seconds(1)),
                        [this, done = std::move(done)](const Result<client::TaskInfo>& found) {
                          client::TaskInfo info = found.ok() ? found.value() : client::TaskInfo();
                          if (!unread_) {
                            unread_ = info.unread_messages;
                            return done(std::vector{task_});
                          }
                          // The action may have dropped the task's details.
                          if (info.queue.empty()) info.unread_messages = *unread_;
                          warn_of_unread_messages(info);
                          done(std::vector<TaskId>());
                        });
  }

 private:
  Query& query_;
  const TaskId task_;
  std::optional<std::uint32_t> unread_;  // before the action
};

}  // namespace

void read_pieces(Query& query, const client::TaskInfo& task,
                 client::Admin::Callback<std::string> done) {
  query.own(std::make_unique<PieceReader>(query, task, std::move(done))).read_on();
}

void show_with_workflow(Query& query, const client::TaskInfo& task, Json json) {
  if (task.checkpoint_pieces == 0) return show_with_messages(query, task, std::move(json));
  read_pieces(query, task,
              [&query, task, json = std::move(json)](const Result<std::string>& saved) mutable {
                if (!saved.ok()) {
                  json["steps_error"] = saved.status().to_string();
                } else if (const auto summary = summarize_journal(saved.value(), task.state)) {
                  json.update(*summary);
                } else {
                  json["steps_error"] = "the checkpoint has an unknown format";
                }
                show_with_messages(query, task, std::move(json));
              });
}

void warn_of_unread_messages(const client::TaskInfo& task) {
  if (task.unread_messages == 0 || !has_stopped(task.state)) return;
  const bool may_run = task.state == client::TaskState::kDead;
  print_message("warning: task " + to_string(task.task) + " is " +
                std::string(client::to_string(task.state)) + " with " +
                std::to_string(task.unread_messages) +
                (task.unread_messages == 1 ? " unread message" : " unread messages") +
                (may_run ? ", which it can read after a redrive" : ", which it will never read"));
}

std::unique_ptr<TaskIds> ids_to_act_on(Query& query, TaskAction action,
                                       const std::vector<std::string>& ids, bool dry_run) {
  // For many tasks, the warning would need a request for each.
  if ((action != TaskAction::kCancel && action != TaskAction::kDiscard) || names_many(ids) ||
      dry_run)
    return make_named_ids(query.loop(), ids);
  return std::make_unique<WithUnreadWarning>(query, parse_task_id(ids.front()).value());
}

}  // namespace baton::commands

// baton task show | ls | result | payload | checkpoint | wait | explain | history, and the verbs of task_actions.h

#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/admin/state_choice.h"
#include "common/base/limits.h"
#include "common/base/text/call_text.h"
#include "common/base/text/visible.h"
#include "gateway/amqp/wire/json.h"
#include "gateway/amqp/wire/message.h"
#include "programs/baton/kit/calls.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/list_flags.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"
#include "programs/baton/produce/result_waiter.h"
#include "programs/baton/task/task_actions.h"
#include "programs/baton/task/task_history.h"
#include "programs/baton/task/task_lists.h"
#include "programs/baton/task/task_logs.h"
#include "programs/baton/task/task_migrate.h"
#include "programs/baton/task/workflow_show.h"

namespace baton::commands {
namespace {

// Returns an error message unless `text` is a valid task id.
std::string check_task_id(const std::string& text) {
  return parse_task_id(text).status().message();
}

TaskId task_id(const std::string& text) {
  auto parsed = parse_task_id(text);
  BATON_CHECK(parsed.ok());  // Validated by check_task_id().
  return parsed.value();
}

// ---- one task -----------------------------------------------------------------------------------

// A person sees a line for each header, without the secrets.
void put_headers(Query& query, Json& json, const std::string& headers) {
  const Json named =
      Json::parse(amqp::table_json(amqp::named_headers(headers).bytes()), nullptr, false);
  const bool has_names = named.is_object() && !named.empty();
  const bool as_lines = has_names && query.is_for_person();
  if (const auto message = amqp::message_json(headers)) {
    json["amqp"] = Json::parse(*message, nullptr, false);
    if (as_lines && json["amqp"].is_object()) json["amqp"].erase("headers");
  } else if (!headers.empty() && !as_lines) {
    put_bytes(json, "headers", headers);
  }
  if (has_names && query.format() != OutputFormat::kTable) json["named_headers"] = named;
  if (!as_lines) return;
  for (const auto& [name, value] : named.items())
    json["header " + name] =
        is_secret_name(name) ||
                contains_secret(value.dump(-1, ' ', false, Json::error_handler_t::replace))
            ? Json("***")
            : value;
}

// The managers that have the headers and the result may be down. The rest is shown all the same.
void show_with_headers(Query& query, const client::TaskInfo& task, Json json) {
  const auto show = [&query, task, json = std::move(json)](const client::TaskContent* content) {
    std::optional<std::string_view> payload;
    if (content != nullptr) payload = content->payload;
    Json shown =
        with_call(query, task, task.type.empty() ? "" : call_text(task.type, payload), json);
    if (content != nullptr) put_headers(query, shown, content->headers);
    show_with_workflow(query, task, std::move(shown));
  };
  if (!task.payload_kept) return show(nullptr);
  const Duration patience = std::min<Duration>(query.timeout(), std::chrono::seconds(1));
  query.admin().task_content(task.task, query.is_for_person() ? kCallPayloadBytes : 1, patience,
                             [show](const Result<client::TaskContent>& content) {
                               show(content.ok() ? &content.value() : nullptr);
                             });
}

void show_with_result(Query& query, const client::TaskInfo& task) {
  if (!task.has_result || task.state != client::TaskState::kDone)
    return show_with_headers(query, task, to_json(task));
  query.admin().task_result(task.task, query.timeout(),
                            [&query, task](const Result<client::TaskResult>& result) {
                              Json json = to_json(task);
                              if (result.ok()) {
                                put_result(json, result.value());
                              } else {
                                json["result_error"] = result.status().to_string();
                              }
                              show_with_headers(query, task, std::move(json));
                            });
}

int show(CommonOptions common, TaskId task) {
  return run_query(std::move(common), [&](Query& query) {
    query.admin().task(task, query.timeout(), [&query](const Result<client::TaskInfo>& info) {
      info.ok() ? show_with_result(query, info.value()) : query.fail(info.status());
    });
  });
}

// Like visible(), but keeps line ends and tabs.
std::string visible_lines(std::string_view bytes) {
  std::string text;
  for (std::size_t end = 0; (end = bytes.find_first_of("\n\t")) != std::string_view::npos;) {
    text += visible(bytes.substr(0, end)) + bytes[end];
    bytes.remove_prefix(end + 1);
  }
  return text + visible(bytes);
}

// Prints the bytes, unchanged unless they go to a terminal, or `json` with the bytes under `key`.
void print_bytes(Query& query, const std::string& bytes, Json json, const std::string& key) {
  if (query.format() == OutputFormat::kTable) {
    query.out().write(stdout_is_terminal() ? visible_lines(bytes) : bytes);
    return query.finish();
  }
  put_bytes(json, key, bytes);
  query.print_and_finish(json);
}

// Fails with `why`, and names the task's replacement if it has one.
void fail_without_result(Query& query, TaskId task, const Status& why) {
  if (why.code() != ErrorCode::kNotFound && why.code() != ErrorCode::kConflict)
    return query.fail(why);
  query.admin().task(
      task, query.timeout(), [&query, task, why](const Result<client::TaskInfo>& info) {
        if (!info.ok() || !info.value().replaced_by) return query.fail(why);
        query.fail({why.code(), "task " + to_string(task) + " has no result: it was replaced by " +
                                    to_string(info.value().replaced_by)});
      });
}

int print_result(CommonOptions common, TaskId task) {
  return run_query(std::move(common), [&](Query& query) {
    query.admin().task_result(
        task, query.timeout(), [&query, task](Result<client::TaskResult> result) {
          if (!result.ok()) return fail_without_result(query, task, result.status());
          const client::TaskResult& found = result.value();
          Json json{{"id", to_string(found.task)}, {"token", std::to_string(found.token.value())}};
          if (!found.content_type.empty()) json["content_type"] = found.content_type;
          if (found.cut) json["result_cut"] = true;
          if (found.cut) warn_of_cut_result(found.task);
          print_bytes(query, found.result, json, "result");
        });
  });
}

int print_payload(CommonOptions common, TaskId task) {
  return run_query(std::move(common), [&](Query& query) {
    query.admin().task_payload(task, query.timeout(), [&query, task](Result<std::string> payload) {
      if (!payload.ok()) return query.fail(payload.status());
      print_bytes(query, payload.value(), Json{{"id", to_string(task)}}, "payload");
    });
  });
}

void print_saved(Query& query, TaskId task, const Result<std::string>& saved) {
  if (!saved.ok()) return query.fail(saved.status());
  print_bytes(query, saved.value(), Json{{"id", to_string(task)}}, "checkpoint");
}

// `first` is the whole checkpoint, unless that is saved in pieces.
void print_all_pieces(Query& query, TaskId task, const Result<std::string>& first) {
  if (!first.ok()) return query.fail(first.status());
  query.admin().task(
      task, query.timeout(), [&query, task, first](const Result<client::TaskInfo>& info) {
        if (!info.ok()) return query.fail(info.status());
        if (info.value().checkpoint_pieces == 0) return print_saved(query, task, first);
        read_pieces(query, info.value(), std::bind_front(print_saved, std::ref(query), task));
      });
}

int print_checkpoint(CommonOptions common, TaskId task) {
  return run_query(std::move(common), [&](Query& query) {
    query.admin().task_checkpoint(task, query.timeout(),
                                  std::bind_front(print_all_pieces, std::ref(query), task));
  });
}

int explain(CommonOptions common, TaskId task) {
  return run_query(std::move(common), [&](Query& query) {
    query.admin().explain_task(task, query.timeout(), [&query](Result<client::Explanation> why) {
      if (!why.ok()) return query.fail(why.status());
      if (query.format() != OutputFormat::kTable) {
        return query.print_and_finish(to_json(why.value()));
      }
      query.out().write_line(why.value().sentence);
      query.finish();
    });
  });
}

// Adds a verb that takes one task id.
void add_one(Program& program, CLI::App& noun, const Program::CommandSpec& spec,
             int (*run)(CommonOptions, TaskId)) {
  auto id = std::make_shared<std::string>();
  program
      .add_command(noun, spec,
                   [id, run](CommonOptions common) { return run(std::move(common), task_id(*id)); })
      .add_option("ID", *id, "the task's id")
      ->required()
      ->check(check_task_id);
}

// ---- waiting ------------------------------------------------------------------------------------

// Waits for one piece of ids at a time, concurrently, and prints the outcomes in input order.
class WaitCommand {
 public:
  WaitCommand(Query& query, const std::vector<std::string>& ids)
      : query_(query),
        ids_(make_named_ids(query.loop(), ids)),
        waiter_(query.loop(), query.admin(), query.timeout()),
        rows_(query.out(), query.format(), {}) {}

  void next() {
    ids_->next(kPieceMax, [this](Result<std::vector<TaskId>> ids) {
      if (!ids.ok()) return query_.fail(ids.status());
      if (ids.value().empty() || !query_.out().ok()) return finish();
      ends_.assign(ids.value().size(), {});
      open_ = ends_.size();
      for (std::size_t i = 0; i < ends_.size(); ++i) {
        waiter_.wait(ids.value()[i], [this, i](TaskEnd end) { on_end(i, std::move(end)); });
      }
    });
  }

 private:
  static constexpr std::size_t kPieceMax = 256;

  void on_end(std::size_t place, TaskEnd end) {
    count_.add(end);
    ends_[place] = std::move(end);
    if (--open_ > 0) return;
    for (const TaskEnd& ended : ends_) print(ended);
    query_.out().flush();
    next();
  }

  void print(const TaskEnd& end) {
    if (!end.status.ok()) query_.complain(end.status);
    if (query_.format() == OutputFormat::kTable) {
      query_.out().write(end_line(end));
      return;
    }
    Json json{{"id", to_string(end.task)}};
    put_end(json, end);
    rows_.add(json);
  }

  void finish() {
    if (query_.format() != OutputFormat::kTable) rows_.finish();
    waiter_.tell_unexplained();
    query_.finish(count_.exit_code());
  }

  Query& query_;
  const std::unique_ptr<TaskIds> ids_;
  ResultWaiter waiter_;
  RowWriter rows_;  // Used only for JSON.
  EndCount count_;
  std::vector<TaskEnd> ends_;  // The outcomes of the current piece.
  std::size_t open_ = 0;       // The number of outcomes still missing.
};

void add_wait(Program& program, CLI::App& noun) {
  auto ids = std::make_shared<std::vector<std::string>>();
  program
      .add_command(noun,
                   {.name = "wait",
                    .summary = "Wait for tasks to finish, and print the ID, outcome and result (or "
                               "failure reason) of each.",
                    .examples = "  baton task wait 17592186044417 --timeout 30s\n"
                                "  seq 10 | baton produce -q squares | baton task wait -\n"
                                "\n"
                                "Exits with 0 if all are done, 6 on timeout, 1 if all are dead or "
                                "cancelled, 8 if some are.",
                    .timeout_default = std::chrono::hours(24)},
                   [ids](CommonOptions common) {
                     return run_query(std::move(common), [&](Query& query) {
                       query.own(std::make_unique<WaitCommand>(query, *ids)).next();
                     });
                   })
      .add_option("ID", *ids, "the tasks; - reads ids from standard input")
      ->required()
      ->check(check_id_word);
}

// Returns "delayed|ready|...", for --help and shell completion.
std::string state_names() {
  std::string names;
  for (auto state = client::TaskState::kDelayed; state <= client::TaskState::kVoid;
       state = static_cast<client::TaskState>(static_cast<int>(state) + 1)) {
    names += (names.empty() ? "" : "|") + std::string(to_string(state));
  }
  return names + "|created|assigned|completed";
}

// ---- many tasks -----------------------------------------------------------------------------------

struct ListOptions {
  ListFlags flags;
  PageFlags pages;
  client::StateChoice choice;  // Without states, all are listed.
  std::string worker;
  std::uint32_t priority = 0;
  bool retrying = false;

  [[nodiscard]] TaskListing listing(WallTime now) const {
    // The first release understands only a single state.
    const bool single = choice.states.size() == 1;
    TaskListing all = flags.listing(single ? choice.states[0] : client::TaskState::kNone, now);
    if (!single) all.filter.states = choice.states;
    if (choice.unstarted) all.filter.started = false;
    all.filter.consumer = worker;
    all.filter.priority = priority;
    all.filter.retrying = retrying;
    return all;
  }
};

void add_list(Program& program, CLI::App& noun) {
  auto options = std::make_shared<ListOptions>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "ls",
       .summary = "List the unfinished tasks and the finished ones that are kept. Without -q, "
                  "those of all "
                  "queues, newest first.\n"
                  "With --where, the managers search their payloads, newest first, and hits are "
                  "printed as they come.\n"
                  "Ctrl-C stops the search. It exits with 8 if a shard could not be searched.",
       .examples = "  baton task ls -q mail --state dead\n"
                   "  baton task ls -q mail --state claimed --older-than 1h\n"
                   "  baton task ls -q mail --retrying\n"
                   "  baton task ls --type shell --name backup\n"
                   "  baton task ls --where customer=4711\n"
                   "  baton task ls --where order.country=DE --type send_invoice --state dead\n"
                   "  baton task ls --parent 17592186044417\n"
                   "  baton task ls -q mail --all -o jsonl | jq -r .id"},
      [options](CommonOptions common) {
        return run_query(std::move(common), [&](Query& query) {
          list_tasks(query, options->listing(query.loop().wall_now()), options->pages);
        });
      });
  options->flags.add_to(command, ListFlags::Use::kList);
  command
      .add_option_function<std::string>(
          "--state",
          [options](const std::string& text) {
            options->choice = client::parse_state_choice(text).value();
          },
          "only tasks in this state (default: all states)")
      ->type_name(state_names())
      ->check([](const std::string& text) {
        return client::parse_state_choice(text).status().message();
      });
  command
      .add_option("--worker", options->worker,
                  "only tasks currently claimed by the worker or agent of this name")
      ->check(check_filter_text);
  command.add_option("--priority", options->priority, "only tasks of this priority")
      ->check(CLI::Range(kPriorityMin, kPriorityMax));
  command.add_flag("--retrying", options->retrying, "only tasks that wait for a retry");
  options->pages.add_to(command);
}

}  // namespace

void add_task(Program& program) {
  CLI::App& noun = program.add_noun("task", "Inspect tasks, wait for them and act on them");
  add_one(
      program, noun,
      {.name = "show",
       .summary = "Show what is known about a task, and a workflow's steps and unread messages.\n"
                  "For a finished task that is no longer kept, show only how it ended.",
       .examples = "  baton task show 17592186044417\n"
                   "  baton task show 17592186044417 -o json"},
      show);
  add_one(program, noun,
          {.name = "explain",
           .summary = "Explain a task's state, in particular why it is not running.",
           .examples = "  baton task explain 17592186044417\n"
                       "  baton task explain 17592186044417 -o json | jq -r .because"},
          explain);
  add_one(program, noun,
          {.name = "result",
           .summary = "Print a task's result, byte for byte as it was acked.",
           .examples = "  baton task result 17592186044417 > thumbnail.png"},
          print_result);
  add_one(program, noun,
          {.name = "payload",
           .summary = "Print a task's payload, byte for byte, if it is still kept.",
           .examples = "  baton task payload 17592186044417 | less"},
          print_payload);
  add_one(
      program, noun,
      {.name = "checkpoint",
       .summary =
           "Print a task's checkpoint, byte for byte. That of a workflow has its saved steps.",
       .examples =
           "  baton task checkpoint 17592186044417 > checkpoint\n"
           "  baton task checkpoint 17592186044417 | jq -c 'arrays[] | select(.is == \"done\")'"},
      print_checkpoint);
  add_task_history(program, noun);
  add_task_logs(program, noun);
  add_wait(program, noun);
  add_list(program, noun);
  add_task_actions(program, noun);
  add_task_retry(program, noun);
  add_task_signal(program, noun);
  add_task_message(program, noun);
  add_task_migrate(program, noun);
}

}  // namespace baton::commands

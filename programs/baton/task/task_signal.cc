// baton task signal | message: send a named value to a task, which may be waiting for it.
#include "common/base/task_signal.h"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/limits.h"
#include "common/base/messages.h"
#include "common/base/workflow_values.h"
#include "programs/baton/kit/query.h"
#include "programs/baton/task/task_actions.h"

namespace baton::commands {
namespace {

struct SendOptions {
  std::string task;  // An id, or with `queue` an idempotency key.
  std::string queue;
  std::string name;
  std::string value = "true";
  std::string message_id;

  [[nodiscard]] std::string json() const {
    constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";  // It comes with "$(cat FILE)".
    return value.substr(value.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0);
  }
};

// Calls `send` with the id of the task that the options name, and returns the exit code.
int send_to_task(CommonOptions common, const SendOptions& options,
                 const std::function<void(Query&, TaskId)>& send) {
  return run_query(std::move(common), [&](Query& query) {
    if (options.queue.empty()) return send(query, parse_task_id(options.task).value());
    query.admin().find_key(
        options.queue, options.task, query.timeout(), [&](const Result<TaskId>& found) {
          if (!found.ok()) return query.fail(found.status());
          if (found.value()) return send(query, found.value());
          query.fail(
              {ErrorCode::kNotFound,
               "queue '" + options.queue + "' has no task with the key '" + options.task + "'"});
        });
  });
}

// `noun` is "signal" or "message".
void print_sent(Query& query, const char* noun, const std::string& name,
                const Result<client::ActOutcome>& sent) {
  if (!sent.ok()) return query.fail(sent.status());
  Json json{{"id", to_string(sent.value().task)},
            {noun, name},
            {"state", std::string(client::to_string(sent.value().state))}};
  if (sent.value().ignored) {
    json["ignored"] = true;
    print_message("warning: the value was ignored, since the task already has the signal '" + name +
                  "' with another value");
  }
  query.print_and_finish(json);
}

int send_signal(CommonOptions common, const SendOptions& options) {
  const Signal signal{options.name, options.json()};
  if (const Status valid = validate_signal(signal); !valid.ok())
    return usage_error("task signal", valid.message());
  return send_to_task(std::move(common), options, [&](Query& query, TaskId task) {
    query.admin().set_signal(task, signal, {}, query.timeout(),
                             std::bind_front(print_sent, std::ref(query), "signal", signal.name));
  });
}

int send_message(CommonOptions common, const SendOptions& options) {
  const TaskMessage message{options.name, options.json(), options.message_id};
  if (const Status valid = validate_message(message); !valid.ok())
    return usage_error("task message", valid.message());
  return send_to_task(std::move(common), options, [&](Query& query, TaskId task) {
    query.admin().send_message(
        task, message, query.timeout(),
        std::bind_front(print_sent, std::ref(query), "message", message.name));
  });
}

void add_send_arguments(CLI::App& command, SendOptions& options, const std::string& value_help) {
  const CLI::Option* queue =
      command
          .add_option("-q,--queue", options.queue,
                      "take ID as the idempotency key of a task in this queue")
          ->check([](const std::string& name) { return validate_queue_name(name).message(); });
  command.add_option("ID", options.task, "the task's id, or with -q its key")
      ->required()
      ->check([queue](const std::string& text) {
        return queue->count() > 0 ? std::string() : parse_task_id(text).status().message();
      });
  command.add_option("NAME", options.name, "the " + command.get_name() + "'s name")->required();
  command.add_option("VALUE", options.value, value_help);
}

}  // namespace

void add_task_signal(Program& program, CLI::App& noun) {
  auto options = std::make_shared<SendOptions>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "signal",
       .summary =
           "Send a signal to a task, and wake the task if it waits for that signal. A task keeps\n"
           "the first signal of each name, even if it does not wait yet.",
       .examples = "  baton task signal 17592186044417 approved\n"
                   "  baton task signal 17592186044417 paid '{\"amount\": 42}'\n"
                   "  baton task signal -q orders order-7 approved"},
      [options](CommonOptions common) { return send_signal(std::move(common), *options); });
  add_send_arguments(command, *options, "up to 1 KiB of JSON, but not null (default true)");
}

void add_task_message(Program& program, CLI::App& noun) {
  auto options = std::make_shared<SendOptions>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "message",
       .summary =
           "Add a message to a workflow's inbox, and wake the workflow if it waits. Unlike\n"
           "signals, messages of the same name queue up, and the workflow receives each once.",
       .examples = "  baton task message 17592186044417 address '{\"city\": \"Bern\"}'\n"
                   "  baton task message -q carts cart-7 item '\"apple\"' --message-id click-31"},
      [options](CommonOptions common) { return send_message(std::move(common), *options); });
  add_send_arguments(command, *options, "up to 4 KiB of JSON (default true)");
  command.add_option("--message-id", options->message_id,
                     "makes the command safe to repeat: for 15 minutes, a message with the same id "
                     "is not added again");
}

}  // namespace baton::commands

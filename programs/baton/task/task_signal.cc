// baton task signal: sends a named value to a task, which may be waiting for it.
#include "common/base/task_signal.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "programs/baton/kit/query.h"
#include "programs/baton/task/task_actions.h"

namespace baton::commands {
namespace {

struct SignalOptions {
  std::string id;
  Signal signal{.value = "true"};
};

int send_signal(CommonOptions common, TaskId task, Signal signal) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";  // It comes with "$(cat FILE)".
  if (signal.value.starts_with(kByteOrderMark)) signal.value.erase(0, kByteOrderMark.size());
  if (const Status valid = validate_signal(signal); !valid.ok())
    return usage_error("task signal", valid.message());

  return run_query(std::move(common), [&](Query& query) {
    query.admin().signal(
        task, signal, query.timeout(), [&](const Result<client::TaskState>& state) {
          if (!state.ok()) return query.fail(state.status());
          query.print_and_finish(Json{{"id", to_string(task)},
                                      {"signal", signal.name},
                                      {"state", std::string(client::to_string(state.value()))}});
        });
  });
}

}  // namespace

void add_task_signal(Program& program, CLI::App& noun) {
  auto options = std::make_shared<SignalOptions>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "signal",
       .summary =
           "Send a signal to a task, and wake the task if it waits for that signal. A task keeps\n"
           "the first signal of each name, even if it does not wait yet.",
       .examples = "  baton task signal 17592186044417 approved\n"
                   "  baton task signal 17592186044417 paid '{\"amount\": 42}'"},
      [options](CommonOptions common) {
        return send_signal(std::move(common), parse_task_id(options->id).value(), options->signal);
      });
  command.add_option("ID", options->id, "the task's id")
      ->required()
      ->check([](const std::string& text) { return parse_task_id(text).status().message(); });
  command.add_option("NAME", options->signal.name, "the signal's name")->required();
  command.add_option("VALUE", options->signal.value,
                     "up to 1 KiB of JSON, but not null (default true)");
}

}  // namespace baton::commands

// The flags of `baton events`. The work is in event_printer.cc.

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "common/base/text/duration_text.h"
#include "common/base/text/time_text.h"
#include "programs/baton/events/event_printer.h"
#include "programs/baton/kit/program.h"

namespace baton::commands {
namespace {

struct EventFlags {
  std::string queue;
  std::string type;
  std::string task;
  std::string from;
  std::string stream;
  bool follow = false;
  bool heartbeats = false;
  bool logs = false;
};

// Parses --from: a cursor, a time, or a duration before `now`.
Result<client::EventOptions> events_from(const std::string& text, WallTime now) {
  if (const auto cursor = client::parse_event_cursor(text); cursor.ok())
    return client::EventOptions{.after = cursor.value()};
  Result<WallTime> time = parse_rfc3339(text);
  if (const auto ago = parse_duration(text); ago.ok())
    time = WallTime{now.ms - ago.value().count()};
  if (time.ok()) return client::EventOptions{.since = std::max(time.value(), WallTime{1})};
  return Status(
      ErrorCode::kInvalidArgument,
      "'" + text +
          "' is not a cursor (1207 or 1207.3), a time (2026-12-24T18:00:00Z) or a duration (10m)");
}

int run_events(CommonOptions common, const EventFlags& flags) {
  Runtime runtime(std::move(common));
  client::EventOptions options;
  if (!flags.from.empty()) {
    options = events_from(flags.from, runtime.loop().wall_now()).value();
  } else if (!flags.follow) {
    options.after = client::EventCursor();
  }
  options.queue = flags.queue;
  options.type = flags.type;
  options.heartbeats = flags.heartbeats;
  options.output = flags.logs;
  if (!flags.stream.empty()) options.stream = client::parse_event_stream(flags.stream).value();
  if (!flags.task.empty()) options.task = parse_task_id(flags.task).value();
  return print_events(runtime, std::move(options), flags.follow);
}

}  // namespace

void add_events(Program& program) {
  auto flags = std::make_shared<EventFlags>();
  CLI::App& command = program.add_command(
      program.app(),
      {.name = "events",
       .summary = "Print the events of tasks, consumers, agents, managers and the center, in "
                  "ledger order.",
       .examples = "  baton events -f\n"
                   "  baton events -q mail --from 10m\n"
                   "  baton events -f --stream dispatch\n"
                   "  baton events --from 1207.3 -f -o jsonl | jq .cause",
       .formats = {"table", "jsonl"}},
      [flags](CommonOptions common) { return run_events(std::move(common), *flags); });
  command.add_option("-q,--queue", flags->queue, "only events of this queue's tasks")
      ->check([](const std::string& name) { return validate_queue_name(name).message(); });
  command.add_option("--type", flags->type, "only events of tasks of this type")
      ->check([](const std::string& type) { return type.empty() ? "the type is empty" : ""; });
  command.add_option("--task", flags->task, "only events of this task")
      ->type_name("ID")
      ->check([](const std::string& text) { return parse_task_id(text).status().message(); });
  command
      .add_option("--from", flags->from,
                  "start at ledger entry INDEX, after the cursor INDEX.N, at a time (RFC 3339)\n"
                  "or this long ago (10m); default: the oldest kept event, or now with -f")
      ->type_name("START")
      ->check([](const std::string& text) { return events_from(text, {}).status().message(); });
  command
      .add_option(
          "--stream", flags->stream,
          "only one kind of event: new claims (dispatch), other changes of tasks (status),\n"
          "the state and load of agents (heartbeat), or the output of tasks (log)")
      ->type_name("dispatch|status|heartbeat|log")
      ->check([](const std::string& text) {
        return client::parse_event_stream(text).status().message();
      });
  command.add_flag("--heartbeats", flags->heartbeats,
                   "also print the heartbeats of agents, with their load");
  command.add_flag("--logs", flags->logs,
                   "also print what tasks write to standard output and error");
  command.add_flag("-f,--follow", flags->follow,
                   "keep waiting for new events, even across restarts of managers or the center");
}

}  // namespace baton::commands

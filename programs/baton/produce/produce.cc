// The flags of `baton produce` and their validation. The work is in produce_run.cc.

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/daemon/flags.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/produce/input_rest.h"
#include "programs/baton/produce/produce_run.h"
#include "programs/baton/produce/task_flags.h"

namespace baton::commands {
namespace {

constexpr std::size_t kRunNameMax = 60;

// For --child: reads the parent task and token from the environment of `baton consume --exec`.
Status take_parent(TaskOptions& options) {
  const char* task = std::getenv("BATON_TASK_ID");
  const char* token = std::getenv("BATON_TOKEN");
  const auto is_set = [](const char* text) { return text != nullptr && *text != '\0'; };
  if (!is_set(task) || !is_set(token)) {
    return {ErrorCode::kInvalidArgument,
            "--child is for commands that `baton consume --exec` runs: BATON_TASK_ID and "
            "BATON_TOKEN are not set"};
  }
  BATON_RETURN_IF_ERROR(set_task_option(options, kTaskOptionOf<&TaskOptions::parent>, task));
  return set_task_option(options, kTaskOptionOf<&TaskOptions::parent_token>, token);
}

// --resume identifies a task by file name and line, so no file may be given twice.
Status check_run(const TaskInput& input) {
  if (input.run.empty()) return {};
  std::vector<std::string> paths = input.paths;
  std::ranges::sort(paths);
  const auto twice = std::ranges::adjacent_find(paths);
  if (twice == paths.end()) return {};
  return {ErrorCode::kInvalidArgument, "--resume: " + input_name(*twice) + " is named twice"};
}

// Derives the input settings from the flags. Returns an error if flags conflict.
Status check_together(ProduceOptions& options) {
  if (options.child) BATON_RETURN_IF_ERROR(take_parent(options.task));
  // With JSON lines the flags are only defaults; each line is fully checked after merging.
  TaskOptions defaults = options.task;
  defaults.max_delay = Millis(0);  // The lines may have the option latest, which it needs.
  BATON_RETURN_IF_ERROR(options.json_lines ? validate_task_options(defaults)
                                           : check_task_options(options.task));
  TaskInput& input = options.input;
  if (!options.task.key.empty() && input.paths.size() > 1)
    return {ErrorCode::kInvalidArgument, kOneKeyOnly};
  if (input.to_line && *input.to_line < input.from_line)
    return {ErrorCode::kInvalidArgument, "--to-line is before --from-line"};
  if (input.paths.empty()) input.paths.emplace_back("-");
  input.form = options.file_per_task ? TaskForm::kFiles
               : options.json_lines  ? TaskForm::kJsonLines
                                     : TaskForm::kLines;
  if (options.exact_lines) input.lines = LineForm::kExact;
  return check_run(input);
}

// Adds the flags for continuing an interrupted run.
void add_line_flags(CLI::App& command, TaskInput& input, CLI::Option& whole) {
  command
      .add_option("--resume", input.run,
                  "name this run, so that repeating it, even after a kill, creates no duplicates\n"
                  "(derives idempotency keys from the name, file and line)")
      ->type_name("NAME")
      ->check([](const std::string& name) {
        return name.size() <= kRunNameMax ? "" : "at most 60 bytes";
      });
  add_range_flags(command, input, whole);
}

}  // namespace

void add_produce(Program& program) {
  auto options = std::make_shared<ProduceOptions>();
  CLI::App& command = program.add_command(
      program.app(),
      {.name = "produce",
       .summary = "Add tasks to a queue, one per line or one per file. Prints each task's id, in "
                  "input order,\n"
                  "once the task is durable.",
       .examples =
           "  seq 100 | baton produce -q numbers\n"
           "  baton produce -q mail letters.txt\n"
           "  baton produce -q images --file-per-task *.jpg\n"
           "  echo '{\"payload\":\"hi\",\"priority\":9,\"delay\":\"10m\"}' | baton produce -q mail "
           "--json-lines\n"
           "  echo '42 EUR' | baton produce -q pay --key order-4711     never a duplicate\n"
           "  baton produce -q mail --order-key alice letters.txt      one at a time, in order\n"
           "  echo 7 | baton produce -q index --latest doc-7 --delay 5s   only the last one runs\n"
           "  seq 10 | baton produce -q squares --wait 1m              ID, outcome, result\n"
           "  baton produce -q mail --resume xmas letters.txt          safe to rerun\n\n"
           "Prints one decimal task id per line, or {\"id\",\"queue\"} with -o jsonl. Exits with 8 "
           "if\n"
           "only some tasks were confirmed, and reports the others on stderr. The task options "
           "are\n"
           "explained in docs/reference/settings.md.",
       .timeout_default = std::chrono::seconds(60),
       .formats = {"table", "jsonl"}},
      [options](CommonOptions common) {
        const Status together = check_together(*options);
        if (!together.ok()) return usage_error("produce", together.message());
        options->waits = options->command->count("--wait") > 0;
        return run_produce(std::move(common), *options);
      });
  command.add_option("-q,--queue", options->queue, "the queue; it need not exist yet")
      ->required()
      ->check([](const std::string& name) { return validate_queue_name(name).message(); });
  command.add_option("FILE", options->input.paths,
                     "files to read (default: standard input, also written as -)");
  CLI::Option* whole = command.add_flag("--file-per-task", options->file_per_task,
                                        "each file is one task, byte for byte");
  command
      .add_flag(
          "--json-lines", options->json_lines,
          "each line is {\"payload\": TEXT} or {\"payload_base64\": BASE64}, plus task options:\n"
          "priority, delay, key, order_key, ... (named like the flags, with _ for -)")
      ->excludes(whole);
  command
      .add_flag(
          "--exact-lines", options->exact_lines,
          "keep all bytes between newlines: do not strip carriage returns or byte order marks,\n"
          "or decode UTF-16")
      ->excludes(whole);
  add_line_flags(command, options->input, *whole);
  options->command = &command;
  add_duration_flag(command, "--wait", options->wait,
                    "wait this long for each task to finish, and print ID, outcome and result")
      ->default_str("");
  add_task_flags(command, options->task);
  CLI::Option* child = command.add_flag(
      "--child", options->child,
      "create children of the task that is being run (BATON_TASK_ID, BATON_TOKEN)");
  child->excludes(command.get_option("--parent"))->excludes(command.get_option("--token"));
  command.get_option("--resume")->excludes(command.get_option("--key"));
}

}  // namespace baton::commands

// TaskSource: reads the tasks of `baton produce` from lines, JSON lines or whole files.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "programs/baton/kit/input_reader.h"
#include "programs/baton/produce/task_option_text.h"

namespace baton::commands {

enum class TaskForm { kLines, kJsonLines, kFiles };

struct TaskInput {
  TaskForm form = TaskForm::kLines;
  std::vector<std::string> paths;  // Read in order; "-" is stdin.
  LineForm lines = LineForm::kText;
  // The range of lines to read from the first file, counted from 1. Reading stops after `to_line`.
  std::uint64_t from_line = 1;
  std::optional<std::uint64_t> to_line;
  // The name given with --resume. If set, each task without an idempotency key gets one made of
  // this name, the file and the line, so that repeating the run creates no duplicates.
  std::string run;
};

class TaskSource {
 public:
  // `defaults` apply to every task unless its JSON line overrides them.
  TaskSource(AsioLoop& loop, TaskInput input, const TaskOptions& defaults = {});

  // Calls `done` on the loop, never inside this call, with the next tasks, or with none at the end.
  // An unreadable file or invalid line ends the input with an error, after all earlier tasks were
  // returned. Blank JSON lines are skipped; empty text lines are empty tasks.
  using Done = std::function<void(Result<std::vector<SourceTask>>)>;
  void read(Done done);

  // Returns the position after the last task returned, or the position of the error.
  [[nodiscard]] InputPlace next_place() const;
  // Returns a warning about input that looks unintended. Usually empty.
  [[nodiscard]] const std::string& doubt() const { return doubt_; }

 private:
  void open_next(Done done);
  void take(std::string bytes, Done done);
  Status take_text(const std::string& bytes, std::vector<SourceTask>& tasks);
  Status split(std::vector<SourceTask>& tasks);
  void doubt_end(const std::vector<SourceTask>& last);
  [[nodiscard]] Result<SourceTask> task_of(std::string line) const;
  void give_key(SourceTask& task) const;
  [[nodiscard]] Status about_line(const Status& status, std::uint64_t line) const;
  [[nodiscard]] bool is_first() const { return next_path_ == 1; }

  AsioLoop& loop_;
  const TaskInput input_;
  const std::shared_ptr<const TaskOptions> defaults_;
  std::size_t next_path_ = 0;
  std::unique_ptr<InputReader> reader_;
  LineSplitter lines_;
  std::string file_;  // For kFiles: the bytes read so far.
  std::uint64_t line_number_ = 0;
  std::uint64_t empty_lines_ = 0;  // The length of the current run of empty lines.
  bool over_ = false;              // `to_line` was read.
  Status failed_;
  std::string doubt_;
};

// Returns `path`, or "standard input" for "-".
std::string input_name(const std::string& path);

}  // namespace baton::commands

#include "programs/baton/produce/task_source.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/base/hashes/key_hash.h"
#include "common/base/limits.h"

namespace baton::commands {
namespace {

// Longer paths are hashed before they go into an idempotency key.
constexpr std::size_t kPathInKeyMax = 100;

Status too_long(const std::string& what) {
  return {ErrorCode::kTooLarge, what + " exceeds the maximum payload size (" +
                                    std::to_string(kPayloadBytesHardMax >> 20) + " MiB)"};
}

bool is_blank(std::string_view line) {
  return line.find_first_not_of(" \t\r") == std::string_view::npos;
}

}  // namespace

std::string input_name(const std::string& path) { return path == "-" ? "standard input" : path; }

TaskSource::TaskSource(AsioLoop& loop, TaskInput input, const TaskOptions& defaults)
    : loop_(loop),
      input_(std::move(input)),
      defaults_(std::make_shared<const TaskOptions>(defaults)) {}

InputPlace TaskSource::next_place() const {
  if (over_) return {input_.paths.size(), 1};
  if (next_path_ == 0) return {0, input_.from_line};
  const std::size_t file = next_path_ - 1;
  if (!reader_ && failed_.ok()) return {next_path_, 1};
  if (input_.form == TaskForm::kFiles) return {file, 1};
  return {file, std::max(line_number_ + 1, is_first() ? input_.from_line : 1)};
}

void TaskSource::read(Done done) {
  if (!failed_.ok()) {
    loop_.post([done = std::move(done), status = failed_] { done(status); });
    return;
  }
  if (!reader_) {
    open_next(std::move(done));
    return;
  }
  reader_->read([this, done = std::move(done)](Result<std::string> bytes) mutable {
    if (!bytes.ok()) {
      failed_ = bytes.status();
      done(failed_);
      return;
    }
    take(std::move(bytes).value(), std::move(done));
  });
}

void TaskSource::open_next(Done done) {
  if (over_ || next_path_ == input_.paths.size()) {
    loop_.post([done = std::move(done)] { done(std::vector<SourceTask>()); });
    return;
  }
  line_number_ = 0;
  empty_lines_ = 0;
  auto opened = InputReader::open(loop_, input_.paths[next_path_++]);
  if (opened.ok()) {
    reader_ = std::move(opened).value();
  } else {
    failed_ = opened.status();
  }
  lines_ = LineSplitter(input_.lines);
  file_.clear();
  read(std::move(done));
}

void TaskSource::take(std::string bytes, Done done) {
  const bool ended = bytes.empty();
  std::vector<SourceTask> tasks;
  if (input_.form == TaskForm::kFiles) {
    file_ += bytes;
    if (file_.size() > kPayloadBytesHardMax) failed_ = too_long(input_.paths[next_path_ - 1]);
    if (ended) {
      tasks.push_back({std::move(file_), defaults_, {next_path_ - 1, 1}});
      give_key(tasks.back());
    }
  } else {
    failed_ = take_text(bytes, tasks);
  }
  if ((ended || over_) && failed_.ok()) reader_.reset();
  if (tasks.empty()) {
    read(std::move(done));
  } else {
    done(std::move(tasks));
  }
}

Status TaskSource::take_text(const std::string& bytes, std::vector<SourceTask>& tasks) {
  const bool ended = bytes.empty();
  const Status text = ended ? lines_.end() : lines_.add(bytes);
  BATON_RETURN_IF_ERROR(split(tasks));
  if (!text.ok()) return about_line(text, line_number_ + 1);
  if (ended) doubt_end(tasks);
  if (ended && is_first() && input_.from_line > line_number_ + 1) {
    return {ErrorCode::kInvalidArgument, input_name(input_.paths.front()) + " has only " +
                                             std::to_string(line_number_) + " lines"};
  }
  return {};
}

Status TaskSource::split(std::vector<SourceTask>& tasks) {
  std::string line;
  while (!over_ && lines_.next(line)) {
    ++line_number_;
    over_ = is_first() && line_number_ == input_.to_line;
    if (is_first() && line_number_ < input_.from_line) continue;
    if (input_.form == TaskForm::kJsonLines && is_blank(line)) continue;
    auto task = task_of(std::move(line));
    if (!task.ok()) {
      --line_number_;  // Make next_place() point at the invalid line.
      over_ = false;
      return about_line(task.status(), line_number_ + 1);
    }
    tasks.push_back(std::move(task).value());
    empty_lines_ = tasks.back().payload.empty() ? empty_lines_ + 1 : 0;
  }
  // Allow twice the limit, since base64 in JSON is larger than the payload.
  if (lines_.bytes() > 2 * kPayloadBytesHardMax)
    return too_long("line " + std::to_string(line_number_ + 1) + " of " +
                    input_name(input_.paths[next_path_ - 1]));
  return {};
}

// Notes mistakes that are hard to see in an editor: CR-only line endings and trailing empty lines.
// `last` holds the file's last line if it had no newline.
void TaskSource::doubt_end(const std::vector<SourceTask>& last) {
  if (input_.form != TaskForm::kLines || input_.lines == LineForm::kExact || !doubt_.empty())
    return;
  const std::string name = input_name(input_.paths[next_path_ - 1]);
  if (!last.empty() && line_number_ == 1 && last.back().payload.find('\r') != std::string::npos) {
    doubt_ = name +
             " has no newline, only carriage returns, and was taken as one task. To split it at "
             "them, use tr '\\r' '\\n'";
  } else if (empty_lines_ > 0 && empty_lines_ < line_number_) {
    doubt_ =
        name + " ends with empty lines, which became empty tasks: " + std::to_string(empty_lines_);
  }
}

Result<SourceTask> TaskSource::task_of(std::string line) const {
  SourceTask task;
  if (input_.form == TaskForm::kLines) {
    task.payload = std::move(line);
    task.options = defaults_;
  } else {
    BATON_ASSIGN_OR_RETURN(task, task_of_json(line, *defaults_));
  }
  task.place = {next_path_ - 1, line_number_};
  give_key(task);
  return task;
}

void TaskSource::give_key(SourceTask& task) const {
  if (input_.run.empty() || !task.options->key.empty()) return;
  const std::string& path = input_.paths[task.place.file];
  auto options = std::make_shared<TaskOptions>(*task.options);
  options->key = input_.run + ":" +
                 (path.size() <= kPathInKeyMax ? path : to_string(key_hash(path))) + ":" +
                 std::to_string(task.place.line);
  task.options = std::move(options);
}

Status TaskSource::about_line(const Status& status, std::uint64_t line) const {
  return {status.code(), "line " + std::to_string(line) + " of " +
                             input_name(input_.paths[next_path_ - 1]) + ": " + status.message()};
}

}  // namespace baton::commands

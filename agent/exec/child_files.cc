#include "agent/exec/child_files.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/limits.h"
#include "common/base/text/utf8.h"

namespace baton::exec {
namespace {

// Longer than any valid progress line.
constexpr std::size_t kProgressBytesMax = 4096;

// Cleaners of temporary folders only remove files that have been unused for days.
constexpr Duration kFreshFor = std::chrono::hours(1);

// Reads at most `max` + 1 bytes. Anything but a regular file reads as empty: a pipe would block.
std::string read_file(const std::string& path, std::size_t max) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return "";
  std::ifstream file(path, std::ios::binary);
  std::string bytes(max + 1, '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  return bytes;
}

// Updates the access time only.
void touch(const std::string& path) {
  const std::array<timespec, 2> times{{{0, UTIME_NOW}, {0, UTIME_OMIT}}};
  ::utimensat(AT_FDCWD, path.c_str(), times.data(), 0);
}

// Backdates the file by a second, so that an immediate change is noticed despite coarse timestamps.
Status write_file(const std::string& path, const std::string& bytes) {
  std::ofstream file(path, std::ios::binary);
  file.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  file.close();
  if (!file) return {ErrorCode::kUnavailable, "cannot write " + path};
  std::error_code ignored;
  const auto written = std::filesystem::last_write_time(path, ignored);
  std::filesystem::last_write_time(path, written - std::chrono::seconds(1), ignored);
  return {};
}

// Cuts `text` to 200 bytes. Returns an empty string if it is not UTF-8.
std::string short_text(std::string_view text) {
  text = utf8_cut(text, kTaskTextBytesMax);
  return is_utf8(text) ? std::string(text) : "";
}

// Removes the `characters` at the start of `text`, and returns them.
std::string_view take_all(std::string_view& text, std::string_view characters) {
  const std::string_view taken = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(taken.size());
  return taken;
}

// Takes "42", " 42.5%" or "42,5 %" from the start of `line`. Rounds down, so that 100 means done.
std::optional<std::uint32_t> take_percent(std::string_view& line) {
  constexpr std::string_view kDigits = "0123456789";
  constexpr std::string_view kBlanks = " \t";
  std::string_view rest = line;
  take_all(rest, kBlanks);
  const std::string_view whole = take_all(rest, kDigits);
  const std::string_view point = take_all(rest, ".,");
  const std::string_view fraction = take_all(rest, kDigits);
  bool apart = !take_all(rest, kBlanks).empty();
  const bool percent_sign = rest.starts_with('%');
  if (percent_sign) {
    rest.remove_prefix(1);
    apart = !take_all(rest, kBlanks).empty();
  }
  // Without the sign, a comma separates thousands. bc prints ".5".
  const bool is_number =
      point.empty() ? !whole.empty()
                    : !fraction.empty() && (point == "." || (point == "," && percent_sign));
  std::uint32_t percent = 0;
  const bool fits = std::from_chars(whole.data(), whole.data() + whole.size(), percent).ec !=
                    std::errc::result_out_of_range;
  if (!is_number || !fits || percent > 100 || !(apart || rest.empty())) return std::nullopt;
  line = rest;
  return percent;
}

// An environment variable ends at the first NUL.
std::string without_nul(std::string text) {
  text.resize(std::min(text.find('\0'), text.size()));
  return text;
}

std::string signals_json(const std::vector<Signal>& signals) {
  std::string json;
  for (const Signal& signal : signals) {
    json += json.empty() ? "{\"" : ",\"";
    for (const char c : signal.name) {  // A name has no control characters.
      if (c == '"' || c == '\\') json += '\\';
      json += c;
    }
    json.append("\":").append(signal.value);
  }
  return json + "}\n";
}

}  // namespace

std::vector<std::string> task_variables(const client::Delivery& task,
                                        const ChildFiles::Paths& files,
                                        const std::string& managers) {
  // Set every variable, even if empty, so that none is inherited from an enclosing command.
  std::vector<std::string> variables{"BATON_TASK_ID=" + to_string(task.task),
                                     "BATON_TOKEN=" + std::to_string(task.token.value()),
                                     "BATON_ATTEMPT=" + std::to_string(task.attempt),
                                     "BATON_QUEUE=" + task.queue,
                                     "BATON_TASK_TYPE=" + without_nul(task.options.type),
                                     "BATON_TASK_NAME=" + without_nul(task.options.name),
                                     "BATON_ORDER_KEY=" + without_nul(task.options.order_key),
                                     task.is_tombstone() ? "BATON_TOMBSTONE=1" : "BATON_TOMBSTONE=",
                                     "BATON_MANAGER=" + managers,
                                     "BATON_CHECKPOINT_FILE=" + files.checkpoint,
                                     "BATON_PROGRESS_FILE=" + files.progress,
                                     "BATON_NACK_FILE=" + files.nack,
                                     "BATON_SUSPEND_FILE=" + files.suspend,
                                     "BATON_SIGNALS_FILE=" + files.signals};
  // A program that deduplicates by an empty uid would skip its work, so this one stays unset.
  if (const std::string uid = task.uid(); !uid.empty())
    variables.push_back("BATON_TASK_UID=" + uid);
  return variables;
}

client::Progress parse_progress(std::string_view line) {
  line = line.substr(0, line.find_first_of("\r\n"));
  client::Progress progress;
  progress.percent = take_percent(line);
  progress.text = short_text(line);
  return progress;
}

std::string progress_line(std::optional<std::uint32_t> percent, const std::string& text) {
  std::string line = percent ? std::to_string(*percent) : "";
  if (!line.empty() && !text.empty()) line += ' ';
  line += text;
  return line.empty() ? "" : line + "\n";
}

Result<std::unique_ptr<ChildFiles>> ChildFiles::make(const std::string& prefix,
                                                     const std::string& parent) {
  BATON_ASSIGN_OR_RETURN(auto folder, TemporaryFolder::make(prefix, parent));
  return std::unique_ptr<ChildFiles>(new ChildFiles(std::move(folder)));
}

ChildFiles::Stamp ChildFiles::stamp_of(const std::string& path) {
  struct stat found{};
  if (::stat(path.c_str(), &found) != 0) return {};
  return {found.st_ino, static_cast<std::uint64_t>(found.st_size),
          found.st_mtim.tv_sec * 1'000'000'000 + found.st_mtim.tv_nsec};
}

ChildFiles::Paths ChildFiles::open(const client::Delivery& task, std::string& complain) {
  folder_was_removed();
  const std::string base = folder_->path() + "/" + std::to_string(task.token.value());
  Entry entry{{base + ".checkpoint", base + ".progress", base + ".nack", base + ".suspend",
               base + ".signals"},
              {},
              {}};
  if (const Status filled = fill(entry, task); !filled.ok()) {
    complain = "starting without the saved checkpoint and progress: " + filled.message();
    // Half a checkpoint would be worse than none. The copy stored with the task is unaffected.
    ::unlink(entry.paths.checkpoint.c_str());
    ::unlink(entry.paths.progress.c_str());
    entry.checkpoint = {};
    entry.progress.clear();
  }
  return entries_.insert_or_assign(task.token, std::move(entry)).first->second.paths;
}

Status ChildFiles::fill(Entry& entry, const client::Delivery& task) {
  if (!task.checkpoint.empty()) {
    BATON_RETURN_IF_ERROR(write_file(entry.paths.checkpoint, task.checkpoint));
    entry.checkpoint = stamp_of(entry.paths.checkpoint);
  }
  if (!task.signals.empty())
    BATON_RETURN_IF_ERROR(write_file(entry.paths.signals, signals_json(task.signals)));
  entry.progress = progress_line(task.percent, task.progress);
  return entry.progress.empty() ? Status() : write_file(entry.paths.progress, entry.progress);
}

// Recreates the folder if it was removed. The commands did not delete their files themselves, so
// the loss must not be saved as a change, even if the folder cannot be recreated.
bool ChildFiles::folder_was_removed() {
  if (::access(folder_->path().c_str(), X_OK) == 0) return false;
  folder_->restore();
  for (auto& [token, entry] : entries_) {
    entry.checkpoint = {};
    entry.progress.clear();
  }
  return true;
}

void ChildFiles::keep_fresh(MonoTime now) {
  if (now < fresh_until_) return;
  fresh_until_ = now + kFreshFor;
  touch(folder_->path());
  for (const auto& [token, entry] : entries_) {
    for (const std::string& path : entry.paths.all()) touch(path);
  }
}

std::optional<client::Progress> ChildFiles::look(Token token, std::string& complain) {
  const auto found = entries_.find(token);
  if (found == entries_.end() || folder_was_removed()) return std::nullopt;
  Entry& entry = found->second;
  std::optional<client::Progress> change;
  if (std::string now = read_file(entry.paths.progress, kProgressBytesMax); now != entry.progress) {
    client::Progress told = parse_progress(now);
    entry.progress = std::move(now);
    if (told.percent || !told.text.empty()) change = std::move(told);
  }
  if (const Stamp now = stamp_of(entry.paths.checkpoint); now != entry.checkpoint) {
    std::string bytes = read_file(entry.paths.checkpoint, kResultBytesMax);
    // It is saved with the wait, or the attempt after a crash would take the wait for over.
    if (stamp_of(entry.paths.suspend) != Stamp()) return change;
    entry.checkpoint = now;
    if (bytes.size() > kResultBytesMax) {
      complain = "the checkpoint is larger than 1 MiB and was not saved";
    } else {
      if (!change) change.emplace();
      change->checkpoint = std::move(bytes);
    }
  }
  return change;
}

void ChildFiles::reread_checkpoint(Token token) {
  const auto found = entries_.find(token);
  if (found != entries_.end()) found->second.checkpoint = {};
}

NackWish ChildFiles::nack_wish(Token token) const {
  const auto found = entries_.find(token);
  if (found == entries_.end()) return {};
  return parse_nack_wish(read_file(found->second.paths.nack, kNackFileBytesMax));
}

SuspendWish ChildFiles::suspend_wish(Token token) {
  const Paths& paths = entries_.at(token).paths;
  BATON_ASSIGN_OR_RETURN(auto wait,
                         parse_suspend_wish(read_file(paths.suspend, kNackFileBytesMax)));
  if (!wait) return wait;
  ::unlink(paths.suspend.c_str());
  // An earlier look may have saved the checkpoint, but not as a step.
  if (stamp_of(paths.checkpoint) != Stamp()) reread_checkpoint(token);
  std::string complaint;
  wait->saved = look(token, complaint).value_or(client::Progress());
  if (!complaint.empty()) return Status(ErrorCode::kTooLarge, complaint);
  wait->saved.step = !wait->saved.checkpoint.value_or("").empty();
  return wait;
}

void ChildFiles::close(Token token) {
  const auto found = entries_.find(token);
  if (found == entries_.end()) return;
  for (const std::string& path : found->second.paths.all()) ::unlink(path.c_str());
  entries_.erase(found);
}

}  // namespace baton::exec

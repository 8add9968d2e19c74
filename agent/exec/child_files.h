// ChildFiles: the files through which a command saves progress and a checkpoint, and describes a
// failure, without needing a client of its own. The first two are polled while it runs.
//
// BATON_CHECKPOINT_FILE exists if an earlier attempt saved a checkpoint. New content is saved for
// the next attempt. Commands should write another file and rename it to this one.
//
// BATON_PROGRESS_FILE exists if an earlier attempt reported progress. Its first line, "PERCENT
// TEXT" or "TEXT", is saved whenever it changes and shown by `baton task show`.
//
// BATON_NACK_FILE is read after the command has failed; see nack_wish.h.
//
// BATON_SUSPEND_FILE is read after it has succeeded; see suspend_wish.h. BATON_SIGNALS_FILE exists
// if the task has signals, and has them as a JSON object.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/exec/nack_wish.h"
#include "agent/exec/suspend_wish.h"
#include "agent/exec/temporary_folder.h"
#include "client/consumer.h"

namespace baton::exec {

class ChildFiles {
 public:
  // The arguments and the error are those of TemporaryFolder::make().
  static Result<std::unique_ptr<ChildFiles>> make(const std::string& prefix = "baton-consume-",
                                                  const std::string& parent = "");

  struct Paths {
    std::string checkpoint;
    std::string progress;
    std::string nack;
    std::string suspend;
    std::string signals;

    [[nodiscard]] std::array<std::string, 5> all() const {
      return {checkpoint, progress, nack, suspend, signals};
    }
  };
  // Sets up the files of a new claim with what earlier attempts saved. If they cannot be written,
  // sets `complain` to a warning and still returns the paths.
  Paths open(const client::Delivery& task, std::string& complain);
  // Returns the changes since the last call, if any. Sets `complain` if a change cannot be saved.
  std::optional<client::Progress> look(Token token, std::string& complain);
  // Makes the next look() report the checkpoint even if it seems unchanged.
  void reread_checkpoint(Token token);
  // Touches the files so that cleaners of temporary folders leave them alone. Cheap to call often:
  // it acts once an hour.
  void keep_fresh(MonoTime now);
  // Reads and parses the command's nack file.
  [[nodiscard]] NackWish nack_wish(Token token) const;
  // Reads the command's suspend file, and adds its progress, and its checkpoint as a step.
  SuspendWish suspend_wish(Token token);
  // Removes the files of a claim that has ended.
  void close(Token token);
  [[nodiscard]] const std::string& folder() const { return folder_->path(); }

 private:
  // Detects changes of a file without reading it.
  struct Stamp {
    std::uint64_t inode = 0;  // 0 if the file does not exist.
    std::uint64_t size = 0;
    std::int64_t changed_ns = 0;
    friend bool operator==(const Stamp&, const Stamp&) = default;
  };
  struct Entry {
    Paths paths;
    Stamp checkpoint;
    // The last content seen. A stamp could miss a change, since the size often stays the same.
    std::string progress;
  };

  explicit ChildFiles(std::unique_ptr<TemporaryFolder> folder) : folder_(std::move(folder)) {}
  static Stamp stamp_of(const std::string& path);
  static Status fill(Entry& entry, const client::Delivery& task);
  bool folder_was_removed();

  const std::unique_ptr<TemporaryFolder> folder_;
  std::map<Token, Entry> entries_;
  MonoTime fresh_until_{};
};

// Returns the BATON_ variables of a task's command as NAME=VALUE. `managers` is BATON_MANAGER.
std::vector<std::string> task_variables(const client::Delivery& task,
                                        const ChildFiles::Paths& files,
                                        const std::string& managers);

// Parses "40 page 4" as 40 percent and a text. The percentage is optional and may have a fraction;
// text is cut at 200 bytes.
client::Progress parse_progress(std::string_view line);
// The inverse of parse_progress(). Returns an empty string if there is neither percent nor text.
std::string progress_line(std::optional<std::uint32_t> percent, const std::string& text);

}  // namespace baton::exec

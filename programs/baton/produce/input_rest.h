// InputRest: tracks which input of `baton produce` did not become tasks, and suggests commands that
// produce the rest without duplicates or gaps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "programs/baton/produce/task_source.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace baton::commands {

// Adds --from-line and --to-line, which the advice uses. `whole` is the flag for whole files.
void add_range_flags(CLI::App& command, TaskInput& input, CLI::Option& whole);

class InputRest {
 public:
  enum class Why : std::uint8_t {
    kRefused,  // Retrying the same input would be refused again.
    kNotCreated,
    kUnknown,  // The task may have been created.
  };

  // `command` is the parsed command line. Both arguments must outlive this object.
  // `target` is the word that it has before the files, if any.
  InputRest(const CLI::App& command, const TaskInput& input, std::string items = "tasks",
            std::string target = "")
      : command_(command), input_(input), items_(std::move(items)), target_(std::move(target)) {}

  // Call one of these for each task, in input order: made() if it was confirmed, otherwise
  // missed().
  void made();
  void missed(const InputPlace& place, Why why);

  // Returns instructions for the user, or an empty string if nothing is missing. `next` is where
  // reading stopped, if it stopped early. `bad_input` says that it would stop there again.
  [[nodiscard]] std::string advice(const std::optional<InputPlace>& next,
                                   bool bad_input = false) const;

 private:
  // Consecutive tasks that were missed for the same reason.
  struct Stretch {
    InputPlace first;
    InputPlace last;
    Why why = Why::kRefused;
  };

  [[nodiscard]] bool from_one_place_on() const;
  [[nodiscard]] std::string advice_on(const Stretch& stretch) const;
  [[nodiscard]] std::string command(const InputPlace& from, std::optional<std::uint64_t> to) const;
  [[nodiscard]] std::string lines_of(const Stretch& stretch) const;

  const CLI::App& command_;
  const TaskInput& input_;
  const std::string items_;
  const std::string target_;
  std::vector<Stretch> stretches_;  // Only the first few are kept.
  std::uint64_t left_out_ = 0;      // Missed tasks that are not in stretches_.
  std::uint64_t made_ = 0;
  bool open_ = false;         // The previous task was missed.
  bool made_behind_ = false;  // A task was created after a missed one.
};

}  // namespace baton::commands

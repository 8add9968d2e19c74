#include "programs/baton/produce/input_rest.h"

#include <algorithm>
#include <string_view>

#include <CLI/CLI.hpp>

#include "common/base/text/visible.h"
#include "common/daemon/shell/completion_writers.h"
#include "programs/baton/kit/count_check.h"

namespace baton::commands {
namespace {

constexpr std::size_t kStretchesMax = 10;
constexpr std::size_t kFilesNamed = 20;

// Quotes `word` for a shell if necessary.
std::string shell_word(const std::string& word) {
  constexpr std::string_view kPlain =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_./:,+@%=";
  if (!word.empty() && word.find_first_not_of(kPlain) == std::string::npos) return word;
  if (visible(word) == word) return quoted(word);
  // Printing would alter the word, so spell its bytes out.
  std::string text = "$'";
  for (const char c : word) {
    const auto byte = static_cast<unsigned char>(c);
    if (kPlain.find(c) != std::string_view::npos) {
      text += c;
    } else {
      text += "\\" + std::to_string(byte / 64) + std::to_string(byte / 8 % 8) +
              std::to_string(byte % 8);
    }
  }
  return text + "'";
}

// Returns the flags given to `app`, such as " --queue mail", except --from-line and --to-line.
std::string given_flags(const CLI::App& app) {
  std::string text;
  for (const CLI::Option* option : app.get_options({})) {
    const std::string name = option->get_name();
    if (option->get_positional() || option->count() == 0) continue;
    if (name == "--from-line" || name == "--to-line") continue;
    if (option->get_items_expected_max() == 0) {
      text += " " + name;
      continue;
    }
    for (const std::string& value : option->results())
      text += " " + name + (value.starts_with('-') ? "=" : " ") + shell_word(value);
  }
  return text;
}

std::string name_with_parents(const CLI::App& app) {
  const CLI::App* parent = app.get_parent();
  return parent == nullptr ? app.get_name() + given_flags(app)
                           : name_with_parents(*parent) + " " + app.get_name() + given_flags(app);
}

}  // namespace

void add_range_flags(CLI::App& command, TaskInput& input, CLI::Option& whole) {
  command.add_option("--from-line", input.from_line, "start at this line of the first file")
      ->type_name("N")
      ->check(at_least_one())
      ->excludes(&whole);
  command
      .add_option("--to-line", input.to_line,
                  "stop after this line of the first file, and skip other files")
      ->type_name("N")
      ->check(at_least_one())
      ->excludes(&whole);
}

void InputRest::made() {
  ++made_;
  open_ = false;
  made_behind_ = made_behind_ || !stretches_.empty();
}

void InputRest::missed(const InputPlace& place, Why why) {
  Stretch* last = stretches_.empty() ? nullptr : &stretches_.back();
  if (open_ && last != nullptr && left_out_ == 0 && last->why == why &&
      last->first.file == place.file) {
    last->last = place;
  } else if (stretches_.size() < kStretchesMax) {
    stretches_.push_back({place, place, why});
  } else {
    ++left_out_;
  }
  open_ = true;
}

// Returns true if rerunning from the first missed task cannot create duplicates: either the run has
// idempotency keys, or every task from there on is known to have failed.
bool InputRest::from_one_place_on() const {
  return !input_.run.empty() ||
         (!made_behind_ && std::ranges::all_of(stretches_, [](const Stretch& stretch) {
           return stretch.why == Why::kNotCreated;
         }));
}

std::string InputRest::advice(const std::optional<InputPlace>& next, bool bad_input) const {
  if (stretches_.empty() && !next) return "";
  if (from_one_place_on()) {
    const InputPlace from = stretches_.empty() ? *next : stretches_.front().first;
    const bool futile = stretches_.empty()
                            ? bad_input
                            : std::ranges::all_of(stretches_, [](const Stretch& stretch) {
                                return stretch.why == Why::kRefused;
                              });
    if (made_ == 0 && futile) return "  nothing was confirmed\n";
    if (made_ == 0) return "  nothing was confirmed: run the same command again\n";
    return "  everything before " + lines_of({from, from, Why::kNotCreated}) +
           (items_ == "tasks" ? " was produced" : " was published") +
           ". To continue:" + command(from, std::nullopt) + "\n";
  }
  std::string text;
  for (const Stretch& stretch : stretches_) text += advice_on(stretch);
  if (left_out_ > 0)
    text +=
        "  and " + std::to_string(left_out_) + " more " + items_ + ": -o jsonl lists them all\n";
  if (next) text += "  to continue with the unread input:" + command(*next, std::nullopt) + "\n";
  return text;
}

std::string InputRest::advice_on(const Stretch& stretch) const {
  const std::string lines = "  not confirmed: " + lines_of(stretch);
  if (stretch.why == Why::kRefused) return lines + "\n";
  const bool files = input_.form == TaskForm::kFiles;
  return lines +
         (stretch.why == Why::kUnknown ? ", no answer: the " + items_ + " may exist anyway" : "") +
         ". To retry:" + command(stretch.first, files ? stretch.last.file + 1 : stretch.last.line) +
         "\n";
}

std::string InputRest::lines_of(const Stretch& stretch) const {
  const std::string file = visible(input_name(input_.paths[stretch.first.file]));
  if (input_.form == TaskForm::kFiles) return file;
  const std::string first = std::to_string(stretch.first.line);
  if (stretch.first == stretch.last) return "line " + first + " of " + file;
  return "lines " + first + " to " + std::to_string(stretch.last.line) + " of " + file;
}

// `to` is the last line of the same file or, with whole files, the index after the last file. If it
// is unset, the command reads as far as the original one would have.
std::string InputRest::command(const InputPlace& from, std::optional<std::uint64_t> to) const {
  const bool files = input_.form == TaskForm::kFiles;
  if (!to && from.file == 0) to = input_.to_line;  // Always unset with whole files.
  std::string text = name_with_parents(command_);
  if (!files && from.line > 1) text += " --from-line " + std::to_string(from.line);
  if (!files && to) text += " --to-line " + std::to_string(*to);
  if (!target_.empty()) text += " " + shell_word(target_);
  const std::vector<std::string>& paths = input_.paths;
  const std::size_t end = !to ? paths.size() : files ? *to : from.file + 1;
  if (paths.size() > 1 || paths.front() != "-") {
    for (std::size_t i = from.file; i < std::min(end, from.file + kFilesNamed); ++i)
      text += " " + shell_word(paths[i]);
    if (end > from.file + kFilesNamed)
      text += " ... (and the " + std::to_string(end - from.file - kFilesNamed) + " files after it)";
  }
  const bool reads_input = std::find(paths.begin() + static_cast<std::ptrdiff_t>(from.file),
                                     paths.end(), "-") != paths.end();
  return (reads_input ? " (with the same input)\n    " : "\n    ") + text;
}

}  // namespace baton::commands

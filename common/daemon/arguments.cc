#include "common/daemon/arguments.h"

#include <algorithm>
#include <cstdlib>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

namespace baton {
namespace {

// Prefixes that stop CLI11 from interpreting a value. A value that already starts with one gets
// another. The option's first validator removes the prefix.
constexpr char kTyped = '\x1f';
constexpr char kWritten = '\x1e';

// Validator names, used to tag options.
constexpr char kGuard[] = "as it was typed";
constexpr char kMayBeEmpty[] = "may be empty";

bool is_marked(std::string_view text) {
  return text.starts_with(kTyped) || text.starts_with(kWritten);
}

// Returns the position of the value in "--flag=value", or npos for any other word.
std::size_t value_of_flag(std::string_view word) {
  const std::size_t equals = word.starts_with("--") ? word.find('=') : std::string_view::npos;
  return equals == std::string_view::npos ? equals : equals + 1;
}

std::string marked(std::string word) {
  const std::size_t value = value_of_flag(word);
  if (value != std::string::npos) {
    word.insert(value, 1, kTyped);
  } else if (word.starts_with('[') || is_marked(word)) {
    word.insert(0, 1, kTyped);
  }
  return word;
}

// Removes the prefixes from an error message.
std::string without_marks(std::string text) {
  std::erase_if(text, [](char c) { return c == kTyped || c == kWritten; });
  return text;
}

bool has_validator(CLI::Option& option, const char* name) {
  try {
    return option.get_validator(name) != nullptr;
  } catch (const CLI::OptionNotFound&) {
    return false;
  }
}

bool names_path(const CLI::Option& option) {
  const std::string type = option.get_type_name();
  return !option.get_positional() && (type.starts_with("FILE") || type.starts_with("DIR"));
}

bool takes_whole_number(const CLI::Option& option) {
  const std::string name = option.get_type_name();
  const std::string type = name.substr(0, name.find(':'));
  return type == "INT" || type == "UINT" || type == "N";
}

// CLI11 would read 010 as eight, and refuse 08.
void drop_leading_zeros(std::string& number) {
  const std::size_t first = number.starts_with('-') || number.starts_with('+') ? 1 : 0;
  if (number.size() == first || number.find_first_not_of("0123456789", first) != std::string::npos)
    return;
  number.erase(first, std::min(number.find_first_not_of('0', first), number.size() - 1) - first);
}

std::string home() {
  const char* variable = std::getenv("HOME");
  if (variable != nullptr && *variable != '\0') return variable;
  const passwd* user = ::getpwuid(::getuid());
  return user == nullptr || user->pw_dir == nullptr ? "" : user->pw_dir;
}

bool is_there(const std::string& path) {
  struct stat found{};
  return ::lstat(path.c_str(), &found) == 0;
}

// Expands a leading ~ in `path`. Returns an error message, or an empty string on success.
std::string expand_home(std::string& path) {
  if (path != "~" && !path.starts_with("~/")) return "";
  const std::string folder = home();
  if (folder.empty()) return "cannot expand ~: HOME is not set";
  const std::string expanded = folder + path.substr(1);
  // A folder literally named ~ may hold data, which must not be silently abandoned.
  if (is_there(path) && !is_there(expanded)) {
    return "'" + path + "' expands to " + expanded +
           ", but it also exists in a folder named ~ here: use ./" + path + ", or move it";
  }
  path = expanded;
  return "";
}

// Returns true if `word` is a flag of `app`, with or without "=value".
bool is_flag_of(const CLI::App& app, const std::string& word) {
  return word.size() > 1 && word.starts_with('-') &&
         app.get_option_no_throw(word.substr(0, word.find('='))) != nullptr;
}

// Restores `value` to what was typed and checks it. Returns an error message, or an empty string.
std::string take_value(const CLI::App& app, CLI::Option& option, std::string& value) {
  const bool written = value.starts_with(kWritten);
  if (is_marked(value)) {
    value.erase(0, 1);
  } else {  // The value was a separate word.
    const std::size_t begin = value_of_flag(value);
    if (begin != std::string::npos) value.erase(begin, 1);
    if (!option.get_positional() && is_flag_of(app, value)) {
      return "its value is missing: '" + value + "' is the next flag. Write " + option.get_name() +
             "=" + value + " if it is the value";
    }
  }
  const bool takes_value = option.get_items_expected_max() > 0;
  const bool left_to_option = written && takes_value && !option.get_required();
  if (value.empty() && !left_to_option && !has_validator(option, kMayBeEmpty)) {
    return "the value must not be empty";
  }
  if (takes_whole_number(option)) drop_leading_zeros(value);
  return names_path(option) ? expand_home(value) : "";
}

void guard(CLI::App& app) {
  for (CLI::Option* option : app.get_options()) {
    // A transform runs first, so the other validators see what was typed.
    option->transform(CLI::Validator(
        [&app, option](std::string& value) { return take_value(app, *option, value); }, "",
        kGuard));
  }
  for (CLI::App* verb : app.get_subcommands([](CLI::App*) { return true; })) guard(*verb);
}

// Newer versions of CLI11 write "not in range [1 - 9]" for "not in range 1 to 9".
std::string with_plain_range(const std::string& text) {
  const std::size_t phrase = text.rfind(" not in range [");
  const std::size_t dash = text.find(" - ", phrase);
  if (dash == std::string::npos || !text.ends_with(']')) return text;
  std::string plain = text.substr(0, text.size() - 1);
  plain.replace(dash, 3, " to ");
  plain.erase(plain.find('[', phrase), 1);
  return plain;
}

}  // namespace

void parse_arguments(CLI::App& app, int argc, char** argv) {
  // Install the guards only once, since an app may parse again.
  if (!has_validator(*app.get_options().front(), kGuard)) guard(app);
  std::vector<std::string> words;  // CLI11 expects reverse order.
  for (int i = argc - 1; i > 0; --i) words.push_back(marked(argv[i]));
  try {
    app.parse(std::move(words));
  } catch (const CLI::ParseError& error) {
    const std::string text = with_plain_range(without_marks(error.what()));
    if (text == error.what()) throw;
    throw CLI::ParseError(text, error.get_exit_code());
  }
}

CLI::Option* may_be_empty(CLI::Option* option) {
  return option->check([](const std::string&) { return std::string(); }, "", kMayBeEmpty);
}

std::string as_written(const std::string& value) { return kWritten + value; }

}  // namespace baton

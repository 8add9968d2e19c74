#include "common/daemon/config_file.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <filesystem>
#include <string_view>
#include <utility>

#include "common/base/text/suggest.h"
#include "common/base/text/text_decoder.h"
#include "common/base/text/visible.h"
#include "common/daemon/arguments.h"

namespace baton {
namespace {

constexpr std::size_t kBytesMax = std::size_t{1} << 20;
// Shorter lines cannot be entries and are skipped.
constexpr std::size_t kEntryBytesMin = 3;

// Common in text pasted from web pages.
constexpr std::string_view kNoBreakSpace = "\xc2\xa0";

bool is_space(char c) { return c == ' ' || c == '\t' || c == '\v' || c == '\f'; }

std::string_view trimmed_front(std::string_view text) {
  for (;;) {
    if (!text.empty() && is_space(text.front())) {
      text.remove_prefix(1);
    } else if (text.starts_with(kNoBreakSpace)) {
      text.remove_prefix(kNoBreakSpace.size());
    } else {
      return text;
    }
  }
}

std::string without_blanks(std::string_view text) {
  text = trimmed_front(text);
  for (;;) {
    if (!text.empty() && is_space(text.back())) {
      text.remove_suffix(1);
    } else if (text.ends_with(kNoBreakSpace)) {
      text.remove_suffix(kNoBreakSpace.size());
    } else {
      return std::string(text);
    }
  }
}

std::string without_quotes(std::string text) {
  const bool quoted = text.size() > 1 && text.front() == text.back() &&
                      (text.front() == '"' || text.front() == '\'');
  return quoted ? text.substr(1, text.size() - 2) : text;
}

// A syntax error and its line.
struct Mistake {
  std::size_t line;
  std::string text;
};

struct Entry {
  std::string name;  // Empty for a [SECTION] line, whose name is in `value`.
  std::string value;
  std::size_t line;
};

// Reads entries one at a time. Throws Mistake.
class Reader {
 public:
  explicit Reader(std::string_view text) : text_(text) {}

  // Returns false at the end of the text.
  bool next(Entry& entry) {
    for (; at_ < text_.size(); end_line()) {
      const std::string line = without_blanks(rest_of_line());
      const bool comment = line.starts_with('#') || line.starts_with(';');
      if (line.size() < kEntryBytesMin || comment) continue;
      entry = {"", "", line_};
      if (line.starts_with('[')) {
        entry.value = section(line);
      } else {
        entry.name = name();
        entry.value = take('=') ? value() : "true";
      }
      end_line();
      return true;
    }
    return false;
  }

 private:
  [[nodiscard]] std::string_view rest_of_line() const {
    return text_.substr(at_, text_.find('\n', at_) - at_);
  }
  [[nodiscard]] Mistake mistake(std::string text) const { return {line_, std::move(text)}; }

  void end_line() {
    at_ += rest_of_line().size() + 1;
    ++line_;
  }
  void skip_spaces() { at_ += rest_of_line().size() - trimmed_front(rest_of_line()).size(); }
  bool take(char wanted) {
    skip_spaces();
    if (!rest_of_line().starts_with(wanted)) return false;
    ++at_;
    return true;
  }
  // Reads up to one of `ends` or the end of the line.
  std::string text_until(std::string_view ends) {
    const std::string_view text = rest_of_line().substr(0, rest_of_line().find_first_of(ends));
    at_ += text.size();
    return without_blanks(text);
  }

  static std::string section(const std::string& line) {
    std::string name = without_blanks(line.substr(0, line.find('#')));
    while (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
    return without_blanks(name);
  }

  std::string name() { return without_quotes(text_until("=#")); }

  std::string value() {
    skip_spaces();
    std::string value = is_list() ? list() : item("#");
    skip_spaces();
    if (!rest_of_line().empty() && !rest_of_line().starts_with('#')) {
      throw mistake("'" + without_blanks(rest_of_line()) +
                    "' follows the value: put the whole value in one pair of quotes");
    }
    return value;
  }

  // Reads quoted text, or bare text up to one of `ends`.
  std::string item(std::string_view ends) {
    skip_spaces();
    const char quote = rest_of_line().empty() ? '\0' : rest_of_line().front();
    if (quote != '"' && quote != '\'') return text_until(ends);
    std::string text;
    for (++at_; at_ < text_.size() && text_[at_] != '\n'; ++at_) {
      if (text_[at_] == quote) return ++at_, text;
      if (quote == '"' && text_.substr(at_).starts_with("\\\"")) ++at_;
      text += text_[at_];
    }
    throw mistake(std::string("the closing ") + quote + " is missing");
  }

  // An IPv6 address such as "[::1]:7101" is not a list.
  [[nodiscard]] bool is_list() const {
    const std::string_view line = rest_of_line();
    if (!line.starts_with('[')) return false;
    const std::size_t close = line.find(']');
    return close == std::string_view::npos || close + 1 == line.size() || line[close + 1] != ':';
  }

  // Reads a list, which may span lines, and joins its items with commas, as flags expect.
  std::string list() {
    const std::size_t begin = line_;
    std::string list;
    ++at_;
    while (at_ < text_.size()) {
      if (take(']')) return list;
      if (take(',')) continue;
      if (rest_of_line().empty() || rest_of_line().starts_with('#')) {
        end_line();
        continue;
      }
      list += (list.empty() ? "" : ",") + item(",]#");
    }
    throw Mistake{begin, "the closing ] is missing"};
  }

  std::string_view text_;
  std::size_t at_ = 0;
  std::size_t line_ = 1;
};

// Reads and decodes the whole input, and converts line endings to \n.
std::string read_text(std::istream& input) {
  std::string bytes(kBytesMax + 1, '\0');
  input.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<std::size_t>(input.gcount()));
  if (bytes.size() > kBytesMax) throw Mistake{1, "longer than 1 MiB: is it the right file?"};
  TextDecoder decoder;
  std::string text;
  Status read = decoder.add(bytes, text);
  if (read.ok()) read = decoder.end(text);
  if (!read.ok()) throw Mistake{1, read.message()};
  std::string lines;
  lines.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool windows = text[i] == '\r' && i + 1 < text.size() && text[i + 1] == '\n';
    if (!windows) lines += text[i] == '\r' ? '\n' : text[i];
  }
  return lines;
}

bool is_default_section(const Entry& entry) {
  constexpr std::string_view kDefault = "default";
  return std::ranges::equal(entry.value, kDefault, {},
                            [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
}

}  // namespace

std::string ConfigFile::place(std::size_t line) const {
  const CLI::Option* option = app_.get_option_no_throw("--config");
  const std::string file =
      option == nullptr || option->count() == 0 ? "configuration" : option->as<std::string>();
  return file + ":" + std::to_string(line) + ": ";
}

std::string ConfigFile::flag_named(const std::string& name, std::size_t line) const {
  const std::string flag = name.starts_with("--") ? name : "--" + name;
  const CLI::Option* option = app_.get_option_no_throw(flag);
  if (option != nullptr && option->get_configurable()) return flag;
  std::vector<std::string> known;
  for (const CLI::Option* each : app_.get_options({})) {
    if (!each->get_configurable()) continue;
    for (const std::string& other : each->get_lnames()) known.push_back(other);
  }
  const std::string meant = suggest(name, known);
  throw CLI::ConfigError(
      place(line) + "unknown name '" + name + "'" +
      (meant.empty() ? "; --help lists all names" : "; did you mean '" + meant + "'?"));
}

std::vector<CLI::ConfigItem> ConfigFile::from_config(std::istream& input) const {
  std::vector<CLI::ConfigItem> settings;
  try {
    const std::string text = read_text(input);
    Reader reader(text);
    for (Entry entry; reader.next(entry);) {
      if (entry.name.empty()) {
        if (is_default_section(entry)) continue;
        throw Mistake{entry.line,
                      "[" + entry.value + "]: sections are not supported, only flag names"};
      }
      const std::string flag = flag_named(entry.name, entry.line);
      const std::string name = flag.substr(2);
      if (!settings.empty() && settings.back().name == name)
        throw Mistake{entry.line, "'" + name + "' is already set"};
      // The first occurrence of a name wins, and the command line overrides the file.
      if (app_.get_option(flag)->count() == 0) {
        lines_.emplace(flag, entry.line);
      } else {
        unused_.try_emplace(flag, entry.line, entry.value);
      }
      settings.push_back({{}, name, {as_written(entry.value)}});
    }
  } catch (const Mistake& mistake) {
    throw CLI::ConfigError(place(mistake.line) + mistake.text);
  }
  return settings;
}

std::string ConfigFile::beside_file(const std::string& flag, const std::string& path) const {
  if (path.empty() || !lines_.contains(flag)) return path;
  const std::filesystem::path file = app_.get_option("--config")->as<std::string>();
  return (file.parent_path() / path).string();
}

std::string ConfigFile::values_and_sources() const {
  constexpr std::size_t kSourceColumn = 48;
  std::string text;
  for (const CLI::Option* option : app_.get_options({})) {
    if (!option->get_configurable() || option->get_group().empty()) continue;
    const std::string& name = option->get_lnames().front();
    std::string value = option->get_items_expected_max() == 0 ? "false" : option->get_default_str();
    std::string source = "default";
    if (option->count() > 0) {
      value = CLI::detail::join(option->results(), ",");
      const auto line = lines_.find("--" + name);
      source = line == lines_.end() ? "command line: " : place(line->second);
      source.resize(source.size() - 2);
    }
    std::string line = name;
    line.append(" = \"").append(value).append("\" ");
    line.resize(std::max(line.size(), kSourceColumn), ' ');
    text += visible(line.append("# ").append(source)) + "\n";
  }
  for (const std::string& sentence : overridden()) text += "# " + visible(sentence) + "\n";
  return text;
}

std::vector<std::string> ConfigFile::overridden() const {
  std::vector<std::string> sentences;
  for (const auto& [flag, written] : unused_) {
    const auto& [line, value] = written;
    const std::string used = CLI::detail::join(app_.get_option(flag)->results(), ",");
    if (used == value) continue;
    sentences.push_back(place(line)
                            .append("'")
                            .append(value)
                            .append("' is not used, because the command line has ")
                            .append(flag)
                            .append(" ")
                            .append(used));
  }
  return sentences;
}

std::string ConfigFile::place_of(const std::string& refusal) const {
  const auto named = std::ranges::find_if(lines_, [&](const auto& flag) {
    const std::size_t at = refusal.find(flag.first);
    const std::size_t end = at + flag.first.size();
    return at != std::string::npos &&
           (end == refusal.size() || refusal[end] == ':' || refusal[end] == ' ');
  });
  return named == lines_.end() ? "" : place(named->second);
}

}  // namespace baton

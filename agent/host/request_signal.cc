#include "agent/host/request_signal.h"

#include <algorithm>
#include <cctype>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <sstream>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <sys/stat.h>
#include <unistd.h>

#include "agent/host/shell_traps.h"
#include "agent/host/small_files.h"

namespace baton::agent {
namespace {

// A forked child waits this long for its parent to answer. The workers of a pool would save an old
// state, and a shell's child dies of the signal if it gets it just before exec.
constexpr Duration kParentGoesFirst = std::chrono::seconds(2);
constexpr std::size_t kExecutableBytesMax = std::size_t{16} << 20;
constexpr std::size_t kKnownExecutablesMax = 256;
constexpr std::size_t kScriptFilesMax = 4;
constexpr int kScriptWordsMax = 32;
constexpr char kCheckpointWord[] = "BATON_CHECKPOINT";

// Interpreters that catch the signal only if their script does, and those that always do.
constexpr std::string_view kCatchWhenTold[] = {
    "ash",  "bash", "dash", "dotnet",          "fish", "java",   "lua", "luajit",
    "mono", "perl", "pypy", "platform-python", "sh",   "python", "zsh", "tclsh"};
constexpr std::string_view kCatchAlways[] = {"R",    "beam", "bun",    "deno", "julia", "ksh",
                                             "mksh", "node", "nodejs", "php",  "ruby"};
constexpr std::string_view kCommandFolders[] = {"/usr/bin/", "/usr/sbin/", "/bin/", "/sbin/"};
constexpr std::string_view kPackageFolders[] = {"/usr/lib", "/lib", "/snap/", "/nix/store/"};

std::uint64_t caught_by(pid_t pid) {
  return number_after(contents_of(pid, "status"), "SigCgt:", 16);
}

bool has(std::uint64_t signals, int signal) { return (signals >> (signal - 1) & 1U) != 0; }

// With a trap on EXIT, bash catches every fatal signal, only to die of it afterwards.
bool catches_all(std::uint64_t caught) { return has(caught, SIGVTALRM); }

template <class Folders>
bool lies_in(const Folders& folders, const std::string& path) {
  return std::ranges::any_of(folders, [&](std::string_view one) { return path.starts_with(one); });
}

std::string file_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// "/usr/bin/python3.11" is "python", and "zsh-5.9" is "zsh".
std::string name_without_version(const std::string& path) {
  std::string name = file_name(path);
  name.resize(std::min(name.find_first_of(".0123456789"), name.size()));
  if (name.ends_with('-')) name.pop_back();
  return name;
}

// Empty if the process is gone or hides it, as a setuid program does.
std::string executable_of(pid_t pid) {
  std::error_code ignored;
  std::string path = std::filesystem::read_symlink(process_file(pid, "exe"), ignored);
  constexpr std::string_view kReplaced = " (deleted)";
  if (path.ends_with(kReplaced)) path.resize(path.size() - kReplaced.size());
  return path;
}

// Another build of one of the system's commands counts too.
bool is_system_tool(const std::string& executable) {
  return lies_in(kCommandFolders, executable) || lies_in(kPackageFolders, executable) ||
         std::ranges::any_of(kCommandFolders, [&](std::string_view folder) {
           return ::access((std::string(folder) + file_name(executable)).c_str(), X_OK) == 0;
         });
}

// Returns the folder in which a shell has started the process, which may have left it since.
std::string first_directory_of(pid_t pid) {
  const std::string variables = '\0' + contents_of(pid, "environ");
  const std::string key("\0PWD=", 5);
  const std::size_t at = variables.find(key);
  return at == std::string::npos ? "" : &variables[at + key.size()];
}

// Returns the first file on the command line, and those before it that may be values of options.
std::vector<std::string> script_files(pid_t pid, const std::string& command_line) {
  const std::filesystem::path folders[] = {process_file(pid, "cwd"), first_directory_of(pid)};
  std::vector<std::string> files;
  std::istringstream words(command_line);
  std::string before;
  std::getline(words, before, '\0');
  std::string word;
  for (int count = 0; count < kScriptWordsMax && std::getline(words, word, '\0'); ++count) {
    const bool after_option = std::exchange(before, word).starts_with('-');
    const auto* folder = std::ranges::find_if(folders, [&](const std::filesystem::path& one) {
      std::error_code ignored;
      return (one / word).is_absolute() && std::filesystem::is_regular_file(one / word, ignored);
    });
    if (folder == std::end(folders)) continue;
    files.push_back(*folder / word);
    if (!after_option || files.size() == kScriptFilesMax) break;
  }
  return files;
}

bool is_word_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

// A shell's script is the first word after its options, or the file of that name. Later words are
// arguments, which may hold another shell's script.
std::string shell_script(pid_t pid) {
  std::istringstream words(contents_of(pid, "cmdline"));
  std::string word;
  std::getline(words, word, '\0');
  bool is_text = false;
  while (std::getline(words, word, '\0') && (word.starts_with('-') || word.starts_with('+'))) {
    const bool is_long = word.starts_with("--");
    is_text |= !is_long && word.find('c') != std::string::npos;
    if (is_long ? word == "--rcfile" || word == "--init-file"
                : word.find_first_of("oO") != std::string::npos)
      std::getline(words, word, '\0');  // The option's value.
  }
  if (is_text) return word;
  const std::vector<std::string> files = script_files(pid, '\0' + word);
  return files.empty() ? "" : contents_of(files.front());
}

bool descends_from(pid_t ancestor, pid_t pid, const exec::ProcessSet& processes) {
  // The rows were not read at one instant, so their parents could form a circle.
  for (std::size_t step = 0; step < processes.size() && processes.contains(pid); ++step) {
    pid = processes.at(pid).parent;
    if (pid == ancestor) return true;
  }
  return false;
}

// To send the signal is not to name it.
bool names_signal(std::string_view script) {
  constexpr std::string_view kName = "USR1";
  constexpr std::size_t kLookBack = 80;
  for (std::size_t at = script.find(kName); at != std::string::npos;
       at = script.find(kName, at + 1)) {
    const std::string_view after = script.substr(at + kName.size());
    const std::size_t from = at - std::min(at, kLookBack);
    std::string_view before = script.substr(from, at - from);
    if (before.ends_with("SIG")) before.remove_suffix(3);
    if (before.ends_with('"') || before.ends_with('\'')) before.remove_suffix(1);
    if (before.empty() || (!after.empty() && is_word_character(after.front()))) continue;
    const std::string_view statement = before.substr(before.find_last_of(";\n") + 1);
    const bool in_word =
        is_word_character(script[at - 1]) && !script.substr(0, at).ends_with("SIG");
    if (!in_word && statement.find("kill") == std::string::npos) return true;
  }
  return false;
}

bool is_interpreter_of(const std::string& file, const std::string& name) {
  const std::string text = contents_of(file, 256);
  return text.starts_with("#!") && text.find(name) < text.find('\n');
}

bool mentions_checkpoint(pid_t pid, KnownExecutables& executables) {
  const std::string path = process_file(pid, "exe");
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return false;
  const std::string key = std::to_string(file.st_dev) + " " + std::to_string(file.st_ino) + " " +
                          std::to_string(file.st_ctime);
  if (const auto found = executables.find(key); found != executables.end()) return found->second;
  const std::string bytes = contents_of(path, kExecutableBytesMax);
  if (bytes.empty()) return false;
  if (executables.size() >= kKnownExecutablesMax) executables.clear();
  return executables[key] = bytes.find(kCheckpointWord) != std::string::npos;
}

bool has_asked(pid_t pid, const std::string& executable, const std::string& command_line,
               std::uint64_t caught, KnownExecutables& executables) {
  std::string name = name_without_version(executable);
  if (name == "busybox") name = file_name(command_line.substr(0, command_line.find('\0')));
  const bool when_told = std::ranges::count(kCatchWhenTold, name) > 0;
  const bool known = when_told || std::ranges::count(kCatchAlways, name) > 0;
  if (!known && !is_system_tool(executable)) return true;
  // A user's own program may be named or installed like any of these.
  if (mentions_checkpoint(pid, executables)) return true;

  const std::vector<std::string> files = script_files(pid, command_line);
  if (!known && (files.empty() || !is_interpreter_of(files.back(), file_name(executable))))
    return false;
  std::string script = command_line;
  for (const std::string& file : files) script += "\n" + contents_of(file);
  const bool is_tool = !files.empty() && lies_in(kCommandFolders, files.front());
  if (is_tool && script.find(kCheckpointWord) == std::string::npos) return false;
  if (when_told && !catches_all(caught)) return true;
  return name == "bash" || name == "sh" || name.ends_with("ksh")
             ? traps_request_signal(shell_script(pid))
             : names_signal(script);
}

}  // namespace

void RequestSignal::send(const exec::ProcessSet& processes, MonoTime now) {
  std::map<pid_t, std::uint64_t> catchers;
  for (const auto& [pid, row] : processes) {
    if (const std::uint64_t caught = caught_by(pid); has(caught, SIGUSR1)) catchers[pid] = caught;
  }
  std::erase_if(seen_, [&](const auto& entry) { return !processes.contains(entry.first); });

  for (const auto& [pid, caught] : catchers) {
    const exec::ProcessRow& row = processes.at(pid);
    Seen& seen = seen_.try_emplace(pid, Seen{now}).first->second;
    const bool inherited = row.forked && catchers.contains(row.parent);
    const bool adopted = row.forked && !processes.contains(row.parent);
    if ((inherited || adopted) && now < seen.since + kParentGoesFirst) continue;

    const std::string executable = executable_of(pid);
    const std::string command_line = contents_of(pid, "cmdline");
    // In the middle of exec there is no command line, and the handlers are still the old program's.
    if (executable.empty() || command_line.empty() || seen.judged == executable + command_line)
      continue;
    // Parent and child share one script, whose trap only one of them may have run.
    const std::string name = name_without_version(executable);
    const bool is_bash = name == "bash" && catches_all(caught);
    if (inherited && (is_bash || std::ranges::count(kCatchAlways, name) > 0)) continue;
    const auto traps_instead = [&](const auto& other) {
      const exec::ProcessRow& child = processes.at(other.first);
      if (child.forked) return child.parent == row.pid && !catches_all(other.second);
      return descends_from(row.pid, child.pid, processes) &&
             executable_of(child.pid) == executable &&
             shell_script(child.pid) == shell_script(row.pid);
    };
    if (is_bash && std::ranges::any_of(catchers, traps_instead)) continue;

    const bool asked = has_asked(pid, executable, command_line, caught, known_);
    if (caught_by(pid) != caught) continue;  // It may be another program by now.
    if (asked) ::kill(pid, SIGUSR1);
    seen.judged = executable + command_line;
  }
}

}  // namespace baton::agent

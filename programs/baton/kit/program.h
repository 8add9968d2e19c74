// Program: the command line of `baton`. Each verb's file registers it with an add_ function.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "programs/baton/kit/runtime.h"

namespace baton::commands {

// Flags that may come before or after the verb. If both are given, the one after it wins.
class CommonFlags {
 public:
  explicit CommonFlags(Millis timeout_default) : timeout_(timeout_default) {}

  void add_manager_flags(CLI::App& app);
  void add_timeout_flag(CLI::App& app);
  // `formats` is a subset of table, json and jsonl.
  void add_output_flag(CLI::App& app, const std::vector<std::string>& formats);

  // Resolves each option from these flags, then `before`, then the environment, then the default.
  // Throws a usage error if `before` has a flag or format that the command does not support.
  [[nodiscard]] CommonOptions merge(const CommonFlags& before) const;

 private:
  std::vector<Address> managers_;
  std::string tls_dir_;
  std::string secret_file_;
  Millis timeout_;
  std::string format_;
  std::vector<std::string> formats_;
  bool verbose_ = false;
  bool spread_ = false;
  CLI::Option* managers_option_ = nullptr;
  CLI::Option* timeout_option_ = nullptr;
  CLI::Option* format_option_ = nullptr;
};

class Program {
 public:
  Program();

  // Parses the arguments, runs the verb and returns its exit code, or 2 for a usage error.
  int run(int argc, char** argv);

  // Runs a command. Called after parsing, with the common flags resolved.
  using Run = std::function<int(CommonOptions)>;
  struct CommandSpec {
    std::string name;
    std::string summary;
    std::string examples = {};
    Millis timeout_default = std::chrono::seconds(5);
    std::vector<std::string> formats = {"table", "json", "jsonl"};
    bool talks_to_cluster = true;
    bool has_timeout = true;
  };
  // Adds a command under `parent` and returns it, so that the caller can add flags.
  CLI::App& add_command(CLI::App& parent, const CommandSpec& spec, Run run);
  // Adds a group of verbs, such as `task` or `queue`.
  CLI::App& add_noun(const std::string& name, const std::string& summary);
  [[nodiscard]] CLI::App& app() { return app_; }
  // Lets `command` take a program and its arguments after `--`, stored verbatim in `words`. A
  // trailing `--` is a usage error. Call this after adding the other positionals.
  void take_command(CLI::App& command, std::vector<std::string>& words, const std::string& help);

 private:
  // Stores the words after `--` if the verb takes a command. Returns the argc left for the parser.
  int take_words_behind_dashes(int argc, char** argv);
  int usage_error(const std::string& what, const CLI::App& where) const;
  // Prints a parse error, with a suggestion for a mistyped verb or flag. Returns the exit code.
  int explain(const CLI::ParseError& error, const std::vector<std::string>& words);

  CLI::App app_;
  CommonFlags before_;
  std::vector<std::unique_ptr<CommonFlags>> flags_;
  std::map<const CLI::App*, std::vector<std::string>*>
      takers_;  // Filled by take_command(); never iterated.
  std::function<int()> chosen_;
};

void add_status(Program& program);
void add_produce(Program& program);
void add_consume(Program& program);
void add_agent(Program& program);
void add_task(Program& program);
void add_type(Program& program);
void add_worker(Program& program);
void add_queue(Program& program);
void add_schedule(Program& program);
void add_topic(Program& program);
void add_exchange(Program& program);
void add_dead(Program& program);
void add_events(Program& program);
void add_archive(Program& program);
void add_outbox(Program& program);
void add_manager(Program& program);
void add_shard(Program& program);
void add_center(Program& program);
void add_backup(Program& program);
void add_cert(Program& program);
void add_user(Program& program);
void add_secret(Program& program);
void add_whoami(Program& program);
void add_check(Program& program);
void add_dev(Program& program);
void add_bench(Program& program);
void add_fsck(Program& program);
void add_fence(Program& program);
void add_completion(Program& program);
void add_audit(Program& program);

}  // namespace baton::commands

#include "programs/baton/kit/program.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <utility>

#include "common/base/limits.h"
#include "common/base/messages.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/suggest.h"
#include "common/daemon/arguments.h"
#include "common/daemon/flags.h"
#include "common/daemon/process.h"
#include "common/daemon/shell/help_text.h"
#include "common/daemon/shell/shell_files.h"

namespace baton::commands {
namespace {

constexpr int kUsageError = 2;
constexpr char kManagerEnvironment[] = "BATON_MANAGER";
constexpr char kSpreadEnvironment[] = "BATON_SPREAD";

OutputFormat format_of(const std::string& text) {
  if (text == "json") return OutputFormat::kJson;
  if (text == "jsonl") return OutputFormat::kJsonLines;
  return OutputFormat::kTable;
}

std::vector<std::string> texts_of(const std::vector<Address>& addresses) {
  std::vector<std::string> texts;
  for (const Address& address : addresses) texts.push_back(address.to_string());
  return texts;
}

// Returns an error message if `format` is unsupported, otherwise an empty string.
std::string refuse_format(const std::string& format, const std::vector<std::string>& formats) {
  if (std::find(formats.begin(), formats.end(), format) != formats.end()) return "";
  if (formats.empty()) return "this command has only one output format";
  return "this command prints " + joined(formats, ", ") + ", not '" + format + "'";
}

// Reads BATON_MANAGER. An invalid list is a usage error, like an invalid flag.
std::vector<Address> managers_of_environment() {
  const char* text = std::getenv(kManagerEnvironment);
  if (text == nullptr || *text == '\0') return {Address{"127.0.0.1", kManagerPortDefault}};
  auto parsed = parse_addresses(text);
  if (parsed.ok()) return std::move(parsed).value();
  throw CLI::ValidationError(kManagerEnvironment, parsed.status().message());
}

bool spread_of_environment() {
  const char* variable = std::getenv(kSpreadEnvironment);
  const std::string text = variable == nullptr ? "" : variable;
  if (text.empty() || text == "0" || text == "1") return text == "1";
  throw CLI::ValidationError(kSpreadEnvironment, "must be 1 or 0");
}

// The commands of tasks get it too, and run elsewhere.
std::string absolute_path(const std::string& given, const char* or_variable) {
  const char* variable = std::getenv(or_variable);
  const std::string path = given.empty() && variable != nullptr ? variable : given;
  std::error_code error;
  const std::string absolute = std::filesystem::absolute(path, error).string();
  return path.empty() || error ? path : absolute;
}

// Returns the full name, such as "baton task show".
std::string path_of(const CLI::App& app) {
  const CLI::App* parent = app.get_parent();
  return parent == nullptr ? app.get_name() : path_of(*parent) + " " + app.get_name();
}

std::vector<std::string> verbs_of(const CLI::App& app) {
  std::vector<std::string> names;
  for (const CLI::App* verb : app.get_subcommands({})) {
    names.push_back(verb->get_name());
  }
  return names;
}

// Includes the flags of parent commands, which may precede the verb.
std::vector<std::string> long_flags_of(const CLI::App& app) {
  std::vector<std::string> flags;
  for (const CLI::App* at = &app; at != nullptr; at = at->get_parent()) {
    for (const CLI::Option* option : at->get_options({})) {
      for (const std::string& name : option->get_lnames()) flags.push_back("--" + name);
    }
  }
  return flags;
}

struct UnknownFlag {
  std::string flag;   // Empty if all flags are known.
  std::string meant;  // The suggested spelling, if any.
};

// Returns the first unknown flag, preferring one that looks like a typo of a known flag. Ignores
// the words after --.
UnknownFlag find_unknown_flag(const std::vector<std::string>& words,
                              const std::vector<std::string>& known) {
  UnknownFlag first;
  for (const std::string& word : words) {
    if (word == "--") break;
    const std::string flag = word.substr(0, word.find('='));
    if (!flag.starts_with("--") || std::ranges::find(known, flag) != known.end()) continue;
    const std::string meant = suggest(flag, known);
    if (!meant.empty()) return {flag, meant};
    if (first.flag.empty()) first.flag = flag;
  }
  return first;
}

std::string did_you_mean(const std::string& meant) {
  return meant.empty() ? "" : "; did you mean '" + meant + "'?";
}

bool is(const CLI::ParseError& error, CLI::ExitCodes code) {
  return error.get_exit_code() == static_cast<int>(code);
}

// CLI11 lists unexpected arguments in reverse. Returns its message with them in the typed order.
std::string in_typed_order(const CLI::ParseError& error, const std::vector<std::string>& words) {
  const std::string said = error.what();
  const std::size_t colon = said.find(": ");
  if (!is(error, CLI::ExitCodes::ExtrasError) || colon == std::string::npos) return said;
  std::string_view rest = std::string_view(said).substr(colon + 2);
  std::string typed;
  for (auto word = words.rbegin(); word != words.rend() && !rest.empty(); ++word) {
    const bool next = rest == *word || rest.starts_with(*word + " ");
    if (!next) continue;
    typed = *word + (typed.empty() ? "" : " ") + typed;
    rest.remove_prefix(std::min(word->size() + 1, rest.size()));
  }
  return rest.empty() ? said.substr(0, colon + 2) + typed : said;
}

// Removes from a message the arguments that may contain a password, such as a misplaced URL.
std::string without_passwords(std::string message, const std::vector<std::string>& words) {
  constexpr std::size_t kNowhere = std::string::npos;
  for (std::string word : words) {
    if (word.find('@', word.find(':')) == kNowhere && word.find("password=") == kNowhere) continue;
    if (word.starts_with("--")) word.erase(0, word.find('=') + 1);
    for (std::size_t at = 0; !word.empty() && (at = message.find(word, at)) != kNowhere; at += 3)
      message.replace(at, word.size(), "***");
  }
  return message;
}

CLI::App* verb_named(CLI::App& app, const std::string& word) {
  const auto found =
      app.get_subcommands([&](const CLI::App* verb) { return verb->get_name() == word; });
  return found.empty() ? nullptr : found.front();
}

// A command with verbs of its own does not run if one is given, so its flags would be ignored.
void refuse_flags_before_verb(const CLI::App& command) {
  if (command.parse_order().empty()) return;
  throw CLI::ValidationError(
      command.parse_order().front()->get_name(),
      "write flags after '" + command.get_subcommands().front()->get_name() + "'");
}

// Returns the parts of the manual page that cannot be derived from the parser.
ManualFacts manual_facts() {
  ManualFacts facts;
  facts.version = version_of_build();
  facts.exit_codes = {{"0", "ok"},
                      {"1", "failure"},
                      {"2", "wrong usage"},
                      {"3", "no such task, queue, manager, shard, center or file"},
                      {"4", "a claim was superseded, or a conflict"},
                      {"5", "unavailable: try again later"},
                      {"6", "timed out, or no task arrived"},
                      {"7", "not allowed"},
                      {"8", "partly done"},
                      {"129, 130, 143", "stopped: the terminal was closed, Ctrl-C, SIGTERM"}};
  facts.environment = {
      {kManagerEnvironment, "the managers to connect to if --manager is not given"},
      {kSpreadEnvironment, "1 has the effect of --spread"},
      {kTlsDirEnvironment, "the directory with the files for TLS if --tls-dir is not given"},
      {kSecretFileEnvironment,
       "the file with the secret to log in with if --secret-file is not given"},
      {"BATON_POSTGRES",
       "the database of baton archive and baton outbox if --postgres is not given"},
      {"BATON_TASK_ID", "the task's id; set by baton consume --exec"},
      {"BATON_TASK_UID", "the task's identity to deduplicate by; set by baton consume --exec"},
      {"BATON_TOKEN",
       "the claim's fencing token; set by baton consume --exec and read by baton fence"},
      {"BATON_ATTEMPT", "the attempt number, from 1; set by baton consume --exec"},
      {"BATON_QUEUE", "the task's queue; set by baton consume --exec"},
      {"BATON_TASK_TYPE", "the task's type, if any; set by baton consume --exec"},
      {"BATON_TASK_NAME", "the task's name, if any; set by baton consume --exec"},
      {"BATON_TOMBSTONE",
       "1 if the task deletes its entity, else empty; set by baton consume --exec"},
      {"BATON_ORDER_KEY", "the task's ordering key or entity, if any; set by baton consume --exec"},
      {"BATON_CHECKPOINT_FILE",
       "a file with the checkpoint of an earlier attempt; write to it to save a new one"},
      {"BATON_CHECKPOINT_REQUEST_FILE", "a file that exists while baton agent wants a checkpoint"},
      {"BATON_TASK_DIR", "a fresh directory for the task; set by baton agent"},
      {"BATON_PROGRESS_FILE", "a file for progress: a percentage, a space, and text"},
      {"BATON_SIGNALS_FILE", "a file with the task's signals as a JSON object, if it has any"},
      {"BATON_SUSPEND_FILE",
       "a file that suspends the task, with the lines delay DURATION, signal NAME, or children"},
      {"BATON_NACK_FILE",
       "a file that describes a failure, with the lines reason TEXT, delay DURATION, or dead"}};
  facts.see_also = {"baton-center(8)", "baton-manager(8)"};
  return facts;
}

}  // namespace

void CommonFlags::add_manager_flags(CLI::App& app) {
  managers_option_ =
      add_addresses_flag(app, "--manager", managers_,
                         "the managers to connect to; if one fails, the next is tried\n"
                         "(environment: BATON_MANAGER; default 127.0.0.1:7101)");
  app.add_flag("--spread", spread_,
               "start at a random manager of the cluster, listed in --manager or not\n"
               "(environment: BATON_SPREAD=1)");
  app.add_option("--tls-dir", tls_dir_,
                 "use TLS, with ca.crt from this directory; log in with its tls.crt and tls.key if "
                 "present\n"
                 "(environment: BATON_TLS_DIR)")
      ->type_name("DIR");
  app.add_option("--secret-file", secret_file_,
                 "log in with the secret in this file (environment: BATON_SECRET_FILE)")
      ->type_name("FILE");
  app.add_flag("-v,--verbose", verbose_, "log what the client library does, on stderr");
}

void CommonFlags::add_timeout_flag(CLI::App& app) {
  timeout_option_ = add_duration_flag(app, "--timeout", timeout_, "how long to keep trying");
}

void CommonFlags::add_output_flag(CLI::App& app, const std::vector<std::string>& formats) {
  formats_ = formats;
  format_option_ =
      app.add_option("-o,--output", format_, "output format")
          ->type_name(joined(formats, "|"))
          ->check([formats](const std::string& format) { return refuse_format(format, formats); });
}

CommonOptions CommonFlags::merge(const CommonFlags& before) const {
  const auto given = [](const CLI::Option* option) {
    return option != nullptr && option->count() > 0;
  };
  if (given(before.format_option_) && !given(format_option_)) {
    const std::string refused = refuse_format(before.format_, formats_);
    if (!refused.empty()) throw CLI::ValidationError("--output", refused);
  }
  if (given(before.timeout_option_) && timeout_option_ == nullptr) {
    throw CLI::ValidationError("--timeout", "this command has no timeout");
  }
  CommonOptions options;
  options.managers = texts_of(given(managers_option_)          ? managers_
                              : given(before.managers_option_) ? before.managers_
                                                               : managers_of_environment());
  options.tls_dir =
      absolute_path(tls_dir_.empty() ? before.tls_dir_ : tls_dir_, kTlsDirEnvironment);
  options.secret_file = absolute_path(secret_file_.empty() ? before.secret_file_ : secret_file_,
                                      kSecretFileEnvironment);
  options.timeout =
      given(timeout_option_) || !given(before.timeout_option_) ? timeout_ : before.timeout_;
  options.format = format_of(given(format_option_) ? format_ : before.format_);
  options.spread =
      spread_ || before.spread_ || (managers_option_ != nullptr && spread_of_environment());
  options.verbose = verbose_ || before.verbose_;
  return options;
}

Program::Program()
    : app_("Baton, a broker for background tasks. This command sends, runs and inspects them.",
           "baton"),
      before_(std::chrono::seconds(5)) {
  use_plain_help(app_);
  add_version_flag(app_, "baton");
  before_.add_manager_flags(app_);
  before_.add_timeout_flag(app_);
  before_.add_output_flag(app_, {"table", "json", "jsonl"});
  add_shell_files_flag(app_, manual_facts());
  app_.require_subcommand(1);
  app_.footer(
      "Getting started:\n"
      "  baton dev &                            a center and three managers, in this process\n"
      "  seq 10 | baton produce -q demo         ten tasks; prints their ids\n"
      "  baton consume -q demo --wait 2s        claims, prints and acks them\n"
      "\n"
      "Looking at an application:\n"
      "  baton status                           is all well?\n"
      "  baton type ls                          which function is slow or failing?\n"
      "  baton dead groups                      what is going wrong?\n"
      "  baton task ls --where customer=4711    what happened to this customer?\n"
      "  baton worker ls                        what are the workers doing?\n"
      "\n"
      "The manual is under \"Docs\" on the web page that `baton dev` serves.\n"
      "\n"
      "Exit codes: 0 ok, 1 failure, 2 usage, 3 not found, 4 superseded or conflict, 5 "
      "unavailable,\n"
      "6 timed out or empty, 7 not allowed, 8 partly done, 129, 130, 143 stopped by a signal.");
}

CLI::App& Program::add_noun(const std::string& name, const std::string& summary) {
  CLI::App* noun = app_.add_subcommand(name, summary);
  noun->require_subcommand(1);
  return *noun;
}

CLI::App& Program::add_command(CLI::App& parent, const CommandSpec& spec, Run run) {
  CLI::App* command = parent.add_subcommand(spec.name, spec.summary);
  command->footer("Examples:\n" + spec.examples);
  flags_.push_back(std::make_unique<CommonFlags>(spec.timeout_default));
  CommonFlags* flags = flags_.back().get();
  if (spec.talks_to_cluster) flags->add_manager_flags(*command);
  if (spec.talks_to_cluster && spec.has_timeout) flags->add_timeout_flag(*command);
  if (!spec.formats.empty()) flags->add_output_flag(*command, spec.formats);
  command->callback([this, command, flags, run = std::move(run)] {
    if (!command->get_subcommands().empty()) return refuse_flags_before_verb(*command);
    CommonOptions options = flags->merge(before_);
    chosen_ = [run, options = std::move(options)] { return run(options); };
  });
  return *command;
}

void Program::take_command(CLI::App& command, std::vector<std::string>& words,
                           const std::string& help) {
  command
      .add_option_function<std::vector<std::string>>(
          "COMMAND",
          [](const std::vector<std::string>&) {
            throw CLI::ValidationError("COMMAND", "write -- before the command");
          },
          help)
      ->expected(0, CLI::detail::expected_max_vector_size);
  takers_[&command] = &words;
}

int Program::take_words_behind_dashes(int argc, char** argv) {
  CLI::App* where = &app_;
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    CLI::App* verb = word.starts_with('-') ? nullptr : verb_named(*where, word);
    if (verb != nullptr) where = verb;
    if (word != "--") continue;
    const auto taker = takers_.find(where);
    if (taker == takers_.end()) return argc;
    // `-- $UNSET` must not look like a command that succeeded.
    if (i + 1 == argc) throw CLI::ValidationError("COMMAND", "no command follows --");
    taker->second->assign(argv + i + 1, argv + argc);
    return i;
  }
  return argc;
}

int Program::run(int argc, char** argv) {
  hold_standard_files();
  if (argc <= 1) {
    print_message_lines("error: a verb is required\n\n" + app_.help());
    return kUsageError;
  }
  try {
    parse_arguments(app_, take_words_behind_dashes(argc, argv), argv);
  } catch (const CLI::Success& success) {  // --help, --version
    return app_.exit(success);
  } catch (const CLI::ParseError& error) {
    return explain(error, std::vector<std::string>(argv + 1, argv + argc));
  }
  return chosen_();
}

int Program::usage_error(const std::string& what, const CLI::App& where) const {
  print_message("error: " + what);
  print_message("  `" + path_of(where) + " --help` shows how it is used");
  return kUsageError;
}

int Program::explain(const CLI::ParseError& error, const std::vector<std::string>& words) {
  CLI::App* where = &app_;
  for (const std::string& word : words) {
    if (word.starts_with('-') && where->get_require_subcommand_min() == 0) break;
    if (word.starts_with('-') || verbs_of(*where).empty()) continue;
    CLI::App* verb = verb_named(*where, word);
    if (verb != nullptr) {
      where = verb;
      continue;
    }
    // The word may be the value of a flag before the verb. The parser's message is better in that
    // case.
    const std::string meant = suggest(word, verbs_of(*where));
    if (meant.empty() && where->get_subcommands().size() > 0) continue;
    return usage_error("'" + path_of(*where) + "' has no verb '" + without_passwords(word, words) +
                           "'" + did_you_mean(meant),
                       *where);
  }
  const UnknownFlag unknown = find_unknown_flag(words, long_flags_of(*where));
  std::string what = without_passwords(in_typed_order(error, words), words);
  if (is(error, CLI::ExitCodes::ExtrasError)) {
    what += did_you_mean(unknown.meant);
  } else if (is(error, CLI::ExitCodes::RequiredError) && !unknown.flag.empty()) {
    // The missing flag may just be mistyped.
    what += "; '" + unknown.flag + "' is not a flag of this command" + did_you_mean(unknown.meant);
  }
  return usage_error(what, *where);
}

}  // namespace baton::commands

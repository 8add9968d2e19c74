#include "programs/baton/task/task_logs.h"

#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include <unistd.h>

#include "client/admin/log_reader.h"
#include "common/base/messages.h"
#include "common/base/text/visible.h"
#include "programs/baton/kit/log_format.h"
#include "programs/baton/kit/wait_reason.h"

namespace baton::commands {
namespace {

struct TaskLogFlags {
  std::string task;
  std::string color = "auto";
  bool follow = false;
  bool raw = false;

  [[nodiscard]] bool colours() const {
    if (color != "auto") return color == "always";
    const auto variable = [](const char* name) {
      const char* value = std::getenv(name);
      return std::string_view(value == nullptr ? "" : value);
    };
    return ::isatty(STDOUT_FILENO) == 1 && variable("NO_COLOR").empty() &&
           variable("TERM") != "dumb";
  }
};

class LogPrinter {
 public:
  LogPrinter(Runtime& runtime, const TaskLogFlags& flags)
      : runtime_(runtime), flags_(flags), text_(flags.colours()) {}

  void start() {
    client_ = runtime_.make_client();
    if (!client_) return;
    reader_ = std::make_shared<client::LogReader>(
        runtime_.loop(), client_->admin(),
        client::LogReader::Options{.task = parse_task_id(flags_.task).value(),
                                   .follow = flags_.follow,
                                   .timeout = runtime_.options().timeout});
    // Leave the terminal in its own colours.
    if (flags_.colours()) runtime_.set_on_interrupt([this](int signal) { finish(128 + signal); });
    if (flags_.follow && stderr_is_terminal())
      runtime_.loop().call_after(kWaitNoteAfter, [this] { explain_silence(); });
    read();
  }

 private:
  void explain_silence() {
    if (token_) return;
    ask_wait_reason(client_->admin(), parse_task_id(flags_.task).value(), kWaitNoteAfter,
                    [this](const std::string& waiting) {
                      if (!token_) print_message(waiting);
                    });
  }

  void read() {
    if (stdout_is_closed()) return runtime_.finish(0);
    reader_->next([this](const Result<LogPage>& page) {
      page.ok() ? print(page.value()) : on_error(page.status());
    });
  }

  // After the first page, --follow waits for the cluster indefinitely.
  void on_error(const Status& status) {
    if (!flags_.follow || !begun_ || !client::is_outage(status)) {
      print_error(status, client_->metrics().connections_opened > 0);
      return finish(exit_code_of_request(status));
    }
    if (!std::exchange(cut_off_, true)) note(status.message() + "; still trying");
    read();
  }

  void print(const LogPage& page) {
    begun_ = true;
    if (std::exchange(cut_off_, false)) note("the cluster is reachable again");
    std::string out;
    for (const LogPiece& piece : page.pieces) add(piece, out);
    const bool last = flags_.follow ? page.ended : !page.more;
    if (last && !token_)
      note(page.ended ? "the task has no log: it wrote nothing, no agent ran it, or it is not kept"
                      : "the task has no log yet; -f waits for it");
    write(std::move(out), [this, last] {
      if (reader_) last ? finish(incomplete_ ? kPartlyDone : 0) : read();
    });
  }

  void add(const LogPiece& piece, std::string& out) {
    const Token before = std::exchange(token_, piece.at.token);
    if (piece.kind == LogPiece::Kind::kUnavailable) incomplete_ = true;
    if (runtime_.options().format != OutputFormat::kTable) {
      out += json_text(log_piece_json(piece)) + "\n";
      return;
    }
    if (before != token_ && (before || piece.attempt > 1))
      remark("attempt " + std::to_string(piece.attempt), out);
    if (!piece.has_text()) return remark(missing_text(piece), out);
    if (!flags_.raw) return text_.add(piece.text, out);
    out += piece.text;
  }

  void remark(const std::string& sentence, std::string& out) {
    if (flags_.raw) return note(sentence);
    text_.end_line(out);
    text_.add("--- " + visible(sentence) + " ---\n", out);
  }

  void finish(int code) {
    reader_.reset();
    std::string out;
    text_.end_line(out);
    write(std::move(out), [this, code] { runtime_.finish(code); });
  }

  void write(std::string out, Closure then) {
    runtime_.async_out().write(std::move(out), [this, then = std::move(then)](bool written) {
      written ? then() : runtime_.finish_unread();
    });
  }

  static void note(const std::string& text) { print_message("note: " + text); }

  Runtime& runtime_;
  const TaskLogFlags& flags_;
  HarmlessText text_;
  std::unique_ptr<client::Client> client_;
  std::shared_ptr<client::LogReader> reader_;  // Null once the command is finishing.
  Token token_;                                // Of the last piece.
  bool begun_ = false;
  bool cut_off_ = false;
  bool incomplete_ = false;
};

}  // namespace

void add_task_logs(Program& program, CLI::App& noun) {
  auto flags = std::make_shared<TaskLogFlags>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "logs",
       .summary = "Print a task's log: its output on an agent or a Python or JavaScript worker.",
       .examples = "  baton task logs 17592186044417 -f\n"
                   "  baton task logs 17592186044417 --color always | less -R\n"
                   "\n"
                   "Exits with 8 if a part of the log is on a manager that is down.",
       .formats = {"table", "jsonl"}},
      [flags](CommonOptions common) {
        Runtime runtime(std::move(common));
        LogPrinter printer(runtime, *flags);
        return runtime.run([&] { printer.start(); });
      });
  command.add_option("ID", flags->task, "the task's id")
      ->required()
      ->check([](const std::string& text) { return parse_task_id(text).status().message(); });
  command.add_flag("-f,--follow", flags->follow, "keep printing until the task has ended");
  command
      .add_option("--color", flags->color,
                  "when to keep the task's colours (default: on a terminal)")
      ->check(CLI::IsMember({"auto", "always", "never"}));
  command.add_flag("--raw", flags->raw,
                   "print the bytes as they were written, control characters too");
}

}  // namespace baton::commands

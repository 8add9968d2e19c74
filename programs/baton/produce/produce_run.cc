#include "programs/baton/produce/produce_run.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <limits>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/base/messages.h"
#include "programs/baton/kit/progress.h"
#include "programs/baton/kit/silence_note.h"
#include "programs/baton/produce/input_rest.h"
#include "programs/baton/produce/known_key.h"
#include "programs/baton/produce/result_waiter.h"

namespace baton::commands {
namespace {

constexpr std::uint64_t kErrorsShown = 10;
// How long to wait for tasks in flight after an interrupt. A second signal exits immediately.
constexpr Duration kAnswersAwaited = std::chrono::seconds(2);
// With --wait, the maximum number of tasks whose outcome is not printed yet.
constexpr std::size_t kUnfinishedMax = 16'384;

class ProduceCommand {
 public:
  ProduceCommand(Runtime& runtime, const ProduceOptions& options)
      : runtime_(runtime),
        options_(options),
        source_(runtime.loop(), options.input, options.task),
        rest_(*options.command, options.input),
        // Ids on the same terminal would be written into the line.
        progress_(runtime.loop(), !stdout_is_terminal(), "produced") {}

  void start() {
    client_ = runtime_.make_client();
    if (!client_) return;
    client::ProducerOptions producer;
    producer.timeout = runtime_.options().timeout;
    producer.backpressure = client::Backpressure::kRefuse;  // Waiting would block the loop.
    producer_ = client_->make_producer(producer);
    if (waits()) {
      waiter_ = std::make_unique<ResultWaiter>(runtime_.loop(), client_->admin(), options_.wait);
    }
    runtime_.set_on_interrupt([this](int signal) { interrupt(signal); });
    read_more();
  }

 private:
  struct Slot {
    InputPlace place;
    std::optional<client::ProduceOutcome> outcome;
    std::optional<TaskEnd> end;  // Only with --wait.
  };

  [[nodiscard]] bool waits() const { return options_.waits; }

  // Does nothing if a read is pending, as it may be when an outcome arrives.
  void read_more() {
    if (std::exchange(reading_, true)) return;
    source_.read([this](Result<std::vector<SourceTask>> tasks) {
      reading_ = false;
      if (!tasks.ok()) {
        input_error_ = tasks.status();
        input_ended_ = true;
        stopped_at_ = source_.next_place();
        print_error(input_error_);
      } else if (tasks.value().empty()) {
        input_ended_ = true;
      } else {
        for (SourceTask& task : tasks.value()) waiting_.push_back(std::move(task));
      }
      if (interrupted_ == 0) produce_waiting();
    });
  }

  // --key allows only one task. Returns false while more input must be read to check that.
  bool one_task_read() {
    if (options_.task.key.empty() || next_ > 0 || input_ended_) return true;
    if (waiting_.size() <= 1) {
      read_more();
      return false;
    }
    waiting_.clear();
    input_error_ = Status(ErrorCode::kInvalidArgument, kOneKeyOnly);
    input_ended_ = true;
    print_error(input_error_);
    return true;
  }

  // Sends as many tasks as the producer has room for. The rest follow as outcomes arrive.
  void produce_waiting() {
    if (!one_task_read()) return;
    while (!waiting_.empty() && producer_->has_room(waiting_.front().payload.size()) &&
           slots_.size() < slots_max()) {
      const std::uint64_t number = next_++;
      SourceTask task = std::move(waiting_.front());
      waiting_.pop_front();
      silence_.sent();
      slots_.push_back({task.place, std::nullopt, std::nullopt});
      producer_->produce(
          options_.queue, std::move(task.payload), *task.options,
          [this, number](const client::ProduceOutcome& outcome) { on_outcome(number, outcome); });
    }
    if (!waiting_.empty()) return;
    if (!input_ended_) {
      read_more();
    } else if (slots_.empty()) {
      close();
    }
  }

  // A task holds a slot until it is printed. Without --wait, the producer's own limit is enough.
  [[nodiscard]] std::size_t slots_max() const {
    return waits() ? kUnfinishedMax : std::numeric_limits<std::size_t>::max();
  }

  void on_outcome(std::uint64_t number, const client::ProduceOutcome& outcome) {
    if (ended_) return;
    silence_.answered();
    slots_[number - first_slot_].outcome = outcome;
    if (interrupted_ != 0 && !outcome_awaited()) return end_interrupted();
    if (!waits() || !outcome.confirmed()) return print_ready();
    waiter_->wait(outcome.task, [this, number](TaskEnd end) {
      if (ended_) return;
      ends_.add(end);
      slots_[number - first_slot_].end = std::move(end);
      print_ready();
    });
  }

  [[nodiscard]] bool is_ready(const Slot& slot) const {
    return slot.outcome && (slot.end || !waits() || !slot.outcome->confirmed());
  }

  void print_ready() {
    std::string text;
    while (!slots_.empty() && is_ready(slots_.front())) {
      text += account(slots_.front());
      slots_.pop_front();
      ++first_slot_;
    }
    progress_.set(confirmed_);
    if (!text.empty()) print(std::move(text));
    if (!stopped_) produce_waiting();
  }

  // Counts the slot's outcome and returns the line to print.
  std::string account(const Slot& slot) {
    const std::uint64_t item = first_slot_ + 1;
    const client::ProduceOutcome& outcome = *slot.outcome;
    if (outcome.confirmed()) {
      ++confirmed_;
      rest_.made();
      if (outcome.duplicate) note_duplicate(outcome);
      return jsonl()    ? confirmed_json(slot)
             : slot.end ? end_line(*slot.end)
                        : to_string(outcome.task) + "\n";
    }
    const bool unknown = outcome.state == client::ProduceState::kUnknown;
    (unknown ? unknown_ : failed_) += 1;
    worst_ = outcome.status;
    rest_.missed(slot.place, why_missed(outcome));
    if (unknown_ + failed_ <= kErrorsShown) {
      print_error((options_.file_per_task ? "file " : "task ") + std::to_string(item) +
                  (unknown ? ": outcome unknown, it may or may not exist: " : ": ") +
                  outcome.status.to_string());
    }
    if (!jsonl()) return "";
    return json_text(Json{{"id", nullptr},
                          {"queue", options_.queue},
                          {"item", item},
                          {"file", options_.input.paths[slot.place.file]},
                          {"line", slot.place.line},
                          {"unknown", unknown},
                          {"error", std::string(to_string(outcome.status.code()))},
                          {"message", outcome.status.message()}}) +
           "\n";
  }

  static InputRest::Why why_missed(const client::ProduceOutcome& outcome) {
    if (outcome.state == client::ProduceState::kUnknown) return InputRest::Why::kUnknown;
    switch (outcome.status.code()) {
      case ErrorCode::kUnavailable:
      case ErrorCode::kNotLeader:
      case ErrorCode::kRetryLater:
      case ErrorCode::kDeadlineExceeded:
        return InputRest::Why::kNotCreated;
      default:
        return InputRest::Why::kRefused;
    }
  }

  void note_duplicate(const client::ProduceOutcome& outcome) {
    ++duplicates_;
    if (!will_not_run(outcome.task_state) || ++over_ > kErrorsShown) return;
    ++prints_;
    warn_nothing_runs(runtime_.loop(), client_->admin(), outcome, [this] {
      --prints_;
      finish_if_over();
    });
  }

  [[nodiscard]] std::string confirmed_json(const Slot& slot) const {
    Json object{{"id", to_string(slot.outcome->task)}, {"queue", options_.queue}};
    if (slot.outcome->duplicate) {
      object["duplicate"] = true;
      object["state"] = client::to_string(slot.outcome->task_state);
    }
    if (slot.end) put_end(object, *slot.end);
    return json_text(object) + "\n";
  }

  void print(std::string text) {
    ++prints_;
    runtime_.async_out().write(std::move(text), [this](bool ok) {
      --prints_;
      if (!ok && output_ok_) {
        // The tasks exist regardless, so continue. The exit code reports the failure.
        output_ok_ = false;
        print_error("standard output was closed: the ids of further tasks are not shown");
      }
      finish_if_over();
    });
  }

  void close() {
    if (std::exchange(stopped_, true)) return;
    producer_->close([this] {
      closed_ = true;
      finish_if_over();
    });
  }

  void finish_if_over() {
    if (prints_ > 0) return;
    if (ended_) return runtime_.finish(interrupted_);
    if (closed_) runtime_.finish(summary());
  }

  int summary() {
    const std::uint64_t missing = failed_ + unknown_;
    if (waiter_) waiter_->tell_unexplained();
    if (duplicates_ > 0) {
      print_message(std::to_string(duplicates_) +
                    " of the tasks already existed with the same key");
    }
    if (over_ > kErrorsShown) {
      print_message("nothing will run for " + std::to_string(over_ - kErrorsShown) +
                    " more of the existing tasks");
    }
    if (missing > kErrorsShown) {
      print_error(std::to_string(missing - kErrorsShown) + " more tasks failed or are unknown");
    }
    if (!source_.doubt().empty()) print_message(source_.doubt());
    tell_rest();
    if (!input_error_.ok()) return confirmed_ > 0 ? kPartlyDone : exit_code(input_error_.code());
    if (missing == 0) return output_ok_ ? ends_.exit_code() : 1;
    print_message(std::to_string(confirmed_) + " confirmed, " + std::to_string(failed_) +
                  " failed, " + std::to_string(unknown_) + " unknown");
    if (confirmed_ > 0) return kPartlyDone;
    print_hint(worst_, client_->metrics().connections_opened > 0);
    return exit_code_of_request(worst_);
  }

  void tell_rest() const {
    const bool early = stopped_at_ && stopped_at_->file < options_.input.paths.size();
    print_message_lines(rest_.advice(early ? stopped_at_ : std::nullopt, !input_error_.ok()));
  }

  // Stops reading and, if a manager was reached, waits briefly for the tasks in flight.
  void interrupt(int signal) {
    interrupted_ = 128 + signal;
    if (!stopped_at_) {
      stopped_at_ = waiting_.empty() ? source_.next_place() : waiting_.front().place;
    }
    stopped_ = true;
    if (!outcome_awaited()) return end_interrupted();
    runtime_.loop().call_after(kAnswersAwaited, [this] { end_interrupted(); });
  }

  [[nodiscard]] bool outcome_awaited() const {
    return client_->metrics().connections_opened > 0 &&
           std::ranges::any_of(slots_, [](const Slot& slot) { return !slot.outcome; });
  }

  void end_interrupted() {
    if (std::exchange(ended_, true)) return;
    // At most one window was sent, and nothing without a connection. The other tasks cannot exist.
    const std::uint64_t sent_max = client_->metrics().connections_opened > 0 ? kProducerWindow : 0;
    std::uint64_t maybe = 0;
    std::string text;
    for (; !slots_.empty(); slots_.pop_front(), ++first_slot_) {
      if (slots_.front().outcome) {
        // With --wait, an unfinished task is counted but not printed.
        const std::string line = account(slots_.front());
        if (is_ready(slots_.front())) text += line;
        continue;
      }
      const bool sent = maybe < sent_max;
      if (sent) ++maybe;
      rest_.missed(slots_.front().place,
                   sent ? InputRest::Why::kUnknown : InputRest::Why::kNotCreated);
    }
    if (!text.empty()) print(std::move(text));
    print_message("stopped: " + std::to_string(confirmed_) + " confirmed, " +
                  std::to_string(maybe) + " without an answer (they may or may not exist)");
    tell_rest();
    finish_if_over();
    // Exit even if nobody reads our output.
    runtime_.loop().call_after(kAnswersAwaited, [this] { runtime_.finish(interrupted_); });
  }

  [[nodiscard]] bool jsonl() const { return runtime_.options().format != OutputFormat::kTable; }

  Runtime& runtime_;
  const ProduceOptions& options_;
  TaskSource source_;
  InputRest rest_;
  Progress progress_;
  SilenceNote silence_{runtime_.loop()};
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<client::Producer> producer_;
  std::unique_ptr<ResultWaiter> waiter_;  // Null without --wait.
  EndCount ends_;

  std::deque<SourceTask> waiting_;  // Read but not produced; at most one chunk of input.
  std::deque<Slot> slots_;          // Produced but not printed, in input order.
  std::uint64_t first_slot_ = 0;    // The number of slots_.front().
  std::uint64_t next_ = 0;
  bool reading_ = false;
  bool input_ended_ = false;
  Status input_error_;
  std::optional<InputPlace> stopped_at_;  // The first unread place, if reading stopped early.
  int interrupted_ = 0;                   // The exit code after a signal, otherwise 0.
  bool ended_ = false;                    // The summary of an interrupted run was printed.
  bool stopped_ = false;
  bool closed_ = false;
  std::uint64_t prints_ = 0;
  bool output_ok_ = true;

  std::uint64_t confirmed_ = 0;
  std::uint64_t duplicates_ = 0;
  std::uint64_t over_ = 0;  // Duplicates whose existing task will not run.
  std::uint64_t failed_ = 0;
  std::uint64_t unknown_ = 0;
  Status worst_;
};

}  // namespace

int run_produce(CommonOptions common, const ProduceOptions& options) {
  Runtime runtime(std::move(common));
  ProduceCommand produce(runtime, options);
  return runtime.run([&] { produce.start(); });
}

}  // namespace baton::commands

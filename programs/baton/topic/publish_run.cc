#include "programs/baton/topic/publish_run.h"

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/base/messages.h"
#include "programs/baton/kit/json_numbers.h"
#include "programs/baton/kit/silence_note.h"

namespace baton::commands {
namespace {

constexpr std::uint64_t kPublishErrorsShown = 10;
// How long to wait for events in flight after an interrupt. A second signal exits immediately.
constexpr Duration kOutcomesAwaited = std::chrono::seconds(2);

// It takes what `read -o jsonl` prints, so that one topic can be copied into another.
Result<client::NewEvent> event_of_json(std::string_view line, client::NewEvent event) {
  BATON_ASSIGN_OR_RETURN(Json object, object_of_line(line));
  const bool has_payload = object.contains("payload") || object.contains("payload_base64");
  if (has_payload || !object.contains("deleted") || object["deleted"] != true) {
    BATON_ASSIGN_OR_RETURN(event.payload, take_payload(object));
  }
  for (const auto& [key, value] : object.items()) {
    if (value.is_null() || key == "offset" || key == "time") continue;
    if (key == "entity" && value.is_string() && value.get_ref<const std::string&>().empty())
      return Status(ErrorCode::kInvalidArgument, "the entity is empty: leave it out for none");
    const Json number = as_integer(value).value_or(Json());
    if ((key == "subject" && value.is_string()) ||
        (key == "entity" && (value.is_string() || number.is_number()))) {
      (key == "subject" ? event.subject : event.entity) =
          value.is_string() ? value.get<std::string>() : number.dump();
    } else if (key == "deleted" && value.is_boolean()) {
      event.deleted = value.get<bool>();
    } else if (key == "if_offset" && number.is_number_unsigned()) {
      event.if_offset = Offset(number.get<std::uint64_t>());
    } else {
      return Status(ErrorCode::kInvalidArgument,
                    "\"" + key +
                        "\" is unknown or of a wrong type: \"subject\" and \"entity\" are texts, "
                        "\"deleted\" is a boolean and \"if_offset\" a whole number");
    }
  }
  return event;
}

class PublishCommand {
 public:
  PublishCommand(Runtime& runtime, const PublishFlags& flags)
      : runtime_(runtime),
        flags_(flags),
        source_(runtime.loop(), flags.input),
        rest_(*flags.command, flags.input, "events", flags.topic) {}

  void start() {
    client_ = runtime_.make_client();
    if (!client_) return;
    topics_ = client_
                  ->open_topics({.timeout = runtime_.options().timeout,
                                 .backpressure = client::Backpressure::kRefuse})
                  .value();
    runtime_.set_on_interrupt([this](int signal) { interrupt(signal); });
    go_on();
  }

 private:
  struct Slot {
    InputPlace place;
    std::optional<client::PublishOutcome> outcome{};
  };

  void read_more() {
    if (std::exchange(reading_, true)) return;
    source_.read([this](Result<std::vector<SourceTask>> lines) {
      reading_ = false;
      if (input_ended_) return;
      if (!lines.ok()) end_input(lines.status(), source_.next_place());
      if (lines.ok()) {
        input_ended_ = lines.value().empty();
        for (SourceTask& line : lines.value()) waiting_.push_back(std::move(line));
      }
      go_on();
    });
  }

  void end_input(const Status& why, InputPlace at) {
    input_ended_ = true;
    if (!stopped_at_ || at < *stopped_at_) stopped_at_ = at;
    if (!why.ok()) print_error(input_error_ = why);
  }

  void stop_at_waiting(const Status& why = {}) {
    end_input(why, waiting_.empty() ? source_.next_place() : waiting_.front().place);
    waiting_.clear();
  }

  void go_on() {
    // A condition is for one event, so the input is read to its end first.
    if (flags_.event.if_offset && waiting_.size() > 1)
      stop_at_waiting({ErrorCode::kInvalidArgument,
                       "--if-offset is for one event, but the input has more; --json-lines can "
                       "give each its own"});
    const bool holds_back = flags_.event.if_offset && !input_ended_;
    while (!holds_back && !waiting_.empty() && topics_->has_room(waiting_.front().payload.size()))
      publish_next();
    if (!input_ended_ && (waiting_.empty() || holds_back)) return read_more();
    if (input_ended_ && waiting_.empty() && slots_.empty() && !runtime_.async_out().busy())
      runtime_.finish(summary());
  }

  void publish_next() {
    SourceTask& line = waiting_.front();
    if (flags_.json_lines && line.payload.find_first_not_of(" \t\r") == std::string::npos)
      return waiting_.pop_front();
    Result<client::NewEvent> event =
        flags_.json_lines ? event_of_json(line.payload, flags_.event) : flags_.event;
    if (!event.ok())
      return stop_at_waiting(
          {event.status().code(), place_text(line.place) + ": " + event.status().message()});
    if (!flags_.json_lines) event.value().payload = std::move(line.payload);
    silence_.sent();
    Slot& slot = slots_.emplace_back(Slot{line.place});
    waiting_.pop_front();
    topics_->publish(flags_.topic, std::move(event).value(),
                     [this, &slot](const client::PublishOutcome& outcome) {
                       if (given_up_) return;
                       slot.outcome = outcome;
                       if (!std::exchange(prints_soon_, true))
                         runtime_.loop().post([this] { print_ready(); });
                     });
  }

  [[nodiscard]] std::string place_text(const InputPlace& place) const {
    const std::string file = input_name(flags_.input.paths[place.file]);
    return flags_.whole_files ? file : "line " + std::to_string(place.line) + " of " + file;
  }

  void print_ready() {
    prints_soon_ = false;
    std::string text;
    for (; !slots_.empty(); slots_.pop_front(), silence_.answered()) {
      const Slot& slot = slots_.front();
      if (!slot.outcome) break;
      text += account(slot.place, *slot.outcome);
    }
    runtime_.async_out().write(std::move(text), [this](bool ok) {
      if (!ok && std::exchange(output_ok_, false))
        print_error("standard output was closed: further offsets are not shown");
      go_on();
    });
    go_on();
  }

  // Counts the outcome, and returns the line to print.
  std::string account(const InputPlace& place, const client::PublishOutcome& outcome) {
    if (outcome.confirmed()) {
      ++confirmed_;
      rest_.made();
      return published_line(flags_.topic, outcome.offset, runtime_.options().format);
    }
    const ErrorCode code = outcome.status.code();
    const bool unknown = outcome.state == client::ProduceState::kUnknown;
    const bool is_own_fault = code == ErrorCode::kConflict || code == ErrorCode::kInvalidArgument ||
                              code == ErrorCode::kTooLarge;
    using enum InputRest::Why;
    rest_.missed(place, unknown ? kUnknown : is_retriable(code) ? kNotCreated : kRefused);
    // The rest would fare the same, or overtake this one.
    if (!is_own_fault && !(input_ended_ && waiting_.empty())) stop_at_waiting();
    const bool is_news = std::exchange(worst_, outcome.status) != outcome.status;
    ++(unknown ? unknown_ : failed_);
    if ((is_news || is_own_fault) && ++errors_ <= kPublishErrorsShown)
      print_error(place_text(place) +
                  (unknown ? ": outcome unknown, it may or may not be published: " : ": ") +
                  outcome.status.to_string());
    if (runtime_.options().format == OutputFormat::kTable) return "";
    return json_text(Json{{"offset", nullptr},
                          {"topic", flags_.topic},
                          {"file", flags_.input.paths[place.file]},
                          {"line", place.line},
                          {"unknown", unknown},
                          {"error", std::string(to_string(code))},
                          {"message", outcome.status.message()}}) +
           "\n";
  }

  void interrupt(int signal) {
    interrupted_ = 128 + signal;
    stop_at_waiting();
    runtime_.loop().call_after(kOutcomesAwaited, [this] {
      given_up_ = true;
      for (Slot& slot : slots_) {
        if (!slot.outcome)
          slot.outcome = {
              client::ProduceState::kUnknown, {}, {ErrorCode::kUnavailable, "interrupted"}};
      }
      print_ready();
      // Exit even if nobody reads our output.
      runtime_.loop().call_after(kOutcomesAwaited, [this] { runtime_.finish(interrupted_); });
    });
    go_on();
  }

  int summary() {
    if (summary_) return *summary_;
    if (!flags_.json_lines && !source_.doubt().empty()) print_message(source_.doubt());
    const bool is_single = confirmed_ + failed_ + unknown_ <= 1 && !stopped_at_;
    const bool early = stopped_at_ && stopped_at_->file < flags_.input.paths.size();
    if (!is_single)
      print_message_lines(rest_.advice(early ? stopped_at_ : std::nullopt, !input_error_.ok()));
    if (!is_single && !worst_.ok())
      print_message(std::to_string(confirmed_) + " confirmed, " + std::to_string(failed_) +
                    " failed, " + std::to_string(unknown_) + " unknown");
    const Status& why = worst_.ok() ? input_error_ : worst_;
    if (confirmed_ == 0 && !worst_.ok())
      print_hint(worst_, client_->metrics().connections_opened > 0);
    summary_ = interrupted_ != 0 ? interrupted_
               : why.ok()        ? (output_ok_ ? 0 : kFailed)
               : confirmed_ > 0  ? kPartlyDone
               : unknown_ > 0    ? exit_code_of_request(as_unknown(why))
                                 : exit_code_of_request(why);
    return *summary_;
  }

  Runtime& runtime_;
  const PublishFlags& flags_;
  TaskSource source_;
  InputRest rest_;
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<client::Topics> topics_;
  std::deque<SourceTask> waiting_;  // Read but not published; at most one chunk of input.
  SilenceNote silence_{runtime_.loop()};
  std::deque<Slot> slots_;  // Published but not printed, in input order.
  bool reading_ = false;
  bool input_ended_ = false;
  bool prints_soon_ = false;
  bool output_ok_ = true;
  bool given_up_ = false;
  int interrupted_ = 0;  // The exit code after a signal.
  Status input_error_;
  std::optional<InputPlace>
      stopped_at_;  // The first place that was not published, if it stopped early.
  std::uint64_t confirmed_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t unknown_ = 0;
  std::uint64_t errors_ = 0;
  Status worst_;
  std::optional<int> summary_;
};

}  // namespace

int run_publish(CommonOptions common, const PublishFlags& flags) {
  Runtime runtime(std::move(common));
  PublishCommand publish(runtime, flags);
  return runtime.run([&] { publish.start(); });
}

std::string published_line(const std::string& topic, Offset offset, OutputFormat format) {
  if (format == OutputFormat::kTable) return std::to_string(offset.value()) + "\n";
  return json_text(Json{{"offset", offset.value()}, {"topic", topic}}) + "\n";
}

Status as_unknown(const Status& why) {
  return why.code() == ErrorCode::kDeadlineExceeded ? why : why.with_code(ErrorCode::kUnavailable);
}

}  // namespace baton::commands

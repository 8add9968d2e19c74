#include "client/door/numbered_producer.h"

#include <deque>
#include <iterator>
#include <map>
#include <span>
#include <utility>

#include "client/consumer/session_wire.h"
#include "client/producer/produced_answer.h"
#include "client/turn_timer.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_lists.h"
#include "common/base/wire/wire_options.h"
#include "common/base/wire/wire_status.h"
#include "common/base/wire/wire_uuid.h"
#include "common/net/channel.h"

namespace baton::client {
namespace {

// One PRODUCE frame: tasks of one queue with consecutive numbers.
struct NumberedRequest {
  // The options' share of kFrameMetadataBytesMax.
  static constexpr std::size_t kOptionsRoom = std::size_t{48} << 10;
  static constexpr std::size_t kBytesPerTask = 512;  // in memory, beside payload and options

  // Takes tasks from the front of `tasks`, as many as fit, and at least one.
  NumberedRequest(const ProducerNumbers& numbers, std::span<NumberedTask>& tasks,
                  std::size_t payload_bytes_max) {
    const NumberedTask& first = tasks.front();
    refusal = check(first, payload_bytes_max);
    to_wire(numbers.producer, message.mutable_producer());
    message.set_resolved_below(numbers.resolved_below);
    message.set_moved(numbers.repeat);
    message.set_from_handler(numbers.from_handler);
    message.set_seq(first.seq);
    message.set_queue(first.queue);
    to_wire(first.options, message.add_options());
    bytes = options_bytes_ = message.options(0).ByteSizeLong();
    add(tasks.front());
    for (NumberedTask& task : tasks.subspan(1)) {
      const bool follows = refusal.ok() && task.seq == first.seq + done.size() &&
                           task.queue == first.queue &&
                           payload.size() + task.payload.size() <= payload_bytes_max;
      if (!follows || !add_options(first.options, task.options)) break;
      add(task);
    }
    tasks = tasks.subspan(done.size());
  }

  // A refusal says nothing about a try whose answer was lost.
  [[nodiscard]] ProduceState doubted(ProduceState state) const {
    return was_cut_off ? ProduceState::kUnknown : state;
  }

  void fail(ProduceState state, const Status& why) const {
    for (const ProduceCallback& callback : done) callback({doubted(state), TaskId(), why});
  }

  v1::Produce message;
  std::string payload;
  std::vector<ProduceCallback> done;
  std::size_t bytes = 0;
  MonoTime deadline{};
  bool was_cut_off = false;  // It was sent on a connection that closed before the answer.
  Status refusal;            // If set, the request is not sent.

 private:
  static Status check(const NumberedTask& task, std::size_t payload_bytes_max) {
    if (task.payload.size() <= payload_bytes_max) return validate_task_options(task.options);
    return {ErrorCode::kTooLarge, "payload of " + std::to_string(task.payload.size()) +
                                      " bytes, this manager takes " +
                                      std::to_string(payload_bytes_max)};
  }

  void add(NumberedTask& task) {
    message.add_length(static_cast<std::uint32_t>(task.payload.size()));
    payload += task.payload;
    bytes += task.payload.size() + kBytesPerTask;
    done.push_back(std::move(task.done));
  }

  // A frame has one set of options for all its tasks, or one for each. The second task decides which.
  bool add_options(const TaskOptions& first, const TaskOptions& next) {
    if (message.options_size() == 1 && next == first) return true;
    if (message.options_size() != message.length_size() || !validate_task_options(next).ok())
      return false;
    v1::TaskOptions options;
    to_wire(next, &options);
    const std::size_t size = options.ByteSizeLong() + 4;
    if (options_bytes_ + size > kOptionsRoom) return false;
    options_bytes_ += size;
    bytes += size;
    *message.add_options() = std::move(options);
    return true;
  }

  std::size_t options_bytes_ = 0;
};

// The errors that the manager gives while it waits for the ledger, or because of a fault.
bool leaves_outcome_open(ErrorCode code) {
  return code == ErrorCode::kInternal || code == ErrorCode::kDataLoss ||
         (is_retriable(code) && code != ErrorCode::kRetryLater);
}

class NumberedEngine final : public NumberedProducer {
 public:
  NumberedEngine(const EmbeddedContext& context, Options options)
      : loop_(context.loop), options_(std::move(options)), turns_(loop_, [this] { turn(); }) {
    ChannelOptions link;
    link.addresses = {options_.manager};
    link.what = "manager";
    link.retry_max = std::chrono::seconds(1);
    ChannelEvents events;
    events.on_open = [this](const v1::HelloOk&) {
      turns_.soon();
      return Status();
    };
    events.on_frame = [this](const Frame& frame) { on_frame(frame); };
    events.on_goodbye = [this] { going_ = true; };
    events.on_closed = [this](const Status&) { on_closed(); };
    channel_ = Channel::create(loop_, context.transport, context.logger, options_.seed,
                               std::move(link), std::move(events));
  }

  void produce(const ProducerNumbers& numbers, std::vector<NumberedTask> tasks) override {
    if (!std::exchange(started_, true)) channel_->start();
    // All or none, so that no task overtakes a refused one.
    const bool is_full = unsent_bytes_ >= kUnsentBytesMax;
    for (std::span rest(tasks); !rest.empty();) {
      NumberedRequest request(numbers, rest, options_.payload_bytes_max);
      if (is_full) request.refusal = {ErrorCode::kRetryLater, "too many tasks have no outcome yet"};
      if (!request.refusal.ok()) {
        refused_.push_back(std::move(request));
        continue;
      }
      request.deadline = loop_.now() + options_.timeout;
      request.message.set_timeout_ms(static_cast<std::uint32_t>(options_.timeout / Millis(1)));
      unsent_bytes_ += request.bytes;
      unsent_.push_back(std::move(request));
    }
    turns_.soon();
  }

 private:
  static constexpr std::size_t kUnsentBytesMax = std::size_t{128} << 20;
  static constexpr std::size_t kSentBytesMax = std::size_t{16} << 20;
  using Sent = std::map<std::uint64_t, NumberedRequest>;  // by request id, and so by deadline

  void turn() {
    const MonoTime now = loop_.now();
    for (const NumberedRequest& request : std::exchange(refused_, {}))
      request.fail(ProduceState::kFailed, request.refusal);
    while (!sent_.empty() && sent_.begin()->second.deadline <= now)
      take(sent_.begin())
          .fail(ProduceState::kUnknown,
                {ErrorCode::kDeadlineExceeded, "it was not confirmed in time"});
    while (!unsent_.empty() && unsent_.front().deadline <= now)
      take_unsent().fail(ProduceState::kFailed,
                         {ErrorCode::kUnavailable, "this manager takes no tasks now"});
    while (!unsent_.empty() && channel_->is_open() && !going_ && sent_bytes_ < kSentBytesMax)
      send(take_unsent());
    if (channel_->is_open()) channel_->set_outstanding(!sent_.empty());
    if (!sent_.empty()) turns_.by(sent_.begin()->second.deadline);
    if (!unsent_.empty()) turns_.by(unsent_.front().deadline);
  }

  // The next connection may lead to another shard, so the ledger must decide about the repeats.
  void on_closed() {
    going_ = false;
    while (!sent_.empty()) {
      NumberedRequest& request = unsent_.emplace_front(take(std::prev(sent_.end())));
      request.was_cut_off = true;
      request.message.set_moved(true);
      unsent_bytes_ += request.bytes;
    }
    turns_.soon();
  }

  void send(NumberedRequest request) {
    const std::uint64_t id = channel_->next_request_id();
    const std::string_view payload = request.payload;
    channel_->send(v1::PRODUCE, id, request.message, {&payload, 1});
    sent_bytes_ += request.bytes;
    sent_.emplace(id, std::move(request));
  }

  void on_frame(const Frame& frame) {
    const auto found = sent_.find(frame.request_id);
    if (found == sent_.end() || (frame.type != v1::PRODUCED && frame.type != v1::ERROR)) return;
    const NumberedRequest request = take(found);
    turns_.soon();
    if (frame.type == v1::PRODUCED) return on_produced(request, frame);
    const Status error = read_error(frame.metadata);
    request.fail(leaves_outcome_open(error.code()) ? ProduceState::kUnknown : ProduceState::kFailed,
                 error);
  }

  static void on_produced(const NumberedRequest& request, const Frame& frame) {
    v1::Produced produced;
    if (!read_produced(frame, request.done.size(), produced).ok())
      return request.fail(ProduceState::kUnknown,
                          {ErrorCode::kInternal, "the manager's answer is malformed"});
    auto done = request.done.begin();
    for (const v1::ProducedRun& run : produced.run()) {
      const ErrorCode code = error_code_from_wire(run.code());
      const bool is_open = produced.shard() != 0 && leaves_outcome_open(code);
      for (std::uint32_t i = 0; i < run.count(); ++i, ++done) {
        if (code == ErrorCode::kOk) {
          (*done)({ProduceState::kConfirmed, TaskId(run.first_task() + i), Status(),
                   run.duplicate(), task_state_from_wire(run.state())});
        } else {
          (*done)({is_open ? ProduceState::kUnknown : request.doubted(ProduceState::kFailed),
                   TaskId(), status_from_wire(run)});
        }
      }
    }
  }

  NumberedRequest take(Sent::iterator request) {
    sent_bytes_ -= request->second.bytes;
    return std::move(sent_.extract(request).mapped());
  }

  NumberedRequest take_unsent() {
    NumberedRequest request = std::move(unsent_.front());
    unsent_.pop_front();
    unsent_bytes_ -= request.bytes;
    return request;
  }

  Loop& loop_;
  const Options options_;
  std::vector<NumberedRequest> refused_;
  std::deque<NumberedRequest> unsent_;
  std::size_t unsent_bytes_ = 0;
  Sent sent_;
  std::size_t sent_bytes_ = 0;
  bool started_ = false;
  bool going_ = false;  // The manager has sent GOODBYE.
  TurnTimer turns_;
  std::unique_ptr<Channel> channel_;
};

}  // namespace

std::unique_ptr<NumberedProducer> NumberedProducer::open(const EmbeddedContext& context,
                                                         Options options) {
  return std::make_unique<NumberedEngine>(context, std::move(options));
}

}  // namespace baton::client

// Baton's wire protocol without the library: one PRODUCE for all that is due, with deduplication;
// one OPERATIONS for the acks of a read, each of which asks for the next task.
#include <algorithm>
#include <map>
#include <memory>
#include <string>

#include "bench/load/frame_client.h"
#include "common/base/features.h"
#include "common/net/frame.h"

namespace baton::load {
namespace {

class BatonClient final : public FrameClient {
 public:
  BatonClient(const ClientOptions& options, Observer& observer) : FrameClient(options, observer) {
    say_hello(options_.runs ? kRuns : "");
    randomise(*produce_.mutable_producer());
    produce_.set_queue(options_.queue);
    if (!options_.consumes) return;
    v1::Attach attach;
    randomise(*attach.mutable_session());
    attach.set_conn_epoch(1);
    attach.set_consumer("baton_load");
    append_frame(output_, v1::ATTACH, ++request_, attach);
    await_answer();
  }

  void publish(std::span<const std::string_view> payloads) override {
    const std::size_t fit = std::max<std::size_t>(payload_bytes_max_ / payloads.front().size(), 1);
    while (!payloads.empty()) {
      const auto batch = payloads.first(options_.queues > 1 ? 1 : std::min(fit, payloads.size()));
      payloads = payloads.subspan(batch.size());
      if (options_.queues > 1) produce_.set_queue(queue_of(sent_));
      produce_.set_seq(sent_ + 1);
      produce_.set_resolved_below(answered_through_ + 1);
      produce_.clear_length();
      for (const auto payload : batch)
        produce_.add_length(static_cast<std::uint32_t>(payload.size()));
      append_frame(output_, v1::PRODUCE, produce_.seq(), produce_, batch);
      sent_ += batch.size();
    }
  }

  void start_consuming() override {
    v1::Demand demand;
    demand.set_line(1);
    demand.set_queue(queue_of(options_.index));
    demand.set_total(options_.fetch + answered_through_ + died_);
    append_frame(output_, v1::DEMAND, ++request_, demand);
  }

  void say_goodbye() override {
    v1::ProducerResolved resolved;
    *resolved.mutable_producer() = produce_.producer();
    resolved.set_resolved_below(sent_ + 1);
    append_frame(output_, v1::PRODUCER_RESOLVED, ++request_, resolved);
  }

 private:
  [[nodiscard]] std::string queue_of(std::uint64_t turn) const {
    if (options_.queues == 1) return options_.queue;
    return options_.queue + "-" + std::to_string(turn % options_.queues);
  }

  void on_frame(const Frame& frame) override {
    switch (frame.type) {
      case v1::HELLO_OK:
        return on_hello(parsed<v1::HelloOk>(frame));
      case v1::ATTACHED:
        return require_ok(parsed<v1::Attached>(frame));
      case v1::PRODUCED:
        return on_produced(frame.request_id - 1, parsed<v1::Produced>(frame));
      case v1::TASKS:
        return on_tasks(parsed<v1::Tasks>(frame), frame.payload);
      case v1::OPERATIONS_DONE:
        return on_done(parsed<v1::OperationsDone>(frame));
      case v1::ERROR:
        return require_ok(parsed<v1::Error>(frame));
      default:
        unexpected_answer(v1::FrameType_Name(frame.type));
    }
  }

  void on_hello(const v1::HelloOk& hello) {
    if (hello.shard() == 0) unexpected_answer("the manager has no shard yet");
    payload_bytes_max_ = hello.payload_bytes_max();
  }

  // Notes the answer to `count` sequence numbers after `after`. Answers may overtake each other.
  void note_answered(std::uint64_t after, std::uint64_t count) {
    if (after != answered_through_) {
      early_[after] = count;
      return;
    }
    answered_through_ += count;
    while (const auto next = early_.extract(answered_through_)) answered_through_ += next.mapped();
  }

  void on_produced(std::uint64_t first, const v1::Produced& produced) {
    for (const v1::ProducedRun& run : produced.run()) {
      if (run.code() == v1::RETRY_LATER) {
        observer_.refused(first, run.count());
      } else {
        require_ok(run);
        observer_.confirmed(first, run.count());
      }
      note_answered(first, run.count());
      first += run.count();
    }
  }

  void on_tasks(const v1::Tasks& tasks, std::string_view payloads) {
    for (const v1::Delivery& delivery : tasks.delivery()) {
      const std::uint32_t count = std::max(delivery.count(), 1U);
      for (int n = 0; n < static_cast<int>(count); ++n) {
        const std::size_t length =
            n < delivery.lengths_size() ? delivery.lengths(n) : delivery.length();
        observer_.delivered(payloads.substr(0, length));
        payloads = payloads.substr(length);
      }
      v1::Operation& ack = *acks_.add_operation();
      ack.set_seq(sent_ + 1);
      ack.set_kind(v1::ACK);
      ack.set_task(delivery.task());
      ack.set_token(delivery.token());
      ack.set_wants_next(true);
      ack.set_count(delivery.count());
      sent_ += count;
    }
    died_ += static_cast<std::uint64_t>(tasks.died_size());
  }

  void on_done(const v1::OperationsDone& done) {
    for (const v1::OperationOutcome& outcome : done.outcome()) {
      require_ok(outcome);
      const std::uint32_t count = std::max(outcome.count(), 1U);
      note_answered(outcome.seq() - 1, count);
      observer_.acked(count);
    }
  }

  void after_read() override {
    // Only a DEMAND wins back the credit of a grant that died.
    if (died_ > died_made_up_) {
      start_consuming();
      if (answered_through_ == sent_) died_made_up_ = died_;
    }
    if (acks_.operation().empty()) return;
    acks_.set_answered_through(answered_through_);
    append_frame(output_, v1::OPERATIONS, ++request_, acks_);
    acks_.Clear();
  }

  v1::Produce produce_;
  v1::Operations acks_;
  std::size_t payload_bytes_max_ = 0;
  std::uint64_t sent_ = 0;  // tasks of a producer, acks of a consumer
  std::uint64_t answered_through_ = 0;
  std::map<std::uint64_t, std::uint64_t> early_;
  std::uint64_t died_ = 0;
  std::uint64_t died_made_up_ = 0;
};

}  // namespace

std::unique_ptr<Client> connect_baton(const ClientOptions& options, Observer& observer) {
  return std::make_unique<BatonClient>(options, observer);
}

}  // namespace baton::load

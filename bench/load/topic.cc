// A Baton topic without the library. Like it, a publisher has one request in flight, and a reader asks
// for the next page when one arrives. The topic must exist.
#include <cstring>
#include <memory>
#include <string>
#include <utility>

#include "proto/topics.pb.h"

#include "bench/load/checker.h"
#include "bench/load/frame_client.h"
#include "common/base/features.h"

namespace baton::load {
namespace {

class TopicClient final : public FrameClient {
 public:
  TopicClient(const ClientOptions& options, Observer& observer) : FrameClient(options, observer) {
    say_hello(kTopicFrames);
    asked_.set_topic(options_.queue);
    asked_.set_timeout_ms(60'000);
    if (!options_.consumes) {
      randomise(*asked_.mutable_publish()->mutable_publisher());
      return;
    }
    // A page without events tells that the topic has a leader.
    asked_.mutable_read()->mutable_start()->set_first(true);
    append_frame(output_, v1::TOPIC_REQUEST, ++request_, asked_);
    await_answer();
  }

  [[nodiscard]] bool may_publish() const override { return in_flight_ == 0; }

  void publish(std::span<const std::string_view> payloads) override {
    v1::TopicPublish& publish = *asked_.mutable_publish();
    publish.set_seq(sent_ + 1);
    publish.clear_event();
    for (const std::string_view payload : payloads) {
      v1::NewEvent& event = *publish.add_event();
      event.set_length(static_cast<std::uint32_t>(payload.size()));
      if (options_.entities > 0) event.set_entity(entity_of(payload));
    }
    append_frame(output_, v1::TOPIC_REQUEST, ++request_, asked_, payloads);
    in_flight_ = payloads.size();
  }

  void start_consuming() override {
    asked_.mutable_read()->set_limit(4096);
    asked_.mutable_read()->set_wait_ms(1000);
    append_frame(output_, v1::TOPIC_REQUEST, ++request_, asked_);
  }

 private:
  [[nodiscard]] std::string entity_of(std::string_view payload) const {
    Stamp stamp{};
    std::memcpy(&stamp, payload.data(), sizeof stamp);
    return "entity-" + std::to_string(stamp.number * options_.stride % options_.entities);
  }

  void on_frame(const Frame& frame) override {
    if (frame.type == v1::HELLO_OK) return;
    if (frame.type == v1::ERROR) unexpected_answer(parsed<v1::Error>(frame).ShortDebugString());
    if (frame.type != v1::TOPIC_ANSWER) unexpected_answer(v1::FrameType_Name(frame.type));
    const auto& answer = parsed<v1::TopicAnswer>(frame);
    options_.consumes ? on_page(answer, frame.payload) : on_published(answer);
  }

  void on_published(const v1::TopicAnswer& answer) {
    const std::uint64_t count = std::exchange(in_flight_, 0);
    const std::uint64_t first = std::exchange(sent_, sent_ + count);
    if (!answer.uncertain() &&
        (answer.code() == v1::RETRY_LATER || answer.code() == v1::UNAVAILABLE)) {
      observer_.refused(first, count);
      return;
    }
    require_ok(answer);
    for (const v1::PublishedRun& run : answer.published()) require_ok(run);
    observer_.confirmed(first, count);
  }

  void on_page(const v1::TopicAnswer& page, std::string_view payloads) {
    require_ok(page);
    *asked_.mutable_read()->mutable_cursor() = page.cursor();
    if (asked_.read().limit() == 0) return;
    start_consuming();
    flush();
    for (const v1::TopicEvent& event : page.event()) {
      if (event.offset() <= std::exchange(last_offset_, event.offset()))
        unexpected_answer("an event is out of order");
      observer_.delivered(payloads.substr(0, event.length()));
      observer_.acked(1);
      payloads = payloads.substr(event.length());
    }
  }

  v1::TopicRequest asked_;
  std::uint64_t sent_ = 0;  // without those in flight
  std::uint64_t in_flight_ = 0;
  std::uint64_t last_offset_ = 0;
};

}  // namespace

std::unique_ptr<Client> connect_topic(const ClientOptions& options, Observer& observer) {
  return std::make_unique<TopicClient>(options, observer);
}

std::unique_ptr<Client> connect_subscription(const ClientOptions& options, Observer& observer) {
  return options.consumes ? connect_baton(options, observer) : connect_topic(options, observer);
}

}  // namespace baton::load

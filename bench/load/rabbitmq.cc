// RabbitMQ: persistent messages with publisher confirms; a prefetch, and one ack for all of a read.
//
// AMQP does not answer an ack, so it counts once it is sent. Only the codec of librabbitmq is used,
// because its connection makes three system calls for every message.
#include <array>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#else
#include <amqp.h>
#endif

#include "bench/load/socket_client.h"

namespace baton::load {
namespace {

using namespace std::string_view_literals;

amqp_bytes_t amqp_text(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};
}

std::uint64_t big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char c : bytes) value = value << 8 | static_cast<unsigned char>(c);
  return value;
}

class RabbitClient final : public SocketClient {
 public:
  RabbitClient(const ClientOptions& options, Observer& observer) : SocketClient(options, observer) {
    put("AMQP\0\0\x09\x01"sv);
    await_answer();
    call(AMQP_CONNECTION_START_OK_METHOD,
         amqp_connection_start_ok_t{
             {}, amqp_text("PLAIN"), amqp_text("\0guest\0guest"sv), amqp_text("en_US")});
    const std::uint32_t frame_max = options_.system == "baton-amqp" ? 128 << 10 : kFrameMax;
    method(AMQP_CONNECTION_TUNE_OK_METHOD, amqp_connection_tune_ok_t{1, frame_max, 0});
    call(AMQP_CONNECTION_OPEN_METHOD, amqp_connection_open_t{amqp_text("/"), {}, 0});
    channel_ = 1;
    call(AMQP_CHANNEL_OPEN_METHOD, amqp_channel_open_t{});
    declare_queue();
    if (options_.consumes) {
      call(AMQP_BASIC_QOS_METHOD,
           amqp_basic_qos_t{0, static_cast<std::uint16_t>(options_.fetch), 0});
    } else {
      call(AMQP_CONFIRM_SELECT_METHOD, amqp_confirm_select_t{});
    }
  }

  void publish(std::span<const std::string_view> payloads) override {
    amqp_basic_publish_t request{};
    request.routing_key = amqp_text(options_.queue);
    for (const std::string_view payload : payloads) {
      method(AMQP_BASIC_PUBLISH_METHOD, request);
      begin_frame(AMQP_FRAME_HEADER, 15);
      number(AMQP_BASIC_CLASS, 2);
      number(0, 2);
      number(payload.size(), 8);
      number(AMQP_BASIC_DELIVERY_MODE_FLAG, 2);
      number(AMQP_DELIVERY_PERSISTENT, 1);
      put(kEnd);
      begin_frame(AMQP_FRAME_BODY, payload.size());
      put(payload, kEnd);
    }
  }

  void start_consuming() override {
    amqp_basic_consume_t request{};
    request.queue = amqp_text(options_.queue);
    request.consumer_tag = amqp_text("c");
    method(AMQP_BASIC_CONSUME_METHOD, request);
  }

 private:
  // Every payload fits into one frame. The server's frame_max must allow that.
  static constexpr std::uint32_t kFrameMax = 2 << 20;
  static constexpr std::size_t kHeaderBytes = 7;
  static constexpr std::string_view kEnd = "\xce";

  void declare_queue() {
    amqp_table_entry_t type{amqp_text("x-queue-type"), {AMQP_FIELD_KIND_UTF8, {}}};
    type.value.value.bytes = amqp_text(options_.system.ends_with("quorum") ? "quorum" : "classic");
    amqp_queue_declare_t request{};
    request.queue = amqp_text(options_.queue);
    request.durable = 1;
    request.arguments = {1, &type};
    call(AMQP_QUEUE_DECLARE_METHOD, request);
  }

  void number(std::uint64_t value, int bytes) {
    while (bytes-- > 0) output_ += static_cast<char>(value >> (8 * bytes));
  }

  void begin_frame(std::uint8_t type, std::size_t bytes) {
    number(type, 1);
    number(channel_, 2);
    number(bytes, 4);
  }

  template <typename Fields>
  void method(amqp_method_number_t id, Fields fields) {
    const int size = amqp_encode_method(id, &fields, {encoded_.size(), encoded_.data()});
    if (size < 0) throw std::invalid_argument(amqp_error_string2(size));
    const std::string_view bytes(encoded_.data(), static_cast<std::size_t>(size));
    begin_frame(AMQP_FRAME_METHOD, 4 + bytes.size());
    number(id, 4);
    put(bytes, kEnd);
  }

  template <typename Fields>
  void call(amqp_method_number_t id, Fields fields) {
    method(id, fields);
    await_answer();
  }

  bool take_message(std::string_view& input) override {
    if (input.size() < kHeaderBytes) return false;
    const std::size_t size = big_endian(input.substr(3, 4));
    if (input.size() <= kHeaderBytes + size) return false;
    const std::string_view body = input.substr(kHeaderBytes, size);
    if (input.front() == AMQP_FRAME_METHOD)
      on_method(big_endian(body.substr(0, 4)), body.substr(4));
    if (input.front() == AMQP_FRAME_BODY) {
      observer_.delivered(body);
      ++delivered_;
    }
    input.remove_prefix(kHeaderBytes + size + 1);
    return true;
  }

  void on_method(std::uint64_t id, std::string_view fields) {
    if (id == AMQP_CONNECTION_CLOSE_METHOD || id == AMQP_CHANNEL_CLOSE_METHOD)
      unexpected_answer(fields);
    answered_ = true;
    if (id != AMQP_BASIC_ACK_METHOD && id != AMQP_BASIC_NACK_METHOD) return;
    const std::uint64_t tag = big_endian(fields.substr(0, 8));
    const bool multiple = (fields.at(8) & 1) != 0;
    const std::uint64_t first = multiple ? 0 : tag - 1;
    if (id == AMQP_BASIC_ACK_METHOD) {
      observer_.confirmed(first, tag - first);
    } else {
      observer_.refused(first, tag - first);
    }
  }

  void after_read() override {
    if (acked_ == delivered_) return;
    method(AMQP_BASIC_ACK_METHOD, amqp_basic_ack_t{delivered_, 1});
    observer_.acked(delivered_ - std::exchange(acked_, delivered_));
  }

  std::array<char, 512> encoded_{};
  std::uint16_t channel_ = 0;
  std::uint64_t delivered_ = 0;  // also the last delivery tag
  std::uint64_t acked_ = 0;
};

}  // namespace

std::unique_ptr<Client> connect_rabbitmq(const ClientOptions& options, Observer& observer) {
  return std::make_unique<RabbitClient>(options, observer);
}

}  // namespace baton::load

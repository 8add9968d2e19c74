// The seeds of amqp_frames.
#include "tests/fuzz/corpus.h"
#include "tests/support/amqp_caller.h"

namespace baton::fuzz {

void amqp_frames_corpus() {
  using namespace amqp;
  using testing::amqp_methods;
  using testing::amqp_publish;
  const auto seed = [](const char* name, const std::string& bytes) {
    save("amqp_frames", name, "\x40" + bytes);
  };
  const auto text = Value::of_text;
  const Table headers{{{"CC", Value::of_array({text("q")})},
                       {"x-baton-key", text("k")},
                       {"x-death", Value::of_array({Value::of_table({{{"queue", text("q")}}})})}}};
  const Message message{"", "q", {.headers = headers, .priority = 3, .expiration = "50"}, "body"};
  const std::string three =
      amqp_publish(message) + amqp_publish({"", "q"}) + amqp_publish({"", "q"});

  std::string opening = testing::amqp_opening() + amqp_methods(ChannelFlow{true}, ChannelClose());
  write_frame(opening, amqp::FrameType::kHeartbeat, 0, [](Writer&) {});
  write_method(opening, 0, ConnectionClose());
  seed("opening", opening);
  seed("consume", amqp_methods(QueueDeclare{"q"}, ConfirmSelect()) + three +
                      amqp_methods(BasicGet{"q"}, BasicGet{"q"}, BasicAck{1}, BasicRecover{true},
                                   BasicQos{0, 1, true}, BasicConsume{"q", "c"}, BasicCancel{"c"},
                                   QueuePurge{"q"}, QueueDelete{"q"}, TxSelect()));
  const Table limits{{{"x-dead-letter-exchange", text("amq.fanout")},
                      {"x-message-ttl", Value::of_integer(100)},
                      {"x-expires", Value::of_integer(300)},
                      {"x-max-priority", Value::of_integer(20)},
                      {"x-delivery-limit", Value::of_integer(0)},
                      {"x-max-length", Value::of_integer(2)},
                      {"x-overflow", text("reject-publish-dlx")}}};
  seed("dead-letters",
       amqp_methods(QueueDeclare{.queue = "q", .arguments = limits}, QueueBind{"q", "amq.fanout"}) +
           three + amqp_methods(BasicGet{"q"}, BasicNack{1, true, false}));
  const Table alternate{{{"alternate-exchange", text("amq.headers")}}};
  const Table match{{{"x-match", text("any")}, {"a", text("b")}}};
  seed("exchanges",
       amqp_methods(
           ExchangeDeclare{
               .exchange = "x", .type = "topic", .auto_delete = true, .arguments = alternate},
           QueueDeclare{.auto_delete = true}, QueueBind{"", "x", "a.#.*"},
           QueueBind{"", "amq.headers", "", false, match}, ExchangeBind{"x", "x", "#"}) +
           amqp_publish({"x", "a.b"}) +
           amqp_methods(ExchangeUnbind{"x", "x", "#"}, QueueUnbind{"", "x", "a.#.*"},
                        ExchangeDelete{"x"}));
  seed("replies", amqp_methods(BasicConsume{
                      .queue = "amq.rabbitmq.reply-to", .no_ack = true, .exclusive = true}) +
                      amqp_publish({"", "nobody", {.reply_to = "amq.rabbitmq.reply-to"}}));
}

}  // namespace baton::fuzz

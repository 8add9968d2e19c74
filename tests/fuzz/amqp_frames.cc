// T13: sends arbitrary bytes to the AMQP door of a real manager and center. Every answer must be
// readable and no internal error, the connection must end, and the next client must be served.
//
//   input: bytes that arrive at once, less one u8 | the stream; unless that begins with "AMQP", it
//          follows a log-in and an open channel 1
#include <string>

#include "gateway/amqp/door.h"
#include "tests/fuzz/fuzz_input.h"
#include "tests/fuzz/small_cluster.h"
#include "tests/support/amqp_caller.h"

namespace baton::fuzz {
namespace {

using namespace std::chrono_literals;

// Returns how many messages the client has got.
int converse(SmallCluster& cluster, amqp::Door& door, std::string_view bytes, std::size_t at_once) {
  testing::AmqpCaller caller;
  door.accept(caller.stream());
  const bool is_amqp = bytes.starts_with(amqp::kProtocolHeader);
  for (std::size_t at = 0; at < bytes.size(); at += at_once) caller.send(bytes.substr(at, at_once));
  cluster.scheduler.run_for(600ms);
  caller.stop_sending();
  FUZZ_CHECK(cluster.scheduler.run_until([&] { return caller.closed(); }, 10min), "a method hangs");
  int got = 0;
  const bool is_readable = caller.listen(testing::AnyOf{
      [&](const amqp::BasicGetOk&) { ++got; },
      [](const amqp::ConnectionClose& close) {
        FUZZ_CHECK(close.reply_code != 541 && close.reply_code != 320, close.reply_text);
      }});
  FUZZ_CHECK(is_readable || !is_amqp, "an answer cannot be read");
  return got;
}

}  // namespace
}  // namespace baton::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace baton;
  fuzz::FuzzInput in(data, size);
  const std::size_t at_once = in.u8() + std::size_t{1};
  const std::string bytes(in.rest());
  fuzz::SmallCluster cluster(/*auth=*/false);
  amqp::Door door(cluster.loop, cluster.logger,
                  {cluster.own(), cluster.manager->gate(), cluster.manager->catalog()});
  fuzz::converse(cluster, door, bytes.starts_with("AMQP") ? bytes : testing::amqp_opening() + bytes,
                 at_once);
  amqp::Message message{.exchange = "amq.match"};
  message.table().set("of", amqp::Value::of_text("the next client"));
  const std::string next = testing::amqp_opening() +
                           testing::amqp_methods(amqp::QueueDeclare{.exclusive = true},
                                                 amqp::QueueBind{"", "amq.match"}) +
                           testing::amqp_publish(message) + testing::amqp_methods(amqp::BasicGet());
  FUZZ_CHECK(fuzz::converse(cluster, door, next, 100) == 1, "the next client is not served");
  return 0;
}

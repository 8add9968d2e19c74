// Ack, nack, release and save: what a consumer sends, and what it reports to the handler.
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

TEST_CASE("an ack carries its result and wants the next task, and its answer frees the slot") {
  ConsumerWorld world;
  world.start_attached();
  CHECK(total(world.manager().expect(v1::DEMAND)) == 1);
  deliver(world.greeted, 1, {{1, 71}});
  world.await_claims(1);

  world.claim(0).ack("the result", world.handler.keep());

  const Received operations = world.manager().expect(v1::OPERATIONS);
  const auto message = operations.as<v1::Operations>();
  REQUIRE(message.operation_size() == 1);
  CHECK(message.answered_through() == 0);
  CHECK(message.operation(0).seq() == 1);
  CHECK(message.operation(0).kind() == v1::ACK);
  CHECK(message.operation(0).task() == 1071);
  CHECK(message.operation(0).token() == 71);
  CHECK(message.operation(0).wants_next());
  CHECK(operations.payload == "the result");

  operations.answer(v1::OPERATIONS_DONE, done(operations));
  deliver(world.greeted, 1, {{2, 72}});
  world.await_claims(2);
  REQUIRE(world.handler.answers.size() == 1);
  CHECK(world.handler.answers[0].status.ok());
  // The ledger raised the credit itself: no statement is needed.
  CHECK_FALSE(world.manager().has(v1::DEMAND));

  world.claim(1).nack("no luck");
  const auto next = world.manager().expect(v1::OPERATIONS).as<v1::Operations>();
  CHECK(next.answered_through() == 1);
  CHECK(next.operation(0).seq() == 2);
  CHECK(next.operation(0).kind() == v1::NACK);
}

TEST_CASE("a nack can set a delay or make the task dead") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().nack("later", {.delay = Millis(90'000)}, {});
  v1::Operation nack = answer_operation(world.manager());
  CHECK(nack.kind() == v1::NACK);
  CHECK(nack.delay_ms() == 90'000);
  CHECK_FALSE(nack.dead());

  deliver(world.greeted, 1, {{2, 72}});
  world.await_claims(2);
  world.claim(1).nack("never", {.dead = true}, {});
  nack = answer_operation(world.manager());
  CHECK(nack.dead());
  CHECK_FALSE(nack.has_delay_ms());
}

TEST_CASE("a nack accepts a delay of zero and refuses a negative one") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().nack("soon", {.delay = Millis(-1)}, world.handler.keep());
  world.claim().nack("soon", {.delay = Millis(0)}, {});
  CHECK(answer_operation(world.manager()).has_delay_ms());
  REQUIRE(world.handler.answers.size() == 1);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kInvalidArgument);
}

TEST_CASE("an ack carries the content type and the policy for failed children") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().ack(
      "{}", {.content_type = "application/json", .on_failed_child = FailurePolicy::kIgnore}, {});
  std::string payload;
  const v1::Operation ack = answer_operation(world.manager(), v1::OK, &payload);
  CHECK(ack.content_type() == "application/json");
  CHECK(ack.on_failed_child() == v1::IGNORE);
  CHECK(payload == "{}");
}

TEST_CASE("progress and a checkpoint are saved while the claim stays") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().save({.percent = 40, .text = "page 4", .checkpoint = "four"}, world.handler.keep());
  std::string payload;
  const v1::Operation save = answer_operation(world.manager(), v1::OK, &payload);
  CHECK(save.kind() == v1::SAVE);
  CHECK(save.seq() == 1);
  CHECK(save.percent() == 40);
  CHECK(save.progress() == "page 4");
  CHECK(save.checkpoint());
  CHECK(payload == "four");
  CHECK_FALSE(save.wants_next());

  world.claim().save({.text = "page 5"});
  const v1::Operation second = answer_operation(world.manager());
  CHECK_FALSE(second.checkpoint());
  CHECK_FALSE(second.has_percent());
  world.claim().save({.checkpoint = ""});
  CHECK(answer_operation(world.manager()).checkpoint());  // an empty one removes the checkpoint
  world.claim().ack();
  CHECK(answer_operation(world.manager()).kind() == v1::ACK);
  CHECK(world.handler.answers.at(0).status.ok());
}

TEST_CASE("an invalid save is refused without being sent") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().save({.percent = 101}, world.handler.keep());
  world.claim().save({.text = std::string(201, 'x')}, world.handler.keep());
  world.claim().save({.text = "\xff"}, world.handler.keep());
  world.claim().save({.checkpoint = std::string(kResultBytesMax + 1, 'x')}, world.handler.keep());
  world.claim().save({}, world.handler.keep());
  world.await_answers(5);
  CHECK(world.handler.answers[4].status.code() == ErrorCode::kInvalidArgument);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kInvalidArgument);
  CHECK(world.handler.answers[1].status.code() == ErrorCode::kTooLarge);
  CHECK(world.handler.answers[2].status.code() == ErrorCode::kInvalidArgument);
  CHECK(world.handler.answers[3].status.code() == ErrorCode::kTooLarge);
  CHECK_FALSE(world.manager().has(v1::OPERATIONS));
}

TEST_CASE("a save with an oversized checkpoint sends only the progress and fails with too_large") {
  ConsumerWorld world;
  world.manager().set_payload_bytes_max(1000);
  world.start_with_task();
  world.claim().save({.percent = 50, .checkpoint = std::string(kFrameMetadataBytesMax + 1, 'x')},
                     world.handler.keep());
  const v1::Operation save = answer_operation(world.manager());
  CHECK(save.kind() == v1::SAVE);
  CHECK(save.percent() == 50);
  CHECK_FALSE(save.checkpoint());
  world.await_answers(1);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kTooLarge);
}

TEST_CASE("a suspend keeps its whole checkpoint, also when it is repeated") {
  ConsumerWorld world;
  world.manager().announce("workflows");
  world.manager().set_payload_bytes_max(1000);
  world.start_with_task();
  const std::string checkpoint(kFrameMetadataBytesMax + 1, 'x');
  world.claim().suspend({.signal = "go", .children = true}, world.handler.keep());
  world.claim().suspend({.signal = "go", .saved = {.checkpoint = checkpoint, .number = 3}},
                        world.handler.keep());
  for (const v1::ErrorCode code : {v1::UNAVAILABLE, v1::OK}) {
    const Received operations = world.manager().expect(v1::OPERATIONS);
    const v1::Operation suspend = operations.as<v1::Operations>().operation(0);
    CHECK(suspend.kind() == v1::SUSPEND);
    CHECK(suspend.signal() == "go");
    CHECK(suspend.save_number() == 3);
    CHECK(operations.payload == checkpoint);
    operations.answer(v1::OPERATIONS_DONE, done(operations, code));
  }
  world.await_answers(2);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kInvalidArgument);
  CHECK(world.handler.answers[1].status.ok());
}

TEST_CASE("an older manager cannot take a step for a plain save") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().save({.checkpoint = "one", .step = true}, world.handler.keep());
  const Received operations = world.manager().expect(v1::OPERATIONS);
  CHECK_FALSE(operations.as<v1::Operations>().operation(0).checkpoint());
  operations.answer(v1::OPERATIONS_DONE, done(operations, v1::INVALID_ARGUMENT));
  world.await_answers(1);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kUnsupportedVersion);
}

TEST_CASE("an operation with a temporary error is retried under the same number") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().ack("r", world.handler.keep());
  for (int i = 0; i < 3; ++i) {
    const Received operations = world.manager().expect(v1::OPERATIONS);
    CHECK(operations.as<v1::Operations>().operation(0).seq() == 1);
    CHECK(operations.payload == "r");
    if (i == 0) operations.answer(v1::OPERATIONS_DONE, done(operations, v1::UNAVAILABLE));
    if (i == 1) operations.refuse(v1::RETRY_LATER);
    if (i == 2) operations.answer(v1::OPERATIONS_DONE, done(operations));
  }
  world.await_answers(1);
  CHECK(world.handler.answers[0].status.ok());
}

TEST_CASE("a claim whose last copy is dropped is released as started") {
  ConsumerWorld world;
  world.start_with_task();
  world.handler.claims.clear();
  const auto message = world.manager().expect(v1::OPERATIONS).as<v1::Operations>();
  CHECK(message.operation(0).kind() == v1::RELEASE);
  CHECK(message.operation(0).started());
}

TEST_CASE("a claim is ended once, and a result over the limit leaves it open") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().ack(std::string(kResultBytesMax + 1, 'x'), world.handler.keep());
  world.await_answers(1);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kTooLarge);
  world.claim().nack("too much came out");
  world.claim().ack("", world.handler.keep());
  world.await_answers(2);
  CHECK(world.handler.answers[1].status.code() == ErrorCode::kConflict);
  const auto message = world.manager().expect(v1::OPERATIONS).as<v1::Operations>();
  REQUIRE(message.operation_size() == 1);
  CHECK(message.operation(0).kind() == v1::NACK);
}

TEST_CASE("an ack whose result does not fit into a frame becomes a nack and fails with too_large") {
  ConsumerWorld world;
  world.manager().set_payload_bytes_max(1000);
  world.start_with_task();
  world.claim().ack(std::string(100'000, 'x'), world.handler.keep());
  const Received operations = world.manager().expect(v1::OPERATIONS);
  CHECK(operations.as<v1::Operations>().operation(0).kind() == v1::NACK);
  operations.answer(v1::OPERATIONS_DONE, done(operations));
  world.await_answers(1);
  CHECK(world.handler.answers[0].status.code() == ErrorCode::kTooLarge);
}

}  // namespace
}  // namespace baton::client

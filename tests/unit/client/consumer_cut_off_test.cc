// Tests a consumer that gets no answers for longer than its lease.
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

// The handler holds token 71 with a lease of 3 s, so its first local deadline is after 1 s.
struct CutOffWorld : ConsumerWorld {
  explicit CutOffWorld(std::optional<CutOff> cut_off) {
    ConsumerOptions options = options_for(1, 3s);
    options.cut_off = cut_off;
    start_with_task(options);
  }

  // Simulates a manager that cannot reach the center for longer than the lease.
  void cut_off() { answer_heartbeats(10s, v1::UNAVAILABLE); }
  void answer_heartbeats(Duration length, v1::ErrorCode code = v1::OK) {
    const MonoTime end = now() + length;
    while (now() < end) {
      while (manager().has(v1::HEARTBEAT)) {
        v1::HeartbeatDone done;
        done.set_code(code);
        manager().expect(v1::HEARTBEAT).answer(v1::HEARTBEAT_DONE, done);
      }
      run_for(100ms);
    }
  }
};

const std::vector<Token> kOurs{Token(71)};

v1::Answer queue_says(v1::CutOff cut_off) {
  v1::Answer answer;
  answer.mutable_queue()->mutable_settings()->set_cut_off(cut_off);
  return answer;
}

TEST_CASE("a handler that finishes when it is cut off keeps its claim, and ends it later") {
  CutOffWorld world(CutOff::kFinish);
  world.cut_off();
  CHECK(world.handler.uncertain == kOurs);
  CHECK(world.handler.superseded.empty());
  CHECK_FALSE(world.claim().superseded());

  world.claim().ack("late", world.handler.keep());
  const Received operations = world.manager().expect(v1::OPERATIONS);
  CHECK(operations.payload == "late");
  operations.answer(v1::OPERATIONS_DONE, done(operations));
  world.await_answers(1);
  CHECK(world.handler.answers[0].status.ok());
  CHECK_FALSE(world.manager().has(v1::QUERY));  // the queue's setting is not needed
}

TEST_CASE("an uncertain claim is lost when the cluster reports it lost") {
  CutOffWorld world(CutOff::kFinish);
  world.cut_off();
  v1::HeartbeatDone lost;
  lost.add_lost(71);
  world.manager().expect(v1::HEARTBEAT).answer(v1::HEARTBEAT_DONE, lost);
  world.run_until([&] { return world.handler.superseded == kOurs; });
}

TEST_CASE("a renewed claim becomes uncertain again in the next outage") {
  CutOffWorld world(CutOff::kFinish);
  world.cut_off();
  world.manager().expect(v1::HEARTBEAT).answer(v1::HEARTBEAT_DONE, v1::HeartbeatDone());
  world.cut_off();
  CHECK(world.handler.uncertain == std::vector<Token>{Token(71), Token(71)});
  CHECK(world.handler.superseded.empty());
}

TEST_CASE("without a cut_off option a consumer follows the queue's latest setting") {
  CutOffWorld world(std::nullopt);
  const Received question = world.manager().expect(v1::QUERY);
  CHECK(question.as<v1::Query>().queue_show().queue() == "mail");
  question.answer(v1::ANSWER, queue_says(v1::CUT_OFF_STOP));
  world.answer_heartbeats(9s);
  CHECK_FALSE(world.manager().has(v1::QUERY));  // the query is not repeated with every heartbeat
  world.answer_heartbeats(2s);
  SECTION("finish") {
    world.manager().expect(v1::QUERY).answer(v1::ANSWER, queue_says(v1::CUT_OFF_FINISH));
    world.cut_off();
    CHECK(world.handler.uncertain == kOurs);
    CHECK(world.handler.superseded.empty());
  }
  SECTION("stop") {
    world.cut_off();
    CHECK(world.handler.uncertain.empty());
    CHECK(world.handler.superseded == kOurs);
  }
}

TEST_CASE("a query for the queue's setting is resent right after a reconnect") {
  CutOffWorld world(std::nullopt);
  world.manager().expect(v1::QUERY);
  world.manager().drop_connections();
  attach(world.manager(), {71});
  world.answer_heartbeats(2s);
  CHECK(world.manager().count(v1::QUERY) == 1);
}

TEST_CASE("the consumer's option kStop overrides the queue's setting") {
  CutOffWorld world(CutOff::kStop);
  world.cut_off();
  CHECK(world.handler.superseded == kOurs);
  CHECK_FALSE(world.manager().has(v1::QUERY));
}

TEST_CASE("a buffered task with an uncertain claim is released, not started") {
  CutOffWorld world(CutOff::kFinish);
  deliver(world.greeted, 1, {{2, 72}}, 3s);
  world.cut_off();
  CHECK(world.handler.uncertain == kOurs);
  const auto release = world.manager().expect(v1::OPERATIONS).as<v1::Operations>().operation(0);
  CHECK(release.kind() == v1::RELEASE);
  CHECK(release.token() == 72);
  CHECK_FALSE(release.started());
}

}  // namespace
}  // namespace baton::client

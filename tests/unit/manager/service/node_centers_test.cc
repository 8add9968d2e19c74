// Tests of a manager among several centers.
#include "tests/unit/manager/service/node_world.h"

namespace baton::manager {
namespace {

// The manager is given the first center's address, and is registered there.
class CentersWorld : public NodeWorld {
 public:
  CentersWorld() {
    center.centers = second.centers = {"center:10000", "second:10000", "third:10000"};
    second.index = 1000;  // It has all entries of the first.
    second.on_query = [](const v1::Query&) { return v1::ChannelAnswer(); };
    center.start();
    start_registered();
  }

  static void ask_for_status(ScriptedConnection& person) {
    v1::Query query;
    query.mutable_center_status();
    person.say(v1::QUERY, 5, query);
  }

  FakeCenter second{scheduler, network, logger, "second"};
};

TEST_CASE_METHOD(CentersWorld, "a manager keeps the other centers over a power cut") {
  run_for(std::chrono::seconds(1));
  cut_power();
  center.stop();
  second.start();
  REQUIRE(start().ok());
  until([&] { return !second.beats.empty(); });
  CHECK(failure.ok());
}

TEST_CASE_METHOD(CentersWorld, "a manager keeps a sole survivor that it was not given") {
  second.centers.clear();
  center.stop();
  second.start();
  until([&] { return !second.beats.empty(); });
  run_for(std::chrono::seconds(3));

  second.stop();
  center.refusal = Status(ErrorCode::kDataLoss, "this center is of an earlier generation");
  center.start();
  run_for(std::chrono::seconds(5));
  CHECK(failure.ok());
  second.beats.clear();
  second.start();
  until([&] { return !second.beats.empty(); });
}

TEST_CASE_METHOD(CentersWorld,
                 "a consumer's last word during an election reaches the next leader") {
  const auto consumer = client();
  consume(*consumer);
  v1::Attach last;
  *last.mutable_session() = center.last(v1::Command::kAttach).attach().session();
  last.set_conn_epoch(2);
  last.set_leaving(true);
  center.stop();
  run_for(std::chrono::milliseconds(50));
  consumer->say(v1::ATTACH, 9, last);
  run_for(std::chrono::milliseconds(50));
  consumer->hang_up();
  run_for(std::chrono::milliseconds(50));

  second.start();
  until([&] {
    return second.count(
               [](const v1::Command& command) { return command.attach().conn_epoch() == 2; }) > 0;
  });
}

TEST_CASE_METHOD(CentersWorld, "a center that is silent does not delay the way to the leader") {
  center.stop();
  network.partition("m1", "center");
  network.partition("m1", "third");
  run_for(std::chrono::seconds(20));
  second.start();
  until([&] { return !second.beats.empty(); }, std::chrono::milliseconds(500));
}

TEST_CASE_METHOD(CentersWorld, "a query waits for the next leader") {
  const auto person = client();
  center.stop();
  run_for(std::chrono::milliseconds(50));
  ask_for_status(*person);
  run_for(std::chrono::seconds(1));
  CHECK_FALSE(person->has(v1::ANSWER));
  second.start();
  CHECK(person->await_message<v1::Answer>(v1::ANSWER, 5).code() == v1::OK);
}

TEST_CASE_METHOD(CentersWorld, "a query is unavailable if no leader comes") {
  const auto person = client();
  center.stop();
  run_for(std::chrono::seconds(1));
  ask_for_status(*person);
  CHECK(person->await_message<v1::Answer>(v1::ANSWER, 5).code() == v1::UNAVAILABLE);
  CHECK(failure.ok());
}

TEST_CASE_METHOD(CentersWorld, "a center that refuses a manager cannot make it exit") {
  center.refusal = Status(ErrorCode::kDataLoss, "this center is behind the manager");
  center.drop_connections();
  run_for(std::chrono::seconds(20));
  CHECK(failure.ok());
  second.start();
  until([&] { return !second.beats.empty(); });
}

TEST_CASE_METHOD(CentersWorld, "a manager that all centers refuse exits") {
  FakeCenter third(scheduler, network, logger, "third");
  center.refusal = second.refusal = third.refusal = Status(ErrorCode::kConflict, "another cluster");
  second.start();
  third.start();
  center.drop_connections();
  until([&] { return !failure.ok(); });
  CHECK(failure.code() == ErrorCode::kConflict);
}

}  // namespace
}  // namespace baton::manager

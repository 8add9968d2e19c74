// How the leading center hands out the notices of dead tasks.
#include "center/service/queries/death_notices.h"

#include "center/storage/command_codec.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace death_notices_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::testing;

struct NoticeWorld : CenterWorld {
  NoticeWorld() {
    REQUIRE(start_center().ok());
    manager = &join_manager("m1");
    manager->send({created(*manager, Offset(1), 2, "q")});
    first = TaskId(manager->shard, Offset(1));
    second = TaskId(manager->shard, Offset(2));
    act(TaskAction::kKill, {first, second});
  }

  void act(TaskAction action, const std::vector<TaskId>& tasks) {
    v1::Command command;
    encode_command(ActOn{action, tasks, ""}, &command);
    manager->send({command});
  }

  TaskId take(TaskId done = {}, TaskId keep = {}) {
    v1::Query query;
    query.mutable_death_notice_take()->add_queue("other");
    query.mutable_death_notice_take()->add_queue("q");
    query.mutable_death_notice_take()->set_lease_ms(3000);
    query.mutable_death_notice_take()->set_done(done.value());
    query.mutable_death_notice_take()->set_keep(keep.value());
    const v1::ChannelAnswer answer = manager->ask_client(query);
    REQUIRE(answer.code() == v1::OK);
    return TaskId(answer.answer().task().task());
  }

  TestManager* manager = nullptr;
  TaskId first;
  TaskId second;
};

TEST_CASE_METHOD(NoticeWorld,
                 "a notice is with one worker until it is confirmed or its lease ends") {
  CHECK(take() == first);
  CHECK(take() == second);
  CHECK_FALSE(take(first));
  run(3s);
  CHECK(take(first) == second);
  CHECK_FALSE(take());
}

TEST_CASE_METHOD(NoticeWorld, "after a crash, only a notice that was not confirmed comes again") {
  CHECK(take() == first);
  CHECK(take(first) == second);
  kill_center(sim::Death::kMachine);
  REQUIRE(start_center().ok());
  reconnect(*manager);
  CHECK(take() == second);
  CHECK_FALSE(take());
}

TEST_CASE_METHOD(NoticeWorld, "a notice that no worker confirms is dropped after ten leases") {
  for (int offer = 0; offer < DeathNotices::kOffersMax; ++offer) {
    CHECK(take(second) == first);
    run(3s);
  }
  CHECK_FALSE(take());
  run(3s);
  CHECK_FALSE(center->state().ledger.has_death_notice(first));
  CHECK(logger.contains("so it is dropped"));
}

TEST_CASE_METHOD(NoticeWorld, "a notice that is kept stays with its worker") {
  CHECK(take(second) == first);
  for (int i = 0; i < 3; ++i) {
    run(2s);
    CHECK_FALSE(take({}, first));
  }
  run(3s);
  CHECK(take() == first);
}

TEST_CASE_METHOD(NoticeWorld,
                 "the second death of a task does not wait for the lease of its first") {
  CHECK(take(second) == first);
  act(TaskAction::kRedrive, {first});
  act(TaskAction::kKill, {first});
  CHECK(take() == first);
}

TEST_CASE_METHOD(NoticeWorld, "the queues of a worker take turns") {
  manager->send({created(*manager, Offset(3), 2, "other")});
  const TaskId other(manager->shard, Offset(3));
  act(TaskAction::kKill, {other, TaskId(manager->shard, Offset(4))});
  CHECK(take() == other);
  CHECK(take() == first);
}

TEST_CASE_METHOD(NoticeWorld, "asking for notices writes no entry while there are none") {
  take(first);
  take(second);
  const Lsn before = center->state().ledger.index();
  CHECK_FALSE(take(second));
  CHECK(center->state().ledger.index() == before);
}

}  // namespace death_notices_test

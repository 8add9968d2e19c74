// Tests the lists of tasks across queues and of consumers, as a manager requests them.
#include "center/storage/command_codec.h"
#include "common/base/limits.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace lists_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::testing;

TEST_CASE("only a list of the newest tasks may name no queue") {
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");
  manager.send({created(manager, Offset(1), 2, "a"), created(manager, Offset(3), 1, "b")});
  v1::Query query;
  v1::TaskList& list = *query.mutable_task_list();
  CHECK(manager.ask_client(query).code() == v1::INVALID_ARGUMENT);

  list.set_newest_first(true);
  list.set_limit(2);
  list.add_states(v1::READY);
  const v1::TaskPage first = manager.ask_client(query).answer().tasks();
  REQUIRE(first.task_size() == 2);
  CHECK(first.task(0).queue() == "b");
  list.set_cursor(first.next());
  CHECK(manager.ask_client(query).answer().tasks().task_size() == 1);
  list.add_states(static_cast<v1::TaskState>(258));
  CHECK(manager.ask_client(query).code() == v1::INVALID_ARGUMENT);

  query.mutable_queue_show()->set_queue("a");
  world.run(5s);
  CHECK(manager.ask_client(query).answer().queue().info().oldest_ready_ms() >= 4000);
}

TEST_CASE("a page of tasks with long texts fits the frames of every manager") {
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");
  const std::string text(kTaskTextBytesMax, 't');
  v1::Command report = created(manager, Offset(1), 1000, text);
  v1::TaskOptions& options = *report.mutable_created()->mutable_run(0)->mutable_options();
  options.set_type(text);
  options.set_name(text);
  ActOn act{TaskAction::kCancel, {}, std::string(kReasonBytesMax, 'r')};
  for (std::uint64_t at = 1; at <= 1000; ++at) act.tasks.emplace_back(manager.shard, Offset(at));
  v1::Command cancel;
  encode_command(act, &cancel);
  manager.send({report, cancel});

  v1::Query query;
  v1::TaskList& list = *query.mutable_task_list();
  list.set_queue(text);
  list.set_newest_first(GENERATE(false, true));
  int listed = 0;
  do {
    const v1::Answer answer = manager.ask_client(query).answer();
    CHECK(answer.ByteSizeLong() <= frame_bytes_max_of(0));
    listed += answer.tasks().task_size();
    list.set_cursor(answer.tasks().next());
  } while (!list.cursor().empty());
  CHECK(listed == 1000);
}

TEST_CASE("a disconnected consumer leaves the list of an idle center, too") {
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");
  manager.send({attach(kSession, 1), demand(kSession, 1, 1, "q", 1)});
  v1::Query query;
  query.mutable_consumer_list();
  const v1::ConsumerPage there = manager.ask_client(query).answer().consumers();
  REQUIRE(there.consumer_size() == 1);
  CHECK(there.consumer(0).connected());
  CHECK(there.consumer(0).manager() == "m1");

  v1::Command closed;
  encode_command(SessionClosed{kSession, ConnEpoch(1)}, &closed);
  manager.send({closed});
  CHECK(manager.ask_client(query).answer().consumers().consumer_size() == 1);
  world.run(65s);
  CHECK(manager.ask_client(query).answer().consumers().consumer_size() == 0);
}

}  // namespace lists_test

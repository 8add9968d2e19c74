// Ledger::list_chosen(): lists those of some given tasks that match a filter.
#include <string_view>
#include <vector>

#include "tests/unit/center/flow_world.h"

namespace baton::center::test::chosen_test {
namespace {

using enum TaskState;
using Ids = std::vector<TaskId>;

struct World : FlowWorld {
  TaskId finish(std::uint32_t result_bytes) {
    const Grant grant = run();
    ack(grant, result_bytes);
    return grant.task;
  }
  Ids list(std::string_view queue, TaskState state, TaskFilter filter = {},
           const Ledger::Sees& sees = {}) {
    filter.tasks = asked;
    const TaskPage page = ledger().list_chosen(queue, state, filter, sees);
    CHECK(page.next.empty());
    Ids found;
    for (const TaskView& task : page.tasks) found.push_back(task.task);
    return found;
  }

  TaskId done = finish(4);
  TaskId forgotten = finish(0);
  Grant parent = run();
  TaskId child = await_child(parent, {}, "other");
  TaskId ready = add(m, {.type = "send"});
  TaskId elsewhere = add(manager(2), {}, "other");
  Ids asked{ready, elsewhere, forgotten, done, child, parent.task};
};

TEST_CASE_METHOD(World, "chosen tasks are listed in their order, without the forgotten ones") {
  CHECK(list("", kNone) == Ids{ready, elsewhere, done, child, parent.task});
  asked = {forgotten, parent.task, forgotten};
  CHECK(list("", kNone) == Ids{parent.task});
}

TEST_CASE_METHOD(World, "chosen tasks must be of the queue and the state, and match the filter") {
  CHECK(list("q", kNone) == Ids{ready, done, parent.task});
  CHECK(list("other", kReady) == Ids{elsewhere, child});
  CHECK(list("unknown", kNone).empty());
  CHECK(list("", kDone) == Ids{done});
  TaskFilter filter;
  filter.states = {kDone, kClaimed};
  CHECK(list("", kNone, filter) == Ids{done, parent.task});
  filter = {};
  filter.type = "send";
  CHECK(list("", kNone, filter) == Ids{ready});
  filter = {};
  filter.parent = parent.task;
  CHECK(list("", kNone, filter) == Ids{child});
  CHECK(list("q", kNone, filter).empty());
}

TEST_CASE_METHOD(World, "chosen tasks of a queue that the user may not see are left out") {
  const Ledger::Sees sees = [](std::string_view queue) { return queue == "q"; };
  CHECK(list("", kNone, {}, sees) == Ids{ready, done, parent.task});
  CHECK(list("other", kNone, {}, sees).empty());
  TaskFilter filter;
  filter.parent = parent.task;
  CHECK(list("", kNone, filter, sees).empty());
}

TEST_CASE_METHOD(World, "chosen ids that name no task are left out") {
  asked = {TaskId(),
           TaskId(UINT64_MAX),
           TaskId(m.shard.value()),
           TaskId(m.shard, Offset(0)),
           TaskId(m.shard, created_hi_of(m.shard)),
           TaskId(ShardId(9), Offset(1)),
           ready};
  CHECK(list("", kNone) == Ids{ready});
}

TEST_CASE_METHOD(World, "chosen tasks are found however far apart they are") {
  for (int i = 0; i < 40; ++i) REQUIRE(create(m, 4000, "bulk").status.ok());
  const TaskId last = add(m);
  const TaskId bulk(last.value() - 80'000);
  asked = {last, ready, bulk, last, done};
  CHECK(list("q", kNone) == Ids{last, ready, last, done});
  CHECK(list("", kReady) == Ids{last, ready, bulk, last});
}

}  // namespace
}  // namespace baton::center::test::chosen_test

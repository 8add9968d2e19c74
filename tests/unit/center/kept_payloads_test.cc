// The setting keep_payload_bytes: which finished tasks keep their payloads, and which queues have it.
#include <algorithm>
#include <string>

#include "tests/unit/center/flow_world.h"

namespace baton::center::test::kept_payloads_test {
namespace {

using namespace std::chrono_literals;

struct World : FlowWorld {
  using FlowWorld::FlowWorld;

  TaskId finish(std::uint32_t payload_bytes, std::uint32_t result_bytes = 4) {
    const TaskId task = add(m, {.type = "send"}, "q", 7, payload_bytes);
    ack(claim(task), result_bytes);
    return task;
  }
  // Also checks that garbage collection agrees.
  bool has_payload(TaskId task) {
    const bool is_live = !ledger().live(m.shard, task.offset(), task.offset().next()).runs.empty();
    CHECK(view(task).payload_kept == is_live);
    return is_live;
  }
  QueueDetailView queue(const std::string& name = "q") { return ledger().find_queue(name).value(); }
  std::uint64_t limit_after(const QueueChange& change) {
    REQUIRE(set(change).ok());
    return queue().settings.keep_payload_bytes;
  }
};

TEST_CASE_METHOD(World, "in a new cluster, a task with a result keeps a payload of up to 4 KiB") {
  const TaskId small = finish(4096);
  const TaskId large = finish(4097);
  const TaskId without_result = finish(10, 0);
  restart();
  CHECK(has_payload(small));
  CHECK(is_kept(large));
  CHECK_FALSE(has_payload(large));
  CHECK_FALSE(is_kept(without_result));
  CHECK_FALSE(has_payload(without_result));
  CHECK(queue().finished_kept_bytes == 4096 + 2 * 4);
}

TEST_CASE_METHOD(World, "a kept payload is freed with its row, whatever the setting has become") {
  const TaskId task = finish(100);
  CHECK(limit_after({.keep_age = 2s, .keep_payload_bytes = 0}) == 0);
  CHECK(has_payload(task));
  CHECK_FALSE(has_payload(finish(0)));
  pass(2s);
  CHECK(std::ranges::any_of(effects().freed, [&](const Freed& freed) {
    return freed.payloads == 1 && freed.at == task.offset().value() && freed.bytes == 100;
  }));
  CHECK_FALSE(has_payload(task));
  CHECK(queue().finished_kept_bytes == 0);
}

TEST_CASE_METHOD(World, "payloads count towards keep_bytes, and one that cannot fit is dropped") {
  REQUIRE(set({.keep_bytes = 100}).ok());
  const TaskId first = finish(50);
  const TaskId too_large = finish(97);
  CHECK(has_payload(first));
  CHECK(is_kept(too_large));
  CHECK_FALSE(has_payload(too_large));
  CHECK(has_payload(finish(50)));
  CHECK_FALSE(is_kept(first));
}

TEST_CASE_METHOD(World, "a purged child loses its payload, although its parent keeps its row") {
  const TaskId child = await_child(run(), {}, "children");
  send({}, Purge{"children"});
  CHECK(is_kept(child));
  CHECK_FALSE(has_payload(child));
}

TEST_CASE("an upgraded cluster keeps payloads only where it is told to") {
  World world(Rules::k7);
  world.finish(10);
  world.upgrade();
  CHECK_FALSE(world.has_payload(world.finish(10)));
  world.restart();
  world.add(world.m, {}, "later");
  CHECK(world.queue("later").settings.keep_payload_bytes == 0);
  CHECK(world.limit_after({.keep_payload_bytes = 10}) == 10);
  CHECK(world.has_payload(world.finish(10)));
}

TEST_CASE_METHOD(World, "setting keep turns the setting off, unless the change names both") {
  CHECK(limit_after({.keep_age = 1h, .keep_count = 5}) == 4096);
  CHECK(limit_after({.keep = KeepFinished::kResults}) == 0);
  CHECK_FALSE(has_payload(finish(10)));
  CHECK(limit_after({.keep = KeepFinished::kResults, .keep_payload_bytes = 64}) == 64);
  CHECK(limit_after({.keep = KeepFinished::kAll}) == 0);
  CHECK(has_payload(finish(5000)));
}

TEST_CASE_METHOD(World, "an older program that writes back all settings has not set keep") {
  finish(10);
  QueueChange all = change_to(queue().settings);
  all.keep_payload_bytes.reset();
  all.max_attempts = 9;
  CHECK(limit_after(all) == 4096);
  all.keep = KeepFinished::kNone;
  CHECK(limit_after(all) == 0);
}

}  // namespace
}  // namespace baton::center::test::kept_payloads_test

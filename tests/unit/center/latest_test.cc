// The option `latest`: a new task replaces its key's task that was never claimed.
#include "tests/unit/center/flow_world.h"

namespace baton::center::test::latest_test {
namespace {

using namespace std::chrono_literals;
using enum TaskState;

TaskOptions latest(TaskOptions options = {}) {
  options.order_key = "k";
  options.latest = true;
  return options;
}

TEST_CASE_METHOD(FlowWorld, "only the latest task runs, and the replaced ones lead to it") {
  REQUIRE(set({.keep = KeepFinished::kNone}).ok());
  const TaskId first = add(m, latest());
  const TaskId second = add(m, latest());
  restart();
  const TaskId last = add(m, latest());
  CHECK(state(first) == kCancelled);
  CHECK(view(first).replaced_by == last);
  CHECK(why(second) == "task " + to_string(last) + " has replaced it");
  CHECK(state(last) == kReady);
}

TEST_CASE_METHOD(FlowWorld,
                 "a task of another key or queue, or without the option, is not replaced") {
  const std::vector others{add(m, {.order_key = "other", .latest = true}),
                           add(m, latest(), "other"), add(m, {.order_key = "k"})};
  add(m, latest());
  for (const TaskId other : others) CHECK(state(other) == kReady);
}

TEST_CASE_METHOD(FlowWorld,
                 "the latest task runs after one that has begun, even if that waits again") {
  Grant begun = run(latest());
  const int way = GENERATE(0, 1, 2);
  if (way == 1) nack(begun);
  if (way == 2) suspend(begun, {.delay = 0s});
  const TaskId between = add(m, latest());
  const TaskId last = add(m, latest());
  CHECK(state(between) == kCancelled);
  CHECK(state(last) == kBlocked);
  if (way != 0) begun = claim(begun.task);
  ack(begun);
  CHECK(state(last) == kReady);
}

TEST_CASE_METHOD(FlowWorld, "a produce that is repeated with its number replaces nothing") {
  CreatedRun sent;
  sent.count = 1;
  sent.queue = "q";
  sent.producer = producer_of(1);
  sent.seq = ProducerSeq(1);
  sent.waits = sent.only_waits = true;
  sent.content_hash = {7};
  sent.options = latest();
  const TaskId first = create(m, {sent}).winners.at(0).task;
  const TaskId last = add(m, latest());
  CHECK(create(manager(2), {sent}).winners.at(0).task == first);
  CHECK(state(last) == kReady);
}

TEST_CASE_METHOD(FlowWorld,
                 "a produce that is repeated with its idempotency key replaces nothing") {
  REQUIRE(set({.keep_count = GENERATE(0U, 10U), .failed_keys = FailedKeys::kFree}).ok());
  const TaskId first = add(m, latest({.key = "once"}));
  const TaskId last = add(m, latest());
  add(m, latest({.key = "once"}));
  CHECK(last_winner().task == first);
  CHECK(state(last) == kReady);
}

TEST_CASE_METHOD(FlowWorld, "the option latest is refused with a parent, and in an ordered queue") {
  const Grant parent = run();
  CHECK_FALSE(
      validate_task_options(latest({.parent = parent.task, .parent_token = parent.token})).ok());
  REQUIRE(set({.ordered = true}).ok());
  CHECK_FALSE(add(m, latest()));
  CHECK(last_winner().code == ErrorCode::kInvalidArgument);
}

TEST_CASE_METHOD(FlowWorld,
                 "a delay debounces, and max_delay counts from the first replaced task") {
  const TaskOptions options = latest({.delay = 5s, .max_delay = 10s});
  for (const Millis left : {5s, 5s, 4s, 1s}) {
    CHECK(view(add(m, options)).ready_in == left);
    pass(3s);
    restart();
  }
  add(m);  // An overdue replacement goes before such a backlog.
  ack(run(options));
  CHECK(view(add(m, options)).ready_in == 5s);
}

TEST_CASE_METHOD(FlowWorld, "a task that runs after a replaced one waits for the replacement") {
  const TaskId first = add(m, latest());
  const TaskId early = add(m, {.after = {first}}, "other");
  add(m, latest());
  const TaskId last = add(m, latest());
  const TaskId late = add(m, {.after = {first}}, "other");
  CHECK(state(early) == kBlocked);
  CHECK(state(late) == kBlocked);

  ack(claim(last));
  CHECK(state(early) == kReady);
  CHECK(state(late) == kReady);
}

}  // namespace
}  // namespace baton::center::test::latest_test

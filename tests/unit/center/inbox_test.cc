// Messages and requests to cancel: whom they wake, when they leave, and their limits.
#include "tests/unit/center/flow_world.h"

namespace baton::center::test::inbox_test {
namespace {

using namespace std::chrono_literals;
using enum TaskState;

struct InboxWorld : FlowWorld {
  // Returns the names and values of the unread messages.
  std::string unread(TaskId task) {
    std::string all;
    for (const Arrival& one : workflow(task).messages) all += one.name + "=" + one.value + " ";
    return all;
  }
  TaskState end(OperationKind kind, const Grant& grant, const WorkflowOptions& options) {
    REQUIRE(try_to(kind, grant, {.workflow = options}, 0) == ErrorCode::kOk);
    return state(grant.task);
  }
};

TEST_CASE_METHOD(InboxWorld, "messages queue up, and leave with the save that receives them") {
  const Grant grant = run();
  for (const char* id : {"1", "2", "2", "3"})
    CHECK(message(grant.task, {"item", id, id}) == ErrorCode::kOk);
  save(grant, {.save_number = 2, .workflow = WorkflowOptions{.keep = 0, .received = {2}}});
  save(grant, {.save_number = 1, .workflow = WorkflowOptions{.keep = 0, .received = {1}}});
  restart();
  CHECK(unread(grant.task) == "item=1 item=3 ");
  CHECK(workflow(grant.task).news == 3);
}

TEST_CASE_METHOD(InboxWorld, "a message's id is known for 15 minutes, also after its task's end") {
  const Grant grant = run();
  REQUIRE(set({.keep = KeepFinished::kNone}).ok());
  message(grant.task, {"item", "1", "a"});
  ack(grant);
  pass(15min - 1s);
  restart();
  CHECK(message(grant.task, {"item", "1", "a"}) == ErrorCode::kOk);
  CHECK(message(grant.task, {"item", "1", "b"}) == ErrorCode::kConflict);
  pass(1s);
  CHECK(message(grant.task, {"item", "1", "a"}) == ErrorCode::kConflict);
}

TEST_CASE_METHOD(InboxWorld, "an outage of the center does not count towards those 15 minutes") {
  lead(1, 1s, wall());
  const TaskId task = add(m);
  message(task, {"item", "1", "a"});
  lead(1, 1h, wall());
  CHECK(message(task, {"item", "1", "a"}) == ErrorCode::kOk);
  CHECK(unread(task) == "item=1 ");
}

TEST_CASE_METHOD(InboxWorld, "an inbox holds 256 messages and 256 KiB") {
  const auto [room, bytes] = GENERATE(table<int, std::size_t>({{256, 1}, {64, 4095}}));
  const Grant grant = run();
  const auto send = [&](int id) {
    return message(grant.task, {"m", std::string(bytes, '1'), std::to_string(id)});
  };
  for (int id = 0; id < room; ++id) REQUIRE(send(id) == ErrorCode::kOk);
  CHECK(send(room) == ErrorCode::kRetryLater);
  CHECK(send(0) == ErrorCode::kOk);
  save(grant, {.workflow = WorkflowOptions{.keep = 0, .received = {1}}});
  CHECK(send(room) == ErrorCode::kOk);
}

TEST_CASE_METHOD(InboxWorld, "a full inbox takes the first message of other names, up to a limit") {
  const auto [room, bytes] = GENERATE(table<int, std::size_t>({{256, 1}, {64, 4090}}));
  const TaskId task = add(m);
  int id = 0;
  const auto send = [&](const std::string& name) {
    return message(task, {name, std::string(bytes, '1'), std::to_string(++id)});
  };
  for (int i = 0; i < room; ++i) REQUIRE(send("flood") == ErrorCode::kOk);
  CHECK(send("flood") == ErrorCode::kRetryLater);
  for (int i = 0; i < room; ++i) REQUIRE(send(std::to_string(i)) == ErrorCode::kOk);
  CHECK(send("0") == ErrorCode::kRetryLater);
  CHECK(send("other") == ErrorCode::kRetryLater);
}

TEST_CASE_METHOD(InboxWorld, "a dead task keeps its messages, and a finished one their names") {
  const TaskId task = add(m);
  act(TaskAction::kKill, task);
  CHECK(message(task, {"item", "1", "a"}) == ErrorCode::kOk);
  act(TaskAction::kRedrive, task);
  CHECK(unread(task) == "item=1 ");
  ack(claim(task));
  CHECK(unread(task) == "item= ");
}

TEST_CASE_METHOD(InboxWorld, "a dead task that expires still lists its unread messages") {
  REQUIRE(set({.discard_dead_after = 1s}).ok());
  const TaskId task = add(m);
  message(task, {"item", "1", "a"});
  act(TaskAction::kKill, task);
  pass(2s);
  CHECK(state(task) == kCancelled);
  CHECK(unread(task) == "item= ");
}

TEST_CASE_METHOD(InboxWorld, "any news that its worker has not read ends a workflow's wait") {
  const Grant first = run();
  message(first.task, {"item", "1", "a"});
  CHECK(wait_for_news(first, 0) == kReady);
  CHECK(wait_for_news(claim(first.task), 1, {.signal = "payment"}) == kBlocked);
  CHECK(why(first.task) ==
        "the workflow waits at 'payment' for a signal or a message, without a timeout");
  restart();
  SECTION("a message") { message(first.task, {"item", "2", "b"}); }
  SECTION("a signal") { signal(first.task, "other"); }
  SECTION("a request to cancel") { act(TaskAction::kRequestCancel, first.task); }
  CHECK(state(first.task) == kReady);
}

TEST_CASE_METHOD(InboxWorld, "a wait for news also ends with its time or its children") {
  const Grant parent = run();
  const TaskId child = await_child(parent);
  CHECK(wait_for_news(parent, 0, {.delay = 5s, .children = true}) == kDelayed);
  SECTION("the time") { pass(5s); }
  SECTION("the children") { ack(claim(child)); }
  CHECK(state(parent.task) == kReady);
}

TEST_CASE_METHOD(InboxWorld, "run-now moves a workflow's clock to the end of its wait") {
  const Grant grant = run();
  const std::int64_t due = workflow(grant.task).clock_ms + 3'600'000;
  wait_for_news(grant, 0, {.delay = 1h});
  pass(2s);
  act(TaskAction::kRunNow, grant.task);
  CHECK(workflow(grant.task).clock_ms == due);
  message(grant.task, {"item", "1", "a"});
  CHECK(workflow(grant.task).messages.at(0).clock_ms == due);
}

TEST_CASE_METHOD(InboxWorld,
                 "an ack does not end a task that has yet to read a message with starts") {
  const Grant first = run({.time_to_live = 1s});
  pass(2s);  // The task was claimed in time, so it must not be cancelled on its way back.
  message(first.task, {"item", "1", "a", true});
  CHECK(end(OperationKind::kAck, first, {.news = 0}) == kReady);
  const Grant second = claim(first.task);
  CHECK(second.attempt == 1);
  message(first.task, {"item", "2", "b"});
  CHECK(end(OperationKind::kAck, second, {.news = 1}) == kDone);
}

TEST_CASE_METHOD(InboxWorld,
                 "a task that refuses a message with starts loses its key, and no other") {
  const Grant old = run({.key = "k"});
  SECTION("done") { ack(old); }
  SECTION("to be cancelled") { act(TaskAction::kRequestCancel, old.task); }
  CHECK_FALSE(add(m, {.key = "k"}));
  CHECK(message(old.task, {"item", "1", "a", true}) == ErrorCode::kConflict);
  restart();
  const TaskId next = add(m, {.key = "k"});
  CHECK(next);
  CHECK(message(old.task, {"item", "1", "a", true}) == ErrorCode::kConflict);
  add(m, {.key = "k"});
  CHECK(last_winner().task == next);
}

TEST_CASE_METHOD(InboxWorld, "a task ends as cancelled by its own nack only after a request") {
  const Grant first = run();
  CHECK(end(OperationKind::kNack, first, {.cancelled = true}) == kDelayed);
  act(TaskAction::kRunNow, first.task);
  const Grant second = claim(first.task);
  for (int i = 0; i < 2; ++i) CHECK(act(TaskAction::kRequestCancel, first.task).state == kClaimed);
  CHECK(workflow(first.task).news == 1);
  CHECK(end(OperationKind::kNack, second, {.cancelled = true}) == kCancelled);
  CHECK(last_cause() == Cause::kCleanedUp);
  CHECK(act(TaskAction::kRequestCancel, first.task).status.ok());
}

TEST_CASE_METHOD(InboxWorld, "a request to cancel is passed on to the children that exist then") {
  const Grant parent = run();
  const TaskId earlier = await_child(parent, {}, "children");
  save(parent, {.workflow = WorkflowOptions{.keep = 0, .cancel_children = true}});
  const TaskId later = await_child(parent, {}, "children");
  CHECK(view(earlier).cancel_requested);
  CHECK_FALSE(view(later).cancel_requested);
}

TEST_CASE_METHOD(InboxWorld,
                 "a second value of a signal is told to be ignored, until it is forgotten") {
  const Grant grant = run();
  const auto is_ignored = [&](const std::string& value) {
    ActOn command{TaskAction::kSignal, {grant.task}, ""};
    command.signal = {"paid", value};
    return ask<ActOutcome>({}, command).items.at(0).ignored;
  };
  CHECK_FALSE(is_ignored("1"));
  CHECK_FALSE(is_ignored("1"));
  CHECK(is_ignored("2"));
  save(grant, {.workflow = WorkflowOptions{.keep = 0, .forget_signals = {"paid"}}});
  CHECK_FALSE(is_ignored("2"));
  CHECK(workflow(grant.task).signals.at(0).number == 2);
}

TEST_CASE_METHOD(InboxWorld, "a repeated request does not bring a forgotten signal back") {
  const Grant grant = run();
  signal(grant.task, "renew", "true", 7);
  save(grant, {.workflow = WorkflowOptions{.keep = 0, .forget_signals = {"renew"}}});
  restart();
  CHECK(signal(grant.task, "renew", "true", 7) == ErrorCode::kOk);
  CHECK(workflow(grant.task).signals.empty());
  signal(grant.task, "renew", "true", 8);
  CHECK(workflow(grant.task).signals.size() == 1);
}

TEST_CASE_METHOD(InboxWorld, "the unread messages of all tasks may have 256 MiB") {
  const std::string value(4095, '1');
  TaskId task;
  int sent = 0;
  ErrorCode code = ErrorCode::kOk;
  for (; code == ErrorCode::kOk; ++sent) {
    if (sent % 64 == 0) task = add(m);
    code = message(task, {"m", value, std::to_string(sent)});
  }
  CHECK(code == ErrorCode::kRetryLater);
  CHECK(sent - 1 == (256 << 20) / (4096 + 100));
  act(TaskAction::kCancel, task);
  CHECK(message(add(m), {"m", value, "again"}) == ErrorCode::kOk);
}

TEST_CASE_METHOD(InboxWorld, "only a child in its parent's queue can be over the limit") {
  const Grant parent = run();
  CHECK(await_child(parent, {.over_limit = true}));
  CHECK_FALSE(await_child(parent, {.over_limit = true}, "other"));
}

}  // namespace
}  // namespace baton::center::test::inbox_test

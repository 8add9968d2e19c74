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

TEST_CASE_METHOD(FlowWorld, "a task is not replaced by one that waits for its dependents") {
  const TaskId first = add(m, latest());
  std::vector order{first};
  for (int links = GENERATE(1, 3, 300); links > 0; --links)
    order.push_back(add(m, {.after = {order.back()}}));
  order.push_back(add(m, latest({.after = {order.back()}})));
  restart();
  for (const TaskId task : order) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "a replacement closes no circle through an ordering key") {
  const TaskId first = add(m, latest());
  std::vector order{first};
  SECTION("its own") {
    order.push_back(add(m, {.order_key = "k", .after = {first}}));
    order.push_back(add(m, latest()));
  }
  SECTION("another") {
    order.push_back(add(m, {.order_key = "other", .after = {first}}));
    order.push_back(add(m, {.order_key = "other"}));
    order.push_back(add(m, latest({.after = {order.back()}})));
  }
  for (const TaskId task : order) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "replacements of two keys do not wait for each other") {
  const TaskId first = add(m, latest());
  const TaskId other = add(m, {.order_key = "other", .latest = true});
  const TaskId second = add(m, latest({.after = {other}}));
  const TaskId last = add(m, {.order_key = "other", .after = {first}, .latest = true});
  for (const TaskId task : {other, second, last}) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "a task with dependents is replaced if no circle comes of it") {
  const TaskId upload = add(m);
  const TaskId first = add(m, latest());
  const TaskId dependent = add(m, {.after = {first}});
  const TaskId last = add(m, latest({.after = {upload, first}}));
  for (const TaskId task : {upload, last, dependent}) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "a replacement closes no circle through a parent and its child") {
  const Grant parent = run();
  const TaskId first = add(m, latest());
  TaskOptions child{.parent = parent.task, .parent_token = parent.token};
  child.with_completion = GENERATE(false, true);
  const auto spawn_after = [&](TaskId other) {
    child.after = {other};
    return add(m, child);
  };
  const TaskOptions replacement = latest({.after = {parent.task}});
  std::vector<TaskId> order;
  SECTION("the child comes first") { order = {first, spawn_after(first), add(m, replacement)}; }
  SECTION("the replacement comes first") {
    const TaskId last = add(m, replacement);
    order = {spawn_after(first), last};
  }
  SECTION("the child runs after a dependent") {
    const TaskId dependent = add(m, {.after = {first}});
    const TaskId last = add(m, replacement);
    order = {dependent, spawn_after(dependent), last};
  }
  SECTION("the child is behind a dependent in its series") {
    const TaskId dependent = add(m, {.order_key = "other", .after = {first}});
    const TaskId last = add(m, replacement);
    child.order_key = "other";
    order = {dependent, add(m, child), last};
  }
  ack(parent);
  for (const TaskId task : order) ack(claim(task));
}

// Holds more waiting tasks than one entry can search.
struct CrowdedWorld : FlowWorld {
  static constexpr std::uint32_t kCrowd = 2 * kEntryTasksMax;

  void add_crowd(const TaskOptions& options) {
    CreatedRun run;
    run.count = kCrowd / 2;
    run.queue = "crowd";
    run.options = options;
    run.waits = run.only_waits = options.waits_for_ledger();
    if (run.waits) run.content_hash.assign(run.count, 7);
    for (int half = 0; half < 2; ++half) REQUIRE(create(m, {run}).status.ok());
  }
  // Lets the search end, with a restart in the middle of it.
  void search() {
    for (std::uint32_t ticks = 0; ticks < 20; ++ticks) {
      if (ticks == 1) restart();
      tick(100ms);
    }
  }
};

TEST_CASE_METHOD(CrowdedWorld, "a child's circle is broken, however many other tasks wait") {
  const Grant parent = run();
  TaskOptions child{.parent = parent.task, .parent_token = parent.token};
  const TaskId first = add(m, latest());
  SECTION("after the parent") { add_crowd({.after = {parent.task}}); }
  SECTION("after the parent, in one series") {
    add_crowd({.order_key = "a", .after = {parent.task}});
  }
  SECTION("behind a task that runs after the parent") {
    add(m, {.order_key = "a", .after = {parent.task}}, "crowd");
    add_crowd({.order_key = "a"});
  }
  const TaskId last = add(m, latest({.after = {parent.task}}));
  child.after = {first};
  std::vector<TaskId> children(20);
  for (TaskId& task : children) task = add(m, child);
  search();
  ack(parent);
  for (const TaskId task : children) ack(claim(task));
  settle();
  ack(claim(last));
}

TEST_CASE_METHOD(CrowdedWorld, "a circle that leads through a long series is broken") {
  const Grant parent = run();
  const TaskId first = add(m, latest());
  const TaskId dependent = add(m, {.order_key = "a", .after = {first}}, "crowd");
  add(m, latest({.after = {parent.task}}));
  const TaskId next = add(m, {.order_key = "a"}, "crowd");
  add_crowd({.after = {next}, .on_failed = FailurePolicy::kIgnore});
  add_crowd({.order_key = "a"});
  add(m, {.order_key = "a", .parent = parent.task, .parent_token = parent.token}, "crowd");
  // The search is among the dependents of this task now.
  if (GENERATE(false, true)) REQUIRE(act(TaskAction::kCancel, next).status.ok());
  settle();
  CHECK(ledger().tick_plan().next_deadline == 100ms);
  search();
  CHECK(state(dependent) == kReady);
  CHECK(ledger().tick_plan().next_deadline > 100ms);
}

TEST_CASE_METHOD(CrowdedWorld, "a long search removes no link that is in no circle") {
  const Grant parent = run();
  const TaskId first = add(m, latest());
  const TaskId between = add(m, {.after = {parent.task}});
  add_crowd({.after = {between}});
  const TaskId last = add(m, latest({.after = {between}}));
  const bool had_circle = GENERATE(false, true);
  const TaskId dependent = add(m, {.after = {first}});
  const TaskId other = had_circle ? dependent : add(m, {.delay = 1h});
  const TaskId child =
      add(m, {.after = {other}, .parent = parent.task, .parent_token = parent.token});
  if (had_circle) REQUIRE(act(TaskAction::kCancel, child).status.ok());
  search();
  CHECK(why(dependent).find(to_string(last)) != std::string::npos);
}

TEST_CASE_METHOD(CrowdedWorld, "a long search removes no link of a circle that has opened") {
  const Grant parent = run();
  run({.order_key = "busy"});
  const TaskId first = add(m, latest());
  const TaskId killed = add(m, {.order_key = "busy", .after = {parent.task}});
  const TaskId between = add(m, {.after = {killed}, .on_failed = FailurePolicy::kWait});
  add_crowd({.after = {between}});
  add(m, latest({.after = {between}}));
  const TaskId dependent = add(m, {.after = {first}});
  add(m, {.after = {dependent}, .parent = parent.task, .parent_token = parent.token});
  // It loses its dependency, but is blocked again by its key.
  REQUIRE(act(TaskAction::kKill, killed).status.ok());
  REQUIRE(act(TaskAction::kRedrive, killed).status.ok());
  search();
  CHECK(state(dependent) == kBlocked);
}

TEST_CASE_METHOD(CrowdedWorld, "a long search notices that a redrive has reordered a series") {
  const Grant parent = run({.order_key = "k"});
  const TaskId next = add(m, {.order_key = "k"});
  const TaskId last = add(m, latest());
  add_crowd({.after = {last}});
  const TaskId child =
      add(m, {.after = {last}, .parent = parent.task, .parent_token = parent.token});
  search();
  suspend(parent, {.children = true});
  REQUIRE(act(TaskAction::kKill, parent.task).status.ok());
  suspend(claim(next), {.signal = "go"});
  REQUIRE(act(TaskAction::kRedrive, parent.task).status.ok());
  search();
  CHECK(state(child) == kBlocked);
}

TEST_CASE_METHOD(FlowWorld,
                 "a parent that keeps its key while it waits for a child closes no circle") {
  const Grant parent = run(latest());
  const TaskId first = add(m, latest());
  const TaskId last = add(m, latest());
  TaskOptions options{.after = {first}, .parent = parent.task, .parent_token = parent.token};
  options.awaited = GENERATE(false, true);
  const TaskId child = add(m, options);
  suspend(parent, {.children = true});
  for (const TaskId task : {child, parent.task, last}) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "a child does not wait for a task that its parent has replaced") {
  const TaskId first = add(m, latest());
  add(m, latest());
  const Grant parent = run(latest());
  CHECK(state(add(m, {.after = {first}, .parent = parent.task, .parent_token = parent.token})) ==
        kReady);
}

TEST_CASE_METHOD(FlowWorld, "a child waits for the next task of its parent's key") {
  const Grant parent = run(latest());
  const TaskId next = add(m, latest());
  const TaskId child =
      add(m, {.after = {next}, .parent = parent.task, .parent_token = parent.token});
  CHECK(state(child) == kBlocked);
  ack(parent);
  for (const TaskId task : {next, child}) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "an overtaken task is redriven only with force") {
  const Grant old = run(latest({.max_attempts = 1}));
  const bool dies_first = GENERATE(false, true);
  if (dies_first) nack(old);
  const TaskId newer = add(m, latest());
  if (!dies_first) nack(old);
  if (GENERATE(false, true)) ack(claim(newer));
  restart();
  CHECK(view(old.task).newer_task == newer);
  CHECK(view(old.task).overtaken);
  CHECK(act(TaskAction::kRedrive, old.task).status.code() == ErrorCode::kConflict);
  CHECK(act(TaskAction::kForceRedrive, old.task).status.ok());
}

TEST_CASE_METHOD(FlowWorld, "the copy of a task is overtaken with it") {
  const Grant old = run(latest({.max_attempts = 1}));
  nack(old);
  const Grant copy = run({.max_attempts = 1, .order_key = "k", .retry_of = old.task});
  nack(copy);
  ack(run(latest()));
  CHECK(act(TaskAction::kRedrive, copy.task).status.code() == ErrorCode::kConflict);
}

TEST_CASE_METHOD(FlowWorld,
                 "a dead or held task that still has its key runs before the newer one") {
  REQUIRE(set({.max_attempts = 1, .on_uncertain = OnUncertain::kHold, .on_dead = OnDead::kHoldKey})
              .ok());
  const Grant old = run(latest());
  const TaskId newer = add(m, latest());
  const bool dies = GENERATE(false, true);
  dies ? nack(old) : pass(40s);
  REQUIRE(act(dies ? TaskAction::kRedrive : TaskAction::kResume, old.task).status.ok());
  for (const TaskId task : {old.task, newer}) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "the newest task of a key, and one without latest, are not overtaken") {
  REQUIRE(set({.max_attempts = 1}).ok());
  const Grant ordered = run({.order_key = "k"});
  nack(ordered);
  const Grant newest = run(latest());
  nack(newest);
  ack(run({.order_key = "k"}));
  CHECK(act(TaskAction::kRedrive, ordered.task).status.ok());
  CHECK(act(TaskAction::kRedrive, newest.task).status.ok());
}

TEST_CASE_METHOD(FlowWorld, "a redriven task runs before the tasks of its key that wait for it") {
  const Grant old = run(latest({.max_attempts = 1}));
  if (GENERATE(false, true)) nack(old);
  std::vector order{old.task};
  const auto after_last = [&] {
    return TaskOptions{.after = {order.back()}, .on_failed = FailurePolicy::kWait};
  };
  const TaskId ahead = GENERATE(false, true) ? add(m, {.order_key = "k"}) : TaskId();
  if (GENERATE(false, true)) order.push_back(add(m, after_last()));
  order.push_back(add(m, latest(after_last())));
  for (int behind = GENERATE(0, 2); behind > 0; --behind)
    order.push_back(add(m, {.order_key = "k"}));
  if (state(old.task) != TaskState::kDead) nack(old);

  REQUIRE(act(TaskAction::kForceRedrive, old.task).status.ok());
  restart();
  CHECK(state(order[1]) == kBlocked);
  if (ahead) ack(claim(ahead));
  for (const TaskId task : order) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "tasks that are redriven ahead of a waiter keep their order") {
  std::vector<TaskId> dead;
  for (int i = 0; i < 3; ++i) {
    dead.push_back(add(m, {.max_attempts = 1, .order_key = "k"}));
    nack(claim(dead.back()));
  }
  std::vector<TaskId> order;
  for (int before = GENERATE(0, 1, 2); before > 0; --before)
    order.push_back(add(m, {.order_key = "k"}));
  const TaskId waiter =
      add(m, {.order_key = "k", .after = dead, .on_failed = FailurePolicy::kWait});
  const TaskId behind = add(m, {.order_key = "k"});

  for (const TaskId task : dead) REQUIRE(act(TaskAction::kRedrive, task).status.ok());
  restart();
  order.insert(order.end(), {dead[0], dead[1], dead[2], waiter, behind});
  for (const TaskId task : order) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "a redriven task runs before its waiter, however many others wait") {
  const TaskId old = add(m, latest({.max_attempts = 1}));
  const bool has_run = GENERATE(false, true);
  const Grant grant = has_run ? claim(old) : Grant();
  const TaskOptions after_old{.after = {old}, .on_failed = FailurePolicy::kWait};
  for (int i = 0; i < 300; ++i) add(m, after_old, "other");
  const TaskId ahead = GENERATE(false, true) ? add(m, {.order_key = "k"}) : TaskId();
  const TaskId waiter = add(m, latest(after_old));
  has_run ? nack(grant) : void(act(TaskAction::kKill, old));

  REQUIRE(act(TaskAction::kForceRedrive, old).status.ok());
  restart();
  if (ahead) ack(claim(ahead));
  for (const TaskId task : {old, waiter}) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "redriven tasks pass a blocked holder in the order of their creation") {
  std::vector<TaskId> dead;
  for (int i = 0; i < 2; ++i) {
    dead.push_back(add(m, {.max_attempts = 1, .order_key = "k"}));
    nack(claim(dead.back()));
  }
  const TaskId ahead = add(m, {.order_key = "k"});
  const TaskId waiter =
      add(m, {.order_key = "k", .after = {dead[1]}, .on_failed = FailurePolicy::kWait});
  const std::size_t first = GENERATE(0U, 1U);
  for (const TaskId task : {dead[first], dead[1 - first]})
    REQUIRE(act(TaskAction::kRedrive, task).status.ok());

  for (const TaskId task : {ahead, dead[0], dead[1], waiter}) {
    restart();
    ack(claim(task));
  }
}

TEST_CASE_METHOD(FlowWorld, "a redriven task that has passed a holder does not get a second turn") {
  const Grant old = run({.max_attempts = 1, .order_key = "k"});
  nack(old);
  const Grant other = run();
  const Grant ahead = run({.order_key = "k"});
  const TaskId blocked = add(m, {.order_key = "k", .after = {other.task}});
  REQUIRE(act(TaskAction::kRedrive, old.task).status.ok());
  const bool is_redriven_twice = GENERATE(false, true);
  if (is_redriven_twice) REQUIRE(act(TaskAction::kKill, old.task).status.ok());
  ack(ahead);
  if (is_redriven_twice) REQUIRE(act(TaskAction::kRedrive, old.task).status.ok());
  // As a parent that waits for its child, it stays blocked and keeps its row.
  const Grant again = claim(old.task);
  add(m, {.parent = again.task, .parent_token = again.token}, "other");
  ack(again);
  ack(other);
  ack(claim(blocked));
  ack(run({.order_key = "k"}));
}

TEST_CASE_METHOD(FlowWorld,
                 "a redriven task with many dependents passes no earlier task of its key") {
  const Grant other = run();
  const TaskId earlier = add(m, {.order_key = "k", .after = {other.task}});
  const TaskId killed = add(m, {.order_key = "k"});
  for (int i = 0; i < 300; ++i)
    add(m, {.after = {killed}, .on_failed = FailurePolicy::kWait}, "other");
  REQUIRE(act(TaskAction::kKill, killed).status.ok());

  REQUIRE(act(TaskAction::kRedrive, killed).status.ok());
  ack(other);
  for (const TaskId task : {earlier, killed}) ack(claim(task));
}

// Below level 7, the first task of a shard gives its rank to those behind it.
struct UpgradedWorld : FlowWorld {
  UpgradedWorld() : FlowWorld(Rules::k6) {
    ack(claim(add(low)));
    for (int i = 0; i < 3; ++i) ack(run());
  }
  TestManager low = manager(2);
};

TEST_CASE_METHOD(UpgradedWorld,
                 "a task that ran before an upgrade is redriven ahead of its waiter") {
  const Grant old = run({.max_attempts = 1, .order_key = "k"});
  nack(old);
  const TaskId waiter =
      add(low, {.order_key = "k", .after = {old.task}, .on_failed = FailurePolicy::kWait});
  upgrade();
  REQUIRE(act(TaskAction::kRedrive, old.task).status.ok());
  for (const TaskId task : {old.task, waiter}) ack(claim(task));
}

TEST_CASE_METHOD(UpgradedWorld,
                 "a task that was killed before an upgrade is redriven ahead of its waiter") {
  const TaskId old = add(m, {.order_key = "k"});
  REQUIRE(act(TaskAction::kKill, old).status.ok());
  std::vector order{old};
  const auto after_last = [&](const char* key) {
    return TaskOptions{
        .order_key = key, .after = {order.back()}, .on_failed = FailurePolicy::kWait};
  };
  const Grant ahead = GENERATE(false, true) ? run({.order_key = "k"}) : Grant();
  if (GENERATE(false, true)) order.push_back(add(m, after_last("other")));
  order.push_back(add(low, after_last("k")));
  order.push_back(add(m, {.order_key = "k"}));
  upgrade();

  REQUIRE(act(TaskAction::kRedrive, old).status.ok());
  if (ahead.task) ack(ahead);
  restart();
  tick(100ms);
  for (const TaskId task : order) ack(claim(task));
}

TEST_CASE_METHOD(UpgradedWorld, "a redriven task that may not pass does not hide one that must") {
  const TaskId killed = add(m, {.order_key = "k"});
  REQUIRE(act(TaskAction::kKill, killed).status.ok());
  const Grant failed = run({.max_attempts = 1, .order_key = "k"});
  nack(failed);
  const Grant ahead = run({.order_key = "k"});
  const TaskId waiter =
      add(m, {.order_key = "k", .after = {failed.task}, .on_failed = FailurePolicy::kWait});
  upgrade();
  for (const TaskId task : {killed, failed.task})
    REQUIRE(act(TaskAction::kRedrive, task).status.ok());
  ack(ahead);
  tick(100ms);
  for (const TaskId task : {failed.task, waiter, killed}) ack(claim(task));
}

TEST_CASE_METHOD(UpgradedWorld, "a redriven task from before an upgrade passes no earlier task") {
  const Grant other = run();
  const TaskId earlier = add(m, {.order_key = "k", .after = {other.task}});
  const TaskId killed = add(low, {.order_key = "k"});
  upgrade();
  REQUIRE(act(TaskAction::kKill, killed).status.ok());
  restart();
  REQUIRE(act(TaskAction::kRedrive, killed).status.ok());
  ack(other);
  for (const TaskId task : {earlier, killed}) ack(claim(task));
}

TEST_CASE_METHOD(FlowWorld, "replaced tasks have a limit of their own, and go with age") {
  REQUIRE(set({.keep_age = 10s, .keep_count = 1}).ok());
  const Grant done = run();
  ack(done, 8);
  pass(5s);
  const TaskId first = add(m, latest());
  const TaskId second = add(m, latest());
  CreatedRun many;
  many.count = 1000;
  many.queue = "q";
  many.options = latest();
  for (std::uint64_t sent = 0; sent < kKeepCountDefault; sent += many.count) create(m, {many});
  restart();
  CHECK(is_kept(done.task));
  CHECK_FALSE(is_kept(first));
  pass(6s);
  CHECK_FALSE(is_kept(done.task));
  CHECK(view(second).replaced_by);
  pass(5s);
  settle();
  CHECK_FALSE(is_kept(second));
}

}  // namespace
}  // namespace baton::center::test::latest_test

// A job that takes many entries holds up no other queue, and the tasks that do wait for it say so.
#include <functional>
#include <map>
#include <set>

#include "tests/unit/center/flow_world.h"

namespace baton::center::test::large_jobs_test {
namespace {

using namespace std::chrono_literals;
using enum TaskState;
using Catch::EndsWith;

constexpr std::uint32_t kEntriesOfJob = 6;
constexpr std::uint32_t kTasks = kEntriesOfJob * kEntryTasksMax;

struct JobWorld : FlowWorld {
  explicit JobWorld(Rules rules = kRulesNewest) : FlowWorld(rules) {
    REQUIRE(set({.keep = KeepFinished::kAll, .keep_count = 100'000}, "large").ok());
    attach(m, 2);
  }

  void add_run(std::uint32_t count, const TaskOptions& options, const char* queue = "large") {
    CreatedRun run;
    run.count = count;
    run.queue = queue;
    run.options = options;
    run.waits = run.only_waits = options.waits_for_ledger();
    if (run.waits) run.content_hash.assign(run.count, 7);
    REQUIRE(create(large, {run}).status.ok());
  }
  // Fills a queue. If it is the first, returns its last task.
  TaskId fill(const TaskOptions& options = {}, const char* queue = "large") {
    for (std::uint32_t i = 0; i < kEntriesOfJob; ++i) add_run(kEntryTasksMax, options, queue);
    return {large.shard, Offset(kTasks)};
  }
  // Gives a task that runs as many children as it may have.
  Grant run_parent(bool with_completion) {
    const Grant parent = run();
    add_run(
        kChildrenMax,
        {.parent = parent.task, .parent_token = parent.token, .with_completion = with_completion});
    return parent;
  }
  // Claims all tasks of the queue "large" in several sessions, and fails them with this delay.
  void fail_all(Millis delay) {
    for (std::uint64_t session = 10; session < 10 + kTasks / kSessionWindowMax; ++session) {
      attach(m, session);
      demand(m, session, kSessionWindowMax, "large");
      SessionOperations nacks{session_of(session), {}, {}};
      for (const Grant& grant : grants()) {
        nacks.operations.push_back(
            operation(nacks.operations.size() + 1, OperationKind::kNack, grant));
        nacks.operations.back().delay = delay;
      }
      send(m.incarnation, nacks);
    }
  }
  void act_on_all(TaskAction action) {
    for (std::uint64_t at = 1; at <= kTasks;) {
      ActOn act{action, {}, ""};
      while (act.tasks.size() < kBatchItemsMax) act.tasks.emplace_back(large.shard, Offset(at++));
      send({}, act);
    }
  }

  // Creates a task in a queue of its own, of which session 2 takes all that it can get.
  Grant open(const std::string& queue, TaskOptions options = {}) {
    demand(m, 2, 1000, queue, ++lines);
    add(m, std::move(options), queue);
    return grants().empty() ? Grant() : grants()[0];
  }

  TestManager large = manager(2);
  std::uint32_t lines = 0;
};

// Each prepares a job, and returns the step that starts it. A second passes after that step.
using Start = std::function<void()>;
const std::map<std::string, std::function<Start(JobWorld&)>> kJobs{
    {"a purge",
     [](JobWorld& w) -> Start {
       w.fill();
       return [&w] { w.send({}, Purge{"large"}); };
     }},
    {"a purge of children",
     [](JobWorld& w) -> Start {
       for (std::uint32_t i = 0; i < kTasks; i += kChildrenMax) w.run_parent(false);
       return [&w] { w.send({}, Purge{"large"}); };
     }},
    {"tasks whose time has come",
     [](JobWorld& w) -> Start {
       w.fill({.not_before = WallTime{w.wall().ms + 1000}});
       return [] {};
     }},
    {"tasks of two queues whose time has come",
     [](JobWorld& w) -> Start {
       w.fill({.not_before = WallTime{w.wall().ms + 1000}});
       w.fill({.not_before = WallTime{w.wall().ms + 1001}}, "second");
       return [] {};
     }},
    {"tasks whose backoff is over",
     [](JobWorld& w) -> Start {
       w.fill();
       w.fail_all(1s);
       return [] {};
     }},
    {"the children of many parents that are acked together",
     [](JobWorld& w) -> Start {
       SessionOperations acks{session_of(1), {}, {}};
       for (std::uint32_t i = 0; i < kTasks; i += kChildrenMax)
         acks.operations.push_back(w.operation(++w.seq, OperationKind::kAck, w.run_parent(true)));
       return [&w, acks] { w.send(w.m.incarnation, acks); };
     }},
    {"tasks whose delay is over",
     [](JobWorld& w) -> Start {
       w.fill({.delay = 1s});
       return [] {};
     }},
    {"tasks whose time to live is over",
     [](JobWorld& w) -> Start {
       w.fill({.time_to_live = 1s});
       return [] {};
     }},
    {"tasks that run after one",
     [](JobWorld& w) -> Start {
       const Grant first = w.run();
       w.fill({.after = {first.task}});
       return [&w, first] { w.ack(first); };
     }},
    {"tasks that run after several that are acked together",
     [](JobWorld& w) -> Start {
       SessionOperations acks{session_of(1), {}, {}};
       for (std::uint32_t i = 0; i < kEntriesOfJob; ++i) {
         const Grant first = w.run();
         w.add_run(kEntryTasksMax, {.after = {first.task}});
         acks.operations.push_back(w.operation(++w.seq, OperationKind::kAck, first));
       }
       return [&w, acks] { w.send(w.m.incarnation, acks); };
     }},
    {"tasks that run after one that is redriven and succeeds at once",
     [](JobWorld& w) -> Start {
       const Grant first = w.run({.max_attempts = 1});
       w.fill({.after = {first.task}, .on_failed = FailurePolicy::kWait});
       w.nack(first);
       w.settle();
       return [&w, first] {
         REQUIRE(w.act(TaskAction::kRedrive, first.task).status.ok());
         w.ack(w.claim(first.task));
       };
     }},
    {"a series of cancelled tasks",
     [](JobWorld& w) -> Start {
       w.fill({.order_key = "a"});
       return [&w] { w.send({}, Purge{"large"}); };
     }},
    {"a new limit per fairness key",
     [](JobWorld& w) -> Start {
       for (std::uint32_t i = 0; i < kTasks; ++i)
         w.add(w.large, {.fair_key = std::to_string(i)}, "large");
       return [&w] { REQUIRE(w.set({.max_per_fair_key = 1}, "large").ok()); };
     }},
    {"the tasks of a removed manager",
     [](JobWorld& w) -> Start {
       w.fill();
       w.stop(w.large);
       return [&w] { w.send({}, Remove{w.large.name}); };
     }},
    {"the removal of a queue",
     [](JobWorld& w) -> Start {
       w.fill();
       w.act_on_all(TaskAction::kCancel);
       return [&w] { REQUIRE(w.tell({}, RemoveQueue{"large"}).ok()); };
     }},
    {"a lower keep_count",
     [](JobWorld& w) -> Start {
       w.fill();
       w.act_on_all(TaskAction::kCancel);
       return [&w] { REQUIRE(w.set({.keep_count = 1}, "large").ok()); };
     }},
    {"a lower finished_max",
     [](JobWorld& w) -> Start {
       w.fill();
       w.act_on_all(TaskAction::kCancel);
       return [&w] { REQUIRE(w.tell({}, SetReplicas{0, {}, 1}).ok()); };
     }},
    {"dead tasks that expire",
     [](JobWorld& w) -> Start {
       w.fill();
       w.act_on_all(TaskAction::kKill);
       return [&w] { REQUIRE(w.set({.discard_dead_after = 1ms}, "large").ok()); };
     }},
    {"the dead children of a parent that ends",
     [](JobWorld& w) -> Start {
       const Grant parent = w.run();
       for (std::uint32_t i = 0; i < kTasks; i += kChildrenMax) {
         w.add_run(kChildrenMax,
                   {.wait_timeout = 1ms, .parent = parent.task, .parent_token = parent.token});
         w.tick(2ms);
         w.settle();
       }
       REQUIRE(w.set({.discard_dead_after = 1ms}, "large").ok());
       w.tick(2ms);
       w.settle();
       REQUIRE(w.ledger().find_queue("large").value().queue.dead == kTasks);
       return [&w, parent] { REQUIRE(w.act(TaskAction::kCancel, parent.task).status.ok()); };
     }},
    {"the grants of a resumed queue",
     [](JobWorld& w) -> Start {
       REQUIRE(w.set({.paused = true}, "large").ok());
       w.fill();
       for (std::uint64_t session = 10; session < 40; ++session) {
         w.attach(w.m, session);
         w.demand(w.m, session, kSessionWindowMax, "large");
       }
       return [&w] { REQUIRE(w.set({.paused = false}, "large").ok()); };
     }},
};

// Makes a task of each of several queues grantable, each in another way, while the job runs. Returns
// the queues that have had no grant after two entries.
std::set<std::string> held_up_by(const std::string& job, Rules rules) {
  JobWorld w(rules);
  const Start start = kJobs.at(job)(w);

  const Grant holder = w.open("ordered", {.order_key = "a"});
  w.add(w.m, {.order_key = "a"}, "ordered");
  const Grant first = w.open("after");
  w.add(w.m, {.after = {first.task}}, "after");
  const Grant parent = w.open("child");
  w.await_child(parent, {.with_completion = true}, "child");
  w.open("expired", {.delay = 1h, .time_to_live = 1500ms, .order_key = "a"});
  w.add(w.m, {.order_key = "a"}, "expired");
  w.open("delayed", {.delay = 1500ms});
  w.open("timed", {.not_before = WallTime{w.wall().ms + 1500}});
  Operation nack = JobWorld::operation(1, OperationKind::kNack, w.open("retried"));
  nack.delay = 1500ms;
  w.operate(w.m, 2, nack);
  REQUIRE(w.set({.max_rate_count = 1, .max_rate_period = 1500ms}, "rated").ok());
  w.open("rated");
  w.add(w.m, {}, "rated");
  w.add(w.m, {}, "plain");

  start();
  w.tick(1s);
  std::set<std::string> waiting{"ordered", "after",   "child", "expired", "delayed",
                                "timed",   "retried", "rated", "plain"};
  const auto apply = [&](std::vector<Batch> batches) {
    REQUIRE(w.ledger().wants_continue());
    for (const Grant& grant : w.apply(std::move(batches)).grants)
      waiting.erase(w.view(grant.task).queue);
  };
  const SessionOperations acks{session_of(2),
                               {},
                               {JobWorld::operation(2, OperationKind::kAck, holder),
                                JobWorld::operation(3, OperationKind::kAck, first),
                                JobWorld::operation(4, OperationKind::kAck, parent)}};
  apply({{{}, {Tick{1s, WallTime{w.wall().ms + 1000}}}},
         {w.m.incarnation, {acks, JobWorld::demand_of(2, 1000, "plain", ++w.lines)}}});
  apply({{{}, {Continue{}}}});
  w.restart();
  w.settle();
  return waiting;
}

TEST_CASE("during any large job, other queues get their grants within two entries") {
  for (const auto& [job, prepare] : kJobs) {
    INFO(job);
    CHECK(held_up_by(job, kRulesNewest) == std::set<std::string>());
  }
}

TEST_CASE("below level 8 a large job holds up all grants, as its entries were recorded") {
  CHECK(held_up_by("a purge", Rules::k7).size() == 9);
}

TEST_CASE_METHOD(JobWorld, "a demand that shares its entry with a large job is granted at once") {
  add(m);
  fill();
  apply({{{}, {Purge{"large"}, Continue{}}}, {m.incarnation, {demand_of(1, 1)}}});
  CHECK(grants().size() == 1);
}

TEST_CASE_METHOD(JobWorld, "a task does not wait for other queues' tasks with its start time") {
  const TaskOptions midnight{.not_before = WallTime{wall().ms + 1000}};
  fill(midnight);
  add(large, midnight);
  fill(midnight, "second");
  demand(m, 1, 1);
  tick(1s);
  CHECK(grants().size() == 1);
}

TEST_CASE_METHOD(JobWorld,
                 "an expired claim does not wait for the expired claims of another queue") {
  fill();
  for (std::uint64_t session = 10; session < 10 + kTasks / kSessionWindowMax; ++session) {
    attach(m, session);
    demand(m, session, kSessionWindowMax, "large");
  }
  const Grant last = run();
  while (!ledger().wants_continue()) tick(1s);
  CHECK(state(last.task) != kClaimed);
}

TEST_CASE_METHOD(JobWorld, "a small purge does not wait for a large one") {
  add(m);
  fill();
  send({}, Purge{"large"});
  send({}, Purge{"q"});
  send({}, Continue{});
  run();
  CHECK(ledger().wants_continue());
}

TEST_CASE_METHOD(JobWorld, "what waits for a purge names it") {
  const TaskId ready = fill();
  const TaskId delayed = add(large, {.delay = 1h}, "large");
  send({}, Purge{"large"});
  CHECK(why(ready) == "queue 'large' is being purged");
  CHECK_THAT(why(delayed), EndsWith("a purge of its queue is running, and will cancel it"));
  CHECK_THAT(why(add(large, {}, "large")),
             EndsWith("this task stays, and waits for the end of the purge"));
  CHECK_THAT(tell({}, RemoveQueue{"large"}).message(), EndsWith("; a purge is still running"));
}

TEST_CASE_METHOD(JobWorld, "a child whose parent's ack found no budget says so") {
  const TaskId child(large.shard, fill().offset().next());
  const SessionOperations ack{
      session_of(1), {}, {operation(1, OperationKind::kAck, run_parent(true))}};
  apply({{{}, {Purge{"large"}}}, {m.incarnation, {ack}}});
  CHECK_THAT(why(child), Catch::Contains("still going through the children of task "));
}

TEST_CASE("a task that waits for another kind of job names it") {
  const auto [job, words] = GENERATE(table<std::string, std::string>({
      {"tasks whose time has come", "still releasing tasks that were due before it"},
      {"tasks that run after one", "still notifying the tasks that run after task "},
  }));
  JobWorld w;
  kJobs.at(job)(w)();
  w.tick(1s);
  const TaskId last(w.large.shard, Offset(kTasks));
  CHECK(w.why(last).find(words) != std::string::npos);
  w.settle();
  CHECK(w.why(last).find(words) == std::string::npos);
}

TEST_CASE_METHOD(JobWorld,
                 "a task that waits for the seal of its shard does not blame its manager") {
  fill();
  stop(large);
  REQUIRE(tell({}, Seal{large.shard, large.epoch, large.life, Offset(2)}).ok());
  CHECK_THAT(why({large.shard, Offset(1)}), EndsWith("that it has lost are quarantined"));
}

}  // namespace
}  // namespace baton::center::test::large_jobs_test

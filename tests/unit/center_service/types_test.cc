// Tests the figures of the types, and what the center knows of who runs them.
#include "center/service/figures/ledger_figures.h"
#include "center/service/queries/query_reply.h"
#include "center/service/queries/type_list.h"
#include "center/storage/command_codec.h"
#include "common/base/random.h"
#include "common/base/wire/wire_application.h"
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"
#include "tests/unit/center_service/center_fixture.h"

namespace types_test {

using namespace baton;
using namespace baton::center;
using namespace std::chrono_literals;
using client::TypeInfo;
using client::WorkerProfile;
using enum OperationKind;

Caller user(const std::string& name, std::vector<std::string> rights) {
  return {name, std::make_shared<const Rights>(Rights::parse(rights).value())};
}

WorkerProfile serving(std::vector<std::string> types, const std::string& queue = "q") {
  return {"box", "shop 1.0", 4, {{queue, std::move(types)}}};
}

std::vector<std::string> numbered(const std::string& prefix, std::size_t count) {
  std::vector<std::string> names(count);
  for (std::size_t i = 0; i < count; ++i) names[i] = prefix + std::to_string(i);
  return names;
}

bool is_near(std::optional<Millis> found, Millis expected) {
  return found && std::chrono::abs(*found - expected) * 10 <= expected;
}

// A ledger whose every entry the figures see. Session 1 is that of the worker "test".
struct World : test::LedgerDriver {
  explicit World(Rules rules = kRulesNewest) : LedgerDriver(rules) {
    m = manager(1);
    lead(1, 1h, wall());
    attach(m, 1);
    start_figures();
  }

  void start_figures() { figures.emplace(ledger(), now); }
  Outcome run(Command command, Incarnation from = {}) {
    Outcome outcome = send(from, std::move(command));
    figures->add(effects(), now);
    if (also) also();
    return outcome;
  }
  void later(Millis time) {
    wait(time);
    now += time;
    run(Tick{std::min<Millis>(time, 1s), wall()});
    while (ledger().wants_continue()) run(Continue{});
  }
  // Returns the first task.
  TaskId make_each(const std::vector<std::string>& types, std::uint32_t count = 1,
                   const std::string& queue = "q", Millis delay = 0ms) {
    std::vector<CreatedRun> runs(types.size());
    for (std::size_t i = 0; i < types.size(); ++i) {
      runs[i].count = count;
      runs[i].queue = queue;
      runs[i].priority = 5;
      runs[i].options.type = types[i];
      runs[i].options.delay = delay;
    }
    const Offset first = created_hi_of(m.shard);
    const Outcome outcome =
        run(Created{m.shard, m.epoch, first, std::move(runs), {}, 7, wall()}, m.incarnation);
    REQUIRE(std::get<CreatedOutcome>(outcome).status.ok());
    return {m.shard, first};
  }
  TaskId make(const std::string& type, std::uint32_t count = 1, const std::string& queue = "q",
              Millis delay = 0ms) {
    return make_each({type}, count, queue, delay);
  }
  // REQUIRES: the queue has a ready task.
  Grant claim(const std::string& queue = "q") {
    run(demand_of(1, ++credit, queue, ++line), m.incarnation);
    Grant grant = grants().at(0);
    run(SessionEndWait{test::session_of(1), ConnEpoch(1), LineId(line)}, m.incarnation);
    return grant;
  }
  void end(Operation one) {
    run(SessionOperations{test::session_of(1), OpSeq(seq - 1), {std::move(one)}}, m.incarnation);
  }
  void end(OperationKind kind, const Grant& grant, std::optional<Millis> delay = {},
           const std::string& reason = "") {
    Operation one = operation(++seq, kind, grant);
    one.delay = delay;
    one.reason = reason;
    one.dead = reason == "fatal";
    end(one);
  }
  void announce(const std::string& name, std::optional<WorkerProfile> profile,
                const Caller& caller = Caller::anybody()) {
    const Status status = profiles.announce(caller, name, std::move(profile), now);
    REQUIRE(status.ok());
  }

  client::TypePage list(const client::TypeFilter& filter = {}, const Ledger::Sees& sees = {}) {
    return list_types(ledger(), figures->types(), TypeCoverage(ledger(), profiles, now), filter,
                      sees, figures->type_time(now));
  }
  TypeInfo shown(const std::string& type = "send", bool day = false) {
    const client::TypePage page = list({.type = type, .day = day, .steps = true});
    REQUIRE(page.types.size() == 1);
    return page.types[0];
  }

  test::TestManager m;
  MonoTime now{1h};
  std::optional<LedgerFigures> figures;
  WorkerProfiles profiles{now};
  std::function<void()> also;  // runs after each entry
  std::uint64_t seq = 0;
  std::uint64_t credit = 0;
  std::uint32_t line = 0;
};

TEST_CASE("a percentile of durations is within 10 % from a millisecond to a month") {
  CHECK_FALSE(Durations().percentile(50));
  for (Millis took = 1ms; took < 720h; took += took / 40 + 1ms) {
    Durations all;
    all.add(took * 3);
    for (int i = 0; i < 18; ++i) all.add(took);
    all.add(took / 3);
    if (!is_near(all.percentile(95), took)) FAIL(took.count());
  }
}

TEST_CASE("a type's steps cover the last hour and the last day") {
  World w;
  w.make("send", 2);
  w.later(150s);
  w.end(kAck, w.claim());
  w.end(kNack, w.claim(), {}, "fatal");
  const TypeInfo fresh = w.shown();
  CHECK(fresh.span == 150s);
  REQUIRE(fresh.steps.size() == 3);
  CHECK(fresh.steps[0].created == 2);
  CHECK_FALSE(fresh.steps[1].wait_p50);
  CHECK(std::tuple(fresh.steps[2].done, fresh.steps[2].failed, fresh.steps[2].dead) ==
        std::tuple(1U, 1U, 1U));
  CHECK(w.list().last_step == 30s);

  w.later(58min);
  CHECK(w.shown().steps.size() == 60);
  CHECK(std::pair(w.shown().total.created, w.shown().total.done) == std::pair(0UL, 1UL));
  CHECK(w.shown("send", true).total.created == 2);
  w.later(24h);
  CHECK(w.shown("send", true).steps.size() == 48);
  CHECK(w.shown("send", true).total.done == 0);
}

TEST_CASE("a delay, a backoff and a week of being dead do not count as waiting") {
  World w;
  const TaskId task = w.make("send", 1, "q", 10min);
  w.later(10min);
  const auto attempt = [&](const std::string& reason) {
    w.later(2s);
    const Grant grant = w.claim();
    w.later(500ms);
    w.end(kNack, grant, 5min, reason);
    CHECK(is_near(w.shown().total.wait_p95, 2s));
    CHECK(is_near(w.shown().total.run_p95, 500ms));
  };
  attempt("again");
  w.later(5min);
  attempt("fatal");
  w.later(168h);
  w.run(ActOn{TaskAction::kRedrive, {task}, ""});
  w.also = [&] { CHECK(w.effects().waited.empty()); };
  attempt("fatal");
  CHECK(w.shown().total.created == 0);
}

TEST_CASE(
    "a backlog of any size waits for its age, and one from before the start is not measured") {
  World w;
  w.make("old");
  w.later(1h);
  w.restart();
  w.start_figures();
  for (std::size_t tasks = 0; tasks <= TaskStopwatch::kTasksMax; tasks += 1000)
    w.make("send", 1000, "big");
  w.later(20min);
  w.claim("big");
  w.claim();
  CHECK(is_near(w.shown().total.wait_p50, 20min));
  CHECK_FALSE(w.shown("old").total.wait_p50);
}

TEST_CASE("of more late tasks than can be noted, the others are left unmeasured") {
  World w;
  TaskStopwatch stopwatch(w.ledger(), 2);
  std::vector<std::optional<Millis>> waits;
  w.also = [&] {
    for (const Transition& step : w.effects().transitions) {
      const std::optional<Millis> took = stopwatch.add(step);
      if (step.to == TaskState::kClaimed) waits.push_back(took);
    }
  };
  w.make("send", 3, "q", 1h);
  w.later(1h);
  w.make("send");
  w.later(3s);
  for (int i = 0; i < 4; ++i) w.claim();
  CHECK(waits == std::vector<std::optional<Millis>>{3s, 3s, std::nullopt, 3s});
}

TEST_CASE("a suspend ends a running time, also across a start, and a postponed claim has none") {
  World w;
  w.make("send", 2);
  w.end(kRelease, w.claim(), 1h);
  CHECK_FALSE(w.shown().total.run_p50);
  const Grant grant = w.claim();
  w.later(3s);
  w.restart();
  w.start_figures();
  w.later(1s);
  w.end(kSuspend, grant, 1h);
  CHECK(is_near(w.shown().total.run_p50, 4s));
}

TEST_CASE("a failed step counts for its type and its queue, in a save and in a suspend") {
  World w;
  w.make("send");
  const Grant grant = w.claim();
  const auto step = [&](OperationKind kind, const std::string& failure) {
    Operation one = World::operation(++w.seq, kind, grant);
    one.result = {w.m.shard, Lsn(w.seq), 8};
    one.checkpoint = one.step = true;
    if (kind == kSuspend) one.delay = 1h;
    one.workflow = WorkflowOptions{.keep = 0, .step_failure = failure};
    w.end(one);
    QueueView queue = w.ledger().find_queue("q").value().queue;
    w.figures->fill(queue, w.now);
    return queue;
  };
  CHECK(step(kSave, "first").failures_in_a_row == 1);
  CHECK(step(kSave, "").failures_in_a_row == 0);
  step(kSave, "second");
  const QueueView queue = step(kSuspend, "third");
  CHECK(std::pair(queue.failed_attempts, queue.failures_in_a_row) == std::pair(3UL, 2UL));
  CHECK(w.figures->past(queue.id, client::PastSpan::kHour, w.now).steps.back().failed == 3);
  CHECK(w.shown().total.failed == 3);
  CHECK(w.shown().last_failure == "third");
}

TEST_CASE("a type whose attempts fail only now and then is not failing") {
  World w;
  w.make("send", 18);
  for (int round = 0; round < 3; ++round) {
    w.end(kNack, w.claim(), 24h, "busy");
    CHECK(w.shown().failing_for == 0min);
    for (int done = 0; done < 5; ++done) w.end(OperationKind::kAck, w.claim());
    w.later(1min);
    CHECK_FALSE(w.shown().failing_for);
  }
}

TEST_CASE("a type is failing until five minutes pass without a failure, whoever leads") {
  World w;
  w.make("send", 3);
  const auto fail = [&] { w.end(kNack, w.claim(), 24h, std::string(300, 'x')); };
  fail();
  w.later(4min);
  fail();
  w.later(1min);
  w.figures->begin_term();
  CHECK(w.shown().failing_for == 5min);
  CHECK(w.shown().last_failure_age == 1min);
  CHECK(w.shown().last_failure.size() == 200);
  w.later(4min);
  CHECK_FALSE(w.shown().failing_for);
  fail();
  CHECK(w.shown().failing_for == 0min);
  CHECK(w.shown().total.failed == 3);
  const auto metrics =
      measure_types(w.ledger(), w.figures->types(), TypeCoverage(w.ledger(), w.profiles, w.now),
                    w.figures->type_time(w.now));
  CHECK(std::pair(metrics.at(0).totals.created, metrics.at(0).totals.failed) ==
        std::pair(0UL, 1UL));
}

TEST_CASE("the numbers of tasks are exact, through starts, overflows and sweeps") {
  const std::uint64_t seed = GENERATE(1U, 2U, 3U);
  CAPTURE(seed);
  Random random(seed);
  World w;
  const std::vector<std::string> types = numbered("t", 12);
  TypeCounts few(w.ledger(), 8);
  w.also = [&] {
    for (const Transition& step : w.effects().transitions) {
      if (step.type != 0 && step.from != step.to)
        few.add({step.queue, w.effects().type_of(step)}, step);
    }
  };
  std::vector<Grant> held;
  int known = 0;
  int unknown = 0;
  for (int round = 0; round < 250; ++round) {
    const std::string queue = random.below(2) == 0 ? "a" : "b";
    const std::string& type = types[random.below(types.size())];
    if (round % 2 == 0) {
      w.make(random.below(8) == 0 ? "" : type, static_cast<std::uint32_t>(1 + random.below(2)),
             queue, 1s * static_cast<int>(random.below(3)));
    }
    const TaskId end(w.m.shard, w.created_hi_of(w.m.shard));
    const TaskId some(w.m.shard, Offset(1 + random.below(end.offset().value() - 1)));
    const auto found = w.ledger().find_queue(queue);
    if (found.ok() && found.value().queue.ready > 0) held.push_back(w.claim(queue));
    if (held.size() > 3) {
      w.end(std::array{kAck, kNack, kRelease, kSuspend}.at(random.below(4)), held.front(), 2s,
            random.below(2) == 0 ? "fatal" : "");
      held.erase(held.begin());
    }
    w.run(ActOn{random.below(4) == 0 ? TaskAction::kCancel : TaskAction::kRedrive, {some}, ""});
    w.later(200ms);
    if (round % 60 == 59) {
      w.restart();
      w.start_figures();
    }
    if (!found.ok()) continue;
    few.want(std::array{TypeName(found.value().queue.id, type)}, 25);
    if (round % 5 != 0) continue;

    std::map<TypeKey, TypeLoad> counted;
    for (TaskId task(w.m.shard, Offset(1)); task < end; task = TaskId(task.value() + 1)) {
      const TaskView view = w.view(task);
      if (view.type.empty()) continue;
      TypeLoad& load = counted[{w.ledger().queue_of(task), view.type}];
      load.ready += view.state == TaskState::kReady ? 1 : 0;
      load.delayed += view.state == TaskState::kDelayed ? 1 : 0;
      load.running += view.state == TaskState::kClaimed ? 1 : 0;
    }
    for (const auto& [key, load] : counted) {
      REQUIRE(w.figures->types().counts().find(key) == load);
      REQUIRE(few.find(key).value_or(load) == load);
      ++(few.find(key) ? known : unknown);
    }
    REQUIRE(few.size() <= 8);
  }
  CHECK(known > 20);
  CHECK(unknown > 20);
}

TEST_CASE(
    "a flood of types takes bounded room, and a type that gets its place later has all its tasks") {
  World w;
  w.make("send", 50);
  for (std::size_t types = 0; types <= TypeCounts::kPairsMax; types += 1000)
    w.make_each(numbered(std::to_string(types) + "-", 1000));
  w.make("late");
  const client::TypePage without = w.list({.type = "late"});
  CHECK(without.types.empty());
  CHECK(without.more);
  w.later(1min);
  w.make("late", 30);
  CHECK(w.shown("late").waiting == 31);
  CHECK(w.shown("late").total.created == 30);
  CHECK(w.shown("late").steps.size() == 1);
  CHECK(w.shown().total.created == 50);
  CHECK(w.list().types.size() == TypeKeeper::kTypesMax);
  CHECK(w.figures->types().counts().size() <= TypeCounts::kPairsMax);
  CHECK(w.figures->types().places().rivals().size() <= PastKeeper::kRivalsMax);
}

TEST_CASE("a list of types tells nothing of the queues that its user may not look at") {
  World w;
  w.make("send", 5, "mine");
  w.make_each(numbered("secret", 300), 1, "theirs");
  w.announce("w", serving(numbered("known", 1000), "theirs"));
  const client::TypePage all = w.list();
  CHECK(all.more);
  CHECK(all.types.size() == kListRowsMax);
  CHECK(all.types.back().type == "send");
  const client::TypePage mine = w.list({}, user("ann", {"look:mine"}).sight());
  CHECK_FALSE(mine.more);
  REQUIRE(mine.types.size() == 1);
  CHECK(mine.types[0].queue == "mine");
}

TEST_CASE("a type is unserved only if no worker of its queue can know it") {
  World w;
  w.make("send", 1, "q", 1h);
  CHECK_FALSE(w.shown().unserved);  // The workers may be scaled to zero until it is due.
  w.make("send", 1);
  CHECK(w.shown().unserved);
  w.announce("far", serving({"send"}, "other"));
  const auto in_q = [&] { return w.list({.queue = "q", .type = "send"}).types.at(0); };
  CHECK(in_q().unserved);
  w.announce("w1", serving({"send", "send", "idle"}));
  w.announce("w2", WorkerProfile{.queues = {{"q", {"send"}, true}}});
  CHECK(std::pair(in_q().workers, in_q().unserved) == std::pair(2U, false));
  CHECK(std::pair(w.shown("idle").waiting, w.shown("idle").unserved) == std::pair(0UL, false));
  w.announce("w1", std::nullopt);
  w.announce("w2", WorkerProfile{.queues = {{"q", {}, true}}});
  w.later(34s);
  CHECK(std::pair(in_q().workers, in_q().unserved) == std::pair(1U, false));
  w.later(1s);
  CHECK(std::pair(in_q().workers, in_q().unserved) == std::pair(0U, true));
}

TEST_CASE("a REST worker without a profile may know any type, also between its polls") {
  const Rules rules = GENERATE(Rules::k7, kRulesNewest);
  World w(rules);
  w.make("send", 1, "q", 1h);
  w.make("other", 1, "unpolled");
  w.run(AttachSession{test::session_of(2), ConnEpoch(1), {}, "rest", true, {}, false, "ann"},
        w.m.incarnation);
  w.run(World::demand_of(2, 1), w.m.incarnation);
  CHECK_FALSE(w.shown("other").unserved);  // This leader may not have heard it yet.
  w.later(25s);
  CHECK_FALSE(w.shown().unserved);
  CHECK(w.shown("other").unserved == (rules == kRulesNewest));
  w.run(SessionEndWait{test::session_of(2), ConnEpoch(1), LineId(1)}, w.m.incarnation);
  CHECK_FALSE(w.shown().unserved);

  w.announce("rest", serving({}), user("bob", {"consume:*"}));
  CHECK_FALSE(w.shown().unserved);
  const Caller ann = user("ann", {"consume:q"});
  w.announce("rest", serving({}), ann);
  CHECK(w.shown().unserved);
  w.announce("rest", std::nullopt, ann);
  w.make("send", 1);
  CHECK(w.shown().unserved);
}

TEST_CASE(
    "a type stays unserved while a worker that does not know it holds and postpones its task") {
  World w;
  w.announce("test", serving({"other"}));
  w.make("send", 2);
  const Grant grant = w.claim();
  CHECK(w.shown().unserved);
  w.end(kRelease, grant, 5s);
  CHECK(w.shown().unserved);
}

TEST_CASE("agents know their types in any case") {
  World w;
  w.make("Render", 1, "q", 1h);
  w.run(AttachSession{test::session_of(2),
                      ConnEpoch(1),
                      {},
                      "a1",
                      false,
                      AgentProfile{1, {"RENDER", "render", "Scan", ""}}},
        w.m.incarnation);
  w.run(World::demand_of(2, 1), w.m.incarnation);
  const client::TypePage page = w.list();
  REQUIRE(page.types.size() == 2);
  CHECK(std::tuple(page.types[0].type, page.types[0].workers, page.types[0].unserved) ==
        std::tuple("Render", 1U, false));
  CHECK(page.types[1].type == "Scan");
}

TEST_CASE(
    "a profile beyond the limits is refused, and queues without the right to consume are left "
    "out") {
  const MonoTime now{1h};
  WorkerProfiles profiles(now);
  const Caller ann = user("ann", {"consume:q", "look:*"});
  const std::string too_long(201, 'x');
  for (const WorkerProfile& bad :
       {WorkerProfile{.host = too_long}, WorkerProfile{.software = "\xff"}, serving({too_long}),
        serving({}, ""), serving(numbered("t", 1025)),
        serving(numbered(std::string(100, 't'), 500)),
        WorkerProfile{.queues = std::vector<client::ServedQueue>(65, {"q"})}})
    CHECK(profiles.announce(ann, "w", bad, now).code() == ErrorCode::kInvalidArgument);
  for (const std::string& name : {std::string(), too_long})
    CHECK(profiles.announce(ann, name, serving({}), now).code() == ErrorCode::kInvalidArgument);
  CHECK(profiles.bytes() == 0);

  REQUIRE(
      profiles.announce(ann, "w", WorkerProfile{.queues = {{"q", {"a"}}, {"theirs", {"b"}}}}, now)
          .ok());
  REQUIRE(profiles.announce(user("bob", {"consume:*"}), "w", std::nullopt, now).ok());
  CHECK(profiles.find("ann", "w", now).value().queues ==
        std::vector<client::ServedQueue>{{"q", {"a"}}});
}

TEST_CASE("equal workers share their types, and one user cannot take the room of all") {
  const MonoTime now{1h};
  WorkerProfiles profiles(now);
  const Caller ann = user("ann", {"consume:*"});
  const WorkerProfile usual = serving(numbered("shop.tasks.function_", 300));
  for (const std::string& name : numbered("w", 100))
    REQUIRE(profiles.announce(ann, name, usual, now).ok());
  CHECK(profiles.bytes() < 70'000);

  Status status;
  for (int i = 0; status.ok(); ++i) {
    const std::string name = "odd" + std::to_string(i);
    status =
        profiles.announce(ann, name, serving(numbered(name + std::string(180, 't'), 250)), now);
  }
  CHECK(status.code() == ErrorCode::kRetryLater);
  CHECK(profiles.bytes() <= WorkerProfiles::kBytesMax / 4);
  CHECK(profiles.announce(ann, "w0", usual, now).ok());
  CHECK(profiles.announce(user("bob", {"consume:*"}), "w", usual, now).ok());
  profiles.expire(now + WorkerProfiles::kNameKept);
  CHECK(profiles.bytes() == 0);
}

TEST_CASE("pages of consumers with large profiles fit a frame, and list each consumer once") {
  using namespace baton::center::testing;
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");
  v1::Query announcement;
  baton::to_wire(serving(numbered(std::string(190, 't'), 240)),
                 announcement.mutable_worker_announce()->mutable_profile());
  announcement.mutable_worker_announce()->set_name("w");
  REQUIRE(manager.ask_client(announcement).code() == v1::OK);
  std::vector<v1::Command> attaches(30);
  for (std::uint64_t i = 0; i < attaches.size(); ++i)
    encode_command(AttachSession{test::session_of(i + 1), ConnEpoch(1), {}, i == 0 ? "old" : "w"},
                   &attaches[i]);
  manager.send(attaches);

  v1::Query query;
  query.mutable_consumer_list();
  const v1::ConsumerPage first = manager.ask_client(query).answer().consumers();
  CHECK(first.ByteSizeLong() <= frame_bytes_max_of(0));
  query.mutable_consumer_list()->set_cursor(first.next());
  const v1::ConsumerPage second = manager.ask_client(query).answer().consumers();
  CHECK(first.consumer_size() + second.consumer_size() == 30);
  CHECK(second.next().empty());
  CHECK_FALSE(first.consumer(0).has_profile());
  CHECK(second.consumer(0).profile().queue(0).type_size() == 240);
}

}  // namespace types_test

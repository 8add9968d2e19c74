// BearerClaims against a real center and real managers.
#include "client/bearer/bearer_claims.h"

#include <array>
#include <deque>
#include <optional>

#include "tests/sim/door/door_cluster.h"
#include "tests/sim/door/http_callers.h"
#include "tests/support/catch.h"

namespace baton::sim {
namespace {

using client::ClaimWish;
using client::Delivery;
using client::TaskState;

SimPlan calm_plan(SyncMode sync) {
  SimPlan plan;
  plan.sync = sync;
  plan.sync_time_max = plan.worker_delay_max = 1ms;
  plan.stretch_bytes = 20'000;
  plan.snapshot_log_bytes = 1 << 20;
  return plan;
}

// Bearers at the first two managers; tasks come from the last two, answers from the last.
class BearerWorld {
 public:
  using Taken = std::optional<Result<std::vector<Delivery>>>;

  explicit BearerWorld(SyncMode sync = SimPlan().sync) : world(1, calm_plan(sync)) { run_for(1s); }
  ~BearerWorld() { CHECK(world.failures.empty()); }

  client::ClientOptions at(std::size_t manager) {
    return {.managers = {manager_address(DoorCluster::host(manager)).to_string()},
            .seed = world.scheduler.random().next() | 1};
  }
  void run_for(Duration length) { world.scheduler.run_for(length); }
  template <class T>
  T await(std::optional<T>& value) {
    REQUIRE(world.scheduler.run_until([&] { return value.has_value(); }, 1min));
    return *value;
  }
  // Returns the value that `call` passes to its callback.
  template <class T, class Call>
  T answer_of(Call call) {
    std::optional<T> value;
    call([&value](T got) { value = std::move(got); });
    CHECK_FALSE(value.has_value());
    return await(value);
  }

  TaskId produce(const std::string& payload = "work", const TaskOptions& options = {}) {
    std::swap(producer, other_producer);
    const auto outcome = answer_of<client::ProduceOutcome>(
        [&](auto done) { producer->produce("jobs", payload, options, done); });
    REQUIRE(outcome.confirmed());
    return outcome.task;
  }
  Taken& wish(std::uint32_t tasks_max, Duration wait) {
    Taken& taken = wishes.emplace_back();
    last_wish = here->take({"ada", {"jobs"}, tasks_max, 3s, wait},
                           [&taken](auto got) { taken = std::move(got); });
    return taken;
  }
  std::vector<Delivery> tasks_of(Taken& taken) {
    REQUIRE(await(taken).status().to_string() == "ok");
    return taken->value();
  }
  std::vector<Delivery> take(std::uint32_t tasks_max) { return tasks_of(wish(tasks_max, 0s)); }
  client::ShownClaim take_one() {
    const Delivery task = take(1).at(0);
    return {task.task, task.token};
  }
  template <class Call>
  ErrorCode code_of(Call call) {
    return answer_of<client::OperationResult>(call).status.code();
  }
  ErrorCode ack(client::ShownClaim claim, const std::string& result = "") {
    return code_of([&](auto done) { there->ack(claim, result, {}, done); });
  }
  client::TaskInfo show(TaskId task) {
    return answer_of<Result<client::TaskInfo>>([&](auto done) { admin.task(task, 5s, done); })
        .value();
  }
  std::uint64_t grants() {
    return answer_of<Result<client::CenterInfo>>([&](auto done) { admin.center_status(5s, done); })
        .value()
        .grants;
  }
  std::vector<client::ConsumerInfo> consumers() {
    return answer_of<Result<client::ConsumerPage>>(
               [&](auto done) { admin.list_consumers(10, "", 5s, done); })
        .value()
        .consumers;
  }

  SimWorld world;
  DoorCluster cluster{world};
  SimLife life{world, "callers", SimClock()};
  client::EmbeddedContext context{life.loop, life.transport, life.logger};
  std::unique_ptr<client::BearerClaims> here = client::open_bearer_claims(context, at(0)).value();
  std::unique_ptr<client::BearerClaims> there = client::open_bearer_claims(context, at(1)).value();
  std::unique_ptr<client::Client> second = client::open_embedded(context, at(1)).value();
  std::unique_ptr<client::Client> third = client::open_embedded(context, at(2)).value();
  std::unique_ptr<client::Producer> producer = second->make_producer();
  std::unique_ptr<client::Producer> other_producer = third->make_producer();
  client::Admin& admin = third->admin();
  std::deque<Taken> wishes;
  client::BearerClaims::WishId last_wish = 0;
};

TEST_CASE_METHOD(BearerWorld, "another manager ends a bearer claim whose own is dead") {
  const TaskId task = produce();
  const auto claim = take_one();
  cluster.manager(0).kill(1h);
  run_for(1s);
  CHECK(ack({task, claim.token.next()}) == ErrorCode::kClaimSuperseded);
  // To the center, a token that it has not granted yet is a sign of a restore.
  REQUIRE(world.failures.size() == 1);
  CHECK_THAT(world.failures.front().what, Catch::Contains("the ledger may have gone back"));
  world.failures.clear();
  CHECK(ack(claim, "the result") == ErrorCode::kOk);
  CHECK(ack(claim, "a repetition") == ErrorCode::kOk);
  // The stretch of the result is closed, and collected.
  for (int i = 0; i < 4; ++i) produce(std::string(20'000, 'x'));
  cluster.manager(1).kill(1s);
  run_for(70s);
  const auto result =
      answer_of<Result<client::TaskResult>>([&](auto done) { admin.task_result(task, 5s, done); });
  CHECK(result.value().result == "the result");
}

TEST_CASE_METHOD(BearerWorld, "a task with pieces waits for a caller that can read them") {
  const TaskId task = produce();
  client::ShownClaim claim = take_one();
  claim.workflow = WorkflowOptions{.keep = 0};
  REQUIRE(code_of([&](auto done) {
            here->suspend(claim, {.delay = 0s, .saved = {.checkpoint = "piece"}}, done);
          }) == ErrorCode::kOk);
  const TaskId plain = produce();

  CHECK(tasks_of(wish(1, 2s)).at(0).task == plain);
  CHECK(ack({plain, show(plain).token}) == ErrorCode::kOk);
  CHECK(tasks_of(wish(1, 12s)).empty());
  const auto taken = answer_of<Result<std::vector<Delivery>>>([&](auto done) {
    here->take({.consumer = "ada", .queues = {"jobs"}, .wait = 6s, .reads_pieces = true}, done);
  });
  const Delivery& delivery = taken.value().at(0);
  CHECK(delivery.task == task);
  CHECK(delivery.checkpoint_pieces == 1);
  CHECK(delivery.attempt == 1);
}

TEST_CASE_METHOD(BearerWorld, "no other worker gets a task during the grace after its time limit") {
  run_for(15s);  // beyond the grace of a new center
  produce("work", {.attempt_timeout = 1s});
  const auto claim = take_one();
  CHECK(code_of([&](auto done) { there->renew(claim, 10s, done); }) == ErrorCode::kOk);
  cluster.manager(1).kill(1h);
  CHECK(tasks_of(wish(1, 10'500ms)).empty());
  CHECK(tasks_of(wish(1, 3s)).at(0).expiries == 1);
}

TEST_CASE_METHOD(BearerWorld, "a bearer claim lasts as long as its bearer renews it, no longer") {
  const TaskId task = produce();
  const auto claim = take_one();
  CHECK_FALSE(show(task).started);
  for (int i = 0; i < 8; ++i) {  // beyond the grace of a new center
    run_for(2s);
    CHECK(code_of([&](auto done) { there->renew(claim, {}, done); }) == ErrorCode::kOk);
  }
  CHECK(show(task).started);
  // Polling does not renew a claim.
  CHECK(tasks_of(wish(1, 2s)).empty());
  CHECK(tasks_of(wish(1, 2500ms)).at(0).expiries == 1);
  CHECK(ack(claim) == ErrorCode::kClaimSuperseded);
}

TEST_CASE_METHOD(BearerWorld,
                 "failed and cut off attempts count together against the bound of all") {
  const TaskId task = produce("work", {.type = "letter", .name = "May", .max_total_attempts = 2});
  const auto claim = take_one();
  there->save(claim, {.checkpoint = "page 4"}, {});
  CHECK(code_of([&](auto done) { there->nack(claim, "no", {.delay = 0ms}, done); }) ==
        ErrorCode::kOk);
  const Delivery again = tasks_of(wish(1, 2s)).at(0);
  CHECK(again.checkpoint == "page 4");
  CHECK(again.options.name == "May");
  run_for(kGraceAfterTermStart + 5s);
  const client::TaskInfo info = show(task);
  CHECK(info.state == TaskState::kDead);
  CHECK(info.type == "letter");
  CHECK(info.name == "May");
}

TEST_CASE_METHOD(BearerWorld, "a wish without a wait gets all that was confirmed, at any manager") {
  CHECK(take(10).empty());
  for (int i = 0; i < 100; ++i) produce();
  CHECK(take(1000).size() == 100);
  // This also holds when the center is informed late.
  world.network.block(DoorCluster::host(2), "center");
  world.scheduler.after(200ms, [this] { world.network.heal(); });
  produce();
  produce();
  CHECK(take(10).size() == 2);
  CHECK(grants() == 102);
}

TEST_CASE_METHOD(BearerWorld, "credit that a wish leaves over draws no task") {
  Taken& many = wish(10, 20s);
  Taken& one = wish(1, 20s);
  run_for(1s);
  produce();
  CHECK(tasks_of(many).size() == 1);
  for (int i = 0; i < 5; ++i) produce();
  CHECK(tasks_of(one).size() == 1);
  CHECK(take(10).size() == 4);
  for (int i = 0; i < 5; ++i) produce();
  CHECK(take(1).size() == 1);
  CHECK(grants() == 7);
}

TEST_CASE_METHOD(BearerWorld, "whenever a wish is withdrawn, its task has had no attempt") {
  take(1);
  const TaskId task = produce();
  for (int events = 0;; ++events) {
    CAPTURE(events);
    const Taken& taken = wish(2, 20s);
    for (int i = 0; i < events && !taken; ++i) world.scheduler.step();
    if (taken) break;
    here->withdraw(last_wish);
    run_for(50ms);
    CHECK_FALSE(taken.has_value());
    REQUIRE(show(task).state == TaskState::kReady);
  }
  CHECK(tasks_of(wishes.back()).at(0).attempt == 1);
  CHECK(grants() > 1);
}

TEST_CASE_METHOD(BearerWorld, "an answer has at most 4 MiB, and the next wish draws no more") {
  for (int i = 0; i < 9; ++i) produce(std::string(1 << 20, 'x'));
  CHECK(take(100).size() == 4);
  run_for(500ms);
  const std::uint64_t before = grants();
  const auto next = take(100);
  CHECK(next.size() == 4);
  CHECK(next.at(0).attempt == 1);
  CHECK(grants() == before + 4);
}

TEST_CASE_METHOD(BearerWorld,
                 "many loops of one consumer go past its window, a grant for each task") {
  constexpr std::size_t kTasks = 1100;
  for (std::size_t i = 0; i < kTasks; ++i)
    producer->produce("jobs", "work", client::ProduceCallback());
  std::size_t acked = 0;
  std::function<void()> loop = [&] {
    here->take({"ada", {"jobs"}, 1, 0s, 20s}, [&](const auto& taken) {
      const Delivery& task = taken.value().at(0);
      there->ack({task.task, task.token}, "", {}, [&](const client::OperationResult& result) {
        acked += result.status.ok() ? 1 : 0;
        loop();
      });
    });
  };
  for (int i = 0; i < 64; ++i) loop();
  REQUIRE(world.scheduler.run_until([&] { return acked == kTasks; }, 10s));
  CHECK(grants() == kTasks);
}

TEST_CASE_METHOD(BearerWorld, "who polls is one consumer with its name, also after a break") {
  produce();
  CHECK(ack(take_one()) == ErrorCode::kOk);
  const auto before = consumers();
  REQUIRE(before.size() == 1);
  CHECK(before[0].name == "ada");
  CHECK(before[0].bearer);
  CHECK(before[0].connected);
  run_for(70s);
  CHECK_FALSE(consumers().at(0).connected);
  produce();
  CHECK(ack(take_one()) == ErrorCode::kOk);
  CHECK(consumers().at(0).session == before[0].session);
}

TEST_CASE_METHOD(BearerWorld, "a session is kept while its worker waits at other managers") {
  CHECK(tasks_of(wish(1, 15s)).empty());
  run_for(85s);
  CHECK(consumers().at(0).connected);
  run_for(15s);
  CHECK_FALSE(consumers().at(0).connected);
}

TEST_CASE_METHOD(BearerWorld,
                 "bearers are told that the center is away, and go on when it is back") {
  produce();
  const auto claim = take_one();
  CHECK(code_of([&](auto done) { there->renew(claim, {}, done); }) == ErrorCode::kOk);
  Taken& patient = wish(1, 50s);
  run_for(100ms);
  cluster.center().kill(20s);
  CHECK(await(wish(1, 0s)).status().code() == ErrorCode::kUnavailable);
  CHECK(ack(claim) == ErrorCode::kUnavailable);
  const TaskId next = produce();
  CHECK(tasks_of(patient).at(0).task == next);
  CHECK(ack(claim) == ErrorCode::kOk);
}

TEST_CASE_METHOD(BearerWorld, "waits can be ended, and leave nothing that keeps a queue") {
  const Taken& taken = wish(1, 1h);
  run_for(1s);
  here->end_waits();
  run_for(100ms);
  REQUIRE(taken.has_value());
  CHECK(taken->value().empty());
  const int tasks = GENERATE(1, 20);
  for (int i = 0; i < tasks; ++i) {
    produce();
    ack(take_one());
  }
  if (tasks > 1) run_for(200ms);  // a busy consumer keeps its line for a moment
  CHECK(answer_of<Status>([&](auto done) { admin.remove_queue("jobs", 5s, done); }).ok());
}

TEST_CASE_METHOD(BearerWorld, "wrong wishes and operations of bearers are refused, and too many") {
  for (const ClaimWish& wrong : {ClaimWish{"ada", {"no queue"}},
                                 {"ada", {"jobs"}, 0},
                                 {"ada", {"jobs"}, 1025},
                                 {"ada", {"jobs"}, 1, 1s},
                                 {"ada", {"jobs"}, 1, 0s, -1s}}) {
    const auto taken = answer_of<Taken::value_type>([&](auto done) { here->take(wrong, done); });
    CHECK(taken.status().code() == ErrorCode::kInvalidArgument);
  }
  const TaskId task = produce();
  const auto claim = take_one();
  CHECK_FALSE(is_retriable(ack({TaskId(task.value() + 100), claim.token})));
  CHECK(ack(claim, std::string(kResultBytesMax + 1, 'x')) == ErrorCode::kTooLarge);
  CHECK(ack(claim, std::string(kResultBytesMax, 'x')) == ErrorCode::kOk);
  for (int i = 0; i < 8192; ++i) wish(1, 20s);
  CHECK(await(wish(1, 20s)).status().code() == ErrorCode::kRetryLater);
}

TEST_CASE_METHOD(BearerWorld, "a native claim reports its start, and no bearer can end it") {
  const TaskId task = produce();
  std::optional<client::Claim> claim;
  const auto consumer = third->make_consumer({.queues = {"jobs"}},
                                             {.on_task = [&](client::Claim got) { claim = got; }});
  CHECK(ack({task, await(claim).delivery().token}) == ErrorCode::kClaimSuperseded);
  CHECK(code_of([&](auto done) { claim->report_start(done); }) == ErrorCode::kOk);
  CHECK(show(task).started);
  CHECK(code_of([&](auto done) { claim->ack("", done); }) == ErrorCode::kOk);
}

TEST_CASE_METHOD(BearerWorld,
                 "beyond 4,096 consumers an idle one makes room, and one that waits does not") {
  const auto poll = [this](int number) {
    return here->take({"worker" + std::to_string(number), {"jobs"}, 1, 0s, 1min},
                      [](const auto&) { FAIL_CHECK("a wait has ended"); });
  };
  const auto first = poll(0);
  for (int i = 1; i < 4096; ++i) poll(i);
  CHECK(await(wish(1, 0s)).status().code() == ErrorCode::kRetryLater);
  here->withdraw(first);
  const Taken& admitted = wish(1, 0s);
  CHECK(await(wish(0, 0s)).status().code() == ErrorCode::kInvalidArgument);
  CHECK_FALSE(admitted.has_value());  // its refusal would have come first
}

// ---- idle workers ----

// Its polls last 2 s, so that the center repeats each with a step. Daemons serve requests while they sync.
class IdleWorld : public BearerWorld {
 public:
  static constexpr Millis kPoll = 2s;
  // Longer than any exchange with the center, and much shorter than the time between two ticks.
  static constexpr Duration kSoon = 60ms;

  IdleWorld() : BearerWorld(SyncMode::kWorker) {
    for (int i = 0; i < 2; ++i) CHECK(tasks_of(poll()).empty());
  }

  Taken& poll() { return wish(1, kPoll); }
  void send(const std::string& queue = "jobs", const TaskOptions& options = {}) {
    producer->produce(queue, "work", options, client::ProduceCallback());
  }
  // The simulator slows the commits of a daemon only if that has started as a replica.
  void slow_down_center() {
    cluster.center().set_replicated([](const auto&...) {});
    cluster.center().kill(100ms);
    run_for(5s);
    CHECK(tasks_of(poll()).empty());
    cluster.center().slow_every_sync(100ms, 1min);
    run_for(3500ms);
  }
  // Expects one ready task, which nobody was granted since `granted` grants.
  void finish_untouched(std::uint64_t granted) {
    CHECK(grants() == granted);
    CHECK(ack(take_one()) == ErrorCode::kOk);
  }
  std::uint64_t waiting() {
    const auto shown = answer_of<Result<client::QueueDetail>>(
        [&](auto done) { admin.show_queue("jobs", 5s, done); });
    return shown.ok() ? shown.value().info.waiting : 0;
  }

  // Sends the request of the JavaScript package. That of the Python package waits for 5 s.
  void ask(std::size_t worker, int tasks_max, std::size_t turn, HttpCallers::Replied replied) {
    const nlohmann::json body{{"queues", {"mail", "reports", "index"}},
                              {"worker", "worker-" + std::to_string(worker)},
                              {"max", tasks_max},
                              {"lease", 30},
                              {"wait", 4}};
    callers_.ask_once({"/claims", body, "", turn % DoorCluster::kManagers}, 1min,
                      std::move(replied));
  }
  void start_workers(std::size_t count, bool change_managers = false) {
    read_answers();
    for (std::size_t number = 0; number < count; ++number) {
      work(number, number, change_managers ? 1 : 0);
      run_for(Duration(4s) / static_cast<int>(count));
    }
  }
  struct Growth {
    double entries_a_second = 0;
    double megabytes_a_day = 0;
  };
  Growth growth_in(std::chrono::seconds length) {
    const auto audit = [this] {
      return answer_of<Result<client::AuditInfo>>([&](auto done) { admin.audit_status(5s, done); })
          .value();
    };
    const client::AuditInfo before = audit();
    run_for(length);
    const client::AuditInfo after = audit();
    const auto seconds = static_cast<double>(length.count());
    return {static_cast<double>(after.archive_last - before.archive_last) / seconds,
            static_cast<double>(after.archive_bytes - before.archive_bytes) / seconds * 0.0864};
  }

  int polls_answered = 0;
  bool has_one_name = false;

 private:
  void read_answers() {
    callers_.poll();
    world.scheduler.after(10ms, [this] { read_answers(); });
  }
  void work(std::size_t number, std::size_t turn, std::size_t step) {
    ask(has_one_name ? 0 : number, 4, turn, [=, this](const HttpReply& reply) {
      polls_answered += reply.status == 200 ? 1 : 0;
      work(number, turn + step, step);
    });
  }

  HttpCallers callers_{world, cluster};
};

TEST_CASE_METHOD(IdleWorld, "200 idle workers cause the ticks' entries, and under 50 MB a day") {
  const bool change_managers = GENERATE(false, true);
  start_workers(200, change_managers);
  run_for(change_managers ? 13s : 5s);
  polls_answered = 0;
  const Growth growth = growth_in(9s);
  CHECK(polls_answered >= 400);
  CHECK(growth.entries_a_second < 1.2);
  CHECK(growth.megabytes_a_day < 25);
}

TEST_CASE_METHOD(IdleWorld,
                 "idle workers with one name cause no entries, and are stopped together") {
  has_one_name = true;
  start_workers(40);
  run_for(13s);
  CHECK(growth_in(8s).entries_a_second < 1.2);
  polls_answered = 0;
  ask(0, 0, 0, [](const HttpReply&) {});
  run_for(kSoon);
  CHECK(polls_answered >= 13);  // a third of them
}

TEST_CASE_METHOD(IdleWorld, "idle workers cause no entries beside tasks that are held back") {
  QueueChange change;
  SECTION("by a pause") { change.paused = true; }
  SECTION("by a limit") { change.max_in_flight = 1; }
  REQUIRE(answer_of<Status>([&](auto done) { admin.set_queue("mail", change, 5s, done); }).ok());
  for (int i = 0; i < 3; ++i) send("mail");
  start_workers(40);
  run_for(5s);
  // While a task is claimed, there are ten ticks a second.
  CHECK(growth_in(8s).entries_a_second < (change.paused ? 1.2 : 11.0));
}

TEST_CASE_METHOD(IdleWorld, "a task that comes as a poll ends goes to that poll, or to nobody") {
  const bool is_delayed = GENERATE(false, true);
  std::array<int, 2> polls_with{};
  for (Duration early = 20ms; early > -6ms; early -= 700us) {
    CAPTURE(is_delayed, early.count());
    CHECK(tasks_of(poll()).empty());
    const std::uint64_t granted = grants();
    Taken& taken = poll();
    run_for(kPoll - early - (is_delayed ? 500ms : 0ms));
    send("jobs", {.delay = is_delayed ? 500ms : 0ms});
    const std::vector<Delivery> tasks = tasks_of(taken);
    ++polls_with.at(tasks.size());
    run_for(1200ms);
    if (tasks.empty()) {
      finish_untouched(granted);
    } else {
      CHECK(ack({tasks[0].task, tasks[0].token}) == ErrorCode::kOk);
    }
    CHECK(grants() == granted + 1);
  }
  CHECK(polls_with[0] > 0);
  CHECK(polls_with[1] > 0);
}

TEST_CASE_METHOD(IdleWorld,
                 "a task that comes between two polls, or as one begins, needs no tick") {
  const Duration gap = GENERATE(30ms, 1500ms);
  for (Duration early = 20ms; early > -6ms; early -= 700us) {
    CAPTURE(gap.count(), early.count());
    CHECK(tasks_of(poll()).empty());
    world.scheduler.after(gap - early, [this] { send(); });
    run_for(gap);
    const Taken& taken = poll();
    run_for(kSoon);
    REQUIRE(taken.has_value());
    const Delivery task = taken->value().at(0);
    CHECK(ack({task.task, task.token}) == ErrorCode::kOk);
  }
  CHECK(grants() == 38);
}

TEST_CASE_METHOD(IdleWorld, "a task that is being synced as a poll ends goes to that poll") {
  slow_down_center();
  Taken& taken = poll();
  run_for(kPoll - 50ms);
  send();
  CHECK(tasks_of(taken).size() == 1);
}

TEST_CASE_METHOD(IdleWorld, "a task that is being synced as a poll begins needs no tick") {
  slow_down_center();
  send();
  run_for(50ms);
  const Taken& taken = poll();
  run_for(400ms);
  REQUIRE(taken.has_value());
  CHECK(taken->value().size() == 1);
}

TEST_CASE_METHOD(IdleWorld, "an idle worker that has hung up is granted nothing") {
  poll();
  run_for(GENERATE(20ms, 1500ms));
  here->withdraw(last_wish);
  run_for(20ms);
  produce();
  run_for(3s);
  finish_untouched(0);
}

TEST_CASE_METHOD(IdleWorld, "a poll that has ended gets no task after a restart") {
  produce("work", {.delay = kPoll + 500ms});
  CHECK(tasks_of(poll()).empty());
  (GENERATE(true, false) ? cluster.center() : cluster.manager(0)).kill(1s);
  run_for(10s);
  finish_untouched(0);
}

TEST_CASE_METHOD(IdleWorld, "a poll outlasts a restart, and leaves no line behind") {
  Taken& taken = wish(2, 20s);
  if (GENERATE(true, false)) {
    run_for(1200ms);
    here->end_waits();
    CHECK(tasks_of(taken).empty());
    wish(2, 20s);
  }
  run_for(GENERATE(20ms, 1500ms));
  (GENERATE(true, false) ? cluster.center() : cluster.manager(0)).kill(1s);
  run_for(10s);
  CHECK(waiting() == 1);
  produce();
  run_for(kSoon);
  REQUIRE(wishes.back().has_value());
  CHECK(wishes.back()->value().size() == 1);
  produce();
  run_for(2s);
  CHECK(waiting() == 0);
  CHECK(grants() == 1);
}

TEST_CASE_METHOD(IdleWorld, "lists show an idle worker as waiting exactly while it polls") {
  for (int i = 0; i < 3; ++i) {
    CHECK(consumers().at(0).queues.empty());
    Taken& taken = poll();
    run_for(20ms);
    CHECK(waiting() == 1);
    CHECK(consumers().at(0).queues == std::vector<std::string>{"jobs"});
    CHECK(tasks_of(taken).empty());
    CHECK(waiting() == 0);
  }
  produce();
  CHECK(ack(take_one()) == ErrorCode::kOk);
  CHECK(tasks_of(poll()).empty());
  CHECK(answer_of<Status>([&](auto done) { admin.remove_queue("jobs", 5s, done); }).ok());
  Taken& taken = poll();
  produce();
  CHECK(tasks_of(taken).size() == 1);
}

}  // namespace
}  // namespace baton::sim

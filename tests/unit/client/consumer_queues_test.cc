// One consumer that waits on several queues: a line for each, and one credit for all of them.
#include <map>
#include <set>

#include "common/base/random.h"
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

ConsumerOptions options_of(std::vector<std::string> queues, std::size_t concurrency) {
  ConsumerOptions options = options_for(concurrency);
  options.queues = std::move(queues);
  return options;
}

// Returns the next `count` demands by queue name.
std::map<std::string, Received> demands(FakeManager& manager, std::size_t count) {
  std::map<std::string, Received> found;
  for (std::size_t i = 0; i < count; ++i) {
    Received demand = manager.expect(v1::DEMAND);
    const std::string queue = demand.as<v1::Demand>().queue();
    CHECK(found.emplace(queue, demand).second);
  }
  return found;
}

std::uint32_t line(const Received& demand) { return demand.as<v1::Demand>().line(); }

// Simulates a manager and ledger whose queues never run empty. Lines are served in turn.
class TurnLedger {
 public:
  explicit TurnLedger(FakeManager& manager) : manager_(manager) {}

  // Accepts the next ATTACH and keeps the claims that it lists.
  void attach() {
    connection_ = manager_.expect(v1::ATTACH);
    const std::vector<std::uint64_t> named = held(connection_);
    std::erase_if(
        held_, [&](std::uint64_t token) { return std::ranges::find(named, token) == named.end(); });
    lines_.clear();
    credit_ = granted_ = 0;
    connection_.answer(v1::ATTACHED, attached(connection_, {held_.begin(), held_.end()}));
  }

  void pump() {
    for (const v1::FrameType type : {v1::HEARTBEAT, v1::OPERATIONS, v1::DEMAND}) {
      while (manager_.has(type)) {
        const Received frame = manager_.expect(type);
        if (frame.connection != connection_.connection) continue;  // lost with its connection
        if (type == v1::HEARTBEAT) frame.answer(v1::HEARTBEAT_DONE, v1::HeartbeatDone());
        if (type == v1::OPERATIONS) operate(frame);
        if (type == v1::DEMAND) demand(frame.as<v1::Demand>());
      }
    }
    while (!lines_.empty() && granted_ < credit_) grant();
  }

  [[nodiscard]] std::size_t peak() const { return peak_; }
  [[nodiscard]] std::size_t finished() const { return finished_.size(); }

 private:
  void demand(const v1::Demand& demand) {
    lines_[demand.line()] = demand.queue();
    credit_ = std::max(credit_, demand.total());
  }

  void operate(const Received& frame) {
    const auto message = frame.as<v1::Operations>();
    for (const v1::Operation& operation : message.operation()) {
      if (!finished_.insert(operation.seq()).second) continue;  // repeated
      held_.erase(operation.token());
      if (operation.wants_next() && !lines_.empty()) ++credit_;
    }
    frame.answer(v1::OPERATIONS_DONE, done(frame));
  }

  void grant() {
    auto next = lines_.upper_bound(served_);
    if (next == lines_.end()) next = lines_.begin();
    served_ = next->first;
    held_.insert(++token_);
    peak_ = std::max(peak_, held_.size());
    deliver(connection_, connection_.as<v1::Attach>().conn_epoch(),
            {{++granted_, token_, next->second, next->first}});
  }

  FakeManager& manager_;
  Received connection_;
  std::map<std::uint32_t, std::string> lines_;
  std::uint32_t served_ = 0;
  std::uint64_t credit_ = 0;
  std::uint64_t granted_ = 0;
  std::uint64_t token_ = 0;
  std::set<std::uint64_t> held_;
  std::set<std::uint64_t> finished_;  // numbers of operations
  std::size_t peak_ = 0;
};

TEST_CASE("a consumer opens one line per queue, and each delivery names its queue") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail", "bulk", "news"}, 4));
  const auto opened = demands(world.manager(), 3);
  std::set<std::uint32_t> lines;
  for (const auto& [queue, demand] : opened) {
    CHECK(total(demand) == 4);
    lines.insert(line(demand));
  }
  CHECK(lines == std::set<std::uint32_t>{1, 2, 3});

  deliver(
      world.greeted, 1,
      {{1, 71, "a letter", line(opened.at("mail"))}, {2, 72, "an issue", line(opened.at("news"))}});
  world.await_claims(2);
  CHECK(world.claim(0).delivery().queue == "mail");
  CHECK(world.claim(1).delivery().queue == "news");
}

TEST_CASE("credit that has grown is stated once, for all lines") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail", "bulk"}, 2));
  demands(world.manager(), 2);
  v1::Tasks tasks;
  tasks.set_conn_epoch(1);
  tasks.add_died(1);
  world.greeted.push(v1::TASKS, tasks);
  const Received grown = world.manager().expect(v1::DEMAND);
  CHECK(total(grown) == 3);
  world.run_for(1s);
  CHECK_FALSE(world.manager().has(v1::DEMAND));
}

TEST_CASE("claims from several queues never exceed the concurrency, even if connections break") {
  const std::uint64_t seed = 11;
  INFO("seed " << seed);
  ConsumerWorld world(1, seed);
  Random random(seed);
  world.start(options_of({"mail", "bulk", "news"}, 3));
  TurnLedger ledger(world.manager());
  ledger.attach();
  std::map<std::string, int> served;
  for (int step = 0; step < 3000; ++step) {
    world.run_for(1ms);
    ledger.pump();
    REQUIRE(ledger.peak() <= 3);
    REQUIRE(world.handler.claims.size() <= 3);
    if (random.one_in(100)) {
      world.manager().drop_connections();
      ledger.attach();
    }
    if (world.handler.claims.empty() || !random.one_in(2)) continue;
    const auto at = world.handler.claims.begin() +
                    static_cast<std::ptrdiff_t>(random.below(world.handler.claims.size()));
    const Claim claim = *at;
    world.handler.claims.erase(at);
    CHECK(claim.delivery().queue == claim.delivery().payload);  // the payload names the queue
    ++served[claim.delivery().queue];
    if (random.one_in(4)) {
      claim.nack("failed");
    } else {
      claim.ack();
    }
  }
  CHECK(ledger.peak() == 3);
  CHECK(ledger.finished() > 500);
  CHECK(served.size() == 3);
  for (const auto& [queue, count] : served) CHECK(count > 100);
  CHECK(world.handler.superseded.empty());
}

TEST_CASE("after a reconnect all lines are reopened, with the held claims subtracted") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail", "bulk"}, 3));
  const auto before = demands(world.manager(), 2);
  deliver(world.greeted, 1, {{1, 71, "x", line(before.at("bulk"))}});
  world.await_claims(1);
  world.manager().drop_connections();

  const Received second = attach(world.manager(), {71});
  CHECK(held(second) == std::vector<std::uint64_t>{71});
  const auto after = demands(world.manager(), 2);
  for (const auto& [queue, demand] : after) {
    CHECK(total(demand) == 2);
    CHECK(line(demand) == line(before.at(queue)));  // line numbers restart on each connection
  }
  deliver(second, 2, {{1, 72, "x", line(after.at("mail"))}});
  world.await_claims(2);
  CHECK(world.claim(1).delivery().queue == "mail");
  CHECK(world.handler.superseded.empty());
}

TEST_CASE("with every slot held the lines are opened without credit, which an answer then brings") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail", "bulk"}, 1));
  demands(world.manager(), 2);
  deliver(world.greeted, 1, {{1, 71}});
  world.await_claims(1);
  world.manager().drop_connections();
  attach(world.manager(), {71});
  for (const auto& [queue, demand] : demands(world.manager(), 2)) CHECK(total(demand) == 0);

  world.claim().ack();
  CHECK(answer_operation(world.manager()).wants_next());
}

TEST_CASE("a temporarily refused line is reopened under a higher number; the others continue") {
  ConsumerWorld world;
  world.start_attached(options_of({"new", "mail"}, 1));
  auto opened = demands(world.manager(), 2);
  opened.at("new").refuse(v1::RETRY_LATER);
  // The manager may know the line although its ledger does not.
  CHECK(world.manager().expect(v1::END_WAIT).as<v1::EndWait>().line() == 1);

  std::uint32_t highest = 2;
  for (int times = 0; times < 8; ++times) {
    auto again = demands(world.manager(), 2);
    CHECK(line(again.at("mail")) == 2);  // its line is open: it states the total for both
    CHECK(total(again.at("mail")) == total(again.at("new")));
    CHECK(line(again.at("new")) > highest);
    highest = line(again.at("new"));
    // Meanwhile the other queue is served without delay.
    const auto count = static_cast<std::uint64_t>(times) + 1;
    deliver(world.greeted, 1, {{count, 70 + count, "x", 2}});
    world.await_claims(count);
    const MonoTime before = world.now();
    world.handler.claims.back().ack();
    const Received operations = world.manager().expect(v1::OPERATIONS);
    CHECK(world.now() - before < 20ms);
    operations.answer(v1::OPERATIONS_DONE, done(operations));
    again.at("new").refuse(v1::RETRY_LATER);
    CHECK(world.manager().expect(v1::END_WAIT).as<v1::EndWait>().line() == highest);
  }

  const auto last = demands(world.manager(), 2);
  CHECK(line(last.at("new")) > highest);
  deliver(world.greeted, 1, {{9, 99, "x", line(last.at("new"))}});
  world.await_claims(9);
  CHECK(world.handler.claims.back().delivery().queue == "new");
  CHECK(world.manager().greeted() == 1);
}

TEST_CASE("a refused increase of credit reopens the line that stated it") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail", "bulk"}, 1));
  demands(world.manager(), 2);
  v1::Tasks tasks;
  tasks.set_conn_epoch(1);
  tasks.add_died(1);
  world.greeted.push(v1::TASKS, tasks);
  const Received grown = world.manager().expect(v1::DEMAND);
  CHECK(line(grown) == 1);
  grown.refuse(v1::UNAVAILABLE);
  CHECK(world.manager().expect(v1::END_WAIT).as<v1::EndWait>().line() == 1);
  const auto again = demands(world.manager(), 2);
  CHECK(total(again.at("bulk")) == 2);
  CHECK(line(again.at("bulk")) == 2);
  CHECK(line(again.at("mail")) == 3);
}

TEST_CASE("a permanently refused line ends the consumer with the reason") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail", "bulk"}, 1));
  demands(world.manager(), 2).at("bulk").refuse(v1::INVALID_ARGUMENT);
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kRefused);
  CHECK(world.handler.summary->status.code() == ErrorCode::kInvalidArgument);
}

TEST_CASE("a delivery for an unknown line is dropped, and the consumer reconnects") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail", "bulk"}, 1));
  demands(world.manager(), 2);
  deliver(world.greeted, 1, {{1, 71, "x", 3}});
  CHECK(world.manager().expect(v1::ATTACH).as<v1::Attach>().conn_epoch() == 2);
  CHECK(world.handler.claims.empty());
}

TEST_CASE("every line is ended, and the consumer ends with the last of them") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail", "bulk", "news"}, 1));
  const auto opened = demands(world.manager(), 3);
  world.consumer->stop(Consumer::StopMode::kFinish);
  std::vector<Received> ends;
  std::set<std::uint32_t> lines;
  for (int i = 0; i < 3; ++i) {
    ends.push_back(world.manager().expect(v1::END_WAIT));
    lines.insert(ends.back().as<v1::EndWait>().line());
  }
  CHECK(lines == std::set<std::uint32_t>{1, 2, 3});
  const auto wait_ended = [](const Received& end) {
    v1::WaitEnded ended;
    ended.set_line(end.as<v1::EndWait>().line());
    end.answer(v1::WAIT_ENDED, ended);
  };
  wait_ended(ends[0]);
  wait_ended(ends[2]);
  world.run_for(100ms);
  CHECK_FALSE(world.handler.summary.has_value());
  // A task that arrives while the last line ends is given back.
  deliver(world.greeted, 1, {{1, 71, "x", line(opened.at("bulk"))}});
  const Received released = world.manager().expect(v1::OPERATIONS);
  CHECK(released.as<v1::Operations>().operation(0).kind() == v1::RELEASE);
  released.answer(v1::OPERATIONS_DONE, done(released));
  wait_ended(ends[1]);
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kStopped);
  CHECK(world.handler.claims.empty());
}

TEST_CASE("a temporarily refused END_WAIT is retried") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail", "bulk"}, 1));
  demands(world.manager(), 2);
  world.consumer->stop(Consumer::StopMode::kFinish);
  const Received first = world.manager().expect(v1::END_WAIT);
  world.manager().expect(v1::END_WAIT).answer(v1::WAIT_ENDED, v1::WaitEnded());
  first.refuse(v1::UNAVAILABLE);
  const Received again = world.manager().expect(v1::END_WAIT);
  CHECK(again.as<v1::EndWait>().line() == first.as<v1::EndWait>().line());
  again.answer(v1::WAIT_ENDED, v1::WaitEnded());
  world.await_end();
}

TEST_CASE("tasks_max counts the tasks of all queues") {
  ConsumerWorld world;
  ConsumerOptions options = options_of({"mail", "bulk"}, 1);
  options.tasks_max = 3;
  world.start_attached(options);
  const auto opened = demands(world.manager(), 2);
  for (const char* queue : {"mail", "bulk", "mail"}) {
    const auto count = world.handler.claims.size() + 1;
    deliver(world.greeted, 1, {{count, 70 + count, "x", line(opened.at(queue))}});
    world.await_claims(count);
    world.handler.claims.back().ack();
    const Received operations = world.manager().expect(v1::OPERATIONS);
    CHECK(operations.as<v1::Operations>().operation(0).wants_next() == (count < 3));
    operations.answer(v1::OPERATIONS_DONE, done(operations));
  }
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kTasksMax);
  CHECK(world.handler.summary->handled == 3);
}

TEST_CASE("wait_max ends a consumer only if no queue delivered a task") {
  ConsumerWorld world;
  ConsumerOptions options = options_of({"mail", "bulk"}, 1);
  options.wait_max = 2s;
  world.start_attached(options);
  const auto opened = demands(world.manager(), 2);
  for (const char* queue : {"mail", "bulk", "mail"}) {
    world.run_for(1500ms);  // a task from any queue restarts the wait
    const auto count = world.handler.claims.size() + 1;
    deliver(world.greeted, 1, {{count, 70 + count, "x", line(opened.at(queue))}});
    world.await_claims(count);
    world.handler.claims.back().ack();
    answer_operation(world.manager());
  }
  const MonoTime free = world.now();
  const Received first = world.manager().expect(v1::END_WAIT);
  CHECK(world.now() - free >= 2s);
  CHECK(world.now() - free < 2500ms);
  first.answer(v1::WAIT_ENDED, v1::WaitEnded());
  world.manager().expect(v1::END_WAIT).answer(v1::WAIT_ENDED, v1::WaitEnded());
  world.await_end();
  CHECK(world.handler.summary->end == ConsumerEnd::kNothingCame);
  CHECK(world.handler.summary->handled == 3);
}

TEST_CASE("a consumer names 1 to 64 queues, each once, and one when it waits for one task") {
  ClientWorld world;
  const auto refusal = [&](const ConsumerOptions& options) {
    return world.client().make_consumer(options, {}).status();
  };
  const auto many = [](std::size_t count) {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < count; ++i) names.push_back("q" + std::to_string(i));
    return names;
  };
  CHECK(refusal(options_of(many(64), 1)).ok());
  CHECK(refusal(options_of(many(65), 1)).message() == "a consumer waits on 1 to 64 queues");
  CHECK(refusal(options_of({}, 1)).code() == ErrorCode::kInvalidArgument);
  CHECK(refusal(options_of({"mail", "two words"}, 1)).code() == ErrorCode::kInvalidArgument);
  CHECK(refusal(options_of({"mail", "bulk", "mail"}, 1)).message() ==
        "the queue mail is named twice");
  ConsumerOptions one = options_of({"mail", "bulk"}, 1);
  one.task = TaskId(1071);
  CHECK(refusal(one).message() == "waiting for one task requires exactly one queue");
  one.queues.pop_back();
  CHECK(refusal(one).ok());
}

TEST_CASE("a single handler waits a moment for an earlier grant") {
  ConsumerWorld world;
  world.start_attached(options_of({"mail"}, 1));
  demands(world.manager(), 1);
  deliver(world.greeted, 1, {{2, 72, "second", 1}});
  world.run_for(50ms);
  CHECK(world.handler.claims.empty());
  const bool it_comes = GENERATE(true, false);
  if (it_comes) deliver(world.greeted, 1, {{1, 71, "first", 1}});
  world.await_claims(1);
  CHECK(world.claim(0).delivery().payload == (it_comes ? "first" : "second"));
}

}  // namespace
}  // namespace baton::client

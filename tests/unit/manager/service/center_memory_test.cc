// Tests what a real manager stores while a real center is short of memory. The test says how much
// memory the center's process uses.
#include <functional>
#include <memory>
#include <string>

#include "center/core/ledger.h"
#include "tests/support/fake_outbox.h"
#include "tests/unit/manager/service/cluster_world.h"

namespace center_memory_test {

using namespace baton;
using namespace baton::manager;
using namespace std::chrono_literals;

// It is so small that the gauge discounts nothing for a lack of tasks.
constexpr std::uint64_t kPercent = 100'000;

struct Memory {
  center::CenterOptions center_options() {
    center::CenterOptions options;
    options.memory = {.used = [this] { return used(); }, .limit = [this] { return limit; }};
    return options;
  }

  std::function<std::uint64_t()> used = [] { return 0; };
  std::uint64_t limit = 300 * kPercent;  // A third of it is the maximum.
};

struct World : Memory, ClusterWorld {
  World() : ClusterWorld(1, {}, Disks(), center_options()) { run_for(2s); }

  void use(std::uint64_t percent) {
    used = [percent] { return percent * kPercent; };
    run_for(1100ms);
  }

  v1::Produce request(std::uint32_t count = 1, const v1::TaskOptions& options = {}) {
    v1::Produce produce;
    produce.mutable_producer()->set_lo(++producers);
    produce.set_seq(1);
    produce.set_queue("mail");
    produce.mutable_length()->Resize(static_cast<int>(count), 1);
    *produce.add_options() = options;
    return produce;
  }
  v1::ProducedRun send(const v1::Produce& produce) {
    outbox.sent.clear();
    const std::string payloads(static_cast<std::size_t>(produce.length_size()), 'x');
    REQUIRE(parts("m1").produce.on_produce(produce, payloads, {outbox, 1, 1}).ok());
    until([this] { return !outbox.sent.empty(); });
    return outbox.messages<v1::Produced>().at(0).run(0);
  }
  void keep_no_results() {
    v1::ChannelQuery question;
    v1::QueueSet& set = *question.mutable_query()->mutable_queue_set();
    set.set_queue("mail");
    set.mutable_settings()->set_keep_count(0);
    REQUIRE(await<Status>([&](auto done) {
              parts("m1").link.query(question, 1s,
                                     [done](const Status& status, const auto&) { done(status); });
            }).ok());
  }

  std::uint64_t stored() { return parts("m1").logs.active()->next_offset().value() - 1; }
  std::uint64_t in_ledger() { return center().role().ledger.outcome_totals().created; }

  FakeOutbox outbox;
  std::uint64_t producers = 0;
};

v1::TaskOptions with_key(const std::string& key) {
  v1::TaskOptions options;
  options.set_key(key);
  return options;
}

bool is_refused(const v1::ProducedRun& run) {
  return run.code() == v1::RETRY_LATER && run.cause() == v1::CAUSE_MEMORY_FULL;
}

TEST_CASE_METHOD(World, "near the center's maximum, new tasks are refused before they are stored") {
  use(89);
  CHECK(send(request()).code() == v1::OK);
  use(90);
  const v1::ProducedRun refused = send(request(10));
  CHECK(is_refused(refused));
  CHECK(refused.count() == 10);
  CHECK_THAT(refused.message(), Catch::Contains("1 unfinished tasks"));
  CHECK(is_refused(send(request(1, with_key("new")))));
  CHECK(stored() == 1);
  use(50);
  CHECK(send(request()).code() == v1::OK);
}

TEST_CASE_METHOD(World, "a repeated task is answered while new ones are refused") {
  const v1::Produce plain = request();
  const v1::Produce keyed = request(1, with_key("k"));
  const std::uint64_t plain_task = send(plain).first_task();
  const std::uint64_t keyed_task = send(keyed).first_task();
  use(95);
  REQUIRE(is_refused(send(request())));
  CHECK(send(plain).first_task() == plain_task);
  CHECK(send(keyed).first_task() == keyed_task);
  v1::Produce moved = plain;
  moved.set_moved(true);
  CHECK(send(moved).first_task() == plain_task);
  CHECK(in_ledger() == 2);
}

TEST_CASE_METHOD(World, "another producer's repeated key is answered at its second try") {
  const std::uint64_t task = send(request(1, with_key("k"))).first_task();
  use(95);
  const v1::Produce again = request(1, with_key("k"));
  const v1::Produce unknown = request(1, with_key("l"));
  CHECK(is_refused(send(again)));
  CHECK(is_refused(send(unknown)));
  run_for(100ms);
  CHECK(send(again).first_task() == task);
  CHECK(is_refused(send(unknown)));
}

TEST_CASE_METHOD(World, "a child reaches the ledger until the center's maximum is reached") {
  v1::TaskOptions child;
  child.set_parent(send(request()).first_task());
  child.set_parent_token(1);
  use(99);
  // Only the ledger knows that this parent does not run.
  CHECK(send(request(1, child)).code() == v1::CLAIM_SUPERSEDED);
  use(100);
  CHECK(is_refused(send(request(1, child))));
}

TEST_CASE_METHOD(World, "a handler's tasks are accepted until the center's maximum is reached") {
  const auto from_handler = [this] {
    v1::Produce produce = request(3);
    produce.set_from_handler(true);
    return produce;
  };
  use(99);
  CHECK(send(from_handler()).code() == v1::OK);
  use(100);
  CHECK(is_refused(send(from_handler())));
  CHECK(stored() == 3);
}

TEST_CASE_METHOD(World, "a fast producer is stopped between two of the center's regular checks") {
  keep_no_results();
  constexpr std::uint64_t kBytesPerTask = 200;  // For smaller tasks, the room for failures decides.
  used = [this] { return in_ledger() * kBytesPerTask; };
  const sim::SimTime began = scheduler.now();
  while (send(request(1000)).code() == v1::OK) REQUIRE(stored() * kBytesPerTask < 100 * kPercent);
  CHECK(stored() * kBytesPerTask >= 80 * kPercent);
  CHECK(scheduler.now() - began < 1s);
}

TEST_CASE_METHOD(World, "room is set aside for the results of a backlog") {
  use(80);
  for (int i = 0; i < 5; ++i) send(request(1000));
  run_for(2s);
  CHECK(is_refused(send(request())));
  keep_no_results();
  run_for(2s);
  CHECK(send(request()).code() == v1::OK);
}

TEST_CASE_METHOD(World, "without a center, a manager stores only what the center has room for") {
  keep_no_results();
  kill("center");
  while (!is_refused(send(request(1000)))) REQUIRE(stored() < 100'000);
  CHECK(stored() > 10'000);

  SECTION("and the center takes that in") {
    start_center();
    until([this] { return in_ledger() == stored(); });
  }
  SECTION("and if the tasks are too large after all, the rest waits at the manager") {
    const std::uint64_t bytes_per_task = 400 * kPercent / stored();
    start_center();
    used = [&] { return in_ledger() * bytes_per_task; };
    run_for(5s);
    CHECK(in_ledger() > 0);
    CHECK(in_ledger() < stored());
    use(0);
    until([this] { return in_ledger() == stored(); });
  }
  run_for(100ms);
  CHECK(send(request()).code() == v1::OK);
}

TEST_CASE_METHOD(World, "refusals outlast the loss of the center, and a restart of either") {
  use(95);
  kill("center");
  run_for(2s);
  CHECK(is_refused(send(request())));
  start_center();
  kill("m1");
  start("m1");
  until([this] { return parts("m1").may_append() && parts("m1").members.known(); });
  CHECK(is_refused(send(request())));
}

TEST_CASE_METHOD(World, "a center follows a change of its cgroup's limit") {
  use(95);
  limit *= 2;
  run_for(11s);
  CHECK(send(request()).code() == v1::OK);
}

TEST_CASE_METHOD(World, "a subscription keeps its events until the center has memory again") {
  create_topic();
  v1::TopicChange change;
  change.set_action(v1::TOPIC_SUBSCRIBE);
  change.set_queue("mail");
  change.mutable_start()->set_offset(1);
  change_topic(change);
  use(95);
  publish({{"a"}, {"b"}});
  run_for(3s);
  CHECK(stored() == 0);
  use(50);
  until([this] { return in_ledger() == 2; });
}

}  // namespace center_memory_test

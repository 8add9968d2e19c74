// Tests searches by payload, page by page, with a real center and real managers.
#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/fake_outbox.h"
#include "tests/unit/manager/service/cluster_world.h"

namespace search_test {

using namespace baton;
using namespace baton::manager;
using namespace std::chrono_literals;

using Ids = std::vector<std::uint64_t>;

struct World : ClusterWorld {
  struct Task {
    std::string queue;
    std::uint64_t customer = 0;
  };
  struct Found {
    Ids tasks;
    std::vector<v1::SearchProgress> progress;  // of each page
  };

  // With `single_copies`, the center is set up for one manager, and the others join it.
  explicit World(std::uint32_t managers, bool single_copies = false,
                 std::size_t stretch_bytes = kStretchBytes)
      : ClusterWorld(single_copies ? 1 : managers, {}, {.stretch_bytes = stretch_bytes}) {
    for (std::uint32_t i = 2; single_copies && i <= managers; ++i) {
      const std::string name = "m" + std::to_string(i);
      start(name);
      until([&] { return parts(name).may_append() && parts(name).rules.known(); });
    }
  }

  // Returns the first task, as soon as it is confirmed.
  TaskId produce(const std::string& manager, const std::string& queue, const Ids& customers,
                 std::size_t padding = 200) {
    v1::Produce request;
    request.mutable_producer()->set_lo(++producers);
    request.set_seq(1);
    request.set_queue(queue);
    std::string payloads;
    for (const std::uint64_t customer : customers) {
      const std::string payload =
          "{\"customer\":" + std::to_string(customer) + "}" + std::string(padding, ' ');
      request.add_length(static_cast<std::uint32_t>(payload.size()));
      payloads += payload;
    }
    outbox.sent.clear();
    REQUIRE(parts(manager).produce.on_produce(request, payloads, {outbox, 1, 1}).ok());
    until([this] { return !outbox.sent.empty(); }, 50us);
    const v1::ProducedRun run = outbox.messages<v1::Produced>().at(0).run(0);
    REQUIRE(run.code() == v1::OK);
    for (std::size_t i = 0; i < customers.size(); ++i)
      stored[run.first_task() + i] = {queue, customers[i]};
    return TaskId(run.first_task());
  }

  static v1::TaskList list_of(std::uint64_t customer, std::uint32_t limit = 100) {
    v1::TaskList list;
    list.set_limit(limit);
    v1::FieldMatch& match = *list.add_where();
    match.set_path("customer");
    match.set_value(std::to_string(customer));
    return list;
  }
  void send(const v1::TaskList& list, const std::string& manager = "m1") {
    v1::Query query;
    *query.mutable_task_list() = list;
    REQUIRE(parts(manager).queries.on_query(query, {outbox, 1, 1}).ok());
  }
  v1::TaskPage page(const v1::TaskList& list, const std::string& manager = "m1") {
    outbox.sent.clear();
    send(list, manager);
    until([this] { return !outbox.sent.empty(); });
    const v1::Answer answer = outbox.messages<v1::Answer>().at(0);
    INFO(answer.message());
    REQUIRE(answer.code() == v1::OK);
    return answer.tasks();
  }
  Found search(v1::TaskList list, const std::function<void()>& between_pages = [] {}) {
    Found found;
    do {
      const v1::TaskPage next = page(list);
      REQUIRE(std::cmp_less_equal(next.task_size(), list.limit()));
      for (const v1::TaskInfo& task : next.task()) found.tasks.push_back(task.task());
      found.progress.push_back(next.search());
      list.set_cursor(next.next());
      between_pages();
    } while (!list.cursor().empty());
    return found;
  }

  // Collects the stretch of a task, and drops some of its tasks that are not of customer 0.
  void collect_around(const std::string& manager, TaskId task, Random& random) {
    PayloadLog& log = *parts(manager).logs.stored(task.shard());
    const StretchRecord* stretch = log.stretches().find(task.offset());
    if (stretch == nullptr) return;
    std::vector<Offset> live;
    for (Offset at = stretch->from; at < stretch->to; at = at.next()) {
      const auto one = stored.find(TaskId(task.shard(), at).value());
      if (one == stored.end()) continue;
      one->second.customer != 0 && random.one_in(2) ? void(stored.erase(one)) : live.push_back(at);
    }
    if (!stretch->empty()) collect(log, task.offset(), live);
  }

  FakeOutbox outbox;
  std::uint64_t producers = 0;
  std::map<std::uint64_t, Task> stored;
};

TEST_CASE("the pages of a search have what a look at every task finds, in the plain list's order") {
  const std::uint64_t seed = GENERATE(1U, 2U);
  CAPTURE(seed);
  Random random(seed);
  World world(3, /*single_copies=*/true);
  std::vector<std::pair<std::string, TaskId>> firsts;
  for (int i = 0; i < 40; ++i) {
    Ids customers(1 + random.below(8));
    for (std::uint64_t& customer : customers) customer = random.below(3);
    const std::string manager = "m" + std::to_string(1 + random.below(3));
    firsts.emplace_back(manager, world.produce(manager, random.one_in(3) ? "b" : "a", customers));
    world.run_for(Millis(random.below(30)));
  }
  for (const auto& [manager, task] : firsts) {
    if (random.one_in(4)) world.collect_around(manager, task, random);
  }
  for (const auto& [limit, queue] : {std::pair(1U, "b"), {7U, ""}, {1000U, "a"}}) {
    v1::TaskList list;
    list.set_newest_first(true);
    list.set_limit(1000);
    list.set_queue(queue);
    const v1::TaskPage all = world.page(list);
    Ids expected;
    std::uint64_t readable = 0;
    for (const v1::TaskInfo& task : all.task()) {
      if (!world.stored.contains(task.task())) continue;
      ++readable;
      if (world.stored.at(task.task()).customer == 0) expected.push_back(task.task());
    }
    list = World::list_of(0, limit);
    list.set_queue(queue);
    const World::Found found = world.search(list);
    CHECK(found.tasks == expected);
    CHECK(std::ranges::is_sorted(found.progress, {}, &v1::SearchProgress::percent));
    CHECK(found.progress.back().percent() == 100);
    CHECK(found.progress.back().searched() == readable);
    CHECK(found.progress.back().unreachable_shard().empty());
  }
}

TEST_CASE("a search misses nothing while stretches are collected under it") {
  World world(1);
  std::vector<TaskId> firsts;
  firsts.reserve(12);
  for (int i = 0; i < 12; ++i)
    firsts.push_back(world.produce("m1", "a", {0, 1}, World::kStretchBytes));
  PayloadLog& log = *world.parts("m1").logs.active();
  world.run_for(10ms);
  for (const TaskId task : firsts) {
    world.outbox.sent.clear();
    world.send(World::list_of(0));
    world.run_for(300us * task.offset().value());
    world.collect(log, task.offset(), {task.offset()});
    world.until([&] { return !world.outbox.sent.empty(); });
    const v1::TaskPage page = world.outbox.messages<v1::Answer>().at(0).tasks();
    CHECK(page.task_size() == 12);
    CHECK(page.search().unreachable_shard().empty());
  }
}

TEST_CASE("a search reads a stretch of many slices, also once it is collected") {
  World world(1, /*single_copies=*/true, /*stretch_bytes=*/std::size_t{2} << 20);
  Ids customers(200, 1);
  customers.front() = customers.back() = 0;
  while (world.parts("m1").logs.active()->stretches().all().empty())
    world.produce("m1", "a", customers, 400);
  const auto check = [&] {
    const World::Found found = world.search(World::list_of(0));
    CHECK(std::set(found.tasks.begin(), found.tasks.end()).size() == 2 * world.producers);
    CHECK(found.progress.back().searched() == world.stored.size());
  };
  check();
  std::vector<Offset> live;
  live.reserve(world.stored.size());
  for (const auto& [task, facts] : world.stored) live.push_back(TaskId(task).offset());
  world.collect(*world.parts("m1").logs.active(), Offset(1), live);
  check();
}

TEST_CASE("a task is found although the ledger hears of it after the search has begun") {
  World world(2, /*single_copies=*/true);
  world.network.block("m2", "center");
  const TaskId task = world.produce("m2", "a", {0});
  world.parts("m1").context.call_after(100ms, [&] { world.network.heal(); });
  CHECK(world.search(World::list_of(0)).tasks == Ids{task.value()});
}

TEST_CASE("the progress tells how far back all shards are searched, also among survivors") {
  World world(1);
  const TaskId oldest = world.produce("m1", "a", {1}, World::kStretchBytes);
  for (int i = 0; i < 3; ++i) {
    world.run_for(2s);
    world.produce("m1", "a", {0});
  }
  world.collect(*world.parts("m1").logs.active(), oldest.offset(), {oldest.offset()});
  const std::int64_t now = world.parts("m1").context.loop.wall_now().ms;
  const auto seconds_back = [&](const v1::SearchProgress& progress) {
    return (now - progress.back_to_wall_ms() + 500) / 1000;
  };
  const World::Found found = world.search(World::list_of(0, 1));
  CHECK(found.progress.front().percent() == 25);
  CHECK(seconds_back(found.progress.front()) == 0);
  CHECK(seconds_back(found.progress.back()) == 6);
  v1::TaskList recent = World::list_of(0);
  recent.set_created_after_wall_ms(now - 3000);
  const World::Found newer = world.search(recent);
  CHECK(newer.tasks.size() == 2);
  CHECK(seconds_back(newer.progress.back()) == 3);
}

TEST_CASE("a manager that cannot be reached delays only one page") {
  const bool single_copies = GENERATE(true, false);
  World world(3, single_copies);
  const TaskId far = world.produce("m2", "a", {0, 0, 0});
  world.produce("m1", "a", {0, 0, 0});
  world.network.partition("m1", "m2");
  std::vector<sim::SimTime> answered;
  const World::Found found =
      world.search(World::list_of(0, 1), [&] { answered.push_back(world.scheduler.now()); });
  CHECK(found.tasks.size() == (single_copies ? 3 : 6));
  CHECK(answered.back() - answered.front() < 500ms);
  for (const v1::SearchProgress& progress : found.progress) {
    REQUIRE(progress.unreachable_shard_size() == (single_copies ? 1 : 0));
    if (single_copies) CHECK(progress.unreachable_shard(0) == far.shard().value());
  }
}

TEST_CASE("a damaged payload makes the answer partial, and the others are found") {
  World world(1);
  const TaskId first = world.produce("m1", "a", {0, 4711, 0});
  for (const auto& [path, file] : world.disk("m1").disk().files()) {
    if (const std::size_t at = file->data.find(":4711}"); at != std::string::npos)
      file->data[at] = ';';
  }
  const World::Found found = world.search(World::list_of(0));
  CHECK(found.tasks == Ids{first.value() + 2, first.value()});
  CHECK(found.progress.back().unreachable_shard_size() == 1);
}

TEST_CASE("a manager refuses searches beyond its limit, until others have ended") {
  World world(1);
  world.produce("m1", "a", {0});
  world.outbox.sent.clear();
  for (std::size_t i = 0; i <= SearchService::kPagesMax; ++i) world.send(World::list_of(0));
  world.until([&] { return world.outbox.sent.size() > SearchService::kPagesMax; });
  const std::vector<v1::Answer> answers = world.outbox.messages<v1::Answer>();
  CHECK(std::ranges::count(answers, v1::RETRY_LATER, &v1::Answer::code) == 1);
  CHECK(world.search(World::list_of(0)).tasks.size() == 1);
}

TEST_CASE("a cursor with any character changed is refused, or is answered") {
  World world(1);
  world.produce("m1", "a", {0, 0, 0});
  v1::TaskList list = World::list_of(0, 1);
  const std::string cursor = world.page(list).next();
  for (std::size_t at = 0; at < cursor.size(); ++at) {
    for (const char* text : {"", "9", "-", "99999999999999999"}) {
      list.set_cursor(std::string(cursor).replace(at, 1, text));
      CAPTURE(list.cursor());
      world.outbox.sent.clear();
      world.send(list);
      world.until([&] { return !world.outbox.sent.empty(); });
      const v1::Answer answer = world.outbox.messages<v1::Answer>().at(0);
      CHECK((answer.code() == v1::OK || answer.code() == v1::INVALID_ARGUMENT));
      CHECK(answer.tasks().search().percent() <= 100);
    }
  }
}

}  // namespace search_test

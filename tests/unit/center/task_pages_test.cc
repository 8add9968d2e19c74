// TaskValue and TaskPages: the compact storage of tasks.
#include "center/core/tables/task_pages.h"

#include <map>

#include "common/base/random.h"
#include "tests/support/catch.h"
#include "tests/support/environment.h"

namespace task_pages_test {

using namespace baton;
using namespace baton::center;

namespace {
const TaskValue kPlain = TaskValue::ready(QueueId(1), 5);
const TaskValue kOther = TaskValue::ready(QueueId(2), 9);
}  // namespace

TEST_CASE("a task value keeps its queue and priority, or its row") {
  CHECK(kOther.queue() == QueueId(2));
  CHECK(kOther.priority() == 9);
  CHECK(kOther.kind() == TaskValue::Kind::kReady);
  CHECK(TaskValue::row(TaskValue::kRowMax).row_slot() == TaskValue::kRowMax);
  CHECK(TaskValue::from_bits(kOther.bits()) == kOther);
  CHECK(TaskValue().finished());
}

TEST_CASE("tasks that are all alike cost no array") {
  TaskPages pages;
  pages.append(4096 * 100, kPlain, 1, WallTime{1});

  CHECK(pages.end() == Offset(4096 * 100 + 1));
  CHECK(pages.get(Offset(1)) == kPlain);
  CHECK(pages.get(Offset(400'000)) == kPlain);
  CHECK(pages.memory_bytes() < 100'000);
}

TEST_CASE("a page gets an array when its tasks differ, and goes when all are finished") {
  TaskPages pages;
  pages.append(5000, kPlain, 1, WallTime{1});
  pages.append(5000, kOther, 5001, WallTime{2});
  CHECK(pages.get(Offset(5000)) == kPlain);
  CHECK(pages.get(Offset(5001)) == kOther);

  for (std::uint64_t at = 1; at < 8192; ++at) pages.set(Offset(at), TaskValue());

  CHECK(pages.pages().front().number == 2);
  CHECK(pages.get(Offset(17)).finished());
  CHECK(pages.get(Offset(8192)) == kOther);
  CHECK(pages.next_live(Offset(1)) == Offset(8192));
}

TEST_CASE("a page that is not full yet stays, although all its tasks are finished") {
  TaskPages pages;
  pages.append(2, kPlain, 1, WallTime{1});
  pages.set(Offset(1), TaskValue());
  pages.set(Offset(2), TaskValue());
  CHECK(pages.next_live(Offset(1)) == Offset(3));

  pages.append(1, kOther, 3, WallTime{1});

  CHECK(pages.get(Offset(1)).finished());
  CHECK(pages.get(Offset(3)) == kOther);
}

TEST_CASE("void tasks are finished from the start, also a whole page of them") {
  TaskPages pages;
  pages.append(10'000, TaskValue(), 1, WallTime{1});
  pages.append(1, kPlain, 10'001, WallTime{1});

  CHECK(pages.next_live(Offset(1)) == Offset(10'001));
  CHECK(pages.get(Offset(9'999)).finished());
}

TEST_CASE("order is that of the first task of the stretch, whoever comes later") {
  TaskPages pages;
  pages.append(10, kPlain, 1, WallTime{1});
  pages.append(2000, kPlain, 5001, WallTime{1});

  CHECK(pages.order(Offset(1)) == 1);
  CHECK(pages.order(Offset(1023)) == 1);
  CHECK(pages.order(Offset(1024)) == 5001 + 1013);
  CHECK(pages.order(Offset(2010)) == 5001 + 1013);
}

TEST_CASE("a task of 0.1.0 was stored no later than its pages say, and not much earlier") {
  TaskPages pages;
  for (std::uint64_t i = 1; i <= 200; ++i)
    pages.append(1, kPlain, i, WallTime{static_cast<std::int64_t>(1000 * i)}, Rules::k1);
  for (std::uint64_t i = 1; i <= 200; ++i) {
    const std::int64_t said = pages.created(Offset(i)).ms;
    CHECK(said >= static_cast<std::int64_t>(1000 * i));
    CHECK(said < static_cast<std::int64_t>(1000 * (i + TaskPages::kBlockTasks)));
  }
  CHECK(pages.created(Offset(200)).ms == 200'000);

  const std::int64_t before = pages.created(Offset(200)).ms;
  pages.append(1, kPlain, 201, WallTime{900'000});
  CHECK(pages.created(Offset(200)).ms == before);
  CHECK(pages.created(Offset(201)).ms == 900'000);
}

TEST_CASE("pages say when a task was stored, also when clocks go back") {
  TaskPages pages;
  const auto stored = [](std::uint64_t i) { return WallTime{1'000 + static_cast<int>(i * 7 % 5)}; };
  for (std::uint64_t i = 1; i <= 5'000; ++i) pages.append(1, kPlain, i, stored(i));
  pages.append(5'000, kPlain, 5'001, WallTime{7});
  for (std::uint64_t i = 1; i <= 5'000; ++i) REQUIRE(pages.created(Offset(i)) == stored(i));
  for (std::uint64_t i = 5'001; i <= 10'000; ++i) REQUIRE(pages.created(Offset(i)) == WallTime{7});
}

TEST_CASE("a copy of the pages does not see what is written later") {
  TaskPages pages;
  pages.append(100, kPlain, 1, WallTime{1});
  pages.set(Offset(1), kOther);
  const TaskPages copy = pages;

  pages.set(Offset(1), TaskValue());
  pages.set(Offset(2), kOther);

  CHECK(copy.get(Offset(1)) == kOther);
  CHECK(copy.get(Offset(2)) == kPlain);
}

TEST_CASE("after a restore new tasks begin a page of their own, although the last pages are gone") {
  TaskPages pages;
  pages.append(4095, kPlain, 1, WallTime{1});         // all of page 0
  pages.append(2 * 4096, kPlain, 4096, WallTime{2});  // pages 1 and 2
  for (std::uint64_t at = 4096; at < 3 * 4096; ++at) pages.set(Offset(at), TaskValue());
  TaskPages restored;  // like a snapshot, restore only the pages that exist
  restored.restore_end(pages.end());
  REQUIRE(restored.restore_page(0, *pages.pages().front().page));

  restored.append(3, kOther, 12'288, WallTime{3});

  CHECK(restored.get(Offset(1)) == kPlain);
  CHECK(restored.get(Offset(4095)) == kPlain);
  CHECK(restored.get(Offset(4096)).finished());
  CHECK(restored.get(Offset(12'288)) == kOther);
  CHECK(restored.order(Offset(12'288)) == 12'288);
  CHECK(restored.created(Offset(12'288)) == WallTime{3});
}

TEST_CASE("a task keeps all that is known of it when its sparse page is freed") {
  const std::uint64_t seed = testing::number_from_environment("BATON_SEED", 1);
  INFO("BATON_SEED=" << seed);
  Random random(seed);
  using Kind = TaskValue::Kind;
  const auto facts_of = [](const TaskPages& pages, Offset at) {
    const TaskValue value = pages.get(at);
    return std::tuple(value.bits(),
                      value.has_time() ? pages.time(at, value.kind()) : pages.extra(at),
                      pages.key(at).bits, pages.payload_bytes(at), pages.title(at), pages.order(at),
                      pages.exact_order(at), pages.created(at).ms);
  };
  TaskPages pages;
  std::map<Offset, decltype(facts_of(pages, Offset()))> live;
  const auto change = [&](Offset at) {
    const Kind kind = std::array{Kind::kNotBefore, Kind::kDelayed, Kind::kFair}[random.below(3)];
    const auto number = static_cast<std::int64_t>(
        random.below(std::uint64_t{1} << random.below(kind == Kind::kFair ? 28 : 46)));
    if (kind == Kind::kFair) pages.set_extra(at, static_cast<std::uint64_t>(number));
    if (kind != Kind::kFair) REQUIRE(pages.set_time(at, kind, number));
    pages.set_key(at, TaskKey::of(kNoSlot, static_cast<std::uint32_t>(random.below(1000))));
    pages.set(at, TaskValue::waiting(kind, QueueId(1), 5));
    live[at] = facts_of(pages, at);
    REQUIRE(std::get<1>(live[at]) == number);
  };
  for (std::uint64_t order = 1; pages.end() < Offset(5 * 4096); order += 1 + random.below(3)) {
    const Offset at = pages.end();
    pages.append(1, kPlain, order, WallTime{static_cast<std::int64_t>(order / 2)});
    pages.set_payload_bytes(at, 1, static_cast<std::uint32_t>(random.below(100'000)));
    pages.set_title(at, 1, static_cast<std::uint32_t>(random.below(300)));
    change(at);
    // The third page stays dense.
    if (at.value() / 4096 != 2 && !random.one_in(20)) pages.set(at, TaskValue()), live.erase(at);
    const auto other = live.lower_bound(Offset(random.below(at.value())));
    if (other != live.end() && random.one_in(10)) change(other->first);
  }

  CHECK(pages.pages().size() == 2);  // the dense page, and the one that became sparse last
  Offset previous;
  for (const auto& [at, facts] : live) {
    REQUIRE(facts_of(pages, at) == facts);
    REQUIRE(pages.next_live(previous.next()) == at);
    previous = at;
  }
  CHECK(pages.next_live(previous.next()) == pages.end());
  for (const auto& [at, facts] : live) pages.set(at, TaskValue());
  CHECK(pages.singles().empty());
  CHECK(pages.pages().empty());
}

TEST_CASE("one old task does not make later pages cost anything, from level 8 on") {
  TaskPages pages;
  pages.append(1, kPlain, 1, WallTime{1}, Rules::k7);
  pages.append(4096, TaskValue(), 2, WallTime{1}, Rules::k7);
  pages.append(1, kOther, 4098, WallTime{1}, Rules::k7);
  pages.append(1000 * 4096, TaskValue(), 4099, WallTime{1}, Rules::k7);
  CHECK(pages.singles().empty());

  pages.use_level_8();

  CHECK(pages.get(Offset(1)) == kPlain);
  CHECK(pages.next_live(Offset(2)) == Offset(4098));
  CHECK(pages.memory_bytes() < 20'000);  // one array of values
}

}  // namespace task_pages_test

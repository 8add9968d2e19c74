// A payload log as a topic's: its events, its bounds, and the index of its entities.
#include "manager/storage/topics/topic_log.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "manager/storage/records/payload_keys.h"
#include "manager/storage/topics/entity_index.h"
#include "tests/support/catch.h"
#include "tests/support/payload_log_rig.h"

namespace baton::manager::topic_log_test {
namespace {

using Numbers = std::vector<std::uint64_t>;

class TopicRig : public testing::PayloadLogRig {
 public:
  TopicRig() { open(); }

  void publish(const std::string& entity, const std::string& payload, std::int64_t time = 1) {
    TaskAttributes attributes;
    attributes.options = event_options("a.b", entity, payload == "deleted", WallTime{time});
    append(attributes, {payload});
    settle();
  }
  Stretch close_stretch() {
    const Lsn first = log().stretches().end_lsn();
    fill_stretch();
    return log().closed_stretch(first).value();
  }
  template <class T, class Start>
  Result<T> await(Start start) {
    std::optional<Result<T>> answer;
    start([&answer](Result<T> result) { answer = std::move(result); });
    settle();
    REQUIRE(answer);
    return std::move(answer).value_or(Status());
  }
  EventRange events(std::uint64_t from, std::uint64_t to, std::size_t count = 100) {
    return await<EventRange>(
               [&](auto done) { read_events(log(), Offset(from), Offset(to), count, done); })
        .value();
  }
  std::uint64_t at_time(std::uint64_t end, std::int64_t time) {
    return await<TimedOffset>([&](auto done) {
             find_time(log(), Offset(1), Offset(end), WallTime{time}, WallTime{1000}, done);
           })
        .value()
        .offset.value();
  }
  Result<std::vector<Newest>> find(EntityIndex& index, const std::vector<std::string>& entities) {
    return await<std::vector<Newest>>([&](auto done) { index.find(entities, done); });
  }
  Numbers values(EntityIndex& index, const std::vector<std::string>& entities) {
    const std::vector<Newest> found = find(index, entities).value();
    Numbers offsets;
    offsets.reserve(found.size());
    for (const Newest& newest : found) offsets.push_back(newest.value().value());
    return offsets;
  }
};

Numbers offsets_of(const EventRange& range) {
  Numbers offsets;
  offsets.reserve(range.events.size());
  for (const StoredEvent& event : range.events) offsets.push_back(event.offset.value());
  return offsets;
}

void must_succeed(const Status& status) { CHECK(status.ok()); }

TEST_CASE("an event keeps its subject, entity and time, also as a survivor") {
  TopicRig rig;
  rig.publish("k", "old", 10);
  rig.publish("k", "", 20);
  rig.publish("gone", "deleted", 30);
  REQUIRE(rig.collect(rig.close_stretch(), {Offset(2), Offset(3)}, {}).ok());
  rig.reopen();

  const EventRange range = rig.events(1, 4);
  REQUIRE(offsets_of(range) == Numbers{2, 3});
  CHECK(range.next == Offset(4));
  CHECK(range.events[0].subject() == "a.b");
  CHECK(range.events[0].entity() == "k");
  CHECK(range.events[0].time() == WallTime{20});
  CHECK_FALSE(range.events[0].deleted());
  CHECK(range.events[1].deleted());
  CHECK(rig.events(1, 4, 1).next == Offset(3));
  CHECK(start_of_last(rig.log(), 2) == Offset(2));
  CHECK(start_of_last(rig.log(), 3) == Offset());
}

TEST_CASE("a damaged event is named, and its neighbours are read") {
  TopicRig rig;
  for (const char* payload : {"one", "two", "three"}) rig.publish("", payload);
  rig.close_stretch();
  rig.spoil(Lsn(2), "two");
  rig.reopen();

  const EventRange range = rig.events(1, 4);
  CHECK(offsets_of(range) == Numbers{1, 3});
  CHECK(range.damaged == std::vector{Offset(2)});
}

TEST_CASE("a time is found among whatever survives") {
  const std::vector<std::int64_t> times{10, 20, 20, 30, 40};
  for (unsigned kept = 0; kept < 1U << times.size(); ++kept) {
    TopicRig rig;
    std::vector<Offset> live;
    for (std::size_t i = 0; i < times.size(); ++i) {
      rig.publish("k", "v", times[i]);
      if ((kept >> i & 1U) != 0) live.emplace_back(i + 1);
    }
    REQUIRE(rig.collect(rig.close_stretch(), live, {}).ok());
    for (std::int64_t time = 5; time <= 45; time += 5) {
      const auto first = std::ranges::find_if(
          live, [&](Offset offset) { return times[offset.value() - 1] >= time; });
      CAPTURE(kept, time);
      CHECK(rig.at_time(6, time) == (first == live.end() ? 6 : first->value()));
    }
  }
}

TEST_CASE("a time is found before and after events that a wrong clock has dated") {
  constexpr std::int64_t kEvents = 9;
  const std::int64_t first_wrong = GENERATE(1, 2, 5, 7);
  const std::int64_t last_wrong = first_wrong + GENERATE(0, 2);
  const auto is_wrong = [&](std::int64_t n) { return n >= first_wrong && n <= last_wrong; };
  TopicRig rig;
  for (std::int64_t n = 1; n <= kEvents; ++n)
    rig.publish("", "v", n + (is_wrong(n) ? 9'000'000 : 0));
  for (std::int64_t time = 1; time <= kEvents + 1; ++time) {
    CAPTURE(first_wrong, last_wrong, time);
    const std::int64_t expected = is_wrong(time - 1) ? first_wrong : time;
    CHECK(rig.at_time(kEvents + 1, time) == static_cast<std::uint64_t>(expected));
  }
}

TEST_CASE("a time is found beside a damaged event that another copy has collected") {
  TopicRig rig;
  rig.publish("k", "one", 10);
  rig.publish("k", "two", 20);
  rig.publish("k", "three", 30);
  rig.close_stretch();
  rig.spoil(Lsn(2), "two");
  rig.reopen();
  rig.log().repairer().note_replaced(Offset(2));

  CHECK(rig.at_time(4, 5) == 1);
  CHECK(rig.at_time(4, 15) == 3);
}

TEST_CASE("the bounds outlive a restart and the collection of their stretch") {
  TopicRig rig;
  CHECK(bounds_of(rig.log()) == TopicBounds());
  rig.publish("", "one");
  rig.log().append_result(record_of(rig.shard(), {Offset(1), Offset(2)}));
  rig.settle();
  const TopicBounds newest{Offset(2), Offset(2)};
  rig.log().append_result(record_of(rig.shard(), newest));
  rig.settle();
  rig.reopen();
  CHECK(bounds_of(rig.log()) == newest);

  const Stretch stretch = rig.close_stretch();
  REQUIRE(rig.collect(stretch, {}, {rig.log().newest_result()}).ok());
  rig.reopen();
  CHECK(bounds_of(rig.log()) == newest);
}

TEST_CASE("a collection that is asked for by the callback of another runs once") {
  TopicRig rig;
  const Stretch first = rig.close_stretch();
  const Stretch second = rig.close_stretch();
  int collected = 0;
  rig.log().collect(first, {}, {}, [&](const Status&) {
    rig.log().collect(second, {}, {}, [&](const Status& status) { collected += status.ok(); });
  });
  rig.settle();
  CHECK(collected == 1);
}

TEST_CASE("the index knows the newest event of each entity, and how far it is") {
  TopicRig rig;
  for (const char* entity : {"a", "b", "a"}) rig.publish(entity, "v");
  rig.publish("b", "deleted");
  std::optional<EntityIndex> index(std::in_place, rig.worker(), rig.store(), rig.shard());
  index->add(rig.events(1, 5), must_succeed);
  index->set_swept_to(Offset(3), must_succeed);
  rig.settle();

  index.emplace(rig.worker(), rig.store(), rig.shard());
  CHECK(index->indexed_to() == Offset(5));
  CHECK(index->swept_to() == Offset(3));
  CHECK(rig.values(*index, {"a", "b", "c"}) == Numbers{3, 0, 0});
  CHECK(rig.find(*index, {"b"}).value()[0].offset == Offset(4));

  EntityIndex other(rig.worker(), rig.store(), ShardId(8));
  CHECK(rig.values(other, {"a"}) == Numbers{0});
}

TEST_CASE("an entity is forgotten with its tombstone, unless it has come back") {
  TopicRig rig;
  rig.publish("gone", "deleted");
  rig.publish("back", "deleted");
  rig.publish("back", "v");
  EntityIndex index(rig.worker(), rig.store(), rig.shard());
  index.add(rig.events(1, 4), must_succeed);
  index.forget(rig.events(1, 3).events, must_succeed);

  CHECK_FALSE(rig.find(index, {"gone"}).value()[0].offset);
  CHECK(rig.values(index, {"back"}) == Numbers{3});
}

TEST_CASE("the index keeps the bound of the sweeps, which is unknown until it is set") {
  TopicRig rig;
  rig.publish("k", "v");
  std::optional<EntityIndex> index(std::in_place, rig.worker(), rig.store(), rig.shard());
  const auto reopen = [&] {
    rig.settle();
    index.emplace(rig.worker(), rig.store(), rig.shard());
  };
  index->set_swept_to(Offset(2), must_succeed);
  reopen();
  CHECK_FALSE(index->sweep_bound());

  index->set_sweep_bound(Offset(7), must_succeed);
  index->add(rig.events(1, 2), must_succeed);
  index->set_swept_to(Offset(3), must_succeed);
  REQUIRE(index->rebuild());
  reopen();
  CHECK(index->sweep_bound() == Offset(7));
  CHECK(index->swept_to() == Offset(3));
}

TEST_CASE("a digest has every entity of its topic, unless they are too many or one is damaged") {
  constexpr std::uint64_t kEntities = 17'000;  // more than one step reads
  TopicRig rig;
  EntityIndex index(rig.worker(), rig.store(), rig.shard());
  EntityIndex neighbour(rig.worker(), rig.store(), rig.shard().next());
  EventRange range;
  for (std::uint64_t i = 1; i <= kEntities + 1; ++i) {
    range.events.push_back(
        {Offset(i), StoredTask("", event_options("", std::to_string(i % kEntities), false, {}))});
  }
  index.add(range, must_succeed);
  neighbour.add({{range.events.front()}, {}, Offset(2)}, must_succeed);
  const auto read = [&](std::size_t most) {
    return rig.await<EntityIndex::Digest>([&](auto done) { index.read_digest(most, done); })
        .value();
  };

  const EntityIndex::Digest digest = read(kEntities);
  REQUIRE(digest);
  CHECK(digest->size() == kEntities);
  CHECK(digest->newest("1", Offset(1)) == Offset(kEntities + 1));
  CHECK(digest->newest("9999", Offset(9999)) == Offset(9999));
  CHECK_FALSE(digest->newest("2", Offset(3)));
  CHECK_FALSE(digest->newest("unknown", Offset(1)));
  CHECK_FALSE(read(kEntities - 1));

  KvBatch damage;
  damage.put(entity_key(rig.shard(), "10"), "something else");
  REQUIRE(rig.store().write(damage).ok());
  CHECK_FALSE(read(kEntities));
}

TEST_CASE("a damaged index says so, and is built again once") {
  TopicRig rig;
  rig.publish("k", "v");
  EntityIndex index(rig.worker(), rig.store(), rig.shard());
  index.add(rig.events(1, 2), must_succeed);
  rig.settle();
  KvBatch damage;
  damage.put(entity_key(rig.shard(), "k"), "something else");
  REQUIRE(rig.store().write(damage).ok());
  CHECK(rig.find(index, {"k"}).status().code() == ErrorCode::kDataLoss);

  REQUIRE(index.rebuild());
  CHECK(index.indexed_to() == Offset(1));
  index.add(rig.events(1, 2), must_succeed);
  CHECK(rig.values(index, {"k"}) == Numbers{1});
  CHECK_FALSE(index.rebuild());
}

}  // namespace
}  // namespace baton::manager::topic_log_test

// Tests reading the feed backwards.
#include "tests/support/catch.h"
#include "tests/unit/center_service/event_feed_bench.h"

namespace event_feed_test {

TEST_CASE("backwards, memory and archive return the same events as forwards") {
  const std::size_t memory = GENERATE(as<std::size_t>(), 0, 40'000, EventFeed::kMemoryBytes);
  Bench bench(memory, 300'000);
  CHECK(bench.read_back({}, 10).empty());
  bench.fill(400);

  CHECK(bench.read_back({}, 97) == bench.all);
  CHECK(bench.pages.front().from_archive() == (memory == 0));
  CHECK(bench.pages.front().end().index() == 401);
  CHECK(bench.pages.back().kept_from() == 0);
  for (std::size_t i = 0; i < bench.all.size(); i += 499) {
    const std::string& told = bench.all[i];
    const auto n = static_cast<std::uint32_t>(std::stoul(told.substr(told.find('.') + 1)));
    INFO(memory << " bytes, up to " << told);
    REQUIRE(bench.read_back(after(std::stoull(told), n), 1000) ==
            Lines(bench.all.begin(), bench.all.begin() + static_cast<std::ptrdiff_t>(i) + 1));
  }
  v1::Follow filtered;
  filtered.set_queue("r");
  filtered.set_wait_ms(10'000);
  CHECK(bench.read_back(filtered, 1000) == with(bench.all, " r/"));
  filtered.set_queue("other");
  CHECK(bench.read_back(filtered, 1000).empty());
  if (memory == 0) CHECK(bench.pages.size() >= 3);  // No request reads a whole segment's events.
  CHECK(bench.read_back(after(0), 10).empty());
}

TEST_CASE("a page backwards keeps the newest events when it is cut by count or by size") {
  Bench bench;
  bench.come("w");
  bench.create(1, 4096);
  for (std::uint64_t i = 1; i <= 500; ++i) bench.ack(i, {std::string(190, 'q'), std::to_string(i)});
  bench.apply();

  CHECK(bench.read_back({}, UINT32_MAX) == bench.all);
  for (const v1::Events& page : bench.pages) {
    CHECK(page.ByteSizeLong() < kEventPageBytes + 1024);
    CHECK(lines_of(page).size() <= kEventPageEventsMax);
  }
  CHECK(bench.read_back(after(1, 3), 1) == Lines(bench.all.begin(), bench.all.begin() + 3));
  CHECK(bench.pages.size() == 3);

  v1::Follow sampled;
  sampled.set_sample(1);
  v1::Follow timed;
  timed.set_since_wall_ms(kStartMs);
  for (v1::Follow wrong : {sampled, timed, after(3)}) {
    wrong.set_last(1);
    CHECK(bench.answer_to(wrong).status().code() == ErrorCode::kInvalidArgument);
  }
}

TEST_CASE("the past of one task comes through the indexes, and ends at its creation") {
  Bench bench;
  bench.fill(60);
  bench.create(500, 3);
  bench.apply();
  for (const int acks : {2, 70, 1}) {
    bench.fill(100);
    for (int i = 0; i < acks; ++i) {
      bench.ack(501);
      bench.apply();
    }
  }
  bench.run();
  const auto path = [&](std::uint64_t index) {
    return bench.archive->locate(Lsn(index))->info.path;
  };
  v1::Follow follow;
  follow.set_task(task(501).value());

  SECTION("records without the task are not read") {
    for (const std::uint64_t index : {1U, 110U, 380U})
      bench.disk.disk().find(path(index))->data[10'000] ^= 1;
  }
  SECTION("a segment without its index is read whole") {
    const Lsn first = bench.archive->locate(Lsn(162))->info.first;
    REQUIRE(bench.env.RemoveFile(bench.archive->indexes().path_of(first)).ok());
  }
  for (const std::uint32_t last : {3U, 1000U})
    CHECK(bench.read_back(follow, last) == with(bench.all, "#501 "));
  CHECK(bench.pages.size() < 12);  // The archive has twice as many segments.
  CHECK(bench.pages.back().cursor().index() > 40);
}

TEST_CASE("a request for the past of a task passes a bounded number of segments") {
  Bench bench(0, 1000);
  bench.ack(500);
  bench.apply();
  bench.fill(100);
  bench.run();
  v1::Follow follow;
  follow.set_task(task(500).value());

  CHECK(bench.read_back(follow, 10) == with(bench.all, "#500 "));
  CHECK(bench.pages.size() == 2);
}

TEST_CASE("reading backwards crosses restores, ends with the archive and names damage") {
  Bench bench(GENERATE(as<std::size_t>(), 0, EventFeed::kMemoryBytes), 20'000, 60'000);
  bench.fill_across_restores();
  using Indexes = std::vector<std::uint64_t>;
  const auto read = [&](const v1::Follow& follow, std::uint32_t last) {
    Indexes indexes;
    for (const std::string& one : bench.read_back(follow, last))
      indexes.push_back(std::stoull(one));
    return indexes;
  };
  for (const std::uint32_t last : {1U, 10U}) {
    CHECK(read({}, last) == Indexes{1, 2, at(2, 3), at(5, 4), at(5, 5)});
    CHECK(bench.pages.front().end().index() == at(5, 6));
    CHECK(read(after(at(2, 900), 7), last) == Indexes{1, 2, at(2, 3)});
    CHECK(read(after(4), last) == Indexes{1, 2});
  }

  bench.fill(195);
  bench.archive->seal([](const Status&) {});
  bench.archive->snapshot_saved(Lsn(200));
  const std::uint64_t kept = bench.archive->first_index().value();
  REQUIRE(kept > 100);
  bench.new_feed();
  CHECK(bench.read_back({}, 1000) == bench.all_from(kept));
  CHECK(bench.pages.back().kept_from() == kept);
  CHECK(bench.read_back(after(3, 7), 1000).empty());
  CHECK(bench.pages.back().kept_from() == kept);

  const std::string path = bench.archive->locate(Lsn(kept))->info.path;
  bench.disk.disk().find(path)->data[100] ^= 1;
  v1::Follow damaged = after(kept + 3);
  damaged.set_last(10);
  CHECK_THAT(bench.answer_to(damaged).status().message(), Catch::Contains(path));
}

}  // namespace event_feed_test

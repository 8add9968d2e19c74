// Tests following the feed.
#include "tests/support/catch.h"
#include "tests/unit/center_service/event_feed_bench.h"

namespace event_feed_test {

TEST_CASE("memory, archive and both together return the same events after every cursor") {
  const std::size_t memory = GENERATE(as<std::size_t>(), 0, 40'000, EventFeed::kMemoryBytes);
  Bench bench(memory, 300'000);
  bench.fill(600);

  for (std::size_t i = bench.all.size() - 1; i < bench.all.size(); i -= 397) {
    const std::string& told = bench.all[i];
    const auto n = static_cast<std::uint32_t>(std::stoul(told.substr(told.find('.') + 1)));
    INFO(memory << " bytes, behind " << told);
    REQUIRE(bench.read(after(std::stoull(told), n)) ==
            Lines(bench.all.begin() + static_cast<std::ptrdiff_t>(i) + 1, bench.all.end()));
  }
  CHECK(bench.read(after(0)) == bench.all);
  CHECK(bench.pages.front().from_archive() == (memory != EventFeed::kMemoryBytes));
  CHECK(bench.pages.front().kept_from() == 0);
  CHECK(bench.feed->memory_bytes() <= memory);
}

TEST_CASE("a cursor may stand inside an entry of 4,096 tasks, which travel as runs") {
  Bench bench(GENERATE(as<std::size_t>(), 0, EventFeed::kMemoryBytes));
  bench.come("w");
  bench.create(1, 4096);
  bench.apply();

  CHECK(bench.read(after(1, 1000)) == Lines(bench.all.begin() + 1000, bench.all.end()));
  CHECK(bench.pages.front().run_size() == 1);
  CHECK(bench.pages.front().cursor().n() == 2024);
  CHECK(bench.read(after(1, 4097)).empty());
  CHECK(bench.read(after(1, UINT32_MAX)).empty());
}

TEST_CASE("a page of events with long names stays small") {
  Bench bench;
  for (std::uint64_t i = 1; i <= 500; ++i) bench.ack(i, {std::string(190, 'q'), std::to_string(i)});
  bench.apply();

  CHECK(bench.read(after(1)) == bench.all);
  for (const v1::Events& page : bench.pages) CHECK(page.ByteSizeLong() < kEventPageBytes + 1024);
}

TEST_CASE("a reader that the memory has overtaken goes on from the archive and comes back") {
  Bench bench(30'000);
  v1::Follow follow = after(1);
  follow.set_wait_ms(1000);
  const std::uint64_t waiting = bench.ask(follow);
  bench.fill(200);
  bench.run();

  const v1::Events first = bench.answers.at(waiting).value();
  CHECK(first.from_archive());
  Lines lines = lines_of(first);
  for (const auto& one : bench.read(after(first.cursor().index(), first.cursor().n())))
    lines.push_back(one);
  CHECK(lines == bench.all);
  CHECK_FALSE(bench.pages.back().from_archive());
}

TEST_CASE("the feed filters by queue, type and task") {
  Bench bench(GENERATE(as<std::size_t>(), 0, EventFeed::kMemoryBytes));
  bench.fill(200);
  const auto filtered = [&](const char* queue, const char* type, TaskId id) {
    v1::Follow follow = after(1);
    follow.set_queue(queue);
    follow.set_type(type);
    follow.set_task(id.value());
    return bench.read(follow);
  };

  CHECK(filtered("r", "", {}) == with(bench.all, " r/"));
  CHECK(filtered("", "t", {}) == with(bench.all, "/t "));
  CHECK(filtered("q", "t", {}) == with(bench.all, " q/t "));
  CHECK(filtered("", "", task(50)) == with(bench.all, "#50 "));
  CHECK(filtered("q", "", task(50)) == with(bench.all, "#50 q/"));
  CHECK_FALSE(with(bench.all, "#50 q/").empty());
  CHECK(filtered("other", "", {}).empty());
}

TEST_CASE("a waiting request is answered on a matching event or at its timeout") {
  Bench bench;
  const auto wait_for = [&](const char* queue, const char* type, TaskId id) {
    v1::Follow follow;
    follow.set_wait_ms(5000);
    follow.set_queue(queue);
    follow.set_type(type);
    follow.set_task(id.value());
    return bench.ask(follow);
  };
  const auto concerned = {wait_for("", "", {}), wait_for("q", "", {}), wait_for("", "t", {})};
  const auto others = {wait_for("r", "", {}), wait_for("", "", task(21)),
                       wait_for("r", "", task(20))};
  const std::uint64_t of_task = wait_for("", "", task(20));
  for (const std::uint64_t first : {1U, 11U}) {
    bench.create(first, 10, {"q", "t"});
    bench.apply();
  }
  bench.run();

  for (const auto request : concerned)
    CHECK(lines_of(bench.answers.at(request).value()) == bench.all);
  CHECK(lines_of(bench.answers.at(of_task).value()) == Lines{bench.all.back()});
  CHECK(bench.feed->questions() == others.size());
  bench.run(5s);
  for (const auto request : others) {
    CHECK(bench.answers.at(request).value().run().empty());
    CHECK(bench.answers.at(request).value().cursor().index() == 3);
  }
}

TEST_CASE("a sample prefers presence events, spreads over the tasks and counts the rest") {
  Bench bench;
  bench.create(1, 200);
  bench.apply();
  bench.come("late");
  for (std::uint64_t i = 1; i <= 100; ++i) bench.ack(i);
  bench.apply();
  v1::Follow follow = after(1);
  const auto skipped = [&] {
    std::map<int, std::uint64_t> counts;
    for (const auto& some : bench.pages.at(0).skipped()) counts[some.to()] = some.count();
    return counts;
  };
  using Counts = decltype(skipped());

  follow.set_sample(4);
  CHECK(bench.read(follow) == Lines{bench.all[99], bench.all[199], bench.all[200], bench.all[300]});
  CHECK(skipped() == Counts{{v1::READY, 198}, {v1::DONE, 99}});
  follow.set_sample(0);
  CHECK(bench.read(follow).empty());
  CHECK(skipped() == Counts{{v1::STATE_NONE, 1}, {v1::READY, 200}, {v1::DONE, 100}});
  follow.set_sample(301);
  CHECK(bench.read(follow) == bench.all);
  CHECK(skipped().empty());
  follow = after(1, 150);
  follow.set_queue("q");
  follow.set_sample(1);
  CHECK(bench.read(follow) == Lines{bench.all.back()});
  CHECK(skipped() == Counts{{v1::READY, 50}, {v1::DONE, 99}});
}

TEST_CASE("a reader may begin at a time") {
  Bench bench(EventFeed::kMemoryBytes, 300'000);
  bench.fill(600);

  for (const std::uint64_t index : {240U, 0U, 100U, 590U, 300U, 600U, 900U}) {
    v1::Follow follow;
    follow.set_since_wall_ms(kStartMs + 10 * static_cast<std::int64_t>(index));
    INFO(index);
    CHECK(bench.read(follow) == bench.all_from(index));
    CHECK(bench.pages.front().kept_from() == 0);
  }
}

TEST_CASE("a reader may begin before or after entries that a wrong clock has dated") {
  Bench bench;
  for (const std::int64_t off : {0, 9'000'000, 0, 9'000'000, 0}) {
    bench.clock_off_ms = off;
    bench.fill(70);
  }

  for (const std::uint64_t index : {1U, 70U, 141U, 145U, 210U, 281U, 340U}) {
    v1::Follow follow;
    follow.set_since_wall_ms(kStartMs + 10 * static_cast<std::int64_t>(index));
    INFO(index);
    CHECK(bench.read(follow) == bench.all_from(index));
  }
}

TEST_CASE("what the archive has dropped is named as missing") {
  Bench bench(0, 20'000, 60'000);
  bench.fill(200);
  bench.archive->seal([](const Status&) {});
  bench.archive->snapshot_saved(Lsn(200));
  const std::uint64_t kept = bench.archive->first_index().value();
  REQUIRE(kept > 100);
  v1::Follow by_time;
  by_time.set_since_wall_ms(kStartMs);

  for (const v1::Follow& follow : {after(3, 7), by_time}) {
    CHECK(bench.read(follow) == bench.all_from(kept));
    CHECK(bench.pages.front().kept_from() == kept);
    CHECK(bench.pages.back().kept_from() == 0);
  }
}

TEST_CASE("the feed returns the events before a damaged record, then names the segment") {
  Bench bench(0);
  bench.fill(50);
  bench.run();
  const std::string path = bench.archive->locate(Lsn(1))->info.path;
  bench.disk.disk().find(path)->data[10'000] ^= 1;

  const v1::Events before = bench.page(after(1));
  CHECK(before.run_size() > 0);
  const Status status = bench.answer_to(after(before.cursor().index())).status();
  CHECK(status.code() == ErrorCode::kDataLoss);
  CHECK_THAT(status.message(), Catch::Contains(path));
}

TEST_CASE("one failed read of the archive does not end a reader") {
  Bench bench(0);
  bench.fill(50);
  bench.run();
  bench.disk.fail_read_at(bench.disk.reads() + 1);
  CHECK(bench.read(after(1)) == bench.all);
  CHECK(bench.disk.faults_met() == 1);
}

TEST_CASE("events of entries of older rules have no queue and no type") {
  Bench bench(0);
  bench.create(1, 3, {});
  bench.ack(2, {});
  bench.apply(false);

  CHECK(bench.read(after(1)) == bench.all);
}

TEST_CASE("the feed keeps nothing while nobody asks") {
  Bench bench;
  bench.new_feed();
  bench.fill(10);
  CHECK(bench.feed->memory_bytes() == 0);
  bench.page({});
  bench.fill(10);
  CHECK(bench.feed->memory_bytes() > 0);
  bench.run(EventFeed::kMemoryUnaskedMax + 1s);
  bench.fill(10);
  CHECK(bench.feed->memory_bytes() == 0);
  CHECK(bench.read(after(1)) == bench.all);
}

TEST_CASE("events wait for room on their connection, and are dropped when it closes") {
  Bench bench(GENERATE(as<std::size_t>(), 0, EventFeed::kMemoryBytes));
  bench.fill(10);
  bench.answers.clear();
  bench.room = false;
  const std::uint64_t stays = bench.ask(after(1), 1);
  bench.ask(after(1), 2);
  bench.run(1s);
  CHECK(bench.answers.empty());

  bench.feed->cancel_all(2);
  bench.room = true;
  const std::uint64_t under_way = bench.ask(after(1), 1);
  bench.loop.run_posted();
  bench.answers.clear();
  bench.feed->cancel({1, under_way});
  bench.run();
  CHECK(bench.answers.size() == 1);
  CHECK(lines_of(bench.answers.at(stays).value()) == bench.all);
  CHECK(bench.feed->questions() == 0);
}

TEST_CASE("the feed refuses cursors of the future, wrong filters and too many questions") {
  Bench bench;
  bench.fill(3);
  v1::Follow queue;
  queue.set_queue("no name");
  v1::Follow type;
  type.set_type(std::string(201, 't'));

  CHECK(bench.answer_to(after(4)).ok());
  for (const v1::Follow& wrong : {after(4, 1), after(5), after(UINT64_MAX), queue, type})
    CHECK(bench.answer_to(wrong).status().code() == ErrorCode::kInvalidArgument);
  for (std::size_t i = 0; i < EventFeed::kQuestionsMax; ++i) bench.ask({});
  CHECK(bench.answers.at(bench.ask({})).status().code() == ErrorCode::kRetryLater);
}

TEST_CASE("heartbeats and output come only on request, and the other events keep their cursors") {
  Bench bench;
  for (const AgentNews news : {AgentNews::kHeartbeat, AgentNews::kOverloaded})
    bench.facts.presence.push_back(
        {Presence::Who::kAgent, true, bench.session, "w", "A", news, {.cpu_percent = 93}});
  bench.change({task(1), 1, TaskState::kClaimed, TaskState::kClaimed, Cause::kOutput, Token(9),
                bench.session},
               {"q", ""}, "");
  bench.ack(1);
  bench.apply();
  if (GENERATE(false, true)) bench.new_feed();  // Reads from the archive.
  v1::Follow follow = after(1);
  const auto told = [&] {
    const v1::Events page = bench.page(follow);
    CHECK(page.skipped().empty());
    std::string text;
    for (const v1::EventRun& run : page.run()) text += std::to_string(run.n()) + run.cause() + " ";
    return text;
  };
  follow.set_sample(2);
  CHECK(told() == "2overloaded 4ack ");
  follow.clear_sample();
  follow.set_output(true);
  CHECK(told() == "2overloaded 3output 4ack ");
  follow.set_heartbeats(true);
  CHECK(told() == "1heartbeat 2overloaded 3output 4ack ");
  CHECK(bench.page(follow).run(0).kind() == v1::EVENT_AGENT);
  CHECK(bench.page(follow).run(0).load().cpu_percent() == 93);
}

TEST_CASE("each stream has its part of the events, also in a sample") {
  Bench bench(GENERATE(as<std::size_t>(), 0, EventFeed::kMemoryBytes));
  bench.come("w");
  for (const AgentNews news : {AgentNews::kHeartbeat, AgentNews::kOverloaded})
    bench.facts.presence.push_back({Presence::Who::kAgent, true, bench.session, "w", "A", news});
  bench.apply();
  bench.create(1, 1);
  for (const Cause cause : {Cause::kGranted, Cause::kStarted, Cause::kOutput}) {
    bench.change(
        {task(1), 1, TaskState::kClaimed, TaskState::kClaimed, cause, Token(9), bench.session},
        {"q", ""}, "");
  }
  bench.apply();
  bench.ack(1);
  bench.apply();
  v1::Follow follow = after(1);
  if (GENERATE(false, true)) follow.set_sample(3);
  const auto told = [&](v1::EventStream stream) {
    follow.set_stream(stream);
    const v1::Events page = bench.page(follow);
    CHECK(page.skipped().empty());
    std::string text;
    for (const v1::EventRun& run : page.run()) text += run.cause() + " ";
    return text;
  };

  CHECK(told(v1::STREAM_DISPATCH) == "granted ");
  CHECK(told(v1::STREAM_STATUS) == "created started ack ");
  CHECK(told(v1::STREAM_LOG) == "output ");
  CHECK_FALSE(bench.feed->wants_heartbeats());
  CHECK(told(v1::STREAM_HEARTBEAT) == "heartbeat overloaded ");
  CHECK(bench.feed->wants_heartbeats());
  follow.set_stream(static_cast<v1::EventStream>(5));
  CHECK(bench.answer_to(follow).status().code() == ErrorCode::kInvalidArgument);
}

TEST_CASE("an expiry says whether it lost an agent") {
  Bench bench(GENERATE(as<std::size_t>(), 0, EventFeed::kMemoryBytes));
  for (const std::uint64_t number : {1U, 2U}) {
    bench.change({task(number), 1, TaskState::kClaimed, TaskState::kReady, Cause::kExpired,
                  Token(number), bench.session},
                 {"q", ""}, "");
  }
  bench.facts.agents_lost = {Token(2)};
  bench.apply();

  const v1::Events page = bench.page(after(1));
  REQUIRE(page.run_size() == 2);
  CHECK_FALSE(page.run(0).agent_lost());
  CHECK(page.run(1).agent_lost());
}

TEST_CASE("a reader meets a gap at each restore, and the cursors after it are higher") {
  Bench bench(GENERATE(as<std::size_t>(), 0, EventFeed::kMemoryBytes));
  bench.fill_across_restores();
  // Returns the entries that a reader gets, with a gap as the entry at which it ends.
  const auto read = [&](const v1::Follow& follow) {
    std::vector<std::uint64_t> indexes;
    bench.read(follow);
    for (const v1::Events& page : bench.pages) {
      if (page.kept_from() != 0) indexes.push_back(page.kept_from());
      for (const v1::EventRun& run : page.run()) indexes.push_back(run.index());
    }
    return indexes;
  };
  using Indexes = std::vector<std::uint64_t>;
  const Indexes last{at(5, 4), at(5, 4), at(5, 5)};
  CHECK(read(after(2)) == Indexes{2, at(2, 3), at(2, 3), at(5, 4), at(5, 4), at(5, 5)});
  CHECK(read(after(4, 7)) == Indexes{at(2, 3), at(2, 3), at(5, 4), at(5, 4), at(5, 5)});
  CHECK(read(after(at(2, 900))) == last);
  CHECK(read(after(at(3, 1))) == last);
  CHECK(read(after(at(5, 4), 1)) == Indexes{at(5, 5)});
  CHECK(bench.page({}).cursor().index() == at(5, 6));

  v1::Follow nothing = after(1);
  nothing.set_queue("other");
  nothing.set_wait_ms(10'000);
  CHECK(read(nothing) == Indexes{at(2, 3), at(5, 4)});
  for (const std::uint64_t beyond : {at(5, 7), at(6, 1), std::uint64_t{UINT64_MAX}})
    CHECK_THAT(bench.answer_to(after(beyond)).status().message(), Catch::Contains("--restored"));
}

TEST_CASE("runs in the archive are read as single events, a bounded number at a time") {
  Bench bench(0, 1 << 20);
  bench.come("w");
  for (std::uint64_t offset = 1; offset <= 10'000; ++offset) {
    bench.ack(offset);
    bench.transitions.back().token = Token(offset);
    if (offset % 1000 == 0) bench.apply();
  }
  CHECK(bench.read(after(1)) == bench.all);

  v1::Follow nothing = after(1);
  nothing.set_queue("other");
  CHECK(bench.page(nothing).cursor().index() == 10);
}

}  // namespace event_feed_test

#include "center/service/time/manager_liveness.h"

#include <algorithm>

#include "center/service/time/clock_watch.h"
#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"

namespace manager_liveness_test {

using namespace baton;
using namespace baton::center;
using namespace std::chrono_literals;

namespace {

ManagerView online_manager(std::uint64_t number) {
  ManagerView manager;
  manager.incarnation = Incarnation(number);
  manager.online = true;
  ShardView shard;
  shard.shard = ShardId(static_cast<std::uint32_t>(number));
  shard.epoch = Epoch(5);
  shard.life = Life(Uuid{1, number});
  shard.online = true;
  manager.shards.push_back(shard);
  return manager;
}

// Runs a check every interval until `end`, while the managers in `beating` send beats.
struct Bench {
  std::vector<ShardOffline> run_until(MonoTime end, const std::vector<Incarnation>& beating) {
    std::vector<ShardOffline> offline;
    while (now < end) {
      now += ManagerLiveness::kCheckInterval;
      for (const Incarnation one : beating) liveness.heard(one, now);
      for (const ShardOffline& one : liveness.check(now, managers)) offline.push_back(one);
    }
    return offline;
  }

  ManagerLiveness liveness{600ms};
  std::vector<ManagerView> managers{online_manager(1), online_manager(2)};
  MonoTime now{1h};
};

v1::ChannelBeat beat_with_wall(std::int64_t wall_ms) {
  v1::ChannelBeat beat;
  beat.set_wall_ms(wall_ms);
  return beat;
}

}  // namespace

TEST_CASE("silence longer than the limit declares exactly that life offline") {
  Bench bench;
  bench.liveness.start(bench.now);
  CHECK(bench.run_until(bench.now + 5s, {Incarnation(1), Incarnation(2)}).empty());

  const auto none = bench.run_until(bench.now + 550ms, {Incarnation(1)});
  const auto offline = bench.run_until(bench.now + 150ms, {Incarnation(1)});

  CHECK(none.empty());
  REQUIRE(offline.size() == 1);
  CHECK(offline[0].shard == ShardId(2));
  CHECK(offline[0].epoch == Epoch(5));
  CHECK(offline[0].life == Life(Uuid{1, 2}));
}

TEST_CASE("after a start managers have the grace to come back") {
  Bench bench;
  bench.liveness.start(bench.now);

  CHECK(bench.run_until(bench.now + ManagerLiveness::kStartGrace - 100ms, {}).empty());
  CHECK(bench.run_until(bench.now + 200ms, {}).size() == 2);
}

TEST_CASE("a shard is proposed again only after a while, and not when it is offline") {
  Bench bench;
  bench.liveness.start(bench.now);
  bench.run_until(bench.now + 2100ms, {Incarnation(1)});

  CHECK(bench.run_until(bench.now + 400ms, {Incarnation(1)}).empty());
  CHECK(bench.run_until(bench.now + 600ms, {Incarnation(1)}).size() == 1);
  bench.managers[1].shards[0].online = false;
  CHECK(bench.run_until(bench.now + 5s, {Incarnation(1)}).empty());
}

TEST_CASE("a stall of the center does not count as the managers' silence") {
  Bench bench;
  bench.liveness.start(bench.now);
  bench.run_until(bench.now + 3s, {Incarnation(1), Incarnation(2)});

  bench.now += 30s;

  CHECK(bench.liveness.check(bench.now, bench.managers).empty());
  CHECK(bench.run_until(bench.now + 300ms, {}).empty());
  CHECK(bench.run_until(bench.now + 600ms, {}).size() == 2);
}

TEST_CASE("calendar time is the median of what all clocks say, carried on to now") {
  ManagerLiveness liveness(600ms);
  const MonoTime now{1h};
  const WallTime own{1'000'000};

  CHECK(liveness.median_wall(own, now) == own);
  liveness.beat(Incarnation(1), beat_with_wall(900'000), WallTime{own.ms - 100}, now - 100ms);
  CHECK(liveness.median_wall(own, now) == WallTime{900'100});  // The earlier of the two.
  liveness.beat(Incarnation(2), beat_with_wall(999'990), own, now);
  CHECK(liveness.median_wall(own, now) == WallTime{999'990});
  // A silent manager does not count.
  const WallTime later{own.ms + 650};
  CHECK(liveness.median_wall(later, now + 650ms) == later);
}

TEST_CASE(
    "a clock that the center shares with one of two managers is not both ends of the middle") {
  const MonoTime now{1h};
  const WallTime right{1'000'000};
  for (const WallTime wrong : {WallTime{1'000}, WallTime{2'000'000}}) {
    ManagerLiveness liveness(600ms);
    liveness.beat(Incarnation(1), beat_with_wall(wrong.ms), wrong, now);
    liveness.beat(Incarnation(2), beat_with_wall(right.ms), wrong, now);

    CHECK(liveness.wide_middle_walls(wrong, now).low == std::min(right, wrong));
    CHECK(liveness.wide_middle_walls(wrong, now).high == std::max(right, wrong));
  }
}

TEST_CASE("a center that has stood still knows it until the beats that waited count no more") {
  Bench bench;
  bench.liveness.start(bench.now);
  bench.run_until(bench.now + 5s, {});
  CHECK_FALSE(bench.liveness.has_slept(bench.now + 200ms));

  bench.now += 1min;
  CHECK(bench.liveness.has_slept(bench.now));
  bench.run_until(bench.now + 700ms, {});
  CHECK(bench.liveness.has_slept(bench.now));
  bench.run_until(bench.now + 1s, {});
  CHECK_FALSE(bench.liveness.has_slept(bench.now));
}

TEST_CASE("no single clock of the center carries the calendar ahead of the managers' clocks") {
  ManagerLiveness liveness(600ms);
  const MonoTime then{1h};
  const WallTime wall{1'000'000};
  for (std::uint64_t n = 1; n <= 3; ++n)
    liveness.beat(Incarnation(n), beat_with_wall(wall.ms), wall, then);

  // 200 ms have passed.
  const WallTime truth{wall.ms + 200};
  SECTION("a fast monotonic clock") { CHECK(liveness.median_wall(truth, then + 220ms) == truth); }
  SECTION("a wall clock that was set forward") {
    CHECK(liveness.median_wall(WallTime{9'000'000}, then + 200ms) == truth);
  }
  SECTION("a wall clock that was set back") {
    CHECK(liveness.median_wall(WallTime{1000}, then + 200ms) == wall);
  }
}

TEST_CASE("clock offsets are relative to the median, or to our clock if there are two") {
  ManagerLiveness liveness(600ms);
  const MonoTime now{1h};
  const WallTime own{1'000'000};
  liveness.beat(Incarnation(1), beat_with_wall(900'000), own, now);
  CHECK(liveness.clock_offsets(own, now).own == 0ms);
  CHECK(liveness.clock_offsets(own, now).managers.at(Incarnation(1)) == -100s);

  liveness.beat(Incarnation(2), beat_with_wall(900'010), own, now);
  CHECK(liveness.clock_offsets(own, now).own == 99'990ms);
  CHECK(liveness.clock_offsets(own, now).managers.at(Incarnation(2)) == 0ms);
}

namespace {

struct Lines final : Logger {
  void write(LogLevel level, std::string_view event, std::span<const LogField> fields) override {
    std::string line = (level == LogLevel::kWarn ? "warn " : "info ") + std::string(event);
    for (const LogField& field : fields) line += " " + std::string(field.key) + "=" + field.value;
    lines.push_back(line);
  }
  [[nodiscard]] bool enabled(LogLevel) const override { return true; }
  std::vector<std::string> lines;
};

}  // namespace

TEST_CASE(
    "a clock that is far from the others is reported once, by name, and when it is right again") {
  baton::testing::ManualLoop loop;
  ManagerLiveness liveness(600ms);
  Lines log;
  ClockWatch watch(log);
  std::vector<ManagerView> managers{online_manager(1), online_manager(2), online_manager(3)};
  for (std::size_t i = 0; i < managers.size(); ++i) managers[i].name = "m" + std::to_string(i + 1);
  std::int64_t off_ms = 0;  // The second manager's clock offset.
  const auto pass = [&](Duration time) {
    for (const MonoTime end = loop.now() + time; loop.now() < end;) {
      loop.advance(100ms);
      for (std::uint64_t n = 1; n <= 3; ++n) {
        const std::int64_t wall = loop.wall_now().ms + (n == 2 ? off_ms : 0);
        liveness.beat(Incarnation(n), beat_with_wall(wall), loop.wall_now(), loop.now());
      }
      watch.check(loop, liveness, managers);
    }
  };

  off_ms = 9'000;
  pass(5s);
  CHECK(log.lines.empty());
  off_ms = -300'000;
  pass(10s);
  CHECK(log.lines ==
        std::vector<std::string>{"warn clock is far from the others whose=manager m2 off=-5m "
                                 "hint=check that machine's time service (NTP)"});
  off_ms = 200;
  pass(5s);
  REQUIRE(log.lines.size() == 2);
  CHECK(log.lines[1] == "info clock agrees with the others again whose=manager m2");
}

}  // namespace manager_liveness_test

#include "manager/storage/reclaimer.h"

#include <string>
#include <vector>

#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"

namespace baton::manager {
namespace {

bool always(const std::string& /*from*/, const std::string& /*to*/, std::uint64_t /*deleted*/) {
  return true;
}

struct Rig {
  void settle() { baton::testing::run_until_idle(loop, background); }

  baton::testing::ManualLoop loop;
  baton::testing::ManualWorker background{loop};
  std::vector<std::string> compacted;
  Reclaimer reclaimer{loop, background,
                      [this](const std::string& from, const std::string& to) {
                        compacted.push_back(from + ".." + to);
                      },
                      always};
};

TEST_CASE("small ranges are merged and reclaimed after a quiet period") {
  Rig rig;
  rig.reclaimer.add("a", "b", 1000);
  rig.loop.advance(Reclaimer::kQuiet - std::chrono::seconds(1));
  rig.reclaimer.add("b", "c", 1000);
  rig.reclaimer.add("x", "y", 1000);
  rig.loop.advance(Reclaimer::kQuiet - std::chrono::seconds(1));
  rig.settle();
  CHECK(rig.compacted.empty());
  rig.loop.advance(std::chrono::seconds(1));
  rig.settle();
  CHECK(rig.compacted == std::vector<std::string>{"a..c", "x..y"});
  CHECK(rig.reclaimer.idle());
}

TEST_CASE("large amounts are reclaimed immediately, in bounded ranges") {
  Rig rig;
  rig.reclaimer.add("a", "b", Reclaimer::kBytes);
  rig.settle();
  CHECK(rig.compacted == std::vector<std::string>{"a..b"});
  rig.reclaimer.add("b", "c", Reclaimer::kBytes);
  CHECK_FALSE(rig.reclaimer.idle());
  // During that compaction, add more than fits into one range.
  rig.reclaimer.add("c", "d", Reclaimer::kBytes);
  rig.reclaimer.add("d", "e", Reclaimer::kBytes);
  rig.reclaimer.add("e", "f", Reclaimer::kBytes);
  rig.settle();
  CHECK(rig.compacted == std::vector<std::string>{"a..b", "b..c", "c..e", "e..f"});
}

TEST_CASE("a trickle of deletions does not put the compaction off for ever") {
  Rig rig;
  for (Duration waited{}; waited < Reclaimer::kWaitMax; waited += std::chrono::seconds(1)) {
    rig.reclaimer.add("a", "b", 1000);
    rig.loop.advance(std::chrono::seconds(1));
  }
  rig.settle();
  CHECK_FALSE(rig.compacted.empty());
}

TEST_CASE("a compaction waits until the disk has room for it") {
  Rig rig;
  bool has_room = false;
  int compactions = 0;
  Reclaimer reclaimer(
      rig.loop, rig.background, [&](const std::string&, const std::string&) { ++compactions; },
      [&](const auto&...) { return has_room; });
  reclaimer.add("a", "b", Reclaimer::kBytes);
  rig.loop.advance(Reclaimer::kWaitMax);
  rig.settle();
  CHECK(compactions == 0);
  CHECK(reclaimer.lacks_room());
  CHECK(reclaimer.bytes() == Reclaimer::kBytes);

  has_room = true;
  rig.loop.advance(std::chrono::seconds(1));
  rig.settle();
  CHECK(compactions == 1);
  CHECK(reclaimer.bytes() == 0);
}

TEST_CASE("a range that does not fit holds up no other, and may fit together with all keys") {
  Rig rig;
  std::uint64_t garbage_needed = 3000;
  Reclaimer reclaimer(
      rig.loop, rig.background,
      [&](const std::string& from, const std::string& to) {
        rig.compacted.push_back(from + ".." + to);
      },
      [&](const std::string& from, const std::string&, std::uint64_t deleted) {
        return from == "x" || (from.empty() && deleted >= garbage_needed);
      });
  const auto run = [&] {
    for (int i = 0; i < 20; ++i, rig.settle()) rig.loop.advance(std::chrono::seconds(1));
  };
  for (const std::string from : {"a", "m", "x"}) reclaimer.add(from, from + "z", 900);
  run();
  CHECK(rig.compacted == std::vector<std::string>{"x..xz"});
  CHECK(reclaimer.lacks_room());

  garbage_needed = 1800;
  run();
  CHECK(rig.compacted == std::vector<std::string>{"x..xz", "..\xff"});
  CHECK(reclaimer.idle());
  CHECK(reclaimer.bytes() == 0);
}

TEST_CASE("queued ranges are dropped when the reclaimer is destroyed") {
  baton::testing::ManualLoop loop;
  baton::testing::ManualWorker background(loop);
  int compactions = 0;
  {
    Reclaimer reclaimer(
        loop, background, [&](const std::string&, const std::string&) { ++compactions; }, always);
    reclaimer.add("a", "b", Reclaimer::kBytes);
    reclaimer.add("b", "c", 1);
  }
  loop.advance(Reclaimer::kQuiet);
  baton::testing::run_until_idle(loop, background);
  CHECK(compactions == 0);
}

}  // namespace
}  // namespace baton::manager

// Entries are recorded after their answers, with the same bytes, and snapshots follow the work.
#include "center/service/entry_recorder.h"

#include "center/service/snapshot_schedule.h"
#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"
#include "tests/unit/center/ledger_driver.h"
#include "tests/unit/center_service/center_fixture.h"

namespace baton::center::entry_recorder_test {
namespace {

struct Recording {
  Recording() {
    archive->set_name_of([this](const SessionId& id) { return ledger.session_name(id); });
  }

  baton::testing::ManualLoop loop;
  baton::testing::ManualWorker worker{loop};
  sim::SimEnv disk;
  DurableEnv env{disk};
  testing::CapturingLogger logger;
  Ledger ledger;
  std::unique_ptr<Archive> archive = Archive::open(loop, worker, env, {"/archive"}, {}).value();
  EventFeed feed{loop, worker, env, *archive, {}};
  EntryRecorder recorder{loop, logger, ledger, *archive, feed};
};

TEST_CASE("a few entries wait for the end of the turn, and get the records they would have had") {
  test::LedgerDriver world;
  const test::TestManager a = world.manager(1);
  const test::TestManager b = world.manager(2);
  world.lead(1, Millis(5), world.wall());
  world.attach(a, 1);
  world.demand(a, 1, 9);
  world.create(a, 2);
  world.attach(b, 1, 2);
  for (int i = 0; i < 20; ++i) {
    world.wait(Millis(3));
    world.create(a, 1);
  }

  Recording prompt;
  Recording late;
  std::uint64_t most_behind = 0;
  for (const Entry& entry : world.log()) {
    prompt.recorder.apply(entry, Term(1), "bytes");
    prompt.recorder.catch_up();
    late.recorder.apply(entry, Term(1), "bytes");
    CHECK(late.archive->head().index < entry.index);
    most_behind = std::max(most_behind, entry.index.value() - late.archive->head().index.value());
  }
  CHECK(most_behind == EntryRecorder::kWaitingMax);
  late.loop.run_posted();
  CHECK(late.archive->head() == prompt.archive->head());
  CHECK(late.recorder.auditor().counts().created == 22);
  CHECK(late.worker.jobs() == 1);  // It only has to create the file.
}

TEST_CASE("an archive segment has the version that the Baton of its entries can read") {
  Recording center;
  for (const Rules rules : {Rules::k1, Rules::k1, Rules::k5, kRulesNewest})
    center.recorder.apply({center.ledger.index().next(), {}, rules}, Term(1), "bytes");
  center.recorder.catch_up();
  const std::vector<SegmentInfo> segments = center.archive->readable_segments();
  baton::testing::run_until_idle(center.loop, center.worker);
  REQUIRE(segments.size() == 2);
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const SegmentInfo read = read_segment_header(center.env, segments[i].path).value();
    CHECK(read.first == Lsn(1 + 2 * i));
    CHECK(read.version == 2 + 2 * i);
  }
}

TEST_CASE("a snapshot is due after much log or much work, and later if the ledger is large") {
  SnapshotSchedule schedule(1000);
  std::vector<Transition> half(1);
  half[0].from = TaskState::kReady;
  half[0].count = SnapshotSchedule::kStepsMin / 2;
  const auto halves_until_due = [&] {
    int halves = 0;
    for (; !schedule.is_due(999); ++halves) schedule.applied(half);
    schedule.began();
    return halves;
  };
  CHECK(schedule.is_due(1000));
  CHECK(halves_until_due() == 2);
  schedule.wrote(64 << 20);
  CHECK(halves_until_due() == 32);
  CHECK(halves_until_due() == 2);
  schedule.wrote(std::uint64_t{4} << 30);
  CHECK_FALSE(schedule.is_due((1 << 30) - 1));
  CHECK(schedule.is_due(1 << 30));
}

}  // namespace
}  // namespace baton::center::entry_recorder_test

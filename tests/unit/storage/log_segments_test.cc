// Log segments at work: commits, the supply of files, reads, the take-over and cuts.
#include "common/storage/segments/log_segments.h"

#include <algorithm>
#include <string>
#include <vector>

#include "common/storage/compat/batch_key.h"
#include "common/storage/segments/segment_preparer.h"
#include "tests/support/catch.h"
#include "tests/unit/storage/segment_rig.h"

namespace baton::log_segments_test {
namespace {

using testing::ManualWorker;
using testing::SegmentRig;
using Texts = std::vector<std::string>;

TEST_CASE("a commit is one write and one sync on its own worker, also into the next segment") {
  Texts operations;
  SegmentRig rig;
  ManualWorker commits(rig.loop);
  rig.options.workers.commits = &commits;
  rig.options.sync_mode = SyncMode::kWorker;
  rig.open_log();
  rig.env().set_on_operation([&](const char* kind) { operations.emplace_back(kind); });

  for (int i = 0; i < 30; ++i) {
    operations.clear();
    const Lsn lsn = rig.add(std::string(1000, 'x'));
    run_until_idle(rig.loop, commits);
    CHECK(rig.log->durable_lsn() == lsn);
    CHECK(operations == Texts{"write", "sync"});
    rig.settle();
  }
  CHECK(rig.files().list(0).size() == 4);
}

TEST_CASE("a commit that outruns the prepared files waits for more") {
  SegmentRig rig;
  rig.open_log();

  rig.add_batches(Texts(5, std::string(3 * SegmentRig::kSegmentBytes, 'x')));

  CHECK(rig.log->checkpoint_lsn() == Lsn(5));
  CHECK(rig.files().list(0).size() == 5);
  CHECK(rig.read(Lsn(4)).value().body().size() == 3 * SegmentRig::kSegmentBytes);
}

TEST_CASE("a steady cycle only recycles, and an idle log gives its spares back") {
  Texts operations;
  SegmentRig rig;
  rig.open_log();
  rig.fill(60);
  rig.free_closed();
  CHECK(rig.files().spares().count() == SpareFiles::kMost);
  rig.env().set_on_operation([&](const char* kind) { operations.emplace_back(kind); });

  for (int burst = 0; burst < 3; ++burst) {
    rig.fill(30);
    rig.free_closed();
    rig.pass_seconds(2);
  }
  CHECK(std::count(operations.begin(), operations.end(), "rename") == 90);
  CHECK(std::count(operations.begin(), operations.end(), "create") == 0);
  CHECK(std::count(operations.begin(), operations.end(), "remove") == 0);

  rig.pass_seconds(20);
  CHECK(rig.disk_bytes() < 4 * SegmentRig::kSegmentBytes);
  CHECK(rig.loop.timers() == 0);
}

TEST_CASE("a spare that has vanished does not stop the log") {
  SegmentRig rig;
  rig.open_log();
  rig.fill(4);
  const std::string spare = rig.locate(Lsn(20)).file;
  rig.free_closed();
  REQUIRE(rig.env().RemoveFile(spare).ok());

  rig.pass_seconds(20);

  CHECK(rig.log->failure().to_string() == "ok");
  CHECK(rig.files().spares().count() == 1);
}

TEST_CASE("a log with little to do takes little disk, however often it starts") {
  SegmentRig rig;
  rig.options = {};
  for (int life = 0; life < 10; ++life) {
    rig.open_log();
    rig.add_batches({"a"});
    rig.pass_seconds(2);
    CHECK(rig.disk_bytes() < 150'000);
    if (life % 2 == 0) rig.end(false);
  }
}

TEST_CASE("a backlog takes little more disk than its batches, and opening reads none of it") {
  SegmentRig rig;
  rig.options.checkpoint_bytes = 600'000;
  rig.open_log();
  rig.fill(3);
  CHECK(rig.disk_bytes() < 5 * 620'000 + 140'000);  // two are prepared, and the first is small

  rig.options.checkpoint_bytes = 800;
  rig.open_log();
  rig.fill(200);
  rig.end(true);
  const std::uint64_t reads = rig.env().reads();
  rig.open_log();
  CHECK(rig.env().reads() - reads < 100);
}

TEST_CASE("near the floor no spare is kept and next to nothing is prepared") {
  SegmentRig rig({.capacity_bytes = 1'000'000, .copy_on_write = GENERATE(false, true)});
  rig.open_log();
  rig.fill(5);
  CHECK(rig.read(Lsn(20)).ok());

  rig.free_closed();

  CHECK(rig.disk_bytes() < 2000);
}

TEST_CASE("a file of zeros ends with a sector, however little room there is") {
  SegmentRig rig({.capacity_bytes = GENERATE(1'000'000U, 1'000'000'000U)});
  rig.open_log();

  const auto prepared = SegmentPreparer(rig.files(), 0, Random(1)).step(40'000);

  CHECK(prepared.value().value().bytes % kSectorBytes == 0);
}

TEST_CASE("running out of room for zeros does not stop the log") {
  SegmentRig rig;
  rig.open_log();
  rig.add(std::string(5000, 'x'));
  rig.loop.run_posted();
  REQUIRE(rig.log->durable_lsn() == Lsn(1));

  // The file's creation, its zeros, its header or its sync.
  rig.env().fail_at(rig.env().operations() + GENERATE(1U, 2U, 3U, 4U), sim::Fault::kNoSpace);
  rig.settle();

  CHECK(rig.env().faults_met() == 1);
  rig.fill(3);
  CHECK(rig.read(Lsn(10)).ok());
}

TEST_CASE("running out of room for the header of a spare does not stop the log") {
  SegmentRig rig;
  rig.open_log();
  rig.fill(4);
  rig.free_closed();
  SegmentPreparer preparer(rig.files(), 0, Random(1));
  const std::size_t spares = rig.files().spares().count();

  // The header or its sync.
  rig.env().fail_at(rig.env().operations() + GENERATE(1U, 2U), sim::Fault::kNoSpace);
  CHECK(preparer.step(SegmentRig::kSegmentBytes).ok());

  CHECK(rig.env().faults_met() == 1);
  CHECK(rig.files().spares().count() == spares - 1);
  rig.fill(3);
}

TEST_CASE("tiny batches share their reads and their index entries") {
  SegmentRig rig;
  rig.options.checkpoint_bytes = 200'000;
  rig.open_log();
  rig.add_batches(Texts(2000, "tiny"));
  const std::uint64_t reads = rig.env().reads();

  CHECK(rig.log->reader()
            .scan(Lsn(1), Lsn(2000), 0, [](const StoredBatch&) { return Status(); })
            .ok());

  CHECK(rig.env().reads() - reads <= 6);
  CHECK(rig.files().list(0).at(0).index.size() == 4);
}

TEST_CASE("a scan that is overtaken by recycling finds no damage") {
  SegmentRig rig;
  rig.options.checkpoint_bytes = 100'000;
  rig.open_log();
  rig.fill(1);
  Lsn seen;

  const Status scanned =
      rig.log->reader().scan_raw(Lsn(1), Lsn(8), [&](Lsn lsn, std::string_view bytes) {
        if (!seen) {
          rig.free_closed();
          rig.fill(4);
        }
        seen = lsn;
        CHECK(check_batch(0, lsn, std::string(bytes)).ok());
        return true;
      });

  CHECK(scanned.ok());
  CHECK(seen < Lsn(8));
  CHECK(rig.log->reader().get(Lsn(8)).status().code() == ErrorCode::kNotFound);
}

TEST_CASE("a log goes on in segments without copying, and frees both kinds of batches") {
  SegmentRig rig;
  rig.segments = false;
  rig.options.sync_mode = SyncMode::kWorker;
  rig.open_log();
  rig.add_batches({"a"});
  rig.add("b");
  rig.loop.run_posted();
  SECTION("while a commit is under way") { rig.store().use_segments(); }
  SECTION("at an open") {
    rig.settle();
    rig.segments = true;
    rig.open_log();
  }
  rig.add_batches({"c"});
  rig.end(true);
  rig.segments = false;
  rig.open_log();

  CHECK(rig.recovered == Texts{"a", "b", "c"});
  CHECK(rig.files().first_lsn(0) == Lsn(3));
  rig.fill(1);
  CHECK(rig.store().get(batch_key(0, Lsn(2))).ok());
  CHECK_FALSE(rig.store().get(batch_key(0, Lsn(4))).ok());
  rig.free_closed();
  CHECK_FALSE(rig.store().get(batch_key(0, Lsn(2))).ok());
  CHECK(rig.files().list(0).empty());
}

TEST_CASE("cutting the front frees the segments that lie wholly before it") {
  SegmentRig rig;
  rig.open_log();
  rig.fill(4);
  for (const Lsn first : {Lsn(12), Lsn(20)}) {
    rig.log->truncate_front(first, {}, [](const Status& status) { CHECK(status.ok()); });
    rig.settle();
    CHECK(rig.files().list(0).front().first == Lsn(first.value() - 3));
    CHECK(rig.read(first).ok());
  }
}

TEST_CASE("a cut tail never comes back, even behind the same batch written again") {
  SegmentRig rig;
  rig.open_log();
  rig.fill(3);
  const Lsn kept(GENERATE(0U, 3U, 8U, 22U));
  const StoredBatch cut = rig.read(kept.next()).value();

  REQUIRE(rig.log->truncate_tail(kept, {}).ok());
  CHECK(rig.read(kept.next()).status().code() == ErrorCode::kNotFound);
  rig.add_batches({std::string(cut.body())});
  rig.end(true);
  rig.open_log();

  CHECK(rig.read(kept.next()).value().crc == cut.crc);
  CHECK(rig.log->last_lsn() == kept.next());
  CHECK(rig.log->reader().scan_to_end(Lsn(1), 0, [](const StoredBatch&) { return Status(); }).ok());
}

TEST_CASE("a tail is not cut during a commit, nor where there is none") {
  SegmentRig rig;
  rig.open_log();
  rig.add_batches({"a"});
  CHECK(rig.log->truncate_tail(Lsn(1), {}).code() == ErrorCode::kInvalidArgument);
  rig.add("b");
  CHECK(rig.log->truncate_tail(Lsn(0), {}).code() == ErrorCode::kRetryLater);
}

TEST_CASE("batches carry their term, which an open raises") {
  SegmentRig rig;
  rig.open_log();
  rig.add_batches({"a"});
  rig.log->record_term(Epoch(7), {}, [](const Status& status) { CHECK(status.ok()); });
  rig.settle();
  rig.add_batches({"b"});
  rig.end(true);
  rig.open_log();

  CHECK(rig.read(Lsn(1)).value().header.epoch == Epoch(1));
  CHECK(rig.read(Lsn(2)).value().header.epoch == Epoch(7));
  CHECK(rig.log->epoch() == Epoch(8));
}

TEST_CASE("a log that ends at marks has its checkpoints there, whatever the size") {
  SegmentRig rig;
  rig.options.ends_at_marks = true;
  rig.open_log();
  rig.add_batches({std::string(2 * SegmentRig::kSegmentBytes, 'a'), "b"});
  CHECK(rig.log->checkpoint_lsn() == Lsn());

  StoredBatch marked{
      {0, Epoch(1), Lsn(3), rig.read(Lsn(2)).value().crc, Lsn(2), BatchKind::kBarrier, true},
      0,
      std::string(kBatchHeaderBytes, '\0')};
  marked.crc = seal_batch(marked.header, marked.bytes);
  rig.log->append(std::make_shared<const StoredBatch>(marked), 1);
  rig.log->end_segment_at(Lsn(5));
  rig.add_batches({"d", "e", "f"});

  CHECK(rig.log->checkpoint_lsn() == Lsn(5));
  CHECK(rig.files().list(0).at(1).first == Lsn(4));
}

TEST_CASE("a log goes on behind a gap, which replaces its tail in one write with the changes") {
  SegmentRig rig;
  rig.open_log();
  rig.fill(1);
  const Lsn kept = rig.log->checkpoint_lsn();
  rig.add_batches({"cut"});
  KvBatch changes;
  changes.put("record", "of the gap");

  REQUIRE(rig.log->skip_gap(kept, Lsn(50), 77, changes).ok());
  rig.end(true);
  rig.open_log();
  CHECK(rig.add("next") == Lsn(51));
  rig.settle();
  rig.end(true);
  rig.open_log();

  CHECK(rig.store().get("record").ok());
  CHECK(rig.read(kept).ok());
  CHECK_FALSE(rig.read(kept.next()).ok());
  CHECK(rig.read(Lsn(51)).value().header.chain == 77);
}

TEST_CASE("no gap is skipped while changes are being recorded") {
  SegmentRig rig;
  rig.open_log();
  KvBatch changes;
  changes.put("record", "of a stretch");

  rig.log->record(changes, [](const Status& status) { CHECK(status.ok()); });
  CHECK(rig.log->skip_gap(Lsn(), Lsn(50), 77, {}).code() == ErrorCode::kRetryLater);
  rig.settle();
  rig.end(true);
  rig.open_log();

  CHECK(rig.store().get("record").ok());
}

TEST_CASE("damage in the tail is cut and kept aside only if other copies have the batches") {
  SegmentRig rig;
  rig.open_log();
  rig.add_batches({"first"});
  rig.add_batches({"second"});
  rig.add_batches({"third"});
  const std::string file = rig.locate(Lsn(2)).file;
  rig.end(false);
  rig.flip(file, rig.bytes_of(file).find("second"));

  CHECK(rig.try_open_log().code() == ErrorCode::kDataLoss);
  REQUIRE(rig.try_open({.segments = true,
                        .has_others = [](const KvStore&, std::uint32_t) { return true; }})
              .ok());
  rig.open_log();

  CHECK(rig.log->last_lsn() == Lsn(1));
  CHECK_THAT(rig.bytes_of(rig.store().dropped().list().value().at(0).path),
             Catch::Contains("third"));
}

TEST_CASE("a closed segment is cut before its damage, and the log goes on there") {
  SegmentRig rig;
  rig.open_log();
  rig.add_batches({"first", "second", "third"});
  rig.fill(2);
  const std::string file = rig.locate(Lsn(2)).file;
  rig.end(false);
  rig.flip(file, rig.bytes_of(file).find("second"));
  REQUIRE(rig.try_open({.segments = true}).ok());

  KvBatch changes;
  REQUIRE(cut_damage(rig.store(), 0, Lsn(), 0, changes).ok());
  rig.end(true);
  rig.open_log();

  CHECK(rig.add("again") == Lsn(2));
  CHECK(rig.read(Lsn(1)).ok());
  CHECK(rig.store().dropped().list().value().size() == 1);
}

}  // namespace
}  // namespace baton::log_segments_test

// Log segments after a crash or damage.
#include <map>
#include <string>
#include <vector>

#include "tests/support/catch.h"
#include "tests/unit/storage/segment_rig.h"

namespace baton::log_segments_crash_test {
namespace {

using testing::SegmentRig;

void check_log_refused(SegmentRig& rig, const std::string& naming) {
  const Status opened = rig.try_open_log();
  CHECK(opened.code() == ErrorCode::kDataLoss);
  CHECK_THAT(opened.message(), Catch::Contains(naming));
}

TEST_CASE("a torn batch ends the log, and whole ones behind it stay dead") {
  SegmentRig rig;
  rig.open_log();
  if (GENERATE(false, true)) rig.reach_recycled_file();
  rig.add_batches({"synced"});
  const Lsn synced = rig.log->last_lsn();
  const std::string file = rig.locate(synced).file;
  const std::string before = rig.bytes_of(file);
  rig.add_batches({std::string(1500, 't'), "whole"});
  rig.end(true);
  const std::size_t sector = GENERATE(1U, 2U) * kSectorBytes;  // with the frame, or without
  rig.overwrite(file, sector, before.substr(sector, kSectorBytes));

  rig.open_log();
  CHECK(rig.log->last_lsn() == synced);
  CHECK(rig.files().torn().at(0).file == file);
  rig.add_batches({std::string(1500, 't')});
  rig.end(true);
  rig.open_log();
  CHECK(rig.log->last_lsn() == synced.next());
}

TEST_CASE("a payload that is a copy of a segment does not make a torn write look like damage") {
  SegmentRig rig;
  rig.open_log();
  rig.fill(1);
  rig.add_batches({rig.bytes_of(rig.locate(Lsn(1)).file).substr(kLogSegmentHeaderBytes, 5000)});
  const std::string file = rig.locate(Lsn(9)).file;
  std::string bytes = rig.bytes_of(file);
  bytes.replace(kLogSegmentHeaderBytes, kSectorBytes, kSectorBytes, '\0');

  const ScannedSegment scanned =
      scan_log_segment(decode_log_segment_header(bytes, file).value(), bytes);

  CHECK(scanned.batches.empty());
  CHECK(scanned.rest == ScannedSegment::Rest::kUnused);
}

TEST_CASE("a flipped bit in a batch that is known as written is refused") {
  SegmentRig rig;
  rig.open_log();
  const std::string proof =
      GENERATE("zeros", "a later commit", "a second", "a second with room", "a clean stop");
  CAPTURE(proof);
  if (proof != "zeros") rig.reach_recycled_file();
  rig.add_batches({"a file's first batch is named when the next file is prepared"});
  rig.add_batches({std::string(1500, 'x')});
  const Lsn lsn = rig.log->last_lsn();
  const LogSegments::Location where = rig.locate(lsn);
  CHECK(decode_log_segment_header(rig.bytes_of(where.file), "").value().recycled ==
        (proof != "zeros"));
  if (proof == "a later commit") rig.add_batches({"later"});
  if (proof == "a second with room") {
    rig.env().set_capacity(0);
    rig.pass_seconds(3);
    rig.env().set_capacity(std::uint64_t{1} << 40);
  }
  if (proof.starts_with("a second")) rig.pass_seconds(1);
  if (proof == "a clean stop") rig.log.reset();
  rig.end(true);

  rig.flip(where.file, where.position + 700);

  check_log_refused(rig, "batch " + std::to_string(lsn.value()) + " of log 0");
}

TEST_CASE("a missing segment is refused, the newest too") {
  SegmentRig rig;
  rig.open_log();
  if (GENERATE(false, true)) rig.fill(2);
  rig.add_batches({"a"});
  const std::string file = rig.locate(GENERATE(false, true) ? Lsn(1) : rig.log->last_lsn()).file;
  rig.end(true);

  REQUIRE(rig.env().RemoveFile(file).ok());

  check_log_refused(rig, file + " is missing");
}

TEST_CASE("the lost record of a closed segment is noticed") {
  SegmentRig rig;
  rig.open_log();
  rig.fill(3);
  rig.log.reset();
  KvBatch changes;
  changes.remove(segment_key(0, 2));
  REQUIRE(rig.store().write(changes).ok());
  rig.open();

  CHECK(rig.files().check_recorded(0, Lsn(1), Lsn(8)).ok());
  CHECK(rig.files().check_recorded(0, Lsn(1), Lsn(24)).code() == ErrorCode::kDataLoss);
}

TEST_CASE("damage in a closed segment costs only the batches that it touches") {
  SegmentRig rig;
  rig.open_log();
  rig.add_batches({"a", "b", "c", "d"});
  rig.fill(1);
  const LogSegments::Location second = rig.locate(Lsn(2));
  for (std::uint64_t at = second.position - kSegmentFrameBytes; at < second.position + second.bytes;
       ++at) {
    CAPTURE(at);
    rig.flip(second.file, at);
    CHECK(rig.read(Lsn(2)).ok() == (at < second.position));
    CHECK(rig.read(Lsn(3)).value().body() == "c");
    rig.flip(second.file, at);
  }

  rig.overwrite(second.file, second.position - kSegmentFrameBytes, std::string(100, '\0'));
  CHECK(rig.read(Lsn(1)).value().body() == "a");
  CHECK(rig.read(Lsn(2)).status().code() == ErrorCode::kDataLoss);
  CHECK(rig.read(Lsn(3)).status().code() == ErrorCode::kDataLoss);
  CHECK(rig.read(Lsn(4)).value().body() == "d");
}

TEST_CASE("the records of checkpoints that a crash has lost are made again") {
  SegmentRig rig;
  rig.options.sync_mode = SyncMode::kInline;
  rig.options.on_checkpoint = [](Lsn last, KvBatch& changes) {
    changes.put("x" + std::to_string(last.value()), "");
  };
  rig.open_log();
  rig.fill(1);
  for (int i = 0; i < 2; ++i) {
    rig.add(std::string(SegmentRig::kSegmentBytes, 'x'));
    rig.loop.run_posted();
  }
  REQUIRE(rig.log->durable_lsn() == Lsn(10));
  REQUIRE(rig.log->checkpoint_lsn() == Lsn(8));
  rig.end(true);

  rig.open_log();

  CHECK(rig.log->checkpoint_lsn() == Lsn(10));
  CHECK(rig.store().get("x9").ok());
  CHECK(rig.store().get("x10").ok());
}

// Takes over, recycles and cuts both ends until the log fails. Returns what it must still hold.
std::map<Lsn, std::string> live_a_life(SegmentRig& rig) {
  std::map<Lsn, std::string> owed;
  rig.segments = false;
  rig.options.checkpoint_bytes = 3000;
  if (!rig.try_open_log().ok()) return owed;
  for (std::size_t step = 0; step < 18 && rig.store().failure().ok(); ++step) {
    if (step == 2) rig.store().use_segments();
    const std::string text(300 + step * 170 % 900, static_cast<char>('a' + step));
    Lsn lsn = rig.log->last_lsn();
    rig.add_batches({text, text});
    while (lsn < rig.log->durable_lsn()) owed[lsn = lsn.next()] = text;
    if (step % 6 == 5) {
      owed.erase(owed.begin(), owed.lower_bound(lsn));
      rig.log->truncate_front(lsn, {}, [](const Status&) {});
      rig.pass_seconds(1);
    } else if (step == 15) {
      const Lsn kept(lsn.value() - 5);
      owed.erase(owed.upper_bound(kept), owed.end());
      if (!rig.log->truncate_tail(kept, {}).ok()) break;
    }
  }
  return owed;
}

TEST_CASE("segments keep what was confirmed or recovered, whichever operation fails") {
  SegmentRig trial;
  REQUIRE_FALSE(live_a_life(trial).empty());
  const std::string end = GENERATE("power cut", "kill", "failed sync");
  for (std::uint64_t at = 1; at <= trial.env().operations(); ++at) {
    CAPTURE(end, at);
    SegmentRig rig({.seed = at});
    end == "failed sync" ? rig.env().fail_at(at, sim::Fault::kCleanPages) : rig.env().crash_at(at);
    const std::map<Lsn, std::string> owed = live_a_life(rig);
    rig.end(end == "power cut");
    rig.segments = true;

    rig.open_log();
    rig.add_batches({"next life"});
    const Lsn last = rig.log->last_lsn();
    rig.end(true);
    rig.open_log();

    REQUIRE(rig.log->last_lsn() == last);
    for (const auto& [lsn, text] : owed) REQUIRE(rig.read(lsn).value().body() == text);
    const auto any = [](const StoredBatch&) { return Status(); };
    REQUIRE(rig.log->reader().scan(rig.log->first_lsn(), last, {}, any).ok());
  }
}

}  // namespace
}  // namespace baton::log_segments_crash_test

// What a start cuts from the end of a log is kept.
#include "common/storage/files/dropped_writes.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/support/catch.h"
#include "tests/unit/storage/segment_rig.h"

namespace baton::dropped_writes_test {
namespace {

// A log whose machine lost power right after a commit of two batches.
class LastCommitRig : public testing::SegmentRig {
 public:
  enum class In : std::uint8_t { kZeros, kRecycledFile, kLevelDb };
  using Files = std::map<std::string, std::string>;

  LastCommitRig(In in, std::size_t batch_bytes, bool synced_apart = false) {
    segments = in != In::kLevelDb;
    open_log();
    if (in == In::kRecycledFile) reach_recycled_file();
    add_batches({"before"});
    before = log->last_lsn();
    file = segments ? locate(before).file : env().paths_ending(".log").back();
    from = end_of_log();
    const std::string first(batch_bytes, 'a');
    const std::string second(batch_bytes, 'b');
    if (synced_apart) add_batches({first});
    add_batches(synced_apart ? std::vector{second} : std::vector{first, second});
    to = end_of_log();
    end(true);
  }

  void blank_sector_of(std::size_t position) {
    const std::size_t start = std::max(from, position / kSectorBytes * kSectorBytes);
    overwrite(file, start, std::string(kSectorBytes - start % kSectorBytes, '\0'));
  }
  // What must be kept if the commit is dropped from `position` on.
  Files owed(std::size_t position) {
    const std::string bytes = bytes_of(file);
    const std::size_t end = segments ? bytes.find_last_not_of('\0') + 1 : to;
    return {{"/dropped" + file.substr(file.rfind('/')) + ".from-" + std::to_string(position),
             bytes.substr(position, end - position)}};
  }
  Files kept() {
    Files files;
    for (const auto& [path, held] : env().disk().files()) {
      if (path.starts_with("/dropped/")) files[path] = held->data;
    }
    return files;
  }

  Lsn before;
  std::string file;
  std::size_t from = 0;
  std::size_t to = 0;

 private:
  std::size_t end_of_log() {
    if (!segments) return bytes_of(file).size();
    const LogSegments::Location last = locate(log->last_lsn());
    return last.position + last.bytes;
  }
};

TEST_CASE("a last commit in a recycled file is kept, whichever of its bytes is damaged") {
  LastCommitRig rig(LastCommitRig::In::kRecycledFile, 3);
  const sim::SimDisk whole = rig.env().disk().copy();
  const std::size_t second = (rig.from + rig.to) / 2;
  for (std::size_t at = rig.from; at < rig.to; ++at) {
    CAPTURE(at - rig.from);
    rig.env().set_disk(whole);
    rig.flip(rig.file, at);
    const LastCommitRig::Files owed = rig.owed(at < second ? rig.from : second);

    rig.open_log();

    CHECK(rig.log->last_lsn() == (at < second ? rig.before : rig.before.next()));
    rig.end(true);
    CHECK(rig.kept() == owed);
  }
}

TEST_CASE("a batch is kept although no frame of the last commits is left") {
  LastCommitRig rig(LastCommitRig::In::kRecycledFile, 3, GENERATE(false, true));
  const std::size_t second_batch = (rig.from + rig.to) / 2 + kSegmentFrameBytes;
  rig.overwrite(rig.file, rig.from, std::string(second_batch - rig.from, '?'));
  if (GENERATE(false, true)) rig.flip(rig.file, rig.to - 1);
  const LastCommitRig::Files owed = rig.owed(rig.from);

  rig.open_log();

  CHECK(rig.kept() == owed);
}

TEST_CASE("in a file of zeros every byte that is left of a commit is kept") {
  LastCommitRig rig(LastCommitRig::In::kZeros, 100);
  const std::size_t second_body = (rig.from + rig.to) / 2 + kSegmentFrameBytes + kBatchHeaderBytes;
  rig.overwrite(rig.file, rig.from, std::string(second_body - rig.from, '\0'));
  const LastCommitRig::Files owed = rig.owed(rig.from);

  rig.open_log();

  CHECK(rig.kept() == owed);
}

TEST_CASE("a crash that tears nothing keeps nothing, not even the old bytes of a file") {
  using enum LastCommitRig::In;
  LastCommitRig rig(GENERATE(kZeros, kRecycledFile, kLevelDb), 600);

  rig.open_log();

  CHECK(rig.log->last_lsn() == rig.before.next().next());
  CHECK_FALSE(rig.env().FileExists("/dropped"));
}

TEST_CASE("a dropped commit is kept once, whichever operation of the start fails") {
  using enum LastCommitRig::In;
  LastCommitRig rig(GENERATE(kRecycledFile, kLevelDb), 600);
  const std::string end = GENERATE("power cut", "kill", "no room", "failed sync");
  rig.blank_sector_of(rig.from + kSectorBytes);
  const LastCommitRig::Files owed = rig.owed(rig.from);
  const sim::SimDisk damaged = rig.env().disk().copy();
  bool met = true;
  for (std::uint64_t step = 1; met; ++step) {
    CAPTURE(rig.file, end, step);
    rig.env().set_disk(damaged);
    const std::uint64_t at = rig.env().operations() + step;
    if (end == "no room") {
      rig.env().fail_at(at, sim::Fault::kNoSpace, true);
    } else if (end == "failed sync") {
      rig.env().fail_at(at, sim::Fault::kCleanPages);
    } else {
      rig.env().crash_at(at);
    }
    const bool opened = rig.try_open_log().ok();
    met = rig.env().operations() >= at;
    REQUIRE((met || opened));
    rig.end(end == "power cut");

    rig.open_log();

    CHECK(rig.log->last_lsn() == rig.before);
    rig.end(true);
    LastCommitRig::Files kept = rig.kept();
    // The start that failed may have torn a write of its own.
    std::erase_if(kept, [&](const auto& file) {
      return file.first.find(".log.") != std::string::npos && !owed.contains(file.first);
    });
    REQUIRE(kept == owed);
  }
}

TEST_CASE("a start that has no room to keep a commit leaves it where it is") {
  using enum LastCommitRig::In;
  LastCommitRig rig(GENERATE(kRecycledFile, kLevelDb), 3000);
  rig.blank_sector_of(rig.from + kSectorBytes);
  const std::string bytes = rig.bytes_of(rig.file);
  const LastCommitRig::Files owed = rig.owed(rig.from);
  rig.env().set_capacity(rig.env().disk().used_bytes() + 5000);

  const Status refused = rig.try_open_log();

  CHECK_THAT(refused.message(), Catch::Contains("/dropped/scratch: No space left on device"));
  CHECK(rig.bytes_of(rig.file) == bytes);
  CHECK(rig.kept().empty());
  rig.end(false);
  rig.env().set_capacity(std::uint64_t{1} << 40);
  rig.open_log();
  CHECK(rig.kept() == owed);
}

TEST_CASE("once the folder is full, one empty file stands for all further dropped writes") {
  sim::SimEnv disk;
  DurableEnv env(disk);
  DroppedWrites dropped(env, "");
  const std::size_t room = GENERATE(std::size_t{1}, DroppedWrites::kFilesMax);
  const std::string bytes(room == 1 ? DroppedWrites::kBytesMax : 1, 'x');
  for (std::size_t i = 0; i < room; ++i) REQUIRE(dropped.keep("/segments/a", i, bytes).ok());
  REQUIRE(dropped.keep("/segments/a", 0, bytes).ok());
  CHECK(dropped.list().value().size() == room);

  REQUIRE(dropped.keep("/segments/b", 0, "more").ok());
  REQUIRE(dropped.keep("/segments/c", 0, "more").ok());

  const std::vector<DroppedWrites::File> files = dropped.list().value();
  CHECK(files.size() == room + 1);
  CHECK(files.front().bytes == bytes.size());
  CHECK(files.back().path == "/dropped/not-kept");
  CHECK(files.back().bytes == 0);

  for (const DroppedWrites::File& file : files) REQUIRE(env.RemoveFile(file.path).ok());
  REQUIRE(dropped.keep("/segments/d", 7, "again").ok());
  CHECK(read_file(env, "/dropped/d.from-7").value() == "again");
}

}  // namespace
}  // namespace baton::dropped_writes_test

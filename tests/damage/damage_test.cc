// Damages the files of a manager and a center. Each damage must be harmless, be named by an error
// at startup or on reading, or be noticed by the other daemons as an older state. `baton fsck` must
// find whatever startup finds.
//
// This runs a sample by default (see sweep.h); scripts/dev damage runs every case.
#include <iostream>
#include <string>
#include <vector>

#include "center/storage/archive/archive_segment.h"
#include "tests/damage/center_subject.h"
#include "tests/damage/manager_subject.h"
#include "tests/damage/sweep.h"
#include "tests/support/catch.h"
#include "tests/support/sim_env.h"

// Limit allocations to catch a reader that trusts a damaged length.
#if defined(__has_feature)
#if __has_feature(address_sanitizer)
extern "C" const char* __asan_default_options();  // NOLINT: the sanitizer's name for it
extern "C" const char* __asan_default_options() { return "max_allocation_size_mb=256"; }
#endif
#endif

namespace baton::damage::damage_test {
namespace {

// A hundred starts or so for each kind of file and damage would be too many for every build.
constexpr std::uint64_t kStride = 15013;

SweepResult run(Subject& subject, const char* name, Batches batches) {
  const SweepOptions options = SweepOptions::of_environment(kStride);
  const SweepResult result = sweep(subject, options);
  std::cout << name << (batches == Batches::kInLevelDb ? " in LevelDB" : "") << ", seed "
            << options.seed << ", stride " << options.stride << "\n"
            << result.table() << std::flush;
  if (batches == Batches::kInSegments)
    CHECK(result.tallies.at({"log segment", DamageKind::kFlip}).detected > 0);
  return result;
}

TEST_CASE("no damage to a file of a manager goes unnoticed") {
  const Batches batches = GENERATE(Batches::kInSegments, Batches::kInLevelDb);
  ManagerSubject subject(batches);
  REQUIRE(subject.judge(subject.disk().disk).kind == Verdict::Kind::kHarmless);
  REQUIRE_FALSE(subject.examine(subject.disk().disk));

  const SweepResult result = run(subject, "manager", batches);

  CHECK(result.total().missed == 0);
  CHECK(result.total().overlooked == 0);
  CHECK(result.total().detected > 0);
  CHECK(result.total().harmless > 0);
  for (const char* kind : {"identity", "CURRENT", "MANIFEST", "log", "table"}) {
    INFO(kind);
    CHECK(result.tallies.contains({kind, DamageKind::kFlip}));
    CHECK(result.tallies.at({kind, DamageKind::kFlip}).detected > 0);
  }
}

TEST_CASE("no damage to a file of a center goes unnoticed") {
  const Batches batches = GENERATE(Batches::kInSegments, Batches::kInLevelDb);
  CenterSubject subject(batches);
  REQUIRE(subject.judge(subject.disk().disk).kind == Verdict::Kind::kHarmless);
  REQUIRE_FALSE(subject.examine(subject.disk().disk));

  const SweepResult result = run(subject, "center", batches);

  CHECK(result.total().missed == 0);
  CHECK(result.total().overlooked == 0);
  for (const char* kind : {"identity", "CURRENT", "MANIFEST", "log", "table", "snapshot"}) {
    INFO(kind);
    CHECK(result.tallies.contains({kind, DamageKind::kFlip}));
    CHECK(result.tallies.at({kind, DamageKind::kFlip}).detected > 0);
  }
  CHECK(result.tallies.contains({"segment", DamageKind::kFlip}));
}

// A consistent but older state can be detected only by comparison.
TEST_CASE("an older copy of a whole directory is noticed by the other daemons, and only by them") {
  ManagerSubject manager;
  CenterSubject center;
  for (Subject* subject : {static_cast<Subject*>(&manager), static_cast<Subject*>(&center)}) {
    for (std::size_t i = 0; i < subject->disk().earlier.size(); ++i) {
      INFO("copy " << i);
      const sim::SimDisk& older = subject->disk().earlier[i];
      const Verdict verdict = subject->judge(older);
      INFO(verdict.how);
      CHECK(verdict.kind == Verdict::Kind::kDetected);
      CHECK(verdict.by_ledger);
      CHECK_FALSE(subject->examine(older));
    }
  }
}

// A start reads only the ends of older segments: no task depends on them.
TEST_CASE("damage in the middle of any segment but the newest is found by fsck") {
  CenterSubject subject;
  std::vector<std::string> segments;
  for (const auto& [path, file] : subject.disk().disk.files()) {
    if (file_kind(path) == "segment") segments.push_back(path);
  }
  REQUIRE(segments.size() > 2);
  segments.pop_back();
  for (const std::string& path : segments) {
    sim::SimDisk damaged = subject.disk().disk.copy();
    std::string& data = damaged.find(path)->data;
    data[data.size() / 2] ^= 1;
    INFO(path);
    CHECK(subject.examine(damaged));
  }
}

// Returns the finished segments of a center's archive, the oldest first.
std::vector<center::SegmentInfo> finished_segments(const sim::SimDisk& disk) {
  sim::SimEnv env;
  env.disk() = disk.copy();
  DurableEnv files(env);
  std::vector<center::SegmentInfo> segments;
  for (const auto& [path, file] : disk.files()) {
    if (file_kind(path) != "segment") continue;
    const Result<center::SegmentInfo> info = center::read_segment_info(files, path);
    if (info.ok()) segments.push_back(info.value());
  }
  return segments;
}

TEST_CASE("a center refuses to lead with a log that ends before its archive, and fsck says so") {
  CenterSubject subject(Batches::kInLevelDb);
  const sim::SimDisk& whole = subject.disk().disk;
  std::string log;
  for (const auto& [path, file] : whole.files()) {
    if (file_kind(path) == "log") log = path;
  }
  const Lsn archived = finished_segments(whole).back().last;
  std::size_t refusals = 0;
  // An entry takes more than 90 bytes, so the log ends behind each entry at least once.
  for (std::size_t cut = 0; cut < whole.find(log)->data.size(); cut += 90) {
    sim::SimDisk damaged = whole.copy();
    damaged.find(log)->data.resize(cut);

    const Verdict verdict = subject.judge(damaged);

    INFO("cut at byte " << cut << ": " << verdict.how);
    CHECK(verdict.is_refused == subject.examine(damaged).says_refused);
    CHECK(verdict.is_refused == (subject.last_examined() < archived));
    refusals += verdict.is_refused ? 1 : 0;
  }
  CHECK(refusals > 1);
}

// After a snapshot and a kill, only one finished segment ties the archive to the snapshot.
TEST_CASE("fsck says that a center starts despite damage within the segment before an open one") {
  CenterSubject subject;
  const std::vector<center::SegmentInfo> segments = finished_segments(subject.disk().disk);
  for (std::size_t i = 1; i < segments.size(); ++i) {
    sim::SimDisk damaged = subject.disk().disk.copy();
    for (const auto& [path, file] : subject.disk().disk.files()) {
      if (file_kind(path) == "segment" && path > segments[i].path) damaged.remove(path);
    }
    damaged.find(segments[i].path)->data.resize(segments[i].bytes / 2);
    damaged.find(segments[i - 1].path)->data[segments[i - 1].bytes / 2] ^= 1;

    INFO(segments[i - 1].path);
    CHECK(subject.examine(damaged).says_refused == subject.judge(damaged).is_refused);
  }
}

// A store that trusts its input: length-prefixed records without checksums.
class Believer final : public Subject {
 public:
  Believer() {
    sim::SimDisk disk(true);
    std::string& data = disk.create("/data/believed.log")->data;
    for (char c = 'a'; c <= 'z'; ++c) {
      data.push_back(40);
      data.append(40, c);
    }
    disk_.earlier.push_back(disk.copy());
    for (char c = 'a'; c <= 'z'; ++c) {
      data.push_back(40);
      data.append(40, c);
    }
    disk_.disk = disk.copy();
  }

  [[nodiscard]] const DamagedDisk& disk() const override { return disk_; }
  Verdict judge(const sim::SimDisk& damaged) override {
    const sim::SimFilePtr file = damaged.find("/data/believed.log");
    if (file == nullptr) return Verdict::detected("/data/believed.log is missing");
    const std::vector<std::string> records = read(file->data);
    const std::vector<std::string> right = read(disk_.disk.find("/data/believed.log")->data);
    if (records == right) return {};
    return Verdict::missed(std::to_string(records.size()) + " records, or wrong ones");
  }
  Examined examine(const sim::SimDisk&) override { return {}; }

 private:
  static std::vector<std::string> read(const std::string& data) {
    std::vector<std::string> records;
    for (std::size_t at = 0; at < data.size();) {
      const auto size = static_cast<std::size_t>(static_cast<unsigned char>(data[at]));
      records.push_back(data.substr(at + 1, size));
      at += 1 + size;
    }
    return records;
  }

  DamagedDisk disk_;
};

TEST_CASE("a sweep over a store without checksums fails, and says where") {
  Believer subject;
  SweepOptions options;
  options.stride = 17;

  const SweepResult result = sweep(subject, options);

  const auto missed = [&](DamageKind kind) { return result.tallies.at({"log", kind}).missed; };
  CHECK(missed(DamageKind::kFlip) > 100);
  CHECK(missed(DamageKind::kCut) > 10);
  CHECK(missed(DamageKind::kSwapSmall) > 0);
  CHECK(missed(DamageKind::kOlder) == 1);
  // Startup reports the missing file, but the examination does not.
  CHECK(missed(DamageKind::kRemove) == 0);
  CHECK(result.tallies.at({"log", DamageKind::kRemove}).overlooked == 1);
  REQUIRE_FALSE(result.missed.empty());
  CHECK(result.missed.front().find("/data/believed.log: bit flipped, bit 0") == 0);
}

}  // namespace
}  // namespace baton::damage::damage_test

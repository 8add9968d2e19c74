// Tests the details that the examination of a directory reports.
#include <algorithm>
#include <string>
#include <vector>

#include "common/storage/fsck/examined_dir.h"
#include "common/storage/segments/segment_format.h"
#include "manager/storage/examine_shards.h"
#include "tests/damage/manager_subject.h"
#include "tests/support/catch.h"
#include "tests/support/sim_env.h"

namespace baton::damage::examine_test {
namespace {

struct Said {
  std::vector<Finding> findings;
  std::vector<manager::ShardReport> shards;
  std::uint64_t reads = 0;

  [[nodiscard]] const Finding* hit(std::uint32_t shard, std::uint64_t offset) const {
    const auto found = std::find_if(findings.begin(), findings.end(), [&](const Finding& finding) {
      return finding.log == shard && finding.from.value() <= offset && offset < finding.to.value();
    });
    return found == findings.end() ? nullptr : &*found;
  }
};

// `failing_read` counts from 1. The identity is read by then.
Said examine(const sim::SimDisk& disk, std::uint64_t failing_read = 0) {
  sim::SimEnv env;
  env.disk() = disk.copy();
  Said said;
  DurableEnv files(env);
  const OnFinding tell = minding_failed_reads(
      files, [&](const Finding& finding) { said.findings.push_back(finding); });
  const OnProgress progress = [](std::uint64_t) {};
  const auto dir = ExaminedDir::open(files, "/data", tell);
  REQUIRE(dir.ok());
  const std::uint64_t before = env.reads();
  if (failing_read > 0) env.fail_read_at(before + failing_read);
  dir.value()->examine_store(tell, progress);
  said.shards = manager::examine_shards(*dir.value(), tell, progress);
  said.reads = env.reads() - before;
  return said;
}

std::string text_of(std::uint32_t shard, std::uint64_t offset) {
  return "shard " + std::to_string(shard) + " task " + std::to_string(offset) + " ";
}

// Returns the file and offset that contain the text. Fails if there is none.
std::pair<std::string, std::size_t> place_of(const sim::SimDisk& disk, const std::string& text) {
  for (const auto& [path, file] : disk.files()) {
    const std::size_t at = file->data.find(text);
    if (at != std::string::npos) return {path, at};
  }
  FAIL("no file has '" << text << "'");
  return {};
}

TEST_CASE("a failed read in a clean directory sends nobody to a backup at once") {
  ManagerSubject subject(GENERATE(Batches::kInSegments, Batches::kInLevelDb));
  const std::uint64_t reads = examine(subject.disk().disk).reads;

  std::size_t findings = 0;
  for (std::uint64_t read = 1; read <= reads; read += 1 + reads / 40) {
    for (const Finding& finding : examine(subject.disk().disk, read).findings) {
      INFO("read " << read << ": " << finding.what);
      CHECK_THAT(finding.advice, Catch::StartsWith("a read has failed"));
      ++findings;
    }
  }
  CHECK(findings > 0);
}

TEST_CASE("a clean directory tells how far it was acknowledged") {
  ManagerSubject subject(GENERATE(Batches::kInSegments, Batches::kInLevelDb));

  const Said said = examine(subject.disk().disk);

  CHECK(said.findings.empty());
  REQUIRE(said.shards.size() == 2);
  CHECK(said.shards[0].sealed);
  CHECK_FALSE(said.shards[1].sealed);
  for (const manager::ShardReport& shard : said.shards) {
    CHECK(shard.lost == 0);
    CHECK(shard.results > 0);
    CHECK(shard.tasks + shard.collected + 1 == shard.durable_end.value());
  }
  CHECK(said.shards[1].collected > 0);
}

TEST_CASE("a damaged payload in a table is named by file and byte, by batch, and by task") {
  ManagerSubject subject(Batches::kInLevelDb);
  sim::SimDisk damaged = subject.disk().disk.copy();
  constexpr std::uint64_t kOffset = 9;
  const auto [path, at] = place_of(damaged, text_of(1, kOffset));
  REQUIRE(path.ends_with(".ldb"));
  damaged.find(path)->data[at] ^= 1;

  const Said said = examine(damaged);

  const Finding* hit = said.hit(1, kOffset);
  REQUIRE(hit != nullptr);
  CHECK(hit->first);
  CHECK(std::any_of(said.findings.begin(), said.findings.end(),
                    [&, &file = path](const Finding& finding) {
                      return finding.file == file && finding.byte && *finding.byte <= at;
                    }));
  CHECK(said.shards.at(0).lost > 0);
  // The other tasks are still counted, and later ones count as acknowledged.
  CHECK(said.shards.at(0).tasks > 0);
  CHECK(said.shards.at(0).durable_end == examine(subject.disk().disk).shards.at(0).durable_end);
}

TEST_CASE("a manager starts with a flipped bit in its store's owner, and fsck names the byte") {
  ManagerSubject subject;
  sim::SimDisk damaged = subject.disk().disk.copy();
  const auto [path, key_at] = place_of(damaged, "aowner");
  const std::size_t at = key_at + 20;  // The value covers this byte in a log and in a table.
  damaged.find(path)->data[at] ^= 1;

  const Said said = examine(damaged);

  CHECK_FALSE(subject.judge(damaged).is_refused);
  REQUIRE(said.findings.size() == 1);
  CHECK(said.findings[0].byte == at);
  CHECK_FALSE(said.findings[0].stops_start);
}

TEST_CASE("a log that ends early says up to where it can be read, as a note") {
  ManagerSubject subject(Batches::kInLevelDb);
  sim::SimDisk damaged = subject.disk().disk.copy();
  const std::uint64_t end = examine(damaged).shards.at(1).durable_end.value();
  const auto [path, at] = place_of(damaged, text_of(2, end - 2));
  REQUIRE(path.ends_with(".log"));
  damaged.find(path)->data.resize(at + 1);

  const Said said = examine(damaged);

  REQUIRE(said.findings.size() == 1);
  CHECK(said.findings[0].kind == Finding::Kind::kNote);
  CHECK(said.findings[0].file == path);
  CHECK(said.findings[0].byte.value() < at);
  CHECK(said.shards.at(1).durable_end.value() < end);
}

TEST_CASE("a store that cannot be opened still shows how far its files reach") {
  ManagerSubject subject(GENERATE(Batches::kInSegments, Batches::kInLevelDb));
  sim::SimDisk damaged = subject.disk().disk.copy();
  for (const auto& [path, file] : subject.disk().disk.files()) {
    if (path.find("MANIFEST-") != std::string::npos) damaged.remove(path);
  }
  const std::uint64_t end = examine(subject.disk().disk).shards.at(1).durable_end.value();

  const Said said = examine(damaged.copy());

  REQUIRE(said.findings.size() == 1);
  CHECK(said.findings[0].what.find("MANIFEST-") != std::string::npos);
  CHECK(said.shards.at(1).durable_end.value() == end);
}

TEST_CASE("a damaged payload in a log segment is named by file and byte, and costs one task") {
  ManagerSubject subject;
  sim::SimDisk damaged = subject.disk().disk.copy();
  constexpr std::uint64_t kOffset = 50;
  const auto [path, at] = place_of(damaged, text_of(2, kOffset));
  REQUIRE(file_kind(path) == "log segment");
  damaged.find(path)->data[at] ^= 1;

  const Said said = examine(damaged);

  const Finding* hit = said.hit(2, kOffset);
  REQUIRE(hit != nullptr);
  CHECK(hit->file == path);
  CHECK(at - hit->byte.value() < 3000);
  CHECK(said.shards.at(1).lost == 1);
}

TEST_CASE("a missing log segment is named, and the others show how far the log reaches") {
  ManagerSubject subject;
  sim::SimDisk damaged = subject.disk().disk.copy();
  const Offset end = examine(damaged).shards.at(1).durable_end;
  const std::string path = place_of(damaged, text_of(2, 50)).first;
  damaged.remove(path);

  const Said said = examine(damaged);

  REQUIRE(said.findings.size() == 1);
  CHECK(said.findings[0].what == path + " is missing");
  CHECK(said.shards.at(1).durable_end == end);
}

TEST_CASE(
    "a blank in the last commit of a log segment is a note, and damage once another follows") {
  const std::uint64_t commits = GENERATE(1U, 2U);
  ManagerLife life(sim::SimDisk(true));
  require(life.open());
  require(life.logs().raise_level(kFeatureLevelNewest));
  require(life.logs().open_shard(ShardId(1)).status());
  KnownShard known;
  for (std::uint64_t i = 0; i < commits; ++i) life.append(known, 4, 0);
  life.kill();
  const sim::SimDisk& disk = life.world().env.disk();
  const auto [path, at] = place_of(disk, text_of(1, 4));
  const std::size_t second = disk.find(path)->data.find(kBatchMagic, at);
  const std::size_t blank = commits == 1 ? 1000 : second - kSegmentFrameBytes - at;
  disk.find(path)->data.replace(at, blank, blank, '\0');

  const Said said = examine(disk);

  REQUIRE(said.findings.size() == commits);  // Damage is named in its file and in its shard.
  for (const Finding& finding : said.findings) {
    CHECK(finding.kind == (commits == 1 ? Finding::Kind::kNote : Finding::Kind::kDamage));
    CHECK(finding.file == path);
    CHECK_FALSE(finding.stops_start);
  }
}

}  // namespace
}  // namespace baton::damage::examine_test

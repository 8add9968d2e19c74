// Runs the checks of `baton audit verify` on a real center's directory. A correct history passes,
// and each kind of damage is reported with its entry.
#include "center/storage/audit_archive.h"

#include <algorithm>

#include "center/storage/archive/archive.h"
#include "center/storage/archive/archive_segment.h"
#include "common/base/bytes.h"
#include "common/base/hashes/crc32c.h"
#include "common/log/snapshot_file.h"
#include "common/log/snapshot_place.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace audit_archive_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::testing;

namespace {

// One center, one manager, and a session that consumes the tasks.
struct Bench {
  explicit Bench(std::uint64_t snapshot_log_bytes = std::uint64_t{64} << 20,
                 std::uint64_t archive_bytes_max = std::uint64_t{4} << 30) {
    world.options.snapshot_log_bytes = snapshot_log_bytes;
    world.options.archive_bytes_max = archive_bytes_max;
    REQUIRE(world.start_center().ok());
    manager = &world.join_manager("m1");
    manager->send({attach(kSession, 1)});
    manager->send({demand(kSession, 1, 1, "q", credit = 100)});
  }
  // In each round, creates tasks and acks the grants.
  void work(int rounds, std::uint32_t tasks = 5) {
    for (int i = 0; i < rounds; ++i) {
      manager->send({created(*manager, next, tasks, "q")});
      next = Offset(next.value() + tasks);
      manager->durable_end = next;
      std::vector<v1::Command> commands;
      for (const v1::Grant& grant : std::exchange(manager->grants, {})) {
        commands.push_back(ack(kSession, ++seq, grant));
        commands.back().mutable_operations()->set_answered_through(seq - 1);
      }
      commands.push_back(demand(kSession, 1, 1, "q", credit += tasks));
      manager->send(commands);
    }
  }
  // Gives back every grant, so that the history grows but the ledger does not.
  void churn(int rounds) {
    manager->send({created(*manager, next, 50, "q")});
    next = Offset(next.value() + 50);
    for (int i = 0; i < rounds; ++i) {
      std::vector<v1::Command> commands;
      for (const v1::Grant& grant : std::exchange(manager->grants, {})) {
        commands.push_back(ack(kSession, ++seq, grant));
        v1::SessionOperations& said = *commands.back().mutable_operations();
        said.set_answered_through(seq - 1);
        said.mutable_operation(0)->set_kind(v1::RELEASE);
      }
      commands.push_back(demand(kSession, 1, 1, "q", credit += 50));
      manager->send(commands);
    }
  }
  // Audits in order and side by side, which must give the same report.
  Result<AuditReport> audit() {
    std::uint64_t bytes = 0;
    const auto count = [&bytes](std::uint64_t more) { bytes += more; };
    Result<AuditReport> report = audit_archive(world.env, world.options.data, count);
    const std::uint64_t once = std::exchange(bytes, 0);
    const auto other = audit_archive(world.env, world.options.data, count, [](const auto& jobs) {
      for (auto job = jobs.rbegin(); job != jobs.rend(); ++job) (*job)();
    });
    REQUIRE(other.status() == report.status());
    if (!report.ok()) return report;
    CHECK(other.value() == report.value());
    // A sound history gives no reason to start over.
    if (!report.value().problem && report.value().notes.empty()) CHECK(bytes == once);
    return report;
  }
  std::string folder() const { return world.options.data + "/archive"; }
  std::vector<std::string> files(const std::string& prefix) {
    std::vector<std::string> paths;
    for (const std::string& name : world.env.disk().children(folder())) {
      if (name.starts_with(prefix)) paths.push_back(folder() + "/" + name);
    }
    return paths;
  }
  std::string& data(const std::string& path) { return world.env.disk().find(path)->data; }

  // Changes one entry and rewrites all segments with valid hashes.
  void forge(Lsn at, const std::function<void(ArchivedEntry&)>& change) {
    ChainHash hash{};
    bool first = true;
    for (const std::string& path : files("segment-")) {
      const Result<SegmentInfo> info = read_segment_info(world.env, path);
      REQUIRE(info.ok());
      if (std::exchange(first, false)) hash = info.value().before;
      std::string bytes = encode_segment_header(info.value().first, hash);
      REQUIRE(verify_segment(world.env, info.value(), [&](const ArchivedEntry& read) {
                ArchivedEntry entry = read;
                if (entry.index == at) change(entry);
                entry.facts->label_of.resize(entry.transitions.size());
                hash = append_archive_record(bytes, hash, record_of(entry));
              }).ok());
      bytes += encode_segment_footer(info.value().last, hash);
      forged.emplace_back(path, bytes);
    }
    for (const auto& [path, bytes] : forged) data(path) = bytes;
  }
  // Returns the first entry after `from` that has a transition with this cause.
  Lsn find(Cause cause, Lsn from = {}) {
    Lsn found;
    for (const std::string& path : files("segment-")) {
      const Result<SegmentInfo> info = read_segment_info(world.env, path);
      if (!info.ok()) continue;
      CHECK(verify_segment(world.env, info.value(), [&](const ArchivedEntry& entry) {
              for (const Transition& transition : entry.transitions) {
                if (!found && entry.index > from && transition.cause == cause) found = entry.index;
              }
            }).ok());
    }
    return found;
  }

  CenterWorld world;
  TestManager* manager = nullptr;
  Offset next{1};
  std::uint64_t credit = 0;
  std::uint64_t seq = 0;
  std::vector<std::pair<std::string, std::string>> forged;
};

// A bench whose archive has only finished segments. It uses snapshots to finish them.
struct Finished : Bench {
  Finished() : Bench(5'000) {
    work(60);
    world.run(2s);
    world.kill_center();
    // Discard the unfinished segment.
    for (const std::string& path : files("segment-")) {
      if (!read_segment_info(world.env, path).ok()) world.env.disk().remove(path);
    }
    REQUIRE(files("segment-").size() > 1);
  }
  AuditReport::Problem problem() {
    const Result<AuditReport> report = audit();
    REQUIRE(report.ok());
    REQUIRE(report.value().problem);
    return *report.value().problem;
  }
};

bool says(const AuditReport::Problem& problem, const std::string& text) {
  INFO(problem.what);
  CHECK(problem.what.find(text) != std::string::npos);
  return problem.what.find(text) != std::string::npos;
}

}  // namespace

TEST_CASE("a whole history is replayed from the beginning, while the center runs") {
  Bench bench(5'000);
  bench.work(60);

  const Result<AuditReport> report = bench.audit();

  REQUIRE(report.ok());
  CHECK(report.value().problem.has_value() == false);
  if (report.value().problem) FAIL(report.value().problem->what);
  CHECK(report.value().first == Lsn(1));
  CHECK(report.value().replayed_from == Lsn(0));
  CHECK(report.value().replayed == report.value().entries);
  CHECK(report.value().segments > 1);
  CHECK(report.value().tasks > 200);
  CHECK(report.value().claims >= report.value().completions);
  CHECK(report.value().completions > 150);
  CHECK(report.value().uncertain == 0);
  CHECK(report.value().unfinished == report.value().tasks - report.value().completions);
}

TEST_CASE("a claim that ran out is counted as uncertain") {
  Bench bench(5'000);
  bench.work(2);
  bench.manager->send({created(*bench.manager, bench.next, 5, "q")});
  bench.next = Offset(bench.next.value() + 5);
  bench.world.run(60s);
  bench.work(60);

  const Result<AuditReport> report = bench.audit();

  REQUIRE(report.ok());
  if (report.value().problem) FAIL(report.value().problem->what);
  CHECK(report.value().uncertain > 0);
}

TEST_CASE("where the oldest segments went, the replay begins at the snapshot that was kept") {
  Bench bench(40'000, 1'200'000);
  bench.churn(300);

  const Result<AuditReport> report = bench.audit();

  REQUIRE(report.ok());
  if (report.value().problem) FAIL(report.value().problem->what);
  std::uint64_t bytes = 0;
  for (const std::string& path : bench.files("s")) bytes += bench.data(path).size();
  CAPTURE(bytes, bench.files("s"));
  CHECK(report.value().first > Lsn(1));
  REQUIRE(report.value().replayed_from);
  CHECK(report.value().replayed_from->next() == report.value().first);
  CHECK(report.value().replayed == report.value().entries);
  CHECK(report.value().notes.empty());
  CHECK(bytes < 1'500'000);
}

TEST_CASE("without that snapshot the audit checks what it can and notes the rest") {
  Bench bench(40'000, 1'200'000);
  bench.churn(300);
  bench.world.kill_center();
  for (const std::string& path : bench.files("snapshot-")) bench.world.env.disk().remove(path);

  const Result<AuditReport> report = bench.audit();

  REQUIRE(report.ok());
  if (report.value().problem) FAIL(report.value().problem->what);
  REQUIRE(report.value().notes.size() == 1);
  CHECK(report.value().notes[0].find("cannot be verified") != std::string::npos);
  CHECK(report.value().replayed < report.value().entries);
}

TEST_CASE("a flipped byte is named with its file and its entry") {
  Finished bench;
  const std::string path = bench.files("segment-").front();
  const Lsn at(20);
  std::uint64_t place = 0;
  REQUIRE(verify_segment(bench.world.env, read_segment_info(bench.world.env, path).value(),
                         [&](const ArchivedEntry& entry) {
                           if (entry.index == at) place = entry.place;
                         })
              .ok());
  REQUIRE(place > 0);
  bench.data(path)[place + 50] ^= 1;

  const AuditReport::Problem problem = bench.problem();

  CHECK(problem.file == path);
  CHECK(problem.index == at);
}

TEST_CASE("an archive that lost its end is detected") {
  Finished bench;
  const std::vector<std::string> segments = bench.files("segment-");
  SECTION("of which a snapshot is there") {
    bench.world.env.disk().remove(segments.back());
    CHECK(says(bench.problem(), "the archive ends with entry"));
  }
  SECTION("and has nothing left") {
    for (const std::string& path : segments) bench.world.env.disk().remove(path);
    CHECK(says(bench.problem(), "the archive ends with entry 0"));
  }
}

TEST_CASE("a newest segment whose header is damaged is reported") {
  Bench bench(5'000);
  bench.work(60);
  bench.world.run(2s);
  bench.work(3);
  bench.world.run(2s);
  bench.world.kill_center();
  const std::string newest = bench.files("segment-").back();
  REQUIRE_FALSE(read_segment_info(bench.world.env, newest).ok());  // It is unfinished.
  REQUIRE(bench.data(newest).size() > kSegmentHeaderBytes);
  bench.data(newest)[0] ^= 1;

  const Result<AuditReport> report = bench.audit();

  REQUIRE(report.ok());
  REQUIRE(report.value().notes.size() == 1);
  CHECK(report.value().notes[0].find("was not read") != std::string::npos);
  CHECK(report.value().notes[0].find(newest) != std::string::npos);
}

TEST_CASE("a segment that is missing is named") {
  Finished bench;
  const std::vector<std::string> paths = bench.files("segment-");
  REQUIRE(paths.size() > 2);
  const Lsn first = read_segment_info(bench.world.env, paths[1]).value().first;
  bench.world.env.disk().remove(paths[1]);

  const AuditReport::Problem problem = bench.problem();

  CHECK(problem.index == first);
  CHECK(problem.file == paths[2]);
  CHECK(says(problem, "entries are missing"));
}

TEST_CASE("a transition that was edited is found by the replay, although every hash fits") {
  Finished bench;
  const Lsn at = bench.find(Cause::kGranted, Lsn(30));
  bench.forge(at, [](ArchivedEntry& entry) {
    for (Transition& transition : entry.transitions) {
      if (transition.cause == Cause::kGranted) transition.session.lo ^= 1;
    }
  });

  const AuditReport::Problem problem = bench.problem();

  CHECK(problem.index == at);
  CHECK(says(problem, "the replay differs"));
}

TEST_CASE("a promise that is broken is found by the transitions alone") {
  Finished bench;
  SECTION("a token that does not grow") {
    const Lsn at = bench.find(Cause::kGranted, Lsn(30));
    bench.forge(at, [](ArchivedEntry& entry) {
      for (Transition& transition : entry.transitions) {
        if (transition.cause == Cause::kGranted) transition.token = Token(1);
      }
    });
    const AuditReport::Problem problem = bench.problem();
    CHECK(problem.index == at);
    CHECK(says(problem, "its token does not grow"));
  }
  SECTION("a second completion") {
    const Lsn first = bench.find(Cause::kAck);
    const Lsn at = bench.find(Cause::kAck, first);
    Transition earlier;
    bench.forge(first, [&](ArchivedEntry& entry) {
      for (const Transition& transition : entry.transitions) {
        if (transition.cause == Cause::kAck) earlier = transition;
      }
    });
    bench.forged.clear();
    bench.forge(at, [&](ArchivedEntry& entry) { entry.transitions.push_back(earlier); });
    const AuditReport::Problem problem = bench.problem();
    CHECK(problem.index == at);
    CHECK(says(problem, "it was completed before"));
  }
  SECTION("a task that is left out") {
    const Lsn at = bench.find(Cause::kCreated, Lsn(30));
    bench.forge(at, [](ArchivedEntry& entry) {
      for (Transition& transition : entry.transitions) {
        if (transition.cause == Cause::kCreated)
          transition.first = TaskId(transition.first.value() + 1);
      }
    });
    CHECK(bench.problem().index == at);
  }
}

TEST_CASE("a time or a name that was edited is found by the replay") {
  Finished bench;
  const Lsn at = bench.find(Cause::kGranted);
  SECTION("a time") {
    bench.forge(at, [](ArchivedEntry& entry) { entry.times.calendar.ms += 1; });
    CHECK(says(bench.problem(), "time differs"));
  }
  SECTION("a name") {
    bench.forge(at, [](ArchivedEntry& entry) {
      REQUIRE(!entry.names.empty());
      entry.names.front().consumer = "somebody else";
    });
    CHECK(says(bench.problem(), "another name"));
  }
}

TEST_CASE("a history that goes on from an edited snapshot is found out, also side by side") {
  Finished bench;
  const std::string folder = bench.world.options.data + "/snapshots";
  const Lsn index = snapshot_index(bench.world.env.disk().children(folder).at(0));
  std::vector<std::string> pages =
      read_snapshot_file(bench.world.env, snapshot_path(folder, index), index).value();
  for (std::string& page : pages) {
    const std::size_t consumer = page.find("test");
    if (consumer == std::string::npos) continue;
    page[consumer] = 'b';
    page.resize(page.size() - sizeof(std::uint32_t));
    ByteWriter(page).u32(crc32c(page));
  }
  const auto write_to = [&](const std::string& to) {
    DurableEnv env(bench.world.env);
    const auto file = SnapshotFileWriter::create(env, snapshot_path(to, index), index, Term(1));
    REQUIRE(file.value()->write_pages(pages).ok());
    REQUIRE(file.value()->finish().ok());
  };
  write_to(folder);
  REQUIRE(bench.world.start_center().ok());
  bench.world.run(60s);  // The last claims expire, and snapshots finish more segments.
  bench.world.kill_center();
  write_to(bench.folder());

  CHECK(says(bench.problem(), "another name"));
}

TEST_CASE("a directory without an archive is reported as not a center's") {
  CenterWorld world;
  const Result<AuditReport> report = audit_archive(world.env, "/nowhere", [](std::uint64_t) {});
  CHECK(report.status().code() == ErrorCode::kNotFound);
}

TEST_CASE("a forged queue of an event is found by the replay") {
  Finished bench;
  const Lsn at = bench.find(Cause::kAck);
  bench.forge(at, [](ArchivedEntry& entry) { entry.facts->labels.at(0).queue = "other"; });

  CHECK(bench.problem().index == at);
  CHECK(says(bench.problem(), "another time, queue or type"));
}

TEST_CASE("a center writes a snapshot after much work in little log") {
  Bench bench;
  for (int round = 0; round < 20; ++round) {
    std::vector<v1::Command> reports;
    for (int i = 0; i < 100; ++i) {
      reports.push_back(created(*bench.manager, bench.next, 4096, "backlog"));
      bench.next = Offset(bench.next.value() + 4096);
    }
    bench.manager->send(reports);
  }
  bench.world.run(2s);
  const AuditReport report = bench.audit().value();
  CHECK_FALSE(report.problem);
  CHECK(report.tasks == 2000 * 4096);
  CHECK(report.segments == 1);
  CHECK(bench.world.env.disk().children(bench.world.options.data + "/snapshots").size() == 1);
}

}  // namespace audit_archive_test

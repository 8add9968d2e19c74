// Tests the stores with a real disk, loop and storage thread.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/net/asio_loop.h"
#include "common/storage/data_dir.h"
#include "manager/storage/payload_log.h"
#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"
#include "tests/support/temp_directory.h"

namespace baton::manager {
namespace {

using testing::TempDirectory;

constexpr Duration kTimeout = std::chrono::seconds(60);

// Returns the read's error code. kOk also means that the payload is correct.
ErrorCode code_of(const Result<std::string>& payload) {
  if (payload.ok()) CHECK(payload.value() == std::string(500, 'x'));
  return payload.status().code();
}

TEST_CASE("a payload log on a real disk with a real storage thread keeps everything") {
  TempDirectory directory;
  AsioLoop loop;
  Random random(1);
  constexpr std::uint64_t kRounds = 60;
  Stretch collected;  // all but its first task may be gone at the second open
  for (int open = 1; open <= 2; ++open) {
    AsioWorker worker(loop);
    DurableEnv env(*leveldb::Env::Default());
    const auto data =
        DataDir::open(env, directory.path + "/data", StoreKind::kManager, random).value();
    const auto store = data->open_store().value();
    PayloadLog::Options options;
    options.shard = ShardId(3);
    options.stretch_bytes = 24 << 10;
    options.cache_bytes = 32 << 10;
    options.sync_mode = SyncMode::kAlternating;
    const auto log = PayloadLog::open(loop, worker, *store, random, options).value();
    REQUIRE(log->epoch() == Epoch(static_cast<std::uint64_t>(open)));
    std::uint64_t durable = 0;
    if (open == 1) {
      TaskAttributes attributes;
      attributes.queue = "mail";
      const std::string payload(500, 'x');
      const std::vector<std::string_view> payloads(5, payload);
      for (std::uint64_t i = 0; i < kRounds; ++i) {
        log->when_durable(log->append_tasks(attributes, payloads).lsn,
                          [&](const Status& status) { durable += status.ok() ? 1 : 0; });
        if (i % 10 == 0) REQUIRE(loop.run_until([&] { return durable == i + 1; }, kTimeout));
      }
      REQUIRE(loop.run_until([&] { return durable == kRounds; }, kTimeout));
    }
    CHECK(log->durable_end() == Offset(5 * kRounds + 1));
    std::vector<Offset> offsets;
    for (std::uint64_t offset = 1; offset <= 5 * kRounds; offset += 3) offsets.emplace_back(offset);
    LogStore::Payloads payloads;
    log->read(offsets, SIZE_MAX, [&](LogStore::Payloads read) { payloads = std::move(read); });
    REQUIRE(loop.run_until([&] { return !payloads.empty(); }, kTimeout));
    std::set<ErrorCode> dropped;  // read results for tasks that the collection may drop
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      if (offsets[i] > collected.from && offsets[i] < collected.to)
        dropped.insert(code_of(payloads[i]));
      else
        CHECK(code_of(payloads[i]) == ErrorCode::kOk);
    }
    if (open == 1) {
      const std::vector<Stretch> stretches = log->closed_stretches(100);
      REQUIRE(stretches.size() >= 3);
      // Destroy the log during a collection, which must be atomic and make no callback.
      collected = stretches[0];
      log->collect(collected, {collected.from}, {}, [](const Status&) {});
    } else {
      REQUIRE(dropped.size() == 1);
      CHECK((*dropped.begin() == ErrorCode::kOk || *dropped.begin() == ErrorCode::kNotFound));
    }
  }
}

TEST_CASE("commits, upkeep, reads and collection share log segments across threads and stops") {
  TempDirectory directory;
  AsioLoop loop;
  AsioWorker worker(loop);
  AsioWorker commits(loop);
  AsioWorker upkeep(loop);
  Random random(1);
  TaskAttributes attributes;
  attributes.queue = "mail";
  const std::string payload(500, 'x');
  const std::vector<std::string_view> payloads(5, payload);
  std::vector<Offset> live;  // the first task of each confirmed batch
  for (int life = 0; life < 4; ++life) {
    DurableEnv env(*leveldb::Env::Default());
    const auto store = Store::open(env, directory.path + "/store", {.segments = true}).value();
    PayloadLog::Options options;
    options.shard = ShardId(3);
    options.stretch_bytes = 8 << 10;
    options.cache_bytes = 0;
    options.sync_mode = SyncMode::kAlternating;
    options.workers = {&commits, &upkeep};
    const auto log = PayloadLog::open(loop, worker, *store, random, options).value();
    const auto append = [&] {
      const LogStore::Appended batch = log->append_tasks(attributes, payloads);
      log->when_durable(batch.lsn, [&live, first = batch.first](const Status& status) {
        if (status.ok()) live.push_back(first);
      });
    };
    for (int round = 0; round < 25; ++round) {
      const std::size_t confirmed = live.size();
      append();
      for (const Stretch& stretch : log->closed_stretches(1)) {
        if (stretch.bytes > 0)
          log->collect(stretch, live, {}, [](const Status& status) { CHECK(status.ok()); });
      }
      bool read = false;
      log->read(live, SIZE_MAX, [&](const LogStore::Payloads& found) {
        for (const Result<std::string>& one : found) CHECK(code_of(one) == ErrorCode::kOk);
        read = true;
      });
      REQUIRE(loop.run_until([&] { return read && live.size() > confirmed; }, kTimeout));
    }
    CHECK(log->take_damaged().empty());
    // Stop while a commit is under way.
    append();
    bool begun = false;
    loop.post_last([&] { begun = true; });
    REQUIRE(loop.run_until([&] { return begun; }, kTimeout));
  }
}

TEST_CASE("deleted survivors give their room back, though nothing else is written") {
  TempDirectory directory;
  testing::ManualLoop loop;
  testing::ManualWorker worker(loop);
  Random random(1);
  DurableEnv env(*leveldb::Env::Default());
  const auto store = Store::open(env, directory.path + "/store", {.segments = true}).value();
  PayloadLog::Options options;
  options.shard = ShardId(3);
  options.stretch_bytes = 300'000;
  options.background = &worker;
  const auto log = PayloadLog::open(loop, worker, *store, random, options).value();
  const std::string bytes(200'000, 'x');
  TaskAttributes attributes;
  attributes.queue = "mail";
  for (int i = 0; i < 3; ++i) {
    ResultRecord result;
    result.task = TaskId(options.shard, log->next_offset());
    result.token = Token(1);
    result.bytes = bytes;
    log->append_tasks(attributes, std::vector<std::string_view>{bytes});
    log->append_result(result);
    run_until_idle(loop, worker);
  }
  const auto expect_ok = [](const Status& status) { CHECK(status.ok()); };
  for (const Stretch& stretch : log->closed_stretches(3))
    log->collect(stretch, {stretch.from}, stretch.results, expect_ok);
  run_until_idle(loop, worker);
  store->compact("a", "z");
  REQUIRE(store->table_bytes("a", "z") > 6 * bytes.size());

  const bool results_stay = GENERATE(false, true);
  for (const Stretch& stretch : log->closed_stretches(3)) {
    if (results_stay) {
      log->collect(stretch, {}, stretch.results, expect_ok);
    } else {
      log->collect(stretch, {stretch.from}, {}, expect_ok);
    }
  }
  run_until_idle(loop, worker);
  loop.advance(Reclaimer::kQuiet);
  run_until_idle(loop, worker);

  CHECK(store->table_bytes("a", "z") < 4 * bytes.size());
}

// A real directory that reports a limited size, and notices when its files have exceeded it.
class SmallDisk final : public leveldb::EnvWrapper, public EnvExtras {
 public:
  explicit SmallDisk(std::string directory)
      : EnvWrapper(leveldb::Env::Default()), directory_(std::move(directory)) {}

  void leave_free(std::uint64_t bytes) { capacity_ = used() + bytes; }
  [[nodiscard]] bool has_overflowed() const { return has_overflowed_; }

  // A compaction takes the most room just before it removes the old tables.
  leveldb::Status RemoveFile(const std::string& name) override {
    if (used() > capacity_) has_overflowed_ = true;
    return target()->RemoveFile(name);
  }
  std::uint64_t free_bytes(const std::string& /*directory*/) override {
    return capacity_ - std::min<std::uint64_t>(capacity_, used());
  }
  leveldb::Status sync_directory(const std::string& /*directory*/) override { return {}; }
  Result<BlockFilePtr> open_block_file(const std::string& name, BlockMode /*mode*/) override {
    return Status(ErrorCode::kNotFound, name);
  }

 private:
  [[nodiscard]] std::uint64_t used() const {
    std::uint64_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory_)) {
      std::error_code gone;
      const std::uintmax_t size = file.file_size(gone);
      if (!gone) bytes += size;
    }
    return bytes;
  }

  const std::string directory_;
  std::atomic<std::uint64_t> capacity_ = UINT64_MAX;
  std::atomic<bool> has_overflowed_ = false;
};

TEST_CASE("a compaction waits until all that it rewrites fits on the disk") {
  constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;
  TempDirectory directory;
  testing::ManualLoop loop;
  testing::ManualWorker worker(loop);
  Random random(1);
  SmallDisk disk(directory.path + "/store");
  DurableEnv env(disk);
  const auto store = Store::open(env, directory.path + "/store").value();
  PayloadLog::Options options;
  options.shard = ShardId(3);
  options.background = &worker;
  const auto log = PayloadLog::open(loop, worker, *store, random, options).value();
  // Keeps so many twelfths of each stretch's tasks.
  const auto keep = [&](std::uint64_t twelfths) {
    for (const Stretch& stretch : log->closed_stretches(100)) {
      std::vector<Offset> live;
      for (Offset offset = stretch.from; offset < stretch.to; offset = offset.next()) {
        if (offset.value() % 12 < twelfths) live.push_back(offset);
      }
      log->collect(stretch, live, {}, [](const Status& status) { CHECK(status.ok()); });
    }
    run_until_idle(loop, worker);
  };
  const auto reclaim = [&] {
    log->reclaim_now();
    for (int i = 0; i < 30; ++i, run_until_idle(loop, worker))
      loop.advance(std::chrono::seconds(1));
    REQUIRE_FALSE(disk.has_overflowed());
  };
  TaskAttributes attributes;
  attributes.queue = "mail";
  const std::string payload(kMiB / 4, 'x');
  for (int i = 0; i < 17; ++i, run_until_idle(loop, worker))
    log->append_tasks(attributes, std::vector<std::string_view>(16, payload));
  keep(12);
  reclaim();
  store->compact("a", "z");

  // 45 of 68 MiB stay. Each of these collections finds the garbage of the one before again.
  disk.leave_free(36 * kMiB);
  for (const std::uint64_t twelfths : {10U, 9U, 8U}) keep(twelfths);
  reclaim();
  CHECK(log->lacks_room_to_reclaim());

  disk.leave_free(60 * kMiB);
  reclaim();
  CHECK(store->table_bytes() < 50 * kMiB);

  // A store that is all garbage needs little room.
  disk.leave_free(14 * kMiB);
  keep(0);
  reclaim();
  CHECK(store->table_bytes() < 5 * kMiB);
}

// Counts the jobs of another worker.
class CountingWorker final : public Worker {
 public:
  explicit CountingWorker(Worker& worker) : worker_(worker) {}
  void run(Closure job, Closure done) override {
    ++begun;
    worker_.run(std::move(job), [this, done = std::move(done)] {
      ++ended;
      done();
    });
  }

  int begun = 0;
  int ended = 0;

 private:
  Worker& worker_;
};

// Compactions must be short, because shutdown waits for the running one.
TEST_CASE("space left by an earlier process is reclaimed in parts") {
  TempDirectory directory;
  AsioLoop loop;
  Random random(1);
  constexpr std::uint64_t kTasks = 130;
  for (const bool first : {true, false}) {
    AsioWorker worker(loop);
    AsioWorker other(loop);
    CountingWorker background(other);
    DurableEnv env(*leveldb::Env::Default());
    const auto store = Store::open(env, directory.path + "/store").value();
    PayloadLog::Options options;
    options.shard = ShardId(3);
    if (!first) options.background = &background;
    const auto log = PayloadLog::open(loop, worker, *store, random, options).value();
    if (!first) {
      REQUIRE(loop.run_until([&] { return background.ended >= 3; }, kTimeout));
      REQUIRE(loop.run_until([&] { return background.ended == background.begun; }, kTimeout));
      CHECK(store->stored_bytes() < std::uint64_t{56} << 20);
      continue;
    }
    TaskAttributes attributes;
    attributes.queue = "mail";
    const std::string payload(std::size_t{1} << 20, 'x');
    std::uint64_t durable = 0;
    for (std::uint64_t i = 0; i < kTasks; ++i) {
      log->when_durable(log->append_tasks(attributes, std::vector<std::string_view>{payload}).lsn,
                        [&](const Status& status) { durable += status.ok() ? 1 : 0; });
      REQUIRE(loop.run_until([&] { return durable == i + 1; }, kTimeout));
    }
    // Leave LevelDB no compaction of its own for the next start. It would free a part of the space
    // at a time of its choice, perhaps before the log has measured what is left.
    store->compact("a", "z");
    std::size_t collected = 0;
    const std::vector<Stretch> stretches = log->closed_stretches(100);
    for (const Stretch& stretch : stretches) {
      log->collect(stretch, {}, {},
                   [&](const Status& status) { collected += status.ok() ? 1 : 0; });
    }
    REQUIRE(loop.run_until([&] { return collected == stretches.size(); }, kTimeout));
    CHECK(store->stored_bytes() > std::uint64_t{100} << 20);
  }
}

TEST_CASE("a second process is kept out of a real directory, and free space is reported") {
  TempDirectory directory;
  Random random(1);
  DurableEnv env(*leveldb::Env::Default());
  const auto first = DataDir::open(env, directory.path, StoreKind::kCenter, random).value();

  const Status second = DataDir::open(env, directory.path, StoreKind::kCenter, random).status();

  CHECK(second.code() == ErrorCode::kUnavailable);
  CHECK(second.message().find(directory.path) != std::string::npos);
  CHECK(env.free_bytes(directory.path) > 0);
}

TEST_CASE("a file in the place of a real directory is refused in one sentence") {
  TempDirectory directory;
  Random random(1);
  DurableEnv env(*leveldb::Env::Default());
  REQUIRE(write_file_atomically(env, directory.path + "/file", directory.path + "/tmp", "x").ok());

  const Status opened =
      DataDir::open(env, directory.path + "/file", StoreKind::kCenter, random).status();

  CHECK(opened.code() == ErrorCode::kInvalidArgument);
  CHECK(opened.message().find("not a directory") != std::string::npos);
}

}  // namespace
}  // namespace baton::manager

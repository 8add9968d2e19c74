// A minute after records have become garbage, a manager's disk holds at most twice what is kept, plus a
// constant. The center, the managers and their files are real, and time and the network are simulated.
#include <filesystem>
#include <string>
#include <vector>

#include "client/bearer/bearer_claims.h"
#include "client/client.h"
#include "tests/support/temp_directory.h"
#include "tests/unit/manager/service/cluster_world.h"

namespace baton::manager::disk_bound_test {
namespace {

using namespace std::chrono_literals;
using client::ShownClaim;

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;
// A sixteenth of the real size, so that the constant is small beside what the tests write.
constexpr std::size_t kStretch = 256 << 10;
constexpr std::uint64_t kConstant = 3 * kMiB;
constexpr std::size_t kLarge = 30'000;

class Application : public ClusterWorld {
 public:
  Application(std::uint32_t managers, const Disks& disks) : ClusterWorld(managers, {}, disks) {}
  ~Application() { loop_.kill(); }

  client::ProduceOutcome try_send(const std::string& queue, std::size_t bytes,
                                  const TaskOptions& options = {}) {
    return await<client::ProduceOutcome>(
        [&](auto done) { producer_->produce(queue, std::string(bytes, 'p'), options, done); });
  }
  void send(const std::string& queue, std::size_t bytes, const TaskOptions& options = {}) {
    REQUIRE(try_send(queue, bytes, options).status.to_string() == "ok");
  }
  ShownClaim take(const std::string& queue) {
    const auto taken = await<client::BearerClaims::Taken>(
        [&](auto done) { claims_->take({"worker", {queue}, 1, 1h, 5s}, done); });
    REQUIRE(taken.status().to_string() == "ok");
    checkpoint = taken.value().at(0).checkpoint;
    return {taken.value().at(0).task, taken.value().at(0).token};
  }
  template <class Call>
  void operate(const Call& call) {
    const auto done = await<client::OperationResult>([&](auto then) { call(*claims_, then); });
    REQUIRE(done.status.to_string() == "ok");
  }
  void finish(const std::string& queue, std::size_t result_bytes) {
    const ShownClaim claim = take(queue);
    operate([&](auto& claims, auto done) {
      claims.ack(claim, std::string(result_bytes, 'r'), {}, done);
    });
  }
  void set_queue(const std::string& queue, const QueueChange& change) {
    REQUIRE(await<Status>([&](auto done) {
              client_->admin().set_queue(queue, change, 5s, done);
            }).ok());
  }
  void purge(const std::string& queue) {
    REQUIRE(await<Result<std::uint64_t>>([&](auto done) {
              client_->admin().purge_queue(queue, 5s, done);
            }).ok());
  }
  const ManagerMetrics& metrics() { return parts("m1").context.metrics; }

  std::string checkpoint;  // of the task taken last

 private:
  static client::ClientOptions at_m1(std::uint64_t seed) {
    return {.managers = {"m1:7101"}, .seed = seed};
  }

  sim::SimLoop loop_{scheduler, "application"};
  sim::SimTransport transport_{network, loop_, "application"};
  LineLogger logger_;
  client::EmbeddedContext context_{loop_, transport_, logger_};
  std::unique_ptr<client::Client> client_ = client::open_embedded(context_, at_m1(1)).value();
  std::unique_ptr<client::Producer> producer_ = client_->make_producer({.timeout = 3s});
  std::unique_ptr<client::BearerClaims> claims_ =
      client::open_bearer_claims(context_, at_m1(2)).value();
};

class OnRealDisks : testing::TempDirectory, public Application {
 public:
  explicit OnRealDisks(std::uint32_t managers = 1)
      : Application(managers, {kStretch, 16 * kMiB, path}), managers_(managers) {}

  // Returns the size of the fullest data directory, without the ballast.
  [[nodiscard]] std::uint64_t used() const {
    std::uint64_t most = 0;
    for (std::uint32_t i = 1; i <= managers_; ++i) {
      std::uint64_t bytes = 0;
      for (const auto& file :
           std::filesystem::recursive_directory_iterator(path + "/m" + std::to_string(i))) {
        std::error_code gone;
        const std::uintmax_t size = file.is_regular_file(gone) ? file.file_size(gone) : 0;
        if (!gone && file.path().filename() != "ballast") bytes += size;
      }
      most = std::max(most, bytes);
    }
    return most;
  }
  void check_bound(std::uint64_t kept) {
    run_for(1min);
    CHECK(used() <= 2 * kept + kConstant);
    CHECK(used() >= kept);
  }

 private:
  const std::uint32_t managers_;
};

TEST_CASE("large payloads leave the disk although their small results are kept") {
  OnRealDisks world(GENERATE(1U, 3U));
  for (int i = 0; i < 373; ++i) {
    world.send("reports", kLarge);
    world.finish("reports", 20);
  }
  world.check_bound(373 * 20);
}

TEST_CASE("large results leave the disk although small tasks between them wait") {
  OnRealDisks world(GENERATE(1U, 3U));
  world.set_queue("reports", {.keep_count = 20});
  for (int i = 0; i < 300; ++i) {
    for (int j = 0; j < 3; ++j) world.send("reminders", 20);
    world.send("reports", 20);
    world.finish("reports", kLarge);
  }
  world.check_bound(20 * kLarge);
}

TEST_CASE("survivors that die later leave LevelDB, also if the manager was killed in between") {
  const auto [managers, is_killed] =
      GENERATE(std::pair(1U, false), std::pair(1U, true), std::pair(3U, false));
  OnRealDisks world(managers);
  // Each stretch has under 128 KiB of survivors.
  for (int i = 0; i < 600; ++i) world.send(i % 3 == 0 ? "late" : "early", kLarge);
  world.send("stays", 20);
  world.purge("early");
  world.check_bound(200 * kLarge);
  world.purge("late");
  if (is_killed) {
    world.run_for(3s);
    REQUIRE(world.used() > 200 * kLarge);
    world.kill("m1");
    world.start("m1");
  }
  world.check_bound(0);
}

TEST_CASE("a copy that is down holds no garbage at the others, and collects its own afterwards") {
  OnRealDisks world(3);
  for (int i = 0; i < 300; ++i) world.send("jobs", kLarge);
  world.kill("m3");
  world.purge("jobs");
  for (int i = 0; i < 300; ++i) world.send("jobs", kLarge);
  world.purge("jobs");
  world.run_for(1min);
  CHECK(world.parts("m2").logs.stored_bytes(UINT64_MAX) <= kConstant);
  world.start("m3");
  world.check_bound(0);
}

TEST_CASE("a running task keeps only its newest checkpoint") {
  OnRealDisks world(GENERATE(1U, 3U));
  world.send("long", 20);
  const ShownClaim claim = world.take("long");
  std::string saved;
  for (int i = 0; i < 300; ++i) {
    saved = std::to_string(i) + std::string(kLarge, 'c');
    world.operate(
        [&](auto& claims, auto done) { claims.save(claim, {.checkpoint = saved}, done); });
  }
  for (int i = 0; i < 20; ++i) world.send("other", kLarge);
  world.purge("other");
  world.check_bound(kLarge);

  world.operate([&](auto& claims, auto done) { claims.release(claim, true, done); });
  world.take("long");
  CHECK((world.checkpoint == saved));
}

// The followers know of the ack only through the leader's beat, which lists at most 64 batches.
TEST_CASE("every copy keeps a result until its ack is answered") {
  const std::size_t acks = GENERATE(1U, 70U);
  Application world(3, {kStretch});
  world.send("long", 20);
  const ShownClaim claim = world.take("long");
  // Stores results as the intake of operations does, but their acks do not reach the center.
  ManagerParts& m1 = world.parts("m1");
  const ShardId shard = m1.logs.active()->shard();
  std::vector<ResultKey> keys;
  for (std::size_t i = 0; i < acks; ++i) {
    const Lsn lsn =
        m1.logs.writer().append_result({claim.task, claim.token, RecordKind::kResult, "result"});
    keys.push_back({claim.task, claim.token, RecordKind::kResult, shard, lsn});
    m1.results.written(keys.back(), m1.context.loop.now());
    world.run_for(50ms);
  }
  world.run_for(5s);
  for (int i = 0; i < 20; ++i) world.send("other", kLarge);
  world.purge("other");
  const auto check_copies_keep = [&](std::size_t results) {
    world.run_for(1min);
    for (const std::string name : {"m1", "m2", "m3"}) {
      INFO(name);
      const StretchRecord* stretch =
          world.parts(name).logs.stored(shard)->stretches().find(keys[0].lsn);
      REQUIRE(stretch != nullptr);
      CHECK(stretch->collected);
      CHECK(stretch->results.size() == results);
    }
  };
  check_copies_keep(acks);

  for (const ResultKey& key : keys) m1.results.answered(key);
  check_copies_keep(0);
}

TEST_CASE("a running task keeps only as much of its log as its queue allows") {
  OnRealDisks world;
  world.set_queue("long", {.log_bytes = 10 * kLarge});
  world.send("long", 20);
  const ShownClaim claim = world.take("long");
  const std::string text(kLarge, 'l');
  for (std::uint64_t i = 0; i < 300; ++i) {
    world.operate([&](auto& claims, auto done) {
      claims.write_log(claim, i * kLarge, {.text = text}, done);
    });
  }
  world.check_bound(10 * kLarge);
}

TEST_CASE("a backlog is not copied, and the center is asked about it at a fixed rate") {
  OnRealDisks world;
  for (int i = 0; i < 1600; ++i) world.send(i % 10 == 0 ? "some" : "backlog", kLarge);
  world.run_for(5s);
  const auto questions_in = [&](Duration length) {
    const std::uint64_t before = world.metrics().stretches_asked_about;
    world.run_for(length);
    return world.metrics().stretches_asked_about - before;
  };
  constexpr std::uint64_t kStretches = 1600 * kLarge / kStretch;
  CHECK(world.metrics().stretches_asked_about <= kStretches);
  world.purge("some");
  CHECK(questions_in(30s) <= kStretches + 30);
  CHECK(questions_in(60s) <= 61);
  CHECK(world.used() <= 2 * 1440 * kLarge);
  CHECK(world.metrics().survivor_bytes_copied == 0);
}

TEST_CASE("tasks that consist of their headers are not taken for garbage") {
  OnRealDisks world;
  TaskOptions options;
  options.headers = std::string(4000, 'h');
  for (int i = 0; i < 1500; ++i) world.send(i % 10 == 0 ? "some" : "backlog", 1, options);
  world.purge("some");
  world.check_bound(1350 * 4000);
  CHECK(world.metrics().survivor_bytes_copied == 0);
}

TEST_CASE("a topic gives back what retention has dropped") {
  OnRealDisks world(GENERATE(1U, 3U));
  world.create_topic();
  for (int i = 0; i < 300; ++i) world.publish({{std::string(kLarge, 'e')}});
  v1::TopicChange change;
  change.set_action(v1::TOPIC_SET);
  change.set_keep_bytes(kMiB);
  world.change_topic(change);
  world.check_bound(kMiB - kLarge);
}

TEST_CASE("an entity topic gives back large values that a few small events have replaced") {
  OnRealDisks world(GENERATE(1U, 3U));
  world.create_topic(/*compact=*/true);
  std::vector<ClusterWorld::Event> small;
  small.reserve(1000);
  for (int i = 0; i < 1000; ++i) small.push_back({"v", "", "small" + std::to_string(i)});
  world.publish(small);
  for (int i = 0; i < 300; ++i) world.publish({{std::string(kLarge, 'e'), "", std::to_string(i)}});
  world.check_bound(300 * kLarge);
  for (int i = 0; i < 300; ++i) world.publish({{"v", "", std::to_string(i)}});
  world.check_bound(1300 * 128);
}

// One manager, with 16 MiB above its floor.
class OnSmallDisk : public Application {
 public:
  static constexpr std::uint64_t kFloor = 4 * kMiB;

  OnSmallDisk() : Application(1, {kStretch, kFloor}) { leave_free(kFloor + 16 * kMiB); }

  // Makes the disk smaller, as if another program had taken the rest.
  void leave_free(std::uint64_t bytes) {
    disk("m1").set_capacity(disk("m1").disk().used_bytes() + bytes);
    run_for(1s);
  }
  std::string refusal() {
    run_for(2s);
    return parts("m1").disk.admit(1).message();
  }
};

TEST_CASE_METHOD(OnSmallDisk, "a small disk takes many times its size while the queue keeps up") {
  for (int i = 0; i < 2000; ++i) {
    send("reports", kLarge);
    finish("reports", 20);
  }
  CHECK(metrics().tasks_refused == 0);
}

TEST_CASE_METHOD(OnSmallDisk, "a refusal names waiting tasks, and they can be worked off") {
  int sent = 0;
  while (try_send("jobs", kLarge).confirmed()) ++sent;
  CHECK_THAT(refusal(), Catch::Contains("nearly full") &&
                            Catch::Contains("taken by waiting or dead tasks (1") &&
                            Catch::Contains("consume tasks"));
  for (int i = 0; i < sent; ++i) finish("jobs", 20);
  CHECK(refusal().empty());
}

TEST_CASE_METHOD(OnSmallDisk, "a refusal names what is kept of finished tasks") {
  const bool keeps_payloads = GENERATE(false, true);
  set_queue("jobs", {.keep = keeps_payloads ? KeepFinished::kAll : KeepFinished::kResults});
  while (try_send("jobs", keeps_payloads ? kLarge : 1).confirmed())
    finish("jobs", keeps_payloads ? 1 : kLarge);
  CHECK_THAT(refusal(), Catch::Contains("taken by kept results") && Catch::Contains("keep_count") &&
                            !Catch::Contains("consume"));
}

TEST_CASE_METHOD(OnSmallDisk, "a refusal names topics") {
  create_topic();
  for (int i = 0; i < 1000; ++i, run_for(10ms)) ask(request({{std::string(kLarge, 'e')}}));
  CHECK_THAT(refusal(), Catch::Contains("taken by topics (1") && !Catch::Contains("consume"));
}

TEST_CASE_METHOD(OnSmallDisk, "a backup's hold is named, and gives way before the disk is full") {
  ManagerParts& m1 = parts("m1");
  REQUIRE(m1.context.backup_hold.begin(1, 1h, m1.context.loop.now()).ok());
  for (int i = 0; i < 300; ++i) send("jobs", kLarge);
  purge("jobs");
  run_for(1min);
  CHECK_THAT(m1.disk.use().describe(), Catch::Contains("taken by garbage that a backup holds (8"));
  leave_free(kFloor / 2);
  CHECK(refusal().empty());
}

TEST_CASE_METHOD(OnSmallDisk, "a disk without room to copy frees first what needs no copy") {
  for (int i = 0; i < 400; ++i) send(i > 20 && i % 2 == 0 ? "stays" : "goes", kLarge);
  run_for(20s);
  leave_free(100'000);
  purge("goes");
  run_for(1min);
  CHECK(disk("m1").free_bytes("/") > 4 * kMiB);
  CHECK(disk("m1").write_faults_met() == 0);
}

TEST_CASE_METHOD(OnSmallDisk,
                 "a collection that would fill the disk waits, and the refusal says so") {
  for (int i = 0; i < 400; ++i) send(i % 2 == 0 ? "stays" : "goes", kLarge);
  parts("m1").disk.look();
  leave_free(kFloor);  // This removes the spares.
  run_for(20s);
  leave_free(100'000);
  purge("goes");
  run_for(1min);
  CHECK_THAT(refusal(), Catch::Contains("garbage whose collection needs more free space (5"));
  leave_free(kMiB);
  run_for(1min);
  CHECK(refusal().empty());
}

TEST_CASE_METHOD(OnSmallDisk,
                 "an entity topic is not swept while its survivors would fill the disk") {
  create_topic(/*compact=*/true);
  for (int i = 0; i < 200; ++i) publish({{std::string(kLarge, 'e'), "", std::to_string(i)}});
  run_for(1min);
  std::vector<Event> small;
  for (int i = 0; i < 200; ++i) {
    if (i % 5 < 3) small.push_back({"v", "", std::to_string(i)});
  }
  publish(small);
  const std::uint64_t before = metrics().stretches_collected;
  // The manager removes its spare files meanwhile, and the other program takes their room too.
  for (int i = 0; i < 6000; ++i, run_for(10ms))
    disk("m1").set_capacity(disk("m1").disk().used_bytes() + 50'000);
  CHECK(disk("m1").write_faults_met() == 0);
  CHECK(metrics().stretches_collected < before + 5);

  leave_free(kMiB);
  run_for(1min);
  CHECK(metrics().stretches_collected >= before + 20);
  CHECK(disk("m1").write_faults_met() == 0);
}

}  // namespace
}  // namespace baton::manager::disk_bound_test

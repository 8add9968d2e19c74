// A center keeps its feature level until it is finalized.
#include "common/compat/feature_level.h"

#include "center/core/ledger.h"
#include "center/service/finalizer.h"
#include "center/storage/command_codec.h"
#include "center/storage/entry_codec.h"
#include "center/storage/entry_level.h"
#include "common/storage/identity.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace baton::center::testing::feature_level_test {
namespace {

v1::ChannelQuery finalize_query() {
  v1::ChannelQuery query;
  query.mutable_query()->mutable_center_finalize();
  return query;
}

struct LevelWorld : CenterWorld {
  explicit LevelWorld(FeatureLevel first, std::uint64_t seed = 1) : CenterWorld(seed) {
    options.first_level = first;
    REQUIRE(start_center().ok());
    manager = &join_manager("m1");
    options.first_level = kFeatureLevelNewest;
  }

  FeatureLevel level() {
    REQUIRE(scheduler.run_until([this] { return center->state().serving; }, 30s));
    return center->state().ledger.rules();
  }
  // Older programs refuse the directory by it.
  FeatureLevel directory_level() {
    return decode_identity(env.disk().find(options.data + "/identity")->data).value().level;
  }
  bool has_segment_files() {
    for (const auto& [path, file] : env.disk().files()) {
      if (path.starts_with(options.data + "/segments/")) return true;
    }
    return false;
  }

  TestManager* manager = nullptr;
};

TEST_CASE("a new cluster has the newest level and log segments", "[level]") {
  LevelWorld world(kFeatureLevelNewest);
  CHECK(world.level() == kFeatureLevelNewest);
  CHECK(world.directory_level() == kFeatureLevelNewest);
  CHECK(world.has_segment_files());
  CHECK_FALSE(world.logger.contains("upgrade"));
}

TEST_CASE("a restart keeps the level, unless it is told to finalize", "[level]") {
  const FeatureLevel first =
      GENERATE(FeatureLevel::k1, FeatureLevel::k5, FeatureLevel::k6, FeatureLevel::k7);
  LevelWorld world(first);
  world.restart_center();
  CHECK(world.level() == first);
  CHECK(world.directory_level() == first);
  CHECK(world.has_segment_files() == (first >= FeatureLevel::k5));

  world.options.finalize = true;
  world.restart_center();
  CHECK(world.level() == kFeatureLevelNewest);
  CHECK(world.directory_level() == kFeatureLevelNewest);
}

TEST_CASE("finalize names a connected older manager, which may still join later", "[level]") {
  const FeatureLevel first =
      GENERATE(FeatureLevel::k1, FeatureLevel::k5, FeatureLevel::k6, FeatureLevel::k7);
  LevelWorld world(first);
  TestManager& old = world.join_manager("old");
  old.level = GENERATE(FeatureLevel::k1, FeatureLevel::k5, FeatureLevel::k6, FeatureLevel::k7);
  world.reconnect(old);
  old.register_again();
  const v1::ChannelAnswer refused = world.manager->ask(finalize_query());
  CHECK(refused.code() == v1::CONFLICT);
  CHECK_THAT(refused.message(), Catch::EndsWith("first: old"));
  CHECK(world.level() == first);

  world.restart_center();
  CHECK(world.level() == first);
  world.reconnect(*world.manager);
  world.manager->register_again();
  CHECK(world.manager->ask(finalize_query()).code() == v1::RETRY_LATER);

  old.disconnect();
  world.run(5s);
  CHECK(world.manager->ask(finalize_query()).code() == v1::OK);
  world.reconnect(old);
  CHECK(old.register_again().result() == v1::REGISTERED);
  CHECK(world.manager->ask(finalize_query()).code() == v1::OK);
}

TEST_CASE("finalize names a center that is older, or down", "[level]") {
  const auto with_follower = [](std::uint32_t level, v1::CenterState state) {
    v1::CenterPage page;
    page.add_center()->set_feature_level_max(level_number(kFeatureLevelNewest));
    v1::CenterMember& follower = *page.add_center();
    follower.set_name("c2");
    follower.set_feature_level_max(level);
    follower.set_state(state);
    return check_center_versions(page);
  };
  const std::uint32_t older = GENERATE(6U, 7U);
  CHECK(with_follower(older, v1::CENTER_UP).to_string() ==
        "conflict: upgrade these older centers first: c2");
  CHECK(with_follower(0, v1::CENTER_BEHIND).code() == ErrorCode::kRetryLater);
  CHECK_THAT(with_follower(0, v1::CENTER_DOWN).to_string(),
             Catch::StartsWith("conflict: center c2 is down"));
  CHECK(with_follower(level_number(kFeatureLevelNewest), v1::CENTER_UP).ok());
}

TEST_CASE("a power cut at any step of finalize leaves one level and all tasks", "[level]") {
  const FeatureLevel first =
      GENERATE(FeatureLevel::k1, FeatureLevel::k5, FeatureLevel::k6, FeatureLevel::k7);
  bool was_cut = true;
  for (std::uint64_t step = 1; was_cut; ++step) {
    CAPTURE(step);
    LevelWorld world(first, step);
    TestManager& manager = *world.manager;
    manager.send({created(manager, Offset(1), 3, "q")});
    world.env.crash_at(world.env.operations() + step);
    const auto answer = manager.try_ask(finalize_query());
    const bool confirmed = answer && answer->code() == v1::OK;
    const auto more =
        confirmed ? manager.try_send({created(manager, Offset(4), 1, "q")}) : std::nullopt;
    was_cut = world.env.stopped();
    world.kill_center(sim::Death::kMachine);
    const bool was_shut = world.directory_level() == kFeatureLevelNewest;
    CHECK((was_shut || first >= FeatureLevel::k5 || !world.has_segment_files()));

    REQUIRE(world.start_center().to_string() == "ok");
    const bool is_final = world.level() == kFeatureLevelNewest;
    CHECK((is_final || !(confirmed || was_shut)));
    CHECK((is_final || world.level() == first));
    CHECK(world.directory_level() == world.level());
    CHECK(world.center->state().ledger.totals().waiting >=
          (more && more->code() == v1::OK ? 4U : 3U));
  }
}

TEST_CASE("a command above the level is refused until finalize", "[level]") {
  LevelWorld world(FeatureLevel::k1);
  v1::Command bearer = attach(kSession, 1);
  bearer.mutable_attach()->set_bearer(true);
  CHECK_THAT(world.manager->send({bearer}).outcome(0).attach().message(),
             Catch::Contains("baton center finalize"));
  world.manager->ask(finalize_query());
  CHECK(world.manager->send({bearer}).outcome(0).attach().code() == v1::OK);
}

TEST_CASE("at level 1 a list by type is refused, whatever other filters it has", "[level]") {
  LevelWorld world(FeatureLevel::k1);
  v1::ChannelQuery query;
  v1::TaskList& list = *query.mutable_query()->mutable_task_list();
  list.set_newest_first(true);
  list.set_priority(5);
  CHECK(world.manager->ask(query).code() == v1::OK);
  list.set_type("mail");
  CHECK(world.manager->ask(query).code() == v1::UNSUPPORTED_VERSION);
}

TEST_CASE("at level 1 a backoff ends on time and with few ticks", "[level]") {
  LevelWorld world(FeatureLevel::k1);
  TestManager& manager = *world.manager;
  manager.send(
      {created(manager, Offset(1), 1, "q"), attach(kSession, 1), demand(kSession, 1, 1, "q", 2)});
  world.run(100ms);
  v1::Command nack = ack(kSession, 1, manager.grants.at(0));
  nack.mutable_operations()->mutable_operation(0)->set_kind(v1::NACK);
  nack.mutable_operations()->mutable_operation(0)->set_delay_ms(20'000);
  manager.send({nack});
  world.run(19s);
  CHECK(manager.grants.size() == 1);
  world.run(2s);
  CHECK(manager.grants.size() == 2);
  CHECK(world.center->metrics().ticks < 100);
}

TEST_CASE("an entry of level 1 has only what 0.1.0 knows", "[level]") {
  const auto entry_of = [](bool newer) {
    v1::LedgerEntry entry;
    v1::LedgerBatch& batch = *entry.add_batch();
    TermStart start{Term(2), ClusterId(Uuid{1, 2})};
    v1::Command report = created(ShardId(1), Epoch(1), Offset(1), 1, "q");
    v1::TaskOptions& options = *report.mutable_created()->mutable_run(0)->mutable_options();
    QueueChange pause;
    if (newer) {
      entry.set_clock_ms(7);
      start = {start.term, start.cluster, Uuid{3, 4}, 7ms, WallTime{1000}};
      options.set_type("mail");
      options.set_delay_ms(20);
      pause.paused_for = 30ms;
    } else {
      options.set_not_before_wall_ms(1020);
      pause.paused_until = WallTime{1030};
    }
    encode_command(start, batch.add_command());
    encode_command(Tick{5ms, WallTime{1000}, newer ? 9ms : 0ms}, batch.add_command());
    encode_command(SetQueue{"q", pause}, batch.add_command());
    *batch.add_command() = report;
    return entry;
  };
  v1::LedgerEntry entry = entry_of(true);
  CHECK(encode_at_level(entry, FeatureLevel::k1, WallTime{1000}) ==
        encode_entry(entry_of(false), Rules::k1));
}

TEST_CASE("the fields of level 6 are neither written nor read below it", "[level]") {
  const FeatureLevel level = GENERATE(FeatureLevel::k1, FeatureLevel::k5, FeatureLevel::k6);
  const Life life(Uuid{1, 2});
  v1::LedgerEntry entry;
  v1::LedgerBatch& batch = *entry.add_batch();
  encode_command(Register{ShardId(1), StoreId(Uuid{3, 4}), Epoch(4), life, Offset(9), Offset(9), 0,
                          "", Epoch(3)},
                 batch.add_command());
  encode_command(Seal{ShardId(1), Epoch(4), life, Offset(9), Offset(3)}, batch.add_command());
  const std::uint64_t kept = level == FeatureLevel::k6 ? 3 : 0;

  // An older center logs them as unknown fields.
  const Entry read = decode_entry(Lsn(1), encode_entry(entry, level)).value();
  CHECK(std::get<Register>(read.batches[0].commands[0]).written_epoch == Epoch(kept));
  CHECK(std::get<Seal>(read.batches[0].commands[1]).others_from == Offset(kept));

  encode_at_level(entry, level, WallTime{1000});
  CHECK(batch.command(0).register_().written_epoch() == kept);
  CHECK(batch.command(1).seal().others_from() == kept);
}

}  // namespace
}  // namespace baton::center::testing::feature_level_test

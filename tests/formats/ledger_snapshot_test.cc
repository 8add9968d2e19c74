// Tests that snapshots match their golden bytes. The recordings in replay/ cover version 2.
#include <cstdlib>
#include <fstream>
#include <sstream>

#include "center/core/ledger.h"
#include "common/base/bytes.h"
#include "common/base/hashes/crc32c.h"
#include "tests/formats/hex_lines.h"
#include "tests/support/catch.h"
#include "tests/unit/center/agent_world.h"
#include "tests/unit/center/copies_world.h"
#include "tests/unit/center/flow_world.h"
#include "tests/unit/center/ledger_driver.h"

using namespace baton;
using namespace baton::center;

namespace {

// Pages are separated by an empty line.
std::vector<std::string> golden_pages(const std::string& file) {
  std::ifstream in(std::string(BATON_FORMATS_DIR) + "/" + file);
  std::stringstream all;
  all << in.rdbuf();
  const std::string text = all.str();
  std::vector<std::string> pages;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find("\n\n", at), text.size());
    pages.push_back(from_hex_lines(std::string_view(text).substr(at, end - at)));
    at = end + 2;
  }
  return pages;
}

std::vector<std::string> pages_of(const Ledger& ledger) {
  std::vector<std::string> pages;
  const auto snapshot = ledger.snapshot();
  while (auto page = snapshot->next_page()) pages.push_back(*std::move(page));
  return pages;
}

void set_version(std::string& page, std::uint8_t version) {
  page[4] = static_cast<char>(version);
  page.resize(page.size() - 4);
  const std::uint32_t crc = crc32c(page);
  ByteWriter(page).u32(crc);
}

Ledger restored(const std::vector<std::string>& pages) {
  Result<Ledger> ledger = Ledger::restore(pages);
  INFO(ledger.status().to_string());
  REQUIRE(ledger.ok());
  return std::move(ledger).value();
}

// Restores the golden bytes, after checking that today's writer still writes them.
Ledger golden_ledger(const std::string& file, const Ledger& made) {
  const std::vector<std::string> written = pages_of(made);
  if (std::getenv("BATON_REWRITE") != nullptr) {
    std::ofstream out(std::string(BATON_FORMATS_DIR) + "/" + file);
    for (const std::string& page : written)
      out << (page == written[0] ? "" : "\n") << to_hex_lines(page);
  }
  const std::vector<std::string> golden = golden_pages(file);
  CHECK(written == golden);
  Ledger ledger = restored(golden);
  CHECK(pages_of(ledger) == golden);
  return ledger;
}

}  // namespace

TEST_CASE("snapshots of the versions 1 and 3 to 5 are refused by name") {
  const auto version = GENERATE(as<std::uint8_t>(), 1, 3, 4, 5);
  std::vector<std::string> pages = golden_pages("ledger_snapshot_v6.hex");
  for (std::string& page : pages) set_version(page, version);
  CHECK(Ledger::restore(pages).status().to_string() ==
        "unsupported_version: the ledger's snapshot has format version " + std::to_string(version) +
            ", which no release of Baton wrote");
}

TEST_CASE("a snapshot with a page of another level is damaged") {
  std::vector<std::string> pages = golden_pages("ledger_snapshot_v6.hex");
  set_version(pages.back(), 2);
  CHECK_THAT(Ledger::restore(pages).status().to_string(),
             Catch::StartsWith("data_loss") && Catch::Contains("its version"));
}

TEST_CASE("titles and bearers have the bytes of the versions 6 to 9") {
  const auto [rules, file] =
      GENERATE(table<Rules, std::string>({{Rules::k5, "ledger_snapshot_v6_titles.hex"},
                                          {Rules::k6, "ledger_snapshot_v7.hex"},
                                          {Rules::k7, "ledger_snapshot_v8.hex"},
                                          {Rules::k8, "ledger_snapshot_v9.hex"}}));
  test::LedgerDriver world(rules);
  const test::TestManager m = world.manager(1);
  const TaskId task = world.add(m, {.type = "mail", .name = "welcome", .max_total_attempts = 4});
  const TaskId copy = world.add(m, {.type = "mail", .retry_of = task});
  world.act(TaskAction::kCancel, copy);
  world.act(TaskAction::kKill, world.add(m));
  world.send(m.incarnation, AttachSession{test::session_of(1), ConnEpoch(1), {}, "worker", true});
  world.demand(m, 1, 1);
  world.operate(m, 1,
                test::LedgerDriver::operation(1, OperationKind::kRenew, world.grants().at(0)));
  const Ledger ledger = golden_ledger(file, world.ledger());
  CHECK(ledger.find(task).value().name == "welcome");
  CHECK(ledger.find(task).value().started);
  CHECK(ledger.find(copy).value().type == "mail");
  CHECK(ledger.find(copy).value().retry_of == task);
  CHECK(ledger.list_consumers("", 1).value().consumers.at(0).bearer);
  CHECK(ledger.outcome_totals() == OutcomeTotals{.created = 3, .dead = 1, .cancelled = 1});
}

TEST_CASE("a snapshot keeps which of two neighbours with one name is a tombstone") {
  test::LedgerDriver world;
  const test::TestManager m = world.manager(1);
  const TaskId by_name = world.add(m, {.name = "t@1 deleted"});
  const TaskId flagged = world.add(m, {.name = "t@1 deleted", .tombstone = TombstoneFlag::kNo});
  const TaskId renamed = world.add(m, {.name = "copy", .tombstone = TombstoneFlag::kYes});
  const Ledger ledger = restored(pages_of(world.ledger()));
  CHECK(ledger.find(by_name).value().is_tombstone());
  CHECK_FALSE(ledger.find(flagged).value().is_tombstone());
  CHECK(ledger.find(renamed).value().is_tombstone());
}

TEST_CASE("workflows, replacements and rates have the bytes of version 8") {
  test::FlowWorld world(Rules::k7);
  REQUIRE(
      world.set({.max_rate_per_fair_key = 3, .max_rate_per_fair_key_period = Millis(60'000)}).ok());
  const Grant parent = world.run({.fair_key = "a"});
  const TaskId child = world.await_child(parent);
  world.suspend(parent, {.delay = Millis(9000), .signal = "go"});
  world.signal(parent.task, "other", "1");
  world.ack(world.claim(child));
  world.save(world.run(), {.save_number = 4});
  const TaskId replaced = world.add(world.m, {.order_key = "k", .latest = true});
  const TaskId last = world.add(world.m, {.order_key = "k", .latest = true});

  world.ledger() = golden_ledger("ledger_snapshot_v8_workflows.hex", world.ledger());
  CHECK(world.view(parent.task).waits_for_signal == "go");
  CHECK(world.view(parent.task).signals == std::vector<Signal>{{"other", "1"}});
  CHECK(world.is_kept(child));
  CHECK(world.view(replaced).replaced_by == last);
  world.demand(world.m, 1, 9);
  CHECK_THAT(world.why(world.add(world.m, {.fair_key = "a"})),
             Catch::EndsWith("3 claims a minute"));
}

TEST_CASE("drains, zones and the time until a repair have the bytes of version 8") {
  test::CopiesWorld world(Rules::k7);
  REQUIRE(world.tell({}, SetManager{world.a.name, true, "east"}).ok());
  REQUIRE(world.tell({}, SetReplicas{0, Millis(5000)}).ok());

  const Ledger ledger = golden_ledger("ledger_snapshot_v8_moves.hex", world.ledger());
  CHECK(ledger.repair_after() == Millis(5000));
  CHECK(ledger.managers().at(0).draining);
  CHECK(ledger.managers().at(0).zone == "east");
}

TEST_CASE("the copies of shards have the bytes of version 7") {
  test::CopiesWorld world(Rules::k6);
  world.manager(5);
  world.grow();
  REQUIRE(world.place(world.d, world.c.store).ok());
  REQUIRE(world.leads(world.b, world.roster("VVVS", 3, 4)) == ErrorCode::kOk);
  REQUIRE(world.tell({}, RecoverShard{world.a.shard, world.b.store, Offset(3)}).ok());

  const Ledger ledger = golden_ledger("ledger_snapshot_v7_copies.hex", world.ledger());
  const PlacedShard shard = ledger.placed_shards().at(0);
  CHECK(ledger.replicas() == 3);
  CHECK(ledger.placed_shards().back().group.awaits_copies);
  CHECK(shard.server == world.b.store);
  CHECK(shard.group.count(&Copy::member) == 4);
  CHECK(shard.group.count(&Copy::voter) == 3);
  CHECK(shard.group.recovery_end == Offset(3));
}

TEST_CASE("topics and positions have the bytes of version 7") {
  test::LedgerDriver world(Rules::k6);
  const test::TestManager m = world.manager(1);
  REQUIRE(world.tell({}, WriteCatalog{{{"t", 0, "v"}, {"s", 0, "w", 3}}, m.store}).ok());
  const CatalogVersion version = world.ledger().catalog_version();
  REQUIRE(world.tell(m.incarnation, MovePosition{{"s", version, 3, 8}, 5}).ok());

  const Ledger ledger = golden_ledger("ledger_snapshot_v7_topics.hex", world.ledger());
  CHECK(ledger.list_catalog("t", 1).items.at(0).shard == ledger.placed_shards().back().view.shard);
  CHECK(ledger.placed_shards().back().group.in(m.store) != nullptr);
  CHECK(ledger.position_of("s", "").position == 8);
  CHECK(ledger.position_of("s", "").lost == 5);
}

TEST_CASE("the ends of a schedule's runs have the bytes of version 9, and none before") {
  const Rules rules = GENERATE(Rules::k7, Rules::k8);
  test::LedgerDriver world(rules);
  const test::TestManager m = world.manager(1);
  REQUIRE(world.tell({}, WriteCatalog{{{"schedule/s", 0, "v", 3}, {"t", 0, "w"}}}).ok());
  const TaskId dead = world.add(m, {.name = "s@2027-01-04T01:30:00Z"});
  const TaskId cancelled = world.add(m, {.name = "s@2027-01-05T01:30:00Z"});
  world.act(TaskAction::kKill, dead);
  world.act(TaskAction::kCancel, cancelled);

  const Ledger ledger = rules == Rules::k8
                            ? golden_ledger("ledger_snapshot_v9_schedules.hex", world.ledger())
                            : restored(pages_of(world.ledger()));
  const PositionView place = ledger.position_of("schedule/s", "");
  CHECK(place.position == 3);
  REQUIRE(place.run_ends.size() == (rules == Rules::k8 ? 2U : 0U));
  for (const RunEnd& end : place.run_ends) CHECK(end.task == (end.is_death() ? dead : cancelled));
}

TEST_CASE("finished_max, the reach of results and spared tasks have the bytes of version 9") {
  test::FlowWorld world;
  REQUIRE(world.set({.on_dead = OnDead::kHoldKey, .discard_dead_after = Millis(1000)}).ok());
  REQUIRE(world.tell({}, SetReplicas{0, {}, 1}).ok());
  for (int i = 0; i < 2; ++i) world.ack(world.run(), 8);
  const TaskId holder = world.add(world.m, {.order_key = "a"});
  world.act(TaskAction::kKill, holder);
  world.pass(Millis(2000));
  REQUIRE(world.set({.on_dead = OnDead::kReleaseKey}).ok());

  Ledger ledger = golden_ledger("ledger_snapshot_v9_retention.hex", world.ledger());
  CHECK(ledger.finished_max() == 1);
  CHECK(ledger.has_death_notice(holder));
  CHECK(ledger.find_queue("q").value().queue.results_reach == Millis(2000));
  const Effects effects =
      ledger.apply({ledger.index().next(), {{{}, {Continue{}}}}, Rules::k8, {}});
  CHECK(effects.transitions.at(0).first == holder);
}

TEST_CASE("fingerprints and kept payloads have the bytes of version 9") {
  test::FlowWorld world;
  const Grant done = world.run();
  world.ack(done, 8);
  const Grant dead = world.run();
  world.try_to(OperationKind::kNack, dead,
               {.reason = "no row 7", .dead = true, .fingerprint = "KeyError"}, 0);

  const Ledger ledger = golden_ledger("ledger_snapshot_v9_failures.hex", world.ledger());
  CHECK(ledger.find_queue("q").value().settings.keep_payload_bytes == 4096);
  CHECK(ledger.find(done.task).value().payload_kept);
  CHECK(ledger.find(dead.task).value().reason == "no row 7");
  CHECK(ledger.find(dead.task).value().fingerprint == "KeyError");
}

TEST_CASE("pieces, inboxes and waits for news have the bytes of version 9") {
  test::FlowWorld world;
  const Grant first = world.run();
  const TaskId task = first.task;
  world.save(first, {.workflow = WorkflowOptions{.keep = 0}}, 10);
  world.save(first, {.workflow = WorkflowOptions{.keep = 1}}, 20);
  world.wait_for_news(first, 0, {.delay = Millis(9000)});
  world.act(TaskAction::kRunNow, task);
  world.signal(task, "paid");
  world.message(task, {"item", "7", "a", true});
  world.act(TaskAction::kRequestCancel, task);
  const Grant second = world.claim(task);
  world.await_child(second, {}, "children");
  world.wait_for_news(second, 3, {.children = true, .signal = "refund"});
  world.act(TaskAction::kKill, task);
  world.act(TaskAction::kForceRedrive, task);

  world.ledger() = golden_ledger("ledger_snapshot_v9_workflows.hex", world.ledger());
  const WorkflowInfo info = world.workflow(task);
  CHECK(info.piece_bytes == std::vector<std::uint32_t>{10, 20});
  CHECK(info.signals.at(0).clock_ms == 19'000);
  CHECK(info.messages.at(0).starts);
  CHECK((info.cancel_requested && info.forced && info.redrives == 1));
  CHECK(world.view(task).waits_at == "refund");
  CHECK(world.view(task).waits_for_children);
  CHECK(world.message(task, {"item", "7", "a", true}) == ErrorCode::kOk);
  CHECK(world.state(task) == TaskState::kBlocked);
}

TEST_CASE("agents, migrations and logs have the bytes of version 6") {
  test::AgentWorld world(Rules::k5);
  world.join(1);
  const Grant claim = world.run();
  Operation output = test::LedgerDriver::operation(9, OperationKind::kOutput, claim);
  output.result = {world.m.shard, Lsn(7), 40};
  output.log_length = 30;
  world.operate(world.m, 1, output);
  const TaskId labelled = world.add(world.m, {.labels = {"gpu"}});
  world.join(2);
  REQUIRE(world.order(1, AgentAction::kDrain).ok());
  world.beat(1, {90, 40, 1, 3, true, false});

  const Ledger ledger = golden_ledger("ledger_snapshot_v6_agents.hex", world.ledger());
  CHECK(ledger.find(claim.task).value().migrating_to == "w2");
  CHECK(ledger.find(claim.task).value().log_bytes == 30);
  CHECK(ledger.find(labelled).value().labels == std::vector<std::string>{"gpu"});
  CHECK(ledger.list_agents("w1", "", 1).consumers.at(0).agent->load.cpu_percent == 90);
  CHECK(ledger.count_agents(AgentState::kDraining) == 1);
}

TEST_CASE("a snapshot has the bytes of version 6") {
  test::LedgerDriver world(Rules::k5);
  const test::TestManager a = world.manager(1);
  const test::TestManager b = world.manager(2);
  world.create(a, 5);
  world.create(b, 1030);
  SessionOperations acks;
  for (const std::uint64_t session : {1U, 2U}) {
    world.attach(b, session);
    world.demand(b, session, 513);
    acks = {test::session_of(session), {}, {}};
    for (const Grant& grant : world.grants())
      acks.operations.push_back(
          test::LedgerDriver::operation(grant.number.value(), OperationKind::kAck, grant));
    world.send(b.incarnation, acks);
    world.send(b.incarnation, SessionOperations{acks.session, OpSeq(513), {}});
  }

  world.ledger() = golden_ledger("ledger_snapshot_v6.hex", world.ledger());
  world.demand(b, 2, 514);
  CHECK(world.grants().at(0).task == TaskId(a.shard, Offset(3)));  // the lane still repays
  acks.session = test::session_of(3);  // unknown, so only the completion ring can answer
  const auto repeated = world.ask<OperationsOutcome>(b.incarnation, acks).outcomes;
  CHECK(std::ranges::count_if(repeated, [](const OperationOutcome& one) {
          return one.code == ErrorCode::kOk && !one.finished_unknown;
        }) == 513);
}

TEST_CASE("a snapshot has version 9 from the first entry of level 8 on") {
  const auto [first, version] =
      GENERATE(table<Rules, int>({{Rules::k5, 6}, {Rules::k6, 7}, {Rules::k7, 8}}));
  test::LedgerDriver world(first);
  const TaskId task = world.add(world.manager(1), {.name = "welcome"});
  CHECK(pages_of(world.ledger()).at(0).at(4) == version);
  world.upgrade();
  world.tick(Millis(1));

  const Ledger ledger = restored(pages_of(world.ledger()));
  CHECK(pages_of(ledger).at(0).at(4) == 9);
  CHECK(ledger.rules() == Rules::k8);
  CHECK(ledger.find(task).value().name == "welcome");
}

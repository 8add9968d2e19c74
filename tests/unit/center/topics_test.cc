// What the ledger does for topics: marks, and shards that belong to items of the catalog.
#include "common/base/generations.h"
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace baton::center::test::topics_test {
namespace {

struct MarkWorld : LedgerDriver {
  MarkWorld() { seek(1); }

  void seek(std::uint64_t position, const std::optional<Purge>& purge = {}) {
    REQUIRE(tell({}, WriteCatalog{{{"s", at().version, "", position}}, {}, purge}).ok());
  }
  PositionView at() { return ledger().position_of("s", "q"); }
  Mark mark(std::uint64_t from, std::uint64_t to) { return {"s", at().version, from, to}; }
  // Returns no task if it is void.
  TaskId marked(const TestManager& manager, const Mark& mark, bool is_void = false) {
    CreatedRun run;
    run.count = 1;
    run.queue = "q";
    run.waits = run.only_waits = true;
    run.is_void = is_void;
    run.content_hash = {7};
    run.mark = mark;
    const CreatedOutcome outcome = create(manager, {run});
    REQUIRE(outcome.status.ok());
    return outcome.winners.empty() ? TaskId() : outcome.winners.front().task;
  }

  TestManager a = manager(1);
  TestManager b = manager(2);
};

TEST_CASE("of two managers that take the same step, the first creates the task") {
  MarkWorld w;
  CHECK(w.marked(w.a, w.mark(1, 4)));
  CHECK_FALSE(w.marked(w.b, w.mark(1, 4)));
  CHECK_FALSE(w.marked(w.b, w.mark(5, 6)));
  CHECK(w.marked(w.b, w.mark(4, 5)));
  w.restart();
  CHECK(w.at().position == 5);
  CHECK(w.at().unfinished == 2);
}

TEST_CASE("a marked task from before its manager's crash moves nothing") {
  MarkWorld w;
  CHECK_FALSE(w.marked(w.a, w.mark(1, 2), /*is_void=*/true));
  CHECK(w.at().position == 1);
}

TEST_CASE("only a manager moves a position, and a write of it forgets what was lost") {
  MarkWorld w;
  CHECK(w.tell({}, MovePosition{w.mark(1, 9), 8}).code() == ErrorCode::kDenied);
  CHECK(w.tell(w.a.incarnation, MovePosition{w.mark(1, 9), 8}).ok());
  CHECK(w.tell(w.b.incarnation, MovePosition{w.mark(1, 9), 8}).code() == ErrorCode::kConflict);
  w.seek(0);
  CHECK(std::pair(w.at().position, w.at().lost) == std::pair<std::uint64_t, std::uint64_t>(9, 8));
  w.seek(3);
  CHECK(std::pair(w.at().position, w.at().lost) == std::pair<std::uint64_t, std::uint64_t>(3, 0));
}

TEST_CASE("a seek with a purge cancels what waits, and voids the steps of the old version") {
  MarkWorld w;
  const TaskId waiting = w.marked(w.a, w.mark(1, 2));
  const Mark late = w.mark(2, 3);
  w.seek(2, Purge{"q"});
  CHECK(w.effects().transitions.at(0).first == waiting);
  CHECK(w.effects().transitions.at(0).cause == Cause::kPurged);
  CHECK_FALSE(w.marked(w.a, late));
  CHECK(w.marked(w.a, w.mark(2, 3)));
}

struct TopicWorld : LedgerDriver {
  explicit TopicWorld(std::uint32_t replicas = 1, Rules rules = kRulesNewest)
      : LedgerDriver(rules) {
    REQUIRE(tell({}, SetReplicas{replicas}).ok());
    REQUIRE(found("t").ok());
    if (replicas == 1) return;
    REQUIRE(tell({}, PlaceCopy{kFirst, b.store}).ok());
    REQUIRE(tell({}, PlaceCopy{kFirst, c.store}).ok());
  }

  Status found(const std::string& name) { return tell({}, WriteCatalog{{{name, 0, ""}}, a.store}); }
  PlacedShard topic() { return ledger().placed_shards().back(); }
  // The first `voters` copies vote, and the others are standbys.
  ErrorCode leads(const TestManager& manager, std::uint64_t term, std::uint64_t began,
                  std::uint64_t end, std::size_t voters = 3, bool went_back = false) {
    Lead lead{kFirst, Epoch(term), Offset(end), 1, {}, false, false, Offset(began), went_back};
    for (const Copy& copy : topic().group.copies)
      lead.seats.push_back({copy.id, copy.store, lead.seats.size() < voters});
    return ask<CreatedOutcome>(manager.incarnation, lead).status.code();
  }

  static constexpr ShardId kFirst{kShardIdMax};
  TestManager a = manager(1);
  TestManager b = manager(2);
  TestManager c = manager(3);
};

TEST_CASE("the shards of topics count down, end at 256, and leave the ids of task shards alone") {
  TopicWorld w;
  CHECK(w.effects().catalog.at(0).shard == TopicWorld::kFirst);
  for (std::size_t n = 1; n < kTopicsMax; ++n) REQUIRE(w.found("t" + std::to_string(n)).ok());
  const CatalogVersion last = w.ledger().catalog_version();
  CHECK(w.found("more").code() == ErrorCode::kTooLarge);
  CHECK(w.ledger().catalog_value("more") == nullptr);
  CHECK(w.manager(4).shard == ShardId(4));

  REQUIRE(w.tell({}, WriteCatalog{{{"t255", last}}}).ok());
  CHECK(w.effects().shards_changed);
  w.restart();
  REQUIRE(w.found("more").ok());
  CHECK(w.effects().catalog.at(0).shard == ShardId(kShardIdMax - kTopicsMax));
}

TEST_CASE("a restored ledger skips ids that the lost one may have given to topics") {
  TopicWorld w;
  TermStart restored{Term(2), {}};
  restored.generation = Generation(2);
  REQUIRE(w.tell({}, restored).ok());
  REQUIRE(w.found("u").ok());
  CHECK(w.effects().catalog.at(0).shard == ShardId(kShardIdMax - 1 - kTopicShardIdsSkipped));
}

TEST_CASE("any voter may lead a topic, and a moving end is no news to the managers") {
  TopicWorld w(3);
  CHECK(w.topic().group.awaits_copies);
  REQUIRE(w.leads(w.a, 2, 1, 1) == ErrorCode::kOk);
  CHECK_FALSE(w.topic().group.awaits_copies);
  REQUIRE(w.leads(w.a, 2, 1, 50) == ErrorCode::kOk);
  CHECK_FALSE(w.effects().shards_changed);
  CHECK(w.leads(w.b, 3, 60, 70) == ErrorCode::kOk);
  CHECK(w.leads(w.a, 2, 1, 55) == ErrorCode::kConflict);
  CHECK(w.topic().server == w.b.store);
  CHECK_FALSE(w.topic().view.sealed);
}

TEST_CASE("a topic that went back is sealed") {
  const std::uint32_t replicas = GENERATE(1U, 3U);
  TopicWorld w(replicas);
  REQUIRE(w.leads(w.a, 4, 1, 50) == ErrorCode::kOk);
  w.stop(w.a);
  w.start(w.a, 2);
  SECTION("a later term began before the known end, although it has grown beyond it") {
    CHECK(w.leads(w.a, 5, 40, 60) == ErrorCode::kOk);
  }
  SECTION("the same term has come again in another life") {
    CHECK(w.leads(w.a, 4, 1, 40) == ErrorCode::kOk);
  }
  SECTION("an earlier term goes on") {
    CHECK(w.leads(w.a, 3, 50, 50, 3, /*went_back=*/replicas == 3) == ErrorCode::kOk);
  }
  CHECK(w.effects().shards_changed);
  w.restart();
  CHECK(w.topic().view.sealed);
}

TEST_CASE("an only voter that went back is refused while a standby may have more") {
  TopicWorld w(3);
  REQUIRE(w.leads(w.a, 2, 1, 50, /*voters=*/1) == ErrorCode::kOk);
  CHECK(w.leads(w.a, 3, 40, 40, /*voters=*/1) == ErrorCode::kDataLoss);
}

TEST_CASE("each state of a topic has its verdict on each kind of log") {
  const auto [state, expected] = GENERATE(table<std::string, std::string>({
      {"several voters", "accepted sealed conflict sealed "},
      {"sole voter", "accepted sealed sealed sealed "},
      {"sole voter with learners", "accepted data_loss data_loss data_loss "},
      {"recovering", "sealed sealed sealed sealed "},
  }));
  CAPTURE(state);
  struct Log {
    std::uint64_t term;
    std::uint64_t end;
    bool went_back = false;
  };
  std::string verdicts;
  // Whole, short, of an old term, and known to have gone back.
  for (const Log log : {Log{5, 50}, Log{5, 40}, Log{3, 50}, Log{5, 50, true}}) {
    TopicWorld w(state == "sole voter" || state == "recovering" ? 1 : 3);
    const std::size_t voters = state == "several voters" ? 3 : 1;
    REQUIRE(w.leads(w.a, 4, 1, 50, voters) == ErrorCode::kOk);
    if (state == "recovering")
      REQUIRE(w.tell({}, RecoverShard{TopicWorld::kFirst, w.a.store, Offset(50)}).ok());
    const ErrorCode code = w.leads(w.a, log.term, log.end, log.end, voters, log.went_back);
    if (code == ErrorCode::kOk && !w.topic().view.sealed) verdicts += "accepted ";
    if (w.topic().view.sealed) verdicts += "sealed ";
    if (code == ErrorCode::kConflict) verdicts += "conflict ";
    if (code == ErrorCode::kDataLoss) verdicts += "data_loss ";
  }
  CHECK(verdicts == expected);
}

TEST_CASE("a topic that still awaits its copies is lost with a voter, but not with a standby") {
  const bool is_voter = GENERATE(false, true);
  TopicWorld w(3);
  REQUIRE(w.leads(w.a, 2, 1, 1, 1) == ErrorCode::kOk);
  TestManager& gone = is_voter ? w.a : w.b;
  w.stop(gone);
  REQUIRE(w.tell({}, Remove{gone.name}).ok());
  CHECK(w.topic().view.sealed == is_voter);
  CHECK(w.topic().group.copies.empty() == is_voter);
}

TEST_CASE("from level 7 on a topic begins with two voters, and no removal discards it then") {
  const Rules rules = GENERATE(Rules::k6, Rules::k7);
  TopicWorld w(3, rules);
  REQUIRE(w.leads(w.a, 2, 1, 1, 2) == ErrorCode::kOk);
  CHECK(w.topic().group.awaits_copies == (rules == Rules::k6));
  w.stop(w.a);
  REQUIRE(w.tell({}, Remove{w.a.name}).ok());
  CHECK(w.topic().group.copies.empty() == (rules == Rules::k6));
}

TEST_CASE("a topic gets another founder only until its first lead is accepted") {
  TopicWorld w(3);
  const std::uint64_t last_copy = w.topic().group.last_copy;
  REQUIRE(w.tell({}, PlaceCopy{TopicWorld::kFirst, w.b.store, w.a.store}).ok());
  w.restart();
  REQUIRE(w.topic().group.copies.size() == 1);
  CHECK(w.topic().group.copies.front().id > last_copy);
  CHECK(w.leads(w.a, 2, 1, 1) == ErrorCode::kConflict);
  REQUIRE(w.leads(w.b, 2, 1, 1) == ErrorCode::kOk);
  CHECK_FALSE(w.topic().view.sealed);

  REQUIRE(w.tell({}, PlaceCopy{TopicWorld::kFirst, w.c.store, w.b.store}).ok());
  CHECK(w.topic().group.in(w.b.store)->voter);
  CHECK_FALSE(w.topic().group.in(w.c.store)->voter);
}

TEST_CASE("a topic outlives a removed manager, unless that had the last copy") {
  const std::uint32_t replicas = GENERATE(1U, 3U);
  TopicWorld w(replicas);
  REQUIRE(w.leads(w.a, 2, 1, 50) == ErrorCode::kOk);
  w.stop(w.a);
  REQUIRE(w.tell({}, Remove{w.a.name}).ok());
  CHECK(w.topic().view.sealed == (replicas == 1));
  CHECK(w.topic().group.count(&Copy::wanted) == replicas - 1);
}

}  // namespace
}  // namespace baton::center::test::topics_test

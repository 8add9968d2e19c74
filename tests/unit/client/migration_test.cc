// An operator's calls about agents, and waiting for a migration.
#include "client/admin/migration.h"

#include "client/events.h"
#include "common/base/features.h"
#include "tests/unit/client/fake_manager.h"

namespace baton::client {
namespace {

class MigrationWorld : public ClientWorld {
 public:
  // Answers the next query with a task that is claimed under `token`.
  void show_claim(std::uint64_t token) {
    v1::Answer answer;
    answer.mutable_task()->set_task(17);
    answer.mutable_task()->set_state(v1::CLAIMED);
    answer.mutable_task()->set_token(token);
    manager().expect(v1::QUERY).answer(v1::ANSWER, answer);
  }
  v1::Act accept_act() {
    const Received act = manager().expect(v1::ACT);
    v1::Acted acted;
    acted.add_run()->set_count(1);
    act.answer(v1::ACTED, acted);
    return act.as<v1::Act>();
  }
  auto keep() {
    return [this](const Status& status, const auto&...) { codes.push_back(status.code()); };
  }

  std::vector<ErrorCode> codes;
};

TEST_CASE_METHOD(MigrationWorld, "a retried migration names the claim that it first found") {
  manager().announce(kAgents);
  client().admin().migrate(TaskId(17), {.to = "bob", .now = true}, 5s, keep());
  show_claim(71);
  manager().expect(v1::ACT);
  manager().drop_connections();
  const v1::Act act = accept_act();
  CHECK(act.action() == v1::MIGRATE_NOW);
  CHECK(act.target() == "bob");
  CHECK(act.token() == 71);
  run_for(1s);
  CHECK(codes == std::vector{ErrorCode::kOk});
}

TEST_CASE_METHOD(MigrationWorld, "forcing a migration after a wait spares the task's next holder") {
  manager().announce(kAgents);
  const auto migration = std::make_shared<Migration>(context().loop, client().admin(), 5s, keep());
  migration->start(TaskId(17), {}, 0s);
  show_claim(71);
  CHECK(accept_act().action() == v1::MIGRATE);
  show_claim(71);
  run_until([&] { return codes.size() == 1; });
  CHECK(migration->pending());

  migration->start(TaskId(17), {.now = true}, 10s);
  CHECK(accept_act().token() == 71);
  show_claim(72);
  run_until([&] { return codes.size() == 2; }, 1s);
  CHECK_FALSE(migration->pending());
}

TEST_CASE_METHOD(MigrationWorld, "a migration is watched until it is destroyed") {
  manager().announce(kAgents);
  auto migration = std::make_shared<Migration>(context().loop, client().admin(), 5s, keep());
  migration->start(TaskId(17), {}, 10s);
  show_claim(71);
  accept_act();
  for (int i = 0; i < 3; ++i) show_claim(71);
  migration.reset();
  run_for(20s);
  CHECK_FALSE(manager().has(v1::QUERY));
  CHECK(codes.empty());
}

TEST_CASE_METHOD(MigrationWorld,
                 "a migration is watched through an outage, until the wait is over") {
  manager().announce(kAgents);
  const auto migration = std::make_shared<Migration>(context().loop, client().admin(), 5s, keep());
  migration->start(TaskId(17), {}, 30s);
  show_claim(71);
  accept_act();
  run_for(20s);
  CHECK(codes.empty());
  run_for(20s);
  REQUIRE(codes.size() == 1);
  CHECK(codes.front() != ErrorCode::kOk);
}

TEST_CASE_METHOD(MigrationWorld, "calls about agents are not sent to an old manager") {
  manager().announce(kTaskSearch);
  manager().announce(kEventFeed);
  Admin& admin = client().admin();
  admin.list_agents("", 10, "", 5s, [this](const auto& page) { keep()(page.status()); });
  admin.set_agent("bob", AgentAction::kDrain, 5s, keep());
  admin.migrate(TaskId(17), {.token = Token(71)}, 5s, keep());
  const auto reader = client().read_events({.heartbeats = true}, {.on_refused = keep()});
  run_for(1s);
  CHECK(codes == std::vector(4, ErrorCode::kUnsupportedVersion));
  for (const v1::FrameType type : {v1::QUERY, v1::ACT, v1::FOLLOW})
    CHECK_FALSE(manager().has(type));
}

}  // namespace
}  // namespace baton::client

// How a consumer keeps its claims with heartbeats, and how it learns that one is lost.
#include <optional>
#include <set>

#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

// Sends CLAIMS_LOST for token 71.
void push_lost(const ConsumerWorld& world, v1::LostCause cause) {
  v1::ClaimsLost lost;
  v1::LostClaim& claim = *lost.add_claim();
  claim.set_token(71);
  claim.set_cause(cause);
  world.greeted.push(v1::CLAIMS_LOST, lost);
}

TEST_CASE("heartbeats list exactly the held tokens and keep the claims") {
  ConsumerWorld world;
  world.start_attached(options_for(2, 3s));
  deliver(world.greeted, 1, {{1, 71}, {2, 72}}, 3s);
  world.await_claims(2);
  const MonoTime arrived = world.now();

  Received heartbeat = world.manager().expect(v1::HEARTBEAT);
  CHECK(world.now() - arrived < 1s);
  auto tokens = heartbeat.as<v1::Heartbeat>().token();
  CHECK(std::set<std::uint64_t>(tokens.begin(), tokens.end()) == std::set<std::uint64_t>{71, 72});
  heartbeat.answer(v1::HEARTBEAT_DONE, v1::HeartbeatDone());

  world.claim().ack();
  answer_operation(world.manager());
  for (int i = 0; i < 20; ++i) {
    const MonoTime before = world.now();
    heartbeat = world.manager().expect(v1::HEARTBEAT);
    CHECK(world.now() - before <= 1100ms);  // a third of the lease
    CHECK(heartbeat.as<v1::Heartbeat>().token_size() == 1);
    CHECK(heartbeat.as<v1::Heartbeat>().token(0) == 72);
    heartbeat.answer(v1::HEARTBEAT_DONE, v1::HeartbeatDone());
  }
  CHECK(world.handler.superseded.empty());
}

TEST_CASE("a token that a heartbeat names as lost is superseded") {
  ConsumerWorld world;
  world.start_attached(options_for(2, 3s));
  deliver(world.greeted, 1, {{1, 71}, {2, 72}}, 3s);
  const Received heartbeat = world.manager().expect(v1::HEARTBEAT);
  v1::HeartbeatDone lost;
  lost.add_lost(72);
  heartbeat.answer(v1::HEARTBEAT_DONE, lost);
  world.run_until([&] { return !world.handler.superseded.empty(); });
  CHECK(world.handler.superseded == std::vector<Token>{Token(72)});
  CHECK(world.manager().expect(v1::HEARTBEAT).as<v1::Heartbeat>().token_size() == 1);
}

TEST_CASE("a claim counts as lost by the client's own deadline, before anybody else can have it") {
  ConsumerWorld world;
  world.start_with_task(options_for(1, 3s));
  const Received heartbeat = world.manager().expect(v1::HEARTBEAT);
  const MonoTime sent = world.now();
  heartbeat.answer(v1::HEARTBEAT_DONE, v1::HeartbeatDone());
  world.run_for(1ms);
  world.manager().stop_listening();
  world.manager().drop_connections();

  world.run_until([&] { return !world.handler.superseded.empty(); });
  CHECK(world.now() - sent <= 2700ms);
  CHECK(world.now() - sent > 2600ms);
  CHECK(world.client().metrics().claims_superseded == 1);
}

TEST_CASE("without an answered heartbeat a claim is lost after a third of its lease") {
  ConsumerWorld world;
  world.start_with_task(options_for(1, 3s));
  const MonoTime arrived = world.now();
  world.manager().stop_listening();
  world.manager().drop_connections();
  world.run_until([&] { return !world.handler.superseded.empty(); });
  CHECK(world.now() - arrived == 1s);
}

TEST_CASE("an unanswered heartbeat moves the session and its claim to another manager") {
  ConsumerWorld world(2);
  world.start_attached(options_for(1, 3s));
  deliver(world.greeted, 1, {{1, 71}}, 3s);
  world.manager(1).expect(v1::HEARTBEAT);

  const Received moved = world.manager(2).expect(v1::ATTACH);
  CHECK(held(moved) == std::vector<std::uint64_t>{71});
  CHECK(moved.as<v1::Attach>().conn_epoch() == 2);
  moved.answer(v1::ATTACHED, attached(moved, {71}));
  const Received heartbeat = world.manager(2).expect(v1::HEARTBEAT);
  heartbeat.answer(v1::HEARTBEAT_DONE, v1::HeartbeatDone());
  world.run_for(2s);
  CHECK(world.handler.superseded.empty());
}

TEST_CASE("a refused heartbeat moves the session to another manager") {
  ConsumerWorld world(2);
  world.start_attached(options_for(1, 30s));
  deliver(world.greeted, 1, {{1, 71}});
  v1::HeartbeatDone unavailable;
  unavailable.set_code(v1::UNAVAILABLE);
  world.manager(1).expect(v1::HEARTBEAT).answer(v1::HEARTBEAT_DONE, unavailable);
  CHECK(held(world.manager(2).expect(v1::ATTACH)) == std::vector<std::uint64_t>{71});
}

TEST_CASE("extend carries the lease and moves the client's own deadline") {
  ConsumerWorld world;
  world.start_with_task(options_for(1, 3s));
  world.claim().extend(60s, world.handler.keep());
  const Received operations = world.manager().expect(v1::OPERATIONS);
  CHECK(operations.as<v1::Operations>().operation(0).kind() == v1::EXTEND);
  CHECK(operations.as<v1::Operations>().operation(0).lease_ms() == 60'000);
  operations.answer(v1::OPERATIONS_DONE, done(operations));
  world.await_answers(1);
  world.manager().stop_listening();
  world.manager().drop_connections();
  world.run_for(50s);
  CHECK(world.handler.superseded.empty());
  world.run_for(10s);
  CHECK(world.handler.superseded.size() == 1);
}

TEST_CASE("CLAIMS_LOST supersedes a claim immediately and gives the cause") {
  const std::vector<std::pair<v1::LostCause, std::optional<LostCause>>> causes = {
      {v1::LOST_CANCELLED, LostCause::kCancelled},
      {v1::LOST_LEASE, LostCause::kLease},
      {v1::LOST_TIMEOUT, LostCause::kTimeout},
      {v1::LOST_DECIDED, LostCause::kDecided},
      {v1::LOST_NONE, std::nullopt}};
  for (const auto& [told, cause] : causes) {
    ConsumerWorld world;
    world.start_with_task();
    CHECK_FALSE(world.claim().lost_cause().has_value());
    const MonoTime before = world.now();
    push_lost(world, told);
    world.run_until([&] { return world.handler.superseded.size() == 1; });
    CHECK(world.now() - before < 1s);
    CHECK(world.claim().superseded());
    CHECK(world.claim().lost_cause() == cause);
    push_lost(world, told);  // a duplicate has no effect
    world.run_for(100ms);
    CHECK(world.handler.superseded.size() == 1);
  }
}

TEST_CASE("a lost claim whose ack is on its way is decided by the ack's answer") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().ack("", world.handler.keep());
  const Received operations = world.manager().expect(v1::OPERATIONS);
  push_lost(world, v1::LOST_CANCELLED);
  world.run_for(100ms);
  CHECK(world.handler.superseded.empty());
  operations.answer(v1::OPERATIONS_DONE, done(operations));
  world.await_answers(1);
  CHECK(world.handler.answers[0].status.ok());
}

TEST_CASE("a claim that is lost while its ack is in flight reports the cause") {
  const std::vector<std::pair<v1::LostCause, std::optional<LostCause>>> causes = {
      {v1::LOST_CANCELLED, LostCause::kCancelled}, {v1::LOST_NONE, std::nullopt}};
  for (const auto& [told, cause] : causes) {
    ConsumerWorld world;
    world.start_with_task();
    world.claim().ack("", world.handler.keep());
    const Received operations = world.manager().expect(v1::OPERATIONS);
    push_lost(world, told);
    world.run_for(100ms);
    CHECK_FALSE(world.claim().superseded());
    operations.answer(v1::OPERATIONS_DONE, done(operations, v1::CLAIM_SUPERSEDED));
    world.await_answers(1);
    CHECK(world.claim().superseded());
    CHECK(world.claim().lost_cause() == cause);
    CHECK(world.handler.superseded.empty());  // the handler had already ended the claim
  }
}

}  // namespace
}  // namespace baton::client

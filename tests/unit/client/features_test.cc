// Tests calls that need a manager feature, against managers with and without it.
#include "common/base/features.h"

#include "client/bearer/bearer_claims.h"
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

TEST_CASE("a search is sent with all its filters, and never to a manager that would ignore them") {
  ClientWorld world;
  const bool old = GENERATE(false, true);
  if (!old) world.manager().announce(kTaskSearch);
  TaskFilter filter;
  filter.newest_first = true;
  filter.states = {TaskState::kReady, TaskState::kDead};
  filter.type = "letter";
  filter.name_has = "May";
  filter.created_after = WallTime{7};
  filter.parent = TaskId(9);
  filter.started = false;
  std::vector<ErrorCode> codes;
  const auto keep = [&](const auto& page) { codes.push_back(page.status().code()); };
  world.client().admin().list_tasks("", TaskState::kNone, filter, 10, "", 5s, keep);
  world.client().admin().list_consumers(10, "", 5s, keep);
  world.run_for(1s);
  if (old) {
    CHECK(codes == std::vector(2, ErrorCode::kUnsupportedVersion));
    CHECK_FALSE(world.manager().has(v1::QUERY));
    return;
  }
  CHECK(world.manager().expect(v1::QUERY).as<v1::Query>().task_list().ShortDebugString() ==
        "limit: 10 newest_first: true states: READY states: DEAD type: \"letter\" "
        "name_has: \"May\" created_after_wall_ms: 7 parent: 9 started: false");
}

TEST_CASE("a list by consumer, priority or retry is refused by name at a manager without them") {
  ClientWorld world;
  world.manager().announce(kTaskSearch);
  TaskFilter filter;
  SECTION("consumer") { filter.consumer = "ada"; }
  SECTION("priority") { filter.priority = 3; }
  SECTION("retry") { filter.retrying = true; }
  Status status;
  world.client().admin().list_tasks("q", TaskState::kNone, filter, 10, "", 5s,
                                    [&](const Result<TaskPage>& page) { status = page.status(); });
  world.run_for(1s);
  CHECK(status.code() == ErrorCode::kUnsupportedVersion);
  CHECK_THAT(status.message(), Catch::Contains("lists by consumer, priority or retry"));
  CHECK_FALSE(world.manager().has(v1::QUERY));
}

TEST_CASE("a task with a name, labels or an attempt limit fails at a manager that ignores them") {
  ClientWorld world;
  const auto producer = world.client().make_producer();
  std::vector<ErrorCode> codes;
  const auto keep = [&](const ProduceOutcome& outcome) { codes.push_back(outcome.status.code()); };
  producer->produce("mail", "a", {.name = "May"}, keep);
  producer->produce("mail", "b", {.type = "letter"}, keep);
  producer->produce("mail", "c", {.max_total_attempts = 2}, keep);
  producer->produce("mail", "d", {.labels = {"gpu"}}, keep);
  CHECK(world.manager().expect(v1::PRODUCE).payload == "b");
  CHECK(codes == std::vector(3, ErrorCode::kUnsupportedVersion));
}

TEST_CASE("report_start fails at an old manager and leaves the claim open") {
  ConsumerWorld world;
  world.start_attached();
  deliver(world.manager().expect(v1::DEMAND), 1, {{1, 7}});
  world.run_until([&] { return !world.handler.claims.empty(); });
  world.claim().report_start(world.handler.keep());
  world.claim().ack();
  CHECK(world.manager().expect(v1::OPERATIONS).as<v1::Operations>().operation(0).kind() == v1::ACK);
  CHECK(world.handler.answers.at(0).status.code() == ErrorCode::kUnsupportedVersion);
}

TEST_CASE("an old manager gets no bearer session, which it would take for a native one") {
  ClientWorld world;
  const auto bearers =
      open_bearer_claims(world.context(), {.managers = {world.manager().address()}, .seed = 2})
          .value();
  std::vector<ErrorCode> codes;
  bearers->take({"ada", {"mail"}},
                [&](const auto& taken) { codes.push_back(taken.status().code()); });
  bearers->renew({TaskId(1), Token(1)}, {},
                 [&](const auto& result) { codes.push_back(result.status.code()); });
  world.run_for(1s);
  CHECK(codes == std::vector(2, ErrorCode::kUnsupportedVersion));
  CHECK_FALSE(world.manager().has(v1::ATTACH));
}

}  // namespace
}  // namespace baton::client

// `baton queue` against a fake manager.

#include "common/base/wire/wire_options.h"
#include "programs/baton/kit/output.h"
#include "tests/support/catch.h"
#include "tests/unit/commands/fake_cluster.h"
#include "tests/unit/commands/printed_text.h"

using namespace baton;
using namespace baton::commands;

TEST_CASE("queue set sends what is named, and says what was set") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) { return v1::Answer(); };
  const Ran ran =
      run_baton({"queue", "set", "mail", "--max-attempts", "3", "--backoff", "10s..1h"}, &cluster);
  CHECK(ran.code == 0);
  CHECK(ran.out.empty());
  CHECK(has(ran.err, "queue mail: max_attempts is 3"));
  QueueChange want;
  want.max_attempts = 3;
  want.backoff_min = std::chrono::seconds(10);
  want.backoff_max = std::chrono::hours(1);
  const v1::QueueSet set = cluster.queries().at(0).queue_set();
  CHECK(set.queue() == "mail");
  CHECK(from_wire<QueueChange>(set.settings()) == want);
}

TEST_CASE("a queue is paused for good or until a time, and resumed") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) { return v1::Answer(); };
  const Ran paused = run_baton({"queue", "pause", "mail"}, &cluster);
  const Ran timed = run_baton({"queue", "pause", "mail", "--until", "+30m"}, &cluster);
  const Ran resumed = run_baton({"queue", "resume", "mail"}, &cluster);
  CHECK((paused.code == 0 && timed.code == 0 && resumed.code == 0));
  CHECK(paused.err == "queue mail is paused until `baton queue resume mail`\n");
  CHECK(timed.err.starts_with("queue mail is paused until 2"));
  CHECK(resumed.err == "queue mail is not paused any more\n");
  auto queries = cluster.queries();
  std::erase_if(queries, [](const v1::Query& query) { return !query.has_queue_set(); });
  REQUIRE(queries.size() == 3);
  CHECK(queries[0].queue_set().settings().paused());
  CHECK(queries[0].queue_set().settings().has_paused_until_wall_ms());
  CHECK(queries[0].queue_set().settings().paused_until_wall_ms() == 0);
  const std::int64_t left =
      queries[1].queue_set().settings().paused_until_wall_ms() - AsioLoop().wall_now().ms;
  CHECK(left > 1'700'000);
  CHECK(left <= 1'800'000);
  CHECK(queries[1].queue_set().settings().paused_for_ms() == 1'800'000);
  CHECK_FALSE(queries[2].queue_set().settings().paused());
}

TEST_CASE("queue show has figures and settings") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) {
    v1::Answer answer;
    answer.mutable_queue()->mutable_info()->set_name("mail");
    answer.mutable_queue()->mutable_info()->set_ready(5);
    answer.mutable_queue()->mutable_settings()->set_lease_ms(60'000);
    return answer;
  };
  const Ran table = run_baton({"queue", "show", "mail"}, &cluster);
  CHECK(has(table.out, "ready"));
  CHECK(has(table.out, "1m\n"));
  const Json json = Json::parse(run_baton({"queue", "show", "mail", "-o", "json"}, &cluster).out);
  CHECK(json["ready"] == 5);
  CHECK(json["settings"]["lease_ms"] == 60'000);
}

TEST_CASE("queue purge counts first when it is asked to") {
  FakeCluster cluster;
  cluster.on_query = [cancelled = 0U](const v1::Query& query) mutable {
    v1::Answer answer;
    if (query.has_queue_purge()) {
      cancelled = 9;
      answer.mutable_purge()->set_tasks(cancelled);
    } else {
      answer.mutable_queue()->mutable_info()->set_cancelled(cancelled);
      answer.mutable_queue()->mutable_info()->set_ready(5);
      answer.mutable_queue()->mutable_info()->set_delayed(2);
      answer.mutable_queue()->mutable_info()->set_blocked(1);
      answer.mutable_queue()->mutable_info()->set_claimed(100);
    }
    return answer;
  };
  const Ran dry = run_baton({"queue", "purge", "mail", "--dry-run", "-o", "json"}, &cluster);
  CHECK(Json::parse(dry.out)["would_be_cancelled"] == 8);
  const Ran done = run_baton({"queue", "purge", "mail", "--yes", "-o", "json"}, &cluster);
  CHECK(Json::parse(done.out)["cancelled"] == 9);
  CHECK(done.err.empty());  // The tasks that wait now are new ones.
}

TEST_CASE("queue purge says what is left of a purge that outlasts its timeout") {
  FakeCluster cluster;
  cluster.on_query = [cancelled = 100U](const v1::Query& query) mutable {
    v1::Answer answer;
    if (query.has_queue_purge()) {
      cancelled += 4;
      answer.mutable_purge()->set_tasks(9);
    } else {
      answer.mutable_queue()->mutable_info()->set_cancelled(cancelled);
      answer.mutable_queue()->mutable_info()->set_ready(20);
    }
    return answer;
  };
  const Ran ran =
      run_baton({"queue", "purge", "mail", "--yes", "--timeout", "2s", "-o", "json"}, &cluster);
  CHECK(ran.code == 0);
  CHECK(Json::parse(ran.out)["cancelled"] == 9);
  CHECK(ran.err.starts_with("waiting: the purge has yet to cancel"));
  CHECK(has(ran.err, "gave up waiting: the purge has yet to cancel 5 of 9 tasks"));
}

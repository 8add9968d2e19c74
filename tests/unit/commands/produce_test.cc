// `baton produce` against a fake manager.

#include "programs/baton/kit/output.h"
#include "tests/support/catch.h"
#include "tests/unit/commands/fake_answers.h"
#include "tests/unit/commands/fake_cluster.h"
#include "tests/unit/commands/printed_text.h"

using namespace baton;
using namespace baton::commands;

TEST_CASE("produce sends what the flags ask for") {
  FakeCluster cluster;
  const Ran ran = run_baton(
      {"produce", "-q", "mail", "--priority", "9", "--order-key", "alice", "--delay", "5s"},
      &cluster, "one\ntwo\n");
  CHECK(ran.code == 0);
  CHECK(ran.out == "17592186044417\n17592186044418\n");
  const auto produced = cluster.produced();
  REQUIRE(produced.size() == 1);
  CHECK(produced[0].payload == "onetwo");
  REQUIRE(produced[0].message.options_size() == 1);
  CHECK(produced[0].message.options(0).priority() == 9);
  CHECK(produced[0].message.options(0).order_key() == "alice");
  CHECK(produced[0].message.options(0).delay_ms() == 5000);
}

TEST_CASE("a key is for one task, and a second one keeps both from being made") {
  FakeCluster cluster;
  CHECK(run_baton({"produce", "-q", "pay", "--key", "k"}, &cluster, "one\n").code == 0);
  CHECK(cluster.produced().size() == 1);
  const Ran two = run_baton({"produce", "-q", "pay", "--key", "k"}, &cluster, "one\ntwo\n");
  CHECK(two.code == 2);
  CHECK(has(two.err, "--json-lines"));
  CHECK(run_baton({"produce", "-q", "pay", "--key", "k", "a", "b"}, &cluster).code == 2);
  CHECK(cluster.produced().size() == 1);
}

TEST_CASE("duplicate tasks are reported and counted") {
  FakeCluster cluster;
  cluster.on_produce = [](const v1::Produce&) {
    v1::Produced produced;
    v1::ProducedRun& run = *produced.add_run();
    run.set_count(1);
    run.set_first_task(FakeCluster::kFirstTask);
    run.set_duplicate(true);
    run.set_state(v1::DONE);
    return produced;
  };
  const Ran plain = run_baton({"produce", "-q", "pay", "--key", "k"}, &cluster, "one\n");
  CHECK(plain.code == 0);
  CHECK(plain.out == kTask + "\n");
  CHECK(has(plain.err, "1 of the tasks already existed"));
  const Ran json =
      run_baton({"produce", "-q", "pay", "--key", "k", "-o", "jsonl"}, &cluster, "one\n");
  const Json object = lines(json.out).at(0);
  CHECK(object["duplicate"] == true);
  CHECK(object["state"] == "done");
}

TEST_CASE("a child names the task and token of the command that makes it") {
  FakeCluster cluster;
  ::unsetenv("BATON_TASK_ID");
  ::unsetenv("BATON_TOKEN");
  CHECK(run_baton({"produce", "-q", "mail", "--child"}, &cluster, "x\n").code == 2);
  ::setenv("BATON_TASK_ID", kTask.c_str(), 1);
  ::setenv("BATON_TOKEN", "99", 1);
  CHECK(
      run_baton({"produce", "-q", "mail", "--child", "--with-completion"}, &cluster, "x\n").code ==
      0);
  ::setenv("BATON_TOKEN", "none", 1);
  CHECK(run_baton({"produce", "-q", "mail", "--child"}, &cluster, "x\n").code == 2);
  ::unsetenv("BATON_TASK_ID");
  ::unsetenv("BATON_TOKEN");
  REQUIRE(cluster.produced().size() == 1);
  const v1::TaskOptions options = cluster.produced()[0].message.options(0);
  CHECK(options.parent() == FakeCluster::kFirstTask);
  CHECK(options.parent_token() == 99);
  CHECK(options.with_completion());
}

TEST_CASE("produce --wait prints how each task ended, in input order") {
  FakeCluster cluster;
  cluster.query_payload = "nine\n";
  cluster.on_query = [](const v1::Query& query) {
    v1::Answer answer;
    if (query.has_task_result()) {
      answer.mutable_result()->set_content_type("text/plain");
      return answer;
    }
    const std::uint64_t task = query.task_wait().task();
    answer = found(task == FakeCluster::kFirstTask ? v1::DONE : v1::DEAD);
    answer.mutable_task()->set_has_result(task == FakeCluster::kFirstTask);
    answer.mutable_task()->set_reason("no\tluck");
    return answer;
  };
  const Ran table = run_baton({"produce", "-q", "squares", "--wait", "10s"}, &cluster, "3\n4\n");
  CHECK(table.code == 8);
  CHECK(table.out == "17592186044417\tdone\tnine\n17592186044418\tdead\tno\\tluck\n");
  const Ran json =
      run_baton({"produce", "-q", "squares", "--wait", "10s", "-o", "jsonl"}, &cluster, "3\n");
  CHECK(json.code == 1);  // the third task is dead, too
  CHECK(lines(json.out).at(0)["outcome"] == "dead");
}

TEST_CASE("produce --wait ends when the time is over, with what is known") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) {
    v1::Answer answer;
    answer.set_code(v1::DEADLINE_EXCEEDED);
    return answer;
  };
  const Ran ran = run_baton({"produce", "-q", "squares", "--wait", "0s"}, &cluster, "3\n");
  CHECK(ran.code == 6);
  CHECK(ran.out == "17592186044417\tunfinished\t\n");
}

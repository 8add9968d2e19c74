// The commands that act on tasks, against a fake manager.

#include "programs/baton/kit/output.h"
#include "tests/support/catch.h"
#include "tests/unit/commands/fake_answers.h"
#include "tests/unit/commands/fake_cluster.h"
#include "tests/unit/commands/printed_text.h"

using namespace baton;
using namespace baton::commands;

TEST_CASE("one task is acted on at once, and the outcome printed") {
  FakeCluster cluster;
  const Ran ran =
      run_baton({"task", "cancel", kTask, "--reason", "not needed", "-o", "jsonl"}, &cluster);
  CHECK(ran.code == 0);
  CHECK(lines(ran.out).at(0)["outcome"] == "cancelled");
  REQUIRE(cluster.acts().size() == 1);
  CHECK(cluster.acts()[0].action() == v1::CANCEL);
  CHECK(cluster.acts()[0].reason() == "not needed");
}

TEST_CASE("each verb is its own action") {
  const std::vector<std::pair<std::vector<std::string>, v1::TaskAction>> verbs = {
      {{"task", "cancel"}, v1::CANCEL},     {{"task", "resume"}, v1::RESUME},
      {{"task", "complete"}, v1::COMPLETE}, {{"task", "kill"}, v1::KILL},
      {{"dead", "redrive"}, v1::REDRIVE},   {{"dead", "purge"}, v1::DISCARD},
      {{"task", "run-now"}, v1::RUN_NOW}};
  for (auto [words, action] : verbs) {
    FakeCluster cluster;
    cluster.features = {"insight"};
    words.push_back(kTask);
    CHECK(run_baton(words, &cluster).code == 0);
    REQUIRE(cluster.acts().size() == 1);
    CHECK(cluster.acts()[0].action() == action);
  }
}

TEST_CASE("acting on several tasks without a terminal needs --yes") {
  FakeCluster cluster;
  const std::vector<std::vector<std::string>> many = {
      {"task", "cancel", kTask, "17592186044418"},
      {"task", "kill", "-"},
      {"dead", "redrive", "-q", "mail"},
      {"dead", "purge", "-q", "mail", "--limit", "1"},
      {"task", "retry", "-"},
      {"queue", "purge", "mail"}};
  for (const auto& words : many) {
    const Ran ran = run_baton(words, &cluster, kTask + "\n");
    CHECK(ran.code == 2);
    CHECK(has(ran.err, "--yes"));
    CHECK(ran.out.empty());
  }
  CHECK(cluster.acts().empty());
  CHECK(cluster.queries().empty());
}

TEST_CASE("ids come from standard input, in pieces, each with an outcome") {
  FakeCluster cluster;
  cluster.on_act = [](const v1::Act& act) {
    v1::Acted acted;
    for (const std::uint64_t task : act.task()) {
      v1::ActedRun& run = *acted.add_run();
      run.set_count(1);
      if (task % 2 == 0) run.set_code(v1::CONFLICT);
      run.set_state(task % 2 == 0 ? v1::DONE : v1::CANCELLED);
    }
    return acted;
  };
  std::string input = "\n";
  for (std::uint64_t i = 0; i < 2500; ++i)
    input += std::to_string(FakeCluster::kFirstTask + i) + "\tand more\n";
  const Ran ran = run_baton({"task", "cancel", "-", "--yes", "-o", "jsonl"}, &cluster, input);
  CHECK(ran.code == 8);
  CHECK(has(ran.err, "1250 cancelled, 1250 refused"));
  const auto rows = lines(ran.out);
  REQUIRE(rows.size() == 2500);
  CHECK(rows[1]["id"] == "17592186044418");
  CHECK(rows[1]["outcome"] == "conflict");
  CHECK(rows[1]["state"] == "done");
  CHECK(cluster.acts().size() == 3);
}

TEST_CASE("when no task could be acted on, the exit code is that of the first refusal") {
  FakeCluster cluster;
  cluster.on_act = [](const v1::Act& act) { return all(act, v1::NOT_FOUND, v1::STATE_NONE); };
  CHECK(run_baton({"task", "cancel", kTask}, &cluster).code == 3);
  cluster.on_act = [](const v1::Act& act) { return all(act, v1::CONFLICT, v1::DONE); };
  CHECK(run_baton({"task", "resume", kTask}, &cluster).code == 4);
}

TEST_CASE("an invalid id on standard input stops the command and names its line") {
  FakeCluster cluster;
  const Ran ran = run_baton({"task", "cancel", "-", "--yes"}, &cluster, kTask + "\nnonsense\n");
  CHECK(ran.code == 2);
  CHECK(has(ran.err, "line 2"));
  CHECK(cluster.acts().empty());
}

TEST_CASE("a dry run acts on nothing and needs no yes") {
  FakeCluster cluster;
  cluster.on_query = dead_tasks(3, 2);
  const Ran ran = run_baton(
      {"dead", "redrive", "-q", "mail", "--reason", "x", "--dry-run", "-o", "jsonl"}, &cluster);
  CHECK(ran.code == 0);
  CHECK(lines(ran.out).size() == 3);
  CHECK(lines(ran.out).at(0)["outcome"] == "would be redriven");
  CHECK(cluster.acts().empty());
  CHECK(cluster.queries()[0].has_manager_list());  // To learn where payloads may be missing.
  CHECK(cluster.queries()[1].task_list().reason_has() == "x");
  CHECK(cluster.queries()[1].task_list().state() == v1::DEAD);
}

TEST_CASE("a dry run says what would become of each task, by its state") {
  struct Case {
    std::vector<std::string> verb;
    v1::TaskState state;
    std::string outcome;
    std::string message;
  };
  const std::vector<Case> cases = {
      {{"task", "cancel"}, v1::READY, "would be cancelled", ""},
      {{"task", "cancel"}, v1::CLAIMED, "would be cancelled", ""},
      {{"task", "cancel"}, v1::DONE, "would be refused", "the task is done"},
      {{"task", "resume"}, v1::HELD, "would be resumed", ""},
      {{"task", "resume"}, v1::READY, "would be refused", "the task is ready"},
      {{"task", "kill"}, v1::CLAIMED, "would be refused", "the task is claimed"},
      {{"task", "kill"}, v1::DELAYED, "would be killed", ""},
      {{"dead", "redrive"}, v1::DEAD, "would be redriven", ""},
      {{"dead", "purge"}, v1::READY, "would be refused", "the task is ready"}};
  for (const Case& one : cases) {
    FakeCluster cluster;
    cluster.on_query = [&one](const v1::Query& query) {
      v1::Answer answer;
      answer.mutable_task()->set_task(query.task_show().task());
      answer.mutable_task()->set_state(one.state);
      return answer;
    };
    std::vector<std::string> words = one.verb;
    words.insert(words.end(), {kTask, "17592186044418", "--dry-run", "-o", "jsonl"});
    const Ran ran = run_baton(words, &cluster);
    INFO(one.verb[1] << " of a task in state " << v1::TaskState_Name(one.state) << ": " << ran.err);
    const auto rows = lines(ran.out);
    REQUIRE(rows.size() == 2);
    for (const Json& row : rows) {
      CHECK(row["outcome"] == one.outcome);
      CHECK(row["message"] == (one.message.empty() ? Json() : Json(one.message)));
      CHECK(row["state"] != Json());
    }
    CHECK(rows[0]["id"] == kTask);
    CHECK(ran.code == (one.outcome == "would be refused" ? 4 : 0));
    CHECK(cluster.acts().empty());
  }
}

TEST_CASE("the result of a dead task is not fetched") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) {
    v1::Answer answer = found(v1::DEAD);
    answer.mutable_task()->set_has_result(true);
    answer.mutable_task()->set_reason("one of its children failed");
    return answer;
  };
  const Ran waited = run_baton({"task", "wait", kTask}, &cluster);
  CHECK(waited.code == 1);
  CHECK(waited.out == kTask + "\tdead\tone of its children failed\n");
  const Ran shown = run_baton({"task", "show", kTask, "-o", "json"}, &cluster);
  CHECK(shown.code == 0);
  CHECK_FALSE(Json::parse(shown.out).contains("result_error"));
  for (const v1::Query& query : cluster.queries()) CHECK_FALSE(query.has_task_result());
}

TEST_CASE("a wait ends when nothing more becomes of the task") {
  for (const v1::TaskState state : {v1::CANCELLED, v1::QUARANTINED, v1::VOID}) {
    FakeCluster cluster;
    cluster.on_query = [state](const v1::Query&) { return found(state); };
    INFO(v1::TaskState_Name(state));
    CHECK(run_baton({"task", "wait", kTask}, &cluster).code == 1);
    CHECK(run_baton({"produce", "-q", "mail", "--wait", "10s"}, &cluster, "x\n").code == 1);
  }
}

TEST_CASE("a redrive by filter goes through all pages, up to its limit") {
  FakeCluster cluster;
  cluster.on_query = dead_tasks(2500, 1000);
  cluster.on_act = [](const v1::Act& act) { return all(act, v1::OK, v1::READY); };
  const Ran ran = run_baton({"dead", "redrive", "-q", "mail", "--yes", "-o", "jsonl"}, &cluster);
  CHECK(ran.code == 0);
  CHECK(lines(ran.out).size() == 2500);
  const Ran some = run_baton(
      {"dead", "redrive", "-q", "mail", "--yes", "--limit", "1200", "-o", "jsonl"}, &cluster);
  CHECK(lines(some.out).size() == 1200);
}

TEST_CASE("a rate is kept") {
  FakeCluster cluster;
  cluster.on_query = dead_tasks(12, 1000);
  AsioLoop clock;
  const MonoTime before = clock.now();
  CHECK(run_baton({"dead", "redrive", "-q", "mail", "--yes", "--rate", "20"}, &cluster).code == 0);
  CHECK(clock.now() - before >= std::chrono::milliseconds(500));  // 12 tasks: the last after 0.6 s
  CHECK(cluster.acts().size() == 6);                              // small pieces, evenly
}

TEST_CASE("a queue without dead tasks is no failure") {
  FakeCluster cluster;
  cluster.on_query = dead_tasks(0, 1000);
  const Ran ran = run_baton({"dead", "redrive", "-q", "mail", "--yes"}, &cluster);
  CHECK(ran.code == 0);
  CHECK(has(ran.err, "no matching tasks"));
}

TEST_CASE("a retry copies into the queue where the task was, or into another") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) { return found(v1::DONE); };
  const Ran ran = run_baton({"task", "retry", kTask, "--priority", "8", "-o", "jsonl"}, &cluster);
  CHECK(ran.code == 0);
  CHECK(lines(ran.out).at(0)["retry_of"] == kTask);
  CHECK(run_baton({"task", "retry", kTask, "-q", "slow"}, &cluster).code == 0);
  const auto produced = cluster.produced();
  REQUIRE(produced.size() == 2);
  CHECK(produced[0].message.queue() == "mail");
  CHECK(produced[0].message.length(0) == 0);
  CHECK(produced[0].message.options(0).retry_of() == FakeCluster::kFirstTask);
  CHECK(produced[0].message.options(0).priority() == 8);
  CHECK(produced[1].message.queue() == "slow");
  CHECK(cluster.queries().size() == 2);  // Each asks whether the task has steps.
}

TEST_CASE("a task of which nothing is kept cannot be retried") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) {
    v1::Answer answer = found(v1::DONE);
    answer.mutable_task()->clear_queue();
    return answer;
  };
  CHECK(run_baton({"task", "retry", kTask}, &cluster).code == 3);
  CHECK(cluster.produced().empty());
}

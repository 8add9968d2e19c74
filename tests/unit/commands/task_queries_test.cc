// The commands that show, list and wait for tasks, against a fake manager.

#include "programs/baton/kit/output.h"
#include "tests/support/catch.h"
#include "tests/unit/commands/fake_answers.h"
#include "tests/unit/commands/fake_cluster.h"
#include "tests/unit/commands/printed_text.h"

using namespace baton;
using namespace baton::commands;

TEST_CASE("task show omits fields with default values") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) { return found(v1::READY); };
  CHECK_FALSE(has(run_baton({"task", "show", kTask}, &cluster).out, "order_key"));
  cluster.on_query = [](const v1::Query&) {
    v1::Answer answer = found(v1::BLOCKED);
    v1::TaskInfo& task = *answer.mutable_task();
    task.set_order_key("alice");
    task.set_parent(FakeCluster::kFirstTask + 5);
    task.set_blocked_on(2);
    task.set_percent(40);
    task.set_progress("page 4");
    return answer;
  };
  const Json json = Json::parse(run_baton({"task", "show", kTask, "-o", "json"}, &cluster).out);
  CHECK(json["state"] == "blocked");
  CHECK(json["order_key"] == "alice");
  CHECK(json["parent"] == "17592186044422");
  CHECK(json["blocked_on"] == 2);
  CHECK(json["progress"] == "page 4");
}

TEST_CASE("task explain prints a sentence, and a code in JSON") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) {
    v1::Answer answer;
    answer.mutable_explanation()->mutable_task()->set_state(v1::BLOCKED);
    answer.mutable_explanation()->set_sentence("it runs after a task that has not finished");
    answer.mutable_explanation()->set_because(v1::EXPLAIN_AFTER);
    answer.mutable_explanation()->set_other(FakeCluster::kFirstTask + 1);
    return answer;
  };
  CHECK(run_baton({"task", "explain", kTask}, &cluster).out ==
        "it runs after a task that has not finished\n");
  const Json json = Json::parse(run_baton({"task", "explain", kTask, "-o", "json"}, &cluster).out);
  CHECK(json["because"] == "after");
  CHECK(json["other"] == "17592186044418");
}

TEST_CASE("task payload prints the bytes as they are") {
  FakeCluster cluster;
  cluster.query_payload = std::string("a\0b", 3);
  cluster.on_query = [](const v1::Query&) { return v1::Answer(); };
  CHECK(run_baton({"task", "payload", kTask}, &cluster).out == std::string("a\0b", 3));
}

TEST_CASE("task wait ends as its tasks did") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) { return found(v1::DONE); };
  CHECK(run_baton({"task", "wait", kTask}, &cluster).code == 0);
  CHECK(run_baton({"task", "wait", "-"}, &cluster, kTask + "\n17592186044418\n").code == 0);
  cluster.on_query = [](const v1::Query&) { return found(v1::CANCELLED); };
  const Ran cancelled = run_baton({"task", "wait", kTask}, &cluster);
  CHECK(cancelled.code == 1);
  CHECK(cancelled.out == kTask + "\tcancelled\t\n");
  cluster.on_query = [](const v1::Query&) {
    v1::Answer answer;
    answer.set_code(v1::DEADLINE_EXCEEDED);
    return answer;
  };
  CHECK(run_baton({"task", "wait", kTask, "--timeout", "1s"}, &cluster).code == 6);
}

TEST_CASE("a list says that there is more, and --all asks for it in pages") {
  FakeCluster cluster;
  cluster.on_query = dead_tasks(2500, 1000);
  const Ran some = run_baton({"dead", "ls", "-q", "mail", "-o", "jsonl"}, &cluster);
  CHECK(lines(some.out).size() == 1000);
  CHECK(has(some.err, "--all"));
  const Ran all_of_them = run_baton({"dead", "ls", "-q", "mail", "--all", "-o", "jsonl"}, &cluster);
  CHECK(lines(all_of_them.out).size() == 2500);
  CHECK(all_of_them.err.empty());
  for (const v1::Query& query : cluster.queries()) CHECK(query.task_list().limit() <= 1000);
}

TEST_CASE("a page that is too large is asked for in smaller ones") {
  FakeCluster cluster;
  cluster.on_query = [pages = dead_tasks(600, 1000)](const v1::Query& query) {
    if (query.task_list().limit() <= 100) return pages(query);
    v1::Answer answer;
    answer.set_code(v1::TOO_LARGE);
    return answer;
  };
  CHECK(lines(run_baton({"dead", "ls", "-q", "mail", "-o", "jsonl"}, &cluster).out).size() == 600);
  const Ran redriven =
      run_baton({"dead", "redrive", "-q", "mail", "--yes", "-o", "jsonl"}, &cluster);
  CHECK(redriven.code == 0);
  CHECK(lines(redriven.out).size() == 600);
}

TEST_CASE("a list is filtered by the cluster") {
  FakeCluster cluster;
  cluster.on_query = dead_tasks(0, 1000);
  CHECK(run_baton(
            {"task", "ls", "-q", "mail", "--state", "claimed", "--reason", "r", "--min-attempts",
             "3", "--order-key", "o", "--fair-key", "f", "--older-than", "1h"},
            &cluster)
            .code == 0);
  const v1::TaskList list = cluster.queries().at(0).task_list();
  CHECK(list.state() == v1::CLAIMED);
  CHECK(list.reason_has() == "r");
  CHECK(list.attempts_min() == 3);
  CHECK(list.order_key() == "o");
  CHECK(list.fair_key() == "f");
  const std::int64_t now = AsioLoop().wall_now().ms;
  CHECK(now - list.created_before_wall_ms() >= 3'600'000);
  CHECK(now - list.created_before_wall_ms() < 3'700'000);
}

TEST_CASE("dead show is about dead tasks") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) { return found(v1::DEAD); };
  CHECK(run_baton({"dead", "show", kTask}, &cluster).code == 0);
  cluster.on_query = [](const v1::Query&) { return found(v1::DONE); };
  const Ran ran = run_baton({"dead", "show", kTask}, &cluster);
  CHECK(ran.code == 3);
  CHECK(has(ran.err, "is not dead but done"));
}

TEST_CASE("a task is shown with its type, its name and whether it has started") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) {
    v1::Answer answer = found(v1::CLAIMED);
    answer.mutable_task()->set_type("letter");
    answer.mutable_task()->set_name("May");
    answer.mutable_task()->set_started(true);
    return answer;
  };
  const Json task = Json::parse(run_baton({"task", "show", kTask, "-o", "json"}, &cluster).out);
  CHECK(task.at("type") == "letter");
  CHECK(task.at("name") == "May");
  CHECK(task.at("started") == true);
}

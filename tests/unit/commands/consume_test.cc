// `baton consume` against a fake manager.
#include <fstream>
#include <map>

#include "agent/exec/temporary_folder.h"
#include "common/base/features.h"
#include "common/base/limits.h"
#include "programs/baton/kit/output.h"
#include "tests/support/catch.h"
#include "tests/unit/commands/fake_cluster.h"
#include "tests/unit/commands/printed_text.h"

using namespace baton;
using namespace baton::commands;

namespace {

v1::Delivery& add_task(FakeCluster& cluster, std::uint64_t token, const std::string& payload,
                       const std::string& checkpoint = "") {
  v1::Delivery& delivery = *cluster.tasks.add_delivery();
  delivery.set_number(token);
  delivery.set_line(1);
  delivery.set_task(FakeCluster::kFirstTask + token);
  delivery.set_token(token);
  delivery.set_attempt(2);
  delivery.set_lease_ms(30'000);
  delivery.set_length(static_cast<std::uint32_t>(payload.size()));
  delivery.set_checkpoint_length(static_cast<std::uint32_t>(checkpoint.size()));
  cluster.task_bytes += payload + checkpoint;
  return delivery;
}

}  // namespace

TEST_CASE("with several queues, the output and the command get each task's queue") {
  FakeCluster cluster;
  add_task(cluster, 1, "first").set_line(2);
  add_task(cluster, 2, "second").set_line(1);
  const Ran ran = run_baton({"consume", "-q", "mail", "-q", "bulk", "-n", "2", "-o", "jsonl",
                             "--exec", "printf $BATON_QUEUE"},
                            &cluster);
  CHECK(ran.code == 0);
  std::map<std::string, std::string> told;
  for (const Json& row : lines(ran.out)) {
    told[row["payload"]] = row["queue"];
    CHECK(row["result"] == row["queue"]);
  }
  CHECK(told == std::map<std::string, std::string>{{"first", "bulk"}, {"second", "mail"}});
}

TEST_CASE("a command knows its task, and finds the checkpoint of the attempt before") {
  FakeCluster cluster;
  add_task(cluster, 1, "input", "at page 4").mutable_options()->set_type("letter");
  const Ran ran = run_baton(
      {"consume", "-q", "mail", "-n", "1", "--result-type", "text/plain", "--exec",
       "printf '%s ' $BATON_TASK_ID $BATON_TOKEN $BATON_ATTEMPT $BATON_QUEUE $BATON_TASK_TYPE "
       "$BATON_MANAGER; cat - $BATON_CHECKPOINT_FILE"},
      &cluster);
  CHECK(ran.code == 0);
  CHECK(ran.out == "17592186044418\tdone\t17592186044418 1 2 mail letter " + cluster.address() +
                       " inputat page 4\n");
  const auto operations = cluster.operations();
  REQUIRE(operations.size() == 1);
  CHECK(operations[0].operation.kind() == v1::ACK);
  CHECK(operations[0].operation.content_type() == "text/plain");
}

TEST_CASE("a command knows its task's ordering key, which is all that a tombstone says") {
  FakeCluster cluster;
  add_task(cluster, 1, "").mutable_options()->set_order_key("film 7");
  run_baton({"consume", "-q", "mail", "-n", "1", "--exec", "printf %s \"$BATON_ORDER_KEY\""},
            &cluster);
  CHECK(cluster.operations().back().bytes == "film 7");
}

TEST_CASE("the start of a command that takes a while is reported, and it knows its task's name") {
  const auto folder = exec::TemporaryFolder::make("baton-test").value();
  const std::string reported = folder->path() + "/reported";
  FakeCluster cluster;
  cluster.features = {std::string(kBearerClaims)};
  cluster.on_operation = [&](const v1::Operation&) { std::ofstream(reported).put('!'); };
  add_task(cluster, 1, "").mutable_options()->set_name("May");
  run_baton({"consume", "-q", "mail", "-n", "1", "--exec",
             "until [ -e '" + reported + "' ]; do sleep 0.02; done; printf $BATON_TASK_NAME"},
            &cluster);
  const auto operations = cluster.operations();
  REQUIRE(operations.size() == 2);
  CHECK(operations[0].operation.kind() == v1::RENEW);
  CHECK(operations[1].bytes == "May");
}

TEST_CASE("a command finds the progress of the attempt before, which is not saved again as it is") {
  const auto operations_of = [](const std::string& command) {
    FakeCluster cluster;
    v1::Delivery& task = add_task(cluster, 1, "");
    task.set_percent(40);
    task.set_progress("page 4");
    const Ran ran = run_baton({"consume", "-q", "mail", "-n", "1", "--exec", command}, &cluster);
    CHECK(has(ran.out, "\tnacked\t"));
    return cluster.operations();
  };
  // The file is unchanged at both checks: after one second and at the end.
  const auto left = operations_of(
      "sleep 1.5; test \"$(cat $BATON_PROGRESS_FILE)\" = '40 page 4'; "
      "exit $(($? + 3))");
  REQUIRE(left.size() == 1);
  CHECK(left[0].operation.kind() == v1::NACK);
  CHECK(left[0].bytes == "exit code 3");
  const auto changed = operations_of("echo 41 page 5 > $BATON_PROGRESS_FILE; exit 3");
  REQUIRE(changed.size() == 2);
  CHECK(changed[0].operation.kind() == v1::SAVE);
  CHECK(changed[0].operation.percent() == 41);
  CHECK(changed[0].operation.progress() == "page 5");
}

TEST_CASE("what a failing command wrote down is saved before its nack") {
  FakeCluster cluster;
  add_task(cluster, 1, "");
  const Ran ran = run_baton({"consume", "-q", "mail", "-n", "1", "--exec",
                             "echo 'page 5' > $BATON_CHECKPOINT_FILE; "
                             "echo '50 half' > $BATON_PROGRESS_FILE; exit 3"},
                            &cluster);
  CHECK(has(ran.out, "\tnacked\t"));
  const auto operations = cluster.operations();
  REQUIRE(operations.size() == 2);
  CHECK(operations[0].operation.kind() == v1::SAVE);
  CHECK(operations[0].operation.checkpoint());
  CHECK(operations[0].operation.percent() == 50);
  CHECK(operations[0].operation.progress() == "half");
  CHECK(operations[0].bytes == "page 5\n");
  CHECK(operations[1].operation.kind() == v1::NACK);
  CHECK(operations[1].bytes == "exit code 3");
}

namespace {

// Runs `command` on one task, returns the only operation, and stores stderr in `said`.
FakeCluster::Operated nack_of(const std::string& command, std::string& said,
                              const std::vector<std::string>& flags = {}) {
  FakeCluster cluster;
  add_task(cluster, 1, "");
  std::vector<std::string> words{"consume", "-q", "mail", "-n", "1", "--exec", command};
  words.insert(words.end(), flags.begin(), flags.end());
  const Ran ran = run_baton(words, &cluster);
  said = ran.err;
  CHECK(ran.code == 0);
  CHECK(has(ran.out, "\tnacked\t"));
  const auto operations = cluster.operations();
  REQUIRE(operations.size() == 1);
  CHECK(operations[0].operation.kind() == v1::NACK);
  return operations[0];
}

}  // namespace

TEST_CASE("a failing command says why it failed, and when to try again") {
  std::string said;
  const auto nack = nack_of(
      "echo reason the server is away > $BATON_NACK_FILE; echo delay 90s >> $BATON_NACK_FILE; exit "
      "3",
      said);
  CHECK(nack.bytes == "the server is away");
  CHECK(nack.operation.delay_ms() == 90'000);
  CHECK_FALSE(nack.operation.dead());
  CHECK(has(said, "exit code 3: the server is away; retrying in 1m30s"));
}

TEST_CASE("a failing command says that its task is dead, and nonsense beside it does no harm") {
  std::string said;
  const auto nack = nack_of("printf 'dead\nnever again\n' > $BATON_NACK_FILE; exit 3", said);
  CHECK(nack.bytes == "exit code 3");
  CHECK(nack.operation.dead());
  CHECK_FALSE(nack.operation.has_delay_ms());
  CHECK(has(said, "exit code 3; it is dead"));
  CHECK(
      has(said, "BATON_NACK_FILE: 'never again' is not one of: reason TEXT, delay DURATION, dead"));
}

TEST_CASE("exit codes of --dead-on make a task dead, and go before a delay of the file") {
  std::string said;
  auto nack = nack_of("exit 65", said, {"--dead-on", "64,65"});
  CHECK(nack.operation.dead());
  CHECK(nack.bytes == "exit code 65");
  CHECK(has(said, "exit code 65; it is dead"));
  nack = nack_of("exit 66", said, {"--dead-on", "64,65"});
  CHECK_FALSE(nack.operation.dead());
  nack = nack_of("echo delay 5s > $BATON_NACK_FILE; exit 64", said, {"--dead-on", "64,65"});
  CHECK(nack.operation.dead());
  CHECK_FALSE(nack.operation.has_delay_ms());
}

TEST_CASE("a command killed by a signal is nacked without its nack file") {
  std::string said;
  const auto nack =
      nack_of("echo dead > $BATON_NACK_FILE; kill -KILL $$", said, {"--dead-on", "137,9"});
  CHECK(nack.bytes == "killed by signal 9");
  CHECK_FALSE(nack.operation.dead());
}

TEST_CASE("progress is saved while the command runs") {
  FakeCluster cluster;
  add_task(cluster, 1, "");
  const Ran ran = run_baton({"consume", "-q", "mail", "-n", "1", "--exec",
                             "echo '50 half' > $BATON_PROGRESS_FILE; sleep 2; exit 0"},
                            &cluster);
  CHECK(ran.code == 0);
  const auto operations = cluster.operations();
  REQUIRE(operations.size() == 2);
  CHECK(operations[0].operation.kind() == v1::SAVE);
  CHECK(operations[1].operation.kind() == v1::ACK);
}

TEST_CASE("a cancelled task ends its command's group, and is no failure of the consumer") {
  FakeCluster cluster;
  add_task(cluster, 1, "");
  v1::LostClaim& claim = *cluster.lost.add_claim();
  claim.set_token(1);
  claim.set_cause(v1::LOST_CANCELLED);
  const Ran ran =
      run_baton({"consume", "-q", "mail", "-n", "1", "--exec", "sleep 60 & sleep 60"}, &cluster);
  CHECK(ran.code == 0);
  CHECK(ran.out == "17592186044418\tcancelled\t\n");
  CHECK(has(ran.err, "task 17592186044418: cancelled: an operator cancelled the task\n"));
  CHECK_FALSE(has(ran.err, "superseded"));
}

TEST_CASE("the cause of a lost claim is explained") {
  const std::vector<std::pair<v1::LostCause, std::string>> causes = {
      {v1::LOST_TIMEOUT, "superseded: the task timed out\n"},
      {v1::LOST_DECIDED, "superseded: an operator or its parent ended the task\n"},
      {v1::LOST_LEASE,
       "superseded: its lease expired: it was not renewed in time, or the attempt took too long\n"},
      {v1::LOST_NONE, "superseded: the claim was lost; see `baton task history`\n"}};
  for (const auto& [cause, words] : causes) {
    FakeCluster cluster;
    add_task(cluster, 1, "");
    v1::LostClaim& claim = *cluster.lost.add_claim();
    claim.set_token(1);
    claim.set_cause(cause);
    const Ran ran = run_baton({"consume", "-q", "mail", "-n", "1", "--exec", "sleep 60"}, &cluster);
    CHECK(ran.code == 4);
    INFO(ran.err);
    CHECK(has(ran.err, words));
  }
}

TEST_CASE("a command whose output exceeds the result limit still succeeds") {
  FakeCluster cluster;
  add_task(cluster, 1, "");
  const Ran ran = run_baton(
      {"consume", "-q", "mail", "-n", "1", "-o", "jsonl", "--exec", "seq 300000; echo the end"},
      &cluster);
  CHECK(ran.code == 0);
  const Json row = lines(ran.out).at(0);
  CHECK(row["outcome"] == "done");
  const auto operations = cluster.operations();
  REQUIRE(operations.size() == 2);
  CHECK(operations[0].operation.kind() == v1::OUTPUT);
  CHECK(has(operations[0].bytes, "[baton: its output of 1988903 bytes"));
  CHECK(operations[1].operation.kind() == v1::ACK);
  const std::string& result = operations[1].bytes;
  CHECK(result.size() <= kResultBytesMax);
  CHECK(result.starts_with("1\n2\n3\n"));
  CHECK(result.ends_with("300000\nthe end\n"));
  const std::string left_out = std::to_string(row["result_left_out"].get<std::uint64_t>());
  CHECK(has(result, "\n[baton: " + left_out + " bytes left out]\n"));
  CHECK(has(ran.err, "its output of 1988903 bytes is more than the 1048576"));
}

TEST_CASE("a queue's output limit is capped at the result limit, for every task") {
  FakeCluster cluster;
  cluster.on_query = [](const v1::Query&) {
    v1::Answer answer;
    answer.mutable_queue()->mutable_settings()->set_output_bytes(8 * kResultBytesMax);
    return answer;
  };
  for (const std::uint64_t token : {1U, 2U}) add_task(cluster, token, "");
  const Ran ran = run_baton({"consume", "-q", "mail", "-n", "2", "--exec", "seq 200000"}, &cluster);
  CHECK(ran.code == 0);
  const auto operations = cluster.operations();
  REQUIRE(operations.size() == 4);
  for (const std::size_t ack : {1U, 3U}) {
    const auto& [operation, bytes] = operations[ack];
    CHECK(operations[ack - 1].operation.kind() == v1::OUTPUT);
    CHECK(operation.kind() == v1::ACK);
    CHECK(bytes.size() <= kResultBytesMax);
    CHECK(has(bytes, " bytes left out]\n"));
  }
}

TEST_CASE("a lease that was lost is exit code 4") {
  FakeCluster cluster;
  add_task(cluster, 1, "");
  v1::LostClaim& claim = *cluster.lost.add_claim();
  claim.set_token(1);
  claim.set_cause(v1::LOST_LEASE);
  const Ran ran = run_baton({"consume", "-q", "mail", "-n", "1", "--exec", "sleep 60"}, &cluster);
  CHECK(ran.code == 4);
  CHECK(ran.out == "17592186044418\tsuperseded\t\n");
}

TEST_CASE("the JSON of a consumed task has its non-default options") {
  FakeCluster cluster;
  add_task(cluster, 1, "plain");
  v1::Delivery& second = add_task(cluster, 2, "special");
  second.set_expiries(3);
  second.mutable_options()->set_priority(9);
  second.mutable_options()->set_type("letter");
  second.mutable_options()->set_order_key("alice");
  second.mutable_options()->set_key("\xff");
  const Ran ran = run_baton({"consume", "-q", "mail", "-n", "2", "-o", "jsonl"}, &cluster);
  CHECK(ran.code == 0);
  const auto tasks = lines(ran.out);
  REQUIRE(tasks.size() == 2);
  CHECK_FALSE(tasks[0].contains("priority"));
  CHECK_FALSE(tasks[0].contains("expiries"));
  CHECK(tasks[1]["priority"] == 9);
  CHECK(tasks[1]["type"] == "letter");
  CHECK(tasks[1]["order_key"] == "alice");
  CHECK(tasks[1]["key_base64"] == "/w==");
  CHECK(tasks[1]["expiries"] == 3);
}

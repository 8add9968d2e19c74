// The ledger's part of logs: which chunks it keeps, and what it tells readers and collectors.
#include "center/core/tasks/task_logs.h"
#include "tests/unit/center/ledger_driver.h"

namespace baton::center::test::logs_test {
namespace {

// One claimed task whose chunks are stored at lsn 1, 2, 3 and so on.
struct LoggedTask : LedgerDriver {
  explicit LoggedTask(std::uint64_t limit, QueueChange change = {}) : m(manager(1)) {
    change.log_bytes = limit;
    REQUIRE(set(change).ok());
    task = add(m);
    attach(m, 1);
    demand(m, 1, 1000);
    grant = grants().at(0);
  }

  ErrorCode write(std::uint64_t offset, std::uint32_t length) {
    Operation output = operation(++seq, OperationKind::kOutput, grant);
    output.result = {m.shard, Lsn(++lsn), length};
    output.log_offset = offset;
    output.log_length = length;
    return operate(m, 1, output).code;
  }
  void end(OperationKind kind, bool dead = false) {
    Operation last = operation(++seq, kind, grant);
    last.started = true;
    last.dead = dead;
    REQUIRE(operate(m, 1, last).code == ErrorCode::kOk);
    if (!grants().empty()) grant = grants()[0];
  }
  // Returns "FROM-TO@LSN " for each piece. Omitted bytes have lsn 0.
  std::string read(LogRequest request = {}) {
    request.task = task;
    const LogView found = ledger().locate_log(request);
    std::string text;
    for (std::size_t i = 0; i < found.places.size(); ++i) {
      const LogPiece& piece = found.page.pieces[i];
      text += std::to_string(piece.at.offset) + "-" + std::to_string(piece.end().offset) + "@" +
              std::to_string(found.places[i].lsn.value()) + " ";
    }
    return found.page.more ? text + "more" : text;
  }
  SettleVerdict verdict(std::uint64_t at) {
    return ledger().settle(task, grant.token, RecordKind::kOutput, m.shard, Lsn(at));
  }

  TestManager m;
  TaskId task;
  Grant grant;
  std::uint64_t seq = 0;
  std::uint64_t lsn = 0;
};

TEST_CASE("a chunk replaces those that it covers, and only new text is announced") {
  LoggedTask t(100);
  t.write(0, 10);
  t.write(10, 5);
  t.write(10, 12);
  CHECK(t.effects().outputs == std::vector<NewOutput>{{0, 15, 7}});
  t.write(0, 10);
  CHECK(t.effects().transitions.empty());
  CHECK(t.read() == "0-10@4 10-22@3 ");
  CHECK(t.read({.from = {t.grant.token, 8}, .bytes_max = 5}) == "8-10@4 10-13@3 more");
  CHECK(t.read({.bytes_max = 4, .last = true}) == "18-22@3 ");
  CHECK(t.verdict(2) == SettleVerdict::kDrop);
  CHECK(t.verdict(3) == SettleVerdict::kKeep);
  CHECK(t.verdict(5) == SettleVerdict::kOpen);

  t.lsn = 1;  // A record that was declared garbage is never taken.
  t.write(10, 20);
  CHECK(t.write(22, 0) == ErrorCode::kInvalidArgument);
  t.end(OperationKind::kAck);
  CHECK(t.write(22, 1) == ErrorCode::kClaimSuperseded);
  CHECK(t.read() == "0-10@4 10-22@3 ");
  CHECK(t.verdict(5) == SettleVerdict::kDrop);
}

TEST_CASE("head and tail of a log are kept, and its middle stays a while for followers") {
  LoggedTask t(12);
  for (std::uint64_t at = 0; at < 30; at += 10) t.write(at, 10);
  t.end(OperationKind::kAck);
  t.restart();
  CHECK(t.view(t.task).log_bytes == 12);
  CHECK(t.read() == "0-6@1 6-24@0 24-30@3 ");
  CHECK(t.read({.live = true}) == "0-10@1 10-20@2 20-30@3 ");
  CHECK(t.verdict(2) == SettleVerdict::kKeep);
  CHECK(t.ledger().tick_plan().next_deadline == kLogSurplusStays);
  t.pass(kLogSurplusStays);
  CHECK(t.read({.live = true}) == "0-10@1 10-20@0 20-30@3 ");
  CHECK(t.verdict(2) == SettleVerdict::kDrop);
}

TEST_CASE("a log goes with its task's row, but a follower still gets its end") {
  QueueChange change;
  SECTION("nothing is kept") { change.keep = KeepFinished::kNone; }
  SECTION("the log is over keep_bytes") { change.keep_bytes = 9; }
  LoggedTask t(100, change);
  t.write(0, 10);
  t.end(OperationKind::kAck);
  t.restart();
  CHECK(t.read().empty());
  CHECK(t.read({.live = true}) == "0-10@1 ");
  t.pass(kLogSurplusStays);
  CHECK(t.read({.live = true}).empty());
  CHECK(t.verdict(1) == SettleVerdict::kDrop);
}

TEST_CASE("a dead task keeps the logs of its attempts until it is discarded") {
  LoggedTask t(100);
  t.write(0, 10);
  t.end(OperationKind::kRelease);
  t.write(0, 3);
  t.end(OperationKind::kNack, true);
  t.pass(kLogSurplusStays);
  CHECK(t.read() == "0-10@1 0-3@2 ");
  CHECK(t.read({.last = true}) == "0-3@2 ");
  CHECK(t.read({.bytes_max = 3, .last = true, .all_attempts = true}) == "0-3@2 ");
  CHECK(t.read({.bytes_max = 7, .last = true, .all_attempts = true}) == "6-10@1 0-3@2 ");
  CHECK(t.read({.last = true, .all_attempts = true}) == "0-10@1 0-3@2 ");
  CHECK(t.ledger().locate_log({t.task, {t.grant.token}}).page.pieces.at(0).attempt == 2);
  t.act(TaskAction::kDiscard, t.task);
  CHECK(t.verdict(2) == SettleVerdict::kDrop);
}

TEST_CASE("a task's log has a bounded number of attempts and chunks") {
  LoggedTask t(10'000);
  for (std::size_t i = 0; i < kLogAttemptsMax; ++i) {
    t.write(0, 1);
    t.end(OperationKind::kRelease);
  }
  for (std::uint64_t at = 0; at < 600; ++at) t.write(at, 1);
  t.restart();
  CHECK(t.ledger().locate_log({t.task}).page.pieces.at(0).attempt == 2);
  std::size_t kept = 0;
  for (std::uint64_t at = 1; at <= t.lsn; ++at)
    kept += t.verdict(at) == SettleVerdict::kKeep ? 1U : 0U;
  CHECK(kept == kTaskLogItemsMax - kLogAttemptsMax);
  CHECK(t.verdict(kLogAttemptsMax + 1) == SettleVerdict::kKeep);
  CHECK(t.verdict(t.lsn) == SettleVerdict::kKeep);
}

}  // namespace
}  // namespace baton::center::test::logs_test

// Checkpoints in pieces: which saves fit, and how long the managers must keep each piece.
#include "tests/unit/center/flow_world.h"

namespace baton::center::test::pieces_test {
namespace {

using namespace std::chrono_literals;
using enum TaskState;
using Sizes = std::vector<std::uint32_t>;

struct PiecesWorld : FlowWorld {
  ErrorCode try_piece(const Grant& grant, std::uint32_t keep, std::uint32_t bytes,
                      std::uint64_t number = 0) {
    return try_to(OperationKind::kSave, grant,
                  {.save_number = number, .workflow = WorkflowOptions{.keep = keep}}, bytes);
  }
  // Returns the place of the new piece.
  Lsn piece(const Grant& grant, std::uint32_t keep, std::uint32_t bytes, std::uint64_t number = 0) {
    REQUIRE(try_piece(grant, keep, bytes, number) == ErrorCode::kOk);
    return Lsn(seq);
  }
  Sizes sizes(TaskId task) { return workflow(task).piece_bytes; }
  SettleVerdict verdict(const Grant& grant, Lsn place) {
    return ledger().settle(grant.task, grant.token, RecordKind::kCheckpoint, m.shard, place);
  }
};

TEST_CASE_METHOD(PiecesWorld, "a save keeps the first pieces and adds one") {
  const Grant first = run();
  for (std::uint32_t keep = 0; keep < 3; ++keep) piece(first, keep, 10 + keep);
  piece(first, 1, 30);
  nack(first);
  restart();
  const Grant second = claim(first.task);
  CHECK(second.checkpoint_pieces == 2);
  CHECK_FALSE(second.checkpoint);
  CHECK(sizes(first.task) == Sizes{10, 30});
  CHECK(view(first.task).checkpoint_bytes == 40);
}

TEST_CASE_METHOD(PiecesWorld, "a save that does not fit the checkpoint changes nothing") {
  const Grant grant = run();
  SECTION("more pieces than there are") {
    piece(grant, 0, 10);
    CHECK(try_piece(grant, 2, 5) == ErrorCode::kConflict);
  }
  SECTION("a whole checkpoint on pieces") {
    piece(grant, 0, 10);
    CHECK(try_to(OperationKind::kSuspend, grant, {.delay = 1s}, 5) == ErrorCode::kConflict);
  }
  SECTION("a piece on a whole checkpoint") {
    save(grant, {}, 10);
    CHECK(try_piece(grant, 0, 5) == ErrorCode::kConflict);
  }
  CHECK(view(grant.task).checkpoint_bytes == 10);
  CHECK(state(grant.task) == kClaimed);
}

TEST_CASE_METHOD(PiecesWorld, "a save that was refused is refused again when it would fit") {
  const Grant grant = run();
  Operation early = operation(9, OperationKind::kSave, grant);
  early.checkpoint = true;
  early.result = {m.shard, Lsn(9), 5};
  early.workflow = WorkflowOptions{.keep = 1};
  CHECK(operate(m, 1, early).code == ErrorCode::kConflict);
  piece(grant, 0, 10);
  restart();
  CHECK(operate(m, 1, early).code == ErrorCode::kConflict);
}

TEST_CASE_METHOD(PiecesWorld, "a late save is ignored, even if it fits no longer") {
  const Grant grant = run();
  piece(grant, 0, 10, 1);
  piece(grant, 1, 11, 2);
  piece(grant, 2, 12, 3);
  piece(grant, 0, 33, 4);
  piece(grant, 2, 12, 3);
  save(grant, {.save_number = 1});
  CHECK(sizes(grant.task) == Sizes{33});
}

TEST_CASE_METHOD(PiecesWorld, "a piece is kept until a save drops it or its task is forgotten") {
  REQUIRE(set({.keep_payload_bytes = 0}).ok());
  const Grant first = run();
  const Lsn stays = piece(first, 0, 10);
  const Lsn goes = piece(first, 1, 11);
  nack(first);
  CHECK(verdict(first, goes) == SettleVerdict::kKeep);
  const Grant second = claim(first.task);
  piece(second, 1, 12);
  CHECK(effects().freed.at(0).at == goes.value());
  CHECK(verdict(first, goes) == SettleVerdict::kDrop);

  ack(second, 5);
  CHECK(verdict(first, stays) == SettleVerdict::kKeep);
  CHECK(ledger().find_queue("q").value().finished_kept_bytes == 10 + 12 + 5);
  REQUIRE(set({.keep_bytes = 26}).ok());
  settle();
  CHECK(verdict(first, stays) == SettleVerdict::kDrop);
}

TEST_CASE_METHOD(PiecesWorld, "the time to live ends with the first piece") {
  const Grant grant = run({.time_to_live = 1s});
  piece(grant, 0, 10);
  pass(2s);
  REQUIRE(try_to(OperationKind::kRelease, grant, {}, 0) == ErrorCode::kOk);
  CHECK(state(grant.task) == kReady);
}

TEST_CASE_METHOD(PiecesWorld, "a redrive is counted, and is forced only until the next save") {
  const Grant grant = run();
  piece(grant, 0, 10);
  REQUIRE(try_to(OperationKind::kNack, grant, {.dead = true}, 0) == ErrorCode::kOk);
  act(TaskAction::kForceRedrive, grant.task);
  CHECK(workflow(grant.task).forced);
  piece(claim(grant.task), 1, 10);
  CHECK(workflow(grant.task).redrives == 1);
  CHECK_FALSE(workflow(grant.task).forced);
}

TEST_CASE_METHOD(PiecesWorld, "a child's outcome is kept until a save says that it was read") {
  const Grant first = run();
  const TaskId child = await_child(first);
  REQUIRE(wait_for_news(first, 0, {.children = true}) == kBlocked);
  ack(claim(child));
  const Grant second = claim(first.task);
  save(second, {.step = true, .workflow = WorkflowOptions{.keep = 0}});
  CHECK(is_kept(child));
  save(second, {.workflow = WorkflowOptions{.keep = 1, .children_read = true}});
  CHECK_FALSE(is_kept(child));
}

}  // namespace
}  // namespace baton::center::test::pieces_test

#include "common/raft/proposal_window.h"

#include "tests/support/catch.h"

namespace proposal_window_test {

using namespace baton;
using namespace std::chrono_literals;

struct Window : ProposalWindow {
  Window() { proposed(start); }

  const MonoTime start = MonoTime() + 1h;
};

TEST_CASE_METHOD(Window, "a small entry waits only while another is uncommitted") {
  CHECK(may_propose(0, {.tasks = 1}, start));
  CHECK_FALSE(may_propose(1, {.tasks = kLargeTasks - 1, .bytes = kLargeBytes - 1}, start));
}

TEST_CASE_METHOD(Window, "a large entry follows an uncommitted one at once") {
  CHECK(may_propose(1, {.tasks = kLargeTasks}, start));
  CHECK(may_propose(1, {.tasks = 1, .bytes = kLargeBytes}, start));
}

TEST_CASE_METHOD(Window, "a small entry may follow one whose commit is slow") {
  CHECK_FALSE(may_propose(1, {.tasks = 1}, start + kSlowCommit - 1ms));
  CHECK(may_propose(1, {.tasks = 1}, start + kSlowCommit));
}

TEST_CASE_METHOD(Window, "a third entry waits, however large and late it is") {
  CHECK_FALSE(may_propose(2, {.tasks = kLargeTasks, .bytes = kLargeBytes}, start + 1s));
}

}  // namespace proposal_window_test

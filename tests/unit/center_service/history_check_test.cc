#include "center/service/replicas/history_check.h"

#include "tests/support/catch.h"

using namespace baton;
using namespace baton::center;

namespace {

constexpr MemberId kSelf{1};
constexpr std::uint64_t kOwnHash = 1000;
constexpr std::uint64_t kOtherHash = 2000;

Configuration with_voters(std::uint64_t voters, std::uint64_t learners = 0) {
  Configuration configuration;
  for (std::uint64_t id = 1; id <= voters + learners; ++id)
    configuration.members.push_back({.id = MemberId(id), .name = "", .voter = id <= voters});
  return configuration;
}

v1::CenterReport report_of(std::uint64_t id, std::uint64_t index, std::uint64_t hash,
                           std::uint64_t agrees_with = 0) {
  v1::CenterReport report;
  report.set_id(id);
  report.set_index(index);
  report.set_state_hash(hash);
  if (agrees_with != 0) report.add_agrees_with(agrees_with);
  return report;
}

HistoryCheck checked_up_to(std::uint64_t last) {
  HistoryCheck check;
  check.heard(report_of(2, 0, 0));
  for (std::uint64_t index = 1; index <= last; ++index) check.applied(Lsn(index), kOwnHash);
  return check;
}

}  // namespace

TEST_CASE("an equal hash at a recent entry verifies both centers, and is reported") {
  HistoryCheck check = checked_up_to(10);

  check.heard(report_of(2, 7, kOwnHash));
  check.heard(report_of(3, 9, kOtherHash));

  CHECK(check.verified_index(MemberId(2)) == Lsn(7));
  CHECK(check.verified_index(MemberId(3)) == Lsn());
  v1::CenterReport own;
  check.fill(own);
  v1::CenterReport expected = report_of(0, 10, kOwnHash, 2);
  expected.set_verified_index(7);
  CHECK(own.DebugString() == expected.DebugString());
}

TEST_CASE("the first report is compared with the last entry before it") {
  HistoryCheck check;
  check.applied(Lsn(5), kOwnHash);

  check.heard(report_of(2, 5, kOwnHash));

  CHECK(check.verified_index() == Lsn(5));
}

TEST_CASE(
    "a center that lags compares the earliest report that is ahead, unless it jumps over it") {
  HistoryCheck check = checked_up_to(1);
  check.heard(report_of(2, 2, kOwnHash));
  check.heard(report_of(2, 50, kOwnHash));
  check.applied(Lsn(2), kOwnHash);
  CHECK(check.verified_index() == Lsn(2));

  check.heard(report_of(2, 60, kOwnHash));
  check.applied(Lsn(70), kOwnHash);
  CHECK(check.verified_index() == Lsn(2));

  check.heard(report_of(2, 71, kOwnHash));
  check.applied(Lsn(71), kOwnHash);
  CHECK(check.verified_index() == Lsn(71));
}

TEST_CASE("a report of an entry that is no longer remembered proves nothing") {
  HistoryCheck check = checked_up_to(HistoryCheck::kRemembered + 1);

  check.heard(report_of(2, 1, kOtherHash, 3));
  check.heard(report_of(3, 1, kOtherHash, 2));

  CHECK_FALSE(check.outvoted_at(with_voters(3), kSelf));
}

TEST_CASE("a center is outvoted only by a majority of voters that agree and were found to differ") {
  HistoryCheck check = checked_up_to(10);
  check.heard(report_of(2, 8, kOtherHash, 3));
  CHECK_FALSE(check.outvoted_at(with_voters(3), kSelf));

  check.heard(report_of(3, 9, kOtherHash, 2));

  CHECK(check.outvoted_at(with_voters(3), kSelf) == Lsn(8));
  CHECK_FALSE(check.outvoted_at(with_voters(5), kSelf));
  CHECK_FALSE(check.outvoted_at(with_voters(1, 2), kSelf));
  check.forget_all_but(with_voters(2));
  CHECK_FALSE(check.outvoted_at(with_voters(3), kSelf));
}

TEST_CASE("three different histories outvote nobody") {
  HistoryCheck check = checked_up_to(10);

  check.heard(report_of(2, 10, kOtherHash));
  check.heard(report_of(3, 10, kOtherHash + 1));

  CHECK_FALSE(check.outvoted_at(with_voters(3), kSelf));
}

TEST_CASE("a sole voter outvotes its standby") {
  HistoryCheck check = checked_up_to(10);

  check.heard(report_of(1, 10, kOtherHash));

  CHECK(check.outvoted_at(with_voters(1, 1), MemberId(2)) == Lsn(10));
}

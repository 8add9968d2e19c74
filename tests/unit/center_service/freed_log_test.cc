#include "center/service/figures/freed_log.h"

#include <vector>

#include "tests/support/catch.h"

namespace baton::center::freed_log_test {
namespace {

v1::FreedAnswer freed_after(FreedLog& log, std::uint64_t index) {
  v1::FreedQuery query;
  query.set_after(index);
  query.add_shard(1);
  return log.answer(query).freed();
}

TEST_CASE("a run of freed payloads is one range, and every reader gets it once") {
  FreedLog log{Lsn(10)};
  for (std::uint64_t i = 1; i <= 1000; ++i) {
    log.add(Lsn(10 + i), std::vector<Freed>{{ShardId(1), 1, i, 500'000}, {ShardId(2), 1, i, 7}});
  }
  for (int reader = 0; reader < 2; ++reader) {
    const v1::FreedAnswer told = freed_after(log, 10);
    REQUIRE(told.range_size() == 1);
    CHECK(told.range(0).last() == 1000);
    CHECK(told.range(0).records() == 1000);
    CHECK(told.range(0).bytes() == 500'000'000);
  }
  log.add(Lsn(1011), std::vector<Freed>{{ShardId(1), 1, 1001, 5}});
  const v1::FreedAnswer later = freed_after(log, 1010);
  REQUIRE(later.range_size() == 1);
  CHECK(later.range(0).first() == 1001);
  CHECK(freed_after(log, 1011).range_size() == 0);
}

TEST_CASE("scattered records are told in a bounded answer, until the log has to forget them") {
  FreedLog log{Lsn(10)};
  CHECK(freed_after(log, 9).incomplete());
  CHECK(freed_after(log, 11).incomplete());
  std::vector<Freed> scattered;
  for (std::uint64_t i = 1; i <= FreedLog::kRangesKept; ++i)
    scattered.push_back({ShardId(1), 0, 1000 * i, 1});
  log.add(Lsn(11), scattered);

  const v1::FreedAnswer told = freed_after(log, 10);
  std::uint64_t records = 0;
  for (const v1::FreedRange& range : told.range()) records += range.records();
  CHECK(records == scattered.size());
  CHECK(told.range().size() <= static_cast<int>(FreedLog::kRangesTold));

  log.add(Lsn(12), std::vector<Freed>{{ShardId(1), 0, 1, 1}});
  CHECK(freed_after(log, 10).incomplete());
  CHECK(freed_after(log, 11).range_size() == 1);
}

}  // namespace
}  // namespace baton::center::freed_log_test

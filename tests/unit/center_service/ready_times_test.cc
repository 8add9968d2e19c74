#include "center/service/ready_times.h"

#include "tests/unit/center/ledger_driver.h"

namespace baton::center::ready_times_test {

using namespace std::chrono_literals;

TEST_CASE("more delayed tasks than can be noted do not hide one that has waited for long") {
  test::LedgerDriver ledger;
  ledger.add(ledger.manager(1));
  Transition due = ledger.effects().transitions.at(0);
  due.first = TaskId(ShardId(2), Offset(1));
  due.count = ReadyTimes::kTasksMax + 1;
  due.from = TaskState::kDelayed;

  ReadyTimes times;
  times.start(MonoTime());
  times.add({due}, MonoTime() + 1h);
  CHECK(times.longest_wait(ledger.ledger(), due.queue, 1h, MonoTime() + 1h) == 1h);
}

}  // namespace baton::center::ready_times_test

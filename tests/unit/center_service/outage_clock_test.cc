#include "center/service/replicas/outage_clock.h"

#include "common/storage/segments/store.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace baton::center::outage_clock_test {

using namespace std::chrono_literals;

TEST_CASE("after a restart, an outage is measured from a reading of the last term, or not at all") {
  sim::SimScheduler scheduler(1);
  sim::SimNetwork network(scheduler);
  sim::SimLoop loop(scheduler, "center");
  sim::SimWorker worker(loop, sim::SimWorker::Mode::kInline);
  sim::SimTransport transport(network, loop, "center");
  sim::SimEnv disk;
  DurableEnv env(disk);
  testing::CapturingLogger logger;
  const NodeContext context{loop, worker, transport, disk, logger, 1, nullptr, Uuid{1, 1}};
  const auto store = Store::open(env, "/store").value();

  OutageClock before(context, *store);
  before.keep({Term(1), 100s}, loop.now());
  scheduler.run_for(5s);
  // The second term has missed those seconds.
  const bool is_kept = GENERATE(true, false);
  if (is_kept) before.keep({Term(2), 100s}, loop.now());
  scheduler.run_for(60s);

  OutageClock after(context, *store);
  REQUIRE(after.load().ok());
  const Millis away = after.away({Term(2), 100s}, std::nullopt);
  CHECK(away <= 60s);
  CHECK((away > 59s) == is_kept);

  // The last entry came after 10 of the 60 seconds, of which the leader's slow clock counted 9.
  const Millis since_entry = after.away({Term(2), 109s}, std::nullopt);
  CHECK(since_entry <= 50s);
  CHECK((since_entry > 49s) == is_kept);
}

}  // namespace baton::center::outage_clock_test

#include "programs/node/top_queues.h"

#include "common/base/limits.h"
#include "tests/support/catch.h"

namespace baton::node {
namespace {

// Queues a, b and c, scraped once while empty. Only one can have its own label.
struct ThreeQueues {
  ThreeQueues() {
    for (std::uint32_t i = 0; i < queues.size(); ++i) {
      queues[i].id = QueueId(i + 1);
      queues[i].name = std::string(1, static_cast<char>('a' + i));
    }
    scrape();
  }
  void scrape(Duration later = std::chrono::seconds(15)) {
    now += later;
    const std::vector<center::QueueView> chosen = top.choose(queues, now);
    REQUIRE(chosen.size() == 2);
    named = chosen.front().name;
    others = chosen.back();
  }

  std::vector<center::QueueView> queues{3};
  TopQueues top{1};
  MonoTime now{};
  std::string named;
  center::QueueView others;
};

TEST_CASE_METHOD(ThreeQueues, "the most active queue is named and the others are summed") {
  queues[0].ready = 2;
  queues[0].oldest_ready = Millis(70);
  queues[1].done = 100;
  queues[2].ready = 3;
  queues[2].oldest_ready = Millis(50);
  scrape();
  CHECK(named == "b");
  CHECK(others.ready == 5);
  CHECK(others.oldest_ready == Millis(70));
  CHECK(others.done == 0);
  CHECK_FALSE(validate_queue_name(others.name).ok());
}

TEST_CASE_METHOD(ThreeQueues,
                 "a queue that only fails is active, and the others' failures add up") {
  queues[0].ready = 20;
  queues[0].timed_out_attempts = queues[0].failures_in_a_row = 3;
  queues[1].failed_attempts = 100;
  queues[2].failed_attempts = queues[2].failures_in_a_row = queues[2].retrying = 2;
  scrape();
  CHECK(named == "b");
  CHECK(others.retrying == 2);
  CHECK(others.failed_attempts == 2);
  CHECK(others.timed_out_attempts == 3);
  CHECK(others.failures_in_a_row == 3);
}

TEST_CASE_METHOD(ThreeQueues, "a queue keeps its name against its like, but not when long idle") {
  queues[0].done = 100;
  queues[1].done = 120;
  scrape();
  CHECK(named == "a");
  queues[2].done = 10;
  scrape(std::chrono::hours(2));
  CHECK(named == "c");
}

TEST_CASE_METHOD(ThreeQueues, "counters of the other queues neither fall nor jump") {
  queues[0].done = 100;
  queues[1].done = 10;
  queues[2].done = 5;
  scrape();
  CHECK(others.done == 15);
  queues[0].done += 1;
  queues[1].done += 1000;
  scrape();
  CHECK(named == "b");
  CHECK(others.done == 16);
  queues[2].done = 2;  // removed and made again
  scrape();
  CHECK(others.done == 18);
  queues.pop_back();
  scrape();
  CHECK(others.done == 18);
}

}  // namespace
}  // namespace baton::node

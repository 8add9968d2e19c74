// StatusService against scripted sources: what it asks, how often, and what it says when they are silent.
#include "manager/service/status/status_service.h"

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "tests/support/catch.h"
#include "tests/support/fake_outbox.h"
#include "tests/support/sim_loop.h"
#include "tests/unit/manager/service/line_logger.h"

namespace baton::manager::status_service_test {

using namespace std::chrono_literals;
using Query = v1::Query;

struct StatusBench {
  StatusBench() {
    queue.set_name("mail");
    service.center_opened();
  }
  ~StatusBench() { loop.kill(); }

  warnings::Sources sources() {
    const auto ask_center = [this](const Query& query, const std::string&, Duration,
                                   const warnings::Sources::Answered& done) {
      ++asked[query.what_case()];
      if (silent.contains(query.what_case())) return;
      if (query.has_type_list()) return done({ErrorCode::kUnsupportedVersion, "too old"}, {});
      v1::Answer answer;
      if (query.has_queue_list()) *answer.mutable_queues()->add_queue() = queue;
      if (query.has_task_list()) {
        v1::TaskInfo& task = *answer.mutable_tasks()->add_task();
        task.set_task(17);
        task.set_queue("mail");
      }
      context.call_after(1ms, [done, answer] { done({}, answer); });
    };
    const auto outage = [this] {
      warnings::Outage facts;
      if (lost_at) facts.away_for = loop.now() - *lost_at;
      return facts;
    };
    return {ask_center, [this](const auto&, const auto&, const auto& done) { done(topics); },
            [] { return warnings::OwnFacts{}; }, outage, [this] { return elects; }};
  }

  void ask() { REQUIRE(service.on_query({outbox, 1, 1}).ok()); }
  v1::StatusReport report_after(Duration time) {
    outbox.sent.clear();
    ask();
    scheduler.run_for(time);
    REQUIRE(outbox.sent.size() == 1);
    return outbox.messages<v1::Answer>().at(0).report();
  }

  sim::SimScheduler scheduler{1};
  sim::SimLoop loop{scheduler, "m1"};
  LineLogger logger;
  Random random{1};
  ManagerMetrics metrics;
  std::shared_ptr<int> alive = std::make_shared<int>();
  ServiceContext context{loop, logger, random, metrics, alive};
  FakeOutbox outbox;
  v1::QueueInfo queue;
  v1::TopicAnswer topics;
  std::map<Query::WhatCase, int> asked;
  std::set<Query::WhatCase> silent;
  std::optional<MonoTime> lost_at;
  bool elects = false;
  StatusService service{context, sources()};
};

TEST_CASE_METHOD(StatusBench, "status: what an old center lacks does not make the report partial") {
  const v1::StatusReport report = report_after(100ms);
  CHECK((report.warning().empty() && !report.partial() && report.totals().queues() == 1));
}

TEST_CASE_METHOD(StatusBench, "status: a hundred requests in a second share a few reports") {
  for (int i = 0; i < 100; ++i) {
    ask();
    scheduler.run_for(10ms);
  }
  scheduler.run_for(1s);
  CHECK(outbox.sent.size() == 100);
  CHECK(asked[Query::kQueueList] <= 5);
}

TEST_CASE_METHOD(StatusBench, "status: a report shows what was changed just before the request") {
  CHECK(report_after(20ms).warning().empty());
  queue.set_held(1);
  const v1::Warning warning = report_after(1s).warning().at(0);
  CHECK((warning.kind() == "tasks_held" && warning.task() == 17));
}

TEST_CASE_METHOD(StatusBench, "status: dead tasks are read again when their counts change") {
  queue.set_dead(1);
  for (int i = 0; i < 3; ++i) CHECK(report_after(1s).warning().at(0).kind() == "tasks_dead");
  CHECK(asked[Query::kTaskList] == 1);
  queue.set_dead(2);
  report_after(1s);
  CHECK(asked[Query::kTaskList] == 2);
  queue.set_dead(0);
  CHECK(report_after(1s).warning().empty());
}

TEST_CASE_METHOD(StatusBench,
                 "status: a silent query makes the report partial, and keeps the rest") {
  silent = {Query::kConsumerList};
  queue.set_paused(true);
  const v1::StatusReport report = report_after(3s);
  CHECK((report.partial() && report.warning().at(0).kind() == "queue_paused"));
}

TEST_CASE_METHOD(StatusBench, "status: a center that answers nothing is an outage") {
  for (int what = 0; what < 64; ++what) silent.insert(static_cast<Query::WhatCase>(what));
  CHECK(report_after(3s).warning().at(0).text().contains("The center does not answer."));
}

TEST_CASE_METHOD(StatusBench, "status: an election is waited for, and an outage is told at once") {
  lost_at = loop.now();
  elects = true;
  ask();
  scheduler.run_for(2s);
  CHECK(outbox.sent.empty());
  lost_at.reset();
  elects = false;
  service.center_opened();
  scheduler.run_for(100ms);
  CHECK(outbox.messages<v1::Answer>().at(0).report().warning().empty());

  lost_at = loop.now();
  scheduler.run_for(1s);
  CHECK(report_after(10ms).warning().at(0).kind() == "center_away");
}

TEST_CASE_METHOD(StatusBench, "status: a single request finds a subscription that stands still") {
  v1::TopicInfo& topic = *topics.add_topic();
  topic.set_leader("m1");
  topic.add_subscription()->set_lag(1);
  const v1::StatusReport report = report_after(3s);
  CHECK((!report.partial() && report.warning().rbegin()->kind() == "subscription_stalled"));
}

}  // namespace baton::manager::status_service_test

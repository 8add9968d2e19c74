// The rules that turn facts into the warnings of the status.
#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "manager/service/status/report.h"
#include "manager/service/status/topic_watch.h"
#include "tests/support/catch.h"

namespace baton::manager::warnings::status_test {

using namespace std::chrono_literals;
using client::Severity;
using Names = std::vector<std::string>;

constexpr std::int64_t kNow = 1'800'000'000'000;

// Three hosts, each with a center and a manager, and one worker that waits on the queue "mail".
Facts well(std::uint32_t copies = 3) {
  Facts facts{.now = {kNow}, .own = {.name = "m1"}};
  facts.center.set_voters(3);
  facts.center.set_tolerates(1);
  facts.center.set_replicas(copies);
  for (const std::string n : {"1", "2", "3"}) {
    v1::ManagerInfo& manager = facts.managers.emplace_back();
    manager.set_name("m" + n);
    manager.set_address("h" + n + ".example:7101");
    manager.set_up(true);
    v1::CenterMember& center = facts.centers.emplace_back();
    center.set_name("c" + n);
    center.set_address("h" + n + ".example:7100");
    center.set_role(v1::CENTER_VOTER);
    center.set_state(v1::CENTER_UP);
    v1::ShardInfo& shard = facts.shards.emplace_back();
    shard.set_owner("m" + n);
    shard.set_leader("m" + n);
    shard.set_state(v1::SHARD_OK);
    for (const char* holder : {"m1", "m2", "m3"}) shard.add_copy()->set_manager(holder);
  }
  facts.past.emplace().set_step_ms(10'000);
  facts.past->set_last_step_ms(10'000);
  facts.past->add_done(1);
  facts.queues.emplace_back().set_name("mail");
  facts.workers.emplace_back().set_connected(true);
  facts.workers[0].add_queue("mail");
  facts.has_all_queues = facts.has_all_workers = facts.has_all_topics = true;
  return facts;
}

void lose_m3(Facts& facts) {
  facts.managers[2].set_up(false);
  facts.managers[2].set_since_wall_ms(kNow - 124'000);
  facts.managers[2].set_waiting(1204);
  for (v1::ShardInfo& shard : facts.shards) shard.set_state(v1::SHARD_DEGRADED);
  facts.center.set_shards_degraded(3);
}

void lose_c3(Facts& facts) {
  facts.centers[2].set_state(v1::CENTER_DOWN);
  facts.center.set_tolerates(0);
}

void lose_h3(Facts& facts) {
  lose_m3(facts);
  lose_c3(facts);
}

void add_agent(Facts& facts, const char* name, v1::AgentState state) {
  v1::ConsumerInfo& agent = facts.workers.emplace_back();
  agent.set_name(name);
  agent.add_queue("mail");
  agent.set_connected(state != v1::AGENT_OFFLINE);
  agent.mutable_agent()->set_state(state);
}

void wait_long(Facts& facts) {
  facts.queues[0].set_ready(2);
  facts.queues[0].set_oldest_ready_ms(75'000);
}

void stall(Facts& facts, v1::ExplainCode because, v1::QueueFlow flow = v1::FLOW_STOPPED) {
  wait_long(facts);
  facts.queues[0].set_flow(flow);
  facts.queues[0].set_stalled_ms(75'000);
  facts.queues[0].set_stalled_task(17);
  facts.queues[0].set_stalled_because(because);
  facts.queues[0].set_stalled_reason("task 16 is dead");
}

void fail(Facts& facts, std::uint64_t in_a_row, std::uint64_t ago_ms = 0) {
  facts.queues[0].set_failed_attempts(9);
  facts.queues[0].set_failures_in_a_row(in_a_row);
  facts.queues[0].set_last_failure("no route");
  facts.queues[0].set_last_failure_ms(ago_ms);
}

v1::TypeInfo& add_type(Facts& facts, const char* name, std::uint64_t unserved = 0) {
  v1::TypeInfo& type = facts.types.emplace_back();
  type.set_queue("mail");
  type.set_type(name);
  type.set_waiting(unserved);
  type.set_ready(unserved);
  type.set_unserved(unserved != 0);
  return type;
}

WatchedTopic& add_topic(Facts& facts) {
  WatchedTopic& topic = facts.topics.emplace_back();
  topic.info.set_name("orders");
  topic.info.add_subscription()->set_queue("mail");
  return topic;
}

std::string kinds_of(const Facts& facts) {
  std::string kinds;
  for (const client::Warning& one : draft_report(facts).report.warnings)
    kinds += (kinds.empty() ? "" : " ") + one.kind;
  return kinds;
}

client::Warning only_warning(const Facts& facts) {
  const client::StatusReport report = draft_report(facts).report;
  INFO(kinds_of(facts));
  REQUIRE(report.warnings.size() == 1);
  return report.warnings[0];
}

std::string fact_of(const client::Warning& warning, const std::string& name) {
  for (const client::WarningFact& fact : warning.facts) {
    if (fact.name == name) return fact.number ? std::to_string(*fact.number) : fact.text;
  }
  return {};
}

struct Case {
  const char* situation;
  const char* kinds;
  std::function<void(Facts&)> change;
};

TEST_CASE("status: each situation has its warnings, in the order of harm") {
  // clang-format off
  const std::vector<Case> cases{
      {"all is well", "", [](Facts&) {}},
      {"a manager is down on a host that lives", "manager_down", lose_m3},
      {"a center is down on a host that lives", "center_down", lose_c3},
      {"a host is down", "host_down", lose_h3},
      {"its agent is lost too", "host_down", [](Facts& f) { lose_h3(f); add_agent(f, "H3", v1::AGENT_OFFLINE); }},
      {"another agent is lost too", "host_down agent_offline", [](Facts& f) { lose_h3(f); add_agent(f, "h", v1::AGENT_OFFLINE); }},
      {"a worker still runs there", "manager_down center_down",
       [](Facts& f) { lose_h3(f); f.workers[0].mutable_profile()->set_host("h3"); }},
      {"the manager there is only cut off", "manager_cut_off shards_degraded center_down",
       [](Facts& f) { lose_h3(f); f.managers[2].mutable_health()->add_cannot_reach("m1"); }},
      {"the centers did not answer", "manager_down", [](Facts& f) { lose_m3(f); f.centers.clear(); }},
      {"both use the loopback address", "manager_down center_down",
       [](Facts& f) { lose_h3(f); f.managers[2].set_address("localhost:1"); f.centers[2].set_address("[::1]:2"); }},
      {"both use a loopback address of their own", "host_down",
       [](Facts& f) { lose_h3(f); f.managers[2].set_address("127.0.0.3:1"); f.centers[2].set_address("127.0.0.3:2"); }},
      {"a shard elsewhere is degraded too", "manager_down shards_degraded",
       [](Facts& f) { lose_m3(f); f.shards[0].mutable_copy(2)->set_manager("m4"); }},
      {"a drained manager is off", "manager_drained",
       [](Facts& f) { f.managers[2].set_up(false); f.managers[2].set_drain(v1::DRAIN_DRAINED); }},
      {"a manager drains", "manager_draining", [](Facts& f) { f.managers[2].set_drain(v1::DRAIN_DRAINING); }},
      {"another manager leads a shard", "waits_to_lead", [](Facts& f) { f.shards[1].set_leader("m1"); }},
      {"because of a full disk", "disk_full",
       [](Facts& f) { f.shards[1].set_leader("m1"); f.managers[1].mutable_health()->set_disk_full(true); }},
      {"a center's disk is slow", "disk_slow", [](Facts& f) { f.centers[1].mutable_health()->set_disk_slow(true); }},
      {"a center is behind", "center_behind", [](Facts& f) { f.centers[1].set_state(v1::CENTER_BEHIND); }},
      {"a center is doubtful", "center_doubtful", [](Facts& f) { f.centers[1].set_state(v1::CENTER_DOUBTFUL); }},
      {"a center is cut off", "center_cut_off", [](Facts& f) { f.centers[1].mutable_health()->add_cannot_reach("c3"); }},
      {"two centers vote", "two_voters", [](Facts& f) { f.center.set_voters(2); }},
      {"memory is short", "memory_filling", [](Facts& f) { f.center.mutable_memory()->set_explanation("add workers"); }},
      {"memory is full", "memory_full", [](Facts& f) {
         f.center.mutable_memory()->set_explanation("add workers");
         f.center.mutable_memory()->set_state(v1::MEMORY_REFUSING);
         f.own.refuses_tasks = true; }},
      {"a shard lacks its majority", "sends_refused shards_unavailable",
       [](Facts& f) { f.center.set_shards_unavailable(1); f.own.refuses_tasks = true; }},
      {"one manager is left, and nothing is done", "all_stopped shards_unavailable manager_down manager_down", [](Facts& f) {
         f.center.set_shards_unavailable(3);
         f.managers[1].set_up(false);
         f.managers[2].set_up(false);
         f.past->add_done(0); }},
      {"a restore is unfinished", "missing_copies missing_centers restore_hold",
       [](Facts& f) { f.center.set_missing_copies(2); f.center.set_missing_centers(2); f.center.set_restore_hold(true); }},
      {"data may be lost", "audit_violation write_dropped", [](Facts& f) { f.center.set_audit_violations(1); f.own.dropped_writes = 1; }},
      {"a backup is 30 h old", "", [](Facts& f) { f.center.set_last_backup_wall_ms(kNow - 108'000'000); }},
      {"it is older", "backup_old", [](Facts& f) { f.center.set_last_backup_wall_ms(kNow - 108'000'001); }},
      {"an upgrade is unfinished", "upgrade_unfinished", [](Facts& f) { f.center.set_feature_level(7); f.center.set_feature_level_max(8); }},

      {"there is neither work nor a worker", "", [](Facts& f) { f.workers.clear(); }},
      {"there is work but no worker", "all_stopped no_workers", [](Facts& f) { f.workers.clear(); wait_long(f); add_type(f, "send", 2); }},
      {"the user sees only some queues", "no_workers", [](Facts& f) { f.workers.clear(); wait_long(f); f.sees_all = false; }},
      {"the center has just come back", "", [](Facts& f) { f.workers.clear(); wait_long(f); f.back_for = 4s; }},
      {"the last agent is lost", "all_stopped no_workers", [](Facts& f) { f.workers.clear(); add_agent(f, "a", v1::AGENT_OFFLINE); }},
      {"an agent is overloaded", "agent_overloaded", [](Facts& f) { add_agent(f, "a", v1::AGENT_OVERLOADED); }},
      {"tasks wait beside an idle agent", "passed_over", [](Facts& f) { add_agent(f, "a", v1::AGENT_IDLE); wait_long(f); }},
      {"a queue is busy", "", [](Facts& f) { stall(f, v1::EXPLAIN_NO_CONSUMER, v1::FLOW_BUSY); }},
      {"a queue is slow", "queue_slow", [](Facts& f) { stall(f, v1::EXPLAIN_ORDER_KEY, v1::FLOW_SLOW); }},
      {"a held task stops a queue", "queue_stopped", [](Facts& f) { stall(f, v1::EXPLAIN_DECISION); f.queues[0].set_held(1); }},
      {"and nothing else is done", "all_stopped queue_stopped", [](Facts& f) { stall(f, v1::EXPLAIN_DECISION); f.past->set_done(0, 0); }},
      {"failures stop a queue", "queue_stopped", [](Facts& f) { stall(f, v1::EXPLAIN_TURN); fail(f, 9); }},
      {"nobody knows the only function", "unknown_function", [](Facts& f) { stall(f, v1::EXPLAIN_NO_CONSUMER); add_type(f, "send", 2); }},
      {"the queue's worker is restarting", "", [](Facts& f) { add_type(f, "send", 2); }},
      {"it does not come back", "unknown_function", [](Facts& f) { add_type(f, "send", 2); wait_long(f); }},
      {"it knows other functions", "unknown_function", [](Facts& f) { add_type(f, "send", 2); add_type(f, "remind").set_workers(1); }},
      {"other tasks wait too", "unknown_function queue_stopped", [](Facts& f) { stall(f, v1::EXPLAIN_NO_CONSUMER); add_type(f, "send", 1); }},
      {"the queue has another cause", "unknown_function queue_stopped", [](Facts& f) { stall(f, v1::EXPLAIN_PAUSED); add_type(f, "send", 2); }},
      {"an attempt has just failed", "queue_failing", [](Facts& f) { fail(f, 1, 59'000); }},
      {"one failed a minute ago", "", [](Facts& f) { fail(f, 2, 60'000); }},
      {"three in a row failed then", "queue_failing", [](Facts& f) { fail(f, 3, 60'000); }},
      {"tasks wait for a person", "tasks_quarantined tasks_held queue_paused",
       [](Facts& f) { f.queues[0].set_paused(true); f.queues[0].set_held(1); f.queues[0].set_quarantined(1); }},

      {"a topic has no copy", "topic_gone", [](Facts& f) { auto& t = add_topic(f); t.info.set_sealed(true); t.info.mutable_shard_info(); }},
      {"its copy is away", "topic_leaderless topic_sealed",
       [](Facts& f) { auto& t = add_topic(f); t.info.set_sealed(true); t.info.mutable_shard_info()->add_copy(); t.stays_leaderless = true; }},
      {"a subscription is in trouble", "subscription_stalled events_lost",
       [](Facts& f) { auto& t = add_topic(f); t.stalled = {"mail"}; t.info.mutable_subscription(0)->set_lost(48); }},
      {"a schedule is overdue", "schedule_overdue", [](Facts& f) { f.overdue.emplace_back(); }},
  };
  // clang-format on
  for (const Case& one : cases) {
    INFO(one.situation);
    Facts facts = well();
    one.change(facts);
    CHECK(kinds_of(facts) == one.kinds);
  }
}

TEST_CASE("status: a dead host names its daemons and what follows from their loss") {
  Facts facts = well();
  lose_h3(facts);
  add_agent(facts, "h3", v1::AGENT_OFFLINE);
  const client::Warning warning = only_warning(facts);
  CHECK(
      warning.text ==
      "Host h3.example has been unreachable for 2 min 04 s. Down with it: manager m3, center c3, 1 "
      "worker. 3 shards have a missing or unhealthy copy.");
  CHECK(warning.advice.starts_with("The ledger stops if one more center fails."));
  CHECK(warning.severity == Severity::kWarning);
  CHECK(fact_of(warning, "host") == "h3.example");
  const client::StatusTotals totals = draft_report(facts).report.totals.value();
  CHECK((totals.managers_up == 2 && totals.centers_up == 2 && totals.workers == 1));
}

TEST_CASE("status: with one copy, the tasks that wait for a manager make its loss critical") {
  Facts facts = well(1);
  lose_m3(facts);
  CHECK(only_warning(facts).text ==
        "Manager m3 has been unreachable for 2 min 04 s. 1,204 tasks wait for it.");
  CHECK(only_warning(facts).severity == Severity::kCritical);
}

TEST_CASE("status: a failure now and then is only a note") {
  Facts facts = well();
  fail(facts, 1);
  v1::TypeInfo& type = add_type(facts, "send");
  type.set_last_failure_ms(0);
  CHECK(only_warning(facts).severity == Severity::kNote);
  type.set_failing_for_ms(60'000);
  type.mutable_total()->set_failed(3);
  CHECK(only_warning(facts).severity == Severity::kWarning);
}

TEST_CASE("status: a full disk is critical once new tasks are refused for it") {
  Facts facts = well(1);
  facts.managers[0].mutable_health()->set_disk_full(true);
  CHECK(only_warning(facts).severity == Severity::kWarning);
  facts.own.refuses_tasks = true;
  CHECK(only_warning(facts).severity == Severity::kCritical);
  facts.outage.emplace(Outage{.away_for = 12s});
  CHECK(only_warning(facts).text.ends_with("This manager accepts no new tasks."));
}

TEST_CASE("status: a drain says whether its data is moving, and how to end its refusals") {
  Facts facts = well();
  facts.managers[0].set_drain(v1::DRAIN_DRAINING);
  CHECK(only_warning(facts).advice.contains("drain m1 --wait"));
  facts.shards[2].set_moving_to("m2");
  CHECK(only_warning(facts).advice.contains("its data is moving"));
  facts.shards[2].set_state(v1::SHARD_UNAVAILABLE);
  CHECK(only_warning(facts).advice.contains("The drain is waiting"));
  facts.own.refuses_tasks = true;
  CHECK(draft_report(facts).report.warnings.front().advice.contains("drain m1 --cancel"));
}

TEST_CASE("status: an outage is the only warning, and has no totals") {
  Facts facts = well();
  lose_m3(facts);
  Outage& outage = facts.outage.emplace(Outage{.away_for = 12s});
  CHECK(only_warning(facts).text ==
        "All work has stopped. The center has been unreachable for 12 s. No task can start. New "
        "tasks are still accepted.");
  CHECK(!draft_report(facts).report.totals);
  lose_c3(facts);
  outage.survey = facts.centers;
  CHECK(only_warning(facts).kind == "no_leader");
  CHECK(only_warning(facts).advice.starts_with("Center c3 is down. More than half"));
  outage.survey[0].set_role(v1::CENTER_LEADER);
  CHECK(only_warning(facts).text == "c1 leads, but this manager cannot reach it.");
}

TEST_CASE(
    "status: a failing queue names the functions that fail, and asks for one of their tasks") {
  Facts facts = well();
  fail(facts, 5);
  facts.queues[0].set_retrying(5);
  add_type(facts, "fine");
  add_type(facts, "mended").set_last_failure_ms(600'000);
  add_type(facts, "remind").set_last_failure_ms(9'000);
  add_type(facts, "send").set_last_failure_ms(0);
  const client::Warning warning = only_warning(facts);
  CHECK(warning.text == "send, remind in mail: 5 tasks are retrying; all recent attempts failed:");
  CHECK(warning.quote == "no route");
  CHECK(fact_of(warning, "type") == "send");
  const v1::TaskList lookup = draft_report(facts).lookups.at(0);
  CHECK((lookup.queue() == "mail" && lookup.type() == "send" && lookup.retrying()));
}

TEST_CASE(
    "status: a stopped queue tells why its oldest task waits, unless failures are the cause") {
  Facts facts = well();
  stall(facts, v1::EXPLAIN_TURN);
  CHECK(only_warning(facts).text ==
        "Queue mail has stopped: it has finished no task for 1 min 15 s.");
  CHECK(only_warning(facts).advice == "Its oldest task: Task 16 is dead.");
  CHECK(only_warning(facts).task == TaskId(17));
  fail(facts, 9);
  CHECK(only_warning(facts).advice.starts_with("Pause the queue"));
  CHECK(only_warning(facts).runbook == "tasks-failing");
}

TEST_CASE(
    "status: dead tasks name their function and group, and users' text cannot act on a terminal") {
  Facts facts = well();
  facts.dead.push_back({.id = {.key = 7, .count = 40},
                        .queue = "mail",
                        .type = "se\x1bnd\xff",
                        .fingerprint = "",
                        .example = TaskId(9),
                        .reason = "",
                        .first = {},
                        .last = {}});
  CHECK(only_warning(facts).text == "40 dead tasks in mail (se nd\xef\xbf\xbd):");
  CHECK(only_warning(facts).quote == "no reason given");
  CHECK(only_warning(facts).task == TaskId(9));
  CHECK(fact_of(only_warning(facts), "group") == to_string(facts.dead[0].id));
  CHECK(only_warning(facts).advice.starts_with("They are kept."));
  facts.has_all_topics = false;
  CHECK(only_warning(facts).advice.empty());
  add_topic(facts);
  CHECK(only_warning(facts).advice.starts_with("If the subscription has replayed"));
}

TEST_CASE("status: a report has at most 20 warnings of a kind, and counts the rest") {
  Facts facts = well();
  facts.queues[0].set_held(1);
  facts.queues.resize(50, v1::QueueInfo(facts.queues[0]));
  const Draft draft = draft_report(facts);
  CHECK(draft.report.warnings.size() == 20);
  CHECK(draft.report.more_warnings == 30);
  CHECK(draft.lookups.size() == kLookupsMax);
}

v1::TopicInfo lagging(std::uint64_t position, std::uint64_t unfinished = 0) {
  v1::TopicInfo topic;
  topic.set_leader("m1");
  v1::SubscriptionInfo& subscription = *topic.add_subscription();
  subscription.set_queue("mail");
  subscription.set_position(position);
  subscription.set_lag(5);
  subscription.set_unfinished(unfinished);
  return topic;
}

TEST_CASE(
    "status: a subscription stands still after 10 s at one position, or after 2 s of a first "
    "look") {
  TopicWatch watch;
  const auto stalls = [&](Duration at, const v1::TopicInfo& topic) {
    return watch.look({topic}, MonoTime(at))[0].stalled == Names{"mail"};
  };
  CHECK((!stalls(0s, lagging(1)) && watch.is_in_doubt()));
  CHECK((stalls(2s, lagging(1)) && !watch.is_in_doubt()));
  CHECK((!stalls(3s, lagging(2)) && !watch.is_in_doubt()));
  CHECK(!stalls(12s, lagging(2)));
  CHECK(stalls(13s, lagging(2)));
  CHECK(stalls(1h, lagging(2)));
  CHECK(!stalls(2h, lagging(2, /*unfinished=*/1)));
}

TEST_CASE("status: a topic lacks a leader once that is no election") {
  TopicWatch watch;
  v1::TopicInfo topic;
  const auto lacks = [&](Duration at) {
    return watch.look({topic}, MonoTime(at))[0].stays_leaderless;
  };
  topic.mutable_shard_info()->set_state(v1::SHARD_DEGRADED);
  for (int i = 0; i < 3; ++i) topic.mutable_shard_info()->add_copy();
  CHECK(!lacks(0s));
  CHECK(!lacks(9s));
  CHECK(lacks(10s));
  topic.mutable_shard_info()->set_term(2);
  CHECK(!lacks(11s));
  topic.mutable_shard_info()->set_state(v1::SHARD_UNAVAILABLE);
  CHECK(lacks(12s));
}

}  // namespace baton::manager::warnings::status_test

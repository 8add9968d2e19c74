// Tests Admin against scripted managers.
#include <optional>

#include "common/base/wire/wire_options.h"
#include "tests/unit/client/fake_manager.h"

namespace baton::client {
namespace {

TEST_CASE("the manager's answer to a query is converted to library values") {
  ClientWorld world;
  std::optional<Result<TaskInfo>> info;
  world.client().admin().task(TaskId(17), 5s, [&](Result<TaskInfo> got) { info = std::move(got); });
  const Received query = world.manager().expect(v1::QUERY);
  CHECK(query.as<v1::Query>().task_show().task() == 17);
  CHECK(query.as<v1::Query>().timeout_ms() <= 5001);
  v1::Answer answer;
  answer.mutable_task()->set_task(17);
  answer.mutable_task()->set_queue("mail");
  answer.mutable_task()->set_state(v1::CLAIMED);
  answer.mutable_task()->set_token(99);
  query.answer(v1::ANSWER, answer);
  world.run_until([&] { return info.has_value(); });
  REQUIRE(info->ok());
  CHECK(info->value().queue == "mail");
  CHECK(info->value().state == TaskState::kClaimed);
  CHECK(info->value().token == Token(99));
}

TEST_CASE("a result comes as bytes") {
  ClientWorld world;
  std::optional<Result<TaskResult>> result;
  world.client().admin().task_result(TaskId(17), 5s,
                                     [&](Result<TaskResult> got) { result = std::move(got); });
  const Received query = world.manager().expect(v1::QUERY);
  v1::Answer answer;
  answer.mutable_result()->set_task(17);
  answer.mutable_result()->set_token(3);
  query.answer(v1::ANSWER, answer, std::string_view("a\0b", 3));
  world.run_until([&] { return result.has_value(); });
  REQUIRE(result->ok());
  CHECK(result->value().result == std::string("a\0b", 3));
}

TEST_CASE("a query with a permanent error is not retried") {
  ClientWorld world;
  std::optional<Status> status;
  world.client().admin().remove_manager("m9", 5s, [&](const Status& got) { status = got; });
  const Received query = world.manager().expect(v1::QUERY);
  CHECK(query.as<v1::Query>().manager_remove().name() == "m9");
  v1::Answer answer;
  answer.set_code(v1::NOT_FOUND);
  answer.set_message("no manager is called m9");
  query.answer(v1::ANSWER, answer);
  world.run_until([&] { return status.has_value(); });
  CHECK(*status == Status(ErrorCode::kNotFound, "no manager is called m9"));
}

TEST_CASE("a query with a temporary error is retried at another manager") {
  ClientWorld world(2);
  std::optional<Result<CenterInfo>> info;
  world.client().admin().center_status(5s, [&](Result<CenterInfo> got) { info = std::move(got); });
  world.manager(1).expect(v1::QUERY).refuse(v1::UNAVAILABLE);
  v1::Answer answer;
  answer.mutable_center()->set_index(12);
  world.manager(2).expect(v1::QUERY).answer(v1::ANSWER, answer);
  world.run_until([&] { return info.has_value(); });
  REQUIRE(info->ok());
  CHECK(info->value().index == 12);
}

TEST_CASE("a query that a lost connection left open is asked again") {
  ClientWorld world;
  std::optional<Result<std::vector<ManagerInfo>>> managers;
  world.client().admin().list_managers(
      5s, [&](Result<std::vector<ManagerInfo>> got) { managers = std::move(got); });
  world.manager().expect(v1::QUERY);
  world.manager().drop_connections();
  v1::Answer answer;
  answer.mutable_managers()->add_manager()->set_name("m1");
  world.manager().expect(v1::QUERY).answer(v1::ANSWER, answer);
  world.run_until([&] { return managers.has_value(); });
  REQUIRE(managers->ok());
  CHECK(managers->value().at(0).name == "m1");
}

TEST_CASE("a removal whose answer was lost is not reported as not found") {
  ClientWorld world;
  std::optional<Status> status;
  world.client().admin().remove_manager("m9", 5s, [&](const Status& got) { status = got; });
  world.manager().expect(v1::QUERY);
  world.manager().drop_connections();  // the removal succeeded, but its answer is lost
  v1::Answer answer;
  answer.set_code(v1::NOT_FOUND);
  world.manager().expect(v1::QUERY).answer(v1::ANSWER, answer);
  world.run_until([&] { return status.has_value(); });
  CHECK(*status == Status());
}

TEST_CASE("a removal that first got retry_later can still fail with not_found") {
  ClientWorld world;
  std::optional<Status> status;
  world.client().admin().remove_manager("m9", 5s, [&](const Status& got) { status = got; });
  world.manager().expect(v1::QUERY).refuse(v1::RETRY_LATER);
  v1::Answer answer;
  answer.set_code(v1::NOT_FOUND);
  world.manager().expect(v1::QUERY).answer(v1::ANSWER, answer);
  world.run_until([&] { return status.has_value(); });
  CHECK(status->code() == ErrorCode::kNotFound);
}

TEST_CASE("without an answer the last error comes at the deadline") {
  ClientWorld world;
  std::optional<Result<QueuePage>> page;
  const MonoTime asked = world.now();
  world.client().admin().list_queues("", 10, "", 2s,
                                     [&](Result<QueuePage> got) { page = std::move(got); });
  world.run_for(1s);
  world.manager().stop_listening();
  world.manager().drop_connections();
  world.run_until([&] { return page.has_value(); });
  CHECK(world.now() - asked == 2s);
  CHECK(page->status().code() == ErrorCode::kUnavailable);

  page.reset();
  world.client().admin().list_queues("", 10, "", 2s,
                                     [&](Result<QueuePage> got) { page = std::move(got); });
  world.manager().listen();
  world.manager().expect(v1::QUERY);
  world.run_until([&] { return page.has_value(); });
  CHECK_FALSE(page->ok());
}

TEST_CASE("pages keep their cursor and index") {
  ClientWorld world;
  std::optional<Result<TaskPage>> page;
  world.client().admin().list_tasks("mail", TaskState::kReady, 2, "from here", 5s,
                                    [&](Result<TaskPage> got) { page = std::move(got); });
  const Received query = world.manager().expect(v1::QUERY);
  const auto list = query.as<v1::Query>().task_list();
  CHECK(list.queue() == "mail");
  CHECK(list.state() == v1::READY);
  CHECK(list.limit() == 2);
  CHECK(list.cursor() == "from here");
  v1::Answer answer;
  answer.set_index(77);
  answer.mutable_tasks()->add_task()->set_task(5);
  answer.mutable_tasks()->set_next("go on");
  query.answer(v1::ANSWER, answer);
  world.run_until([&] { return page.has_value(); });
  REQUIRE(page->ok());
  CHECK(page->value().tasks.at(0).task == TaskId(5));
  CHECK(page->value().next == "go on");
  CHECK(page->value().index == 77);
}

TEST_CASE("a list may be filtered by the manager") {
  ClientWorld world;
  TaskFilter filter;
  filter.reason_has = "timed out";
  filter.created_before = WallTime{5000};
  filter.attempts_min = 3;
  filter.order_key = "o";
  filter.fair_key = "f";
  world.client().admin().list_tasks("mail", TaskState::kDead, filter, 2, "", 5s,
                                    [](const Result<TaskPage>&) {});
  const auto list = world.manager().expect(v1::QUERY).as<v1::Query>().task_list();
  CHECK(list.state() == v1::DEAD);
  CHECK(list.reason_has() == "timed out");
  CHECK(list.created_before_wall_ms() == 5000);
  CHECK(list.attempts_min() == 3);
  CHECK(list.order_key() == "o");
  CHECK(list.fair_key() == "f");
}

// A list of dead tasks, and the manager that answers it.
struct Searching : ClientWorld {
  Searching(std::uint32_t limit, const TaskFilter& filter) {
    client().admin().list_tasks("mail", TaskState::kDead, filter, limit, "", 5s,
                                [this](Result<TaskPage> got) { page = std::move(got); });
  }
  // Expects a query from `cursor`, answers it with a task for each reason, and returns its limit.
  std::uint32_t answer(const std::string& cursor, const std::vector<std::string>& reasons,
                       const std::string& next) {
    const Received query = manager().expect(v1::QUERY);
    CHECK(query.as<v1::Query>().task_list().cursor() == cursor);
    v1::Answer reply;
    for (const std::string& reason : reasons) reply.mutable_tasks()->add_task()->set_reason(reason);
    reply.mutable_tasks()->set_next(next);
    query.answer(v1::ANSWER, reply);
    return query.as<v1::Query>().task_list().limit();
  }
  const TaskPage& result() {
    run_until([&] { return page.has_value(); });
    REQUIRE(page->ok());
    return page->value();
  }

  std::optional<Result<TaskPage>> page;
};

TEST_CASE("a list passes the empty pages of a long search") {
  Searching w(3, {});
  CHECK(w.answer("", {}, "a") == 3);
  CHECK(w.answer("a", {}, "b") == 3);
  SECTION("up to a match") {
    w.answer("b", {"found"}, "c");
    CHECK(w.result().tasks.at(0).reason == "found");
    CHECK(w.result().next == "c");
  }
  SECTION("up to the end") {
    w.answer("b", {}, "");
    CHECK(w.result().next.empty());
  }
  SECTION("until its time is over, and then says where to go on") {
    CHECK(w.result().tasks.empty());
    CHECK(w.result().next == "b");
  }
}

TEST_CASE("a list of similar reasons asks for larger pages, and returns no more than its limit") {
  TaskFilter filter;
  filter.reason_like = "row 1";
  Searching w(1, filter);
  CHECK(w.answer("", {"row x"}, "a") == 1);
  CHECK(w.answer("a", {"row y", "row 2", "row z", "row 3"}, "c") == 4);
  CHECK(w.answer("a", {"row y", "row 2", "row z"}, "b") == 3);
  REQUIRE(w.result().tasks.size() == 1);
  CHECK(w.result().tasks[0].reason == "row 2");
  CHECK(w.result().next == "b");
}

// ---- acting -----------------------------------------------------------------------------------

// Starts an action and records its outcomes.
class Acting {
 public:
  Acting(ClientWorld& world, TaskAction action, const std::vector<std::uint64_t>& tasks) {
    std::vector<TaskId> ids;
    for (const std::uint64_t task : tasks) ids.emplace_back(task);
    world.client().admin().act(
        action, std::move(ids), "because", 5s,
        [this](Result<std::vector<ActOutcome>> got) { outcomes = std::move(got); });
  }
  std::optional<Result<std::vector<ActOutcome>>> outcomes;
};

v1::Acted acted(std::uint32_t count, v1::ErrorCode code, v1::TaskState state) {
  v1::Acted acted;
  v1::ActedRun& run = *acted.add_run();
  run.set_count(count);
  run.set_code(code);
  run.set_state(state);
  return acted;
}

TEST_CASE("an action has an outcome for each task, in their order") {
  ClientWorld world;
  Acting acting(world, TaskAction::kCancel, {17, 18, 19});
  const Received act = world.manager().expect(v1::ACT);
  const auto message = act.as<v1::Act>();
  CHECK(message.action() == v1::CANCEL);
  CHECK(message.reason() == "because");
  CHECK(message.task_size() == 3);
  CHECK(message.timeout_ms() <= 5001);
  v1::Acted answer = acted(2, v1::OK, v1::CANCELLED);
  answer.MergeFrom(acted(1, v1::CONFLICT, v1::DONE));
  act.answer(v1::ACTED, answer);
  world.run_until([&] { return acting.outcomes.has_value(); });
  REQUIRE(acting.outcomes->ok());
  const auto& outcomes = acting.outcomes->value();
  REQUIRE(outcomes.size() == 3);
  CHECK(outcomes[1].task == TaskId(18));
  CHECK(outcomes[1].status.ok());
  CHECK(outcomes[1].state == TaskState::kCancelled);
  CHECK(outcomes[2].status.code() == ErrorCode::kConflict);
  CHECK(outcomes[2].state == TaskState::kDone);
}

TEST_CASE("a retried action does not report its own earlier effect as a conflict") {
  ClientWorld world;
  Acting acting(world, TaskAction::kCancel, {17, 18});
  world.manager().expect(v1::ACT);
  world.manager().drop_connections();
  v1::Acted answer = acted(1, v1::CONFLICT, v1::CANCELLED);
  answer.MergeFrom(acted(1, v1::CONFLICT, v1::DONE));
  world.manager().expect(v1::ACT).answer(v1::ACTED, answer);
  world.run_until([&] { return acting.outcomes.has_value(); });
  CHECK(acting.outcomes->value().at(0).status.ok());
  CHECK(acting.outcomes->value().at(1).status.code() == ErrorCode::kConflict);
}

TEST_CASE("an action whose stamp was too old hides a conflict only if it had an effect") {
  ClientWorld world;
  Acting acting(world, TaskAction::kComplete, {17, 18});
  const v1::ErrorCode first = GENERATE(v1::OK, v1::NOT_FOUND);
  v1::Acted refusal = acted(1, first, v1::STATE_NONE);
  refusal.MergeFrom(acted(1, v1::RETRY_LATER, v1::STATE_NONE));
  refusal.set_revision(7);
  world.manager().expect(v1::ACT).answer(v1::ACTED, refusal);
  world.manager().expect(v1::ACT).answer(v1::ACTED, acted(2, v1::NOT_FOUND, v1::STATE_NONE));
  world.run_until([&] { return acting.outcomes.has_value(); });
  CHECK(acting.outcomes->value().at(0).status.ok() == (first == v1::OK));
}

TEST_CASE("a retried completion succeeds even if the task's row is gone") {
  ClientWorld world;
  Acting acting(world, TaskAction::kComplete, {17, 18});
  world.manager().expect(v1::ACT);
  world.manager().drop_connections();
  v1::Acted answer = acted(1, v1::CONFLICT, v1::STATE_NONE);
  answer.MergeFrom(acted(1, v1::CONFLICT, v1::DEAD));
  world.manager().expect(v1::ACT).answer(v1::ACTED, answer);
  world.run_until([&] { return acting.outcomes.has_value(); });
  CHECK(acting.outcomes->value().at(0).status.ok());
  CHECK(acting.outcomes->value().at(1).status.code() == ErrorCode::kConflict);
}

TEST_CASE("an action that did not reach the ledger is retried until its timeout") {
  ClientWorld world;
  Acting acting(world, TaskAction::kKill, {17, 18});
  world.manager().expect(v1::ACT).answer(v1::ACTED, acted(2, v1::UNAVAILABLE, v1::STATE_NONE));
  world.manager().expect(v1::ACT).answer(v1::ACTED, acted(2, v1::OK, v1::DEAD));
  world.run_until([&] { return acting.outcomes.has_value(); });
  REQUIRE(acting.outcomes->ok());
  CHECK(acting.outcomes->value().at(1).state == TaskState::kDead);
}

TEST_CASE("an answer with the wrong number of tasks is an error") {
  ClientWorld world;
  Acting acting(world, TaskAction::kKill, {17, 18});
  world.manager().expect(v1::ACT).answer(v1::ACTED, acted(1, v1::OK, v1::DEAD));
  world.run_until([&] { return acting.outcomes.has_value(); });
  CHECK(acting.outcomes->status().code() == ErrorCode::kBadFrame);
}

TEST_CASE("an action on no task or too many tasks is refused locally") {
  ClientWorld world;
  Acting none(world, TaskAction::kCancel, {});
  Acting many(world, TaskAction::kCancel, std::vector<std::uint64_t>(1025, 17));
  world.run_until([&] { return none.outcomes.has_value() && many.outcomes.has_value(); });
  CHECK(none.outcomes->status().code() == ErrorCode::kInvalidArgument);
  CHECK(many.outcomes->status().code() == ErrorCode::kInvalidArgument);
}

TEST_CASE("an action that times out fails with the last error") {
  ClientWorld world;
  Acting acting(world, TaskAction::kCancel, {17});
  world.manager().expect(v1::ACT).refuse(v1::UNAVAILABLE);
  world.manager().stop_listening();
  world.manager().drop_connections();
  world.run_until([&] { return acting.outcomes.has_value(); });
  CHECK(acting.outcomes->status().code() == ErrorCode::kUnavailable);
}

// ---- waiting ----------------------------------------------------------------------------------

TEST_CASE("a wait goes on, without a pause or another manager, until the task has finished") {
  ClientWorld world(2);
  std::optional<Result<TaskInfo>> info;
  world.client().admin().wait_task(TaskId(17), 60s,
                                   [&](Result<TaskInfo> got) { info = std::move(got); });
  for (int i = 0; i < 3; ++i) {
    const Received wait = world.manager(1).expect(v1::QUERY);
    CHECK(wait.as<v1::Query>().task_wait().task() == 17);
    CHECK(wait.as<v1::Query>().timeout_ms() <= 5001);
    v1::Answer not_yet;
    not_yet.set_code(v1::DEADLINE_EXCEEDED);
    wait.answer(v1::ANSWER, not_yet);
  }
  v1::Answer answer;
  answer.mutable_task()->set_state(v1::DONE);
  world.manager(1).expect(v1::QUERY).answer(v1::ANSWER, answer);
  world.run_until([&] { return info.has_value(); });
  CHECK(info->value().state == TaskState::kDone);
  CHECK_FALSE(world.manager(2).has(v1::QUERY));
}

TEST_CASE("a wait distinguishes an unfinished task from an unreachable cluster") {
  ClientWorld world;
  std::optional<Result<TaskInfo>> info;
  const auto keep = [&](Result<TaskInfo> got) { info = std::move(got); };
  world.client().admin().wait_task(TaskId(17), 2s, keep);
  const Received wait = world.manager().expect(v1::QUERY);
  v1::Answer not_yet;
  not_yet.set_code(v1::DEADLINE_EXCEEDED);
  wait.answer(v1::ANSWER, not_yet);
  world.run_until([&] { return info.has_value(); });
  CHECK(info->status().code() == ErrorCode::kDeadlineExceeded);

  info.reset();
  world.manager().stop_listening();
  world.manager().drop_connections();
  world.client().admin().wait_task(TaskId(17), 2s, keep);
  world.run_until([&] { return info.has_value(); });
  CHECK(info->status().code() == ErrorCode::kUnavailable);
}

// ---- queues and payloads ----------------------------------------------------------------------

TEST_CASE("an explanation has a sentence, a code, and the task that is waited for") {
  ClientWorld world;
  std::optional<Result<Explanation>> explanation;
  world.client().admin().explain_task(
      TaskId(17), 5s, [&](Result<Explanation> got) { explanation = std::move(got); });
  const Received query = world.manager().expect(v1::QUERY);
  CHECK(query.as<v1::Query>().task_explain().task() == 17);
  v1::Answer answer;
  answer.mutable_explanation()->mutable_task()->set_task(17);
  answer.mutable_explanation()->set_sentence("it waits for task 16");
  answer.mutable_explanation()->set_because(v1::EXPLAIN_ORDER_KEY);
  answer.mutable_explanation()->set_other(16);
  query.answer(v1::ANSWER, answer);
  world.run_until([&] { return explanation.has_value(); });
  CHECK(explanation->value().sentence == "it waits for task 16");
  CHECK(to_string(explanation->value().because) == "order_key");
  CHECK(explanation->value().other == TaskId(16));
}

TEST_CASE("every reason of an explanation has a name of its own") {
  CHECK(to_string(ExplainCode::kNone) == "none");
  CHECK(to_string(ExplainCode::kFairKeyLimit) == "fair_key_limit");
  CHECK(to_string(ExplainCode::kManagerAway) == "manager_away");
  CHECK(to_string(ExplainCode::kPurging) == "purging");
}

TEST_CASE("a payload comes as bytes") {
  ClientWorld world;
  std::optional<Result<std::string>> payload;
  world.client().admin().task_payload(TaskId(17), 5s,
                                      [&](Result<std::string> got) { payload = std::move(got); });
  const Received query = world.manager().expect(v1::QUERY);
  CHECK(query.as<v1::Query>().task_payload().task() == 17);
  query.answer(v1::ANSWER, v1::Answer(), std::string_view("a\0b", 3));
  world.run_until([&] { return payload.has_value(); });
  CHECK(payload->value() == std::string("a\0b", 3));
}

TEST_CASE("the start of a payload is cut even if an older manager sends it all") {
  ClientWorld world;
  std::string start;
  world.client().admin().task_payload_start(
      TaskId(17), 2, 5s, [&](const Result<std::string>& got) { start = got.value(); });
  const Received query = world.manager().expect(v1::QUERY);
  CHECK(query.as<v1::Query>().task_payload().bytes_max() == 2);
  query.answer(v1::ANSWER, v1::Answer(), "abc");
  world.run_until([&] { return !start.empty(); });
  CHECK(start == "ab");
}

TEST_CASE("a queue is shown with all its settings") {
  ClientWorld world;
  std::optional<Result<QueueDetail>> detail;
  world.client().admin().show_queue("mail", 5s,
                                    [&](Result<QueueDetail> got) { detail = std::move(got); });
  const Received query = world.manager().expect(v1::QUERY);
  CHECK(query.as<v1::Query>().queue_show().queue() == "mail");
  v1::Answer answer;
  v1::QueueDetail& queue = *answer.mutable_queue();
  queue.mutable_info()->set_name("mail");
  queue.mutable_info()->set_blocked(3);
  queue.mutable_settings()->set_lease_ms(60'000);
  queue.mutable_settings()->set_on_uncertain(v1::HOLD);
  queue.set_keys(9);
  queue.mutable_info()->set_key_window_ms(70'000);
  query.answer(v1::ANSWER, answer);
  world.run_until([&] { return detail.has_value(); });
  REQUIRE(detail->ok());
  CHECK(detail->value().info.blocked == 3);
  CHECK(detail->value().settings.lease == Millis(60'000));
  CHECK(detail->value().settings.on_uncertain == OnUncertain::kHold);
  CHECK(detail->value().settings.max_attempts == kMaxAttemptsDefault);
  CHECK(detail->value().info.key_window == Millis(70'000));
}

TEST_CASE("only the settings that are named are changed") {
  ClientWorld world;
  std::optional<Status> status;
  QueueChange change;
  change.max_attempts = 7;
  change.paused = false;
  world.client().admin().set_queue("mail", change, 5s, [&](const Status& got) { status = got; });
  const Received query = world.manager().expect(v1::QUERY);
  const auto set = query.as<v1::Query>().queue_set();
  CHECK(set.queue() == "mail");
  CHECK(from_wire<QueueChange>(set.settings()) == change);
  query.answer(v1::ANSWER, v1::Answer());
  world.run_until([&] { return status.has_value(); });
  CHECK(status->ok());
}

TEST_CASE("a purge returns the number of cancelled tasks") {
  ClientWorld world;
  std::optional<Result<std::uint64_t>> tasks;
  world.client().admin().purge_queue("mail", 5s,
                                     [&](Result<std::uint64_t> got) { tasks = std::move(got); });
  const Received query = world.manager().expect(v1::QUERY);
  CHECK(query.as<v1::Query>().queue_purge().queue() == "mail");
  v1::Answer answer;
  answer.mutable_purge()->set_tasks(41);
  query.answer(v1::ANSWER, answer);
  world.run_until([&] { return tasks.has_value(); });
  CHECK(tasks->value() == 41);
}

TEST_CASE("a retried queue removal succeeds if the queue is already gone") {
  ClientWorld world;
  std::vector<Status> answers;
  const auto remove = [&] {
    world.client().admin().remove_queue("mail", 5s,
                                        [&](const Status& got) { answers.push_back(got); });
  };
  const auto not_found = [] {
    v1::Answer answer;
    answer.set_code(v1::NOT_FOUND);
    return answer;
  };
  remove();
  const Received first = world.manager().expect(v1::QUERY);
  CHECK(first.as<v1::Query>().queue_remove().queue() == "mail");
  first.answer(v1::ANSWER, not_found());
  world.run_until([&] { return answers.size() == 1; });
  CHECK(answers[0].code() == ErrorCode::kNotFound);

  remove();
  v1::Answer away;
  away.set_code(v1::UNAVAILABLE);
  world.manager().expect(v1::QUERY).answer(v1::ANSWER, away);
  world.manager().expect(v1::QUERY).answer(v1::ANSWER, not_found());
  world.run_until([&] { return answers.size() == 2; });
  CHECK(answers[1] == Status());
}

TEST_CASE("states have names, and the error for a wrong name lists them all") {
  CHECK(to_string(TaskState::kQuarantined) == "quarantined");
  CHECK(parse_task_state("ready").value() == TaskState::kReady);
  const Status status = parse_task_state("redy").status();
  CHECK(status.code() == ErrorCode::kInvalidArgument);
  CHECK(status.message().find("delayed, ready, claimed") != std::string::npos);
}

TEST_CASE("a client needs at least one manager and valid addresses") {
  CHECK(Client::open({.managers = {}}).status().code() == ErrorCode::kInvalidArgument);
  CHECK(Client::open({.managers = {"nonsense"}}).status().code() == ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace baton::client

// Each test puts mistakes into one correct story, and expects the checker that is meant for them.
#include "tests/sim/life/agent_checkers.h"

#include <string>
#include <utility>

#include "tests/sim/life/life_story.h"
#include "tests/support/catch.h"

namespace baton::check {
namespace {

// Agent a hands task 1 over to b. An operator forces it on to c, which acks it.
struct MovedTask {
  using State = client::TaskState;

  MovedTask() {
    story.task(1, {.type = "shell", .labels = {"gpu"}});
    story.book.set_shards_stayed(true);
    add_claim(1, "a", "migrated", State::kReady);
    add_claim(2, "b", "migration_forced", State::kReady);
    add_claim(3, "c", "ack", State::kDone);
    run(1).handed_over = true;
    run(2).accepted = false;
    book.migrations.push_back({TaskId(1), {.to = "c", .now = true, .token = Token(2)}});
    book.log_bytes = 4;
  }

  void add_claim(std::uint64_t number, const std::string& agent, std::string cause, State to) {
    const Token token(number);
    story.delivered(1, number);
    book.runs[token] = {.task = TaskId(1),
                        .agent = agent,
                        .profile = {1, {"SHELL"}, {"GPU"}},
                        .started = book.stamp(),
                        .answer_saved = book.stamp(),
                        .told_to_stop = book.stamp(),
                        .gone = book.stamp(),
                        .given_up = book.stamp(),
                        .accepted = true,
                        .output = "abcdEF"};
    client::HistoryEvent event;
    event.token = token;
    event.consumer = agent;
    event.index = number;
    event.cause = "granted";
    event.to = State::kClaimed;
    trail.events.push_back(event);
    event.index++;
    event.cause = std::move(cause);
    event.from = std::exchange(event.to, to);
    trail.events.push_back(event);
    log.pieces.push_back({LogPiece::Kind::kStdout, 1, {token, 0}, 2, "ab"});
    log.pieces.push_back({LogPiece::Kind::kOmitted, 1, {token, 2}, 2});
    log.pieces.push_back({LogPiece::Kind::kStderr, 1, {token, 4}, 2, "EF"});
  }

  ProgramRun& run(std::uint64_t token) { return book.runs.at(Token(token)); }
  client::HistoryEvent& grant_of(std::size_t token) { return trail.events.at(2 * token - 2); }
  client::HistoryEvent& end_of(std::size_t token) { return trail.events.at(2 * token - 1); }

  // Returns the names of the checkers that object.
  [[nodiscard]] std::string objections() const {
    std::string names;
    for (const Violation& found : check_agents(book, LifeTasks(story.book))) {
      UNSCOPED_INFO(found.what);
      if (!names.ends_with(found.checker)) names += found.checker;
    }
    return names;
  }

  LifeStory story;
  AgentBook book;
  TaskTrail& trail = book.trails[TaskId(1)];
  LogReading& log = book.logs.emplace_back(LogReading{TaskId(1), {}, true});
};

TEST_CASE_METHOD(MovedTask, "the agent checkers accept what may happen") {
  SECTION("a hand-over and a forced migration") {}
  SECTION("an overlap after a forced migration") { run(2).gone = run(2).given_up = kNever; }
  SECTION("an expiry that counts") {
    end_of(2).cause = "expired";
    run(3).expiries = trail.counted = 1;
  }
  SECTION("a grant that may be older than a drain") { book.closed.push_back({"c", 4}); }
  SECTION("a grant after a recovery") { book.closed.push_back({"c", 0, 4}); }
  SECTION("a move that waits for a rate limit") {
    story.changed(QueueNote::Kind::kRate, 1);
    grant_of(3).index++;
  }
  SECTION("a lost claim whose log is cut short") { run(2).output += "gh"; }
  CHECK(objections().empty());
}

TEST_CASE_METHOD(MovedTask, "A1 finds a program that outlives its claim") {
  SECTION("handed over too early") { std::swap(run(1).gone, run(1).given_up); }
  SECTION("the next starts too early") { run(2).started = run(1).told_to_stop; }
  SECTION("a loss is ignored") { run(2).steps_after_loss = 2; }
  CHECK(objections() == "A1");
}

TEST_CASE_METHOD(MovedTask, "A2 finds a hand-over without a new, confirmed checkpoint") {
  SECTION("never confirmed") { run(1).answer_saved = kNever; }
  SECTION("confirmed too late") { std::swap(run(1).answer_saved, run(1).told_to_stop); }
  CHECK(objections() == "A2");
}

TEST_CASE_METHOD(MovedTask, "A3 finds a task that moves or ends once too often") {
  SECTION("two acks") { end_of(2).cause = "ack"; }
  SECTION("two claims") { end_of(1).to = State::kClaimed; }
  SECTION("two ends of a claim") { trail.events.push_back(end_of(1)); }
  SECTION("no hand-over") { run(1).handed_over = false; }
  SECTION("a request that moves the next claim too") { end_of(3).cause = "migration_forced"; }
  CHECK(objections() == "A3");
}

TEST_CASE_METHOD(MovedTask, "A4 finds a move that counts against its task") {
  SECTION("in a delivery") { run(3).expiries = 1; }
  SECTION("at the end") { trail.counted = 1; }
  SECTION("in the history") { end_of(1).cause = "expired"; }
  SECTION("as uncertain") { end_of(1).uncertain = true; }
  SECTION("by a hold") { end_of(1).to = State::kHeld; }
  CHECK(objections() == "A4");
}

TEST_CASE_METHOD(MovedTask, "A5 finds a task at a consumer that does not serve it") {
  SECTION("another type") { run(2).profile.types = {""}; }
  SECTION("another label") { run(2).profile.labels = {"gpu2"}; }
  SECTION("no agent") { story.delivered(1, 4); }
  CHECK(objections() == "A5");
}

TEST_CASE_METHOD(MovedTask, "A5 judges the task that was delivered, not a lost one with its id") {
  const TaskOptions needy{.labels = {"gpu"}};
  const bool delivered_is_needy = GENERATE(false, true);
  // An older disk is put back between the two.
  story.confirmed(story.wish(20, delivered_is_needy ? TaskOptions() : needy), 2);
  story.confirmed(story.wish(21, delivered_is_needy ? needy : TaskOptions()), 2);
  story.delivered(2, 4, 21);
  CHECK(objections() == (delivered_is_needy ? "A5" : ""));
}

TEST_CASE_METHOD(MovedTask, "A6 finds a grant to a drained agent") {
  book.closed.push_back({"c", 0});
  CHECK(objections() == "A6");
}

TEST_CASE_METHOD(MovedTask, "A7 finds a forced migration that misses its target") {
  SECTION("another agent") { grant_of(3).consumer = "a"; }
  SECTION("two steps") { grant_of(3).index++; }
  CHECK(objections() == "A7");
}

TEST_CASE_METHOD(MovedTask, "A8 finds a log that differs from the output") {
  SECTION("other text") { log.pieces[0].text = "ax"; }
  SECTION("other stream") { log.pieces[0].kind = LogPiece::Kind::kStderr; }
  SECTION("other claim") { log.pieces[0].at.token = Token(9); }
  SECTION("too long") { run(1).output = "a"; }
  SECTION("repeated") { log.pieces.push_back(log.pieces.back()); }
  SECTION("no head") { log.pieces[0].kind = LogPiece::Kind::kOmitted; }
  SECTION("no tail") { log.pieces[2].kind = LogPiece::Kind::kOmitted; }
  SECTION("unavailable") { log.pieces[1].kind = LogPiece::Kind::kUnavailable; }
  SECTION("no end") { log.pieces.pop_back(); }
  CHECK(objections() == "A8");
}

}  // namespace
}  // namespace baton::check

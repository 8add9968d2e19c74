#include "tests/sim/life/agent_checkers.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace baton::check {
namespace {

using client::HistoryEvent;

bool lists_word(const std::vector<std::string>& words, const std::string& word) {
  const auto lower = [](unsigned char c) { return std::tolower(c); };
  return std::ranges::any_of(words, [&](const std::string& listed) {
    return std::ranges::equal(listed, word, {}, lower, lower);
  });
}

bool ends_a_claim(const HistoryEvent& event) {
  return event.from == client::TaskState::kClaimed && event.to != client::TaskState::kClaimed;
}

bool is_migration(const HistoryEvent& event) {
  return event.cause == "migrated" || event.cause == "migration_forced";
}

class AgentJudge {
 public:
  AgentJudge(const AgentBook& book, const LifeTasks& tasks) : book_(book), tasks_(tasks) {}

  std::vector<Violation> judge() && {
    for (const auto& [token, run] : book_.runs) {
      check_one_program(token, run);
      if (run.handed_over) check_hand_over(token, run);
    }
    for (const auto& [task, trail] : book_.trails) {
      check_ends(task, trail);
      check_counts(task, trail);
      check_targets(task, trail);
    }
    for (const auto& [id, task] : tasks_.tasks) check_needs(task);
    for (const ClosedAgent& closed : book_.closed) check_closed(closed);
    for (const LogReading& log : book_.logs) check_log(log);
    return std::move(found_);
  }

 private:
  void report(std::string_view checker, TaskId task, Token token, const std::string& what) {
    found_.push_back({checker,
                      "token " + std::to_string(token.value()) + " of task " +
                          baton::to_string(task) + " " + what,
                      task});
  }

  [[nodiscard]] const ProgramRun* run_of(Token token) const {
    const auto run = book_.runs.find(token);
    return run == book_.runs.end() ? nullptr : &run->second;
  }

  // Returns the targets of the requests to move this claim by force.
  [[nodiscard]] std::set<std::string> forced_to(Token token) const {
    std::set<std::string> targets;
    for (const auto& [task, options] : book_.migrations) {
      if (options.now && options.token == token) targets.insert(options.to);
    }
    return targets;
  }

  // After an expiry or a forced migration two programs may overlap, until the older agent hears of it.
  void check_one_program(Token token, const ProgramRun& run) {
    if (run.given_up < run.gone)
      report("A1", run.task, token, "was given up while its program ran");
    // One step may fall between the library's learning of the loss and its telling the agent.
    if (run.steps_after_loss > 1)
      report("A1", run.task, token, "was known to be lost, and its program ran on");
    if (!run.handed_over || !run.accepted) return;
    for (const auto& [later, next] : book_.runs) {
      if (next.task == run.task && later > token && next.started < run.gone)
        report("A1", run.task, later, "started before the program that handed over was gone");
    }
  }

  void check_hand_over(Token token, const ProgramRun& run) {
    if (run.answer_saved >= run.told_to_stop)
      report("A2", run.task, token,
             "was stopped for a hand-over before a new checkpoint was confirmed");
    const auto trail = book_.trails.find(run.task);
    if (!run.accepted || trail == book_.trails.end()) return;
    for (const HistoryEvent& event : trail->second.events) {
      if (event.token != token || !ends_a_claim(event)) continue;
      // A task cannot continue without its payload or past its total timeout.
      if (event.to == client::TaskState::kQuarantined || event.cause == "total_timeout") continue;
      if (event.cause != "migrated")
        report("A4", run.task, token, "was handed over, but ended as '" + event.cause + "'");
    }
  }

  void check_ends(TaskId task, const TaskTrail& trail) {
    Token open;
    bool acked = false;
    for (const HistoryEvent& event : trail.events) {
      if (event.cause == "granted") {
        if (open || acked)
          report("A3", task, event.token, "was granted beside another claim or after the ack");
        open = event.token;
      }
      if (!ends_a_claim(event)) continue;
      if (std::exchange(open, Token()) != event.token)
        report("A3", task, event.token, "ended although it was not the task's claim");
      acked = acked || event.cause == "ack";
      const ProgramRun* run = run_of(event.token);
      if (event.cause == "migrated" && (run == nullptr || !run->handed_over))
        report("A3", task, event.token, "moved although its agent did not hand it over");
      if (event.cause == "migration_forced" && forced_to(event.token).empty())
        report("A3", task, event.token, "was moved by force although nobody asked for that");
    }
  }

  void check_counts(TaskId task, const TaskTrail& trail) {
    std::uint32_t bad_ends = 0;
    Token last;
    for (const HistoryEvent& event : trail.events) {
      if (event.cause == "granted") {
        last = event.token;
        if (const ProgramRun* run = run_of(last); run != nullptr && run->expiries > bad_ends)
          report("A4", task, last, "came with more expiries than the history explains");
      }
      if (!ends_a_claim(event)) continue;
      if (!is_migration(event) && event.cause != "ack" && event.cause != "released") bad_ends++;
      if (event.cause == "migrated" && (event.uncertain || event.to == client::TaskState::kHeld))
        report("A4", task, event.token, "was handed over, but is treated as uncertain");
    }
    if (trail.counted > bad_ends)
      report("A4", task, last, "left more failures and expiries than the history explains");
  }

  void check_needs(const LifeTask& task) {
    if (task.wish == nullptr) return;
    const TaskOptions& needs = task.wish->options;
    for (const LifeClaim& claim : task.claims) {
      const ProgramRun* run = run_of(claim.token);
      if (run != nullptr && !lists_word(run->profile.types, needs.type))
        report("A5", task.task, claim.token, "went to an agent without type '" + needs.type + "'");
      for (const std::string& label : needs.labels) {
        if (run == nullptr || !lists_word(run->profile.labels, label))
          report("A5", task.task, claim.token, "went to a consumer without label '" + label + "'");
      }
    }
  }

  void check_closed(const ClosedAgent& closed) {
    const Token from = tasks_.granted_after(closed.from);
    for (const auto& [id, task] : tasks_.tasks) {
      for (const LifeClaim& claim : task.claims) {
        const ProgramRun* run = run_of(claim.token);
        if (run != nullptr && run->agent == closed.agent && claim.token >= from &&
            claim.at < closed.until)
          report("A6", id, claim.token,
                 "went to " + closed.agent + ", which was drained or overloaded");
      }
    }
  }

  // Returns true if no limit and no unreachable shard can have stood in the way of a grant.
  [[nodiscard]] bool is_unhindered(TaskId id) const {
    using enum QueueNote::Kind;
    const LifeTask* task = tasks_.find(id);
    if (!tasks_.book.shards_stayed() || task == nullptr || task->wish == nullptr) return false;
    const std::string& queue = task->wish->queue;
    return !tasks_.was_ever(kLimit, queue) && !tasks_.was_ever(kKeyLimit, queue) &&
           !tasks_.was_ever(kRate, queue) && !tasks_.fewest(kPurge, queue);
  }

  // Only a forced migration has a certain target. That of a hand-over may have become unfit.
  void check_targets(TaskId task, const TaskTrail& trail) {
    if (!is_unhindered(task)) return;
    for (std::size_t i = 1; i < trail.events.size(); i++) {
      const HistoryEvent& move = trail.events[i - 1];
      const HistoryEvent& next = trail.events[i];
      if (move.cause != "migration_forced" || next.cause != "granted") continue;
      const std::set<std::string> targets = forced_to(move.token);
      const bool wanted =
          targets.contains(next.consumer) || (targets.contains("") && next.session != move.session);
      if (!wanted || next.index != move.index)
        report("A7", task, move.token, "did not move to its target in one step");
    }
  }

  // Returns what is wrong with a piece of the run's log, or null.
  [[nodiscard]] const char* flaw_of(const LogPiece& piece, const ProgramRun& run,
                                    bool whole) const {
    const std::uint64_t from = piece.at.offset;
    const std::uint64_t to = piece.end().offset;
    if (to > run.output.size()) return "more than its program wrote";
    if (piece.has_text()) {
      const auto in_its_stream = [&](unsigned char c) {
        return (std::isupper(c) != 0) == (piece.kind == LogPiece::Kind::kStderr);
      };
      const bool same = piece.text == run.output.substr(from, piece.length) &&
                        std::ranges::all_of(piece.text, in_its_stream);
      return same ? nullptr : "other text than its program wrote";
    }
    if (!whole || !run.accepted) return nullptr;
    if (piece.kind != LogPiece::Kind::kOmitted) return "unavailable text";
    const std::uint64_t half = book_.log_bytes / 2;
    const bool is_middle = from >= half && to + half <= run.output.size();
    return is_middle ? nullptr : "a gap";
  }

  void check_log(const LogReading& log) {
    std::map<Token, std::uint64_t> read;
    for (const LogPiece& piece : log.pieces) {
      const Token token = piece.at.token;
      const ProgramRun* run = run_of(token);
      if (run == nullptr || run->task != log.task)
        return report("A8", log.task, token, "has a log but had no program");
      if (std::exchange(read[token], piece.end().offset) != piece.at.offset)
        return report("A8", log.task, token, "has a log that skips or repeats text");
      if (const char* flaw = flaw_of(piece, *run, log.whole))
        return report("A8", log.task, token,
                      std::string("has a log with ") + flaw + " in bytes " +
                          std::to_string(piece.at.offset) + " to " +
                          std::to_string(piece.end().offset) + " of " +
                          std::to_string(run->output.size()));
    }
    for (const auto& [token, run] : book_.runs) {
      if (log.whole && run.task == log.task && run.accepted && read[token] < run.output.size())
        report("A8", log.task, token, "has a log that lacks its end");
    }
  }

  const AgentBook& book_;
  const LifeTasks& tasks_;
  std::vector<Violation> found_;
};

}  // namespace

std::vector<Violation> check_agents(const AgentBook& book, const LifeTasks& tasks) {
  return AgentJudge(book, tasks).judge();
}

}  // namespace baton::check

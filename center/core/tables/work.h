// Work: the context in which one entry is applied: the tables, the effects so far and the budget.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "center/core/effects.h"
#include "center/core/tables/tables.h"
#include "common/base/limits.h"

namespace baton::center {

struct Work {
  static constexpr std::uint32_t kReservedBudget = 256;
  Work(Tables& t, Effects& e) : tables(t), effects(e) {}

  Tables& tables;
  Effects& effects;

  // How many more tasks the jobs of this entry may touch. This keeps entries short; a Continue entry
  // does the rest.
  std::uint32_t budget = kEntryTasksMax;
  // The same for new grants, so that no job can hold them up. Before Rules::k8 they use `budget`.
  std::uint32_t grant_budget = kEntryTasksMax;
  std::size_t search_budget = kEntryTasksMax / 4;  // steps of the search for circles
  // True if the entry has a clock reading. Otherwise ticks advance real time along with lease time.
  bool is_timed = false;
  bool may_find_spare_keys = true;  // until a search in this entry has taken the last ones

  // Candidates for grants, collected for the next settle_matches().
  std::vector<TaskId> wanted_tasks;           // ready, and a line waits for just this one
  std::vector<QueueId> ready_queues;          // got ready tasks while lines wait
  std::vector<std::uint32_t> eager_sessions;  // got credit or a line

  std::map<std::string, std::uint32_t> type_numbers;  // maps a type to its number in effects.types
  std::map<std::string, std::uint32_t, std::less<>> user_numbers;  // likewise for effects.users

  // The user who is acting on `task`, or who is creating tasks if that is unset. History names them.
  struct Actor {
    std::string_view user;
    TaskId task;
  };
  Actor actor;
  // The session of the last transition and its user's number, because the next often has the same.
  std::pair<SessionId, std::uint32_t> last_holder;

  // now_ms() is lease time, real_ms() is real time.
  [[nodiscard]] std::int64_t now_ms() const { return tables.counters.lease_ms; }
  [[nodiscard]] std::int64_t real_ms() const { return tables.counters.real_ms; }
  [[nodiscard]] Lsn index() const { return tables.counters.index; }
  // Returns true if the entry uses these rules or newer ones.
  [[nodiscard]] bool since(Rules rules) const { return tables.counters.rules >= rules; }

  // Call this for each token that a worker presents.
  void see_token(Token token) {
    if (token > tables.counters.newest_token()) effects.future_token = token;
  }

  // Call this directly before the transition that ends the claim.
  void see_failure(bool timed_out, std::string_view reason) {
    effects.failures.push_back({effects.transitions.size(), timed_out, std::string(reason)});
  }

  // Call these when a result, a chunk of a log, a checkpoint or a payload is no longer needed.
  void see_freed(const ResultPlace& place) {
    if (place) effects.freed.push_back({place.shard, 0, place.lsn.value(), place.bytes});
  }
  void see_checkpoint_freed(TaskId task) {
    if (const auto* saved = tables.checkpoints.empty() ? nullptr : tables.checkpoints.find(task))
      see_freed(saved->place);
    for (const Piece& piece : tables.workflows[task].pieces) see_freed(piece.place);
  }
  void see_payloads_freed(TaskId first, std::uint32_t count, std::uint64_t bytes) {
    const std::uint64_t at = first.offset().value();
    Freed* last = effects.freed.empty() ? nullptr : &effects.freed.back();
    if (last == nullptr || last->shard != first.shard() || last->payloads == 0 ||
        last->at + last->payloads != at)
      return effects.freed.push_back({first.shard(), count, at, bytes});
    last->payloads += count;
    last->bytes += bytes;
  }

  // Takes one task from the budget. Returns false if the budget is used up.
  bool spend() {
    if (budget == 0) return false;
    --budget;
    return true;
  }
  // Gives the next kind of job some budget, however much the kinds before it have used.
  void reserve_budget() { budget = std::max(budget, since(Rules::k8) ? kReservedBudget : 0); }

  // Continues the jobs of one kind, and removes those for which `go_on` returns true. Each gets an equal
  // share of the budget. Before Rules::k8 each waits until those before it have finished.
  template <class Jobs, class GoOn>
  void share_budget(Jobs& jobs, GoOn go_on) {
    auto left = static_cast<std::uint32_t>(jobs.size());
    for (auto at = jobs.begin(); at != jobs.end() && budget > 0; --left) {
      const std::uint32_t others = since(Rules::k8) ? budget - (budget + left - 1) / left : 0;
      budget -= others;
      const bool finished = go_on(*at);
      budget += others;
      if (!finished && !since(Rules::k8)) return;
      at = finished ? jobs.erase(at) : ++at;
    }
  }
};

// The manager that sent a batch, or kNoManager for the center itself.
struct Sender {
  std::uint32_t manager = MemberTable::kNoManager;
  [[nodiscard]] bool is_manager() const { return manager != MemberTable::kNoManager; }
};

}  // namespace baton::center

// LifeTasks: a history and its book, indexed by task for the life cycle checkers.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/history/item.h"
#include "tests/sim/life/life_book.h"

namespace baton::check {

// An attempt to produce a task.
struct Asked {
  std::uint64_t operation = 0;
  Item item;
  std::uint64_t content = 0;
  Moment begin = 0;
  Moment end = kNever;
  Duration begin_at{0};
  Duration end_at{0};
  Outcome outcome = Outcome::kUnknown;
  TaskId task;  // Set on success.
  const Wish* wish = nullptr;
};

struct LifeClaim {
  TaskId task;
  Token token;
  Moment at = 0;  // The delivery; the grant was earlier.
  Duration time{0};
};

// Ack, nack, release, extend or save.
struct LifeOperation {
  std::uint64_t operation = 0;
  Action action = Action::kAck;
  TaskId task;
  Token token;
  Moment begin = 0;
  Moment end = kNever;
  Outcome outcome = Outcome::kUnknown;
};

struct LifeLook {
  Moment begin = 0;
  Moment end = 0;
  FinalState state = FinalState::kNotFound;
  Duration time{0};  // of its end
};

struct LifeTask {
  TaskId task;
  const Wish* wish = nullptr;  // of its first produce
  std::uint64_t content = 0;
  Moment asked = 0;           // first
  Moment confirmed = kNever;  // first
  Duration asked_at{0};
  std::vector<LifeClaim> claims;  // by token
  std::vector<LifeOperation> operations;
  std::vector<LifeLook> looks;
  std::vector<ActNote> acts;

  // Returns true if the action was requested before `before` and not refused.
  [[nodiscard]] bool was_acted(TaskAction action, Moment before = kNever) const;
  [[nodiscard]] bool was_acted_on() const {
    return std::ranges::any_of(acts, [](const ActNote& act) { return !act.code || act.ok(); });
  }
  // Returns the accepted ack that was the first one sent for its token, or null.
  [[nodiscard]] const LifeOperation* completion() const;
  // Returns true if an ack was requested before `before` and not refused.
  [[nodiscard]] bool maybe_acked(Moment before, Token token = {}) const;
  // Returns the accepted operations that prove their claim was current. A repeated ack proves
  // nothing, since it may only echo the first.
  [[nodiscard]] std::vector<const LifeOperation*> proofs() const;
  [[nodiscard]] FinalState last_state() const;
  // Returns true if the task has no option but a priority, and so waits only for its turn.
  [[nodiscard]] bool is_plain() const;
};

struct LifeTasks {
  explicit LifeTasks(const LifeBook& book);

  [[nodiscard]] const LifeTask* find(TaskId task) const;
  // Returns the task's own ordering key, that of its ordered queue, or null.
  [[nodiscard]] const std::string* order_key(const LifeTask& task) const;
  // Returns the smallest token certainly granted after `moment`, because its task was requested
  // after then. Larger tokens were granted later still.
  [[nodiscard]] Token granted_after(Moment moment) const;
  // Returns the smallest token at whose grant the ledger certainly knew the task. The ledger learns
  // of a shard's tasks in order.
  [[nodiscard]] Token known_with(const LifeTask& task) const;
  // Returns true if by `at` the ledger had shown that it knew the task or a later one of its shard.
  [[nodiscard]] bool was_known(const LifeTask& task, Moment at) const;
  // Returns true if by `at` the shard's manager knew every setting confirmed before `since`. The
  // proof is a later produce for which it relayed the ledger's verdict, since the center's messages
  // arrive in order.
  [[nodiscard]] bool had_heard(ShardId shard, Moment since, Moment at) const;
  // Returns true if the task was delivered but had no grant, even an unobserved one, before this
  // token. Tokens have no gaps, so it suffices to have seen all candidates.
  [[nodiscard]] bool is_untouched(const LifeTask& task, Token before) const;
  // All tokens between these two were seen in deliveries.
  [[nodiscard]] bool saw_all_between(Token after, Token before) const;
  // Returns the smallest value that a change of this kind gave the queue, if any.
  [[nodiscard]] std::optional<std::uint64_t> fewest(QueueNote::Kind kind,
                                                    const std::string& queue) const;
  // Returns the least world time for which the queue remembers a key.
  [[nodiscard]] Duration key_window(const std::string& queue) const;
  // Returns until when a confirmed change applied. That is at most its own end if an older change
  // of its kind may have been applied later.
  [[nodiscard]] Moment holds_until(const QueueNote& change) const;
  // Returns when the queue certainly became ordered, or kNever.
  [[nodiscard]] Moment ordered_since(const std::string& queue) const;
  // Returns true if a change of this kind, other than a no-op, was ever requested for the queue.
  [[nodiscard]] bool was_ever(QueueNote::Kind kind, const std::string& queue) const;
  // Returns true if a nack, a child or a dependency may have killed the task. Leases are too long for
  // a run to reach the default expiry limit.
  [[nodiscard]] bool may_have_failed(const LifeTask& task) const;
  // Returns true if the task may have died, and its queue may then have discarded it.
  [[nodiscard]] bool may_have_expired(const LifeTask& task) const;
  // Returns true if the book explains this final state (see Explained in checkers.h).
  [[nodiscard]] bool explains(TaskId task, FinalState state) const;

  const LifeBook& book;
  std::vector<Asked> produces;
  std::map<TaskId, LifeTask> tasks;

 private:
  void collect();
  void add_claims(const std::vector<LifeClaim>& claims, const std::map<TaskId, Item>& items);
  void learn_tokens(const std::vector<LifeClaim>& claims);
  // The largest token that is known to have been granted before.
  [[nodiscard]] Token granted_before(Moment moment) const;
  [[nodiscard]] bool queue_may_cancel(const LifeTask& task) const;
  // Returns true if the task came with a completion that was never confirmed.
  [[nodiscard]] bool may_be_void(const LifeTask& task) const;

  std::vector<Token> seen_;                       // sorted
  std::vector<std::pair<Moment, Token>> newest_;  // by moment: the largest token until then
  std::map<TaskId, Token>
      first_from_;  // by task: the smallest token of those behind it in its shard
};

}  // namespace baton::check

// Generator: makes random entries, most of them valid.
//
// It reads the oracle to know what exists, and remembers old tokens, so that late and repeated
// messages are as common as on a bad network.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/random.h"
#include "tests/model/ledger/oracle.h"

namespace baton::center::model {

inline Uuid uuid(std::uint64_t kind, std::uint64_t n) { return Uuid{kind << 32 | n, n}; }

// The optional features that a run uses.
struct Wishes {
  explicit Wishes(Random random);

  bool removes = false;  // removal of managers
  bool times = false;    // delays and timeouts, attempts and backoffs
  bool keys = false;     // idempotency keys
  bool order = false;    // ordering keys
  bool shares = false;   // fairness keys
  bool limits = false;   // pauses, limits, weights
  bool acts = false;     // operators' actions and retention
  bool family = false;   // parents, children, tasks after others
  bool saves = false;    // progress and checkpoints
  bool titles = false;   // types and names
  bool routing = false;  // labels and strategies
  bool bearers = false;  // most sessions are bearers
  bool agents = false;   // most sessions are agents
};

class Generator {
 public:
  Generator(std::uint64_t seed, const Oracle& oracle)
      : random_(seed), wishes_(random_.fork()), oracle_(oracle) {}

  Entry next(Lsn index);
  // Fills a page to its end with void tasks, `times` times, to exercise page boundaries and freed
  // pages. This is slow, because the oracle scans every task.
  void fill_pages(int times) { fills_left_ = times; }
  // Overrides the seed's choice, and leaves labels out so that tasks are granted often.
  void use_agents(bool agents) {
    wishes_.agents = agents;
    wishes_.routing = false;
  }
  void use_restores() { restores_ = true; }
  void use_copies() { copies_ = true; }
  void use_moves() { moves_ = true; }  // with use_copies()
  void use_users() { users_ = true; }  // and the catalog
  void use_marks() { users_ = marks_ = true; }
  void use_polls() { polls_ = wishes_.bearers = true; }
  // Also limits the cluster's finished tasks, and lets dead tasks expire.
  void use_retention() { retention_ = true; }
  // Adds suspends, steps, signals, awaited children, the option `latest` and exact rates.
  void use_workflows() {
    workflows_ = wishes_.acts = true;
    wishes_.routing = false;
  }
  // Adds to those: checkpoints in pieces, messages and requests to cancel.
  void use_inboxes() {
    use_workflows();
    inboxes_ = wishes_.keys = true;
  }
  // Remembers the granted tokens, for later valid and invalid operations.
  void learn(const Effects& effects);

 private:
  Entry term_start(Lsn index);
  Batch batch();
  Command center_command();
  Command member_command();
  Command manager_command(const std::string& manager);
  Command created(const std::string& manager);
  Mark mark();
  void add_marked(Created& c);
  CreatedRun run();
  static CreatedRun void_to_end_of_page(std::uint64_t created_hi);
  Command attach();
  Command demand(const std::string& manager);
  Command operations();
  Command heartbeat();
  Command give_back();
  Command shard_register();
  std::optional<Command> step_of_restore();
  Operation operation(const SessionId& session);

  // generator_wishes.cc
  std::optional<Command> wished_command(const std::string& manager);
  void add_wishes(CreatedRun& run);
  void add_times(TaskOptions& options);
  void add_relations(TaskOptions& options);
  void add_wishes(Operation& op);
  TaskId may_run_after();
  Millis span();
  FailurePolicy policy();
  Command set_queue();
  void change_times(QueueChange& change);
  void change_limits(QueueChange& change);
  void change_keeping(QueueChange& change);
  Command borrow();
  Command set_retention();
  Command act();
  Command remove_queue();
  Command run_now();
  TaskId any_task();
  TaskId any_claimed(bool parents);
  Command ack_of(TaskId parent);

  // generator_workflows.cc
  Command workflow_command(const std::string& manager);
  void add_flow(CreatedRun& run);
  Command holder_step(TaskId id);
  Command signal();
  Command set_rate();
  TaskId any_that(const std::function<bool(const OracleTask&)>& fits);

  // generator_inboxes.cc
  Command inbox_command(const std::string& manager);
  TaskId addressee();
  ActOn message(TaskId task);
  Command repeated_message();
  Batch flood();
  Command workflow_step(TaskId id);
  std::uint64_t add_piece(const OracleTask& task, std::uint64_t pieces, WorkflowOptions& options);

  // generator_copies.cc
  std::optional<Command> copies_command(const std::string& manager);
  Command move_command();
  Command lead(const std::string& manager);

  // generator_agents.cc
  void add_agent(AttachSession& c);
  Command agent_command(const std::string& manager);
  Command migration_step(TaskId id, const std::string& agent);

  bool chance(std::uint64_t percent) { return random_.below(100) < percent; }
  template <class T>
  T any(const std::vector<T>& items) {
    return items[random_.below(items.size())];
  }
  std::int64_t roll(std::uint64_t below) { return static_cast<std::int64_t>(random_.below(below)); }
  Grant grant_of(const SessionId& session);
  void add_users(Entry& entry);
  void add_poll_steps(Entry& entry);
  SessionId any_session();
  ShardId any_shard();
  std::string any_queue();

  Random random_;
  Wishes wishes_;
  const Oracle& oracle_;
  std::vector<Grant> grants_;  // all grants so far, newest last
  std::map<SessionId, std::uint64_t> seqs_;
  std::map<ProducerId, std::uint64_t> producer_seqs_;
  std::vector<std::pair<std::int64_t, ActOn>> messages_;  // and signals, with their first real time
  std::uint64_t serial_ = 0;  // for the ids of messages and the places of pieces
  std::uint64_t lives_ = 0;
  std::uint64_t boot_ = 1;          // the boot id of the center's machine
  std::int64_t clock_ = 3'600'000;  // its monotonic clock
  int fills_left_ = 0;
  bool restores_ = false;
  bool copies_ = false;
  bool moves_ = false;
  bool users_ = false;
  bool marks_ = false;
  bool polls_ = false;
  bool retention_ = false;
  bool workflows_ = false;
  bool inboxes_ = false;
};

}  // namespace baton::center::model

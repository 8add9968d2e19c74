#include "center/core/ledger.h"

#include <utility>

#include "center/core/commands/agents.h"
#include "center/core/commands/apply_act.h"
#include "center/core/commands/apply_catalog.h"
#include "center/core/commands/apply_copies.h"
#include "center/core/commands/apply_created.h"
#include "center/core/commands/apply_members.h"
#include "center/core/commands/apply_moves.h"
#include "center/core/commands/apply_operations.h"
#include "center/core/commands/apply_queues.h"
#include "center/core/commands/apply_restore.h"
#include "center/core/commands/apply_sessions.h"
#include "center/core/commands/apply_time.h"
#include "center/core/commands/presence.h"
#include "center/core/commands/queue_removal.h"
#include "center/core/commands/void_credit.h"
#include "center/core/decisions/family.h"
#include "center/core/decisions/grant_matching.h"
#include "center/core/snapshot/snapshot.h"
#include "center/core/tables/tables.h"

namespace baton::center {
namespace {

Status denied(const char* text) { return {ErrorCode::kDenied, text}; }

// Checks that the sender may issue a command, and calls its handler. Only the center may advance
// time or declare managers offline or removed. Only managers may speak for sessions and producers.
// Either may enroll, register, seal and report.
class Dispatcher {
 public:
  Dispatcher(Work& work, Sender sender) : work_(work), sender_(sender) {}

  Outcome operator()(const Enroll& command) { return apply_enroll(work_, command); }
  Outcome operator()(const Register& command) { return apply_register(work_, command); }
  Outcome operator()(const Report& command) { return apply_report(work_, command); }
  Outcome operator()(const Seal& command) { return apply_seal(work_, sender_, command); }

  Outcome operator()(const ShardOffline& command) {
    return of_center(apply_shard_offline, command);
  }
  Outcome operator()(const VoidCredit& command) { return of_center(apply_void_credit, command); }
  Outcome operator()(const EndDeathNotice& c) { return of_center(apply_end_death_notice, c); }
  Outcome operator()(const TermStart& command) { return of_center(apply_term_start, command); }
  Outcome operator()(const Tick& command) { return of_center(apply_tick, command); }
  Outcome operator()(const Remove& command) { return of_center(apply_remove, command); }
  Outcome operator()(const SetReplicas& command) { return of_center(apply_set_replicas, command); }
  Outcome operator()(const SetManager& command) { return of_center(apply_set_manager, command); }
  Outcome operator()(const RestoreBackup& command) {
    return of_center(apply_restore_backup, command);
  }
  Outcome operator()(const PlaceCopy& command) { return of_center(apply_place_copy, command); }
  Outcome operator()(const RecoverShard& command) {
    return of_center(apply_recover_shard, command);
  }
  Outcome operator()(const WriteCatalog& command) {
    return of_center(apply_write_catalog, command);
  }
  Outcome operator()(const Continue&) { return of_center(apply_continue); }

  Outcome operator()(const Created& c) { return of_manager(apply_created, sender_, c); }
  Outcome operator()(const Lead& c) { return of_manager(apply_lead, sender_, c); }
  Outcome operator()(const AttachSession& c) { return of_manager(apply_attach, sender_, c); }
  Outcome operator()(const SessionOperations& command) {
    if (!sender_.is_manager()) return refused_operations(command);
    return apply_operations(work_, command);
  }
  Outcome operator()(const SessionHeartbeat& c) { return of_manager(apply_heartbeat, c); }
  Outcome operator()(const SessionDemand& c) { return of_manager(apply_demand, sender_, c); }
  Outcome operator()(const SessionEndWait& c) { return of_manager(apply_end_wait, sender_, c); }
  Outcome operator()(const SessionClosed& c) { return of_manager(apply_closed, sender_, c); }
  Outcome operator()(const GiveBack& c) {
    // The center gives back the grants that it has sent to no manager.
    if (c.reason == GiveBackReason::kUndelivered && work_.since(Rules::k8))
      return apply_give_back(work_, sender_, c);
    return of_manager(apply_give_back, sender_, c);
  }
  Outcome operator()(const ProducerDone& c) { return of_manager(apply_producer_done, c); }
  Outcome operator()(const MovePosition& c) { return of_manager(apply_move_position, c); }
  // Operators' commands, which arrive through a manager or directly at the center.
  Outcome operator()(const SetQueue& command) { return apply_set_queue(work_, command); }
  Outcome operator()(const ActOn& command) { return apply_act(work_, command); }
  Outcome operator()(const Purge& command) { return apply_purge(work_, command); }
  Outcome operator()(const RemoveQueue& command) { return apply_remove_queue(work_, command); }
  Outcome operator()(const SetAgent& command) { return apply_set_agent(work_, command); }
  Outcome operator()(const Borrow& c) { return of_manager(apply_borrow, sender_, c); }
  Outcome operator()(const Quarantine& c) { return of_manager(apply_quarantine, sender_, c); }

 private:
  static Status not_a_manager() { return denied("only a registered manager may ask this"); }

  template <class Apply, class... Args>
  Outcome of_center(Apply apply, const Args&... args) {
    if (sender_.is_manager()) return SimpleOutcome{denied("only the center decides this")};
    return apply(work_, args...);
  }
  template <class Apply, class... Args>
  Outcome of_manager(Apply apply, const Args&... args) {
    if (sender_.is_manager()) return apply(work_, args...);
    decltype(apply(work_, args...)) refusal;
    refusal.status = not_a_manager();
    return refusal;
  }
  static OperationsOutcome refused_operations(const SessionOperations& command) {
    OperationsOutcome outcome;
    for (const Operation& operation : command.operations) {
      outcome.outcomes.push_back(
          {operation.seq, ErrorCode::kDenied, not_a_manager().message(), false});
    }
    return outcome;
  }

  Work& work_;
  const Sender sender_;
};

// Refuses a batch from an old incarnation, or from a manager that was declared offline and has not
// registered again. Otherwise a late message could revive state that has ended.
Status find_sender(const Tables& tables, const Batch& batch, Sender& sender) {
  if (!batch.incarnation) return {};
  sender.manager = tables.members.find_by_incarnation(batch.incarnation);
  if (sender.manager == MemberTable::kNoManager) return denied("this life of the manager is over");
  if (!tables.members.manager(sender.manager).online)
    return denied("the manager was declared offline: register again");
  return {};
}

BatchEffects apply_batch(Work& work, const Batch& batch) {
  BatchEffects effects;
  Sender sender;
  effects.status = find_sender(work.tables, batch, sender);
  if (!effects.status.ok()) return effects;
  effects.outcomes.reserve(batch.commands.size());
  for (const Command& command : batch.commands) {
    effects.outcomes.push_back(std::visit(Dispatcher(work, sender), command));
    continue_births(work);
    continue_notices(work);
    settle_matches(work);
  }
  return effects;
}

void add(Hash64& hash, const Transition& transition) {
  hash.add(transition.first.value());
  hash.add(std::uint64_t{transition.count} << 32 |
           static_cast<std::uint64_t>(transition.from) << 16 |
           static_cast<std::uint64_t>(transition.to) << 8 |
           static_cast<std::uint64_t>(transition.cause));
  hash.add(transition.token.value());
  hash.add(transition.session.hi ^ transition.session.lo);
}

std::uint64_t next_hash(std::uint64_t before, Lsn index,
                        const std::vector<Transition>& transitions) {
  Hash64 hash(before);
  hash.add(index.value());
  for (const Transition& transition : transitions) add(hash, transition);
  return hash.value();
}

}  // namespace

Ledger::Ledger() : tables_(std::make_unique<Tables>()) {}
Ledger::~Ledger() = default;
Ledger::Ledger(Ledger&&) noexcept = default;
Ledger& Ledger::operator=(Ledger&&) noexcept = default;

Effects Ledger::apply(const Entry& entry) {
  Effects effects;
  apply(entry, effects);
  return effects;
}

void Ledger::apply(const Entry& entry, Effects& effects) {
  Tables& tables = *tables_;
  BATON_CHECK(entry.index == tables.counters.index.next());
  BATON_CHECK(entry.rules >= tables.counters.rules);
  if (tables.counters.rules < Rules::k5 && entry.rules >= Rules::k5) adopt_sessions(tables);
  tables.counters.index = entry.index;
  const Rules before = std::exchange(tables.counters.rules, entry.rules);
  effects.clear();
  Work work(tables, effects);
  if (before < Rules::k8 && entry.rules >= Rules::k8) {
    date_events(tables.counters);
    tables.counters.created_below_8 = tables.counters.created;
    tables.members.use_level_8();
  }
  if (entry.clock) read_clock(work, *entry.clock);
  if (before < Rules::k8) tables.counters.led_below_8_ms = tables.counters.led_ms();
  if (before < Rules::k7 && entry.rules >= Rules::k7) adopt_rates(work);
  for (const auto& [serial, begins] : entry.poll_steps) apply_poll_step(work, serial, begins);
  effects.batches.reserve(entry.batches.size());
  for (const Batch& batch : entry.batches) effects.batches.push_back(apply_batch(work, batch));
  if (!entry.poll_steps.empty()) settle_matches(work);  // in case no command was applied
  if (entry.rules >= Rules::k8) date_events(tables.counters);
  tables.counters.state_hash =
      next_hash(tables.counters.state_hash, entry.index, effects.transitions);
}

Lsn Ledger::index() const { return tables_->counters.index; }
Rules Ledger::rules() const { return tables_->counters.rules; }
ClusterId Ledger::cluster() const { return tables_->counters.cluster; }
Generation Ledger::generation() const { return tables_->counters.generation; }
std::uint32_t Ledger::replicas() const { return tables_->counters.replicas; }
Millis Ledger::repair_after() const { return Millis(tables_->counters.repair_after_ms); }
std::uint64_t Ledger::finished_max() const { return tables_->counters.finished_max; }
std::uint64_t Ledger::finished_kept() const { return tables_->finished.all().size; }
std::uint64_t Ledger::rows() const { return tables_->rows.used(); }
const Lineage& Ledger::lineage() const { return tables_->counters.lineage; }
std::uint64_t Ledger::state_hash() const { return tables_->counters.state_hash; }

Uuid Ledger::boot() const { return tables_->counters.boot; }
Millis Ledger::clock() const { return Millis(tables_->counters.clock_ms); }
Term Ledger::term() const { return tables_->counters.term; }
Millis Ledger::real_time() const { return Millis(tables_->counters.real_ms); }
TickPlan Ledger::tick_plan() const { return plan_ticks(*tables_); }
bool Ledger::wants_continue() const { return has_work_left(*tables_); }

std::optional<IdleAgent> Ledger::idle_agent(const SessionHeartbeat& heartbeat) const {
  return find_idle_agent(*tables_, heartbeat);
}

std::unique_ptr<LedgerSnapshot> Ledger::snapshot() const {
  return std::make_unique<LedgerSnapshot>(*tables_);
}

Result<Ledger> Ledger::restore(const std::vector<std::string>& pages) {
  BATON_ASSIGN_OR_RETURN(Tables tables, read_snapshot(pages));
  Ledger ledger;
  *ledger.tables_ = std::move(tables);
  return ledger;
}

}  // namespace baton::center

#include "tests/model/ledger/oracle.h"

#include <algorithm>

#include "common/base/generations.h"

namespace baton::center::model {
namespace {

SimpleOutcome simple(Status status) { return {std::move(status)}; }
Status denied() { return {ErrorCode::kDenied, ""}; }

// Returns the outcome for a command that its sender may not issue.
Outcome refused(const Command& command) {
  if (std::holds_alternative<Created>(command) || std::holds_alternative<Lead>(command))
    return CreatedOutcome{denied(), {}, {}, {}};
  if (std::holds_alternative<AttachSession>(command)) return AttachOutcome{denied(), {}, {}};
  if (std::holds_alternative<SessionHeartbeat>(command)) return HeartbeatOutcome{denied(), {}};
  if (std::holds_alternative<Borrow>(command)) return BorrowOutcome{denied(), 0, 0, {}};
  if (const auto* c = std::get_if<SessionOperations>(&command)) {
    OperationsOutcome outcome;
    for (const Operation& op : c->operations)
      outcome.outcomes.push_back({op.seq, ErrorCode::kDenied, "", false});
    return outcome;
  }
  return simple(denied());
}

}  // namespace

Effects Oracle::apply(const Entry& entry) {
  index_ = entry.index.value();
  effects_ = {};
  const bool had_debts = since(Rules::k7);
  const bool was_below_8 = !since(Rules::k8);
  follow_rules(entry.rules);
  read_clock(entry);
  if (was_below_8) led_below_8_ = led;
  if (!had_debts && since(Rules::k7)) turn_credit_into_debt();
  for (const auto& [serial, begins] : entry.poll_steps) step_poll(serial, begins);
  std::vector<BatchEffects> batches;
  for (const Batch& batch : entry.batches) batches.push_back(apply_batch(batch));
  if (!entry.poll_steps.empty()) {
    const std::size_t noted = effects_.transitions.size();
    settle();
    name_transitions(noted);
  }
  effects_.batches = std::move(batches);
  return std::move(effects_);
}

// Level 1 does not know who is connected. When it ends, those who wait for tasks are.
void Oracle::follow_rules(Rules rules) {
  const bool leaves_level_1 = rules_ == Rules::k1 && rules != Rules::k1;
  if (!since(Rules::k8)) created_below_8_ = created_;
  rules_ = rules;
  if (!leaves_level_1) return;
  for (auto& [id, session] : sessions) session.connected = !session.lines.empty();
  present_ = present();
}

BatchEffects Oracle::apply_batch(const Batch& batch) {
  BatchEffects effects;
  std::string from;
  if (batch.incarnation) {
    for (const auto& [name, manager] : managers) {
      if (manager.incarnation == batch.incarnation) from = name;
      const bool dead =
          has(Mistake::kDeadLife) && batch.incarnation.value() == manager.incarnation.value() - 1;
      if (dead && from.empty()) from = name;
    }
    if (from.empty() || !is_online(from)) {
      effects.status = denied();
      return effects;
    }
  }
  for (const Command& command : batch.commands) {
    const std::size_t noted = effects_.transitions.size();
    effects.outcomes.push_back(apply_command(from, command));
    do_jobs();
    settle();
    if (since(Rules::k5)) tell_presence();
    name_transitions(noted);
  }
  return effects;
}

Oracle::Present Oracle::present() const {
  Present all;
  for (const auto& [name, manager] : managers) {
    if (is_online(name)) all.emplace(name, SessionId());
  }
  for (const auto& [id, s] : sessions) {
    if (!s.agent && s.connected && (!s.bearer || s.demanded) && is_online(s.manager))
      all.emplace(s.manager, id);
  }
  return all;
}

void Oracle::tell_presence() {
  const Present before = std::exchange(present_, present());
  const Present& after = present_;
  for (const bool up : {false, true}) {
    for (const auto& one : up ? after : before) {
      if ((up ? before : after).contains(one)) continue;
      const auto who = one.second ? Presence::Who::kConsumer : Presence::Who::kManager;
      effects_.presence.push_back({who, up, one.second, "", one.first});
    }
  }
}

void Oracle::name_transitions(std::size_t from) {
  for (std::size_t i = from; i < effects_.transitions.size(); ++i) {
    Transition& transition = effects_.transitions[i];
    const OracleTask& task = tasks.at(transition.first);
    if (!task.queue.empty()) transition.queue = intern(task.queue);
    effects_.types.push_back(task.options.type);
    transition.type = static_cast<std::uint32_t>(effects_.types.size());
  }
}

Outcome Oracle::apply_command(const std::string& from, const Command& command) {
  if (const auto* c = std::get_if<Enroll>(&command)) return enroll(*c);
  if (const auto* c = std::get_if<Register>(&command)) return register_shard(*c);
  if (const auto* c = std::get_if<Report>(&command)) return simple(report(*c));
  if (const auto* c = std::get_if<Seal>(&command)) return simple(seal(from, *c));
  if (const auto* c = std::get_if<SetQueue>(&command)) return simple(set_queue(*c));
  if (const auto* c = std::get_if<ActOn>(&command)) return act_on(*c);
  if (const auto* c = std::get_if<Purge>(&command)) return purge(*c);
  if (const auto* c = std::get_if<RemoveQueue>(&command)) return simple(remove_queue(*c));
  if (const auto* c = std::get_if<SetAgent>(&command)) return simple(set_agent(*c));
  if (const auto* c = std::get_if<GiveBack>(&command);
      c != nullptr && from.empty() && c->reason == GiveBackReason::kUndelivered && since(Rules::k8))
    return simple(give_back(from, *c));
  const bool of_center =
      std::holds_alternative<VoidCredit>(command) ||
      std::holds_alternative<EndDeathNotice>(command) ||
      std::holds_alternative<ShardOffline>(command) || std::holds_alternative<TermStart>(command) ||
      std::holds_alternative<Tick>(command) || std::holds_alternative<Remove>(command) ||
      std::holds_alternative<Continue>(command) || std::holds_alternative<SetReplicas>(command) ||
      std::holds_alternative<WriteCatalog>(command) || std::holds_alternative<PlaceCopy>(command) ||
      std::holds_alternative<RecoverShard>(command) || std::holds_alternative<SetManager>(command);
  if (of_center != from.empty()) return refused(command);
  if (const auto* c = std::get_if<ShardOffline>(&command)) return simple(shard_offline(*c));
  if (const auto* c = std::get_if<Remove>(&command)) return simple(remove(*c));
  if (const auto* c = std::get_if<WriteCatalog>(&command)) return simple(write_catalog(*c));
  if (const auto* c = std::get_if<SetReplicas>(&command)) return simple(set_replicas(*c));
  if (const auto* c = std::get_if<PlaceCopy>(&command)) return simple(place_copy(*c));
  if (const auto* c = std::get_if<SetManager>(&command)) return simple(set_manager(*c));
  if (const auto* c = std::get_if<RecoverShard>(&command)) return simple(recover_shard(*c));
  if (const auto* c = std::get_if<VoidCredit>(&command)) {
    for (const auto& [name, manager] : managers) {
      if (manager.incarnation == c->manager) void_credit(name, false);
    }
  }
  if (const auto* c = std::get_if<EndDeathNotice>(&command)) {
    const auto task = tasks.find(c->task);
    if (task != tasks.end()) task->second.is_untold = false;
  }
  if (const auto* c = std::get_if<TermStart>(&command)) begin_term(*c);
  if (const auto* c = std::get_if<Tick>(&command)) tick(*c);
  if (std::holds_alternative<Continue>(command)) do_due();
  if (of_center) return SimpleOutcome{};
  if (const auto* c = std::get_if<Created>(&command)) return created(from, *c);
  if (const auto* c = std::get_if<Lead>(&command)) return lead(from, *c);
  if (const auto* c = std::get_if<MovePosition>(&command))
    return simple(follow(c->mark, c->lost) ? Status() : Status(ErrorCode::kConflict, ""));
  if (const auto* c = std::get_if<ProducerDone>(&command)) {
    if (!c->producer) return simple({ErrorCode::kInvalidArgument, ""});
    see_producer(c->producer, c->resolved_below.value());
    return SimpleOutcome{};
  }
  if (const auto* c = std::get_if<Quarantine>(&command)) return simple(quarantine(from, *c));
  if (const auto* c = std::get_if<AttachSession>(&command)) return attach(from, *c);
  if (const auto* c = std::get_if<SessionDemand>(&command)) return simple(demand(from, *c));
  if (const auto* c = std::get_if<SessionEndWait>(&command)) return simple(end_wait(from, *c));
  if (const auto* c = std::get_if<SessionClosed>(&command)) return simple(closed(from, *c));
  if (const auto* c = std::get_if<SessionHeartbeat>(&command)) return heartbeat(*c);
  if (const auto* c = std::get_if<SessionOperations>(&command)) return operations(*c);
  if (const auto* c = std::get_if<Borrow>(&command)) return borrow(from, *c);
  return simple(give_back(from, std::get<GiveBack>(command)));
}

bool Oracle::is_online(const std::string& manager) const {
  const auto found = managers.find(manager);
  return found != managers.end() && !found->second.removed &&
         std::ranges::any_of(found->second.shards,
                             [this](ShardId id) { return shards.at(id).online; });
}

TaskState Oracle::seen(TaskId id) const {
  const OracleTask& task = tasks.at(id);
  return task.finished() && !task.kept ? TaskState::kDone : task.state;
}

std::uint64_t Oracle::count(const std::string& queue, TaskState state) const {
  std::uint64_t found = 0;
  for (const auto& [id, task] : tasks) found += task.queue == queue && task.state == state ? 1 : 0;
  return found;
}

std::uint64_t Oracle::bytes_of(const std::string& queue) const {
  std::uint64_t bytes = 0;
  for (const TaskId id : alive_) {
    const OracleTask& task = tasks.at(id);
    if (task.queue == queue && task.unfinished()) bytes += task.bytes;
  }
  return bytes;
}

Status Oracle::write_catalog(const WriteCatalog& c) {
  const CatalogVersion version = public_index(Generation(generation), Lsn(index_));
  for (const CatalogItem& item : c.items) {
    const CatalogVersion stored = catalog.contains(item.name) ? catalog[item.name].version : 0;
    if (stored != item.version || stored == version) return {ErrorCode::kConflict, ""};
  }
  if (c.set_queue) BATON_RETURN_IF_ERROR(set_queue(*c.set_queue));
  if (c.remove_queue) BATON_RETURN_IF_ERROR(remove_queue(*c.remove_queue));
  for (const CatalogItem& item : c.items) {
    catalog.erase(item.name);
    if (item.value) catalog[item.name] = {item.name, version, item.value};
    if (!item.value || item.position != 0)
      positions[item.name] = {.position = item.value ? item.position : 0};
  }
  if (c.purge) purge(*c.purge);
  return {};
}

bool Oracle::follow(const Mark& mark, std::uint64_t lost) {
  if (!catalog.contains(mark.item) || catalog[mark.item].version != mark.version ||
      positions[mark.item].position != mark.from)
    return false;
  positions[mark.item].position = mark.to;
  positions[mark.item].lost += lost;
  return true;
}

}  // namespace baton::center::model

#include "manager/service/copies/shard_lead.h"

#include <algorithm>
#include <utility>

#include "manager/service/copies/configuration_step.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kReportLeadAgain = std::chrono::milliseconds(500);
// A new keeper needs a moment to hear whether the owner is stopping.
constexpr Duration kKeepAtLeast = std::chrono::milliseconds(300);
constexpr Duration kTransferAgain = std::chrono::seconds(2);
// So that a manager which keeps restarting is given no topic.
constexpr Duration kUpBeforeSharing = std::chrono::seconds(5);
constexpr Duration kProbeDiskEvery = std::chrono::seconds(2);
constexpr Duration kCollectPauseFirst = std::chrono::seconds(1);
constexpr Duration kCollectPauseMax = std::chrono::seconds(10);

const char* kind_of_leader(const ShardRole& role) {
  if (role.owns()) return "owner";
  return role.state() == ShardRole::State::kKeeper ? "keeper" : "topic";
}

}  // namespace

ShardRole::Facts ShardLead::facts() const {
  const v1::ShardPlace& place = this->place();
  return {.led_term = copy_.led_term(),
          .settled = copy_.is_idle() && copy_.is_settled(),
          .sole_voter = copy_.group().is_sole_voter(),
          .leaving = !copy_.group().takes_entries() || shared_.shuts_down,
          .closed = place.closing() || place.sealed(),
          .voters = voters_of(place),
          .awaits_copies = place.awaits_copies(),
          .center_away = shared_.link.away_for().value_or(Duration()),
          .now = shared_.context.loop.now()};
}

void ShardLead::perform(const ShardRole::Effects& effects) {
  Logger& logger = shared_.context.logger;
  const ShardId shard = copy_.shard();
  if (effects.lead_ended) {
    forget_acceptance();
    copy_.log().set_knows_end(false);
  }
  if (effects.stop_appending)
    shared_.own_shard.stop_appending("this manager no longer leads its shard");
  if (effects.lead_ended && !copy_.led_term()) logger.info("lead lost", {kv("shard", shard)});
  if (effects.lead_began) {
    transfer_at_ = shared_.context.loop.now() + kKeepAtLeast;
    logger.info("leading shard",
                {kv("shard", shard), kv("term", role_.term()), kv("as", kind_of_leader(role_))});
    policy_.on_lead_began();
  }
  if (effects.prepare_appends) shared_.own_shard.prepare_appends(copy_);
  if (effects.report_refusal) {
    logger.error(
        "shard is refused",
        {kv("shard", shard), kv("reason", "this copy is older than what the ledger knows"),
         kv("hint",
            "copy the other managers' directories before starting them. `baton shard recover` may "
            "lose tasks, so first see docs/runbooks/shard-unavailable.md")});
  }
  if (effects.report_seal) {
    logger.error("topic is sealed", {kv("shard", shard), kv("end", copy_.log().next_offset()),
                                     kv("reason", "its log went back, or was recovered"),
                                     kv("hint",
                                        "it accepts no more events, so copy it to a new topic; see "
                                        "docs/runbooks/topic-sealed.md")});
  }
}

void ShardLead::on_change() {
  if (copy_.led_term() != role_.term() ||
      (role_.leads() && copy_.group().committed_configuration().version != configuration_seen_))
    reconcile();
}

void ShardLead::reconcile() {
  const ShardRole::Effects effects = role_.advance(facts());
  perform(effects);
  if (effects.lead_ended) perform(role_.advance(facts()));
  if (!role_.leads()) return;
  RaftGroup& group = copy_.group();
  configuration_seen_ = group.committed_configuration().version;
  copy_.log().set_knows_end(knows_end());

  if (group.takes_entries()) transfer_if_due();
  if (!group.takes_entries() || !shared_.follows_ledger()) return;
  const ShardPolicy::Report report = policy_.plan_report(place());
  if (report == ShardPolicy::Report::kNever) return;
  report_lead(report == ShardPolicy::Report::kNow);
  if (!accepted_) return;
  policy_.while_accepted(place());
  move_configuration();
  probe_slow_owner();
  if (policy_.is_retiring(place())) collect_last_records();
}

// Returns true if no copy can have a later task, so that a read beyond the end is not_found (rule 2).
// The center announces a new leader before it grants that leader's tasks. So this end is final while
// no other leader is announced.
bool ShardLead::knows_end() const {
  if (!role_.is_accepted() || !(role_.owns() || place().sealed())) return false;
  const Members::Place* leader = shared_.members.find(copy_.shard());
  return leader == nullptr || std::ranges::any_of(place().copy(), [&](const v1::PlacedCopy& copy) {
           return copy.id() == copy_.group().self().value() && copy.name() == leader->name;
         });
}

// ---- the ledger (rule 3) ----

void ShardLead::forget_acceptance() {
  ++attempt_;
  awaits_answer_ = false;
  report_at_ = {};
  accepted_.reset();
  policy_.on_acceptance_lost();
}

void ShardLead::report_lead(bool even_if_unchanged) {
  if (awaits_answer_ || shared_.context.loop.now() < report_at_) return;
  const Configuration& configuration = copy_.group().committed_configuration();
  const bool recovers = place().recovers_from() != 0;
  const Reported reported{.configuration = configuration.version,
                          .closing = place().closing() || recovers || role_.has_gone_back(),
                          .empty = policy_.is_retiring(place()) && copy_.log().is_empty()};
  // An empty shard is reported again and again: the ledger retires it only once its owner has another.
  const bool repeats = even_if_unchanged || reported.empty || recovers;
  if (accepted_ == reported && !repeats) return;
  v1::ChannelCommands commands;
  v1::Lead& lead = *commands.add_command()->mutable_lead();
  lead.set_shard(copy_.shard().value());
  lead.set_term(role_.term().value());
  lead.set_end(copy_.log().next_offset().value());
  lead.set_roster_version(configuration.version);
  for (const Member& member : configuration.members) {
    v1::LeadSeat& seat = *lead.add_seat();
    seat.set_id(member.id.value());
    to_wire(member.store, seat.mutable_store());
    seat.set_voter(member.voter);
  }
  lead.set_appends(role_.owns());
  lead.set_empty(reported.empty);
  policy_.complete_report(lead);
  awaits_answer_ = true;
  shared_.link.send(commands, [this, reported, attempt = attempt_, watch = JobGate::Watch(gate_)](
                                  const Status& status, const v1::ChannelOutcomes& outcomes) {
    if (watch.open() && attempt == attempt_) on_outcome(reported, status, outcomes);
  });
}

void ShardLead::on_outcome(const Reported& reported, const Status& status,
                           const v1::ChannelOutcomes& outcomes) {
  awaits_answer_ = false;
  if (status.code() == ErrorCode::kDenied) return shared_.link.reconnect(status);
  ErrorCode verdict = ErrorCode::kUnavailable;
  Offset created_hi;
  if (status.ok() && outcomes.outcome_size() == 1) {
    verdict = from_wire(outcomes.outcome(0).created().code());
    created_hi = Offset(outcomes.outcome(0).created().created_hi());
  }
  if (verdict != ErrorCode::kOk || accepted_ == reported)
    report_at_ = shared_.context.loop.now() + kReportLeadAgain;
  const bool seals = policy_.on_verdict(verdict, created_hi);
  perform(role_.ledger_answered(verdict, seals));
  if (verdict != ErrorCode::kOk) return;
  accepted_ = reported;
  reconcile();
}

// ---- the group ----

std::string ShardLead::voters_without_room() const {
  if (!copy_.led_term()) return {};
  const RaftGroup& group = copy_.group();
  const std::vector<MemberId> voters = group.configuration().voters();
  std::string names;
  std::size_t with_room = 0;
  for (const MemberId id : voters) {
    const std::string& name = group.configuration().find(id)->name;
    if (shared_.peers.is_low(name)) {
      names += (names.empty() ? "" : ", ") + name;
    } else if (group.leadership().state_of(id) != MemberState::kDown) {
      ++with_room;
    }
  }
  return 2 * with_room > voters.size() ? "" : names;
}

MemberId ShardLead::successor() const {
  const Leadership& leadership = copy_.group().leadership();
  const MemberId registered = leadership.best_transferee(
      [this](const Member& member) { return shared_.peers.may_lead(member.name, Duration(0)); });
  return registered ? registered : leadership.best_transferee();
}

bool ShardLead::share_lead(const std::function<bool(const std::string&)>& should_lead) {
  const MonoTime now = shared_.context.loop.now();
  if (!accepted_ || !copy_.group().takes_entries() || now < transfer_at_) return false;
  Leadership& leadership = copy_.group().leadership();
  const MemberId next = leadership.best_transferee([&](const Member& member) {
    const auto copy = std::ranges::find(place().copy(), member.id.value(), &v1::PlacedCopy::id);
    return copy != place().copy().end() && copy->wanted() && should_lead(member.name) &&
           shared_.peers.may_lead(member.name, kUpBeforeSharing) &&
           shared_.mesh->is_well(member.name);
  });
  if (!next) return false;
  transfer_at_ = now + kTransferAgain;
  shared_.context.logger.info(
      "spreading topic leads",
      {kv("shard", copy_.shard()), kv("to", copy_.group().configuration().find(next)->name)});
  leadership.transfer_to(next);
  return true;
}

void ShardLead::transfer_if_due() {
  if (const MemberId transferee = choose_transferee()) {
    transfer_at_ = shared_.context.loop.now() + kTransferAgain;
    return copy_.group().leadership().transfer_to(transferee);
  }
  if (role_.owns() && shared_.needs_shard()) return;
  const auto may_lead = [this](const Member& member) {
    return shared_.peers.may_lead(member.name, Duration(0)) && !shared_.peers.is_low(member.name);
  };
  if (const Member* next = copy_.group().transfer_if_sick(may_lead)) {
    shared_.context.logger.info("handing over", {kv("shard", copy_.shard()), kv("to", next->name),
                                                 kv("reason", shared_.mesh->sickness())});
  }
}

// Returns the voter that should lead instead of this one, if there is any (rule 7).
MemberId ShardLead::choose_transferee() const {
  if (shared_.shuts_down) return copy_.is_idle() ? successor() : MemberId();
  if (shared_.context.loop.now() < transfer_at_) return {};
  const Leadership& leadership = copy_.group().leadership();
  const PeerService& peers = shared_.peers;
  if (shared_.link.away_for() >= kCenterMissed || (shared_.members.is_draining() && accepted_)) {
    return leadership.best_transferee(
        [&](const Member& member) { return peers.may_lead(member.name, kCenterMissed); });
  }
  // The owner is the group's founder. It gets an open shard back once the ledger has judged this lead.
  const bool is_judged = accepted_ || role_.is_refused();
  if (place().sealed() || place().closing() || !is_judged) return {};
  const auto is_well = [this](const Member& member) { return shared_.mesh->is_well(member.name); };
  const auto is_well_voter = [&](const Member& member) {
    return member.voter && is_well(member) && leadership.state_of(member.id) != MemberState::kDown;
  };
  // A sick owner gets it only if it asks, or if no voter is well. With all disks full, no manager could
  // otherwise store the results of the tasks whose end frees the disks.
  return leadership.best_transferee([&](const Member& member) {
    if (member.id != kFounder || !peers.may_lead(member.name, Duration(0))) return false;
    return is_well(member) || peers.needs_shard(member.name) ||
           std::ranges::none_of(copy_.group().configuration().members, is_well_voter);
  });
}

// Only a sync shows whether the owner's disk is still slow, and an idle cluster has none.
void ShardLead::probe_slow_owner() {
  const RaftGroup& group = copy_.group();
  const Member* owner = group.configuration().find(kFounder);
  if (role_.owns() || place().sealed() || owner == nullptr) return;
  if (shared_.mesh->is_well(owner->name) || shared_.peers.is_low(owner->name)) return;
  // A new entry would make the owner lose the election, for which its disk may need seconds.
  if (shared_.peers.needs_shard(owner->name)) return;
  const bool has_synced_all = group.leadership().match_of(kFounder) == group.store().last().index;
  if (has_synced_all) copy_.append_barrier_after(kProbeDiskEvery);
}

void ShardLead::move_configuration() {
  RaftGroup& group = copy_.group();
  if (!group.may_change_configuration() || shared_.shuts_down) return;
  if (!place().settled() || place().recovers_from() != 0) return;
  Leadership& leadership = group.leadership();
  const bool is_single = shared_.members.has_single_copies();
  ConfigurationStep step = next_configuration_step(
      group.configuration(), group.self(), place(),
      [&](MemberId id) { return leadership.state_of(id) == MemberState::kUp; },
      [&](MemberId id) { return leadership.state_of(id) == MemberState::kDown; },
      is_single ? 2 : policy_.enough_voters(place()), is_single ? 1 : kCopiesOfShard);
  if (step.hand_over && successor()) leadership.transfer_to(successor());
  if (!step.next) return;
  std::string names;
  for (Member& member : step.next->members) {
    if (const auto address = shared_.members.address_of(member.name))
      member.address = address->to_string();
    names += (names.empty() ? "" : ", ") + member.name + (member.voter ? "" : " (standby)");
  }
  shared_.context.logger.info("copies changed", {kv("shard", copy_.shard()), kv("copies", names)});
  copy_.change_configuration(*std::move(step.next));
}

// A sealed shard gets no appends that would close its last stretch, and few reads that would have the
// collector look at its last survivors.
void ShardLead::collect_last_records() {
  const MonoTime now = shared_.context.loop.now();
  if (now < collect_at_) return;
  collect_pause_ = std::clamp(2 * collect_pause_, kCollectPauseFirst, kCollectPauseMax);
  collect_at_ = now + collect_pause_;
  if (!copy_.log().open_stretch().empty()) copy_.close_stretch();
  copy_.log().collect_rest_soon();
}

}  // namespace baton::manager

#include "manager/service/copies/shard_lead.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kReportLeadAgain = std::chrono::milliseconds(500);
// A new keeper needs a moment to hear whether the owner is stopping.
constexpr Duration kKeepAtLeast = std::chrono::milliseconds(300);
constexpr Duration kTransferAgain = std::chrono::seconds(2);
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

  if (group.takes_entries()) transfer_if_due(lead_facts());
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
  return leader == nullptr || copy_in(place(), copy_.group().self().value()).name() == leader->name;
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
    const std::string& name = name_of(id);
    if (shared_.peers.is_low(name)) {
      names += (names.empty() ? "" : ", ") + name;
    } else if (group.leadership().state_of(id) != MemberState::kDown) {
      ++with_room;
    }
  }
  return 2 * with_room > voters.size() ? "" : names;
}

LeadFacts ShardLead::lead_facts() const {
  LeadFacts facts = copy_.group().lead_facts();
  const MemberId leaving = next_step().leaving;
  for (LeadFacts::Voter& voter : facts.others) {
    const std::string& name = name_of(voter.id);
    voter.is_healthier &= !shared_.peers.is_low(name);
    voter.ready_since = shared_.peers.may_lead_since(name);
    voter.is_drained = shared_.members.is_draining(name);
    voter.is_online = std::ranges::count(shared_.members.peers(), name, &Members::Peer::name) > 0;
    voter.is_wanted = is_wanted(voter.id);
    voter.is_leaving = voter.id == leaving;
    voter.asks_for_lead = shared_.peers.needs_shard(name);
  }
  facts.self.is_drained = shared_.members.is_draining();
  facts.self.asks_for_lead = role_.owns() && shared_.needs_shard();
  facts.paused_until = transfer_at_;
  facts.is_stopping = shared_.shuts_down;
  facts.has_appends = !copy_.is_idle();
  facts.lacks_center = shared_.link.away_for() >= kCenterMissed;
  facts.is_accepted = accepted_.has_value();
  const bool is_judged = accepted_ || role_.is_refused();
  if (is_judged && !place().sealed() && !place().closing()) facts.owner = kFounder;
  return facts;
}

bool ShardLead::spread(std::map<std::string, int>& topics_led) {
  if (!accepted_ || !copy_.group().takes_entries()) return false;
  LeadFacts facts = lead_facts();
  facts.self.topics_led = topics_led[name_of(facts.self.id)];
  for (LeadFacts::Voter& voter : facts.others) voter.topics_led = topics_led[name_of(voter.id)];
  return transfer_if_due(facts) == LeadReason::kSpread;
}

LeadReason ShardLead::transfer_if_due(const LeadFacts& facts) {
  const auto [reason, to] = copy_.group().transfer_if_due(facts);
  Logger& logger = shared_.context.logger;
  if (reason == LeadReason::kSick) {
    logger.info("handing over", {kv("shard", copy_.shard()), kv("to", name_of(to)),
                                 kv("reason", shared_.mesh->sickness())});
  } else if (to && reason != LeadReason::kLeaving) {
    transfer_at_ = shared_.context.loop.now() + kTransferAgain;
  }
  if (reason == LeadReason::kSpread)
    logger.info("spreading topic leads", {kv("shard", copy_.shard()), kv("to", name_of(to))});
  return reason;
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

ConfigurationStep ShardLead::next_step() const {
  const RaftGroup& group = copy_.group();
  if (!group.may_change_configuration() || shared_.shuts_down) return {};
  if (!place().settled() || place().recovers_from() != 0) return {};
  const Leadership& leadership = group.leadership();
  const bool is_single = shared_.members.has_single_copies();
  return next_configuration_step(
      group.configuration(), group.self(), place(),
      [&](MemberId id) { return leadership.state_of(id) == MemberState::kUp; },
      [&](MemberId id) { return leadership.state_of(id) == MemberState::kDown; },
      is_single ? 2 : policy_.enough_voters(place()), is_single ? 1 : kCopiesOfShard);
}

// A leader leaves only here, after it has told the ledger what it has to tell.
void ShardLead::move_configuration() {
  ConfigurationStep step = next_step();
  if (step.leaving == copy_.group().self()) {
    LeadFacts facts = lead_facts();
    facts.self.is_leaving = true;
    transfer_if_due(facts);
  }
  if (!step.next) return;
  // A move never removes a copy that the ledger wants, and gives a vote to no other.
  const Configuration& before = copy_.group().configuration();
  for (const Member& member : before.members)
    BATON_CHECK(step.next->find(member.id) != nullptr || !is_wanted(member.id));
  for (const MemberId voter : step.next->voters())
    BATON_CHECK(before.votes(voter) || (before.find(voter) != nullptr && is_wanted(voter)));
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

#include "manager/service/copies/shard_lead.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "manager/service/copies/configuration_step.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kTellAgain = std::chrono::milliseconds(500);
// A keeper first hears whether the owner is stopping. An attempt that failed is not repeated at once.
constexpr Duration kKeepAtLeast = std::chrono::milliseconds(300);
constexpr Duration kHandOverAgain = std::chrono::seconds(2);
// So long this manager must have been without a center, and the transferee with one.
constexpr Duration kCenterMissed = std::chrono::seconds(1);
// A leader that is deposed learns of it sooner.
constexpr int kConflictsUntilRefused = 10;
constexpr Duration kHurryPauseFirst = std::chrono::seconds(1);
constexpr Duration kHurryPauseMax = std::chrono::seconds(10);
constexpr Duration kTellEndEvery = std::chrono::seconds(1);

bool ledger_names_another(const Members& members, ShardId shard, MemberId self) {
  const Members::Place* leader = members.find(shard);
  return leader != nullptr &&
         std::ranges::none_of(members.place_of(shard).copy(), [&](const v1::PlacedCopy& copy) {
           return copy.id() == self.value() && copy.name() == leader->name;
         });
}

}  // namespace

Status topic_is_sealed() {
  return {ErrorCode::kDataLoss,
          "the topic is sealed, because it has lost events whose offsets must not be given out "
          "again: read what it has, and publish to a new one"};
}

void ShardLead::on_change() {
  if (copy_.led_term() != term_ ||
      (term_ && copy_.group().committed_configuration().version != configuration_seen_))
    review();
}

void ShardLead::end() {
  if (!std::exchange(term_, {})) return;
  channel_closed();
  was_accepted_ = refused_ = went_back_ = false;
  conflicts_ = 0;
  copy_.log().set_standing({});
  if (std::exchange(owns_, false)) shared_.on_disowned();
  if (!copy_.led_term()) shared_.context.logger.info("lead lost", {kv("shard", copy_.shard())});
}

void ShardLead::channel_closed() {
  ++turn_;
  asking_ = reporting_ = false;
  ask_at_ = {};
  accepted_.reset();
  sender_.channel_closed();
}

void ShardLead::review() {
  const v1::ShardPlace& place = shared_.members.place_of(copy_.shard());
  // The ledger must know, because it drops a shard that has never had them with its owner.
  had_all_voters_ |= std::cmp_greater_equal(
      std::ranges::count(place.copy(), true, &v1::PlacedCopy::voter), kCopiesOfShard);
  const bool owns = shared_.may_own(copy_.shard()) && !place.closing() && !place.sealed();
  if (copy_.led_term() != term_ || owns != owns_) end();
  if (!term_) {
    // The dedup table is read from the stretches' records.
    if (!copy_.led_term() || !copy_.is_idle() || !copy_.is_settled()) return;
    term_ = copy_.led_term();
    owns_ = owns;
    began_ = copy_.log().next_offset();
    began_at_ = shared_.context.loop.now();
    hand_over_at_ = shared_.context.loop.now() + kKeepAtLeast;
    shared_.context.logger.info("leading shard", {kv("shard", copy_.shard()), kv("term", term_),
                                                  kv("as", is_topic() ? "topic"
                                                           : owns     ? "owner"
                                                                      : "keeper")});
    if (owns) shared_.on_owning(copy_);
  }
  configuration_seen_ = copy_.group().committed_configuration().version;
  // A successor may have committed this copy's tail. The center names it before it grants from that.
  const bool is_latest =
      was_accepted_ && !ledger_names_another(shared_.members, copy_.shard(), copy_.group().self());
  copy_.log().set_standing({.leads = true,
                            .epoch = was_accepted_ ? Epoch(term_.value()) : Epoch(),
                            .knows_end = is_latest && (owns_ || place.sealed())});
  if (hand_over() || !shared_.registered() || (is_topic() && place.copy().empty())) return;
  // Only a recovery begins a generation of its configuration. A restored ledger has forgotten the seal.
  went_back_ |= is_topic() && !place.sealed() &&
                copy_.group().committed_configuration().generation() > Generation(1);
  tell_ledger(place);
  if (!accepted_) return;
  if (is_topic()) return steer(place);
  report(place);
  steer(place);
  if (place.sealed()) empty_out();
}

// ---- the ledger ----

void ShardLead::tell_ledger(const v1::ShardPlace& place) {
  const Configuration& configuration = copy_.group().committed_configuration();
  const Told told{configuration.version,
                  place.closing() || place.recovers_from() != 0 || went_back_,
                  !is_topic() && place.sealed() && copy_.log().is_empty()};
  // The ledger retires an empty shard only once its owner has another.
  const bool is_known = accepted_ == told && !std::get<2>(told) && place.recovers_from() == 0;
  const MonoTime now = shared_.context.loop.now();
  const bool end_is_due =
      is_topic() && end_told_ != copy_.log().next_offset() && now >= tell_end_at_;
  if (asking_ || (is_known && !end_is_due) || now < ask_at_) return;
  end_told_ = copy_.log().next_offset();
  tell_end_at_ = now + kTellEndEvery;
  v1::ChannelCommands commands;
  v1::Lead& lead = *commands.add_command()->mutable_lead();
  lead.set_shard(copy_.shard().value());
  lead.set_term(term_.value());
  lead.set_end(copy_.log().next_offset().value());
  lead.set_roster_version(configuration.version);
  for (const Member& member : configuration.members) {
    v1::LeadSeat& seat = *lead.add_seat();
    seat.set_id(member.id.value());
    to_wire(member.store, seat.mutable_store());
    seat.set_voter(member.voter);
  }
  lead.set_appends(owns_);
  lead.set_empty(std::get<2>(told));
  if (is_topic()) lead.set_began(began_.value());
  lead.set_went_back(went_back_);
  asking_ = true;
  shared_.link.send(commands, [this, told, turn = turn_, watch = JobGate::Watch(gate_)](
                                  const Status& status, const v1::ChannelOutcomes& outcomes) {
    if (watch.open() && turn == turn_) on_outcome(told, status, outcomes);
  });
}

void ShardLead::on_outcome(const Told& told, const Status& status,
                           const v1::ChannelOutcomes& outcomes) {
  asking_ = false;
  if (status.code() == ErrorCode::kDenied) return shared_.link.reconnect(status);
  const bool answered = status.ok() && outcomes.outcome_size() == 1;
  const ErrorCode verdict =
      answered ? from_wire(outcomes.outcome(0).created().code()) : ErrorCode::kUnavailable;
  if (verdict != ErrorCode::kOk || accepted_ == told)
    ask_at_ = shared_.context.loop.now() + kTellAgain;
  conflicts_ = verdict == ErrorCode::kConflict ? conflicts_ + 1 : 0;
  if ((verdict == ErrorCode::kDataLoss || conflicts_ >= kConflictsUntilRefused) &&
      !std::exchange(refused_, true)) {
    shared_.context.logger.error(
        "shard is refused",
        {kv("shard", copy_.shard()), kv("reason", "this copy is older than what the ledger knows"),
         kv("hint",
            "copy the other managers' directories before starting them. `baton shard recover` may "
            "lose tasks, so first see docs/runbooks/shard-unavailable.md")});
  }
  if (verdict == ErrorCode::kConflict && is_topic()) suspect_went_back(Offset(kOffsetMax));
  if (verdict != ErrorCode::kOk) return;
  if (is_topic() && outcomes.outcome(0).created().created_hi() == 0 &&
      (!was_accepted_ || created_hi_)) {
    shared_.context.logger.error("topic is sealed",
                                 {kv("shard", copy_.shard()), kv("end", copy_.log().next_offset()),
                                  kv("reason", "its log went back, or was recovered"),
                                  kv("hint",
                                     "it accepts no more events, so copy it to a new topic; see "
                                     "docs/runbooks/topic-sealed.md")});
  }
  accepted_ = told;
  was_accepted_ = true;
  refused_ = false;
  created_hi_ = Offset(outcomes.outcome(0).created().created_hi());
  review();
}

void ShardLead::report(const v1::ShardPlace& place) {
  // The entry that has sealed the shard says so next.
  if (reporting_ || (place.closing() && !place.sealed()) || place.recovers_from() != 0) return;
  reporting_ = true;
  if (owns_) return shared_.on_accepted(created_hi_);
  const Offset end = copy_.log().next_offset();
  sender_.keep(copy_.log(), Epoch(term_.value()),
               place.sealed() ? std::min(end, Offset(place.end())) : end,
               predates(copy_.shard(), shared_.link.generation_seen()));
  sender_.registered(created_hi_);
}

// ---- a topic ----

bool ShardLead::is_placed() const {
  return std::ranges::count(shared_.members.place_of(copy_.shard()).copy(),
                            copy_.group().self().value(), &v1::PlacedCopy::id) > 0;
}

// The ledger says so in its answer, before it pushes the place.
bool ShardLead::is_sealed() const {
  const v1::ShardPlace& place = shared_.members.place_of(copy_.shard());
  return place.sealed() || place.closing() || went_back_ || (was_accepted_ && !created_hi_);
}

// Other voters vouch for the log, so the ledger's word is awaited only for a moment.
Status ShardLead::check_serves() const {
  if (!term_ || term_ != copy_.led_term() || !copy_.group().takes_entries() || shared_.draining)
    return {ErrorCode::kNotLeader, ""};
  if (refused_)
    return {ErrorCode::kNotLeader,
            "is older than what the ledger knows: see `baton shard recover`"};
  const bool has_waited = shared_.link.away_for() >= kCenterMissed ||
                          shared_.context.loop.now() - began_at_ >= kCenterMissed;
  const bool is_trusted =
      was_accepted_ || (has_waited && conflicts_ == 0 && !copy_.group().is_sole_voter());
  return is_trusted ? Status() : Status(ErrorCode::kNotLeader, "");
}

Status ShardLead::check_appends() const {
  BATON_RETURN_IF_ERROR(check_serves());
  if (is_sealed()) return topic_is_sealed();
  const v1::ShardPlace& place = shared_.members.place_of(copy_.shard());
  if (!place.awaits_copies()) return {};
  return {ErrorCode::kNotLeader, "takes no event before three managers have a copy of it"};
}

// A leader that was deposed is confirmed by no majority.
void ShardLead::suspect_went_back(Offset seen) {
  if (went_back_ || !term_ || term_ != copy_.led_term()) return;
  copy_.confirm_lead(
      [this, seen, term = term_, watch = JobGate::Watch(gate_)](const Status& leads) {
        if (watch.open() && leads.ok() && term == term_)
          went_back_ |= copy_.log().next_offset() < seen;
      });
}

// ---- the group ----

std::string ShardLead::voters_without_room() const {
  if (!copy_.led_term()) return {};
  const RaftGroup& group = copy_.group();
  std::string names;
  std::size_t with_room = 0;
  for (const MemberId id : group.configuration().voters()) {
    const std::string& name = group.configuration().find(id)->name;
    if (shared_.peers.is_low(name)) {
      names += (names.empty() ? "" : ", ") + name;
    } else if (group.leadership().state_of(id) != MemberState::kDown) {
      ++with_room;
    }
  }
  return 2 * with_room > group.configuration().voters().size() ? "" : names;
}

MemberId ShardLead::transferee() const {
  if (!copy_.group().leads()) return {};
  const MemberId registered = copy_.group().leadership().best_transferee(
      [this](const Member& member) { return shared_.peers.may_lead(member.name, Duration(0)); });
  return registered ? registered : copy_.group().leadership().best_transferee();
}

// Returns true while the lead is being handed over.
bool ShardLead::hand_over() {
  RaftGroup& group = copy_.group();
  if (!group.takes_entries()) return true;
  const MonoTime now = shared_.context.loop.now();
  MemberId next;
  if (shared_.draining) {
    if (copy_.is_idle()) next = transferee();
  } else if (now < hand_over_at_) {
    return false;
  } else if (shared_.link.away_for() >= kCenterMissed) {
    next = group.leadership().best_transferee([this](const Member& member) {
      return shared_.peers.may_lead(member.name, kCenterMissed);
    });
  } else if (is_topic() && shared_.is_low()) {
    next = group.leadership().best_transferee([this](const Member& member) {
      return !shared_.peers.is_low(member.name) && shared_.peers.may_lead(member.name, Duration(0));
    });
  } else if (const v1::ShardPlace& place = shared_.members.place_of(copy_.shard());
             !place.sealed() && !place.closing() && (accepted_ || refused_)) {
    next = group.leadership().best_transferee([this](const Member& member) {
      return member.id == kFounder && shared_.peers.may_lead(member.name, Duration(0));
    });
  }
  if (!next) return false;
  hand_over_at_ = now + kHandOverAgain;
  group.leadership().transfer_to(next);
  return true;
}

void ShardLead::steer(const v1::ShardPlace& place) {
  RaftGroup& group = copy_.group();
  if (!group.may_change_configuration() || !place.settled() || place.recovers_from() != 0 ||
      shared_.draining)
    return;
  ConfigurationStep step = next_configuration_step(
      group.configuration(), group.self(), place,
      [&](MemberId id) { return group.leadership().state_of(id) == MemberState::kUp; },
      [&](MemberId id) { return group.leadership().state_of(id) == MemberState::kDown; });
  if (const MemberId next = step.hand_over ? transferee() : MemberId())
    group.leadership().transfer_to(next);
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

// Nothing else would close the last stretch, or ask about the last survivors soon.
void ShardLead::empty_out() {
  const MonoTime now = shared_.context.loop.now();
  if (now < hurry_at_) return;
  hurry_pause_ = std::clamp(2 * hurry_pause_, kHurryPauseFirst, kHurryPauseMax);
  hurry_at_ = now + hurry_pause_;
  if (!copy_.log().open_stretch().empty()) copy_.close_stretch();
  copy_.log().collect_rest_soon();
}

}  // namespace baton::manager

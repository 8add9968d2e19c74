#include "center/service/replicas/configuration_keeper.h"

#include <algorithm>
#include <utility>

#include "center/storage/wire_values.h"
#include "common/net/health.h"
#include "version.h"

namespace baton::center {
namespace {

constexpr std::size_t kRequestsMax = 16;
// A new leader has heard from all who are up after so many election timeouts.
constexpr int kTimeoutsToHearAll = 2;
constexpr int kTimeoutsToLeave = 4;
// So many election timeouts after a center has died, all others have reported that.
constexpr int kTimeoutsToReportLoss = 4;
constexpr Duration kUnreachedMax = std::chrono::seconds(2);
constexpr Duration kUnreachedPauseMax = std::chrono::minutes(10);
constexpr Duration kLeavingMax = std::chrono::seconds(3);

Status no_such_center(const std::string& name) {
  return {ErrorCode::kNotFound, "no center '" + name + "'"};
}

Status check_change(const v1::CenterChange& change) {
  if (change.action() == v1::CENTER_ACTION_NONE || !v1::CenterAction_IsValid(change.action()))
    return {ErrorCode::kInvalidArgument, "no such action"};
  if (change.action() != v1::CENTER_TRANSFER || !change.name().empty())
    BATON_RETURN_IF_ERROR(validate_center_name(change.name()));
  return change.action() == v1::CENTER_ADD ? parse_center_address(change.address()).status()
                                           : Status();
}

}  // namespace

void ConfigurationKeeper::start(Generation generation) {
  serving_since_ = context_.loop.now();
  generation_ = generation;
  step();
}

void ConfigurationKeeper::stop() {
  serving_since_.reset();
  requests_.clear();
}

MemberState ConfigurationKeeper::state_of(const Member& member) const {
  const bool stops = group_.configuration().members.size() > 1 && fellows_.is_stopping(member.name);
  return stops ? MemberState::kDown : group_.leadership().state_of(member.id);
}

// What the configuration has of a sole member may be old, or from another machine's backup.
std::string ConfigurationKeeper::address_of(const ConfigurationFacts& facts,
                                            const Member& member) const {
  return facts.configuration.members.size() == 1 ? member.address
                                                 : fellows_.address_of(member.name);
}

LeadFacts ConfigurationKeeper::lead_facts() const {
  LeadFacts facts = group_.lead_facts();
  for (LeadFacts::Voter& voter : facts.others) {
    const v1::CenterReport* report =
        fellows_.report_of(group_.configuration().find(voter.id)->name);
    voter.is_up &= report == nullptr || !report->stopping();
    voter.is_healthier &= report != nullptr && !report->disk_low();
  }
  return facts;
}

ConfigurationFacts ConfigurationKeeper::facts() const {
  ConfigurationFacts facts{group_.configuration(), {}, {}, fellows_.options().peers};
  facts.configuration.version = group_.next_version(generation_);
  std::string seen_host;
  for (const Member& member : facts.configuration.members) {
    if (state_of(member) == MemberState::kUp) facts.up.insert(member.id);
    const v1::CenterReport* report = fellows_.report_of(member.name);
    // After a power cut, a center's connection to this one lingers, and so does its last report.
    if (report != nullptr && !report->has_cluster() && fellows_.mesh().answers(member.name))
      facts.empty[member.name] = StoreId(from_wire(report->store()));
    if (seen_host.empty()) seen_host = fellows_.mesh().host_seen_by(member.name);
  }
  // A sole member may have another name and address than last time, and has never been asked for them.
  Member& own = *std::ranges::find(facts.configuration.members, group_.self(), &Member::id);
  own.name = fellows_.options().name;
  own.store = directory_.identity().store;
  if (facts.configuration.members.size() == 1) {
    const auto peer = facts.peers.find(own.name);
    own.address = (peer == facts.peers.end() ? fellows_.listen() : peer->second).to_string();
  } else if (!parse_center_address(own.address).ok() && !seen_host.empty()) {
    own.address = Address{seen_host, fellows_.listen().port}.to_string();
  }
  return facts;
}

// ---- changes ----

bool ConfigurationKeeper::may_change() const {
  return group_.may_change_configuration() && prepare_for_newcomer_();
}

void ConfigurationKeeper::change(const v1::CenterChange& change, MonoTime deadline,
                                 std::function<void(const Status&)> done) {
  if (const Status valid = check_change(change); !valid.ok()) return done(valid);
  if (requests_.size() >= kRequestsMax)
    return done({ErrorCode::kRetryLater, "too many changes of the centers are waiting"});
  requests_.push_back({change, deadline, std::move(done)});
  step();
}

void ConfigurationKeeper::step() {
  const MonoTime now = context_.loop.now();
  for (const Member& member : group_.configuration().members) {
    if (!group_.leads() || group_.leadership().state_of(member.id) != MemberState::kDown)
      heard_at_[member.id] = now;
  }
  if (left_ && has_left()) std::exchange(left_, nullptr)();
  const bool is_unreached = review_own_port();
  transfer_if_due(!left_ && now >= leave_by_ && fellows_.is_stopping(fellows_.options().name),
                  is_unreached);
  while (serving_since_ && group_.leads() && !requests_.empty()) {
    Outcome outcome = may_change() ? pursue(requests_.front()) : std::nullopt;
    if (requests_.empty()) return;  // A failed write has stopped the center.
    if (!outcome && now >= requests_.front().deadline)
      outcome = Status(ErrorCode::kUnavailable, "the centers have not made this change yet");
    if (!outcome) return;
    const auto done = std::move(requests_.front().done);
    requests_.pop_front();
    done(*outcome);
  }
  const Configuration& configuration = group_.configuration();
  if (!serving_since_ || (configuration.members.size() == 1 && configuration.founders.empty()) ||
      !may_change())
    return;
  if (const std::optional<Configuration> next = next_configuration(facts())) propose(*next);
}

ConfigurationKeeper::Outcome ConfigurationKeeper::pursue(Request& request) {
  if (request.change.action() == v1::CENTER_ADD) return add(request.change);
  return request.change.action() == v1::CENTER_REMOVE ? remove(request) : transfer(request.change);
}

ConfigurationKeeper::Outcome ConfigurationKeeper::add(const v1::CenterChange& change) {
  const ConfigurationFacts facts = this->facts();
  const std::string address = parse_center_address(change.address()).value().to_string();
  if (const Member* member = facts.configuration.find(change.name())) {
    if (address == member->address || address == address_of(facts, *member)) return Status();
    return Status(ErrorCode::kConflict, "the name " + member->name + " is taken by the center at " +
                                            address_of(facts, *member));
  }
  for (const Member& member : facts.configuration.members) {
    if (address == address_of(facts, member))
      return Status(ErrorCode::kConflict, "center " + member.name + " has this address");
  }
  return propose(with_learner(facts, change.name(), address));
}

ConfigurationKeeper::Outcome ConfigurationKeeper::remove(Request& request) {
  const ConfigurationFacts facts = this->facts();
  const std::string& name = request.change.name();
  const Member* member = facts.configuration.find(name);
  if (member == nullptr && !request.begun) return no_such_center(name);
  if (member == nullptr) {
    // A voter that lost its last write would otherwise wait for the removed one, whose disk may be gone.
    // An entry that came before the configuration was committed may share its write, so it takes a new one.
    if (!request.barrier) request.barrier = group_.append(BatchKind::kBarrier);
    return group_.usable() >= request.barrier ? Outcome(Status()) : std::nullopt;
  }
  const Result<Configuration> rest = without_member(facts, name);
  if (!rest.ok()) return refuse_for_health(rest.status());
  // The request is repeated at the next leader.
  if (member->id == group_.self()) return hand_over(successor(lead_facts()));
  request.begun = true;
  return propose(rest);
}

ConfigurationKeeper::Outcome ConfigurationKeeper::transfer(const v1::CenterChange& change) {
  const std::string& own = fellows_.options().name;
  if (change.name().empty())
    return change.from().empty() || change.from() == own
               ? hand_over_if_well(successor(lead_facts()))
               : Status();
  if (change.name() == own) return Status();
  const Member* next = group_.configuration().find(change.name());
  if (next == nullptr || next->id == group_.self()) return no_such_center(change.name());
  if (!next->voter) return Status(ErrorCode::kConflict, next->name + " is a standby, not a voter");
  if (state_of(*next) == MemberState::kUp) return hand_over_if_well(next->id);
  return refuse_for_health({ErrorCode::kConflict, next->name + " is not up"});
}

ConfigurationKeeper::Outcome ConfigurationKeeper::hand_over(MemberId next) {
  if (!next) return refuse_for_health({ErrorCode::kConflict, "no other voter is up"});
  context_.logger.info("handing over", {kv("to", group_.configuration().find(next)->name)});
  group_.leadership().transfer_to(next);
  return std::nullopt;
}

ConfigurationKeeper::Outcome ConfigurationKeeper::hand_over_if_well(MemberId next) {
  const Member* member = group_.configuration().find(next);
  if (member == nullptr || fellows_.mesh().is_well(member->name)) return hand_over(next);
  return Status(ErrorCode::kConflict, "the disk of " + member->name +
                                          " is full or slow, or was so within the last minute");
}

ConfigurationKeeper::Outcome ConfigurationKeeper::refuse_for_health(Status why) const {
  const Duration served = context_.loop.now() - serving_since_.value_or(MonoTime());
  const bool may_not_know =
      !group_.is_sole_voter() && served < kTimeoutsToHearAll * fellows_.options().election_timeout;
  return may_not_know ? std::nullopt : Outcome(std::move(why));
}

ConfigurationKeeper::Outcome ConfigurationKeeper::propose(
    const Result<Configuration>& configuration) {
  if (!configuration.ok()) return configuration.status();
  const Status known = directory_.become_known(fellows_.options().name);
  known.ok() ? group_.change_configuration(configuration.value()) : on_failed_(known);
  return std::nullopt;
}

void ConfigurationKeeper::transfer_if_due(bool is_stopping, bool is_unreached) {
  if (!group_.leads()) return;
  LeadFacts facts = lead_facts();
  facts.is_stopping = is_stopping;
  facts.is_unreached = is_unreached;
  const LeadChoice choice = group_.transfer_if_due(facts);
  if (!choice.to) return;
  const std::string& name = group_.configuration().find(choice.to)->name;
  if (choice.reason == LeadReason::kSick)
    return context_.logger.info("handing over",
                                {kv("to", name), kv("reason", fellows_.mesh().sickness())});
  context_.logger.info("handing over", {kv("to", name)});
  leave_by_ = context_.loop.now() +
              std::min(kLeavingMax, kTimeoutsToLeave * fellows_.options().election_timeout);
}

// Returns true if it is time to hand over because no other center reaches this one.
// Answers travel on the asker's connection, so a center whose port is closed can win an election.
// If no other can keep the lead, it wins again, so it waits longer each time.
bool ConfigurationKeeper::review_own_port() {
  const MonoTime now = context_.loop.now();
  if (fellows_.mesh().is_reached()) {
    unreached_pause_ = {};
    told_unreached_ = false;
  }
  if (!serving_since_ || now - *serving_since_ < kUnreachedMax || now < unreached_again_ ||
      fellows_.mesh().is_reached() || !group_.leads() || group_.is_sole_voter())
    return false;
  if (!told_unreached_ || facts().tolerates() > 0) {
    context_.logger.warn("no other center reaches this one",
                         {kv("hint", "check --listen and the firewall")});
  }
  told_unreached_ = true;
  if (facts().tolerates() == 0) return false;
  unreached_pause_ = std::clamp(4 * unreached_pause_, 4 * kUnreachedMax, kUnreachedPauseMax);
  unreached_again_ = now + unreached_pause_;
  return true;
}

// The transferee may need this center's vote.
void ConfigurationKeeper::leave(Closure done) {
  if (context_.loop.now() >= leave_by_)
    transfer_if_due(/*is_stopping=*/true, /*is_unreached=*/false);
  if (has_left()) return done();
  left_ = std::move(done);
}

bool ConfigurationKeeper::has_left() const {
  return context_.loop.now() >= leave_by_ || (!group_.leads() && group_.leader());
}

// ---- telling ----

void ConfigurationKeeper::introduce(v1::HelloOk& hello) const {
  hello.set_name(fellows_.options().name);
  hello.set_election_timeout_ms(
      static_cast<std::uint32_t>(fellows_.options().election_timeout / Millis(1)));
  for (std::string& address : fellows_.addresses()) hello.add_center(std::move(address));
}

void ConfigurationKeeper::describe(v1::CenterInfo& info) const {
  info.set_address(fellows_.listen().to_string());
  info.set_up_since_wall_ms(up_since_.ms);
  info.set_name(fellows_.options().name);
  info.set_voters(static_cast<std::uint32_t>(group_.configuration().voters().size()));
  if (group_.leads()) info.set_tolerates(static_cast<std::uint32_t>(tolerates()));
  if (const v1::CenterMemory& memory = fellows_.tightest_memory(); memory.max_bytes() != 0)
    *info.mutable_memory() = memory;
}

v1::Health ConfigurationKeeper::health_of(const Member& member) const {
  if (member.id == group_.self()) return fellows_.health();
  const v1::CenterReport* report = fellows_.report_of(member.name);
  return report == nullptr ? v1::Health() : report->health();
}

std::size_t ConfigurationKeeper::tolerates() const {
  ConfigurationFacts facts = this->facts();
  for (const Member& member : facts.configuration.members) {
    if (health_of(member).disk_full()) facts.up.erase(member.id);
  }
  return facts.tolerates();
}

// Returns true if this leader cannot reach the member, although another center can.
bool ConfigurationKeeper::is_cut_off(const Member& member) const {
  const auto heard = heard_at_.find(member.id);
  if (heard == heard_at_.end() || fellows_.mesh().reaches(member.name) ||
      context_.loop.now() - heard->second <
          kTimeoutsToReportLoss * fellows_.options().election_timeout)
    return false;
  return std::ranges::any_of(group_.configuration().members, [&](const Member& other) {
    const v1::CenterReport* report = fellows_.report_of(other.name);
    // Earlier programs do not report whom they cannot reach.
    if (report == nullptr || report->feature_level_max() < level_number(FeatureLevel::k7))
      return false;
    return state_of(other) == MemberState::kUp &&
           std::ranges::count(report->health().cannot_reach(), member.name) == 0;
  });
}

// REQUIRES: this center leads.
void ConfigurationKeeper::describe_progress(const Member& member, v1::CenterMember& row) const {
  const bool is_self = member.id == group_.self();
  if (is_self) row.set_role(v1::CENTER_LEADER);
  row.set_state(is_cut_off(member) ? v1::CENTER_BEHIND
                                   : static_cast<v1::CenterState>(state_of(member)));
  const Lsn committed = group_.usable();
  const Lsn stored = group_.leadership().match_of(member.id);
  const Lsn verified =
      is_self ? fellows_.history().verified_index() : fellows_.history().verified_index(member.id);
  // Of a member that has not answered in this term, only its reports are known.
  const Lsn index = std::min(stored ? stored : verified, committed);
  row.set_index(public_index(generation_, index));
  row.set_lag(committed.value() - index.value());
  if (verified) row.set_verified_index(public_index(generation_, verified));
}

void ConfigurationKeeper::list(v1::CenterPage& page) const {
  std::vector<Member> members =
      group_.leads() ? facts().configuration.members : group_.configuration().members;
  std::ranges::sort(members, {}, &Member::name);
  for (const Member& member : members) {
    const bool is_self = member.id == group_.self();
    v1::CenterMember& row = *page.add_center();
    row.set_name(member.name);
    row.set_id(member.id.value());
    row.set_address(members.size() == 1 ? member.address : fellows_.address_of(member.name));
    row.set_role(member.voter ? v1::CENTER_VOTER : v1::CENTER_STANDBY);
    if (group_.leads()) {
      describe_progress(member, row);
    } else if (is_self) {
      row.set_state(group_.store().doubtful() ? v1::CENTER_DOUBTFUL : v1::CENTER_UP);
      row.set_index(public_index(fellows_.generation(), group_.store().stored()));
    } else if (member.name == group_.leader_name() && fellows_.mesh().reaches(member.name)) {
      row.set_role(v1::CENTER_LEADER);
      row.set_state(v1::CENTER_UP);
    }
    if (row.state() != v1::CENTER_DOWN) *row.mutable_health() = health_of(member);
    const v1::CenterReport* report = fellows_.report_of(member.name);
    if (!is_self && report == nullptr) continue;
    row.set_version(is_self ? kVersion : report->version());
    row.set_feature_level_max(is_self ? level_number(kFeatureLevelNewest)
                                      : report->feature_level_max());
  }
  if (group_.leads()) keep_unreached_that_run(page);
}

}  // namespace baton::center

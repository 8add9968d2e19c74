// What a member does in every role: it keeps C-Raft, the store and the owner in step.
#include "common/raft/raft_group.h"

#include <algorithm>
#include <limits>
#include <variant>

#include "common/base/generations.h"

namespace baton {
namespace {

// A batch has 32 bits for its term, and a member must be able to go on from any term that it takes.
constexpr std::uint64_t kTermTakenMax = std::numeric_limits<std::uint32_t>::max() / 2;
constexpr int kTimeoutsToRetry = 8;  // A transfer that fails holds up the entries for three.
constexpr std::size_t kUnsentMax = 256;
constexpr MemberId kDummyVoter{std::numeric_limits<std::uint64_t>::max() - 1};

}  // namespace

Result<std::unique_ptr<RaftGroup>> RaftGroup::open(Loop& loop, Worker& worker, Store& store,
                                                   Random& random, Options options) {
  if (options.trust_tail) options.store.doubtful = false;
  if (options.mesh != nullptr)
    options.store.batches.on_synced =
        std::bind_front(&RaftMesh::on_synced, options.mesh, options.store.batches.workers.commits);
  BATON_ASSIGN_OR_RETURN(std::unique_ptr<RaftStore> opened,
                         RaftStore::open(loop, worker, store, random, options.store));
  return std::unique_ptr<RaftGroup>(
      new RaftGroup(loop, random.fork(), std::move(options), std::move(opened)));
}

RaftGroup::RaftGroup(Loop& loop, Random random, Options options, std::unique_ptr<RaftStore> store)
    : loop_(loop),
      random_(random),
      options_(std::move(options)),
      mesh_(options_.mesh),
      store_(std::move(store)),
      opened_in_(store_->term()),
      term_is_unused_(!store_->has_group_records()),
      waits_(options_.waits && is_sole_voter()),
      trusts_tail_(options_.trust_tail),
      commit_(leads_alone() ? store_->last().index : options_.store.snapshot) {}

RaftGroup::~RaftGroup() {
  loop_.cancel(campaign_timer_);
  if (mesh_ != nullptr) mesh_->detach(options_.store.batches.log);
}

void RaftGroup::start(Events events) {
  events_ = std::move(events);
  store_->start({.on_progress = [this] { on_store_progress(); },
                 .on_failed = [this](const Status& status) { fail(status); }});
  if (mesh_ != nullptr) mesh_->attach(options_.store.batches.log, *this);
  const bool alone = configuration().members.size() == 1 && is_sole_voter();
  if (options_.restored > configuration().generation() && !alone) continue_alone();
  restart_core_if_stale();
  notify_later();
}

// Forces a configuration without the others, which Raft itself forbids (replicas.md, "Restore").
void RaftGroup::continue_alone() {
  const Member* listed = configuration().find(self());
  Member own = listed != nullptr ? *listed : Member{self(), {}, {}, options_.directory};
  own.name = options_.store.name;
  own.voter = true;
  store_->set_vote(term().next(), self());
  if (options_.restored_to && options_.restored_to < store_->last().index)
    store_->cut(options_.restored_to);
  store_->append(BatchKind::kConfiguration,
                 encode_configuration({next_version(options_.restored), {own}}));
}

std::uint64_t RaftGroup::next_version(Generation generation) const {
  return public_index(std::max(generation, configuration().generation()),
                      store_->last().index.next());
}

std::string RaftGroup::leader_name() const {
  if (leads()) return options_.store.name;
  return leader_.id ? peers_.at(leader_.id).name : "";
}

MemberState RaftGroup::state() const {
  if (leads()) return MemberState::kUp;
  if (!leader_.id) return MemberState::kDown;
  if (store_->doubtful()) return MemberState::kDoubtful;
  return leader_.behind ? MemberState::kBehind : MemberState::kUp;
}

Duration RaftGroup::election_timeout() const {
  return mesh_ != nullptr ? mesh_->election_timeout() : kElectionTimeoutDefault;
}

// ---- C-Raft ----

// C-Raft lets only a voter vote, but a learner may be promoted without knowing it yet (thesis 4.1).
// So each member counts itself, and may_campaign() checks that it really is a voter.
//
// C-Raft also makes a sole voter the leader at once. If that must not happen, it is told of a second
// voter, which does not exist and so never votes.
std::vector<MemberId> RaftGroup::voters_for_core() const {
  std::vector<MemberId> voters = configuration().voters();
  if (!configuration().votes(self())) voters.push_back(self());
  if (voters.size() == 1 && !leads_alone()) voters.push_back(kDummyVoter);
  return voters;
}

// C-Raft never sees the contents of entries, so a follower's does not learn of new voters. It is
// started again instead, once the store has written everything.
void RaftGroup::restart_core_if_stale() {
  if (failed_ || leads() || !store_->is_settled()) return;
  std::vector<MemberId> voters = voters_for_core();
  if (voters == core_voters_) return;
  // The entry of continue_alone() needed no other voter. It is committed, so a leader among the
  // dropped members cannot replace it.
  commit_ = std::max(commit_, store_->generation_start());
  // C-Raft would lead in the old term, in which a learner may have entries that this log has lost.
  if (leads_alone()) {
    if (!term_is_unused_) store_->set_vote(term().next(), self());
    term_is_unused_ = false;
  }
  RaftCore::Start start{self(),
                        voters,
                        term(),
                        store_->voted_for(),
                        {store_->term_of(commit_), commit_},
                        {},
                        election_timeout(),
                        static_cast<std::uint32_t>(random_.next())};
  for (Lsn index = commit_.next(); index <= store_->last().index; index = index.next())
    start.later.push_back(store_->term_of(index));
  core_ = std::make_unique<RaftCore>(start, now());
  core_voters_ = std::move(voters);
  apply_core_output();
}

// Call it after each step of C-Raft. Term and vote go to the store before any message is sent.
void RaftGroup::apply_core_output() {
  if (core_->term() != term()) {
    term_is_unused_ = false;
    leader_.id = {};
    leader_.round = 0;
    leader_.doubt_until.reset();
    reset_election_timer();
  }
  if (core_->term() != term() || core_->voted_for() != store_->voted_for())
    store_->set_vote(core_->term(), core_->voted_for());
  commit_ = std::max(commit_, core_->commit());
  BATON_CHECK(commit_ <= store_->last().index);
  if (core_->leads() && !leads()) become_leader();
  if (!core_->leads() && leads()) {
    leader_.keep_from = leadership_->first_needed();
    leadership_.reset();
    core_voters_.clear();
  }
  for (const RaftCore::Message& message : core_->take_messages())
    std::visit([&](const auto& what) { send(message.to, what); }, message.what);
}

void RaftGroup::on_store_progress() {
  if (failed_) return;
  if (!store_->is_recording() && !unsent_.empty()) {
    for (auto& [to, message] : std::exchange(unsent_, {})) send(to, std::move(message));
  }
  if (core_) {
    core_->stored(store_->stored(), now());
    apply_core_output();
  }
  if (leads()) leadership_->replicate();
  restart_core_if_stale();
  notify();
}

void RaftGroup::release(Lsn index) {
  BATON_CHECK(index <= commit_);
  store_->release(index, leads() ? leadership_->first_needed_soon() : index.next());
}

void RaftGroup::compact(Lsn index, std::uint32_t chain, bool cut_all, KvBatch changes,
                        BatchLog::Done done) {
  BATON_CHECK(index <= commit_);
  if (core_) core_->forget(index, now());
  const Lsn wanted = leads() ? leadership_->first_needed() : leader_.keep_from;
  store_->compact(index, chain, cut_all ? index.next() : wanted, std::move(changes),
                  std::move(done));
}

// ---- leading ----

// Entries of earlier terms are committed only with one of this term, hence the barrier (thesis 3.6.2).
void RaftGroup::become_leader() {
  store_->set_doubtful(false);
  trusts_tail_ = false;
  has_just_started_ = false;
  leader_.id = {};
  const auto send_to = [this](MemberId to, v1::RaftMessage message,
                              std::span<const BatchPtr> batches) {
    send(to, std::move(message), batches);
  };
  leadership_ = std::make_unique<Leadership>(loop_, *store_, mesh_, commit_, options_.learner_rate,
                                             Leadership::Hooks{send_to, [this] { notify(); }});
  std::erase_if(peers_, [this](const auto& peer) { return !configuration().find(peer.first); });
  if (core_->take_barrier()) store_->append(BatchKind::kBarrier, {});
  inherited_ = store_->last().index;
  leadership_->on_heartbeat();
}

Lsn RaftGroup::append(BatchKind kind, std::string_view body, std::uint32_t work, bool end_mark) {
  BATON_CHECK(takes_entries() && kind != BatchKind::kConfiguration);
  core_->submit(now());
  store_->append(kind, body, work, end_mark);
  if (kind == BatchKind::kData) last_data_at_ = loop_.now();
  leadership_->on_entry_added(kBatchHeaderBytes + body.size() + kBatchFooterBytes);
  return store_->last().index;
}

// The last configuration must be committed (thesis 4.1), and so must an entry of this term. Otherwise
// an earlier leader's change could still be committed beside this one (replicas.md, rule 6).
bool RaftGroup::may_change_configuration() const {
  return takes_entries() && store_->term_of(commit_) == term() &&
         store_->configuration_index() <= usable() && usable() > Lsn();
}

void RaftGroup::change_configuration(const Configuration& next, bool end_mark) {
  BATON_CHECK(may_change_configuration() && next.votes(self()));
  const std::vector<MemberId> before = configuration().voters();
  const std::vector<MemberId> after = next.voters();
  const auto staying = static_cast<std::size_t>(
      std::ranges::count_if(before, [&](MemberId id) { return next.votes(id); }));
  BATON_CHECK((before.size() - staying) + (after.size() - staying) <= 1);
  if (after == before) {
    core_->submit(now());
  } else {
    core_->submit(after, now());
  }
  store_->append(BatchKind::kConfiguration, encode_configuration(next), 1, end_mark);
  leadership_->on_configuration_changed();
  std::erase_if(peers_, [&next](const auto& peer) { return !next.find(peer.first); });
  // C-Raft has not counted what a promoted learner has stored.
  for (const auto& [id, follower] : leadership_->followers())
    core_->on_ack(id, follower.match, now());
  apply_core_output();
  leadership_->replicate();
  notify_later();
}

LeadFacts RaftGroup::lead_facts() const {
  LeadFacts facts = leadership().lead_facts();
  if (facts.others.empty()) return facts;
  facts.self.is_well = mesh_->is_well(configuration().find(self())->name);
  facts.is_sick = takes_entries() && !mesh_->sickness().empty();
  if (sick_transfer_in_) facts.since_sick_transfer = now() - sick_transfer_at_;
  // If the term of the last attempt still lasts, that attempt has failed.
  if (sick_transfer_in_ == term()) facts.retry_after = kTimeoutsToRetry * election_timeout();
  return facts;
}

LeadChoice RaftGroup::transfer_if_due(const LeadFacts& facts) {
  const LeadChoice choice = choose_leader(facts, loop_.now());
  if (choice.reason == LeadReason::kSick) {
    sick_transfer_in_ = term();
    sick_transfer_at_ = now();
  }
  if (choice.to) leadership().transfer_to(choice.to);
  return choice;
}

void RaftGroup::on_appended(MemberId from, const v1::RaftAppended& appended) {
  if (!leads()) return;
  const Leadership::Answer answer = leadership_->on_appended(from, appended);
  if (answer == Leadership::Answer::kIgnored) return;
  core_->on_ack(from, appended.rejected() ? Lsn() : Lsn(appended.index()), now());
  if (answer != Leadership::Answer::kLostUncommitted) return;
  // C-Raft would count the lost entries towards a majority until the term ends, so end it now.
  core_->see_term(term().next(), now());
  apply_core_output();
  campaign_soon();
}

// ---- messages ----

// A follower's configuration may be old, so it also listens to those whom it does not know yet, and to
// a leader that has taken another name since.
bool RaftGroup::is_outsider(MemberId id, const std::string& name, bool appends) const {
  if (!id || id == self() || id >= kDummyVoter) return true;
  if (const Member* member = configuration().find(id))
    return member->name != name && (leads() || !appends);
  return leads() || committed_configuration().has_removed(id) ||
         (peers_.size() >= 4 * Configuration::kMembersMax && !peers_.contains(id));
}

void RaftGroup::on_message(const std::string& sender, const v1::RaftMessage& message,
                           std::span<const std::string_view> batches) {
  const MemberId from(message.from());
  const Term sent_in(message.term());
  if (failed_ || !core_ || MemberId(message.to()) != self() || message.term() > kTermTakenMax ||
      is_outsider(from, sender, message.has_append()))
    return;
  // A sole voter follows nobody until doubt_configuration() is called. Its directory may have been
  // restored, and the sender may be a member that the restore has dropped.
  if (waits_ && is_sole_voter() && !store_->doubtful() && message.has_append()) return;
  Peer& peer = peers_[from];
  peer.name = sender;
  peer.term = std::max(peer.term, sent_in);
  peer.held = std::max(peer.held, Lsn(message.held()));
  // Whoever sends anything else misses a leader, or has a new connection.
  if (!message.has_append() && !message.has_appended()) {
    if (leads()) leadership_->note_activity();
    if (from == leader_.id && leader_.quiet_until)
      leader_.quiet_until = std::min(*leader_.quiet_until, now());
  }
  if (message.has_log_status()) on_log_status(peer, message);
  if (sent_in > term()) {
    core_->see_term(sent_in, now());
    apply_core_output();
    restart_core_if_stale();
  }

  if (sent_in < term()) {
    // Any answer makes the sender step down, because it has the later term (thesis 3.3).
    if (message.has_append()) send_appended(from, Lsn(), /*rejected=*/true);
    if (message.has_vote()) send_log_status(from);
  } else if (message.has_append()) {
    on_append(from, message.append(), batches);
  } else if (message.has_appended()) {
    on_appended(from, message.appended());
  } else if (message.has_vote()) {
    on_vote(from, message.vote());
  } else if (message.has_timeout_now() && may_campaign()) {
    const v1::RaftTimeoutNow& order = message.timeout_now();
    core_->on_timeout_now(from, {Term(order.last_term()), Lsn(order.last_index())}, now());
  } else if (message.has_voted() && may_campaign()) {
    const v1::RaftVoted& voted = message.voted();
    core_->on_vote(from, {Term(voted.term()), voted.granted(), voted.pre_vote()}, now());
  }
  if (failed_) return;
  apply_core_output();
  if (message.has_log_status()) campaign_after_start();
  notify();
}

void RaftGroup::on_reached(const std::string& name) {
  const Member* member = configuration().find(name);
  if (failed_ || member == nullptr || member->id == self()) return;
  send_log_status(member->id);
  if (leads()) leadership_->on_reconnected(member->id);
  campaign_after_start();
}

void RaftGroup::on_lost(const std::string& name) {
  if (failed_ || leads() || name != leader_name()) return;
  if (is_quiet()) leader_.heard_at = now();
  campaign_soon();
  leader_.id = {};
  notify();
}

void RaftGroup::on_room() {
  if (leads()) leadership_->replicate();
}

bool RaftGroup::on_heartbeat() {
  if (!store_->is_settled()) mesh_->note_writing();
  if (leads() ? leadership_->stays_quiet() : hears_quiet_leader()) return false;
  restart_core_if_stale();
  if (failed_ || !core_) return true;
  if (leader_.id && now() - leader_.heard_at >= election_timeout()) leader_.id = {};
  if (!leader()) {
    for (const Member& member : configuration().members) send_log_status(member.id);
    // This configuration may be old. A member that it lacks may need the status to end its doubt.
    for (auto& [id, peer] : peers_) {
      if (peer.has_told && configuration().find(id) == nullptr) send_log_status(id);
      peer.has_told = false;
    }
  }
  if (leader()) election_.reset();
  if (leads()) {
    core_->tick(now());
  } else if (may_campaign()) {
    campaign_if_due();
  }
  apply_core_output();
  if (leads()) leadership_->on_heartbeat();
  notify();
  return true;
}

void RaftGroup::send(MemberId to, v1::RaftMessage message, std::span<const BatchPtr> batches) {
  if (mesh_ == nullptr || to == self()) return;
  if (message.term() == 0) message.set_term(term().value());
  if (store_->is_recording()) {  // replicas.md, rule 2
    if (unsent_.size() < kUnsentMax) unsent_.emplace_back(to, std::move(message));
    return;
  }
  Peer& peer = peers_[to];
  if (const Member* member = configuration().find(to); member != nullptr && to != leader_.id)
    peer.name = member->name;
  peer.term_told = term();
  message.set_log(options_.store.batches.log);
  message.set_from(self().value());
  message.set_to(to.value());
  message.set_held(usable().value());
  mesh_->send(peer.name, std::move(message), batches);
}

// ---- the owner ----

void RaftGroup::notify() {
  if (!failed_) events_.on_change();
}

void RaftGroup::notify_later() {
  if (std::exchange(notify_posted_, true)) return;
  loop_.post(gate_.on_loop([this] {
    notify_posted_ = false;
    notify();
  }));
}

void RaftGroup::fail(const Status& status) {
  if (std::exchange(failed_, true)) return;
  leadership_.reset();
  leader_.id = {};
  events_.on_failed(status);
}

}  // namespace baton

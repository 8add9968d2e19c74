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
constexpr std::size_t kUnsentMax = 256;
constexpr MemberId kPhantom{std::numeric_limits<std::uint64_t>::max() - 1};

}  // namespace

Result<std::unique_ptr<RaftGroup>> RaftGroup::open(Loop& loop, Worker& worker, Store& store,
                                                   Random& random, Options options) {
  if (options.trust_tail) options.store.doubtful = false;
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
  if (options_.restored > configuration().generation() && !alone) secede();
  refresh_core();
  notify_later();
}

void RaftGroup::secede() {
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

bool RaftGroup::is_sole_voter() const {
  return std::ranges::all_of(
             configuration().members,
             [this](const Member& member) { return member.voter == (member.id == self()); }) &&
         configuration().votes(self());
}

std::string RaftGroup::leader_name() const {
  if (leads()) return options_.store.name;
  return leader_ ? fellows_.at(leader_).name : "";
}

MemberState RaftGroup::state() const {
  if (leads()) return MemberState::kUp;
  if (!leader_) return MemberState::kDown;
  if (store_->doubtful()) return MemberState::kDoubtful;
  return behind_ ? MemberState::kBehind : MemberState::kUp;
}

Duration RaftGroup::election_timeout() const {
  return mesh_ != nullptr ? mesh_->election_timeout() : kElectionTimeoutDefault;
}

// ---- C-Raft ----

// C-Raft lets only a voter vote, but a member may be promoted without knowing it yet. So each counts
// itself, and calls an election only if it really is a voter. One that must not lead gets company.
std::vector<MemberId> RaftGroup::voters_for_core() const {
  std::vector<MemberId> voters = configuration().voters();
  if (!configuration().votes(self())) voters.push_back(self());
  if (voters.size() == 1 && !leads_alone()) voters.push_back(kPhantom);
  return voters;
}

void RaftGroup::refresh_core() {
  if (failed_ || leads() || !store_->is_settled()) return;
  std::vector<MemberId> voters = voters_for_core();
  if (voters == core_voters_) return;
  // A sole voter begins a generation, so that entry is committed. Those whom it drops must not cut it.
  commit_ = std::max(commit_, store_->generation_start());
  // C-Raft would lead in the old term, in which a learner may have entries that this log has lost.
  if (leads_alone() && !std::exchange(term_is_unused_, false))
    store_->set_vote(term().next(), self());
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
  settle();
}

// Does what the last steps of C-Raft call for.
void RaftGroup::settle() {
  if (core_->term() != term()) {
    term_is_unused_ = false;
    leader_ = {};
    round_ = 0;
    doubt_until_.reset();
    await_election();
  }
  if (core_->term() != term() || core_->voted_for() != store_->voted_for())
    store_->set_vote(core_->term(), core_->voted_for());
  commit_ = std::max(commit_, core_->commit());
  if (core_->leads() && !leads()) begin_lead();
  if (!core_->leads() && leads()) {
    keep_from_ = wanted_from();
    lead_.reset();
    core_voters_.clear();
  }
  for (const RaftCore::Message& message : core_->take_messages())
    std::visit([&](const auto& what) { pass_on(message.to, what); }, message.what);
}

void RaftGroup::on_store_progress() {
  if (failed_) return;
  if (!store_->is_recording() && !unsent_.empty()) {
    for (auto& [to, message] : std::exchange(unsent_, {})) send(to, std::move(message));
  }
  if (core_) {
    core_->stored(store_->stored(), now());
    settle();
  }
  leads() ? replicate() : refresh_core();
  notify();
}

void RaftGroup::compact(Lsn index, std::uint32_t chain, bool cut_all, KvBatch changes,
                        BatchLog::Done done) {
  if (core_) core_->forget(index, now());
  const Lsn wanted = leads() ? wanted_from() : keep_from_;
  store_->compact(index, chain, cut_all ? index.next() : wanted, std::move(changes),
                  std::move(done));
}

// ---- the others ----

// A follower's configuration may be old, so it also listens to those whom it does not know yet, and to
// a leader that has taken another name since.
bool RaftGroup::is_outsider(MemberId id, const std::string& name, bool appends) const {
  if (!id || id == self() || id >= kPhantom) return true;
  if (const Member* member = configuration().find(id))
    return member->name != name && (leads() || !appends);
  return leads() || committed_configuration().has_removed(id) ||
         (fellows_.size() >= 4 * Configuration::kMembersMax && !fellows_.contains(id));
}

void RaftGroup::on_message(const std::string& sender, const v1::RaftMessage& message,
                           std::span<const std::string_view> batches) {
  const MemberId from(message.from());
  const Term sent_in(message.term());
  if (failed_ || !core_ || MemberId(message.to()) != self() || message.term() > kTermTakenMax ||
      is_outsider(from, sender, message.has_append()))
    return;
  // Until the owner has found this log outgrown, the leader may be one whom a restore has left out.
  if (waits_ && is_sole_voter() && !store_->doubtful() && message.has_append()) return;
  Fellow& fellow = fellows_[from];
  fellow.name = sender;
  fellow.term = std::max(fellow.term, sent_in);
  fellow.held = std::max(fellow.held, Lsn(message.held()));
  if (message.has_log_status()) on_log_status(fellow, message);
  if (sent_in > term()) {
    core_->see_term(sent_in, now());
    settle();
    refresh_core();
  }

  if (sent_in < term()) {
    if (message.has_append()) answer(from, Lsn(), /*rejected=*/true);  // which tells the term
    if (message.has_vote()) tell_log_status(from);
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
  settle();
  notify();
}

void RaftGroup::on_reached(const std::string& name) {
  const Member* member = configuration().find(name);
  if (failed_ || member == nullptr || member->id == self()) return;
  tell_log_status(member->id);
  if (!leads()) return;
  if (const auto found = lead_->followers.find(member->id); found != lead_->followers.end())
    go_back(member->id, found->second, found->second.next);
}

void RaftGroup::on_lost(const std::string& name) {
  if (failed_ || leads() || name != leader_name()) return;
  campaign_soon();
  leader_ = {};
  notify();
}

void RaftGroup::on_heartbeat() {
  refresh_core();
  if (failed_ || !core_) return;
  if (leader_ && now() - leader_heard_at_ >= election_timeout()) leader_ = {};
  if (!leader()) {
    for (const Member& member : configuration().members) tell_log_status(member.id);
    // One that this older configuration lacks may be doubtful, and wait for this member.
    for (auto& [id, fellow] : fellows_) {
      if (std::exchange(fellow.has_told, false) && configuration().find(id) == nullptr)
        tell_log_status(id);
    }
  }
  if (leader()) election_.reset();
  if (leads()) {
    core_->tick(now());
  } else if (may_campaign()) {
    campaign_if_due();
  }
  settle();
  if (leads()) beat_as_leader();
  notify();
}

void RaftGroup::send(MemberId to, v1::RaftMessage message, std::span<const BatchPtr> batches) {
  if (mesh_ == nullptr || to == self()) return;
  if (message.term() == 0) message.set_term(term().value());
  if (store_->is_recording()) {
    if (unsent_.size() < kUnsentMax) unsent_.emplace_back(to, std::move(message));
    return;
  }
  Fellow& fellow = fellows_[to];
  if (const Member* member = configuration().find(to); member != nullptr && to != leader_)
    fellow.name = member->name;
  fellow.term_told = term();
  message.set_log(options_.store.batches.log);
  message.set_from(self().value());
  message.set_to(to.value());
  message.set_held(usable().value());
  mesh_->send(fellow.name, std::move(message), batches);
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
  lead_.reset();
  leader_ = {};
  events_.on_failed(status);
}

}  // namespace baton

// Elections (thesis 3.4), which begin with a pre-vote (thesis 9.6): who may ask, and who gets a vote.
//
// A member that may have lost entries which it had acknowledged is doubtful: it could help to elect a
// leader that lacks them. Its votes are dropped, which Raft tolerates as it does any lost message.
// See replicas.md, "Elections" and "Doubt".
#include <algorithm>

#include "common/raft/raft_group.h"

namespace baton {
namespace {

constexpr int kDoublingsMax = 3;
constexpr Duration kLookAtSyncEvery = std::chrono::milliseconds(5);

Duration randomized(Duration timeout, Random& random) {
  return timeout + Duration(random.below(static_cast<std::uint64_t>(timeout.count())));
}

}  // namespace

void RaftGroup::stop_waiting() {
  if (!std::exchange(waits_, false)) return;
  restart_core_if_stale();
  notify_later();
}

// A doubtful member cannot judge a candidate by its own log (thesis 3.6.1). So it needs the log status
// of every other voter. The best of those logs has all that was committed, and `last` must be as good.
bool RaftGroup::may_vote_for(LogPosition last) const {
  if (waits_) return false;
  if (!store_->doubtful()) return true;
  const auto is_known_and_no_better = [&](MemberId id) {
    if (id == self()) return true;
    const auto peer = peers_.find(id);
    return peer != peers_.end() && peer->second.last && peer->second.last <= last;
  };
  return !configuration().members.empty() &&
         std::ranges::all_of(configuration().voters(), is_known_and_no_better);
}

bool RaftGroup::may_campaign() const {
  return !leads() && configuration().votes(self()) && core_voters_ == configuration().voters() &&
         may_vote_for(store_->last());
}

// There is no need to wait for a leader that is known to be gone. The voters take turns, so that they
// do not split the vote. If the leader lives, those who still hear it refuse the pre-vote.
void RaftGroup::campaign_soon() {
  const auto is_ahead = [this](MemberId id) { return id < self() && id != leader_.id; };
  const Duration turn = election_timeout() / RaftMesh::kHeartbeatsPerTimeout;
  campaign_after(turn / 8 + turn * std::ranges::count_if(configuration().voters(), is_ahead));
}

// If all voters have just started, there is no leader to wait for either. Each must have told its log
// status first, since that may show that this member has lost data.
void RaftGroup::campaign_after_start() {
  const auto is_ready = [this](MemberId id) {
    const auto peer = peers_.find(id);
    return id == self() ||
           (peer != peers_.end() && peer->second.last && mesh_->reaches(peer->second.name));
  };
  if (!has_just_started_ || !std::ranges::all_of(configuration().voters(), is_ready)) return;
  has_just_started_ = false;
  campaign_soon();
}

// Returns true while the link's heartbeats stand in for the leader's (replicas.md, "Quiet groups").
bool RaftGroup::hears_quiet_leader() {
  if (!leader_.id || !leader_.quiet_until) return false;
  const MonoTime link_heard_at = mesh_->last_heartbeat(peers_.at(leader_.id).name);
  leader_.heard_at = std::max(leader_.heard_at, std::min(link_heard_at, *leader_.quiet_until));
  return now() < *leader_.quiet_until && now() - leader_.heard_at < election_timeout();
}

void RaftGroup::campaign_after(Duration delay) {
  loop_.cancel(campaign_timer_);
  campaign_timer_ = loop_.call_after(delay, [this, term = term()] {
    campaign_timer_ = 0;
    if (failed_ || leader() || term != this->term() || !may_campaign()) return;
    if (core_->is_candidate()) return;
    // C-Raft would refuse, and this may be the only voter that has all entries.
    if (!store_->is_settled()) return campaign_after(kLookAtSyncEvery);
    core_->campaign(now());
    apply_core_output();
  });
}

// A vote takes a sync at the candidate, and then at the voter. Those may take longer than the election
// timeout, and a new term would void the votes that are on their way. So the time of this member's own
// syncs does not count, and the wait doubles with each election that fails.
void RaftGroup::reset_election_timer() {
  const int doublings = election_ ? election_->next_doublings : 0;
  election_ = {std::min(doublings + 1, kDoublingsMax), now(),
               randomized(election_timeout() * (1 << doublings), random_)};
}

void RaftGroup::campaign_if_due() {
  if (is_quiet()) return;
  // C-Raft has not heard of the link's heartbeats, so all followers would find its timer expired at once.
  if (leader_.quiet_until && !election_)
    election_ = {.since = leader_.heard_at, .timeout = randomized(election_timeout(), random_)};
  leader_.quiet_until.reset();
  if (election_ && store_->is_recording()) election_->since = now();
  if (election_ && now() - election_->since < election_->timeout) return;
  if (!core_->is_candidate()) return core_->tick(now());
  // C-Raft would go on raising its term without a pre-vote.
  core_voters_.clear();
  restart_core_if_stale();
  if (may_campaign()) core_->campaign(now());
}

void RaftGroup::send(MemberId to, const RaftCore::RequestVote& request) {
  v1::RaftMessage message;
  message.mutable_vote()->set_last_index(request.last.index.value());
  message.mutable_vote()->set_last_term(request.last.term.value());
  message.mutable_vote()->set_pre_vote(request.pre_vote);
  send(to, std::move(message));
}

void RaftGroup::send(MemberId to, const RaftCore::Vote& vote) {
  v1::RaftMessage message;
  message.mutable_voted()->set_term(vote.term.value());
  message.mutable_voted()->set_granted(vote.granted);
  message.mutable_voted()->set_pre_vote(vote.pre_vote);
  send(to, std::move(message));
}

void RaftGroup::on_vote(MemberId from, const v1::RaftVote& vote) {
  const RaftCore::RequestVote request{{Term(vote.last_term()), Lsn(vote.last_index())},
                                      vote.pre_vote()};
  // A member that still hears a leader ignores pre-votes (thesis 9.6). A real request has a later
  // term, which has made it forget the leader. So unlike in 4.2.3, a transfer needs no flag.
  if (leader() || !may_vote_for(request.last)) return;
  // A voter whose entries were deferred cannot win, so this one does not wait for its own turn.
  // Among five, two would do so at once and split the vote.
  if (campaign_timer_ != 0 && request.pre_vote && request.last < store_->last() &&
      core_voters_.size() <= 3)
    campaign_after(Duration(0));
  // A doubtful member may also have lost a vote, and must not vote twice in that term. Such a term
  // began before this member started, so the first log status of some peer has it, or a later one.
  const auto had_begun = [this](const auto& peer) { return peer.second.first_term >= term(); };
  if (store_->doubtful() && !request.pre_vote && std::ranges::any_of(peers_, had_begun)) return;
  core_->on_request_vote(from, request, now());
}

void RaftGroup::send_log_status(MemberId to) {
  if (to == self()) return;
  const Peer& peer = peers_[to];
  const Lsn acknowledged = leads() ? leadership_->match_of(to) : Lsn();
  v1::RaftMessage message;
  v1::RaftLogStatus& status = *message.mutable_log_status();
  status.set_last_index(store_->last().index.value());
  status.set_last_term(store_->last().term.value());
  status.set_your_term(peer.term.value());
  status.set_your_index(std::max(peer.held, acknowledged).value());
  send(to, std::move(message));
}

// A peer that remembers a later term or entry of this member than it has proves that data was lost.
void RaftGroup::on_log_status(Peer& peer, const v1::RaftMessage& message) {
  const v1::RaftLogStatus& status = message.log_status();
  peer.has_told = true;
  if (!peer.last) peer.first_term = Term(message.term());
  peer.last = {Term(status.last_term()), Lsn(status.last_index())};
  const bool went_back = Term(status.your_term()) > std::max(opened_in_, peer.term_told) ||
                         Lsn(status.your_index()) > store_->last().index;
  if (went_back && !leads() && !trusts_tail_) store_->set_doubtful(true);
}

}  // namespace baton

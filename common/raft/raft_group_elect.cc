// Who may ask for a vote, and who may get one.
//
// A member that may have lost entries which it had acknowledged is doubtful: it could help to elect a
// leader that lacks them. Its votes are dropped, which Raft tolerates as it does any lost message.
#include <algorithm>

#include "common/raft/raft_group.h"

namespace baton {
namespace {

constexpr int kDoublingsMax = 3;

}  // namespace

void RaftGroup::stop_waiting() {
  if (!std::exchange(waits_, false)) return;
  refresh_core();
  notify_later();
}

void RaftGroup::doubt_configuration() { store_->set_doubtful(true); }

// Once every voter has told where its log ends, the best of them has all that was committed.
bool RaftGroup::may_elect(LogPosition last) const {
  if (waits_) return false;
  return !store_->doubtful() ||
         (!configuration().members.empty() &&
          std::ranges::all_of(configuration().voters(), [&](MemberId id) {
            if (id == self()) return true;
            const auto fellow = fellows_.find(id);
            return fellow != fellows_.end() && fellow->second.last && fellow->second.last <= last;
          }));
}

bool RaftGroup::may_campaign() const {
  return !leads() && configuration().votes(self()) && core_voters_ == configuration().voters() &&
         may_elect(store_->last());
}

// There is no need to wait for a leader that is known to be gone. The voters take turns, so that they
// do not split the vote. If the leader lives, those who still hear it refuse the pre_vote.
void RaftGroup::campaign_soon() {
  const auto is_ahead = [this](MemberId id) { return id < self() && id != leader_; };
  const Duration turn = election_timeout() / RaftMesh::kHeartbeatsPerTimeout;
  const Duration delay =
      turn / 8 + turn * std::ranges::count_if(configuration().voters(), is_ahead);
  loop_.cancel(campaign_timer_);
  campaign_timer_ = loop_.call_after(delay, [this, term = term()] {
    campaign_timer_ = 0;
    if (failed_ || leader() || term != this->term() || !may_campaign()) return;
    core_->campaign(now());
    settle();
  });
}

// A vote takes a sync at the candidate, and then at the voter. Those may take longer than the election
// timeout, and a new term would void the votes that are on their way. So the time of this member's own
// syncs does not count, and the wait doubles with each election that fails.
void RaftGroup::await_election() {
  const int failed = election_ ? std::min(election_->failed + 1, kDoublingsMax) : 0;
  const Duration timeout = election_timeout() * (1 << failed);
  const Duration extra(random_.below(static_cast<std::uint64_t>(timeout.count())));
  election_ = {failed, now(), timeout + extra};
}

void RaftGroup::campaign_if_due() {
  if (election_ && store_->is_recording()) election_->since = now();
  if (election_ && now() - election_->since < election_->patience) return;
  if (!core_->stands()) return core_->tick(now());
  // C-Raft would go on raising its term without a pre_vote.
  core_voters_.clear();
  refresh_core();
  if (may_campaign()) core_->campaign(now());
}

void RaftGroup::pass_on(MemberId to, const RaftCore::AskVote& ask) {
  v1::RaftMessage message;
  message.mutable_vote()->set_last_index(ask.last.index.value());
  message.mutable_vote()->set_last_term(ask.last.term.value());
  message.mutable_vote()->set_pre_vote(ask.pre_vote);
  send(to, std::move(message));
}

void RaftGroup::pass_on(MemberId to, const RaftCore::Vote& vote) {
  v1::RaftMessage message;
  message.mutable_voted()->set_term(vote.term.value());
  message.mutable_voted()->set_granted(vote.granted);
  message.mutable_voted()->set_pre_vote(vote.pre_vote);
  send(to, std::move(message));
}

void RaftGroup::on_vote(MemberId from, const v1::RaftVote& vote) {
  const RaftCore::AskVote ask{{Term(vote.last_term()), Lsn(vote.last_index())}, vote.pre_vote()};
  if (leader() || !may_elect(ask.last)) return;
  // It may also have lost a vote, but only of a term that the candidate had begun before.
  const auto had_begun = [this](const auto& fellow) { return fellow.second.first_term >= term(); };
  if (store_->doubtful() && !ask.pre_vote && std::ranges::any_of(fellows_, had_begun)) return;
  core_->on_ask_vote(from, ask, now());
}

void RaftGroup::tell_log_status(MemberId to) {
  if (to == self()) return;
  const Fellow& fellow = fellows_[to];
  const Lsn acknowledged = leads() ? progress_of(to).stored : Lsn();
  v1::RaftMessage message;
  v1::RaftLogStatus& standing = *message.mutable_log_status();
  standing.set_last_index(store_->last().index.value());
  standing.set_last_term(store_->last().term.value());
  standing.set_your_term(fellow.term.value());
  standing.set_your_index(std::max(fellow.held, acknowledged).value());
  send(to, std::move(message));
}

void RaftGroup::on_log_status(Fellow& fellow, const v1::RaftMessage& message) {
  const v1::RaftLogStatus& standing = message.log_status();
  fellow.has_told = true;
  if (!fellow.last) fellow.first_term = Term(message.term());
  fellow.last = {Term(standing.last_term()), Lsn(standing.last_index())};
  const bool went_back = Term(standing.your_term()) > std::max(opened_in_, fellow.term_told) ||
                         Lsn(standing.your_index()) > store_->last().index;
  if (went_back && !leads() && !trusts_tail_) store_->set_doubtful(true);
}

}  // namespace baton

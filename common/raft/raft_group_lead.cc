// A leader: it sends each member the entries that it lacks, and tells C-Raft what they have stored.
#include <algorithm>

#include "common/base/check.h"
#include "common/raft/raft_group.h"

namespace baton {
namespace {

// Heartbeats and votes share the connection, so neither a message nor the unanswered ones may be large.
constexpr std::size_t kAppendBytes = std::size_t{256} << 10;
constexpr std::size_t kFlightBytesMax = std::size_t{2} << 20;
constexpr Duration kBehindAfter = std::chrono::seconds(1);
constexpr Duration kSyncHangsAfter = std::chrono::seconds(1);
constexpr int kTimeoutsToHandOver = 3;
constexpr int kTimeoutsUntilDown = 2;

}  // namespace

void RaftGroup::begin_lead() {
  store_->set_doubtful(false);
  trusts_tail_ = false;
  leader_ = {};
  lead_ = std::make_unique<Lead>();
  lead_->commits.emplace_back(now(), commit_);
  list_followers();
  if (core_->take_barrier()) store_->append(BatchKind::kBarrier, {});
  lead_->inherited = store_->last().index;
  beat_as_leader();
}

void RaftGroup::list_followers() {
  std::erase_if(lead_->followers, [this](const auto& follower) {
    return configuration().find(follower.first) == nullptr;
  });
  std::erase_if(fellows_, [this](const auto& fellow) {
    return configuration().find(fellow.first) == nullptr;
  });
  for (const Member& member : configuration().members) {
    if (member.id == self() || !member.store || lead_->followers.contains(member.id)) continue;
    lead_->followers[member.id].next = store_->last().index.next();
  }
}

Lsn RaftGroup::append(BatchKind kind, std::string_view body, std::uint32_t work, bool end_mark) {
  core_->submit(now());
  store_->append(kind, body, work, end_mark);
  if (kind == BatchKind::kData) last_data_at_ = loop_.now();
  replicate();
  return store_->last().index;
}

// Without an entry of this term, a change by an earlier leader might still be committed beside this one.
bool RaftGroup::may_change_configuration() const {
  return takes_entries() && store_->term_of(commit_) == term() &&
         store_->configuration_index() <= usable() && usable() > Lsn();
}

void RaftGroup::change_configuration(const Configuration& next, bool end_mark) {
  BATON_CHECK(may_change_configuration() && next.votes(self()));
  const std::vector<MemberId> voters = next.voters();
  voters == configuration().voters() ? core_->submit(now()) : core_->submit(voters, now());
  store_->append(BatchKind::kConfiguration, encode_configuration(next), 1, end_mark);
  if (lead_->followers.empty())
    lead_->commits = {{now(), commit_}};  // There may have been no heartbeats.
  list_followers();
  for (const auto& [id, follower] : lead_->followers) core_->on_ack(id, follower.match, now());
  settle();
  replicate();
  notify_later();
}

RaftGroup::Progress RaftGroup::progress_of(MemberId id) const {
  if (id == self()) return {MemberState::kUp, store_->stored()};
  const auto found = lead_->followers.find(id);
  if (found == lead_->followers.end()) return {};
  const Follower& follower = found->second;
  if (!follower.heard_at || now() - *follower.heard_at >= kTimeoutsUntilDown * election_timeout() ||
      !mesh_->reaches(configuration().find(id)->name))
    return {MemberState::kDown, follower.match};
  if (follower.doubtful) return {MemberState::kDoubtful, follower.match};
  return {follower.match < lead_->commits.front().second ? MemberState::kBehind : MemberState::kUp,
          follower.match};
}

MemberId RaftGroup::best_transferee(const std::function<bool(const Member&)>& may_lead) const {
  MemberId fittest;
  Lsn most;
  for (const auto& [id, follower] : lead_->followers) {
    if (!configuration().votes(id) || progress_of(id).state != MemberState::kUp ||
        follower.match <= most || (may_lead && !may_lead(*configuration().find(id))))
      continue;
    fittest = id;
    most = follower.match;
  }
  return fittest;
}

Lsn RaftGroup::wanted_from() const {
  Lsn wanted = commit_;
  for (const auto& [id, follower] : lead_->followers) wanted = std::min(wanted, follower.match);
  return wanted.next();
}

void RaftGroup::beat_as_leader() {
  Lead& lead = *lead_;
  const MonoTime now = this->now();
  lead.commits.emplace_back(now, commit_);
  while (now - lead.commits[1].first >= kBehindAfter) lead.commits.pop_front();
  for (auto& [id, follower] : lead.followers) send_entries(id, follower);
  replicate();

  if (lead.transferee && now >= lead.transferee_until) lead.transferee = {};
  if (store_->stored() != lead.stored || store_->is_settled() || lead.stored_at == MonoTime()) {
    lead.stored = store_->stored();
    lead.stored_at = now;
  } else if (!lead.transferee && now - lead.stored_at >= kSyncHangsAfter) {
    // Only to one whose disk does better.
    if (const MemberId transferee = best_transferee();
        transferee && progress_of(transferee).stored > lead.stored)
      transfer_leadership(transferee);
  }
  urge_transferee();
}

// ---- entries ----

void RaftGroup::replicate() {
  for (auto& [id, follower] : lead_->followers) replicate(id, follower);
}

void RaftGroup::replicate(MemberId id, Follower& follower) {
  if (follower.next > store_->last().index || follower.probing || follower.reading ||
      store_->is_recording() || !mesh_->reaches(configuration().find(id)->name))
    return;
  std::vector<BatchPtr> batches;
  while (follower.next <= store_->last().index && follower.next >= store_->readable_from() &&
         follower.flight_bytes < kFlightBytesMax) {
    batches.clear();
    for (std::size_t bytes = 0; bytes < kAppendBytes; bytes += batches.back()->bytes.size()) {
      BatchPtr batch = store_->recent(Lsn(follower.next.value() + batches.size()));
      if (!batch) break;
      batches.push_back(std::move(batch));
    }
    if (!batches.empty()) {
      send_entries(id, follower, batches);
      continue;
    }
    follower.reading = true;
    return store_->read(
        follower.next, kAppendBytes,
        [this, id, term = term(), round = follower.round](const std::vector<BatchPtr>& read) {
          if (!leads() || term != this->term() || !lead_->followers.contains(id)) return;
          Follower& waiting = lead_->followers.at(id);
          waiting.reading = false;
          const bool fits = !read.empty() && read.front()->lsn() == waiting.next &&
                            waiting.next >= store_->first();
          if (fits && round == waiting.round) send_entries(id, waiting, read);
          replicate(id, waiting);
        });
  }
}

void RaftGroup::send_entries(MemberId id, Follower& follower, std::span<const BatchPtr> batches) {
  if (store_->is_recording()) return;
  const Lsn next =
      batches.empty() ? std::max(follower.next, store_->readable_from()) : follower.next;
  const Lsn prev(next.value() - 1);
  v1::RaftMessage message;
  v1::RaftAppend& append = *message.mutable_append();
  append.set_prev_index(prev.value());
  append.set_prev_term(store_->term_of(prev).value());
  append.set_commit(commit_.value());
  append.set_last(store_->last().index.value());
  append.set_round(follower.round);
  append.set_read_request(lead_->read_request);
  append.set_keep_from(wanted_from().value());
  append.set_behind(follower.match < lead_->commits.front().second);
  append.set_too_far(next != follower.next);
  send(id, std::move(message), batches);
  if (batches.empty()) return;
  std::size_t bytes = 0;
  for (const BatchPtr& batch : batches) bytes += batch->bytes.size();
  follower.flights.emplace_back(batches.back()->lsn(), bytes);
  follower.flight_bytes += bytes;
  follower.next = batches.back()->lsn().next();
}

void RaftGroup::go_back(MemberId id, Follower& follower, Lsn next) {
  follower.next = next;
  ++follower.round;
  follower.probing = true;
  follower.flights.clear();
  follower.flight_bytes = 0;
  // One that is too far behind would only reject again.
  if (next >= store_->readable_from()) send_entries(id, follower);
}

void RaftGroup::on_appended(MemberId from, const v1::RaftAppended& appended) {
  if (!leads() || !lead_->followers.contains(from)) return;
  Follower& follower = lead_->followers.at(from);
  const Lsn index(appended.index());
  if (index > store_->last().index) return;
  follower.heard_at = now();
  follower.doubtful = appended.doubtful();
  follower.read_request =
      std::clamp(appended.read_request(), follower.read_request, lead_->read_request);
  core_->on_ack(from, appended.rejected() ? Lsn() : index, now());
  if (!appended.rejected()) {
    follower.match = std::max(follower.match, index);
    follower.next = std::max(follower.next, index.next());
    follower.probing = follower.probing && appended.round() != follower.round;
    for (; !follower.flights.empty() && follower.flights.front().first <= index;
         follower.flights.pop_front())
      follower.flight_bytes -= follower.flights.front().second;
    replicate(from, follower);
    if (from == lead_->transferee && !lead_->transferee_urged) urge_transferee();
    return;
  }
  if (appended.round() != follower.round) return;
  // An old copy of it may have other entries in their place.
  const bool rejects_match = follower.probing && follower.next == follower.match.next() &&
                             follower.next >= store_->readable_from();
  if (Lsn(appended.last()) < follower.match || rejects_match) {
    // It has lost entries. C-Raft would go on counting them, until the term ends.
    if (std::exchange(follower.match, Lsn()) > commit_ && configuration().votes(from)) {
      core_->see_term(term().next(), now());
      settle();
      return campaign_soon();
    }
  }
  go_back(from, follower, std::max(follower.match, index).next());
}

// ---- the roll call ----

// The number has not been sent before. If this call is lost, the next heartbeat repeats it.
std::uint64_t RaftGroup::request_read_index() {
  if (!std::exchange(lead_->calls_roll, true)) {
    loop_.post(gate_.on_loop([this, term = term()] {
      if (!leads() || term != this->term()) return;
      lead_->calls_roll = false;
      ++lead_->read_request;
      for (auto& [id, follower] : lead_->followers) {
        if (configuration().votes(id)) send_entries(id, follower);
      }
      if (is_sole_voter()) notify();
    }));
  }
  return lead_->read_request + 1;
}

std::uint64_t RaftGroup::confirmed_read_request() const {
  std::vector<std::uint64_t> answered;
  for (const MemberId voter : configuration().voters()) {
    const auto follower = lead_->followers.find(voter);
    answered.push_back(voter == self()                      ? lead_->read_request
                       : follower != lead_->followers.end() ? follower->second.read_request
                                                            : 0);
  }
  std::ranges::sort(answered);
  return answered[(answered.size() - 1) / 2];
}

// ---- handing over ----

void RaftGroup::transfer_leadership(MemberId transferee) {
  lead_->transferee = transferee;
  lead_->transferee_urged = false;
  lead_->transferee_until = now() + kTimeoutsToHandOver * election_timeout();
  urge_transferee();
}

// C-Raft's own transfer would ask too early under load, and only once.
void RaftGroup::urge_transferee() {
  const auto transferee = lead_->followers.find(lead_->transferee);
  const LogPosition last = store_->last();
  if (transferee == lead_->followers.end() || transferee->second.match != last.index) return;
  lead_->transferee_urged = true;
  send_entries(transferee->first, transferee->second);  // so that it knows whose order this is
  v1::RaftMessage message;
  message.mutable_timeout_now()->set_last_index(last.index.value());
  message.mutable_timeout_now()->set_last_term(last.term.value());
  send(transferee->first, std::move(message));
}

}  // namespace baton

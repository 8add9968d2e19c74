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
  std::erase_if(lead_->followers,
                [this](const auto& follower) { return roster().find(follower.first) == nullptr; });
  std::erase_if(fellows_,
                [this](const auto& fellow) { return roster().find(fellow.first) == nullptr; });
  for (const Member& member : roster().members) {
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
bool RaftGroup::may_change_roster() const {
  return takes_entries() && store_->term_of(commit_) == term() &&
         store_->roster_index() <= usable() && usable() > Lsn();
}

void RaftGroup::change_roster(const Roster& next, bool end_mark) {
  BATON_CHECK(may_change_roster() && next.votes(self()));
  const std::vector<MemberId> voters = next.voters();
  voters == roster().voters() ? core_->submit(now()) : core_->submit(voters, now());
  store_->append(BatchKind::kRoster, encode_roster(next), 1, end_mark);
  if (lead_->followers.empty())
    lead_->commits = {{now(), commit_}};  // There may have been no beats.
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
      !mesh_->reaches(roster().find(id)->name))
    return {MemberState::kDown, follower.match};
  if (follower.doubtful) return {MemberState::kDoubtful, follower.match};
  return {follower.match < lead_->commits.front().second ? MemberState::kBehind : MemberState::kUp,
          follower.match};
}

MemberId RaftGroup::fittest_voter(const std::function<bool(const Member&)>& may_lead) const {
  MemberId fittest;
  Lsn most;
  for (const auto& [id, follower] : lead_->followers) {
    if (!roster().votes(id) || progress_of(id).state != MemberState::kUp ||
        follower.match <= most || (may_lead && !may_lead(*roster().find(id))))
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

  if (lead.heir && now >= lead.heir_until) lead.heir = {};
  if (store_->stored() != lead.stored || store_->is_settled() || lead.stored_at == MonoTime()) {
    lead.stored = store_->stored();
    lead.stored_at = now;
  } else if (!lead.heir && now - lead.stored_at >= kSyncHangsAfter) {
    // Only to one whose disk does better.
    if (const MemberId heir = fittest_voter(); heir && progress_of(heir).stored > lead.stored)
      hand_over(heir);
  }
  urge_heir();
}

// ---- entries ----

void RaftGroup::replicate() {
  for (auto& [id, follower] : lead_->followers) replicate(id, follower);
}

void RaftGroup::replicate(MemberId id, Follower& follower) {
  if (follower.next > store_->last().index || follower.probing || follower.reading ||
      store_->is_recording() || !mesh_->reaches(roster().find(id)->name))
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
  append.set_roll_call(lead_->roll_call);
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
  follower.roll_call = std::clamp(appended.roll_call(), follower.roll_call, lead_->roll_call);
  core_->on_ack(from, appended.rejected() ? Lsn() : index, now());
  if (!appended.rejected()) {
    follower.match = std::max(follower.match, index);
    follower.next = std::max(follower.next, index.next());
    follower.probing = follower.probing && appended.round() != follower.round;
    for (; !follower.flights.empty() && follower.flights.front().first <= index;
         follower.flights.pop_front())
      follower.flight_bytes -= follower.flights.front().second;
    replicate(from, follower);
    if (from == lead_->heir && !lead_->heir_urged) urge_heir();
    return;
  }
  if (appended.round() != follower.round) return;
  // An old copy of it may have other entries in their place.
  const bool rejects_match = follower.probing && follower.next == follower.match.next() &&
                             follower.next >= store_->readable_from();
  if (Lsn(appended.last()) < follower.match || rejects_match) {
    // It has lost entries. C-Raft would go on counting them, until the term ends.
    if (std::exchange(follower.match, Lsn()) > commit_ && roster().votes(from)) {
      core_->see_term(term().next(), now());
      settle();
      return campaign_soon();
    }
  }
  go_back(from, follower, std::max(follower.match, index).next());
}

// ---- the roll call ----

// The number has not been sent before. If this call is lost, the next beat repeats it.
std::uint64_t RaftGroup::call_roll() {
  if (!std::exchange(lead_->calls_roll, true)) {
    loop_.post(gate_.on_loop([this, term = term()] {
      if (!leads() || term != this->term()) return;
      lead_->calls_roll = false;
      ++lead_->roll_call;
      for (auto& [id, follower] : lead_->followers) {
        if (roster().votes(id)) send_entries(id, follower);
      }
      if (is_sole_voter()) notify();
    }));
  }
  return lead_->roll_call + 1;
}

std::uint64_t RaftGroup::roll_answered() const {
  std::vector<std::uint64_t> answered;
  for (const MemberId voter : roster().voters()) {
    const auto follower = lead_->followers.find(voter);
    answered.push_back(voter == self()                      ? lead_->roll_call
                       : follower != lead_->followers.end() ? follower->second.roll_call
                                                            : 0);
  }
  std::ranges::sort(answered);
  return answered[(answered.size() - 1) / 2];
}

// ---- handing over ----

void RaftGroup::hand_over(MemberId heir) {
  lead_->heir = heir;
  lead_->heir_urged = false;
  lead_->heir_until = now() + kTimeoutsToHandOver * election_timeout();
  urge_heir();
}

// C-Raft's own transfer would ask too early under load, and only once.
void RaftGroup::urge_heir() {
  const auto heir = lead_->followers.find(lead_->heir);
  const LogPosition last = store_->last();
  if (heir == lead_->followers.end() || heir->second.match != last.index) return;
  lead_->heir_urged = true;
  send_entries(heir->first, heir->second);  // so that it knows whose order this is
  v1::RaftMessage message;
  message.mutable_take_over()->set_last_index(last.index.value());
  message.mutable_take_over()->set_last_term(last.term.value());
  send(heir->first, std::move(message));
}

}  // namespace baton

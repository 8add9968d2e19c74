#include "common/raft/leadership.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/check.h"

namespace baton {
namespace {

// Heartbeats and votes share the connection, so appends must be small (replicas.md, rule 7).
constexpr std::size_t kAppendBytes = std::size_t{256} << 10;
// This bounds what waits in a follower's memory for its disk.
constexpr std::size_t kInflightBytesMax = std::size_t{2} << 20;
constexpr Duration kPauseWithoutRoom = std::chrono::seconds(1);
constexpr Duration kBehindAfter = std::chrono::seconds(1);
constexpr Duration kSyncHangsAfter = std::chrono::seconds(1);
constexpr Duration kQuietAfter = std::chrono::seconds(2);
constexpr Duration kQuietHeartbeatAfter =
    Leadership::kQuietMax - 3 * RaftMesh::kVisitQuietEvery / 2;
constexpr Duration kDeferMax = std::chrono::milliseconds(30);
constexpr Duration kCheckDeferredEvery = std::chrono::milliseconds(10);
// An answer is late when the deferred voter could have given this many.
constexpr int kLateFactor = 4;
constexpr int kTimeoutsToTransfer = 3;
constexpr int kTimeoutsUntilDown = 2;

}  // namespace

Leadership::Leadership(Loop& loop, RaftStore& store, RaftMesh* mesh, const Lsn& commit,
                       std::uint64_t learner_rate, Hooks hooks)
    : loop_(loop),
      store_(store),
      mesh_(mesh),
      commit_(commit),
      learner_rate_(learner_rate),
      hooks_(std::move(hooks)) {
  on_configuration_changed();
}

void Leadership::on_configuration_changed() {
  note_activity();
  // A group of one has no heartbeats, so its samples of the commit index are out of date.
  if (followers_.empty()) commits_ = {{commit_, now()}};
  std::erase_if(followers_, [this](const auto& follower) {
    return configuration().find(follower.first) == nullptr;
  });
  for (const Member& member : configuration().members) {
    if (member.id == store_.self() || !member.store || followers_.contains(member.id)) continue;
    followers_[member.id].next = store_.last().index.next();
    followers_[member.id].budget = FillBudget(learner_rate_, now());
  }
}

MemberState Leadership::state_of(MemberId id) const {
  if (id == store_.self()) return MemberState::kUp;
  const auto found = followers_.find(id);
  if (found == followers_.end()) return MemberState::kDown;
  const Progress& follower = found->second;
  const std::optional<MonoTime> heard = heard_at(id, follower);
  const bool is_heard = heard && now() - *heard < kTimeoutsUntilDown * mesh_->election_timeout();
  if (!is_heard || !mesh_->reaches(configuration().find(id)->name)) return MemberState::kDown;
  if (follower.doubtful) return MemberState::kDoubtful;
  return is_behind(follower) ? MemberState::kBehind : MemberState::kUp;
}

Lsn Leadership::match_of(MemberId id) const {
  if (id == store_.self()) return store_.stored();
  const auto found = followers_.find(id);
  return found == followers_.end() ? Lsn() : found->second.match;
}

bool Leadership::may_send_to(MemberId id) const {
  const auto found = followers_.find(id);
  return found == followers_.end() || found->second.budget.allows_sending() ||
         configuration().votes(id);
}

void Leadership::note_sent(MemberId id, std::size_t bytes) {
  if (const auto found = followers_.find(id); found != followers_.end())
    found->second.budget.sent(bytes);
}

void Leadership::on_entry_added(std::size_t bytes) {
  note_activity();
  for (auto& [id, follower] : followers_) follower.budget.appended(bytes);
  replicate();
}

Lsn Leadership::first_needed() const {
  Lsn everywhere = commit_;
  for (const auto& [id, follower] : followers_) everywhere = std::min(everywhere, follower.match);
  return everywhere.next();
}

Lsn Leadership::first_needed_soon() const {
  Lsn everywhere = commit_;
  for (const auto& [id, follower] : followers_) {
    if (!is_behind(follower)) everywhere = std::min(everywhere, follower.match);
  }
  return everywhere.next();
}

void Leadership::on_heartbeat() {
  const MonoTime now = this->now();
  if (!is_idle()) busy_at_ = now;
  leave_quiet();
  if (now - busy_at_ >= kQuietAfter) quiet_since_ = now;
  commits_.push_back({commit_, now});
  while (now - commits_[1].at >= kBehindAfter) commits_.pop_front();
  for (auto& [id, follower] : followers_) {
    follower.budget.advance(now);
    if (state_of(id) == MemberState::kDown) follower.budget.forget_appends();
    send_append(id, follower);
  }
  replicate();

  if (transferee_ && now >= transfer_deadline_) transferee_ = {};
  watch_own_sync();
  send_timeout_now();
}

// ---- quiet groups ----

bool Leadership::is_idle() const {
  const Lsn last = store_.last().index;
  if (mesh_ == nullptr || transferee_ || commit_ < last || !store_.is_settled()) return false;
  return std::ranges::all_of(followers_, [&](const auto& entry) {
    const auto& [id, follower] = entry;
    const bool has_answered = follower.heard_at >= commits_.back().at;  // the last heartbeat
    return has_answered && follower.match == last && !follower.probing && !follower.doubtful &&
           mesh_->is_steady(configuration().find(id)->name);
  });
}

bool Leadership::stays_quiet() const {
  return quiet_since_ && now() - *quiet_since_ < kQuietHeartbeatAfter && is_idle();
}

// Once a follower has answered the last quiet heartbeat, the heartbeats of its link count as answers.
std::optional<MonoTime> Leadership::heard_at(MemberId id, const Progress& follower) const {
  const Member* member = configuration().find(id);
  if (!quiet_since_ || member == nullptr || follower.heard_at < quiet_since_)
    return follower.heard_at;
  return std::max(follower.heard_at, std::optional(mesh_->last_heartbeat(member->name)));
}

// Brings up to date what the heartbeats that were left out would have.
void Leadership::leave_quiet() {
  if (!quiet_since_) return;
  for (auto& [id, follower] : followers_) follower.heard_at = heard_at(id, follower);
  stored_.at = now();
  quiet_since_.reset();
  mesh_->wake(store_.log());
}

void Leadership::note_activity() {
  busy_at_ = now();
  leave_quiet();
}

// ---- log replication (thesis 3.5, pipelined as in 10.2.2) ----

void Leadership::replicate() {
  by_speed_.clear();
  for (const auto& [id, follower] : followers_) {
    if (follower.next <= store_.last().index) by_speed_.emplace_back(follower.answer_time, id);
  }
  std::ranges::sort(by_speed_);
  for (const auto& [time, id] : by_speed_) replicate(id, followers_.at(id));
}

// A commit needs only a majority. Any further voter gets many entries at once, and syncs them together
// (replicas.md, rule 9).
bool Leadership::may_defer(MemberId id, const Progress& follower) const {
  const MonoTime now = loop_.now();
  if (transferee_ || follower.doubtful || !configuration().votes(id)) return false;
  if (now - follower.deferred_since.value_or(now) >= kDeferMax) return false;
  std::size_t voters = 1;
  std::size_t expected = 1;  // the voters that should soon have the whole log
  for (const auto& [other_id, other] : followers_) {
    if (!configuration().votes(other_id)) continue;
    ++voters;
    const bool is_late = !other.inflight.empty() &&
                         now - other.inflight.front().sent_at > kLateFactor * follower.answer_time;
    if (other.next > store_.last().index && !other.probing && !is_late) ++expected;
  }
  if (2 * expected <= voters) return false;
  std::size_t bytes = 0;
  for (Lsn index = follower.next; index <= store_.last().index; index = index.next()) {
    const BatchPtr entry = store_.recent(index);
    // Other entries are rare, and may tell of a new leader, new members or the end of a stretch.
    if (!entry || entry->header.kind != BatchKind::kData || entry->header.end_mark) return false;
    bytes += entry->bytes.size();
    if (bytes >= kAppendBytes) return false;
  }
  return true;
}

void Leadership::defer(Progress& follower) {
  if (!follower.deferred_since) follower.deferred_since = loop_.now();
  if (std::exchange(checks_deferred_, true)) return;
  loop_.call_after(kCheckDeferredEvery, gate_.on_loop([this] {
    checks_deferred_ = false;
    replicate();
  }));
}

void Leadership::replicate(MemberId id, Progress& follower) {
  if (follower.next > store_.last().index || follower.probing || follower.reading) return;
  const std::string& name = configuration().find(id)->name;
  if (!mesh_->reaches(name)) return follower.loaded.clear();
  if (store_.is_recording() || now() < follower.paused_until) return;
  if (may_defer(id, follower)) return defer(follower);
  while (follower.next <= store_.last().index && follower.next >= store_.readable_from() &&
         follower.inflight_bytes < kInflightBytesMax && may_send_to(id)) {
    std::vector<BatchPtr> batches;
    std::size_t bytes = 0;
    while (bytes < kAppendBytes) {
      BatchPtr batch = find_entry(follower, Lsn(follower.next.value() + batches.size()));
      if (!batch) break;
      bytes += batch->bytes.size();
      batches.push_back(std::move(batch));
    }
    const std::size_t room =
        mesh_->ask_for_room(name, store_.log(), batches.empty() ? kAppendBytes : bytes);
    if (room == 0) return;
    if (batches.empty()) return read_from_disk(id, follower);
    for (; batches.size() > 1 && bytes > room; batches.pop_back())
      bytes -= batches.back()->bytes.size();
    send_append(id, follower, batches);
  }
}

// Returns null unless the entry is in memory.
BatchPtr Leadership::find_entry(const Progress& follower, Lsn index) const {
  const std::vector<BatchPtr>& loaded = follower.loaded;
  if (loaded.empty() || index < loaded.front()->lsn() || index > loaded.back()->lsn())
    return store_.recent(index);
  return loaded[index.value() - loaded.front()->lsn().value()];
}

void Leadership::read_from_disk(MemberId id, Progress& follower) {
  const auto on_read = [this, id, watch = JobGate::Watch(gate_)](std::vector<BatchPtr> read) {
    if (!watch.open() || !followers_.contains(id)) return;
    Progress& waiting = followers_.at(id);
    waiting.reading = false;
    waiting.loaded = std::move(read);
    replicate(id, waiting);
  };
  follower.reading = true;
  store_.read(follower.next, kAppendBytes, on_read);
}

// Without batches this is a heartbeat. If the follower lacks entries that are gone here, the heartbeat
// names the first that remains, and `too_far` tells the follower to fetch a snapshot.
void Leadership::send_append(MemberId id, Progress& follower, std::span<const BatchPtr> batches) {
  if (store_.is_recording()) return;
  BATON_CHECK(batches.empty() || batches.front()->lsn() == follower.next);
  const Lsn next =
      batches.empty() ? std::max(follower.next, store_.readable_from()) : follower.next;
  const Lsn prev(next.value() - 1);
  v1::RaftMessage message;
  v1::RaftAppend& append = *message.mutable_append();
  append.set_prev_index(prev.value());
  append.set_prev_term(store_.term_of(prev).value());
  append.set_commit(commit_.value());
  append.set_last(store_.last().index.value());
  append.set_round(follower.round);
  append.set_read_request(read_request_);
  append.set_keep_from(first_needed().value());
  append.set_behind(is_behind(follower));
  append.set_too_far(next != follower.next);
  append.set_quiet(is_quiet());
  hooks_.send(id, std::move(message), batches);
  if (batches.empty()) return;
  std::size_t bytes = 0;
  for (const BatchPtr& batch : batches) bytes += batch->bytes.size();
  follower.sent(batches.back()->lsn(), bytes, loop_.now());
  if (follower.next > store_.last().index) follower.deferred_since.reset();
}

void Leadership::on_reconnected(MemberId id) {
  if (const auto found = followers_.find(id); found != followers_.end())
    probe(id, found->second, found->second.next);
}

void Leadership::probe(MemberId id, Progress& follower, Lsn next) {
  note_activity();
  follower.probe_from(next);
  // A follower that needs a snapshot would reject at once, so it waits for the next heartbeat.
  if (next >= store_.readable_from()) send_append(id, follower);
}

Leadership::Answer Leadership::on_appended(MemberId from, const v1::RaftAppended& appended) {
  const Lsn index(appended.index());
  if (!followers_.contains(from) || index > store_.last().index) return Answer::kIgnored;
  Progress& follower = followers_.at(from);
  follower.heard_at = now();
  if (appended.no_room()) follower.paused_until = now() + kPauseWithoutRoom;
  follower.doubtful = appended.doubtful();
  follower.read_request = std::clamp(appended.read_request(), follower.read_request, read_request_);
  if (!appended.rejected()) {
    follower.accepted(index, appended.round(), loop_.now());
    replicate(from, follower);
    if (from == transferee_ && !sent_timeout_now_) send_timeout_now();
    return Answer::kTaken;
  }
  if (appended.round() != follower.round) return Answer::kTaken;

  // Raft assumes that a follower keeps what it has acknowledged. After damage its log is shorter, and
  // an older copy of its directory may have another entry at `match` (replicas.md, "Doubt").
  const bool rejects_match = follower.probing && follower.next == follower.match.next() &&
                             follower.next >= store_.readable_from();
  if (Lsn(appended.last()) < follower.match || rejects_match) {
    const Lsn lost = std::exchange(follower.match, Lsn());
    if (lost > commit_ && configuration().votes(from)) return Answer::kLostUncommitted;
  }
  probe(from, follower, std::max(follower.match, index).next());
  return Answer::kTaken;
}

// ---- read index (thesis 6.4) ----

// Only the answer to a heartbeat that is sent after this call proves anything, so the result is a
// number that no heartbeat has carried yet. The requests of one turn share it.
std::uint64_t Leadership::request_read_index() {
  if (!read_request_posted_) {
    read_request_posted_ = true;
    loop_.post(gate_.on_loop([this] {
      read_request_posted_ = false;
      ++read_request_;
      note_activity();
      for (auto& [id, follower] : followers_) {
        if (configuration().votes(id)) send_append(id, follower);
      }
      if (configuration().is_sole_voter(store_.self())) hooks_.on_read_confirmed();
    }));
  }
  return read_request_ + 1;
}

// Returns the highest number that more than half of the voters have reached.
std::uint64_t Leadership::confirmed_read_request() const {
  std::vector<std::uint64_t> answered{read_request_};
  for (const MemberId voter : configuration().voters()) {
    if (voter == store_.self()) continue;
    answered.push_back(followers_.contains(voter) ? followers_.at(voter).read_request : 0);
  }
  std::ranges::sort(answered);
  return answered[(answered.size() - 1) / 2];
}

// ---- leadership transfer (thesis 3.10) ----

LeadFacts Leadership::lead_facts() const {
  LeadFacts facts{.self = {.id = store_.self(), .stored = store_.stored()}};
  for (const auto& [id, follower] : followers_) {
    const Member& member = *configuration().find(id);
    if (!member.voter) continue;
    const MemberState state = state_of(id);
    facts.others.push_back({.id = id,
                            .stored = follower.match,
                            .is_heard = state != MemberState::kDown,
                            .is_up = state == MemberState::kUp,
                            .is_well = mesh_->is_well(member.name),
                            .is_healthier = mesh_->is_healthier(member.name)});
  }
  return facts;
}

void Leadership::transfer_to(MemberId transferee) {
  BATON_CHECK(transferee != store_.self() && configuration().votes(transferee));
  transferee_ = transferee;
  sent_timeout_now_ = false;
  transfer_deadline_ = now() + kTimeoutsToTransfer * mesh_->election_timeout();
  note_activity();
  replicate();
  send_timeout_now();
}

// The group's owner cannot ask for this leader, which may hang before it has applied its first entry.
void Leadership::watch_own_sync() {
  if (store_.stored() != stored_.index || store_.is_settled() || stored_.at == MonoTime()) {
    stored_ = {store_.stored(), now()};
    return;
  }
  if (transferee_ || now() - stored_.at < kSyncHangsAfter) return;
  LeadFacts facts = lead_facts();
  facts.sync_hangs = true;
  if (const MemberId next = choose_leader(facts, loop_.now()).to) transfer_to(next);
}

// Does nothing until the transferee has the whole log, since it would lose the election.
void Leadership::send_timeout_now() {
  const auto transferee = followers_.find(transferee_);
  const LogPosition last = store_.last();
  if (transferee == followers_.end() || transferee->second.match != last.index) return;
  sent_timeout_now_ = true;
  send_append(transferee_, transferee->second);  // C-Raft obeys only the leader that it has heard.
  v1::RaftMessage message;
  message.mutable_timeout_now()->set_last_index(last.index.value());
  message.mutable_timeout_now()->set_last_term(last.term.value());
  hooks_.send(transferee_, std::move(message), {});
}

}  // namespace baton

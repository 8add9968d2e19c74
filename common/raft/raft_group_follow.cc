// A follower: it stores the leader's batches as they are (thesis 3.5; replicas.md, rule 1).
#include <algorithm>

#include "common/raft/raft_group.h"

namespace baton {
namespace {

LogPosition position_of(const StoredBatch& batch) {
  return {Term(batch.header.epoch.value()), batch.lsn()};
}

}  // namespace

// Returns nothing unless they are intact, and could follow each other in a leader's log.
std::optional<std::vector<BatchPtr>> RaftGroup::check_batches(
    const v1::RaftAppend& append, std::span<const std::string_view> bytes) const {
  LogPosition prev{Term(append.prev_term()), Lsn(append.prev_index())};
  if (!prev.term || prev.term > term() || append.prev_index() > kOffsetMax) return std::nullopt;
  std::vector<BatchPtr> batches;
  batches.reserve(bytes.size());
  for (const std::string_view one : bytes) {
    Result<StoredBatch> checked =
        check_batch(options_.store.batches.log, prev.index.next(), std::string(one));
    if (!checked.ok()) return std::nullopt;
    const StoredBatch& batch = checked.value();
    const LogPosition position = position_of(batch);
    if (position.term < prev.term || position.term > term() ||
        (!batches.empty() && batch.header.chain != batches.back()->crc) ||
        (batch.header.kind == BatchKind::kConfiguration &&
         !decode_configuration(batch.body()).ok()))
      return std::nullopt;
    prev = position;
    batches.push_back(std::make_shared<const StoredBatch>(std::move(checked).value()));
  }
  return batches;
}

void RaftGroup::on_append(MemberId from, const v1::RaftAppend& append,
                          std::span<const std::string_view> bytes) {
  const std::optional<std::vector<BatchPtr>> checked = check_batches(append, bytes);
  // A message that ends before the commit index is old: a snapshot has overtaken it.
  if (leads() || !checked || Lsn(append.last()) < commit_) return;
  leader_.id = from;
  leader_.heard_at = now();
  leader_.quiet_until.reset();
  if (append.quiet()) leader_.quiet_until = leader_.heard_at + Leadership::kQuietMax;
  has_just_started_ = false;
  leader_.round = append.round();
  leader_.read_request = append.read_request();
  leader_.behind = append.behind();
  leader_.keep_from = Lsn(append.keep_from());
  leader_.last = Lsn(append.last());
  trusts_tail_ = false;
  if (store_->doubtful() && !leader_.doubt_until) leader_.doubt_until = Lsn(append.last());

  // C-Raft may not know the committed entries, and would reject an append that begins among them.
  std::span<const BatchPtr> batches(*checked);
  LogPosition prev{Term(append.prev_term()), Lsn(append.prev_index())};
  for (; prev.index < commit_ && !batches.empty(); batches = batches.subspan(1))
    prev = position_of(*batches.front());
  if (const Term own = store_->term_of(prev.index);
      prev.index <= commit_ && own && own != prev.term)
    return fail_for_history(prev.index);
  if (prev.index < commit_) prev = {store_->term_of(commit_), commit_};

  const auto needs_room = [this](const BatchPtr& batch) {
    return batch->header.kind == BatchKind::kData &&
           !(options_.frees_room && options_.frees_room(batch));
  };
  if (!has_room_ && std::ranges::any_of(batches, needs_room)) {
    batches = {};
    leader_.dropped_entries = true;
  }
  const bool fits = append_if_matching(prev, batches, Lsn(append.commit()));
  leader_.needs_snapshot = !fits && append.too_far();
  if (fits) return;
  // Tell the leader where to try next. If the entry at `prev` differs, skip all of its term.
  Lsn hint = store_->last().index;
  if (prev.index <= hint)
    hint = Lsn(std::max(commit_.next(), store_->term_start(prev.index)).value() - 1);
  send_appended(from, hint, /*rejected=*/true);
}

// Returns false if the log lacks `prev`.
bool RaftGroup::append_if_matching(LogPosition prev, std::span<const BatchPtr> batches,
                                   Lsn commit) {
  std::vector<Term> terms;
  terms.reserve(batches.size());
  for (const BatchPtr& batch : batches) terms.push_back(position_of(*batch).term);
  // Entries after these batches may be another leader's, so the commit index stops here.
  commit = std::min(commit, Lsn(prev.index.value() + batches.size()));
  const std::optional<Lsn> first_new = core_->on_append(leader_.id, prev, terms, commit, now());
  if (first_new) store_entries(batches.subspan(first_new->value() - prev.index.value() - 1));
  return first_new.has_value();
}

void RaftGroup::store_entries(std::span<const BatchPtr> batches) {
  if (batches.empty()) return;
  const Lsn prev(batches.front()->lsn().value() - 1);
  if (batches.front()->header.chain != store_->chain_at(prev)) return fail_for_history(prev);
  BATON_CHECK(prev >= commit_);
  if (prev < store_->last().index) store_->cut(prev);
  for (const BatchPtr& batch : batches) {
    store_->append(batch);
    if (batch->header.kind == BatchKind::kData) last_data_at_ = loop_.now();
  }
  // A founder that has lost its log gets the old entries in which it was the sole voter. It must not
  // lead on the strength of those.
  waits_ = is_sole_voter();
}

void RaftGroup::fail_for_history(Lsn index) {
  fail({ErrorCode::kDataLoss,
        "history differs: the leader has another entry " + std::to_string(index.value()),
        ErrorCause::kHistoryDiffers});
}

void RaftGroup::send(MemberId to, const RaftCore::Ack& ack) {
  if (leader_.doubt_until && ack.stored >= *leader_.doubt_until) {
    store_->set_doubtful(false);
    leader_.doubt_until.reset();
  }
  send_appended(to, ack.stored, /*rejected=*/false);
}

void RaftGroup::send_appended(MemberId to, Lsn index, bool rejected) {
  v1::RaftMessage message;
  v1::RaftAppended& appended = *message.mutable_appended();
  appended.set_round(to == leader_.id || !rejected ? leader_.round : 0);
  // A deposed leader must not take the number of another's request for the answer to its own.
  appended.set_read_request(to == leader_.id ? leader_.read_request : 0);
  appended.set_no_room(std::exchange(leader_.dropped_entries, false));
  appended.set_rejected(rejected);
  appended.set_index(index.value());
  appended.set_last(store_->last().index.value());
  appended.set_doubtful(store_->doubtful());
  send(to, std::move(message));
}

Status RaftGroup::check_skip(LogPosition snapshot) const {
  // If the log has the snapshot's last entry, those after it may be acknowledged, and must stay.
  if (failed_ || leads() || snapshot.index <= commit_ || !snapshot.term || snapshot.term > term() ||
      store_->term_of(snapshot.index) == snapshot.term)
    return {ErrorCode::kConflict, "the log does not need this snapshot"};
  return store_->is_settled() && !store_->is_recording()
             ? Status()
             : Status(ErrorCode::kRetryLater, "the log is being written");
}

bool RaftGroup::take_committed(std::span<const std::string_view> entries, Lsn end) {
  if (failed_ || !leader_.id || !has_room_) return false;
  const LogPosition prev{store_->term_of(commit_), commit_};
  v1::RaftAppend append;
  append.set_prev_term(prev.term.value());
  append.set_prev_index(prev.index.value());
  const std::optional<std::vector<BatchPtr>> batches = check_batches(append, entries);
  if (!batches) return false;
  store_->end_segment_at(end);
  const bool fits = append_if_matching(prev, *batches, Lsn(prev.index.value() + batches->size()));
  if (failed_) return false;
  apply_core_output();
  notify_later();
  return fits;
}

bool RaftGroup::commit_through(LogPosition entry) {
  if (failed_ || !leader_.id || entry.index <= commit_ ||
      store_->term_of(entry.index) != entry.term)
    return false;
  append_if_matching(entry, {}, entry.index);
  apply_core_output();
  notify_later();
  return true;
}

Status RaftGroup::set_chain(std::uint32_t chain, KvBatch changes) {
  if (!store_->is_settled() || store_->is_recording())
    return {ErrorCode::kRetryLater, "the log is being written"};
  return store_->skip_to(store_->last(), chain, Configuration(configuration()), std::move(changes));
}

Status RaftGroup::skip_to(LogPosition snapshot, std::uint32_t chain,
                          const Configuration& configuration, KvBatch changes) {
  BATON_RETURN_IF_ERROR(check_skip(snapshot));
  // A log that is merely behind ends before the snapshot, and in no later term.
  const LogPosition last = store_->last();
  if (last.index >= snapshot.index || last.term > snapshot.term) store_->save_tail(commit_);
  BATON_RETURN_IF_ERROR(store_->skip_to(snapshot, chain, configuration, std::move(changes)));
  commit_ = snapshot.index;
  last_data_at_ = loop_.now();
  leader_.needs_snapshot &= options_.store.keeps_batches;  // A shard may need more stretches.
  waits_ = is_sole_voter();
  core_voters_.clear();
  restart_core_if_stale();
  notify_later();
  return {};
}

}  // namespace baton

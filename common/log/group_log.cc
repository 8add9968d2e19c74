#include "common/log/group_log.h"

#include <utility>

namespace baton {
namespace {

// Limit what is applied in one turn of the loop, so that a long log delays no heartbeat or vote.
constexpr std::size_t kApplyBytesPerTurn = std::size_t{1} << 20;
constexpr int kApplyEntriesPerTurn = 64;

Status not_leading() { return {ErrorCode::kNotLeader, "this center does not lead"}; }

}  // namespace

GroupLog::GroupLog(Loop& loop, Worker& worker, DurableEnv& env, const Options& options,
                   SnapshotPlace snapshot)
    : loop_(loop),
      snapshots_(worker, env, {options.snapshot_directory, options.replaced_directory}, snapshot),
      applied_(snapshot.index),
      counted_(snapshot.index) {}

Result<std::unique_ptr<GroupLog>> GroupLog::open(Loop& loop, Worker& worker, DurableEnv& env,
                                                 Store& store, Random& random, Options options) {
  BATON_ASSIGN_OR_RETURN(const SnapshotPlace snapshot, read_snapshot_place(store));
  std::unique_ptr<GroupLog> log(new GroupLog(loop, worker, env, options, snapshot));
  RaftStore::Options& stored = options.group.store;
  // It does not rest, because there is only one, and a lone task after a quiet time should be quick.
  stored.batches = {.log = kLog,
                    .sync_mode = options.sync_mode,
                    .checkpoint_bytes = options.segment_bytes,
                    .on_checkpoint = {},
                    .workers = options.workers};
  stored.snapshot = snapshot.index;
  stored.snapshot_chain = snapshot.chain;
  BATON_ASSIGN_OR_RETURN(log->group_,
                         RaftGroup::open(loop, worker, store, random, std::move(options.group)));
  while (const BatchPtr batch = log->group_->store().recent(log->counted_.next())) {
    log->bytes_since_snapshot_ += batch->bytes.size();
    log->counted_ = batch->lsn();
  }
  BATON_RETURN_IF_ERROR(log->snapshots_.tidy());
  return log;
}

Result<ReplicatedLog::Restored> GroupLog::restore() {
  BATON_ASSIGN_OR_RETURN(std::vector<std::string> pages, snapshots_.read());
  return Restored{snapshots_.place().index, std::move(pages)};
}

void GroupLog::start(Events events) {
  events_ = std::move(events);
  applying_ = true;
  if (!failure_.ok()) loop_.post(gate_.on_loop([this] { events_.on_failed(failure_); }));
  if (std::exchange(group_started_, true)) return update_later();
  group_->start({.on_change = [this] { update(); },
                 .on_failed = [this](const Status& status) { fail(status); }});
}

// ---- proposals ----

void GroupLog::propose(std::string entry, std::uint32_t work,
                       std::function<void(ProposalFate, Lsn)> done) {
  if (still_leads())
    return submit(
        {{}, std::move(entry), work, std::exchange(marks_next_, false), std::move(done), {}});
  const ProposalFate fate = failure_.ok() ? ProposalFate::kDropped : ProposalFate::kUnknown;
  loop_.post(gate_.on_loop([done = std::move(done), fate] { done(fate, Lsn()); }));
}

void GroupLog::barrier(std::function<void(Status)> done) {
  if (still_leads()) return submit({{}, {}, 0, false, {}, std::move(done)});
  loop_.post(gate_.on_loop([done = std::move(done),
                            status = failure_.ok() ? not_leading() : failure_] { done(status); }));
}

void GroupLog::submit(Proposal proposal) {
  if (unsent_.empty() && group_->takes_entries()) return append(std::move(proposal));
  unsent_.push_back(std::move(proposal));
}

void GroupLog::append(Proposal proposal) {
  if (proposal.done) {
    proposal.index = group_->append(BatchKind::kData, std::exchange(proposal.entry, {}),
                                    proposal.work, proposal.marked);
    return proposals_.push_back(std::move(proposal));
  }
  // Another voter may lead by now, unless an entry that is added from here on gets committed.
  const Lsn last = group_->store().last().index;
  proposal.index = has_rivals() ? last.next() : last;
  barriers_.push_back(std::move(proposal));
  update_later();
}

// ---- following the group ----

void GroupLog::update_later() {
  if (std::exchange(update_posted_, true)) return;
  loop_.post(gate_.on_loop([this] {
    update_posted_ = false;
    update();
  }));
}

void GroupLog::update() {
  if (announced_ && !still_leads()) end_lead();
  if (applying_ && !apply_some()) update_later();
  if (!failure_.ok()) return;
  // The owner's first entry depends on all earlier ones.
  if (applying_ && !announced_ && group_->leads() && applied_ >= group_->inherited()) {
    announced_ = true;
    led_in_ = group_->term();
    events_.on_leader(led_in_);
  }
  while (!unsent_.empty() && group_->takes_entries()) {
    append(std::move(unsent_.front()));
    unsent_.pop_front();
  }
  // The reads that arrive during one empty entry share the next.
  if (!barriers_.empty() && barriers_.back().index > group_->store().last().index &&
      last_barrier_ <= applied_ && group_->takes_entries())
    last_barrier_ = group_->append(BatchKind::kBarrier);
  if (on_change_) on_change_();
}

// Returns false if it has left entries for the next turn.
bool GroupLog::apply_some() {
  std::size_t bytes = 0;
  for (int entries = 0; failure_.ok(); ++entries) {
    while (!barriers_.empty() && barriers_.front().index <= applied_) {
      const auto done = std::move(barriers_.front().barrier);
      barriers_.pop_front();
      done(Status());
    }
    if (applied_ >= group_->usable()) break;
    if (bytes >= kApplyBytesPerTurn || entries >= kApplyEntriesPerTurn) return false;

    applied_ = applied_.next();
    const BatchPtr batch = group_->store().recent(applied_);
    group_->release(applied_);
    bytes += batch->bytes.size();
    if (applied_ > counted_) bytes_since_snapshot_ += batch->bytes.size();
    const bool is_data = batch->header.kind == BatchKind::kData;
    events_.on_entry(applied_, Term(batch->header.epoch.value()),
                     is_data ? batch->body() : std::string_view());
    if (!proposals_.empty() && proposals_.front().index == applied_) {
      const auto done = std::move(proposals_.front().done);
      proposals_.pop_front();
      done(ProposalFate::kApplied, applied_);
    }
    if (batch->header.end_mark && events_.on_mark) events_.on_mark();
  }
  return true;
}

void GroupLog::end_lead() {
  const bool was_announced = std::exchange(announced_, false);
  marks_next_ = false;
  last_barrier_ = {};
  const Status why = failure_.ok() ? not_leading() : failure_;
  for (std::deque<Proposal>* waiting : {&proposals_, &barriers_, &unsent_}) {
    for (const Proposal& proposal : std::exchange(*waiting, {})) {
      const ProposalFate fate = proposal.index ? ProposalFate::kUnknown : ProposalFate::kDropped;
      proposal.done ? proposal.done(fate, Lsn()) : proposal.barrier(why);
    }
  }
  if (was_announced && failure_.ok()) events_.on_follower(term());
}

void GroupLog::fail(const Status& status) {
  if (!failure_.ok()) return;
  failure_ = status;
  end_lead();
  if (applying_) events_.on_failed(status);
}

// ---- snapshots ----

void GroupLog::save_snapshot(Lsn index, std::unique_ptr<SnapshotSource> source,
                             std::function<void(Status)> done) {
  BATON_CHECK(index > snapshots_.place().index && index <= applied_);
  // A newcomer must not replay across a snapshot that no mark announces.
  const bool cut_all = group_->store().configuration_at(index).members.size() == 1;
  const auto cut = [this, cut_all](const SnapshotPlace& place, KvBatch changes,
                                   BatchLog::Done cut_done) {
    group_->compact(place.index, place.chain, cut_all, std::move(changes), std::move(cut_done));
  };
  snapshots_.save(
      index, term(), std::move(source), group_->store().reader(), cut,
      [this, covered = bytes_since_snapshot_, done = std::move(done)](const Status& status) {
        if (status.ok()) bytes_since_snapshot_ -= covered;
        done(status);
        if (!status.ok() && status.code() != ErrorCode::kRetryLater) fail(status);
      });
}

Status GroupLog::adopt(LogPosition snapshot, std::uint32_t chain,
                       const Configuration& configuration) {
  const SnapshotPlace place{snapshot.index, chain};
  KvBatch changes;
  put_snapshot_place(place, changes);
  BATON_RETURN_IF_ERROR(group_->skip_to(snapshot, chain, configuration, std::move(changes)));
  applying_ = false;
  applied_ = counted_ = snapshot.index;
  bytes_since_snapshot_ = 0;
  return snapshots_.replace_by(place);
}

}  // namespace baton

#include "manager/service/shard_logs.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "common/base/bytes.h"
#include "common/base/check.h"
#include "common/base/generations.h"
#include "common/raft/group_records.h"
#include "common/storage/files/small_record.h"
#include "common/storage/files/stored_files.h"
#include "common/storage/log/batch_log_meta.h"
#include "common/storage/segments/log_segments.h"
#include "manager/storage/damaged_tail.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {
namespace {

// A file beside the store, because it is written before that is open.
constexpr char kDoubtfulNote[] = "/doubtful";
// There may be 256 of them.
constexpr std::size_t kTopicCacheBytes = std::size_t{2} << 20;

// Returns true if the log is its shard's only copy, and had a damaged tail (damaged_tail.h).
Result<bool> close_damaged_tail(Store& store, const TailOwner& owner, Logger& logger) {
  const std::uint32_t log = owner.shard.value();
  if (owner.copy && has_other_voters(store, log)) return false;
  // A group takes the closed tail for its snapshot, and must still know what the entries in it said.
  BATON_ASSIGN_OR_RETURN(std::optional<GroupRecords> group, read_group_records(store, log));
  const auto on_intact = [&](const StoredBatch& batch) -> Status {
    if (!group) return {};
    GroupBase& base = group->base;
    const Term term(batch.header.epoch.value());
    if (term > base.terms.rbegin()->second) base.terms[batch.lsn()] = term;
    if (batch.header.kind != BatchKind::kConfiguration) return {};
    BATON_ASSIGN_OR_RETURN(base.configuration, decode_configuration(batch.body()));
    if (base.configuration.is_sole_voter(group->hard_state.self)) return {};
    return {ErrorCode::kDataLoss, "the log of shard " + std::to_string(log) +
                                      " is damaged, and other copies have just begun to vote"};
  };
  BATON_ASSIGN_OR_RETURN(std::optional<DamagedTail> tail,
                         find_damaged_tail(store, owner, on_intact));
  if (!tail) return false;
  // The ledger may never have heard of these tasks, so no quarantine tells of them. This file raises an alert.
  if (tail->uncounted) {
    BATON_ASSIGN_OR_RETURN(const std::string kept,
                           store.dropped().save("damaged-" + std::to_string(log),
                                                tail->stretch.first.value(), *tail->uncounted));
    logger.error("damaged write dropped",
                 {kv("shard", owner.shard), kv("kept", kept),
                  kv("hint", "confirmed work may be lost; see docs/runbooks/write-dropped.md")});
  }
  KvBatch changes;
  if (group) {
    tail->stretch.term = group->base.terms.rbegin()->second;
    put_group_base(log, group->base, changes);
  }
  put_closed_tail(owner.shard, *tail, changes);
  BATON_RETURN_IF_ERROR(store.write(changes));
  logger.error("batch damaged",
               {kv("shard", owner.shard), kv("reason", tail->damage),
                kv("hint", tail->has_lost_end
                               ? "the last records of this shard are lost, so it will be sealed; "
                                 "check the disk, and see docs/runbooks/tasks-quarantined.md"
                               : "its intact records are still served; check the disk, and see "
                                 "docs/runbooks/tasks-quarantined.md")});
  return true;
}

}  // namespace

bool has_other_voters(const KvStore& store, std::uint32_t log) {
  const Result<std::optional<GroupRecords>> records = read_group_records(store, log);
  if (!records.ok()) return false;
  const std::optional<GroupRecords>& group = records.value();
  return group && group->base.configuration.voters() != std::vector{group->hard_state.self};
}

Status put_doubt(const KvStore& store, std::uint32_t log, KvBatch& changes) {
  BATON_ASSIGN_OR_RETURN(std::optional<GroupRecords> records, read_group_records(store, log));
  if (!records) return {};
  records->hard_state.doubtful = true;
  put_hard_state(log, records->hard_state, changes);
  return {};
}

Result<std::unique_ptr<ShardLogs>> ShardLogs::open(NodeContext context, const std::string& path,
                                                   Random& random,
                                                   PayloadLog::Options log_options) {
  std::unique_ptr<ShardLogs> logs(new ShardLogs(context, random, std::move(log_options)));
  BATON_ASSIGN_OR_RETURN(logs->data_dir_,
                         DataDir::open(logs->env_, path, StoreKind::kManager, random));
  if (const std::string note = logs->data_dir_->path() + kHistoryDiffersNote;
      logs->env_.FileExists(note)) {
    return Status(ErrorCode::kDataLoss,
                  "history differs: the file " + note +
                      " records that this manager disagreed with the other copies of a shard. It "
                      "may have confirmed tasks that they lack, so it stays down until you have "
                      "decided whose data to keep",
                  ErrorCause::kHistoryDiffers);
  }
  BATON_RETURN_IF_ERROR(logs->open_store());
  BATON_RETURN_IF_ERROR(logs->open_logs());
  return logs;
}

Status ShardLogs::write_note(const char* name, const std::string& text) {
  const std::string& path = data_dir_->path();
  return write_file_atomically(env_, path + name, path + "/note.tmp", text + "\n");
}

Status ShardLogs::condemn(const std::string& why) { return write_note(kHistoryDiffersNote, why); }

Status ShardLogs::open_store() {
  const auto before_drop = [this] {
    if (!env_.FileExists(data_dir_->path() + kCopiesNote) || !logs_.empty()) return Status();
    return write_note(kDoubtfulNote, "A write was dropped. A copy may have acknowledged it.");
  };
  env_.log_corrections_to(context_.logger);
  BATON_ASSIGN_OR_RETURN(store_, data_dir_->open_store({}, before_drop, has_other_voters));
  store_->dropped().log_to(context_.logger);
  return {};
}

Status ShardLogs::open_logs() {
  std::set<ShardId> copies;
  BATON_RETURN_IF_ERROR(for_each_group(*store_, [&](std::uint32_t log) { copies.emplace(log); }));
  BATON_RETURN_IF_ERROR(check_all_listed(copies));
  BATON_RETURN_IF_ERROR(read_centers());
  if (const std::string note = data_dir_->path() + kDoubtfulNote;
      !copies.empty() && env_.FileExists(note)) {
    KvBatch changes;
    for (const ShardId shard : copies)
      BATON_RETURN_IF_ERROR(put_doubt(*store_, shard.value(), changes));
    BATON_RETURN_IF_ERROR(store_->write(changes));
    BATON_RETURN_IF_ERROR(from_leveldb(env_.RemoveFile(note)));
  }
  for (const Identity::Shard& shard : identity().shards) {
    BATON_RETURN_IF_ERROR(open_log(shard.id, shard.sealed, copies.erase(shard.id) > 0));
    if (!shard.sealed) active_ = stored(shard.id);
  }
  for (const ShardId shard : copies) BATON_RETURN_IF_ERROR(open_log(shard, false, /*copy=*/true));
  return {};
}

// A shard is listed in the identity before any of its records are written. An unlisted shard
// therefore means that the identity file is older than the store, and ignoring it would lose its
// tasks.
Status ShardLogs::check_all_listed(const std::set<ShardId>& copies) const {
  Status outcome;
  const Status read = for_each_log(*store_, [&](std::uint32_t log) {
    const auto& shards = identity().shards;
    const bool listed =
        std::any_of(shards.begin(), shards.end(),
                    [&](const Identity::Shard& shard) { return shard.id.value() == log; });
    if (listed || copies.contains(ShardId(log)) || !outcome.ok()) return;
    outcome = Status(ErrorCode::kDataLoss,
                     "the identity in the data directory " + data_dir_->path() +
                         " does not list shard " + std::to_string(log) +
                         ", which the store contains: restore the latest identity file");
  });
  return outcome.ok() ? read : outcome;
}

Status ShardLogs::read_centers() {
  const Result<std::string> record = store_->get(kCentersKey);
  if (!record.ok())
    return record.status().code() == ErrorCode::kNotFound ? Status() : record.status();
  BATON_ASSIGN_OR_RETURN(
      const std::string_view body,
      open_record(kCentersKey, record.value(), kCentersVersion, "the list of centers"));
  for (ByteReader in(body); in.remaining() > 0;) centers_.emplace_back(in.sized());
  return {};
}

void ShardLogs::keep_centers(const std::vector<std::string>& addresses) {
  if (std::exchange(centers_, addresses) == addresses) return;
  std::string body;
  for (const std::string& address : addresses) ByteWriter(body).sized(address);
  KvBatch changes;
  changes.put(kCentersKey, seal_record(kCentersKey, kCentersVersion, body));
  // The store reports a failure itself.
  context_.worker.run(
      gate_.job([this, changes]() mutable { static_cast<void>(store_->write(changes)); }), [] {});
}

Status ShardLogs::set_name(const std::string& name) {
  Identity identity = data_dir_->identity();
  if (identity.name == name) return {};
  identity.name = name;
  return data_dir_->save(identity);
}

Status ShardLogs::set_cluster(ClusterId cluster) {
  Identity identity = data_dir_->identity();
  if (identity.cluster == cluster) return {};
  identity.cluster = cluster;
  return data_dir_->save(identity);
}

Status ShardLogs::note_ledger(Generation generation, Lsn index) {
  Identity identity = data_dir_->identity();
  if (std::tie(generation, index) <= std::tie(identity.generation, identity.ledger_index))
    return {};
  identity.generation = generation;
  identity.ledger_index = index;
  return data_dir_->save(identity);
}

void ShardLogs::note_ledger(Generation generation, Lsn index,
                            std::function<void(const Status&)> done) {
  Identity identity = data_dir_->identity();
  std::tie(identity.generation, identity.ledger_index) =
      std::max(std::pair(generation, index), std::pair(identity.generation, identity.ledger_index));
  const auto outcome = std::make_shared<Status>();
  context_.worker.run(
      gate_.job([outcome, save = data_dir_->save_later(identity)] { *outcome = save(); }),
      gate_.on_loop([outcome, done = std::move(done)] { done(*outcome); }));
}

LogStore* ShardLogs::find(ShardId shard) {
  PayloadLog* log = is_topic_shard(shard) ? nullptr : stored(shard);
  const bool serves = log == nullptr || role(shard).state() != ShardRole::State::kFollower ||
                      served_.contains(shard);
  return serves ? log : nullptr;
}

PayloadLog* ShardLogs::stored(ShardId shard) {
  const auto found = logs_.find(shard);
  return found == logs_.end() ? nullptr : found->second.get();
}

std::uint64_t ShardLogs::bytes_of(ShardId shard) const {
  const PayloadLog& log = *logs_.at(shard);
  const ShardId next(shard.value() + 1);
  std::uint64_t bytes =
      log.open_stretch().bytes() +
      store_->table_bytes(survivor_key(shard, {}), survivor_key(next, {})) +
      store_->table_bytes(result_survivors_from(shard, {}), result_survivors_from(next, {})) +
      store_->table_bytes(entity_key(shard, {}), entity_key(next, {}));
  for (const StretchRecord& stretch : log.stretches().all()) bytes += stretch.bytes;
  return bytes;
}

Result<LogStore*> ShardLogs::open_shard(ShardId shard) {
  if (LogStore* known = stored(shard); known != nullptr) {
    if (known == active_) return known;
    return Status(ErrorCode::kConflict, "the center names shard " + std::to_string(shard.value()) +
                                            ", which this store keeps as sealed");
  }
  // Save the identity first, so that a crash cannot leave an unlisted log behind.
  Identity identity = data_dir_->identity();
  for (Identity::Shard& known : identity.shards) known.sealed = true;
  identity.shards.push_back({shard, false});
  BATON_RETURN_IF_ERROR(data_dir_->save(identity));
  BATON_RETURN_IF_ERROR(open_log(shard, false, false));
  if (active_ != nullptr) role(active_->shard()).replaced();
  active_ = stored(shard);
  writer_ = nullptr;
  watch(*active_);
  return static_cast<LogStore*>(active_);
}

// ---- copies ----

Status ShardLogs::note_copies() {
  if (env_.FileExists(data_dir_->path() + kCopiesNote)) return {};
  return write_note(kCopiesNote, "Shards in this directory have copies at other managers.");
}

Status ShardLogs::make_copy(ShardId shard, const std::string& address, bool doubtful) {
  BATON_RETURN_IF_ERROR(note_copies());
  KvBatch changes;
  BATON_RETURN_IF_ERROR(stored(shard)->become_copy(changes));
  role(shard).grown();
  put_hard_state(shard.value(), {.doubtful = doubtful}, changes);
  GroupBase base;
  base.configuration.members = {
      {kFounder, identity().name, address, identity().store, /*voter=*/true}};
  put_group_base(shard.value(), base, changes);
  return store_->write(changes);
}

Status ShardLogs::add_copy(ShardId shard, MemberId id) {
  BATON_RETURN_IF_ERROR(note_copies());
  KvBatch changes;
  put_hard_state(shard.value(), {.self = id, .doubtful = true}, changes);
  put_group_base(shard.value(), {}, changes);
  BATON_RETURN_IF_ERROR(store_->write(changes));
  return open_log(shard, false, /*copy=*/true);
}

Status ShardLogs::found_copy(ShardId shard, MemberId id, const std::string& address) {
  BATON_RETURN_IF_ERROR(note_copies());
  const Configuration alone{
      .members = {{id, identity().name, address, identity().store, /*voter=*/true}}};
  BATON_RETURN_IF_ERROR(become_member(*store_, shard.value(), id, alone));
  return open_log(shard, false, /*copy=*/true);
}

// After a crash the copy is still there, perhaps with fewer records, and is erased again.
Status ShardLogs::erase(ShardId shard) {
  BATON_CHECK(!log_options_.is_held());
  Identity identity = data_dir_->identity();
  if (std::erase_if(identity.shards,
                    [shard](const Identity::Shard& own) { return own.id == shard; }) > 0)
    BATON_RETURN_IF_ERROR(data_dir_->save(identity));
  roles_.erase(shard);
  erasing_.insert(logs_.extract(shard));
  const auto remove = [this, shard] {
    erasing_.at(shard).reset();
    const auto outcome = std::make_shared<Status>();
    context_.worker.run(gate_.job([this, shard, outcome] {
      KvBatch changes;
      remove_group_records(shard.value(), changes);
      *outcome = erase_shard(*store_, shard, changes);
    }),
                        gate_.on_loop([this, shard, outcome] {
                          if (outcome->ok()) return reclaim(erasing_.extract(shard).key());
                          context_.logger.error("copy not deleted",
                                                {kv("shard", shard), kv("status", *outcome),
                                                 kv("hint", "check this manager's disk")});
                        }));
  };
  context_.worker.run([] {}, gate_.on_loop(remove));  // behind its reads
  return {};
}

void ShardLogs::reclaim(ShardId erased) {
  if (context_.background == nullptr) return;
  if (!reclaimer_ || !room_)
    reclaimer_.emplace(context_.loop, *context_.background,
                       std::bind_front(&KvStore::compact, store_.get()),
                       std::bind_front(&CompactionRoom::fits, &room_.emplace(*store_)));
  const ShardId next(erased.value() + 1);
  for (const auto& [from, to] :
       {std::pair(entity_key(erased, {}), entity_key(next, {})),
        std::pair(survivor_key(erased, {}), survivor_key(next, {})),
        std::pair(result_survivors_from(erased, {}), result_survivors_from(next, {})),
        std::pair(stretch_key(erased, {}), stretch_key(next, {})),
        std::pair(dedup_key(erased, {}), dedup_key(next, {}))}) {
    room_->note_kept(from, to, 0);
    reclaimer_->add(from, to, store_->table_bytes(from, to));
  }
}

void ShardLogs::scrub() {
  auto next = logs_.upper_bound(scrubbed_last_);
  for (std::size_t asked = 0; asked < logs_.size(); ++asked, ++next) {
    if (next == logs_.end()) next = logs_.begin();
    scrubbed_last_ = next->first;
    if (next->second->is_copy() && next->second->verifier().scrub()) return;
  }
}

void ShardLogs::trim_caches() {
  store_->drop_cached_blocks();
  for (const auto& [shard, log] : logs_) {
    if (is_topic_shard(shard)) log->cache().clear_if_idle();
  }
}

LogWorkers ShardLogs::workers_of(ShardId shard) {
  LogWorkers workers = context_.log_workers;
  if (stored(shard) == active_) return workers;
  if (Worker* own = workers.copies[copies_opened_++ % workers.copies.size()]) workers.commits = own;
  return workers;
}

void ShardLogs::set_on_failed(std::function<void(const Status&)> on_failed) {
  on_failed_ = std::move(on_failed);
  for (auto& [shard, log] : logs_) watch(*log);
  // The listener may run on any thread, even after this object is destroyed, so it only posts to
  // the loop.
  store_->add_on_failed([&loop = context_.loop, tell = gate_.on_loop([this] {
    fail(store_->failure());
  })](const Status&) { loop.post(tell); });
}

void ShardLogs::set_disk_floor(std::uint64_t bytes) { store_->segments().set_floor(bytes); }

void ShardLogs::fail(const Status& status) {
  if (auto on_failed = std::exchange(on_failed_, nullptr)) on_failed(status);
}

Status ShardLogs::open_log(ShardId shard, bool sealed, bool copy) {
  PayloadLog::Options options = log_options_;
  options.shard = shard;
  options.sealed = sealed;
  options.copy = copy;
  if (is_topic_shard(shard)) options.cache_bytes = std::min(options.cache_bytes, kTopicCacheBytes);
  options.background = context_.background;
  options.workers = context_.log_workers;
  const auto open = [&] {
    return PayloadLog::open(context_.loop, context_.worker, *store_, random_, options);
  };
  const TailOwner owner{shard, sealed, copy, identity().level};
  // The tail of a copy is not read here, but later by its group.
  if (copy) BATON_RETURN_IF_ERROR(close_damaged_tail(*store_, owner, context_.logger).status());
  Result<std::unique_ptr<PayloadLog>> log = open();
  if (!copy && log.status().code() == ErrorCode::kDataLoss) {
    BATON_ASSIGN_OR_RETURN(const bool closed, close_damaged_tail(*store_, owner, context_.logger));
    if (closed) log = open();
  }
  BATON_RETURN_IF_ERROR(log.status());
  logs_[shard] = std::move(log).value();
  const auto alone = sealed ? ShardRole::State::kSealed : ShardRole::State::kSole;
  roles_.try_emplace(shard, shard, copy ? ShardRole::State::kFollower : alone);
  return {};
}

void ShardLogs::watch(LogStore& log) {
  log.set_on_failed([this](const Status& status) { fail(status); });
}

}  // namespace baton::manager

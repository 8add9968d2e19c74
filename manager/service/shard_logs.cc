#include "manager/service/shard_logs.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "common/base/bytes.h"
#include "common/storage/files/small_record.h"
#include "common/storage/log/batch_log_meta.h"
#include "common/storage/segments/log_segments.h"

namespace baton::manager {
namespace {

// A small record (small_record.h) of addresses, each sized.
constexpr std::string_view kCentersKey = "acenters";
constexpr std::uint8_t kCentersVersion = 1;

}  // namespace

Result<std::unique_ptr<ShardLogs>> ShardLogs::open(NodeContext context, const std::string& path,
                                                   Random& random,
                                                   PayloadLog::Options log_options) {
  std::unique_ptr<ShardLogs> logs(new ShardLogs(context, random, log_options));
  BATON_ASSIGN_OR_RETURN(logs->data_dir_,
                         DataDir::open(logs->env_, path, StoreKind::kManager, random));
  BATON_ASSIGN_OR_RETURN(logs->store_, logs->data_dir_->open_store());
  logs->store_->dropped().warn(context.logger);
  BATON_RETURN_IF_ERROR(logs->check_all_listed());
  BATON_RETURN_IF_ERROR(logs->read_centers());
  for (const Identity::Shard& shard : logs->identity().shards) {
    BATON_ASSIGN_OR_RETURN(logs->logs_[shard.id], logs->open_log(shard.id, shard.sealed));
    if (!shard.sealed) logs->active_ = logs->logs_[shard.id].get();
  }
  return logs;
}

// A shard is listed in the identity before any of its records are written. An unlisted shard
// therefore means that the identity file is older than the store, and ignoring it would lose its
// tasks.
Status ShardLogs::check_all_listed() const {
  Status outcome;
  const Status read = for_each_log(*store_, [&](std::uint32_t log) {
    const auto& shards = identity().shards;
    const bool listed =
        std::any_of(shards.begin(), shards.end(),
                    [&](const Identity::Shard& shard) { return shard.id.value() == log; });
    if (listed || !outcome.ok()) return;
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
  const auto found = logs_.find(shard);
  return found == logs_.end() ? nullptr : found->second.get();
}

Result<LogStore*> ShardLogs::open_shard(ShardId shard) {
  if (LogStore* known = find(shard); known != nullptr) {
    if (known == active_) return known;
    return Status(ErrorCode::kConflict, "the center names shard " + std::to_string(shard.value()) +
                                            ", which this store keeps as sealed");
  }
  // Save the identity first, so that a crash cannot leave an unlisted log behind.
  Identity identity = data_dir_->identity();
  for (Identity::Shard& known : identity.shards) known.sealed = true;
  identity.shards.push_back({shard, false});
  BATON_RETURN_IF_ERROR(data_dir_->save(identity));
  BATON_ASSIGN_OR_RETURN(std::unique_ptr<LogStore> log, open_log(shard, false));
  watch(*log);
  active_ = log.get();
  logs_[shard] = std::move(log);
  return active_;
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

Result<std::unique_ptr<LogStore>> ShardLogs::open_log(ShardId shard, bool sealed) {
  PayloadLog::Options options = log_options_;
  options.shard = shard;
  options.sealed = sealed;
  options.background = context_.background;
  options.workers = context_.log_workers;
  BATON_ASSIGN_OR_RETURN(
      std::unique_ptr<PayloadLog> log,
      PayloadLog::open(context_.loop, context_.worker, *store_, random_, options));
  return std::unique_ptr<LogStore>(std::move(log));
}

void ShardLogs::watch(LogStore& log) {
  log.set_on_failed([this](const Status& status) { fail(status); });
}

}  // namespace baton::manager

// ShardLogs: a manager's data directory and the payload logs in it.
//
// One log is active and accepts appends once its shard is registered. Logs of sealed shards are
// only read. The identity file lists the shards, the manager's name, and the last ledger position
// seen, which reveals a ledger that went back. A copy of another manager's shard is not listed there:
// the records of its group make it known.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/base/job_gate.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/net/node_context.h"
#include "common/raft/configuration.h"
#include "common/storage/data_dir.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/identity.h"
#include "common/storage/segments/store.h"
#include "manager/core/shard_role.h"
#include "manager/storage/log_store.h"
#include "manager/storage/payload_log.h"

namespace baton::manager {

// Returns true if the log is a copy, and not its group's only voter as of its last closed stretch.
bool has_other_voters(const KvStore& store, std::uint32_t log);
// Makes such a copy doubtful.
Status put_doubt(const KvStore& store, std::uint32_t log, KvBatch& changes);

class ShardLogs {
 public:
  // Opens the directory and the log of every shard in it. The shard fields of `log_options` are
  // ignored. `random` and the objects in `context` must outlive the result. Returns data_loss if,
  // among other damage, the store contains a shard that the identity does not list.
  static Result<std::unique_ptr<ShardLogs>> open(NodeContext context, const std::string& path,
                                                 Random& random, PayloadLog::Options log_options);

  [[nodiscard]] const Identity& identity() const { return data_dir_->identity(); }
  Status set_name(const std::string& name);
  Status set_cluster(ClusterId cluster);
  // Saves the ledger position durably, unless the saved one is newer.
  Status note_ledger(Generation generation, Lsn index);
  // The same without blocking the loop. Posts `done` once the position is durable.
  void note_ledger(Generation generation, Lsn index, std::function<void(const Status&)> done);
  // The addresses of the centers, if there are several. keep_centers() saves them in the background.
  [[nodiscard]] const std::vector<std::string>& centers() const { return centers_; }
  void keep_centers(const std::vector<std::string>& addresses);
  // Keeps the manager from starting again, because its history differs from that of other copies.
  Status condemn(const std::string& why);
  // See DataDir::raise_level.
  Status raise_level(FeatureLevel level) { return data_dir_->raise_level(*store_, level); }

  // Returns null before the first enrollment.
  [[nodiscard]] PayloadLog* active() { return active_; }
  // Returns where appends to the active shard go. REQUIRES: its role allows them.
  [[nodiscard]] LogWriter& writer() { return writer_ != nullptr ? *writer_ : *active_; }
  // Has them go to a Raft group instead of the log, or not any more.
  void set_writer(LogWriter* writer) { writer_ = writer; }
  // REQUIRES: the shard is stored here.
  [[nodiscard]] ShardRole& role(ShardId shard) { return roles_.at(shard); }
  // Returns about how much of the disk it takes. REQUIRES: the shard is stored here.
  [[nodiscard]] std::uint64_t bytes_of(ShardId shard) const;
  // Returns null if the shard is not stored here.
  [[nodiscard]] PayloadLog* stored(ShardId shard);
  // Returns the log if tasks are read from it here. A follower has them only if it has led last.
  [[nodiscard]] LogStore* find(ShardId shard);
  void set_served(std::set<ShardId> shards) { served_ = std::move(shards); }
  [[nodiscard]] const std::map<ShardId, std::unique_ptr<PayloadLog>>& all() const { return logs_; }

  // Makes `shard` the active shard and seals the previous one. Blocks on disk I/O. Returns conflict
  // if `shard` is already sealed here.
  Result<LogStore*> open_shard(ShardId shard);

  // The next three block on disk I/O. This one makes a log the founder of a group of one.
  // REQUIRES: it may become a copy.
  Status make_copy(ShardId shard, const std::string& address, bool doubtful);
  // Adds an empty copy. It is doubtful, since an earlier one may have had its id.
  Status add_copy(ShardId shard, MemberId id);
  // Adds the first copy of a topic, as a group of one.
  Status found_copy(ShardId shard, MemberId id, const std::string& address);
  // Forgets a copy, and removes its data in the background. REQUIRES: its group is closed.
  Status erase(ShardId shard);
  [[nodiscard]] bool is_erasing(ShardId shard) const { return erasing_.contains(shard); }

  // Lets one copy verify a little of its log. The copies take turns, so the calls bound the rate.
  void scrub();
  // Empties LevelDB's cache, and those of the topics that were idle since the last call.
  void trim_caches();

  // For the groups of copies.
  [[nodiscard]] const NodeContext& context() const { return context_; }
  [[nodiscard]] Store& store() { return *store_; }
  [[nodiscard]] Random& random() { return random_; }
  [[nodiscard]] const PayloadLog::Options& log_options() const { return log_options_; }
  [[nodiscard]] LogWorkers workers_of(ShardId shard);

  // `on_failed` is posted once, with the first write or sync error of any log or of the store
  // itself, which can fail before a log exists.
  void set_on_failed(std::function<void(const Status&)> on_failed);
  [[nodiscard]] const Histogram& syncs() const { return store_->syncs(); }
  // Keeps spare and prepared log segments out of the last `bytes` of the disk.
  void set_disk_floor(std::uint64_t bytes);
  [[nodiscard]] Status check_present() const { return data_dir_->check_present(disk()); }
  void keep_ballast(const DiskFacts& disk) { data_dir_->keep_ballast(disk); }
  // The number of files in dropped/, or 0 if that cannot be read.
  [[nodiscard]] std::size_t dropped_writes() const {
    const auto files = store_->dropped().list();
    return files.ok() ? files.value().size() : 0;
  }
  [[nodiscard]] std::uint64_t ballast_bytes() const { return data_dir_->ballast_size(); }
  [[nodiscard]] DiskFacts disk() const { return store_->disk(); }
  [[nodiscard]] std::uint64_t stored_bytes(std::uint64_t enough) const {
    return store_->stored_bytes(enough);
  }

 private:
  void reclaim(ShardId erased);
  ShardLogs(NodeContext context, Random& random, PayloadLog::Options log_options)
      : context_(context),
        random_(random),
        log_options_(std::move(log_options)),
        env_(context.env) {}
  Status open_store();
  Status open_logs();
  Status check_all_listed(const std::set<ShardId>& copies) const;
  Status read_centers();
  Status open_log(ShardId shard, bool sealed, bool copy);
  Status write_note(const char* name, const std::string& text);
  Status note_copies();
  void watch(LogStore& log);
  void fail(const Status& status);

  NodeContext context_;
  Random& random_;
  const PayloadLog::Options log_options_;
  DurableEnv env_;
  std::unique_ptr<DataDir> data_dir_;
  std::unique_ptr<Store> store_;
  std::map<ShardId, std::unique_ptr<PayloadLog>> logs_;
  std::map<ShardId, std::unique_ptr<PayloadLog>> erasing_;  // null once its reads have ended
  std::map<ShardId, ShardRole> roles_;                      // one for each of logs_
  std::set<ShardId> served_;
  PayloadLog* active_ = nullptr;
  LogWriter* writer_ = nullptr;
  ShardId scrubbed_last_;
  std::size_t copies_opened_ = 0;
  std::vector<std::string> centers_;
  std::function<void(const Status&)> on_failed_;
  std::optional<CompactionRoom> room_;  // for reclaimer_
  std::optional<Reclaimer> reclaimer_;  // of erased copies
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::manager

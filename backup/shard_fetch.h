// ShardFetch: brings one shard into the backup, up to a committed end that its leader has told.
//
// Each copy collects for itself, so the list of stretches must be that of one copy. If that copy fails,
// the next one is listed from the start, and the Writer reuses the files that both have.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "backup/download.h"
#include "backup/holds.h"

namespace baton::backup {

// Returns `why`, with a message that names the shard.
Status unreadable(const v1::BackupShard& shard, const Status& why);

class ShardFetch {
 public:
  // Fills in the files and the manager of `shard`. `done` is called once and later, and may destroy this
  // object. The referenced objects must outlive it. REQUIRES: the shard has a batch.
  ShardFetch(const Download::Shared& shared, Holds& holds, v1::BackupShard& shard,
             std::function<void(const Status&)> done);

 private:
  void try_next_copy();
  void list_from(std::uint64_t first);
  void download();
  void on_error(const Status& error);
  [[nodiscard]] Duration patience() const;
  void finish(const Status& status);

  const Download::Shared& shared_;
  Holds& holds_;
  v1::BackupShard& shard_;
  std::function<void(const Status&)> done_;
  std::deque<std::string> others_;  // the copies that are not being read
  std::set<std::string> with_losses_;
  std::optional<MonoTime> failing_since_;
  std::unique_ptr<Download> download_;
  JobGate gate_;
};

}  // namespace baton::backup

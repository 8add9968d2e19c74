// Examines a stopped daemon's store without writing to disk. It checks each LevelDB file and then
// opens the store as the daemon would, and checks the log segments that it names.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include <leveldb/env.h>

#include "common/base/status.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/files/overlay_env.h"
#include "common/storage/fsck/examine_finding.h"
#include "common/storage/leveldb/wal_check.h"
#include "common/storage/log/batch_reader.h"
#include "common/storage/segments/store.h"

namespace baton {

class ExaminedStore {
 public:
  // Reads every table and log in `directory`, block by block, and reports problems to `tell`. `env`
  // is only read and must outlive this object.
  ExaminedStore(DurableEnv& env, std::string directory, const OnFinding& tell,
                const OnProgress& progress);
  ~ExaminedStore();
  ExaminedStore(const ExaminedStore&) = delete;
  ExaminedStore& operator=(const ExaminedStore&) = delete;

  // Returns null if LevelDB cannot open the store. The findings explain why.
  [[nodiscard]] const Store* store() const { return store_.get(); }
  // Returns each log's newest intact batch in LevelDB's files and, if the store cannot be
  // opened, in the log segments. It is a lower bound on the acknowledged data.
  [[nodiscard]] const std::map<std::uint32_t, StoredBatch>& newest() const { return newest_; }

 private:
  void examine_and_open(const OnFinding& tell, const OnProgress& progress);
  void examine_remains(const OnFinding& tell);
  void examine_log(const std::string& path, const OnProgress& progress);
  void examine_table(const WalCheck::Table& table, const OnFinding& tell,
                     const OnProgress& progress);
  void note(std::string_view key, std::string_view value);
  Status open();

  DurableEnv& env_;
  const std::string directory_;
  const std::string segments_directory_;
  std::map<std::uint32_t, StoredBatch> newest_;
  OverlayEnv overlay_;
  DurableEnv durable_;
  std::unique_ptr<Store> store_;
};

// Returns the advice for an operator whose store cannot be opened.
std::string advice_for_refused();

}  // namespace baton

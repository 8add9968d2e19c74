// PlantedEnv: an Env with a deliberate bug, used to prove that the sweeps detect it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <leveldb/env.h>

#include "common/storage/files/durable_env.h"
#include "tests/support/sim_env.h"

namespace baton::recovery {

enum class Plant : std::uint8_t {
  kNone,
  kNoSync,           // a sync reports success but does nothing
  kLateSync,         // a sync reports success but is deferred until the file's next write
  kErrorsIgnored,    // a failed write or sync reports success
  kNoDirectorySync,  // names are never made durable
  kNoSegmentSync,    // like kNoSync, but only for files that are overwritten
};

class PlantedEnv final : public leveldb::EnvWrapper, public EnvExtras {
 public:
  // `disk` outlives this.
  PlantedEnv(sim::SimEnv& disk, Plant plant) : EnvWrapper(&disk), disk_(disk), plant_(plant) {}

  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** result) override;
  leveldb::Status NewAppendableFile(const std::string& name,
                                    leveldb::WritableFile** result) override;
  Result<BlockFilePtr> open_block_file(const std::string& name, BlockMode mode) override;
  leveldb::Status sync_directory(const std::string& directory) override;
  std::uint64_t free_bytes(const std::string& directory) override {
    return disk_.free_bytes(directory);
  }

 private:
  class File;
  class Blocks;
  leveldb::Status wrap(const leveldb::Status& opened, leveldb::WritableFile** result) const;

  sim::SimEnv& disk_;
  const Plant plant_;
};

}  // namespace baton::recovery

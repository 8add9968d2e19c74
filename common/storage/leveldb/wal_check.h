// check_wal verifies LevelDB's log files before LevelDB opens them. It modifies nothing.
//
// LevelDB opens without an error even if a flipped bit hides synced records or a whole log file is
// missing (see docs/internals/storage-format.md). This check requires that the MANIFEST and all
// live logs are intact except for a torn last write, damaged survivors and correctable bits, that
// sequence numbers have no gaps, and that every file named in the MANIFEST exists.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "common/base/status.h"
#include "common/storage/leveldb/wal_reader.h"

namespace baton {

struct WalCheck {
  bool exists = false;  // the directory contains a store
  // Files whose last write, from `keep` on, looks torn by a crash.
  struct TornTail {
    std::string file;  // full path
    std::uint64_t keep = 0;
  };
  std::vector<TornTail> torn;
  // Files that have damaged survivors or correctable bits, by full path. LevelDB would drop whole records.
  std::map<std::string, WalReader::Repairs> damaged;
  // The files that make up the store, according to the MANIFEST.
  struct Table {
    std::string file;  // full path
    std::uint64_t bytes = 0;
  };
  std::vector<Table> tables;
  std::vector<std::string> logs;  // full paths, the oldest first
};

// Returns data_loss, with file and position, if synced data is damaged or missing. Returns
// unavailable if a file cannot be read.
Result<WalCheck> check_wal(leveldb::Env& env, const std::string& directory);

// Reads a whole file into memory. Intended for files of a few MiB.
Result<std::string> read_file(leveldb::Env& env, const std::string& name);

}  // namespace baton

// A snapshot as a file: pages, each with its length and CRC32C, between a header and a footer.
//
//   header  "BtSn" | version u8 | 0 x3 | index u64 | term u64
//   page    length u32 | CRC32C u32 | bytes            (any number of them)
//   footer  0xffffffff u32 | pages u64 | CRC32C u32 of the page CRCs in order
// All numbers are little-endian. A file without a valid footer is incomplete, and the store never
// points to such a file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <leveldb/env.h>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/storage/files/durable_env.h"

namespace baton {

// Writes one snapshot. All methods block, and none is thread-safe. Discard it after an error.
class SnapshotFileWriter {
 public:
  static Result<std::unique_ptr<SnapshotFileWriter>> create(DurableEnv& env,
                                                            const std::string& path, Lsn index,
                                                            Term term);
  // Writes and syncs the pages. Many small syncs delay the log's syncs less than one large one.
  Status write_pages(const std::vector<std::string>& pages);
  // Writes the footer. On success the whole file is durable.
  Status finish();

 private:
  explicit SnapshotFileWriter(std::unique_ptr<leveldb::WritableFile> file)
      : file_(std::move(file)) {}
  Status append_and_sync(std::string_view bytes);

  std::unique_ptr<leveldb::WritableFile> file_;
  std::uint64_t pages_ = 0;
  std::uint32_t crc_ = 0;  // of the page CRCs
};

// Reads and verifies all pages. A data_loss error names the file and the defect.
Result<std::vector<std::string>> read_snapshot_file(leveldb::Env& env, const std::string& path,
                                                    Lsn index);

}  // namespace baton

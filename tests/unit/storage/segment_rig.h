// SegmentRig: a LogRig with small segments, and the means to look at their files and damage them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/storage/leveldb/wal_check.h"
#include "common/storage/segments/log_segments.h"
#include "tests/unit/storage/log_rig.h"

namespace baton::testing {

class SegmentRig : public LogRig {
 public:
  static constexpr std::size_t kSegmentBytes = 8000;

  explicit SegmentRig(sim::SimEnv::Options disk = {}) : LogRig(true, disk) {
    options.checkpoint_bytes = kSegmentBytes;
    options.cache_bytes = 0;
  }

  LogSegments& files() { return store().segments(); }
  LogSegments::Location locate(Lsn lsn) { return files().locate(0, lsn).value(); }

  // Appends until so many more segments are closed.
  void fill(int count) {
    for (int i = 0; i < count; ++i) {
      const Lsn before = log->checkpoint_lsn();
      while (log->checkpoint_lsn() == before) {
        REQUIRE(log->failure().to_string() == "ok");
        add_batches({std::string(options.checkpoint_bytes / 8, 'f')});
      }
    }
  }
  void free_closed() {
    KvBatch changes;
    REQUIRE(remove_batches(store(), 0, Lsn(1), log->checkpoint_lsn(), changes).ok());
  }
  // Leaves the next batch at the start of a file that is full of old ones.
  void reach_recycled_file() {
    fill(4);
    free_closed();
    fill(3);
  }
  void pass_seconds(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      loop.advance(std::chrono::seconds(1));
      settle();
    }
  }

  std::string bytes_of(const std::string& file) { return read_file(env(), file).value(); }
  void overwrite(const std::string& name, std::uint64_t position, std::string_view bytes) {
    const BlockFilePtr file = env().open_block_file(name, BlockMode::kWrite).value();
    REQUIRE(file->write_at(position, {&bytes, 1}).ok());
    REQUIRE(file->sync().ok());
  }
  void flip(const std::string& file, std::uint64_t position) {
    overwrite(file, position, std::string(1, static_cast<char>(bytes_of(file).at(position) ^ 4)));
  }
  std::uint64_t disk_bytes() {
    std::uint64_t bytes = 0;
    for (const std::string& path : env().paths_ending("")) {
      if (path.starts_with("/segments/")) bytes += bytes_of(path).size();
    }
    return bytes;
  }
};

}  // namespace baton::testing

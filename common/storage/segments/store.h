// Store: all that a daemon's logs are kept in: a KvStore, and the log segments that its records
// describe. What needs only keys takes the KvStore.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <string>

#include "common/base/containers/histogram.h"
#include "common/base/status.h"
#include "common/storage/files/dropped_writes.h"
#include "common/storage/leveldb/kv_store.h"
#include "common/storage/segments/log_segments.h"

namespace baton {

class Store final : public KvStore {
 public:
  struct Options {
    KvStore::Options keys{};
    bool segments = false;                  // see use_segments()
    std::function<Status()> before_drop{};  // runs before a torn tail is cut
    LogSegments::HasOthers has_others{};
  };

  // Opens the store after checking LevelDB's logs (see wal_check.h) and the open segments. A torn
  // tail is kept in dropped(), and then truncated. Damage to synced data returns data_loss with the
  // file and position. Data that an earlier process may have left only in the page cache is
  // rewritten and synced. `env` must outlive the store.
  static Result<std::unique_ptr<Store>> open(DurableEnv& env, const std::string& directory,
                                             const Options& options);
  static Result<std::unique_ptr<Store>> open(DurableEnv& env, const std::string& directory) {
    return open(env, directory, Options{});
  }

  // Makes every log go on in segments, from its open or its next commit, for good. An older Baton
  // would see a shortened log, so the directory's identity must refuse it first. Call both only on
  // the loop.
  void use_segments() { uses_segments_ = true; }
  [[nodiscard]] bool uses_segments() const { return uses_segments_; }
  [[nodiscard]] LogSegments& segments() { return segments_; }
  [[nodiscard]] const LogSegments& segments() const { return segments_; }
  [[nodiscard]] const DroppedWrites& dropped() const { return dropped_; }
  [[nodiscard]] DroppedWrites& dropped() { return dropped_; }

  // Returns the total size of LevelDB's files and the log segments. Stops counting once it reaches
  // `enough`.
  [[nodiscard]] std::uint64_t stored_bytes(
      std::uint64_t enough = std::numeric_limits<std::uint64_t>::max()) const;

  // Record and return the durations of group commits. Call both only on the loop.
  void count_sync(Duration took) { syncs_.add(took); }
  [[nodiscard]] const Histogram& syncs() const { return syncs_; }

 private:
  Store(DurableEnv& env, const std::string& directory)
      : KvStore(env, directory),
        dropped_(env, directory.substr(0, directory.rfind('/'))),
        segments_(env, *this, directory) {}

  DroppedWrites dropped_;
  LogSegments segments_;
  bool uses_segments_ = false;
  Histogram syncs_;
};

}  // namespace baton

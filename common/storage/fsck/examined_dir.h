// ExaminedDir gives `baton fsck` read-only access to a stopped daemon's data directory. It takes
// the directory's lock if the lock file exists.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "common/base/status.h"
#include "common/storage/fsck/examine_finding.h"
#include "common/storage/fsck/examine_store.h"
#include "common/storage/identity.h"

namespace baton {

class ExaminedDir {
 public:
  // Opens the directory and reads its identity. A damaged or missing identity is reported to `tell`
  // and inferred from the contents. `env` must outlive the result. Errors:
  // - not_found: the path does not exist
  // - invalid_argument: it is not a Baton data directory
  // - unavailable: a daemon is using it
  // - unsupported_version: a newer Baton wrote it
  static Result<std::unique_ptr<ExaminedDir>> open(DurableEnv& env, std::string path,
                                                   const OnFinding& tell);
  ~ExaminedDir();
  ExaminedDir(const ExaminedDir&) = delete;
  ExaminedDir& operator=(const ExaminedDir&) = delete;

  [[nodiscard]] DurableEnv& env() const { return env_; }
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] const Identity& identity() const { return identity_; }
  // Returns false if the identity was unreadable and only its kind was inferred.
  [[nodiscard]] bool has_identity() const { return has_identity_; }
  [[nodiscard]] std::uint64_t bytes() const;

  // Checks the store's files and its owner, and tells of the writes that starts have dropped. Call
  // it once, before store() and newest().
  void examine_store(const OnFinding& tell, const OnProgress& progress);
  // Returns null if the store was never created or cannot be opened. The latter yields a finding.
  [[nodiscard]] const Store* store() const { return store_ ? store_->store() : nullptr; }
  [[nodiscard]] const std::map<std::uint32_t, StoredBatch>& newest() const {
    return store_ ? store_->newest() : nothing_;
  }

 private:
  ExaminedDir(DurableEnv& env, std::string path) : env_(env), path_(std::move(path)) {}
  Status lock(const std::vector<std::string>& names);
  Status read_identity(const std::vector<std::string>& names, const OnFinding& tell);
  void tell_of_dropped(const OnFinding& tell) const;
  void check_owner(const OnFinding& tell) const;

  DurableEnv& env_;
  const std::string path_;
  leveldb::FileLock* lock_ = nullptr;
  Identity identity_;
  bool has_identity_ = false;
  std::unique_ptr<ExaminedStore> store_;
  const std::map<std::uint32_t, StoredBatch> nothing_;
};

// Returns `tell`, except that findings after a failed read of `env` first advise a second look.
OnFinding minding_failed_reads(const DurableEnv& env, OnFinding tell);

}  // namespace baton

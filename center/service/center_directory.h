// CenterDirectory: a center's data directory and its store, with what they say about its place in the
// cluster. Beside the files of DataDir it may have:
//
//   doubtful          a start has dropped a write, and the log has not recorded that yet
//   history-differs   why this center must not run again
//
// All methods block, and their errors are worded for the operator.
#pragma once

#include <memory>
#include <string>

#include "common/compat/feature_level.h"
#include "common/raft/configuration.h"
#include "common/storage/data_dir.h"

namespace baton::center {

class CenterDirectory {
 public:
  // `env` must outlive the result.
  static Result<std::unique_ptr<CenterDirectory>> open(DurableEnv& env, const std::string& path,
                                                       Random& random);
  ~CenterDirectory();

  [[nodiscard]] const std::string& path() const { return directory_->path(); }
  [[nodiscard]] const Identity& identity() const { return directory_->identity(); }
  // Creates the store, if this is the first call for a new directory.
  Status open_store();
  [[nodiscard]] Store& store() { return *store_; }
  [[nodiscard]] Status check_present(const DiskFacts& disk) const {
    return directory_->check_present(disk);
  }
  void keep_ballast(const DiskFacts& disk) { directory_->keep_ballast(disk); }

  // Begins a cluster that has no other centers. Call it before open_store().
  Status found_alone(ClusterId cluster, FeatureLevel level);
  // Makes the empty directory that of a member. A founder gives the first configuration.
  Status become_member(ClusterId cluster, const std::string& name, MemberId id,
                       const Configuration& first);
  // Call it before other centers may count on this one's log. Raises the level to the newest.
  Status become_known(const std::string& name);
  Status raise_level(FeatureLevel level) { return directory_->raise_level(*store_, level); }
  // A center must know of its restore before it has applied its log, to tell whom that has left out.
  Status raise_generation(Generation generation);

  [[nodiscard]] bool has_dropped_a_write() const { return env_.FileExists(doubtful_file()); }
  Status forget_dropped_write();
  // Makes every later open fail with this message.
  Status condemn(const std::string& why);

 private:
  CenterDirectory(DurableEnv& env, std::unique_ptr<DataDir> directory)
      : env_(env), directory_(std::move(directory)) {}
  [[nodiscard]] std::string doubtful_file() const { return path() + "/doubtful"; }
  [[nodiscard]] std::string differs_file() const { return path() + "/history-differs"; }
  Status write_note(const std::string& file, const std::string& text);
  Status save_as_member(Identity identity, const std::string& name);

  DurableEnv& env_;
  const std::unique_ptr<DataDir> directory_;
  std::unique_ptr<Store> store_;
};

}  // namespace baton::center

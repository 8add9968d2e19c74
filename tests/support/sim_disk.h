// SimDisk: the files of one simulated machine, and the effect of a power cut on them.
//
// Names are tracked apart from the bytes (sim_file.h): a create, rename or remove is durable only
// after its directory is synced. A rename happens whole or not at all.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "tests/support/sim_file.h"

namespace baton::sim {

class SimDisk {
 public:
  // strict: only sync_directory makes names durable (POSIX). Otherwise syncing a file makes its
  // name durable too (ext4).
  explicit SimDisk(bool strict) : strict_(strict) {}

  [[nodiscard]] SimFilePtr find(const std::string& path) const;
  [[nodiscard]] bool is_directory(const std::string& path) const;
  [[nodiscard]] std::vector<std::string> children(const std::string& directory) const;
  [[nodiscard]] const std::map<std::string, SimFilePtr>& files() const { return names_; }
  [[nodiscard]] std::uint64_t used_bytes() const;

  SimFilePtr create(const std::string& path);  // replaces what was there
  void make_directory(const std::string& path);
  void remove(const std::string& path);
  void remove_directory(const std::string& path);
  void rename(const std::string& from, const std::string& to);
  void sync_file(const std::string& path, SimFile& file);
  void sync_directory(const std::string& directory);

  // Keeps some sectors of the unsynced data and a prefix of the unsynced name changes.
  void cut_power(Random& random);

  // Returns a fully durable deep copy, for restoring an older state.
  [[nodiscard]] SimDisk copy() const;
  // Returns a deep copy in which unsynced data stays unsynced.
  [[nodiscard]] SimDisk twin() const;

 private:
  struct NameChange {
    enum class Kind : std::uint8_t { kSet, kRemove, kMakeDirectory, kRemoveDirectory };
    Kind kind;
    std::string path;
    SimFilePtr file;
    bool ends_rename = false;
  };

  void change(NameChange change);
  static void apply(const NameChange& change, std::map<std::string, SimFilePtr>& names,
                    std::set<std::string>& directories);

  bool strict_;
  std::map<std::string, SimFilePtr> names_;
  std::set<std::string> directories_;
  std::map<std::string, SimFilePtr> durable_names_;
  std::set<std::string> durable_directories_;
  std::vector<NameChange> unsynced_;  // in order
};

std::string parent_directory(const std::string& path);

}  // namespace baton::sim

// TemporaryFolder: a folder that the destructor removes with its contents. Until then it is
// protected from systemd-tmpfiles, which deletes files that have been unused for days.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "common/base/status.h"

namespace baton::exec {

class TemporaryFolder {
 public:
  // Creates it in `parent`, or else in the system's temporary folder. Returns unavailable if that fails.
  static Result<std::unique_ptr<TemporaryFolder>> make(const std::string& prefix,
                                                       const std::string& parent = "");
  ~TemporaryFolder();
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;
  [[nodiscard]] const std::string& path() const { return path_; }
  // Recreates the folder if it was removed, and returns true in that case.
  bool restore();

 private:
  explicit TemporaryFolder(std::string path) : path_(std::move(path)) { lock(); }
  void lock();
  void unlock();

  std::string path_;
  int lock_ = -1;
};

}  // namespace baton::exec

#include "agent/exec/temporary_folder.h"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace baton::exec {

Result<std::unique_ptr<TemporaryFolder>> TemporaryFolder::make(const std::string& prefix,
                                                               const std::string& parent) {
  std::error_code error;
  const auto place =
      parent.empty() ? std::filesystem::temp_directory_path(error) : std::filesystem::path(parent);
  std::string path = (place / (prefix + "XXXXXX")).string();
  if (error || ::mkdtemp(path.data()) == nullptr) {
    return Status(ErrorCode::kUnavailable, "cannot create a temporary folder: " +
                                               (error ? error.message() : std::strerror(errno)));
  }
  return std::unique_ptr<TemporaryFolder>(new TemporaryFolder(std::move(path)));
}

TemporaryFolder::~TemporaryFolder() {
  // Once the folder was removed, another user may have taken its name.
  std::error_code ignored;
  struct stat found{};
  struct stat held{};
  const bool same = ::lstat(path_.c_str(), &found) == 0 && ::fstat(lock_, &held) == 0 &&
                    found.st_dev == held.st_dev && found.st_ino == held.st_ino;
  if (same || found.st_uid == ::geteuid()) std::filesystem::remove_all(path_, ignored);
  unlock();
}

// mkdir fails if the name exists, so this never takes over somebody else's folder.
bool TemporaryFolder::restore() {
  if (::mkdir(path_.c_str(), S_IRWXU) != 0) return false;
  unlock();
  lock();
  return true;
}

// systemd-tmpfiles skips locked folders; see tmpfiles.d(5). The folder is usable without the lock.
void TemporaryFolder::lock() {
  lock_ = ::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (lock_ >= 0) ::flock(lock_, LOCK_SH | LOCK_NB);
}

void TemporaryFolder::unlock() {
  if (lock_ >= 0) ::close(lock_);
}

}  // namespace baton::exec

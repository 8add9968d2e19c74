#include "agent/host/short_path.h"

#include <cerrno>
#include <utility>

#include <sys/stat.h>
#include <unistd.h>

namespace baton::agent {
namespace {

// A task's directory is 23 bytes longer, which leaves 50 for a socket. Chromium needs 46.
constexpr std::size_t kShortBytesMax = 34;

}  // namespace

ShortPath::ShortPath(std::string directory) : directory_(std::move(directory)) {
  if (directory_.size() <= kShortBytesMax) return;
  for (const char* parent : {"/tmp", "/var/tmp", "/dev/shm"}) {
    auto made = exec::TemporaryFolder::make("baton-", parent);
    if (!made.ok()) continue;
    folder_ = std::move(made).value();
    return;
  }
}

std::string ShortPath::of(const std::string& path) {
  return restore() ? link() + path.substr(directory_.size()) : path;
}

bool ShortPath::restore() {
  if (!folder_) return false;
  folder_->restore();
  // Once the folder was removed, another user may have taken its name.
  struct stat found{};
  if (::lstat(folder_->path().c_str(), &found) != 0 || found.st_uid != ::geteuid()) return false;
  return ::symlink(directory_.c_str(), link().c_str()) == 0 || errno == EEXIST;
}

}  // namespace baton::agent

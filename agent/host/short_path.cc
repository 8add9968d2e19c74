#include "agent/host/short_path.h"

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include <sys/stat.h>
#include <unistd.h>

#include "agent/host/small_files.h"

namespace baton::agent {
namespace {

// A task's directory is 23 bytes longer, which leaves 50 for a socket. Chromium needs 46.
constexpr std::size_t kShortBytesMax = 34;
constexpr char kLinkFile[] = "/w";
constexpr char kNoteFile[] = "/baton-agent.short-path";  // Names the folder with the link.

}  // namespace

ShortPath::ShortPath(std::string directory) : directory_(std::move(directory)) {
  const std::string note = directory_ + kNoteFile;
  const std::string former = contents_of(note);
  std::error_code ignored;
  if (!former.empty() && std::filesystem::read_symlink(former + kLinkFile, ignored) == directory_) {
    ::unlink((former + kLinkFile).c_str());
    ::rmdir(former.c_str());
  }
  if (directory_.size() <= kShortBytesMax) return;
  for (const char* parent : {"/tmp", "/var/tmp", "/dev/shm"}) {
    auto made = exec::TemporaryFolder::make("baton-", parent);
    if (!made.ok()) continue;
    folder_ = std::move(made).value();
    (void)put_contents(note, folder_->path());
    restore();
    return;
  }
}

std::string ShortPath::link() const { return folder_->path() + kLinkFile; }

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

#include "programs/baton/fence/fence_holder.h"

#include <cerrno>
#include <cstdint>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace baton {
namespace {

constexpr int kLookEveryMs = 20;

int watch(pid_t pid) { return static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)); }

// Returns true if the process has exited. Its parent may not have reaped it yet.
bool has_ended(int descriptor, pid_t pid, int wait_ms) {
  if (descriptor < 0) {
    ::poll(nullptr, 0, wait_ms < 0 ? kLookEveryMs : wait_ms);
    return ::kill(pid, 0) != 0 && errno == ESRCH;
  }
  pollfd end{descriptor, POLLIN, 0};
  return ::poll(&end, 1, wait_ms) > 0;
}

// The bound on process ids (PID_MAX_LIMIT). Namespace ids take another 32 bits.
constexpr off_t kPids = off_t{1} << 22;

// Returns the id of this process's PID namespace, or 0 if unknown.
off_t pid_namespace() {
  struct stat info{};
  if (::stat("/proc/self/ns/pid", &info) != 0) return 0;
  return static_cast<off_t>(static_cast<std::uint32_t>(info.st_ino));
}

}  // namespace

ProcessWatch::ProcessWatch(pid_t pid) : descriptor_(watch(pid)), pid_(pid) {}

ProcessWatch::~ProcessWatch() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

void await_end(int descriptor, pid_t pid) {
  while (!has_ended(descriptor, pid, -1)) {
  }
}

// The mark is an fcntl lock, which does not interact with flock. Its file offset encodes the pid
// and the PID namespace, since containers that share the file number their processes separately.
void mark_fence_holder(int file, pid_t holder) {
  struct flock mark{};
  mark.l_type = F_RDLCK;
  mark.l_whence = SEEK_SET;
  mark.l_start = pid_namespace() * kPids + holder;
  mark.l_len = 1;
  ::fcntl(file, F_SETLK, &mark);
}

bool fence_holder_has_ended(int file) {
  struct flock mark{};
  mark.l_type = F_WRLCK;
  mark.l_whence = SEEK_SET;
  if (::fcntl(file, F_GETLK, &mark) != 0 || mark.l_type == F_UNLCK) return false;
  const off_t home = mark.l_start / kPids;
  if (home == 0 || home != pid_namespace()) return false;
  const ProcessWatch holder(static_cast<pid_t>(mark.l_start % kPids));
  if (holder.descriptor() < 0 && errno == ESRCH) return true;
  return has_ended(holder.descriptor(), holder.pid(), 0);
}

}  // namespace baton

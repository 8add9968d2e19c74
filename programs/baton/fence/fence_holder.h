// Tracks the command for which a fence is held.
//
// A command may close its inherited descriptors and so drop the lock. A keeper process therefore
// holds the lock too, and marks the file with the command's pid. The keeper releases the lock
// slightly after the command exits. The mark lets other processes distinguish that gap from a fence
// that is still in use.
#pragma once

#include <sys/types.h>

namespace baton {

// A pidfd, which lets any process wait for `pid` without being misled by pid reuse.
class ProcessWatch {
 public:
  // REQUIRES: `pid` is running, for example this process or one that waits for it.
  explicit ProcessWatch(pid_t pid);
  ~ProcessWatch();
  ProcessWatch(const ProcessWatch&) = delete;
  ProcessWatch& operator=(const ProcessWatch&) = delete;

  // Returns -1 if the kernel has no pidfd support. Waiting then polls pid().
  [[nodiscard]] int descriptor() const { return descriptor_; }
  [[nodiscard]] pid_t pid() const { return pid_; }

 private:
  int descriptor_;
  pid_t pid_;
};
// Blocks until `pid` exits. `descriptor` comes from a ProcessWatch, possibly an inherited one.
void await_end(int descriptor, pid_t pid);

// Records that this process holds the fence `file` until `holder` exits.
void mark_fence_holder(int file, pid_t holder);
// Returns true if the fence's marked holder has exited, so the keeper is about to release it.
// Returns false for a holder in another PID namespace, which cannot be inspected.
bool fence_holder_has_ended(int file);

}  // namespace baton

#include "programs/baton/fence/fence_keeper.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <string>
#include <vector>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/exec/step_aside.h"
#include "programs/baton/fence/fence_holder.h"

namespace baton::commands {
namespace {

Status failed(const std::string& what) {
  return {ErrorCode::kUnavailable, what + ": " + std::strerror(errno)};
}

[[noreturn]] void keep(const FenceFile& fence, const ProcessWatch& holder, int ready) {
  std::vector<int> files{fence.descriptor(), ready};
  if (holder.descriptor() >= 0) files.push_back(holder.descriptor());
  const std::string pid = std::to_string(holder.pid());
  exec::step_aside("fence-keeper", "fence-keeper: holds a file until process " + pid + " ends",
                   files);
  mark_fence_holder(files[0], holder.pid());
  const char yes = 1;
  if (::write(files[1], &yes, 1) != 1) ::_exit(1);
  ::close(files[1]);
  await_end(files.size() > 2 ? files[2] : -1, holder.pid());
  ::_exit(0);
}

}  // namespace

Status start_fence_keeper(const FenceFile& fence) {
  const ProcessWatch holder(::getpid());
  std::array<int, 2> ready{};
  if (::pipe2(ready.data(), O_CLOEXEC) != 0) return failed("cannot create a pipe");
  // Fork twice, so that the command does not inherit a child that it did not start.
  const pid_t parent = ::fork();
  if (parent == 0) {
    const pid_t keeper = ::fork();
    if (keeper == 0) keep(fence, holder, ready[1]);
    ::_exit(keeper > 0 ? 0 : 1);
  }
  const Status forked =
      parent > 0 ? Status() : failed("cannot start the process that holds the fence");
  ::close(ready[1]);
  char said = 0;
  const bool holds = forked.ok() && ::read(ready[0], &said, 1) == 1;
  ::close(ready[0]);
  if (parent > 0) ::waitpid(parent, nullptr, 0);
  if (!forked.ok() || holds) return forked;
  return {ErrorCode::kUnavailable, "the process that holds the fence did not start"};
}

}  // namespace baton::commands

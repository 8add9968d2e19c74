#include "agent/exec/step_aside.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <fstream>
#include <iterator>
#include <sstream>

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace baton::exec {
namespace {

// Indexes of arg_start and arg_end among the fields after the name in /proc/PID/stat.
constexpr std::size_t kWordsBegin = 45;
constexpr std::size_t kWordsEnd = 46;

void rename(const std::string& name, const std::string& title) {
  ::prctl(PR_SET_NAME, name.c_str());
  std::ifstream file("/proc/self/stat");
  std::string line;
  std::getline(file, line);
  std::istringstream behind(line.substr(std::min(line.rfind(')') + 1, line.size())));
  const std::vector<std::string> fields{std::istream_iterator<std::string>(behind), {}};
  if (fields.size() <= kWordsEnd) return;
  const auto begin = static_cast<std::uintptr_t>(std::stoull(fields[kWordsBegin]));
  const auto end = static_cast<std::uintptr_t>(std::stoull(fields[kWordsEnd]));
  if (begin == 0 || end <= begin) return;
  auto* words = reinterpret_cast<char*>(begin);  // Safe to overwrite: the fork has its own copy.
  std::memset(words, 0, end - begin);
  std::memcpy(words, title.data(), std::min<std::size_t>(title.size(), end - begin - 1));
}

// Blocks all signals and resets their handlers, so that commands do not inherit ignored signals.
void default_signals() {
  sigset_t all;
  sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, nullptr);
  struct sigaction action{};
  action.sa_handler = SIG_DFL;
  // The C library refuses its own two signals, which its posix_spawn() leaves ignored.
  for (int signal = 1; signal < NSIG; ++signal)
    ::syscall(SYS_rt_sigaction, signal, &action, nullptr, std::size_t{NSIG / 8});
}

void keep_only(std::vector<int>& files) {
  const int first = STDERR_FILENO + 1;
  const int past = first + static_cast<int>(files.size());
  // Move the descriptors above the target range first, so that none is overwritten.
  for (int& file : files) file = ::fcntl(file, F_DUPFD_CLOEXEC, past);
  for (std::size_t i = 0; i < files.size(); ++i) {
    files[i] = ::dup3(files[i], first + static_cast<int>(i), O_CLOEXEC);
  }
  ::closefrom(past);
  const int nowhere = ::open("/dev/null", O_RDWR);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nowhere, stream);
  if (nowhere > STDERR_FILENO) ::close(nowhere);
}

}  // namespace

void step_aside(const std::string& name, const std::string& title, std::vector<int>& files) {
  default_signals();
  ::setsid();
  keep_only(files);
  rename(name, title);
}

}  // namespace baton::exec

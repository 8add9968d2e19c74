#include "programs/baton/dev_agents.h"

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/messages.h"

namespace baton::commands {
namespace {

// An agent needs a second for its programs, and two for the answers to its releases.
constexpr Duration kAgentStopPatience = std::chrono::seconds(5);
// For tasks that bring no program: three steps to watch, and the payload as the result.
constexpr char kPretendWork[] =
    R"sh(for n in 1 2 3; do echo "$((n * 25)) step $n of 3" > "$BATON_PROGRESS_FILE"; sleep 1; done; cat)sh";

// Runs in the child of a process with threads, so it may only make system calls.
[[noreturn]] void become_agent(pid_t parent, const char* path, char* const* argv,
                               const sigset_t& mask) {
  ::setsid();  // Ctrl-C must reach only the parent, which stops everything in order.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(1);
  ::closefrom(STDERR_FILENO + 1);  // Asio's sockets would stay open.
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) std::signal(signal, SIG_DFL);
  ::sigprocmask(SIG_SETMASK, &mask, nullptr);
  ::execv(path, argv);
  ::_exit(127);
}

}  // namespace

DevAgents::DevAgents(AsioLoop& loop) : loop_(loop), ends_(loop.context(), SIGCHLD) { await_ends(); }

DevAgents::~DevAgents() {
  signal_all(SIGKILL);
  for (const auto& [pid, name] : names_) {
    while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
    }
  }
}

Status DevAgents::start(const std::string& name, const std::vector<std::string>& flags) {
  // Started through the link, the process would be called "exe".
  std::error_code error;
  const std::string path = std::filesystem::read_symlink("/proc/self/exe", error).string();
  if (error) return {ErrorCode::kUnavailable, "an agent needs /proc: " + error.message()};
  std::vector<std::string> words{"baton", "agent",       "--name", name,     "--drain",
                                 "0s",    "--exec-type", "mail",   "--exec", kPretendWork};
  words.insert(words.end(), flags.begin(), flags.end());
  std::vector<char*> argv(words.size() + 1, nullptr);
  for (std::size_t at = 0; at < words.size(); ++at) argv[at] = words[at].data();

  // In the child, our handlers would report its signals as ours.
  sigset_t all{};
  sigset_t before{};
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid == 0) become_agent(parent, path.c_str(), argv.data(), before);
  const int failure = errno;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (pid < 0)
    return {ErrorCode::kUnavailable, "cannot start " + name + ": " + std::strerror(failure)};
  names_[pid] = name;
  return {};
}

void DevAgents::stop(std::function<void()> done) {
  if (names_.empty()) return done();
  on_stopped_ = std::move(done);
  signal_all(SIGTERM);
  loop_.call_after(kAgentStopPatience, [this] { signal_all(SIGKILL); });
}

void DevAgents::await_ends() {
  ends_.async_wait([this](const boost::system::error_code& error, int) {
    if (error) return;
    await_ends();
    for (pid_t pid = 0; (pid = ::waitpid(-1, nullptr, WNOHANG)) > 0;) {
      const auto ended = names_.extract(pid);
      if (ended && !on_stopped_) print_message(ended.mapped() + " has ended");
    }
    if (on_stopped_ && names_.empty()) std::exchange(on_stopped_, nullptr)();
  });
}

void DevAgents::signal_all(int signal) const {
  for (const auto& [pid, name] : names_) ::kill(pid, signal);
}

}  // namespace baton::commands

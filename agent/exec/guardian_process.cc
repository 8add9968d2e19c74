#include "agent/exec/guardian_process.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <system_error>

#include <boost/asio/posix/stream_descriptor.hpp>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/exec/command_times.h"
#include "agent/exec/late_writer.h"
#include "agent/exec/process_table.h"
#include "agent/exec/step_aside.h"
#include "common/net/asio_loop.h"

namespace baton::exec {
namespace {

// Time from SIGTERM to SIGKILL after the consumer has died. With the shortest lease, the next attempt
// can start 2 s later.
constexpr Duration kOrphanGrace = std::chrono::seconds(1);
// How often to check on terminating commands. The interval grows, since each check reads the whole
// process table.
constexpr Duration kLookFirst = std::chrono::milliseconds(20);
constexpr Duration kLookLast = std::chrono::milliseconds(200);
// A process that survives SIGKILL this long is stuck in the kernel. It cannot act, so stop waiting.
constexpr Duration kKillPatience = std::chrono::seconds(5);
constexpr std::size_t kFilesMax = 3;

struct Order {
  GuardianOrder head;
  std::string text;
  std::vector<int> files;
};

// Returns nullopt if no order is waiting, and an order of kind 0 if the socket is closed.
std::optional<Order> receive(int socket, std::vector<char>& buffer) {
  Order order;
  std::array<iovec, 2> parts{{{&order.head, sizeof order.head}, {buffer.data(), buffer.size()}}};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(kFilesMax * sizeof(int))> control{};
  msghdr message{};
  message.msg_iov = parts.data();
  message.msg_iovlen = parts.size();
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  const ssize_t bytes = ::recvmsg(socket, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
  if (bytes < 0 && (errno == EAGAIN || errno == EINTR)) return std::nullopt;
  if (bytes < static_cast<ssize_t>(sizeof order.head)) {
    order.head.kind = GuardianOrderKind{0};
    return order;
  }
  order.text.assign(buffer.data(), static_cast<std::size_t>(bytes) - sizeof order.head);
  if (const cmsghdr* files = CMSG_FIRSTHDR(&message)) {
    order.files.resize((files->cmsg_len - CMSG_LEN(0)) / sizeof(int));
    std::memcpy(order.files.data(), CMSG_DATA(files), order.files.size() * sizeof(int));
  }
  return order;
}

// Returns our environment, overridden by the variables in `all`. A task that has no uid must not get
// that of an enclosing command.
std::vector<char*> environment_with(std::vector<char*> all) {
  const auto name_of = [](std::string_view variable) {
    return variable.substr(0, variable.find('=') + 1);
  };
  const std::size_t count = all.size();
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view name = name_of(*variable);
    const bool replaced = std::any_of(all.data(), all.data() + count,
                                      [&](const char* one) { return name_of(one) == name; });
    if (!replaced && name != "BATON_TASK_UID=") all.push_back(*variable);
  }
  return all;
}

// Everything that the child of a vfork needs. The strings belong to the order and the setup.
struct Launch {
  std::array<int, kFilesMax> streams{STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO};
  const char* cgroup_procs = "";
  const char* directory = "";
  const char* path = "/bin/sh";
  std::vector<const char*> arguments;
  std::vector<char*> environment;
};

Launch launch_of(Order& order, const GuardianSetup& setup) {
  Launch launch;
  std::copy_n(order.files.begin(), std::min(order.files.size(), kFilesMax), launch.streams.begin());
  std::vector<char*> strings;
  for (std::size_t at = 0; at < order.text.size(); at = order.text.find('\0', at) + 1) {
    strings.push_back(order.text.data() + at);
  }
  if (order.head.words == 0) {
    launch.arguments = {"sh", "-c", setup.command.c_str()};
    launch.environment = environment_with(std::move(strings));
  } else {
    launch.directory = strings[0];
    launch.cgroup_procs = strings[1];
    launch.path = strings[2];
    launch.arguments.assign(strings.begin() + 3, strings.begin() + order.head.words);
    launch.environment.assign(strings.begin() + order.head.words, strings.end());
  }
  launch.arguments.push_back(nullptr);
  launch.environment.push_back(nullptr);
  return launch;
}

bool join_cgroup(const char* procs) {
  const int file = ::open(procs, O_WRONLY | O_CLOEXEC);
  return file >= 0 && ::write(file, "0", 1) == 1;
}

// Runs in the child of a vfork, which shares our memory until exec, so it may only make system
// calls.
[[noreturn]] void become_command(const Launch& launch, pid_t guardian, volatile int& error) {
  ::setsid();  // Drop the terminal: reading from it would stop the command forever.
  // If the guardian is killed, at least the shell dies with it.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != guardian) ::_exit(0);
  for (std::size_t i = 0; i < kFilesMax; ++i) ::dup2(launch.streams[i], static_cast<int>(i));
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  if ((*launch.cgroup_procs == 0 || join_cgroup(launch.cgroup_procs)) &&
      (*launch.directory == 0 || ::chdir(launch.directory) == 0)) {
    ::execve(launch.path, const_cast<char* const*>(launch.arguments.data()),
             launch.environment.data());
  }
  error = errno;
  ::_exit(127);
}

// Signals whole process groups, so that no process escapes by forking. A group never spans
// sessions.
void signal_all(const std::set<pid_t>& groups, int signal) {
  for (const pid_t group : groups) {
    if (group > 1) ::kill(-group, signal);  // Group 0 lies in another container.
  }
}

class GuardianProcess {
 public:
  GuardianProcess(int socket, const GuardianSetup& setup)
      : setup_(setup),
        socket_(loop_.context(), socket),
        deaths_(loop_.context()),
        buffer_(kGuardianTextMax) {
    sigset_t child;
    ::sigemptyset(&child);
    ::sigaddset(&child, SIGCHLD);
    deaths_.assign(::signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK));
  }

  void run() {
    await_orders();
    await_deaths();
    loop_.run();
  }

 private:
  struct Command {
    pid_t pid = 0;     // Also its session id.
    ino_t output = 0;  // The pipe that is its stdout.
    bool exited = false;
    int status = 0;
    bool lingers = false;  // It has exited and left processes behind.
    bool ending = false;
    bool told = false;         // SIGTERM was sent.
    bool interrupted = false;  // It had not exited by then.
    LateWriter late_writer = LateWriter::kNone;
    MonoTime kill_at{};
    ProcessSet members{};    // Its processes, tracked while `ending`.
    bool group_left = true;  // Its process group still exists, so the id has not been reused.
  };

  // ---- orders ----------------------------------------------------------------------------------

  void await_orders() {
    socket_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                       [this](const boost::system::error_code&) {
                         while (auto order = receive(socket_.native_handle(), buffer_)) {
                           if (order->head.kind == GuardianOrderKind{0}) return on_orphaned();
                           obey(*order);
                         }
                         await_orders();
                       });
  }

  void obey(Order& order) {
    if (order.head.kind == GuardianOrderKind::kBegin) {
      begin(order);
    } else if (order.head.kind == GuardianOrderKind::kHoldInput) {
      if (!order.files.empty()) held_inputs_[order.head.command] = order.files.front();
      return;
    } else if (order.head.kind == GuardianOrderKind::kReleaseInput) {
      release_input(order.head.command);
    } else if (const auto found = commands_.find(order.head.command); found != commands_.end()) {
      end(found->second, Millis(order.head.grace_ms));
    }
    for (const int file : order.files) ::close(file);
  }

  void release_input(std::uint64_t command) {
    if (const auto held = held_inputs_.extract(command)) ::close(held.mapped());
  }

  void begin(Order& order) {
    // The kernel drops descriptors beyond our file limit. Without its streams the command would
    // read nothing, write nowhere, and appear to succeed.
    if (order.files.size() < 2) return report(order.head.command, EMFILE, 0);
    const Launch launch = launch_of(order, setup_);
    volatile int error = 0;
    const pid_t guardian = ::getpid();
    const pid_t pid = ::vfork();
    if (pid == 0) become_command(launch, guardian, error);
    if (pid < 0) error = errno;
    if (pid > 0 && error != 0) ::waitpid(pid, nullptr, 0);
    if (error != 0) return report(order.head.command, error, 0);
    struct stat output{};
    ::fstat(order.files[1], &output);
    commands_[order.head.command] = Command{.pid = pid, .output = output.st_ino};
    by_pid_[pid] = order.head.command;
  }

  void report(std::uint64_t command, int error, int status, bool interrupted = false,
              LateWriter late_writer = LateWriter::kNone) {
    release_input(command);
    const GuardianReport report{command, error, status, interrupted ? 1U : 0U,
                                static_cast<std::uint32_t>(late_writer)};
    while (::send(socket_.native_handle(), &report, sizeof report, MSG_NOSIGNAL) < 0) {
      // Blocking is safe because the consumer never waits for us. Other errors mean that it is
      // gone.
      if (errno != EAGAIN && errno != EINTR) return;
      pollfd room{.fd = socket_.native_handle(), .events = POLLOUT, .revents = 0};
      ::poll(&room, 1, -1);
    }
  }

  // ---- deaths ----------------------------------------------------------------------------------

  void await_deaths() {
    deaths_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                       [this](const boost::system::error_code&) {
                         signalfd_siginfo signal{};
                         while (::read(deaths_.native_handle(), &signal, sizeof signal) > 0) {
                         }
                         reap();
                         await_deaths();
                       });
  }

  // Reaps commands and the orphans that we have adopted.
  void reap() {
    int status = 0;
    while (true) {
      const pid_t pid = ::waitpid(-1, &status, WNOHANG);
      if (pid <= 0 && setup_.exclusive) settle_exclusive(pid == 0);
      if (pid <= 0) break;
      const auto found = by_pid_.find(pid);
      if (found == by_pid_.end()) continue;
      const std::uint64_t id = found->second;
      by_pid_.erase(found);
      Command& command = commands_.at(id);
      command.exited = true;
      command.status = status;
      // These are reported once their descendants have ended too.
      if (command.ending || setup_.exclusive) continue;
      report(id, 0, status);
      commands_.erase(id);
    }
  }

  // We adopt all orphans, so nothing is left of the command when we have no children.
  void settle_exclusive(bool children_left) {
    if (commands_.empty()) return;
    auto& [id, command] = *commands_.begin();
    if (!command.exited) return;
    if (children_left) {
      if (!std::exchange(command.lingers, true)) end_after_output(id);
      return;
    }
    report(id, 0, command.status, command.interrupted, command.late_writer);
    commands_.clear();
    if (orphaned_) leave();
  }

  // ---- ending ----------------------------------------------------------------------------------

  void end(Command& command, Duration grace) {
    const MonoTime kill_at = loop_.now() + grace;
    command.kill_at = command.ending ? std::min(command.kill_at, kill_at) : kill_at;
    command.ending = true;
    look_pause_ = kLookFirst;
    look_after(Duration(0));  // One check covers all commands ended in this turn.
  }

  void end_after_output(std::uint64_t id) {
    loop_.call_after(kOutputGrace, [this, id] {
      const auto found = commands_.find(id);
      if (found != commands_.end() && !found->second.ending) end(found->second, setup_.kill_grace);
    });
  }

  void look_after(Duration delay) {
    loop_.cancel(next_look_);
    next_look_ = loop_.call_after(delay, [this] { look(); });
  }

  // Signals the terminating commands and reports those that have ended.
  void look() {
    next_look_ = 0;
    const bool any = std::any_of(commands_.begin(), commands_.end(),
                                 [](const auto& entry) { return entry.second.ending; });
    if (any) {
      const std::vector<ProcessRow> rows =
          setup_.exclusive ? std::vector<ProcessRow>() : running_processes(setup_.processes);
      for (auto entry = commands_.begin(); entry != commands_.end();) {
        const bool over = entry->second.ending && has_ended(entry->first, entry->second, rows);
        entry = over ? commands_.erase(entry) : std::next(entry);
      }
      const MonoTime now = loop_.now();
      Duration pause = look_pause_;
      for (const auto& [id, command] : commands_) {
        if (command.ending && command.kill_at > now)
          pause = std::min<Duration>(pause, command.kill_at - now);
      }
      look_after(pause);
      look_pause_ = std::min(look_pause_ * 3 / 2, kLookLast);
    }
    if (orphaned_ && commands_.empty()) leave();
  }

  bool has_ended(std::uint64_t id, Command& command, const std::vector<ProcessRow>& rows) {
    command.members =
        setup_.exclusive ? below(::getpid()) : belonging_to(command.pid, command.members, rows);
    std::set<pid_t> groups;
    for (const auto& [pid, row] : command.members) groups.insert(row.group);
    // The command's own group can be reached even without a process table.
    if (command.exited && ::kill(-command.pid, 0) != 0) command.group_left = false;
    if (command.group_left) groups.insert(command.pid);
    const MonoTime now = loop_.now();
    if (!std::exchange(command.told, true)) {
      command.interrupted = !command.exited;
      if (command.exited && !command.members.empty()) {
        command.late_writer = holds_pipe(command.members, command.output) ? LateWriter::kOfResult
                                                                          : LateWriter::kElsewhere;
      }
      signal_all(groups, SIGTERM);
      signal_all(groups, SIGCONT);  // A stopped process only sees SIGTERM once it continues.
    }
    // Repeat SIGKILL on every check, since a process may have forked.
    if (now >= command.kill_at) signal_all(groups, SIGKILL);
    const bool given_up = now >= command.kill_at + kKillPatience;
    const bool any_left = rows.empty() ? command.group_left : !command.members.empty();
    if (!given_up && (!command.exited || any_left || setup_.exclusive)) return false;
    by_pid_.erase(command.pid);
    report(id, 0, command.exited ? command.status : SIGKILL, command.interrupted,
           command.late_writer);
    return true;
  }

  void on_orphaned() {
    orphaned_ = true;
    for (auto& [id, command] : commands_) end(command, kOrphanGrace);
    if (commands_.empty()) leave();
  }

  void leave() {
    std::error_code ignored;
    struct stat found{};
    if (::lstat(setup_.folder.c_str(), &found) == 0 && found.st_uid == ::geteuid())
      std::filesystem::remove_all(setup_.folder, ignored);
    ::_exit(0);
  }

  const GuardianSetup& setup_;
  AsioLoop loop_;
  boost::asio::posix::stream_descriptor socket_;
  boost::asio::posix::stream_descriptor deaths_;
  std::vector<char> buffer_;
  std::map<std::uint64_t, Command> commands_;
  std::map<pid_t, std::uint64_t> by_pid_;  // Commands that have not exited.
  std::map<std::uint64_t, int> held_inputs_;
  Loop::TimerId next_look_ = 0;
  Duration look_pause_ = kLookFirst;  // The delay that follows the next check.
  bool orphaned_ = false;             // The consumer is gone.
};

}  // namespace

void be_guardian(int socket, const GuardianSetup& setup) {
  const std::string title =
      "task-guardian: ends the commands of process " + std::to_string(::getppid()) + " with it";
  std::vector<int> files{socket};
  step_aside("task-guardian", title, files);
  // Adopt the commands' orphans, since process 1 might not reap them.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  GuardianProcess(files.front(), setup).run();
  ::_exit(1);
}

}  // namespace baton::exec

#include "agent/exec/child_process.h"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <string>
#include <vector>

#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "agent/exec/process_table.h"
#include "agent/exec/temporary_folder.h"
#include "tests/support/catch.h"

using namespace baton;
using namespace baton::exec;
using namespace std::chrono_literals;

namespace {

constexpr Duration kPatience = 30s;

struct Child {
  explicit Child(const std::string& command, const std::string& input = "")
      : guardian(Guardian::start({.command = command, .folder = ""}).value()) {
    std::signal(SIGPIPE, SIG_IGN);  // as in the program
    guardian->attach(loop, [this] { guardian_lost = true; });
    auto started =
        ChildProcess::start(loop, *guardian, {.input = input, .environment = {"BATON_TOKEN=17"}},
                            [this](ChildExit ended) { exit = std::move(ended); });
    REQUIRE(started.ok());
    process = std::move(started).value();
  }
  const ChildExit& wait() {
    REQUIRE(loop.run_until([this] { return exit.has_value(); }, kPatience));
    return *exit;
  }
  [[nodiscard]] std::string output() const { return exit->output.cut(kResultBytesMax).bytes; }

  AsioLoop loop;
  std::unique_ptr<Guardian> guardian;
  bool guardian_lost = false;
  std::optional<ChildExit> exit;
  std::shared_ptr<ChildProcess> process;
};

// A guardian that runs many commands, each given in $DO.
struct Many {
  explicit Many(const std::string& processes = "/proc")
      : guardian(Guardian::start({.command = "eval \"$DO\"", .folder = "", .processes = processes})
                     .value()) {
    guardian->attach(loop, [] {});
    const auto first = begin("echo $PPID");
    REQUIRE(loop.run_until([&] { return first->exit.has_value(); }, kPatience));
    pid = std::stoi(first->exit->output.cut(kResultBytesMax).bytes);
  }
  ~Many() { ::kill(pid, SIGCONT); }
  Many(const Many&) = delete;
  Many& operator=(const Many&) = delete;

  struct Begun {
    std::optional<ChildExit> exit;
    std::shared_ptr<ChildProcess> process;
  };
  std::shared_ptr<Begun> begin(const std::string& what) {
    auto begun = std::make_shared<Begun>();
    auto started =
        ChildProcess::start(loop, *guardian, {.input = "", .environment = {"DO=" + what}},
                            [begun](ChildExit ended) { begun->exit = std::move(ended); });
    REQUIRE(started.status().message().empty());
    begun->process = std::move(started).value();
    return begun;
  }

  AsioLoop loop;
  std::unique_ptr<Guardian> guardian;
  pid_t pid = 0;  // The guardian's pid.
};

// A folder in which commands write their pids.
struct Place {
  Place() : folder(TemporaryFolder::make("baton-test-").value()) {}
  [[nodiscard]] std::string file(const std::string& name) const {
    return folder->path() + "/" + name;
  }
  // Waits until `count` pids were written, and returns them.
  std::vector<pid_t> pids(AsioLoop& loop, std::size_t count) const {
    std::vector<pid_t> found;
    REQUIRE(loop.run_until(
        [&] {
          std::ifstream said(file("pids"));
          found.assign(std::istream_iterator<pid_t>(said), {});
          return found.size() >= count;
        },
        kPatience));
    return found;
  }
  std::unique_ptr<TemporaryFolder> folder;
};

bool alive(pid_t pid) {
  const auto rows = running_processes();
  return std::any_of(rows.begin(), rows.end(), [&](const auto& row) { return row.pid == pid; });
}

}  // namespace

TEST_CASE("a command reads its input, sees its environment, and its output is kept") {
  Child child("cat; echo \"$BATON_TOKEN\"", "payload ");
  CHECK(child.wait().ok());
  CHECK(child.output() == "payload 17\n");
}

TEST_CASE("a command inherits no file of ours but its three streams") {
  const int ours = ::open("/dev/null", O_RDONLY);  // not close-on-exec, as the sockets of a library
  REQUIRE(ours > STDERR_FILENO);
  Child child("ls /proc/self/fd");
  child.wait();
  CHECK(child.output() == "0\n1\n2\n3\n");  // the last one is the folder that ls reads
  ::close(ours);
}

TEST_CASE("a megabyte goes through in both directions at once") {
  const std::string input(1 << 20, 'x');
  Child child("cat", input);
  CHECK(child.wait().ok());
  CHECK(child.output() == input);
}

TEST_CASE("a command that does not read its input still ends well") {
  Child child("echo done", std::string(1 << 20, 'x'));
  CHECK(child.wait().ok());
  CHECK(child.output() == "done\n");
}

TEST_CASE("exit codes and signals are told apart") {
  Child failing("exit 3");
  CHECK(failing.wait().code == 3);
  CHECK(failing.exit->to_string() == "exit code 3");

  Child dying("kill -9 $$");
  CHECK(dying.wait().signal == SIGKILL);
  CHECK_FALSE(dying.exit->ok());
}

TEST_CASE("a command that cannot be found fails like in a shell") {
  Child child("no-such-command-anywhere 2>/dev/null");
  CHECK(child.wait().code == 127);
}

TEST_CASE("a command that the system does not start says why", "[vfork]") {
  Child child("true #" + std::string(200'000, 'x'));  // longer than an argument may be
  CHECK(child.wait().start.code() == ErrorCode::kUnavailable);
  CHECK(child.exit->start.message() == "cannot start /bin/sh: Argument list too long");
  CHECK_FALSE(child.exit->ok());
}

TEST_CASE("terminate reaches everything that the command has started") {
  Place place;
  Child child("sleep 1000 & echo $! > " + place.file("pids") + "; exec sleep 1000");
  place.pids(child.loop, 1);
  child.process->terminate(5s);
  CHECK(child.wait().signal == SIGTERM);
}

TEST_CASE("terminate reaches a command that is only just starting", "[vfork]") {
  Child child("sleep 1000 & sleep 1000");
  child.process->terminate(5s);
  CHECK(child.wait().signal == SIGTERM);
}

TEST_CASE("a command that ignores SIGTERM is killed after the grace") {
  Place place;
  Child child("trap '' TERM; echo $$ > " + place.file("pids") + "; while :; do sleep 0.05; done");
  // Wait until the trap is set; otherwise SIGTERM would be enough.
  place.pids(child.loop, 1);
  child.process->terminate(200ms);
  CHECK(child.wait().signal == SIGKILL);
}

TEST_CASE("what a command leaves in the background does not hold up its result") {
  Place place;
  Child child("sleep 1000 >/dev/null 2>&1 & echo $! > " + place.file("pids") + "; echo result");
  CHECK(child.wait().ok());
  CHECK(child.output() == "result\n");
  ::kill(place.pids(child.loop, 1).front(), SIGKILL);
}

TEST_CASE("a background process outlives its command and is reaped") {
  Place place;
  Child child("sleep 1000 >/dev/null 2>&1 & echo $! > " + place.file("pids"));
  CHECK(child.wait().ok());
  const pid_t left = place.pids(child.loop, 1).front();
  CHECK(alive(left));
  ::kill(left, SIGKILL);
  // The guardian has adopted the process and reaps it.
  CHECK(child.loop.run_until([&] { return ::kill(left, 0) != 0; }, kPatience));
}

TEST_CASE("no command outlives its consumer, nor does anything that belongs to it") {
  Place place;
  const std::string pids = place.file("pids");
  // Descendants: in the background, in their own group, in their own session, and ignoring SIGTERM.
  Child child("trap '' HUP; echo $$ >> " + pids + "; sleep 1000 & echo $! >> " + pids +
              "; timeout 1000 sh -c 'echo $$ >> " + pids + "; exec sleep 1000' & " +
              "setsid sh -c 'echo $$ >> " + pids + "; exec sleep 1000' & " +
              "(trap '' TERM; exec sleep 1000) & echo $! >> " + pids + "; wait");
  const std::vector<pid_t> all = place.pids(child.loop, 5);
  child.guardian.reset();  // Closes the socket, as killing the consumer would.
  for (const pid_t pid : all) CHECK_FALSE(alive(pid));
}

TEST_CASE("terminate ends what has a group of its own, and what is stopped") {
  Place place;
  const std::string pids = place.file("pids");
  Child child("timeout 1000 sh -c 'echo $$ >> " + pids + "; exec sleep 1000' & echo $$ >> " + pids +
              "; kill -STOP $$");
  const std::vector<pid_t> all = place.pids(child.loop, 2);
  child.process->terminate(20s);
  CHECK(child.wait().signal == SIGTERM);
  for (const pid_t pid : all) CHECK_FALSE(alive(pid));
}

TEST_CASE("a command has no terminal to wait for, and hears every signal") {
  struct sigaction ignore{};
  ignore.sa_handler = SIG_IGN;
  struct sigaction before_32{};
  constexpr std::size_t kMaskBytes = NSIG / 8;
  ::syscall(SYS_rt_sigaction, 32, &ignore, &before_32, kMaskBytes);  // as after posix_spawn()
  const auto before = std::signal(SIGXFSZ, SIG_IGN);
  Child child("(exec </dev/tty) 2>/dev/null && echo terminal; grep SigIgn /proc/$$/status");
  std::signal(SIGXFSZ, before);
  ::syscall(SYS_rt_sigaction, 32, &before_32, nullptr, kMaskBytes);
  child.wait();
  CHECK(child.output() == "SigIgn:\t0000000000000000\n");
}

TEST_CASE("killing the guardian kills its commands and is reported") {
  Place place;
  Child child("echo $PPID $$ > " + place.file("pids") + "; sleep 1000; true");
  const std::vector<pid_t> pids = place.pids(child.loop, 2);
  ::kill(pids[0], SIGKILL);
  CHECK(child.wait().signal == SIGKILL);
  CHECK(child.guardian_lost);
  CHECK(child.loop.run_until([&] { return !alive(pids[1]); }, kPatience));
}

TEST_CASE("orders that the guardian has no room for wait, and none is lost") {
  Many many;
  ::kill(many.pid, SIGSTOP);
  std::vector<std::shared_ptr<Many::Begun>> begun;
  for (int i = 0; i < 230; ++i) begun.push_back(many.begin("exec sleep 1000"));
  for (const auto& one : begun) one->process->terminate(60s);
  ::kill(many.pid, SIGCONT);
  CHECK(many.loop.run_until(
      [&] {
        return std::ranges::all_of(begun, [](const auto& one) { return one->exit.has_value(); });
      },
      2 * kPatience));
  for (const auto& one : begun) CHECK((one->exit && one->exit->signal == SIGTERM));
}

TEST_CASE("a command is terminated even without a process table") {
  Place place;
  Many many("/nowhere");
  const auto polite = many.begin("exec sleep 1000");
  const auto deaf = many.begin("trap '' TERM; sleep 1000 & echo $! > " + place.file("pids") +
                               "; exec sleep 1000");
  const pid_t behind = place.pids(many.loop, 1).front();
  polite->process->terminate(60s);
  deaf->process->terminate(200ms);
  REQUIRE(many.loop.run_until([&] { return polite->exit && deaf->exit; }, kPatience));
  CHECK(polite->exit->signal == SIGTERM);
  CHECK(deaf->exit->signal == SIGKILL);
  CHECK_FALSE(alive(behind));
}

TEST_CASE("a command whose streams did not arrive is not started") {
  Many many;
  // Let the guardian open only one more file.
  rlim_t lowest_free = 0;
  const std::string files = "/proc/" + std::to_string(many.pid) + "/fd/";
  while (std::filesystem::is_symlink(files + std::to_string(lowest_free))) ++lowest_free;
  const rlimit limit{lowest_free + 1, lowest_free + 1};
  REQUIRE(::prlimit(many.pid, RLIMIT_NOFILE, &limit, nullptr) == 0);
  const auto begun = many.begin("cat");
  REQUIRE(many.loop.run_until([&] { return begun->exit.has_value(); }, kPatience));
  CHECK(begun->exit->start.message() == "cannot start /bin/sh: Too many open files");
  CHECK_FALSE(begun->exit->ok());
}

// Tests the parts of the host that work with files. Plain folders stand in for /proc and cgroups.
#include <csignal>
#include <filesystem>

#include <catch2/catch.hpp>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/exec/temporary_folder.h"
#include "agent/host/limiter.h"
#include "agent/host/load_meter.h"
#include "agent/host/small_files.h"
#include "agent/host/work_directory.h"
#include "common/net/asio_loop.h"

namespace baton::agent {
namespace {

struct Scratch {
  void put(const std::string& name, const std::string& text) const {
    REQUIRE(put_contents(path + "/" + name, text).ok());
  }
  [[nodiscard]] std::string get(const std::string& name) const {
    return contents_of(path + "/" + name);
  }
  std::unique_ptr<exec::TemporaryFolder> folder =
      exec::TemporaryFolder::make("baton-test-").value();
  std::string path = folder->path();
};

TEST_CASE_METHOD(Scratch, "an agent divides only a cgroup that it has to itself") {
  const std::string us = std::to_string(::getpid()) + "\n";
  put("cgroup.controllers", "cpu memory pids\n");
  put("cgroup.procs", us + "7\n");
  CHECK_FALSE(divide_cgroup(path).ok());
  CHECK_FALSE(std::filesystem::exists(path + "/agent"));
  put("cgroup.procs", us);
  CHECK(divide_cgroup(path).ok());
  CHECK(get("cgroup.subtree_control") == "+memory +pids");
}

TEST_CASE_METHOD(Scratch, "a cgroup's counters blame only the task that raised them") {
  put("memory.events", "oom 5\noom_kill 2\n");
  Limiter limiter({.memory_bytes = 1 << 20, .processes = 9});
  REQUIRE(limiter.use_cgroup(path).ok());
  CHECK(get("memory.max") == "1048576");
  CHECK(get("pids.max") == "9");
  CHECK(limiter.enforce({}).empty());
  put("memory.events", "oom 6\noom_kill 3\n");
  CHECK(limiter.enforce({}) == "out of memory: the limit is 1MiB");
  CHECK(get("cgroup.kill") == "1");
  put("pids.events", "max 1\n");
  CHECK(limiter.enforce({}) == "too many processes: the limit is 9");
  CHECK(limiter.enforce({}).empty());
}

TEST_CASE_METHOD(Scratch, "the load meter reports the time since its last measurement") {
  LoadMeter meter(path);
  CHECK(meter.measure().memory_percent == 0);
  put("meminfo", "MemTotal:  1000 kB\nMemFree:  10 kB\nMemAvailable:  600 kB\n");
  put("stat", "cpu  100 0 0 900 0 0 0 0 0 0\n");
  CHECK(meter.measure().memory_percent == 40);
  put("stat", "cpu  150 0 25 920 5 0 0 0 0 0\n");
  CHECK(meter.measure().cpu_percent == 75);
}

TEST_CASE_METHOD(Scratch, "a work directory has one agent, also after it was removed") {
  const std::string work = path + "/a/b/";
  const auto first = WorkDirectory::open(work).value();
  std::filesystem::remove_all(work);
  CHECK(first->restore().ok());
  CHECK(WorkDirectory::open(work).status().code() == ErrorCode::kConflict);
  std::filesystem::permissions(work, std::filesystem::perms::all);
  CHECK(WorkDirectory::open(work).status().code() == ErrorCode::kDenied);
}

TEST_CASE_METHOD(Scratch, "a marked process is a leftover only of a dead agent of this boot") {
  const bool this_boot = GENERATE(true, false);
  const bool dead = GENERATE(true, false);
  const std::uint64_t began = exec::running_process(::getpid())->began - (dead ? 1 : 0);
  const std::string life = (this_boot ? to_string(system_boot()) : "another") + " " +
                           std::to_string(::getpid()) + " " + std::to_string(began);
  std::filesystem::create_directories(path + "/tasks/baton-task-1");
  put("tasks/baton-agent.life", life);
  put("tasks/notes.txt", "the user's");

  std::string words[] = {"sleep", "60", "BATON_AGENT_LIFE=" + life};
  char* arguments[] = {words[0].data(), words[1].data(), nullptr};
  char* environment[] = {words[2].data(), nullptr};
  pid_t pid = 0;
  REQUIRE(::posix_spawnp(&pid, "sleep", nullptr, nullptr, arguments, environment) == 0);
  while (!contents_of(pid, "environ").starts_with(words[2])) REQUIRE(exec::running_process(pid));

  CHECK(WorkDirectory::open(path + "/tasks").ok());
  ::kill(pid, SIGTERM);
  int status = 0;
  ::waitpid(pid, &status, 0);
  CHECK(WTERMSIG(status) == (this_boot && dead ? SIGKILL : SIGTERM));
  CHECK(get("tasks/notes.txt") == "the user's");
}

}  // namespace
}  // namespace baton::agent

#include "agent/host/work_directory.h"

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <sstream>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/host/small_files.h"
#include "common/base/status_macros.h"
#include "common/net/asio_loop.h"

namespace baton::agent {
namespace {

namespace fs = std::filesystem;

constexpr char kLifeFile[] = "/baton-agent.life";  // "BOOT PID START"
constexpr char kProcessesFile[] = "/processes";    // Lines of "PID START".
constexpr char kLifeVariable[] = "BATON_AGENT_LIFE=";
constexpr int kSearchesMax = 100;

std::string process_words(const exec::ProcessRow& row) {
  return std::to_string(row.pid) + " " + std::to_string(row.began);
}

// Returns true if `life` began in this boot and is over. It may go on if the folder is a copy.
bool ended_in_this_boot(const std::string& life) {
  std::istringstream words(life);
  std::string boot;
  exec::ProcessRow agent;
  if (!(words >> boot >> agent.pid >> agent.began) || boot != to_string(system_boot()))
    return false;
  const auto running = exec::running_process(agent.pid);
  return !running || running->began != agent.began;
}

// Stops them all before it kills any, so that none can fork or lose its parent in between.
std::size_t kill_leftovers(const std::string& life, exec::ProcessSet known) {
  const std::string mark = kLifeVariable + life + '\0';
  exec::ProcessSet stopped;
  for (int search = 0; search < kSearchesMax; ++search) {
    const std::vector<exec::ProcessRow> rows = exec::running_processes();
    for (const exec::ProcessRow& row : rows) {
      if (contents_of(row.pid, "environ").find(mark) != std::string::npos) known[row.pid] = row;
    }
    const std::size_t before = stopped.size();
    for (const auto& [pid, row] : exec::belonging_to(/*session=*/-2, known, rows)) {
      if (pid != ::getpid() && ::kill(pid, SIGSTOP) == 0) stopped[pid] = row;
    }
    if (stopped.size() == before) break;
  }
  for (const auto& [pid, row] : stopped) ::kill(pid, SIGKILL);
  return stopped.size();
}

}  // namespace

Result<std::unique_ptr<WorkDirectory>> WorkDirectory::open(const std::string& path) {
  std::error_code ignored;
  fs::path absolute = fs::absolute(path, ignored);
  if (!absolute.has_filename()) absolute = absolute.parent_path();
  std::unique_ptr<WorkDirectory> directory(new WorkDirectory(absolute.string()));
  BATON_RETURN_IF_ERROR(directory->take());
  return directory;
}

WorkDirectory::~WorkDirectory() {
  if (lock_ >= 0) ::close(lock_);
}

Status WorkDirectory::restore() {
  struct stat locked{};
  struct stat found{};
  if (::fstat(lock_, &locked) == 0 && ::stat(path_.c_str(), &found) == 0 &&
      locked.st_dev == found.st_dev && locked.st_ino == found.st_ino)
    return {};
  if (lock_ >= 0) ::close(std::exchange(lock_, -1));
  Status taken = take();
  if (!taken.ok() && lock_ >= 0) ::close(std::exchange(lock_, -1));
  return taken;
}

Status WorkDirectory::take() {
  const std::string it = "the work directory " + path_;
  std::error_code ignored;
  fs::create_directories(fs::path(path_).parent_path(), ignored);
  if (::mkdir(path_.c_str(), S_IRWXU) != 0 && errno != EEXIST)
    return system_failure("cannot create " + it);
  lock_ = ::open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  struct stat folder{};
  struct stat link{};
  if (lock_ < 0 || ::fstat(lock_, &folder) != 0 || ::lstat(path_.c_str(), &link) != 0)
    return system_failure("cannot open " + it);
  // Whoever can write here chooses which scripts we run and which processes we kill.
  const auto trusted = [](uid_t user) { return user == ::geteuid() || user == 0; };
  if (!trusted(folder.st_uid) || !trusted(link.st_uid) || (folder.st_mode & S_IWOTH) != 0)
    return {ErrorCode::kDenied,
            "other users can write to " + it + "; give --work-dir a new folder"};
  if (::flock(lock_, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return system_failure("cannot lock " + it);
    return {ErrorCode::kConflict,
            "another agent uses " + it + "; each needs its own --name and --work-dir"};
  }
  const auto self = exec::running_process(::getpid());
  if (!self) return {ErrorCode::kUnavailable, "an agent needs /proc to watch its tasks"};
  clear_former_life();
  const std::string life = to_string(system_boot()) + " " + process_words(*self);
  mark_ = kLifeVariable + life;
  return put_contents(path_ + kLifeFile, life);
}

void WorkDirectory::clear_former_life() {
  const std::string life = contents_of(path_ + kLifeFile);
  if (life.empty() || kLifeVariable + life == mark_) return;
  std::vector<std::string> folders;
  exec::ProcessSet noted;
  std::error_code error;
  for (fs::directory_iterator entry(path_, error), end; !error && entry != end;
       entry.increment(error)) {
    if (!entry->path().filename().string().starts_with(kTaskFolderPrefix)) continue;
    folders.push_back(entry->path().string());
    std::istringstream lines(contents_of(folders.back() + kProcessesFile));
    for (exec::ProcessRow row; lines >> row.pid >> row.began;) noted[row.pid] = row;
  }
  if (!folders.empty() && ended_in_this_boot(life))
    leftovers_killed_ = kill_leftovers(life, std::move(noted));
  for (const std::string& folder : folders) remove_task_folder(folder);
}

Status note_processes(const std::string& task_folder, const exec::ProcessSet& processes) {
  std::string lines;
  for (const auto& [pid, row] : processes) lines += process_words(row) + "\n";
  const std::string path = task_folder + kProcessesFile;
  if (lines == contents_of(path)) return {};
  const std::string next = path + ".new";
  BATON_RETURN_IF_ERROR(put_contents(next, lines));
  return std::rename(next.c_str(), path.c_str()) == 0 ? Status()
                                                      : system_failure("cannot write " + path);
}

void remove_task_folder(const std::string& task_folder) {
  std::error_code error;
  fs::remove_all(task_folder, error);
  if (!error) return;
  ::chmod(task_folder.c_str(), S_IRWXU);
  for (fs::recursive_directory_iterator entry(task_folder, error), end; !error && entry != end;
       entry.increment(error)) {
    if (fs::is_directory(entry->symlink_status(error))) ::chmod(entry->path().c_str(), S_IRWXU);
  }
  fs::remove_all(task_folder, error);
}

}  // namespace baton::agent

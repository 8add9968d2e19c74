#include "programs/baton/fence/fence_file.h"

#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "common/base/hashes/crc32c.h"
#include "programs/baton/fence/fence_holder.h"

namespace baton {
namespace {

constexpr std::string_view kName = "baton-fence ";
constexpr std::string_view kVersion = "1 ";
constexpr std::size_t kRecordBytesMax = 128;
constexpr mode_t kModeOfNew = 0666;  // less the umask
// How long to wait for the lock after its command has exited. Ample even on a busy machine.
constexpr time_t kLetGoSeconds = 2;

// Owns a file descriptor, or -1.
class Descriptor {
 public:
  explicit Descriptor(int number) : number_(number) {}
  Descriptor(Descriptor&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~Descriptor() {
    if (number_ >= 0) ::close(number_);
  }
  [[nodiscard]] int number() const { return number_; }
  [[nodiscard]] bool is_open() const { return number_ >= 0; }
  int release() { return std::exchange(number_, -1); }

 private:
  int number_;
};

// Converts an errno value to a Status.
Status failed(const std::string& what, int error) {
  const std::string text = what + ": " + std::strerror(error);
  if (error == EACCES || error == EPERM || error == EROFS) return {ErrorCode::kDenied, text};
  if (error == ENOENT || error == ENOTDIR) return {ErrorCode::kNotFound, text};
  return {ErrorCode::kUnavailable, text};
}

// ---- waiting ----------------------------------------------------------------------------------

// Global because a signal handler sets it.
volatile std::sig_atomic_t alarm_rang = 0;

void ring(int) { alarm_rang = 1; }

// Interrupts this thread's blocking calls after a delay. The signal repeats, because the first one
// may arrive just before the call.
class Alarm {
 public:
  explicit Alarm(Millis after) {
    alarm_rang = 0;
    struct sigaction action{};
    action.sa_handler = ring;  // without SA_RESTART
    ::sigaction(SIGALRM, &action, &before_);
    itimerval timer{};
    timer.it_value.tv_sec = static_cast<time_t>(after.count() / 1000);
    timer.it_value.tv_usec = static_cast<suseconds_t>(after.count() % 1000 * 1000);
    timer.it_interval.tv_usec = 10'000;
    ::setitimer(ITIMER_REAL, &timer, nullptr);
  }
  // Cancel the timer: it would survive an exec and kill the new program.
  ~Alarm() {
    const itimerval off{};
    ::setitimer(ITIMER_REAL, &off, nullptr);
    ::sigaction(SIGALRM, &before_, nullptr);
  }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

 private:
  struct sigaction before_{};
};

// Limits how long one pass waits for the lock.
class Patience {
 public:
  explicit Patience(std::optional<Millis> wait) : wait_(wait) {
    if (wait && wait->count() > 0) alarm_.emplace(*wait);
  }

  [[nodiscard]] bool is_over() const { return wait_ && (wait_->count() == 0 || alarm_rang != 0); }
  // Waits briefly for a fence that is about to be released. Returns false after kLetGoSeconds.
  bool wait_a_moment() {
    if (!extra_.is_open()) {
      extra_ = Descriptor(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC));
      itimerspec timer{};
      timer.it_value.tv_sec = kLetGoSeconds;
      if (::timerfd_settime(extra_.number(), 0, &timer, nullptr) != 0) return false;
    }
    pollfd end{extra_.number(), POLLIN, 0};
    return ::poll(&end, 1, 1) <= 0;
  }

 private:
  const std::optional<Millis> wait_;
  std::optional<Alarm> alarm_;
  Descriptor extra_{-1};  // a timer, started by the first wait_a_moment()
};

// Takes the lock. After the timeout it succeeds only if the lock is free or about to be released.
Status lock(int descriptor, const std::string& path, Patience& patience) {
  // Consecutive checks that found a live holder. One may be wrong, because an exiting keeper loses
  // its mark before its lock.
  int held = 0;
  while (::flock(descriptor, LOCK_EX | (patience.is_over() ? LOCK_NB : 0)) != 0) {
    if (errno != EINTR && errno != EWOULDBLOCK) return failed("cannot lock " + path, errno);
    if (!patience.is_over()) continue;
    held = fence_holder_has_ended(descriptor) ? 0 : held + 1;
    if (held > 1 || !patience.wait_a_moment()) {
      return {ErrorCode::kDeadlineExceeded, "another process holds " + path};
    }
  }
  return {};
}

// ---- the file ---------------------------------------------------------------------------------

struct Place {
  std::string path;  // symlinks resolved, so that all processes lock and replace the same name
  std::string folder;
};

std::string real_path(const std::string& path) {
  const std::unique_ptr<char, decltype(&std::free)> real(::realpath(path.c_str(), nullptr),
                                                         &std::free);
  return real ? std::string(real.get()) : "";
}

std::string folder_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

Result<Place> place_of(const std::string& path) {
  struct stat info{};
  const std::string real = real_path(path);
  if (!real.empty()) return Place{real, folder_of(real)};
  if (errno != ENOENT) return failed("cannot open " + path, errno);
  // Another caller may have created the file since.
  if (::lstat(path.c_str(), &info) == 0 && S_ISLNK(info.st_mode)) {
    return Status(ErrorCode::kInvalidArgument, path + " is a link to a missing file");
  }
  const std::string name = path.substr(path.rfind('/') + 1);
  if (name.empty()) {
    return Status(ErrorCode::kInvalidArgument, "'" + path + "' does not name a file");
  }
  const std::string folder = real_path(folder_of(path));
  if (folder.empty()) return failed("cannot create " + path + " in " + folder_of(path), errno);
  return Place{folder + "/" + name, folder};
}

Result<Descriptor> open_folder(const Place& place) {
  Descriptor folder(::open(place.folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder.is_open()) return failed("cannot open " + place.folder, errno);
  return folder;
}

// The name must not collide with a user's fence file, which would be deleted.
std::string scratch_of(const Place& place) {
  return place.folder + "/." + place.path.substr(place.path.rfind('/') + 1) + ".baton-fence-new";
}

// Returns true if `path` still refers to the open file.
bool is_still(int descriptor, const std::string& path) {
  struct stat open_one{};
  struct stat named{};
  return ::fstat(descriptor, &open_one) == 0 && ::stat(path.c_str(), &named) == 0 &&
         open_one.st_dev == named.st_dev && open_one.st_ino == named.st_ino;
}

Status check_kind(int descriptor, const std::string& path) {
  struct stat info{};
  if (::fstat(descriptor, &info) != 0) return failed("cannot stat " + path, errno);
  if (!S_ISREG(info.st_mode)) return {ErrorCode::kInvalidArgument, path + " is not a regular file"};
  if (info.st_nlink > 1) {
    return {ErrorCode::kInvalidArgument,
            path + " has several hard links, which would end up with different tokens"};
  }
  return {};
}

Result<Token> read_token(int descriptor, const std::string& path) {
  std::array<char, kRecordBytesMax + 1> buffer{};
  std::size_t size = 0;
  while (size < buffer.size()) {
    const ssize_t bytes =
        ::pread(descriptor, buffer.data() + size, buffer.size() - size, static_cast<off_t>(size));
    if (bytes < 0 && errno == EINTR) continue;
    if (bytes < 0) return failed("cannot read " + path, errno);
    if (bytes == 0) break;
    size += static_cast<std::size_t>(bytes);
  }
  Result<Token> token = parse_fence_record({buffer.data(), size});
  if (token.ok()) return token;
  return Status(token.status().code(), path + " " + token.status().message());
}

Status write_all(int descriptor, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(descriptor, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return failed("cannot write", errno);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  return {};
}

// Locks the scratch file, writes the record and syncs it.
Status fill(int descriptor, Token token) {
  // Lock before the rename, so that any process that opens the new file has to wait.
  if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0) return failed("cannot lock", errno);
  BATON_RETURN_IF_ERROR(write_all(descriptor, fence_record(token)));
  return ::fsync(descriptor) == 0 ? Status() : failed("cannot sync", errno);
}

// Replaces the file with a record of `token` and returns it locked. Copies the permissions of
// `like` unless that is -1. REQUIRES: the old file is locked, or the folder if there is no file.
Result<Descriptor> replace(const Place& place, const Descriptor& folder, Token token, int like) {
  const std::string scratch = scratch_of(place);
  ::unlink(scratch.c_str());  // left by a crash, so its token never passed
  Descriptor file(::open(scratch.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, kModeOfNew));
  if (!file.is_open()) return failed("cannot create " + scratch, errno);
  struct stat info{};
  if (like >= 0 && ::fstat(like, &info) == 0) {
    // If we may not change the owner, copy only the mode.
    if (::fchown(file.number(), info.st_uid, info.st_gid) != 0) errno = 0;
    ::fchmod(file.number(), info.st_mode & 07777U);
  }
  Status status = fill(file.number(), token);
  if (status.ok() && ::rename(scratch.c_str(), place.path.c_str()) != 0) {
    status = failed("cannot rename", errno);
  }
  if (!status.ok()) {
    ::unlink(scratch.c_str());
    return Status(status.code(), scratch + ": " + status.message());
  }
  if (::fsync(folder.number()) != 0) return failed("cannot sync " + place.folder, errno);
  return file;
}

// Creates the file with its first token. Returns a closed Descriptor if another process was faster.
Result<Descriptor> create(const Place& place, Token token, Patience& patience) {
  BATON_ASSIGN_OR_RETURN(Descriptor folder, open_folder(place));
  BATON_RETURN_IF_ERROR(lock(folder.number(), place.folder, patience));
  struct stat info{};
  if (::lstat(place.path.c_str(), &info) == 0) return Descriptor(-1);
  return replace(place, folder, token, -1);
}

Status refusal(const std::string& path, Token token, Token highest) {
  return {ErrorCode::kClaimSuperseded, "token " + std::to_string(token.value()) +
                                           " is smaller than " + std::to_string(highest.value()) +
                                           ", the largest that " + path + " has seen"};
}

// Compares `token` with the locked file `held`, and records it if it is higher.
Result<Descriptor> advance(const Place& place, Descriptor held, Token token) {
  BATON_RETURN_IF_ERROR(check_kind(held.number(), place.path));
  BATON_ASSIGN_OR_RETURN(const Token highest, read_token(held.number(), place.path));
  if (token < highest) return refusal(place.path, token, highest);
  BATON_ASSIGN_OR_RETURN(Descriptor folder, open_folder(place));
  if (token > highest) return replace(place, folder, token, held.number());
  // The process that recorded this token may have died between the rename and the sync.
  if (::fsync(folder.number()) != 0) return failed("cannot sync " + place.folder, errno);
  return held;
}

Result<Descriptor> pass_within(const Place& place, Token token, Patience& patience) {
  for (;;) {
    // O_NONBLOCK avoids a hang if the path is a pipe without a writer.
    Descriptor file(::open(place.path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (!file.is_open() && errno != ENOENT) return failed("cannot open " + place.path, errno);
    if (!file.is_open()) {
      BATON_ASSIGN_OR_RETURN(Descriptor created, create(place, token, patience));
      if (created.is_open()) return created;
      continue;
    }
    BATON_RETURN_IF_ERROR(lock(file.number(), place.path, patience));
    // Retry if the previous holder replaced the file while we waited.
    if (is_still(file.number(), place.path)) return advance(place, std::move(file), token);
  }
}

Status damaged(const std::string& what) { return {ErrorCode::kDataLoss, "is damaged: " + what}; }

std::string hex(std::uint32_t number) {
  std::array<char, 9> text{};
  std::snprintf(text.data(), text.size(), "%08x", number);
  return text.data();
}

}  // namespace

Result<FenceFile> FenceFile::pass(const std::string& path, Token token,
                                  std::optional<Millis> wait) {
  BATON_ASSIGN_OR_RETURN(const Place place, place_of(path));
  Patience patience(wait);
  BATON_ASSIGN_OR_RETURN(Descriptor held, pass_within(place, token, patience));
  return FenceFile(held.release());
}

FenceFile::FenceFile(FenceFile&& other) noexcept
    : descriptor_(std::exchange(other.descriptor_, -1)) {}

FenceFile::~FenceFile() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Status FenceFile::keep_over_exec() const {
  if (::fcntl(descriptor_, F_SETFD, 0) == 0) return {};
  return failed("cannot pass the lock on", errno);
}

Result<Token> parse_token(std::string_view text) {
  const auto refuse = [](const std::string& why) {
    return Status(ErrorCode::kInvalidArgument, why);
  };
  if (text.empty()) return refuse("the token is empty");
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  const bool whole = end == text.data() + text.size();
  if (error == std::errc::result_out_of_range && whole) {
    return refuse("token " + std::string(text) + " does not fit in 64 bits");
  }
  if (error != std::errc() || !whole) {
    return refuse("'" + std::string(text) + "' is not a token: expected decimal digits");
  }
  if (value == 0) return refuse("0 is not a token: tokens start at 1");
  return Token(value);
}

std::string fence_record(Token token) {
  std::string text(kName);
  text += kVersion;
  text += std::to_string(token.value());
  return text + " " + hex(crc32c(text)) + "\n";
}

Result<Token> parse_fence_record(std::string_view text) {
  if (text.empty()) return damaged("it is empty");
  if (!text.starts_with(kName)) return damaged("it is not a Baton fence file");
  if (!text.substr(kName.size()).starts_with(kVersion)) {
    const std::string_view version =
        text.substr(kName.size(), text.find(' ', kName.size()) - kName.size());
    const bool number =
        !version.empty() && version.find_first_not_of("0123456789") == std::string_view::npos;
    if (!number) return damaged("its version is not a number");
    return Status(ErrorCode::kUnsupportedVersion, "was written by a newer Baton");
  }
  const std::string_view rest = text.substr(kName.size() + kVersion.size());
  auto token = parse_token(rest.substr(0, rest.find(' ')));
  if (!token.ok()) return damaged("its token is invalid");
  if (fence_record(token.value()) != text) return damaged("its checksum does not match");
  return token;
}

}  // namespace baton

#include "common/storage/files/block_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/base/system_errors.h"

namespace baton {
namespace {

// Worded like LevelDB's errors.
Status block_file_error(const std::string& name, int error) {
  return Status(ErrorCode::kUnavailable, "IO error: " + name + ": " + std::strerror(error));
}

class SystemBlockFile final : public BlockFile {
 public:
  // Takes ownership of `fd`.
  SystemBlockFile(std::string name, int fd) : name_(std::move(name)), fd_(fd) {}
  ~SystemBlockFile() override { ::close(fd_); }
  SystemBlockFile(const SystemBlockFile&) = delete;
  SystemBlockFile& operator=(const SystemBlockFile&) = delete;

  Status write_at(std::uint64_t offset, std::span<const std::string_view> parts) override {
    vectors_.clear();
    for (const std::string_view part : parts) {
      if (!part.empty()) vectors_.push_back({const_cast<char*>(part.data()), part.size()});
    }
    for (std::span<iovec> left(vectors_); !left.empty();) {
      const int count = static_cast<int>(std::min<std::size_t>(left.size(), IOV_MAX));
      const ssize_t written = ::pwritev(fd_, left.data(), count, static_cast<off_t>(offset));
      if (written < 0 && errno == EINTR) continue;
      if (written <= 0) return block_file_error(name_, written < 0 ? errno : EIO);
      offset += static_cast<std::uint64_t>(written);
      left = behind(left, static_cast<std::size_t>(written));
    }
    return {};
  }

  Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) const override {
    std::size_t got = 0;
    while (got < into.size()) {
      const ssize_t read =
          ::pread(fd_, into.data() + got, into.size() - got, static_cast<off_t>(offset + got));
      if (read < 0 && errno == EINTR) continue;
      if (read < 0) return block_file_error(name_, errno);
      if (read == 0) break;
      got += static_cast<std::size_t>(read);
    }
    return got;
  }

  Status sync() override { return outcome(::fdatasync(fd_)); }

  Result<std::uint64_t> size() const override {
    struct stat facts{};
    BATON_RETURN_IF_ERROR(outcome(::fstat(fd_, &facts)));
    return static_cast<std::uint64_t>(facts.st_size);
  }

  Status truncate(std::uint64_t bytes) override {
    return outcome(::ftruncate(fd_, static_cast<off_t>(bytes)));
  }

  void drop_cached_pages() const override { ::posix_fadvise(fd_, 0, 0, POSIX_FADV_DONTNEED); }

 private:
  // Returns what is left of `vectors` without their first `bytes`.
  static std::span<iovec> behind(std::span<iovec> vectors, std::size_t bytes) {
    while (!vectors.empty() && bytes >= vectors.front().iov_len) {
      bytes -= vectors.front().iov_len;
      vectors = vectors.subspan(1);
    }
    if (bytes > 0) {
      iovec& first = vectors.front();
      first = {static_cast<char*>(first.iov_base) + bytes, first.iov_len - bytes};
    }
    return vectors;
  }

  Status outcome(int result) const {
    return result == 0 ? Status() : block_file_error(name_, errno);
  }

  const std::string name_;
  const int fd_;
  std::vector<iovec> vectors_;  // kept so that a write allocates nothing
};

}  // namespace

Result<BlockFilePtr> open_block_file_of_system(const std::string& name, BlockMode mode) {
  int flags = O_CLOEXEC | (mode == BlockMode::kRead ? O_RDONLY : O_RDWR);
  if (mode == BlockMode::kCreate) flags |= O_CREAT | O_TRUNC;
  const int fd = ::open(name.c_str(), flags, 0644);
  if (fd >= 0) return BlockFilePtr(std::make_unique<SystemBlockFile>(name, fd));
  if (errno == ENOENT && mode != BlockMode::kCreate) {
    return Status(ErrorCode::kNotFound, name + " is missing");
  }
  return block_file_error(name, errno);
}

Status write_zeros(BlockFile& file, std::uint64_t offset, std::uint64_t bytes) {
  // Linux caches a file in units as large as the write that made them, and every later write and
  // sync walks a whole unit. So these writes are small.
  static constexpr std::array<char, 32768> kZeros{};
  for (std::uint64_t at = 0; at < bytes; at += kZeros.size()) {
    const std::string_view part(kZeros.data(), std::min<std::uint64_t>(kZeros.size(), bytes - at));
    BATON_RETURN_IF_ERROR(file.write_at(offset + at, std::span(&part, 1)));
  }
  return {};
}

bool is_lack_of_room(const Status& status) {
  return is_lack_of_space(status) || is_system_error(status, std::errc::file_too_large);
}

}  // namespace baton

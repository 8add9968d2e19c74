#include "common/storage/files/durable_env.h"

#include <atomic>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <utility>
#include <vector>

#include <dirent.h>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/storage/files/table_file.h"

namespace baton {
namespace {

std::string parent_of(const std::string& name) {
  const std::size_t slash = name.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : name.substr(0, slash);
}

leveldb::Status sync_directory_of_system(const std::string& directory) {
  const int fd = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return leveldb::Status::IOError(directory, std::strerror(errno));
  const int result = ::fsync(fd);
  const int error = errno;
  ::close(fd);
  return result == 0 ? leveldb::Status::OK()
                     : leveldb::Status::IOError(directory, std::strerror(error));
}

// Returns all zeros on error.
struct statvfs facts_of_system(const std::string& directory) {
  struct statvfs facts{};
  if (::statvfs(directory.c_str(), &facts) != 0) facts = {};
  return facts;
}

// How many more files this process may keep open for reading.
std::atomic<std::int64_t> open_files_left = 500;
std::atomic<std::int64_t> open_files_max = 500;

// LevelDB's own listing takes an error for the end. It would then miss its log, and remove it unread.
leveldb::Status list_directory(const std::string& directory, std::vector<std::string>& names) {
  names.clear();
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(::opendir(directory.c_str()), ::closedir);
  while (stream) {
    errno = 0;
    const dirent* entry = ::readdir(stream.get());
    if (entry == nullptr) break;
    names.emplace_back(entry->d_name);
  }
  const int error = errno;
  if (error == 0) return leveldb::Status::OK();
  names.clear();
  return error == ENOENT ? leveldb::Status::NotFound(directory, std::strerror(error))
                         : leveldb::Status::IOError(directory, std::strerror(error));
}

int open_to_read(const std::string& name) { return ::open(name.c_str(), O_RDONLY | O_CLOEXEC); }

// Reads with pread. LevelDB's default uses mmap, which turns a read error into a crash and makes
// the daemon's memory use appear to grow with its files.
class PreadFile final : public leveldb::RandomAccessFile {
 public:
  // Takes ownership of `fd`. If too many files are open, closes it and reopens it for each read.
  PreadFile(std::string name, int fd) : name_(std::move(name)), fd_(fd) {
    if (open_files_left.fetch_sub(1) > 0) return;
    open_files_left.fetch_add(1);
    ::close(std::exchange(fd_, kNotKept));
  }
  ~PreadFile() override {
    if (fd_ == kNotKept) return;
    ::close(fd_);
    open_files_left.fetch_add(1);
  }
  PreadFile(const PreadFile&) = delete;
  PreadFile& operator=(const PreadFile&) = delete;

  leveldb::Status Read(std::uint64_t offset, std::size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    if (fd_ != kNotKept) return read_from(fd_, offset, size, result, scratch);
    const int fd = open_to_read(name_);
    if (fd < 0) return leveldb::Status::IOError(name_, std::strerror(errno));
    leveldb::Status status = read_from(fd, offset, size, result, scratch);
    ::close(fd);
    return status;
  }

 private:
  static constexpr int kNotKept = -1;

  leveldb::Status read_from(int fd, std::uint64_t offset, std::size_t size, leveldb::Slice* result,
                            char* scratch) const {
    std::size_t got = 0;
    while (got < size) {
      const ssize_t read = ::pread(fd, scratch + got, size - got, static_cast<off_t>(offset + got));
      if (read < 0 && errno == EINTR) continue;
      if (read < 0) return leveldb::Status::IOError(name_, std::strerror(errno));
      if (read == 0) break;
      got += static_cast<std::size_t>(read);
    }
    *result = leveldb::Slice(scratch, got);
    return leveldb::Status::OK();
  }

  const std::string name_;
  int fd_;
};

}  // namespace

// Remembers the first failure. Shared with the open files, which may outlive the env's last call.
class DurableEnv::Latch {
 public:
  [[nodiscard]] leveldb::Status check() const {
    if (!failed_.load(std::memory_order_acquire)) return leveldb::Status::OK();
    return leveldb::Status::IOError("the store has stopped", failure().message());
  }

  [[nodiscard]] Status failure() const {
    const std::lock_guard lock(mutex_);
    return failure_;
  }

  // Returns `status`, and records it if it is the first failure.
  leveldb::Status note(leveldb::Status status) {
    if (!status.ok()) fail(Status(ErrorCode::kUnavailable, status.ToString()));
    return status;
  }

  Status note(Status status, bool may_lack_room) {
    if (!status.ok() && !(may_lack_room && is_lack_of_room(status))) fail(status);
    return status;
  }

  void note_damage(const std::string& where) {
    const std::lock_guard lock(mutex_);
    damage_seen_ = where;
  }
  [[nodiscard]] std::string damage_seen() const {
    const std::lock_guard lock(mutex_);
    return damage_seen_;
  }

  void note_correction(const std::string& file, std::uint64_t byte) {
    {
      const std::lock_guard lock(mutex_);
      if (!corrections_.emplace(file, byte).second) return;
    }
    if (logger_ == nullptr) return;
    logger_->warn("flipped bit corrected", {kv("file", file), kv("byte", byte),
                                            kv("hint", "nothing was lost, but check the disk")});
  }
  [[nodiscard]] Corrections corrections() const {
    const std::lock_guard lock(mutex_);
    return corrections_;
  }
  void log_corrections_to(Logger& logger) { logger_ = &logger; }

  template <class Outcome>
  Outcome note_read(Outcome outcome) {
    if (!outcome.ok()) ++failed_reads_;
    return outcome;
  }
  [[nodiscard]] std::uint64_t failed_reads() const { return failed_reads_; }

  void add_listener(std::function<void(const Status&)> listener) {
    {
      const std::lock_guard lock(mutex_);
      if (failure_.ok()) {
        listeners_.push_back(std::move(listener));
        return;
      }
    }
    listener(failure());
  }

 private:
  void fail(Status failure) {
    std::vector<std::function<void(const Status&)>> listeners;
    {
      const std::lock_guard lock(mutex_);
      if (!failure_.ok()) return;
      failure_ = failure;
      listeners.swap(listeners_);
    }
    failed_.store(true, std::memory_order_release);
    for (const auto& listener : listeners) listener(failure);
  }

  mutable std::mutex mutex_;
  Status failure_;
  std::string damage_seen_;
  Corrections corrections_;
  Logger* logger_ = nullptr;
  std::vector<std::function<void(const Status&)>> listeners_;
  std::atomic<bool> failed_ = false;
  std::atomic<std::uint64_t> failed_reads_ = 0;
};

class DurableEnv::File final : public leveldb::WritableFile {
 public:
  File(std::unique_ptr<leveldb::WritableFile> base, std::shared_ptr<Latch> latch)
      : base_(std::move(base)), latch_(std::move(latch)) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    return guarded([&] { return base_->Append(data); });
  }
  leveldb::Status Close() override {
    return guarded([&] { return base_->Close(); });
  }
  leveldb::Status Flush() override {
    return guarded([&] { return base_->Flush(); });
  }
  leveldb::Status Sync() override {
    return guarded([&] { return base_->Sync(); });
  }

 private:
  template <class Operation>
  leveldb::Status guarded(Operation operation) {
    leveldb::Status stopped = latch_->check();
    return stopped.ok() ? latch_->note(operation()) : stopped;
  }

  std::unique_ptr<leveldb::WritableFile> base_;
  std::shared_ptr<Latch> latch_;
};

class DurableEnv::WholeFile final : public leveldb::SequentialFile {
 public:
  WholeFile(std::unique_ptr<leveldb::SequentialFile> base, std::shared_ptr<Latch> latch)
      : base_(std::move(base)), latch_(std::move(latch)) {}

  leveldb::Status Read(std::size_t size, leveldb::Slice* result, char* scratch) override {
    return latch_->note(latch_->note_read(base_->Read(size, result, scratch)));
  }
  leveldb::Status Skip(std::uint64_t size) override { return latch_->note(base_->Skip(size)); }

 private:
  std::unique_ptr<leveldb::SequentialFile> base_;
  std::shared_ptr<Latch> latch_;
};

class DurableEnv::FileParts final : public leveldb::RandomAccessFile {
 public:
  FileParts(std::unique_ptr<leveldb::RandomAccessFile> base, std::shared_ptr<Latch> latch)
      : base_(std::move(base)), latch_(std::move(latch)) {}

  leveldb::Status Read(std::uint64_t offset, std::size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    return latch_->note_read(base_->Read(offset, size, result, scratch));
  }

 private:
  std::unique_ptr<leveldb::RandomAccessFile> base_;
  std::shared_ptr<Latch> latch_;
};

class DurableEnv::Blocks final : public BlockFile {
 public:
  Blocks(BlockFilePtr base, std::shared_ptr<Latch> latch, bool preparing)
      : base_(std::move(base)), latch_(std::move(latch)), preparing_(preparing) {}

  Status write_at(std::uint64_t offset, std::span<const std::string_view> parts) override {
    return guarded([&] { return base_->write_at(offset, parts); });
  }
  Status sync() override {
    return guarded([&] { return base_->sync(); });
  }
  Status truncate(std::uint64_t bytes) override {
    return guarded([&] { return base_->truncate(bytes); });
  }
  Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) const override {
    return latch_->note_read(base_->read_at(offset, into));
  }
  Result<std::uint64_t> size() const override { return base_->size(); }
  void drop_cached_pages() const override { base_->drop_cached_pages(); }

 private:
  template <class Operation>
  Status guarded(Operation operation) {
    BATON_RETURN_IF_ERROR(from_leveldb(latch_->check()));
    return latch_->note(operation(), preparing_);
  }

  const BlockFilePtr base_;
  const std::shared_ptr<Latch> latch_;
  const bool preparing_;
};

DurableEnv::DurableEnv(leveldb::Env& base)
    : EnvWrapper(&base),
      extras_(dynamic_cast<EnvExtras*>(&base)),
      latch_(std::make_shared<Latch>()) {}

DurableEnv::~DurableEnv() = default;

void DurableEnv::add_on_failed(std::function<void(const Status&)> on_failed) {
  latch_->add_listener(std::move(on_failed));
}

Status DurableEnv::failure() const { return latch_->failure(); }

void DurableEnv::stop(const Status& why) {
  static_cast<void>(latch_->note(why, /*may_lack_room=*/false));
}

std::string DurableEnv::damage_seen() const { return latch_->damage_seen(); }

void DurableEnv::note_correction(const std::string& file, std::uint64_t byte) {
  latch_->note_correction(file, byte);
}

DurableEnv::Corrections DurableEnv::corrections() const { return latch_->corrections(); }

void DurableEnv::log_corrections_to(Logger& logger) { latch_->log_corrections_to(logger); }

std::uint64_t DurableEnv::failed_reads() const { return latch_->failed_reads(); }

std::uint64_t DurableEnv::free_bytes(const std::string& directory) const {
  if (extras_ != nullptr) return extras_->free_bytes(directory);
  const struct statvfs facts = facts_of_system(directory);
  return std::uint64_t{facts.f_bavail} * facts.f_frsize;
}

std::uint64_t DurableEnv::total_bytes(const std::string& directory) const {
  if (extras_ != nullptr) return extras_->total_bytes(directory);
  const struct statvfs facts = facts_of_system(directory);
  return std::uint64_t{facts.f_blocks} * facts.f_frsize;
}

bool DurableEnv::allocate(const std::string& name, std::uint64_t bytes) const {
  if (extras_ != nullptr) return false;
  if (bytes == 0) return ::unlink(name.c_str()) == 0;
  const int fd = ::open(name.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return false;
  // The file's size stays 0, so a backup has nothing to copy.
  const int result = ::fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(bytes));
  ::close(fd);
  return result == 0;
}

leveldb::Status DurableEnv::sync_directory(const std::string& directory) {
  if (leveldb::Status stopped = latch_->check(); !stopped.ok()) return stopped;
  return latch_->note(extras_ != nullptr ? extras_->sync_directory(directory)
                                         : sync_directory_of_system(directory));
}

Status DurableEnv::ensure_directory(const std::string& directory) {
  return from_leveldb(FileExists(directory) ? sync_directory(parent_of(directory))
                                            : CreateDir(directory));
}

Result<BlockFilePtr> DurableEnv::open_block_file(const std::string& name, BlockMode mode) {
  Result<BlockFilePtr> file = open_blocks(name, mode, /*preparing=*/false);
  if (file.ok() && mode == BlockMode::kCreate) {
    BATON_RETURN_IF_ERROR(from_leveldb(sync_directory(parent_of(name))));
  }
  return file;
}

Result<BlockFilePtr> DurableEnv::begin_preparing(const std::string& name, BlockMode mode) {
  return open_blocks(name, mode, /*preparing=*/true);
}

// A missing file is no failed read.
template <class Outcome>
Outcome DurableEnv::note_opening(const std::string& name, Outcome outcome) {
  if (outcome.ok() || !FileExists(name)) return outcome;
  return latch_->note_read(std::move(outcome));
}

Result<BlockFilePtr> DurableEnv::open_blocks(const std::string& name, BlockMode mode,
                                             bool preparing) {
  const bool creates = mode == BlockMode::kCreate;
  if (creates) BATON_RETURN_IF_ERROR(from_leveldb(latch_->check()));
  Result<BlockFilePtr> file = extras_ != nullptr ? extras_->open_block_file(name, mode)
                                                 : open_block_file_of_system(name, mode);
  if (!file.ok())
    return creates ? latch_->note(file.status(), preparing) : note_opening(name, file.status());
  return BlockFilePtr(std::make_unique<Blocks>(std::move(file).value(), latch_, preparing));
}

leveldb::Status DurableEnv::NewSequentialFile(const std::string& name,
                                              leveldb::SequentialFile** result) {
  const leveldb::Status opened = note_opening(name, target()->NewSequentialFile(name, result));
  if (opened.IsNotFound()) return opened;
  if (!opened.ok()) return latch_->note(opened);
  std::unique_ptr<leveldb::SequentialFile> file(*result);
  *result = new WholeFile(std::move(file), latch_);  // LevelDB's interface: the caller owns it
  return leveldb::Status::OK();
}

leveldb::Status DurableEnv::NewWritableFile(const std::string& name,
                                            leveldb::WritableFile** result) {
  *result = nullptr;
  if (leveldb::Status stopped = latch_->check(); !stopped.ok()) return stopped;
  return wrap(target()->NewWritableFile(name, result), name, result);
}

leveldb::Status DurableEnv::NewAppendableFile(const std::string& name,
                                              leveldb::WritableFile** result) {
  *result = nullptr;
  if (leveldb::Status stopped = latch_->check(); !stopped.ok()) return stopped;
  return wrap(target()->NewAppendableFile(name, result), name, result);
}

leveldb::Status DurableEnv::wrap(leveldb::Status created, const std::string& name,
                                 leveldb::WritableFile** result) {
  if (!created.ok()) return latch_->note(created);
  std::unique_ptr<leveldb::WritableFile> file(*result);
  *result = nullptr;
  if (leveldb::Status synced = sync_directory(parent_of(name)); !synced.ok()) return synced;
  *result = new File(std::move(file), latch_);  // LevelDB's interface: the caller owns it
  return leveldb::Status::OK();
}

leveldb::Status DurableEnv::NewRandomAccessFile(const std::string& name,
                                                leveldb::RandomAccessFile** result) {
  *result = nullptr;
  std::unique_ptr<leveldb::RandomAccessFile> file;
  if (leveldb::Status opened = note_opening(name, open_for_reading(name, file)); !opened.ok())
    return opened;
  file = std::make_unique<FileParts>(std::move(file), latch_);
  if (!is_table_name(name)) {
    *result = file.release();  // LevelDB's interface: the caller owns it
    return leveldb::Status::OK();
  }
  std::uint64_t bytes = 0;
  if (leveldb::Status sized = GetFileSize(name, &bytes); !sized.ok()) return sized;
  return open_table_file(
      name, bytes, std::move(file),
      [latch = latch_](const std::string& where) { latch->note_damage(where); },
      [latch = latch_, name](std::uint64_t byte) { latch->note_correction(name, byte); }, result);
}

// Reports a missing table as an I/O error. LevelDB would pass NotFound on as if the key did not
// exist.
leveldb::Status DurableEnv::open_for_reading(const std::string& name,
                                             std::unique_ptr<leveldb::RandomAccessFile>& file) {
  if (extras_ != nullptr) {
    leveldb::RandomAccessFile* opened = nullptr;
    const leveldb::Status status = target()->NewRandomAccessFile(name, &opened);
    file.reset(opened);
    return status.IsNotFound() ? leveldb::Status::IOError(name, "it is missing") : status;
  }
  const int fd = open_to_read(name);
  if (fd < 0) return leveldb::Status::IOError(name, std::strerror(errno));
  file = std::make_unique<PreadFile>(name, fd);
  return leveldb::Status::OK();
}

bool DurableEnv::FileExists(const std::string& name) {
  if (extras_ != nullptr) return target()->FileExists(name);
  if (::access(name.c_str(), F_OK) == 0) return true;
  const int error = errno;
  return error != ENOENT && error != ENOTDIR && error != ENAMETOOLONG && error != ELOOP;
}

leveldb::Status DurableEnv::GetChildren(const std::string& directory,
                                        std::vector<std::string>* names) {
  return note_opening(directory, extras_ != nullptr ? target()->GetChildren(directory, names)
                                                    : list_directory(directory, *names));
}

leveldb::Status DurableEnv::GetFileSize(const std::string& name, std::uint64_t* bytes) {
  return note_opening(name, target()->GetFileSize(name, bytes));
}

leveldb::Status DurableEnv::RemoveFile(const std::string& name) {
  if (leveldb::Status stopped = latch_->check(); !stopped.ok()) return stopped;
  leveldb::Status removed = target()->RemoveFile(name);
  if (removed.IsNotFound()) return removed;
  latch_->note(removed);
  return removed.ok() ? sync_directory(parent_of(name)) : removed;
}

leveldb::Status DurableEnv::RenameFile(const std::string& from, const std::string& to) {
  if (leveldb::Status stopped = latch_->check(); !stopped.ok()) return stopped;
  leveldb::Status renamed = latch_->note(target()->RenameFile(from, to));
  return renamed.ok() ? sync_directory(parent_of(to)) : renamed;
}

leveldb::Status DurableEnv::CreateDir(const std::string& name) {
  if (leveldb::Status stopped = latch_->check(); !stopped.ok()) return stopped;
  leveldb::Status created = target()->CreateDir(name);
  if (created.ok()) return sync_directory(parent_of(name));
  // An existing directory must not stop the store, because LevelDB always tries to create its own.
  return target()->FileExists(name) ? created : latch_->note(created);
}

void keep_tables_open(std::size_t tables) {
  const auto wanted = static_cast<std::int64_t>(tables);
  open_files_left.fetch_add(wanted - open_files_max.exchange(wanted));
}

Status from_leveldb(const leveldb::Status& status) {
  if (status.ok()) return {};
  if (status.IsNotFound()) return Status(ErrorCode::kNotFound, status.ToString());
  if (status.IsCorruption()) return Status(ErrorCode::kDataLoss, status.ToString());
  return Status(ErrorCode::kUnavailable, status.ToString());
}

Status write_file_atomically(DurableEnv& env, const std::string& name, const std::string& scratch,
                             std::string_view data) {
  leveldb::WritableFile* opened = nullptr;
  BATON_RETURN_IF_ERROR(from_leveldb(env.NewWritableFile(scratch, &opened)));
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  BATON_RETURN_IF_ERROR(from_leveldb(file->Append(leveldb::Slice(data.data(), data.size()))));
  BATON_RETURN_IF_ERROR(from_leveldb(file->Sync()));
  BATON_RETURN_IF_ERROR(from_leveldb(file->Close()));
  return from_leveldb(env.RenameFile(scratch, name));
}

}  // namespace baton

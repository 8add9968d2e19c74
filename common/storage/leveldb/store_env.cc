#include "common/storage/leveldb/store_env.h"

#include <algorithm>
#include <utility>

#include "common/storage/files/table_file.h"

namespace baton {

// A file that LevelDB writes. For a table, `copy` receives all appended data, because LevelDB reads
// a table as soon as it is closed. Other files are read only at the next start.
class StoreEnv::Writer final : public leveldb::WritableFile {
 public:
  Writer(StoreEnv& env, std::string name, std::unique_ptr<leveldb::WritableFile> file,
         std::shared_ptr<std::string> copy)
      : env_(env), name_(std::move(name)), file_(std::move(file)), copy_(std::move(copy)) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    if (copy_) copy_->append(data.data(), data.size());
    return on_disk([&] { return file_->Append(data); });
  }
  leveldb::Status Flush() override {
    return on_disk([&] { return file_->Flush(); });
  }
  leveldb::Status Sync() override {
    return on_disk([&] { return file_->Sync(); });
  }
  leveldb::Status Close() override {
    leveldb::Status status = on_disk([&] { return file_->Close(); });
    if (copy_) env_.closed(name_);
    return status;
  }

 private:
  template <class Operation>
  leveldb::Status on_disk(Operation operation) {
    return env_.in_memory() ? leveldb::Status::OK() : env_.judge(operation());
  }

  StoreEnv& env_;
  const std::string name_;
  const std::unique_ptr<leveldb::WritableFile> file_;  // null if created in memory
  const std::shared_ptr<std::string> copy_;
};

class StoreEnv::MemoryFile final : public leveldb::RandomAccessFile {
 public:
  explicit MemoryFile(Bytes bytes) : bytes_(std::move(bytes)) {}

  leveldb::Status Read(std::uint64_t offset, std::size_t size, leveldb::Slice* result,
                       char* /*scratch*/) const override {
    const std::size_t from = std::min<std::size_t>(offset, bytes_->size());
    *result = leveldb::Slice(bytes_->data() + from, std::min(size, bytes_->size() - from));
    return leveldb::Status::OK();
  }

 private:
  const Bytes bytes_;
};

bool StoreEnv::begin_compaction() {
  const std::lock_guard lock(mutex_);
  compacting_ = true;
  // Later failures are hidden from LevelDB. This check catches any that it has already seen.
  if (base_.failure().ok()) return true;
  compacting_ = false;
  return false;
}

void StoreEnv::end_compaction() {
  const std::lock_guard lock(mutex_);
  compacting_ = false;
}

std::uint64_t StoreEnv::logs_begun() const {
  const std::lock_guard lock(mutex_);
  return logs_begun_;
}

bool StoreEnv::in_memory() const {
  const std::lock_guard lock(mutex_);
  return in_memory_;
}

leveldb::Status StoreEnv::judge(const leveldb::Status& status) {
  if (status.ok()) return status;
  const std::lock_guard lock(mutex_);
  in_memory_ = in_memory_ || compacting_;
  return in_memory_ ? leveldb::Status::OK() : status;
}

void StoreEnv::closed(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (!in_memory_) tables_.erase(name);  // the copy on disk is complete
}

StoreEnv::Bytes StoreEnv::find(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  const auto found = tables_.find(name);
  return found == tables_.end() ? nullptr : found->second;
}

leveldb::Status StoreEnv::NewWritableFile(const std::string& name, leveldb::WritableFile** result) {
  *result = nullptr;
  leveldb::WritableFile* opened = nullptr;
  if (!in_memory()) {
    if (leveldb::Status status = judge(base_.NewWritableFile(name, &opened)); !status.ok()) {
      return status;
    }
  }
  std::unique_ptr<leveldb::WritableFile> file(opened);
  std::shared_ptr<std::string> copy;
  const std::lock_guard lock(mutex_);
  if (name.ends_with(".log")) ++logs_begun_;
  if ((compacting_ || in_memory_) && is_table_name(name)) {
    copy = std::make_shared<std::string>();
    tables_[name] = copy;
  }
  // LevelDB's interface: the caller owns it.
  *result = new Writer(*this, name, std::move(file), std::move(copy));
  return leveldb::Status::OK();
}

leveldb::Status StoreEnv::NewRandomAccessFile(const std::string& name,
                                              leveldb::RandomAccessFile** result) {
  if (Bytes bytes = find(name)) {
    *result = new MemoryFile(std::move(bytes));  // LevelDB's interface: the caller owns it
    return leveldb::Status::OK();
  }
  return base_.NewRandomAccessFile(name, result);
}

leveldb::Status StoreEnv::GetFileSize(const std::string& name, std::uint64_t* size) {
  const Bytes bytes = find(name);
  if (!bytes) return base_.GetFileSize(name, size);
  *size = bytes->size();
  return leveldb::Status::OK();
}

leveldb::Status StoreEnv::RemoveFile(const std::string& name) {
  if (!in_memory()) {
    const leveldb::Status removed = base_.RemoveFile(name);
    return removed.IsNotFound() ? removed : judge(removed);
  }
  const std::lock_guard lock(mutex_);
  tables_.erase(name);
  return leveldb::Status::OK();
}

leveldb::Status StoreEnv::RenameFile(const std::string& from, const std::string& to) {
  return in_memory() ? leveldb::Status::OK() : judge(base_.RenameFile(from, to));
}

}  // namespace baton

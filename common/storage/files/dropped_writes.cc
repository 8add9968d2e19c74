#include "common/storage/files/dropped_writes.h"

#include <algorithm>

namespace baton {

Status DroppedWrites::keep(const std::string& file, std::uint64_t position,
                           std::string_view bytes) {
  if (before_) BATON_RETURN_IF_ERROR(before_());
  BATON_ASSIGN_OR_RETURN(const std::string path,
                         save(file.substr(file.rfind('/') + 1), position, bytes));
  writes_.push_back({file, position, path});
  return {};
}

Status DroppedWrites::keep_entries(const std::string& name, std::uint64_t first,
                                   std::string_view bytes) {
  BATON_ASSIGN_OR_RETURN(const std::string path, save(name, first, bytes));
  if (logger_ == nullptr) return {};
  logger_->warn("conflicting write dropped",
                {kv("kept", path),
                 kv("hint",
                    "the leader lacks these entries; if a data directory was put back or lost, "
                    "confirmed work may be lost; see docs/runbooks/write-dropped.md")});
  return {};
}

Result<std::string> DroppedWrites::save(const std::string& name, std::uint64_t position,
                                        std::string_view bytes) {
  BATON_ASSIGN_OR_RETURN(const std::vector<File> kept, list());
  std::uint64_t kept_bytes = 0;
  for (const File& other : kept) kept_bytes += other.bytes;
  std::string path = folder_ + "/" + name + ".from-" + std::to_string(position);
  if (!env_.FileExists(path) && (kept.size() >= kFilesMax || kept_bytes >= kBytesMax)) {
    path = folder_ + kNotKept;
    bytes = {};
  }

  BATON_RETURN_IF_ERROR(env_.ensure_directory(folder_));
  if (env_.FileExists(path)) {
    std::uint64_t size = 0;
    BATON_RETURN_IF_ERROR(from_leveldb(env_.GetFileSize(path, &size)));  // It may only seem so.
    // A killed process may not have synced the name.
    BATON_RETURN_IF_ERROR(from_leveldb(env_.sync_directory(folder_)));
    return path;
  }
  const Status written = write_file_atomically(env_, path, scratch_, bytes);
  // Half a copy would hold the last free bytes of a full disk.
  if (!written.ok()) env_.target()->RemoveFile(scratch_);
  BATON_RETURN_IF_ERROR(written);
  return path;
}

Status DroppedWrites::tidy() {
  return env_.FileExists(scratch_) ? from_leveldb(env_.RemoveFile(scratch_)) : Status();
}

void DroppedWrites::log_to(Logger& logger) {
  logger_ = &logger;
  for (const Write& write : writes_) {
    logger.warn("unfinished write dropped",
                {kv("file", write.file), kv("byte", write.position), kv("kept", write.kept_in),
                 kv("hint",
                    "this is normal after a power cut, but otherwise tasks may be lost; see "
                    "docs/runbooks/write-dropped.md")});
  }
}

Result<std::vector<DroppedWrites::File>> DroppedWrites::list() const {
  std::vector<std::string> names;
  if (env_.FileExists(folder_))
    BATON_RETURN_IF_ERROR(from_leveldb(env_.GetChildren(folder_, &names)));
  std::ranges::sort(names);
  std::vector<File> files;
  for (const std::string& name : names) {
    File file{folder_ + "/" + name};
    if (name == "." || name == ".." || file.path == scratch_) continue;
    if (env_.GetFileSize(file.path, &file.bytes).ok()) files.push_back(file);
  }
  return files;
}

}  // namespace baton

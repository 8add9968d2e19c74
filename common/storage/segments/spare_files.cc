#include "common/storage/segments/spare_files.h"

#include "common/storage/files/disk_room.h"

namespace baton {

void SpareFiles::add(std::string path) {
  std::uint64_t size = 0;
  if (!env_.GetFileSize(path, &size).ok()) return;  // the next open looks again
  const std::lock_guard lock(mutex_);
  spares_.push_back({std::move(path), size});
  for (const auto& [log, on_added] : watchers_) on_added();
}

// The newest spare is the most likely to be in the page cache, where overwriting needs no read.
std::optional<SpareFiles::Spare> SpareFiles::take() {
  const std::lock_guard lock(mutex_);
  if (spares_.empty()) return std::nullopt;
  Spare spare = std::move(spares_.back());
  spares_.pop_back();
  return spare;
}

Status SpareFiles::shrink(std::size_t kept) {
  while (count() > kept || (count() > 0 && room().is_short)) {
    const std::optional<Spare> spare = take();
    if (!spare) break;
    const leveldb::Status removed = env_.RemoveFile(spare->path);
    if (!removed.IsNotFound()) BATON_RETURN_IF_ERROR(from_leveldb(removed));
  }
  return {};
}

std::size_t SpareFiles::count() const {
  const std::lock_guard lock(mutex_);
  return spares_.size();
}

void SpareFiles::set_floor(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  floor_ = bytes;
}

SpareFiles::Room SpareFiles::room() const {
  const std::uint64_t free = env_.free_bytes(on_disk_);
  const std::uint64_t usual = disk_floor(env_.total_bytes(on_disk_));
  const std::lock_guard lock(mutex_);
  const std::uint64_t floor = floor_.value_or(usual);
  return {free, free < floor || free - floor < usual / 8};
}

void SpareFiles::watch(std::uint32_t log, Closure on_added) {
  const std::lock_guard lock(mutex_);
  watchers_.erase(log);
  if (on_added) watchers_.emplace(log, std::move(on_added));
}

}  // namespace baton

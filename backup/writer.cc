#include "backup/writer.h"

#include <algorithm>

#include "backup/disk.h"
#include "center/storage/archive/archive_segment.h"
#include "common/base/system_errors.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::backup {
namespace {

bool can_stand_for(const v1::BackupFile& present, const v1::BackupFile& wanted) {
  return !wanted.fingerprint().empty() && present.fingerprint() == wanted.fingerprint() &&
         (wanted.bytes() == 0 || present.bytes() == wanted.bytes());
}

Status not_kept(const std::string& what) {
  return {ErrorCode::kUnavailable, "the backup's disk does not return what was written: " + what};
}

Status remove_if_present(leveldb::Env& env, const std::string& path) {
  return env.FileExists(path) ? from_leveldb(env.RemoveFile(path)) : Status();
}

// The manifest goes first, so that what an interruption leaves counts as unfinished.
Status remove_locked_files(leveldb::Env& env, const std::string& directory) {
  const std::string folder = directory + "/";
  BATON_RETURN_IF_ERROR(remove_if_present(env, folder + kManifestFile));
  std::vector<std::string> names;
  BATON_RETURN_IF_ERROR(from_leveldb(env.GetChildren(directory, &names)));
  for (const std::string& name : names) {
    if (is_data_file(name) || name == kManifestScratchFile)
      BATON_RETURN_IF_ERROR(remove_if_present(env, folder + name));
  }
  return {};
}

// Also ends the lock.
Status remove_locked_backup(leveldb::Env& env, const std::string& directory,
                            leveldb::FileLock* lock) {
  const Status removed = remove_locked_files(env, directory);
  env.UnlockFile(lock);
  return removed.ok() ? remove_if_present(env, directory + "/" + kUnfinishedFile) : removed;
}

Status lock_backup(leveldb::Env& env, const std::string& directory, leveldb::FileLock*& lock) {
  const std::string path = directory + "/" + kUnfinishedFile;
  const bool existed = env.FileExists(path);
  // rclone stores a file that nobody wrote to some time after it is closed, even if it was removed by
  // then. A failure is no obstacle: locking creates the file too, and that works on a full disk.
  if (!existed) leveldb::WriteStringToFile(&env, "This backup is not complete.\n", path);
  Status locked = from_leveldb(env.LockFile(path, &lock));
  if (locked.ok() || !env.FileExists(path)) return locked;
  const bool is_held = is_system_error(locked, std::errc::resource_unavailable_try_again) ||
                       is_system_error(locked, std::errc::permission_denied) ||
                       locked.message().ends_with("already held by process");
  if (!is_held) {
    if (!existed) BATON_RETURN_IF_ERROR(remove_if_present(env, path));
    return {locked.code(), "files in " + directory + " cannot be locked: " + locked.message()};
  }
  return {ErrorCode::kConflict,
          "another backup is being written to " + directory + " (" + locked.message() + ")"};
}

// Some shares cannot sync a directory, and a backup's parent need not be readable. The DurableEnv is a
// new one, because any failure stops it.
Status sync_directory_if_possible(leveldb::Env& env, const std::string& directory) {
  const Status synced = from_leveldb(DurableEnv(env).sync_directory(directory));
  return is_system_error(synced, std::errc::invalid_argument) ? Status() : synced;
}

Status ensure_backup_directory(leveldb::Env& env, const std::string& directory) {
  const Status ensured = DurableEnv(env).ensure_directory(directory);
  const bool cannot_sync = is_system_error(ensured, std::errc::invalid_argument) ||
                           is_system_error(ensured, std::errc::permission_denied);
  return cannot_sync && env.FileExists(directory) ? Status() : ensured;
}

}  // namespace

bool is_empty_directory(leveldb::Env& env, const std::string& directory) {
  std::vector<std::string> names;
  return env.GetChildren(directory, &names).ok() &&
         std::ranges::all_of(names, [](const std::string& name) {
           return name == "." || name == ".." || name == "lost+found";
         });
}

Status remove_backup_files(leveldb::Env& env, const std::string& directory) {
  leveldb::FileLock* lock = nullptr;
  BATON_RETURN_IF_ERROR(lock_backup(env, directory, lock));
  return remove_locked_backup(env, directory, lock);
}

Status Writer::begin() {
  if (!options_.since.empty()) {
    BATON_ASSIGN_OR_RETURN(Reader older, Reader::open(base_, options_.since));
    for (const v1::BackupFile* file : files_of(older_.emplace(std::move(older)).manifest()))
      older_files_[file->name()] = file;
  }
  BATON_RETURN_IF_ERROR(ensure_backup_directory(base_, options_.directory));
  reserve_ = disk_reserve(env_, options_.directory);
  if (!is_empty_directory(base_, options_.directory))
    return {ErrorCode::kConflict,
            options_.directory + " is not an empty directory; give each backup a new one"};
  return lock_backup(base_, options_.directory, lock_);
}

void Writer::check_older(const v1::BackupManifest& offer) {
  if (!older_) return;
  const v1::BackupManifest& older = older_->manifest();
  const bool is_foreign = from_wire(older.cluster()) != from_wire(offer.cluster());
  if (!is_foreign && older.generation() == offer.generation()) return;
  warnings_.push_back(options_.since + " is a backup of another " +
                      (is_foreign ? "cluster" : "generation") + ", so everything is fetched");
  older_files_.clear();
  older_.reset();
}

Result<std::optional<std::uint64_t>> Writer::reuse(const v1::BackupFile& file) {
  using Bytes = std::optional<std::uint64_t>;
  if (const auto here = written_.find(file.name());
      here != written_.end() && can_stand_for(here->second, file))
    return Bytes(0);
  const auto found = older_files_.find(file.name());
  if (!older_ || found == older_files_.end() || !can_stand_for(*found->second, file))
    return Bytes();
  const Reader& older = *older_;
  const v1::BackupFile& old = *found->second;
  BATON_RETURN_IF_ERROR(remove(file.name()));
  const bool is_linked = options_.link && options_.link(older.path_of(old), path_of(file.name()));
  if (!is_linked) BATON_RETURN_IF_ERROR(create(file));
  Status copied;
  const Status read = older.read(old, [&](std::string_view piece) {
    if (!is_linked) copied = append(file, piece);
    return copied;
  });
  BATON_RETURN_IF_ERROR(copied);
  if (!read.ok()) {
    warnings_.push_back(read.message() + "; the new backup fetches it anew");
    older_files_.erase(found);
    return Bytes();
  }
  if (!is_linked) BATON_RETURN_IF_ERROR(close(file));
  written_[file.name()] = old;
  return Bytes(old.bytes());
}

Status Writer::remove(const std::string& name) {
  open_.erase(name);
  written_.erase(name);
  return remove_if_present(base_, path_of(name));
}

Status Writer::create(const v1::BackupFile& file) {
  if (!is_data_file(file.name()))
    return {ErrorCode::kInternal, "the cluster offers a file with a strange name"};
  BATON_RETURN_IF_ERROR(remove(file.name()));
  BATON_ASSIGN_OR_RETURN(open_[file.name()], open_for_writing(file.name()));
  return {};
}

Result<Writer::Open> Writer::open_for_writing(const std::string& name) {
  leveldb::WritableFile* created = nullptr;
  BATON_RETURN_IF_ERROR(from_leveldb(base_.NewWritableFile(path_of(name), &created)));
  return Open{std::unique_ptr<leveldb::WritableFile>(created)};
}

Status Writer::append(const v1::BackupFile& file, std::string_view bytes) {
  if (bytes.empty()) return {};
  if (reserve_ > 0 && env_.free_bytes(options_.directory) < reserve_ + bytes.size())
    return {ErrorCode::kUnavailable,
            "the disk of " + options_.directory + " is too full: a backup leaves " +
                std::to_string(reserve_ >> 20) + " MiB free for daemons that share it"};
  return open_.at(file.name()).append(bytes);
}

Status Writer::Open::append(std::string_view piece) {
  checksum.add(piece);
  bytes += piece.size();
  return from_leveldb(file->Append({piece.data(), piece.size()}));
}

Status Writer::close(const v1::BackupFile& file) {
  Open open = std::move(open_.extract(file.name()).mapped());
  BATON_RETURN_IF_ERROR(close_and_confirm(file.name(), open));
  v1::BackupFile& written = written_[file.name()] = file;
  written.set_bytes(open.bytes);
  written.set_sha256(open.checksum.finish());
  return file.name().starts_with("segment-") ? check_segment(written) : Status();
}

// An object store takes the file when it is closed, and tells of a failure only then.
Status Writer::close_and_confirm(const std::string& name, Open& open) {
  BATON_RETURN_IF_ERROR(from_leveldb(open.file->Sync()));
  BATON_RETURN_IF_ERROR(from_leveldb(open.file->Close()));
  open.file.reset();
  const Result<BlockFilePtr> stored = env_.open_block_file(path_of(name), BlockMode::kRead);
  if (!stored.ok()) return not_kept(stored.status().message());
  BATON_ASSIGN_OR_RETURN(const std::uint64_t bytes, stored.value()->size());
  if (bytes != open.bytes)
    return not_kept(path_of(name) + " has " + std::to_string(bytes) + " bytes instead of " +
                    std::to_string(open.bytes));
  // On a machine of the cluster, the daemons have better use for the cache.
  stored.value()->drop_cached_pages();
  return {};
}

// The center sends its files as they are, whereas a manager checks each batch.
Status Writer::check_segment(const v1::BackupFile& file) {
  const std::string path = path_of(file.name());
  const std::uint64_t failed_reads = env_.failed_reads();
  const Result<center::SegmentInfo> info = center::read_segment_info(env_, path);
  Status intact = info.ok() ? center::verify_segment(env_, info.value()) : info.status();
  if (intact.code() != ErrorCode::kDataLoss && intact.code() != ErrorCode::kNotFound) return intact;
  // The center's file is damaged only if the check has read the very bytes that the center sent.
  const Status same = read_checked(env_, path, file, [](std::string_view) { return Status(); });
  if (!same.ok()) return not_kept(same.message());
  if (env_.failed_reads() != failed_reads) return not_kept(path + " cannot always be read");
  damaged_segment_ = std::max(damaged_segment_, file.name());
  return {};
}

Status Writer::finish(v1::BackupManifest& manifest) {
  // An archive has no holes, so it begins after a damaged segment.
  auto& ledger = *manifest.mutable_ledger();
  const auto damaged =
      std::find_if(ledger.begin(), ledger.end(),
                   [this](const v1::BackupFile& file) { return file.name() == damaged_segment_; });
  if (damaged != ledger.end()) {
    ledger.erase(ledger.begin() + 1, damaged + 1);
    manifest.set_damaged_segment(damaged_segment_);
    warnings_.push_back(lack_of_history(manifest));
  }
  const auto complete = [this](v1::BackupFile& file) {
    file = written_.at(file.name());
    written_.erase(file.name());
  };
  for (v1::BackupFile& file : ledger) complete(file);
  for (v1::BackupShard& shard : *manifest.mutable_shard()) {
    for (v1::BackupFile& file : *shard.mutable_file()) complete(file);
  }
  while (!open_.empty() || !written_.empty()) {
    const std::string unlisted = open_.empty() ? written_.begin()->first : open_.begin()->first;
    BATON_RETURN_IF_ERROR(remove(unlisted));
  }
  BATON_RETURN_IF_ERROR(write_manifest(encode_manifest(manifest)));
  unlock();
  // The backup is complete, and nothing that finds this file beside a manifest minds it.
  if (const Status removed = remove(kUnfinishedFile); !removed.ok())
    warnings_.push_back("the backup's lock file cannot be removed: " + removed.message());
  return {};
}

Status Writer::write_manifest(std::string_view bytes) {
  const std::string scratch = path_of(kManifestScratchFile);
  BATON_ASSIGN_OR_RETURN(Open open, open_for_writing(kManifestScratchFile));
  BATON_RETURN_IF_ERROR(open.append(bytes));
  BATON_RETURN_IF_ERROR(close_and_confirm(kManifestScratchFile, open));
  BATON_RETURN_IF_ERROR(sync_directory_if_possible(base_, options_.directory));
  BATON_RETURN_IF_ERROR(from_leveldb(base_.RenameFile(scratch, path_of(kManifestFile))));
  return sync_directory_if_possible(base_, options_.directory);
}

void Writer::discard() {
  if (lock_ == nullptr) return;  // Whatever the directory has is not ours.
  open_.clear();
  const Status removed =
      remove_locked_backup(base_, options_.directory, std::exchange(lock_, nullptr));
  if (!removed.ok())
    warnings_.push_back("the unfinished backup cannot be removed: " + removed.message());
}

void Writer::unlock() {
  if (lock_ != nullptr) base_.UnlockFile(std::exchange(lock_, nullptr));
}

}  // namespace baton::backup

#include "common/storage/data_dir.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/storage/leveldb/wal_check.h"
#include "common/storage/unfinished_restore.h"

namespace baton {
namespace {

constexpr const char* kLock = "LOCK";
constexpr const char* kIdentity = "identity";
constexpr const char* kIdentityScratch = "identity.tmp";
constexpr const char* kStore = "store";
constexpr const char* kBallast = "ballast";

// A compaction temporarily doubles the space of its tables, up to a dozen memtables. On a small
// disk that must fit into the reserve (see disk_room.h).
constexpr std::uint64_t kSmallDisk = std::uint64_t{4} << 30;
constexpr std::size_t kSmallWriteBuffer = std::size_t{4} << 20;
constexpr std::size_t kSmallTable = std::size_t{2} << 20;

// The key under which the store records which data directory it belongs to.
constexpr std::string_view kOwnerKey = "aowner";

// A start turns LevelDB's log into a table and begins a log segment. On a small disk both are small.
std::uint64_t ballast_bytes(std::uint64_t disk_bytes) {
  return std::uint64_t{disk_bytes < kSmallDisk ? 16U : 64U} << 20;
}

Status refuse(ErrorCode code, const std::string& path, const std::string& why,
              ErrorCause cause = ErrorCause::kOther) {
  return Status(code, "the data directory " + path + " " + why, cause);
}

std::string uuid_bytes(const Uuid& uuid) {
  std::string bytes;
  ByteWriter(bytes).uuid(uuid);
  return bytes;
}

std::string directory_above(const std::string& path) {
  std::size_t end = path.find_last_of('/');
  if (end == std::string::npos) return ".";
  while (end > 0 && path[end - 1] == '/') --end;
  return end == 0 ? "/" : path.substr(0, end);
}

// Syncs the parent of `path`, because a process may have been killed between creating the directory
// and syncing its name. An unreadable parent is skipped: it cannot be synced, and a daemon with our
// permissions has created nothing in it.
leveldb::Status settle_directory(DurableEnv& env, const std::string& path) {
  const std::string above = directory_above(path);
  std::vector<std::string> names;
  return env.GetChildren(above, &names).ok() ? env.sync_directory(above) : leveldb::Status::OK();
}

bool is_empty(DurableEnv& env, const std::string& path) {
  std::vector<std::string> names;
  if (!env.GetChildren(path, &names).ok()) return false;
  return std::all_of(names.begin(), names.end(),
                     [](const std::string& name) { return name == "." || name == ".."; });
}

// Creates a directory and any missing parents, and makes each name durable.
leveldb::Status create_directories(DurableEnv& env, const std::string& path) {
  const std::string above = directory_above(path);
  if (above != "." && above != "/") {
    leveldb::Status ready;
    if (!env.FileExists(above)) {
      ready = create_directories(env, above);
    } else if (is_empty(env, above)) {
      ready = settle_directory(env, above);
    }
    if (!ready.ok()) return ready;
  }
  // A center and a manager that start together may both make their common parent.
  const leveldb::Status created = env.CreateDir(path);
  const bool overtaken = !created.ok() && env.failure().ok() && env.FileExists(path);
  return overtaken ? settle_directory(env, path) : created;
}

// Returns true for what a new file system has, and for what a first start can leave before it has
// written the identity. A ballast holds no data.
bool may_precede_creation(const std::string& name) {
  return name == "." || name == ".." || name == "lost+found" || name == kLock ||
         name == kIdentityScratch || name == kBallast;
}

}  // namespace

Result<std::unique_ptr<DataDir>> DataDir::open(DurableEnv& env, std::string path, StoreKind kind,
                                               Random& random) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  std::unique_ptr<DataDir> dir(new DataDir(env, std::move(path)));
  BATON_RETURN_IF_ERROR(dir->lock());
  BATON_RETURN_IF_ERROR(dir->read_identity(kind));
  if (!dir->identity_.store) BATON_RETURN_IF_ERROR(dir->create_identity(kind, random));
  if (env.free_bytes(dir->path_) < ballast_bytes(env.total_bytes(dir->path_)))
    static_cast<void>(env.allocate(dir->file(kBallast), 0));  // There may be none.
  return dir;
}

void DataDir::keep_ballast(const DiskFacts& disk) {
  const std::uint64_t bytes = ballast_bytes(disk.total);
  if (tried_ballast_ || disk.free < bytes + disk_floor(disk.total)) return;
  tried_ballast_ = true;
  static_cast<void>(env_.allocate(file(kBallast), bytes));  // Not every file system can.
}

std::uint64_t DataDir::ballast_size() const {
  std::uint64_t bytes = 0;
  return env_.GetFileSize(file(kBallast), &bytes).ok() ? bytes : 0;
}

Status DataDir::check_present(const DiskFacts& disk) const {
  if (disk.total != 0 || env_.FileExists(file(kIdentity))) return {};
  return {ErrorCode::kDataLoss,
          "the data directory " + path_ + " was deleted, moved or unmounted while it was in use",
          ErrorCause::kDirectoryGone};
}

DataDir::~DataDir() {
  if (lock_ != nullptr) env_.UnlockFile(lock_);
}

Status DataDir::lock() {
  std::vector<std::string> names;
  if (const leveldb::Status listed = env_.GetChildren(path_, &names); !listed.ok()) {
    if (!env_.FileExists(path_)) {
      const leveldb::Status made = create_directories(env_, path_);
      if (!made.ok()) {
        return refuse(ErrorCode::kInvalidArgument, path_, "cannot be created: " + made.ToString(),
                      ErrorCause::kWrongDirectory);
      }
    } else {
      return refuse(ErrorCode::kInvalidArgument, path_,
                    "is not a directory or cannot be read: " + listed.ToString(),
                    ErrorCause::kWrongDirectory);
    }
  }
  if (std::ranges::count(names, kUnfinishedRestoreFile) > 0) {
    return refuse(ErrorCode::kInvalidArgument, path_, "is part of a restore that has not finished",
                  ErrorCause::kRestoreUnfinished);
  }
  const bool ours = std::find(names.begin(), names.end(), kIdentity) != names.end() ||
                    std::find(names.begin(), names.end(), kStore) != names.end();
  std::erase_if(names, may_precede_creation);
  if (!ours && !names.empty()) {
    const std::string more =
        names.size() == 1 ? "" : " and " + std::to_string(names.size() - 1) + " more";
    return refuse(ErrorCode::kInvalidArgument, path_,
                  "is not empty and is not a Baton data directory: it has '" +
                      std::ranges::min(names) + "'" + more + "; use an empty or new directory",
                  ErrorCause::kWrongDirectory);
  }
  const leveldb::Status locked = env_.LockFile(file(kLock), &lock_);
  if (locked.ok()) return {};
  lock_ = nullptr;
  // LevelDB begins with the file's name if it cannot open it, and with "lock" if it cannot lock it.
  if (locked.ToString().starts_with("IO error: " + file(kLock)))
    return refuse(ErrorCode::kUnavailable, path_, "cannot be written: " + locked.ToString());
  return refuse(ErrorCode::kUnavailable, path_,
                "cannot be locked, another process may be using it (" + locked.ToString() + ")",
                ErrorCause::kDirectoryLocked);
}

Status DataDir::read_identity(StoreKind kind) {
  if (!env_.FileExists(file(kIdentity))) {
    if (!env_.FileExists(file(kStore) + "/CURRENT")) return {};
    return refuse(
        ErrorCode::kDataLoss, path_,
        "has lost its file 'identity' but still has a store: put the file back from a backup");
  }
  // A killed process may not have synced the file's name.
  BATON_RETURN_IF_ERROR(from_leveldb(env_.sync_directory(path_)));
  const Result<std::string> bytes = read_file(env_, file(kIdentity));
  if (!bytes.ok()) {
    return refuse(ErrorCode::kInvalidArgument, path_,
                  "has an identity that cannot be read: " + bytes.status().message());
  }
  Result<Identity> identity = decode_identity(bytes.value());
  if (!identity.ok()) {
    return refuse(identity.status().code(), path_,
                  "has an identity that cannot be used: " + identity.status().message());
  }
  if (identity.value().kind != kind) {
    return refuse(ErrorCode::kConflict, path_,
                  "belongs to a " + std::string(to_string(identity.value().kind)) + ", not to a " +
                      std::string(to_string(kind)),
                  ErrorCause::kWrongDirectory);
  }
  identity_ = std::move(identity).value();
  return {};
}

Status DataDir::create_identity(StoreKind kind, Random& random) {
  if (const leveldb::Status settled = settle_directory(env_, path_); !settled.ok()) {
    return refuse(ErrorCode::kUnavailable, path_, "cannot be made durable: " + settled.ToString());
  }
  Identity identity;
  identity.kind = kind;
  identity.store = StoreId(random.uuid());
  return save(identity);
}

Status DataDir::save(const Identity& identity) {
  BATON_RETURN_IF_ERROR(write_identity(identity, ++changes_));
  identity_ = identity;
  return {};
}

std::function<Status()> DataDir::save_later(const Identity& identity) {
  identity_ = identity;
  return [this, identity, change = ++changes_] { return write_identity(identity, change); };
}

Status DataDir::write_identity(const Identity& identity, std::uint64_t change) {
  const std::lock_guard lock(writing_);
  if (change < change_written_) return {};
  BATON_RETURN_IF_ERROR(write_file_atomically(env_, file(kIdentity), file(kIdentityScratch),
                                              encode_identity(identity)));
  change_written_ = change;
  return {};
}

Result<std::unique_ptr<Store>> DataDir::open_store(KvStore::Options options,
                                                   std::function<Status()> before_drop,
                                                   LogSegments::HasOthers has_others) {
  const std::string store_path = file(kStore);
  options.create = !identity_.has_store;
  if (const std::uint64_t total = env_.total_bytes(path_); total > 0 && total < kSmallDisk) {
    options.write_buffer_bytes = std::min(options.write_buffer_bytes, kSmallWriteBuffer);
    options.table_bytes = std::min(options.table_bytes, kSmallTable);
  }
  if (identity_.has_store && !env_.FileExists(store_path + "/CURRENT")) {
    return refuse(ErrorCode::kDataLoss, path_,
                  "has lost its store: the file 'store/CURRENT' is missing");
  }
  BATON_ASSIGN_OR_RETURN(std::unique_ptr<Store> store,
                         Store::open(env_, store_path,
                                     {options, identity_.has_segments(), std::move(before_drop),
                                      std::move(has_others)}));
  const std::string owner = uuid_bytes(identity_.store);
  const Result<std::string> found = store->get(kOwnerKey);
  if (found.ok() && found.value() == owner) {
    // The store belongs to this directory.
  } else if (found.ok()) {
    return refuse(ErrorCode::kConflict, path_, "has the store of another data directory");
  } else if (found.status().code() != ErrorCode::kNotFound) {
    return found.status();
  } else if (identity_.has_store) {
    return refuse(ErrorCode::kDataLoss, path_,
                  "has a store without an owner: it was emptied or replaced");
  } else {
    KvBatch changes;
    changes.put(kOwnerKey, owner);
    BATON_RETURN_IF_ERROR(store->write(changes));
  }
  if (!identity_.has_store) {
    // The store is ready for use. From here on, a missing store means data loss.
    Identity identity = identity_;
    identity.has_store = true;
    BATON_RETURN_IF_ERROR(save(identity));
  }
  return store;
}

Status DataDir::raise_level(Store& store, FeatureLevel level) {
  if (level <= identity_.level) return {};
  const bool had_segments = identity_.has_segments();
  Identity identity = identity_;
  identity.level = level;
  BATON_RETURN_IF_ERROR(save(identity));
  if (!had_segments) store.use_segments();
  return {};
}

}  // namespace baton

#include "programs/baton/backup/rotation.h"

#include <algorithm>
#include <functional>
#include <string_view>
#include <system_error>
#include <vector>

#include "backup/writer.h"
#include "common/base/messages.h"
#include "common/base/text/time_text.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::commands {
namespace {

bool is_dated(std::string name) {
  std::ranges::replace_if(name, [](char c) { return c >= '0' && c <= '9'; }, '0');
  return name == "00000000T000000.000Z";
}

// Newest first. Later ones are left out, so that two runs at once cannot remove each other's backups.
std::vector<std::string> backups_before(const std::filesystem::path& own) {
  std::vector<std::string> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator at(own.parent_path(), error), end; at != end;
       at.increment(error)) {
    const std::filesystem::path name = at->path().filename();
    if (is_dated(name) && name < own.filename() &&
        std::filesystem::is_directory(at->symlink_status(error)))
      paths.push_back(at->path());
  }
  std::ranges::sort(paths, std::greater());
  return paths;
}

void remove_and_report(leveldb::Env& env, const std::string& path) {
  const Status emptied = backup::remove_backup_files(env, path);
  if (emptied.code() == ErrorCode::kConflict) return;  // It is still being taken.
  const Status removed = emptied.ok() ? from_leveldb(env.RemoveDir(path)) : emptied;
  print_message(removed.ok() ? "removed: " + path
                             : "warning: an old backup cannot be removed: " + removed.message());
}

}  // namespace

Result<std::string> make_dated_directory(const std::filesystem::path& parent, WallTime now) {
  for (std::error_code error;; ++now.ms) {
    std::string name = rfc3339(now.ms);
    std::erase_if(name, [](char c) { return c == '-' || c == ':'; });
    std::string path = parent / name;
    if (std::filesystem::create_directories(path, error)) return path;
    if (error)
      return Status(ErrorCode::kInternal, "cannot create " + path + ": " + error.message());
  }
}

std::string previous_backup(const std::filesystem::path& own) {
  for (const std::string& path : backups_before(own)) {
    if (backup::Reader::open(*leveldb::Env::Default(), path).ok()) return path;
  }
  return "";
}

std::string newest_backup(const std::filesystem::path& parent) {
  return previous_backup(parent / "99999999T999999.999Z");
}

void remove_unfinished_backups(const std::filesystem::path& own) {
  leveldb::Env& env = *leveldb::Env::Default();
  for (const std::string& path : backups_before(own)) {
    if (env.FileExists(path + "/" + backup::kUnfinishedFile) &&
        !env.FileExists(path + "/" + backup::kManifestFile))
      remove_and_report(env, path);
  }
}

void remove_older_backups(const std::filesystem::path& own, ClusterId cluster, std::uint64_t kept) {
  leveldb::Env& env = *leveldb::Env::Default();
  std::string foreign;
  for (const std::string& path : backups_before(own)) {
    const Result<backup::Reader> older = backup::Reader::open(env, path);
    if (older.ok() && ClusterId(from_wire(older.value().manifest().cluster())) != cluster) {
      foreign += " " + path;
    } else if (kept > 0 && env.FileExists(path + "/" + backup::kManifestFile)) {
      // One whose manifest cannot be read does not count, and stays until it is older than all that are kept.
      if (older.ok()) --kept;
    } else {
      remove_and_report(env, path);
    }
  }
  if (!foreign.empty())
    print_message("note: backups of another cluster stay until you remove them:" + foreign);
}

}  // namespace baton::commands

#include "center/storage/incoming.h"

#include <algorithm>
#include <set>

#include "center/storage/archive/archive.h"
#include "common/base/bytes.h"
#include "common/log/snapshot_file.h"
#include "common/storage/files/small_record.h"
#include "common/storage/leveldb/wal_check.h"

namespace baton::center {
namespace {

constexpr std::string_view kSegmentPrefix = "segment-";
constexpr std::string_view kListKey = "incoming";
constexpr std::uint8_t kListVersion = 1;

bool is_segment(std::string_view name) {
  return name.starts_with(kSegmentPrefix) &&
         name.find_first_not_of("0123456789", kSegmentPrefix.size()) == std::string_view::npos;
}

}  // namespace

Result<std::vector<std::string>> Incoming::list(const std::string& folder) const {
  std::vector<std::string> names;
  BATON_RETURN_IF_ERROR(from_leveldb(env_.GetChildren(folder, &names)));
  std::erase_if(names, [](const std::string& name) { return name.starts_with('.'); });
  std::ranges::sort(names);
  return names;
}

Status Incoming::remove(const std::string& path) {
  return env_.FileExists(path) ? from_leveldb(env_.RemoveFile(path)) : Status();
}

bool Incoming::has_segment(const std::string& folder, const v1::CatchUpFile& file) const {
  const std::string path = folder + "/" + file.name();
  if (!env_.FileExists(path)) return false;
  const Result<SegmentInfo> info = read_segment_info(env_, path);
  return info.ok() && info.value().bytes == file.bytes() &&
         bytes_of(info.value().after) == file.hash();
}

Result<Incoming::Files> Incoming::begin(const Files& offered) {
  file_.reset();
  BATON_RETURN_IF_ERROR(env_.ensure_directory(folder_));
  BATON_RETURN_IF_ERROR(remove(list_));
  Files wanted;
  std::set<std::string> kept;
  for (auto file = offered.begin(); file != offered.end(); ++file) {
    if (!snapshot_index(file->name()) && (file == offered.begin() || !is_segment(file->name())))
      return Status(ErrorCode::kInvalidArgument, "an offer names a strange file");
    // A kept snapshot names the hash before the segment that follows it, and so is as good as that one.
    const auto judged = is_segment(file->name()) || file == offered.begin() ? file : file + 1;
    const auto is_in = [&](const std::string& folder) {
      return judged != offered.begin() && judged != offered.end() && has_segment(folder, *judged) &&
             env_.FileExists(folder + "/" + file->name());
    };
    if (is_in(folder_)) {
      kept.insert(file->name());
    } else if (!is_in(archive_)) {
      wanted.push_back(*file);
    }
  }
  BATON_ASSIGN_OR_RETURN(const std::vector<std::string> names, list(folder_));
  for (const std::string& name : names) {
    if (!kept.contains(name)) BATON_RETURN_IF_ERROR(remove(folder_ + "/" + name));
  }
  return wanted;
}

Status Incoming::add(const v1::CatchUpFile& file, std::uint64_t offset, std::string_view bytes) {
  if (offset == 0) {
    leveldb::WritableFile* made = nullptr;
    file_.reset();
    BATON_RETURN_IF_ERROR(from_leveldb(env_.NewWritableFile(part_, &made)));
    file_.reset(made);
  }
  BATON_RETURN_IF_ERROR(from_leveldb(file_->Append({bytes.data(), bytes.size()})));
  BATON_RETURN_IF_ERROR(from_leveldb(file_->Sync()));
  if (offset + bytes.size() < file.bytes()) return {};
  BATON_RETURN_IF_ERROR(from_leveldb(std::exchange(file_, nullptr)->Close()));
  if (is_segment(file.name())) {
    const Result<SegmentInfo> info = read_segment_info(env_, part_);
    if (info.status().code() == ErrorCode::kNotFound)
      return {ErrorCode::kDataLoss, "it is cut off"};
    BATON_RETURN_IF_ERROR(info.ok() ? verify_segment(env_, info.value()) : info.status());
  } else {
    BATON_RETURN_IF_ERROR(read_snapshot_file(env_, part_, snapshot_index(file.name())).status());
  }
  return from_leveldb(env_.RenameFile(part_, path_of(file)));
}

Status Incoming::prepare(const Files& files, const std::string& snapshot_path) {
  std::string body;
  ByteWriter out(body);
  out.u64(snapshot_index(files.front().name()).value());
  for (auto file = files.begin() + 1; file != files.end(); ++file) out.sized(file->name());
  BATON_RETURN_IF_ERROR(
      write_file_atomically(env_, list_, part_, seal_record(kListKey, kListVersion, body)));
  return from_leveldb(env_.RenameFile(path_of(files.front()), snapshot_path));
}

Status Incoming::finish(Lsn snapshot) {
  if (!env_.FileExists(list_)) return {};
  BATON_ASSIGN_OR_RETURN(const std::string record, read_file(env_, list_));
  BATON_ASSIGN_OR_RETURN(const std::string_view body,
                         open_record(kListKey, record, kListVersion, list_));
  ByteReader in(body);
  // Later this center may save a snapshot of that index itself.
  if (Lsn(in.u64()) != snapshot) return remove(list_);
  std::set<std::string, std::less<>> listed;
  while (in.remaining() > 0) listed.emplace(in.sized());

  BATON_RETURN_IF_ERROR(env_.ensure_directory(archive_));
  BATON_ASSIGN_OR_RETURN(const std::vector<std::string> old_names, list(archive_));
  for (const std::string& name : old_names) {
    if ((is_segment(name) || snapshot_index(name)) && !listed.contains(name))
      BATON_RETURN_IF_ERROR(remove(archive_ + "/" + name));
  }
  BATON_ASSIGN_OR_RETURN(const std::vector<std::string> new_names, list(folder_));
  for (const std::string& name : new_names) {
    const std::string path = folder_ + "/" + name;
    if (path == list_) continue;
    if (is_segment(name))
      BATON_RETURN_IF_ERROR(remove(archive_ + "/index-" + name.substr(kSegmentPrefix.size())));
    BATON_RETURN_IF_ERROR(listed.contains(name)
                              ? from_leveldb(env_.RenameFile(path, archive_ + "/" + name))
                              : remove(path));
  }
  return remove(list_);
}

}  // namespace baton::center

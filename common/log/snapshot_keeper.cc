#include "common/log/snapshot_keeper.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"

namespace baton {
namespace {

// Snapshot bytes produced per loop turn and written with one sync.
constexpr std::size_t kPageBytesPerTurn = std::size_t{512} << 10;
// The free space that a snapshot leaves to the log, as a multiple of what it is about to write.
constexpr std::uint64_t kRoomPerByte = 8;

}  // namespace

Status SnapshotKeeper::tidy() const {
  if (!env_.FileExists(folders_.own))
    BATON_RETURN_IF_ERROR(from_leveldb(env_.CreateDir(folders_.own)));
  std::vector<std::string> names;
  BATON_RETURN_IF_ERROR(from_leveldb(env_.GetChildren(folders_.own, &names)));
  std::sort(names.begin(), names.end());
  for (const std::string& name : names) {
    const std::string path = folders_.own + "/" + name;
    if (!name.starts_with(kSnapshotFilePrefix) || path == path_of(place_.index)) continue;
    BATON_RETURN_IF_ERROR(from_leveldb(env_.RemoveFile(path)));
  }
  return {};
}

Result<std::vector<std::string>> SnapshotKeeper::read() const {
  if (!place_.index) return std::vector<std::string>();
  return read_snapshot_file(env_, path_of(place_.index), place_.index);
}

Status SnapshotKeeper::replace_by(const SnapshotPlace& place) {
  place_ = place;
  return tidy();
}

void SnapshotKeeper::save(Lsn index, Term term, std::unique_ptr<SnapshotSource> source,
                          const BatchReader& log, Cut cut, Done done) {
  BATON_CHECK(!saving_);
  saving_ = std::make_unique<Saving>(
      Saving{{index}, std::move(source), log, std::move(cut), std::move(done)});
  run(
      [this, index, term]() -> Status {
        BATON_ASSIGN_OR_RETURN(saving_->file,
                               SnapshotFileWriter::create(env_, path_of(index), index, term));
        return {};
      },
      &SnapshotKeeper::save_next_pages);
}

void SnapshotKeeper::run(std::function<Status()> job, void (SnapshotKeeper::*next)()) {
  worker_.run(
      gate_.job([this, job = std::move(job)] { saving_->status = job(); }),
      gate_.on_loop([this, next] { saving_->status.ok() ? (this->*next)() : end_saving(); }));
}

void SnapshotKeeper::save_next_pages() {
  std::vector<std::string> pages;
  for (std::size_t bytes = 0; bytes < kPageBytesPerTurn; bytes += pages.back().size()) {
    std::optional<std::string> page = saving_->source->next_page();
    if (!page) break;
    pages.push_back(std::move(*page));
  }
  if (!pages.empty())
    return run([this, pages = std::move(pages)] { return write_if_room(pages); },
               &SnapshotKeeper::save_next_pages);
  run(
      [this]() -> Status {
        BATON_RETURN_IF_ERROR(saving_->file->finish());
        BATON_ASSIGN_OR_RETURN(const StoredBatch last, saving_->log.get(saving_->place.index));
        saving_->place.chain = last.crc;
        return {};
      },
      &SnapshotKeeper::switch_to_new);
}

// A write that fails would stop the store, and the same snapshot would be due after every start.
Status SnapshotKeeper::write_if_room(const std::vector<std::string>& pages) {
  std::uint64_t bytes = 0;
  for (const std::string& page : pages) bytes += page.size();
  if (env_.free_bytes(folders_.own) >= kRoomPerByte * bytes)
    return saving_->file->write_pages(pages);
  saving_->file.reset();
  BATON_RETURN_IF_ERROR(from_leveldb(env_.RemoveFile(path_of(saving_->place.index))));
  return {ErrorCode::kRetryLater, "the disk has no room for a snapshot in " + folders_.own};
}

void SnapshotKeeper::switch_to_new() {
  KvBatch changes;
  put_snapshot_place(saving_->place, changes);
  saving_->cut(saving_->place, std::move(changes), [this](const Status& cut) {
    saving_->status = cut;
    const Lsn old = cut.ok() ? std::exchange(place_, saving_->place).index : Lsn();
    old ? run([this, old] { return put_away(old); }, &SnapshotKeeper::end_saving) : end_saving();
  });
}

Status SnapshotKeeper::put_away(Lsn replaced) const {
  if (folders_.replaced.empty()) return from_leveldb(env_.RemoveFile(path_of(replaced)));
  return from_leveldb(
      env_.RenameFile(path_of(replaced), snapshot_path(folders_.replaced, replaced)));
}

void SnapshotKeeper::end_saving() {
  const std::unique_ptr<Saving> saving = std::move(saving_);
  saving->done(saving->status);
}

}  // namespace baton

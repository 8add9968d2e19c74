#include "backup/restore/center_writer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "center/storage/command_codec.h"
#include "center/storage/entry_codec.h"
#include "center/storage/restore_items.h"
#include "common/compat/formats.h"
#include "common/log/snapshot_file.h"
#include "common/log/snapshot_place.h"
#include "common/storage/files/stored_files.h"
#include "common/storage/log/batch_log_meta.h"

namespace baton::backup {
namespace {

constexpr std::uint32_t kLedgerLog = 0;
constexpr std::size_t kSnapshotBytesPerSync = std::size_t{8} << 20;

// A link would let the center, or a change of its files' owner, reach into the backup.
Status copy_file(DurableEnv& env, const Reader& backup, const v1::BackupFile& file,
                 const std::string& folder) {
  leveldb::WritableFile* created = nullptr;
  BATON_RETURN_IF_ERROR(from_leveldb(env.NewWritableFile(folder + "/" + file.name(), &created)));
  const std::unique_ptr<leveldb::WritableFile> copy(created);
  BATON_RETURN_IF_ERROR(backup.read(file, [&](std::string_view piece) {
    return from_leveldb(copy->Append({piece.data(), piece.size()}));
  }));
  BATON_RETURN_IF_ERROR(from_leveldb(copy->Sync()));
  return from_leveldb(copy->Close());
}

// It has no clock reading, so the center's first term measures the whole time since the backup.
std::string encode_restore(const center::Ledger& ledger, const RestorePlan& plan,
                           Generation generation) {
  center::RestoreBackup restore{
      plan.cluster, {}, std::ranges::any_of(plan.shards, &RestorePlan::Shard::continues)};
  restore.shards.reserve(plan.shards.size());
  for (const RestorePlan::Shard& shard : plan.shards)
    restore.shards.push_back({shard.id, shard.store, shard.end});
  v1::LedgerEntry entry;
  v1::LedgerBatch& batch = *entry.add_batch();
  center::encode_command(
      center::TermStart{
          .term = ledger.term(), .cluster = ledger.cluster(), .generation = generation},
      batch.add_command());
  center::encode_command(restore, batch.add_command());
  center::WriteCatalog write =
      center::items_of_restore(ledger, plan.replicas, plan.voters, plan.holds);
  // Also below level 8, because the cluster may have reached that level after the backup.
  if (ledger.catalog_value(center::kUidBaseItem) == nullptr)
    write.items.push_back(
        {center::kUidBaseItem, 0, std::to_string(center::lasting_uid_base(ledger))});
  if (!write.items.empty()) center::encode_command(write, batch.add_command());
  return center::encode_entry(entry, ledger.rules());
}

// The entry gets a segment of its own, because a segment ends at every snapshot.
Status apply_and_archive(DurableEnv& env, const std::string& archive, const std::string& bytes,
                         Term term, center::RestoredCenter& center) {
  center::Ledger& ledger = center.ledger;
  const Lsn index = ledger.index().next();
  BATON_ASSIGN_OR_RETURN(const center::Entry entry,
                         center::decode_entry(index, bytes, ledger.rules()));
  const center::Effects effects = ledger.apply(entry);
  for (const center::Outcome& outcome : effects.batches.front().outcomes) {
    if (const auto* simple = std::get_if<center::SimpleOutcome>(&outcome))
      BATON_RETURN_IF_ERROR(simple->status);
  }

  const std::uint8_t version = formats_of(ledger.rules()).archive_segment;
  center::RecordWriter writer([&](const SessionId& id) { return ledger.session_name(id); });
  writer.begin_segment(version);
  std::string segment = center::encode_segment_header(index, center.archive.hash, version);
  const center::AppliedEntry applied{index,
                                     term,
                                     bytes,
                                     entry,
                                     effects.transitions,
                                     ledger.times(),
                                     center::event_facts(entry, effects, ledger)};
  center.archive = {index, writer.append(segment, center.archive.hash, applied)};
  segment += center::encode_segment_footer(index, center.archive.hash);
  return write_file_atomically(env, numbered_path(archive, "segment-", index), archive + "/scratch",
                               segment);
}

Status write_snapshot(DurableEnv& env, const std::string& folder, Term term,
                      const center::RestoredCenter& center) {
  const Lsn index = center.ledger.index();
  BATON_RETURN_IF_ERROR(env.ensure_directory(folder));
  BATON_ASSIGN_OR_RETURN(
      const auto file, SnapshotFileWriter::create(env, snapshot_path(folder, index), index, term));
  center::CenterSnapshotSource source(center.archive, center.ledger.snapshot());
  std::vector<std::string> pages;
  std::size_t bytes = 0;
  while (std::optional<std::string> page = source.next_page()) {
    bytes += pages.emplace_back(std::move(*page)).size();
    if (bytes < kSnapshotBytesPerSync) continue;
    BATON_RETURN_IF_ERROR(file->write_pages(std::exchange(pages, {})));
    bytes = 0;
  }
  BATON_RETURN_IF_ERROR(file->write_pages(pages));
  return file->finish();
}

// Without the records of a group, the center is alone and knows of no other.
Status begin_log_after(DataDir& directory, Lsn index, Term term) {
  BATON_ASSIGN_OR_RETURN(const std::unique_ptr<Store> store, directory.open_store());
  KvBatch changes;
  put_snapshot_place({index}, changes);
  put_log_epoch(kLedgerLog, {Epoch(term.value()), Life(), index}, changes);
  put_log_checkpoint(kLedgerLog, index, /*crc=*/0, changes);
  put_log_front(kLedgerLog, index.next(), index.next(), changes);
  return store->write(changes);
}

}  // namespace

Result<center::RestoredCenter> read_ledger(DurableEnv& env, const Reader& backup) {
  const v1::BackupFile& snapshot = backup.manifest().ledger(0);
  const Lsn index(backup.manifest().index());
  BATON_RETURN_IF_ERROR(backup.read(snapshot, [](std::string_view) { return Status(); }));
  BATON_ASSIGN_OR_RETURN(std::vector<std::string> pages,
                         read_snapshot_file(env, backup.path_of(snapshot), index));
  return center::restore_center({index, std::move(pages)});
}

Status write_center(DurableEnv& env, DataDir& directory, const Reader& backup,
                    const RestorePlan& plan, center::RestoredCenter& center,
                    const std::function<void(std::uint64_t)>& on_read) {
  const std::string archive = directory.path() + "/archive";
  BATON_RETURN_IF_ERROR(env.ensure_directory(archive));
  // The backup's snapshot is kept there too, so that an audit can always replay the restore.
  for (const v1::BackupFile& file : backup.manifest().ledger()) {
    BATON_RETURN_IF_ERROR(copy_file(env, backup, file, archive));
    on_read(file.bytes());
  }
  const Term term = std::max(center.ledger.term(), Term(backup.manifest().term()));
  const std::string entry = encode_restore(center.ledger, plan, directory.identity().generation);
  BATON_RETURN_IF_ERROR(apply_and_archive(env, archive, entry, term, center));
  BATON_RETURN_IF_ERROR(write_snapshot(env, directory.path() + "/snapshots", term, center));
  return begin_log_after(directory, center.ledger.index(), term);
}

}  // namespace baton::backup

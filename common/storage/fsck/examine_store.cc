#include "common/storage/fsck/examine_store.h"

#include <utility>

#include "common/base/bytes.h"
#include "common/storage/files/table_file.h"
#include "common/storage/files/table_format.h"
#include "common/storage/fsck/examine_segments.h"
#include "common/storage/leveldb/wal_check.h"
#include "common/storage/leveldb/wal_reader.h"
#include "common/storage/segments/log_segments.h"

namespace baton {
namespace {

constexpr std::size_t kBatchKeyBytes = 1 + 4 + 8;
// A small cache suffices, because an examination reads the store once, in order.
constexpr std::size_t kCacheBytes = std::size_t{1} << 20;

// The first bytes of all keys that Baton writes (docs/internals/storage-format.md).
constexpr std::string_view kKinds = "abghsdvreS";

Finding damage(const std::string& file, std::string what) {
  Finding finding;
  finding.file = file;
  finding.what = std::move(what);
  finding.advice =
      "the affected data is listed below, as far as it is known; see "
      "docs/runbooks/will-not-start.md";
  return finding;
}

Finding refusal(const std::string& file, std::string what) {
  Finding finding = damage(file, std::move(what));
  finding.advice = advice_for_refused();
  finding.stops_start = true;
  return finding;
}

Finding correctable_bit(const std::string& file, std::uint64_t byte) {
  Finding finding = damage(file, "has a flipped bit that the daemon corrects");
  finding.byte = byte;
  finding.advice = "this bit costs no data, but check the disk";
  return finding;
}

Finding torn_write(const std::string& file, std::uint64_t byte) {
  Finding finding = damage(file, "ends in a write that was not finished");
  finding.kind = Finding::Kind::kNote;
  finding.byte = byte;
  finding.advice =
      "start the daemon. It drops this write, and keeps the bytes of a log in the directory "
      "'dropped'. An unfinished write was never acknowledged, but damage to the last writes can "
      "look the same; see docs/runbooks/write-dropped.md";
  return finding;
}

// Walks a table block by block, and continues past damaged blocks.
class TableWalk {
 public:
  TableWalk(leveldb::Env& env, const WalCheck::Table& table) : env_(env), table_(table) {}

  using OnEntry = std::function<void(std::string_view key, std::string_view value)>;
  using OnDamage = std::function<void(std::optional<std::uint64_t> byte, std::string what)>;
  void run(const OnEntry& on_entry, const OnDamage& on_damage, const OnProgress& progress) {
    if (const Status opened = open(); !opened.ok()) return on_damage({}, opened.message());
    const Result<std::string> index = read(index_);
    if (index.status().code() == ErrorCode::kUnavailable)
      return on_damage(index_.offset, "the index cannot be read: " + index.status().message());
    if (!index.ok() || !block_is_whole(index.value()))
      return on_damage(index_.offset, "the index is damaged");
    const Status walked = read_block(index.value(), [&](std::string_view, std::string_view value) {
      BATON_ASSIGN_OR_RETURN(const BlockHandle handle, decode_block_handle(value));
      check_block(handle, on_entry, on_damage);
      progress(handle.size);
      return Status();
    });
    if (!walked.ok()) on_damage(index_.offset, "the index " + walked.message());
  }

 private:
  Status open() {
    std::uint64_t bytes = 0;
    BATON_RETURN_IF_ERROR(from_leveldb(env_.GetFileSize(table_.file, &bytes)));
    if (bytes != table_.bytes) {
      return Status(ErrorCode::kDataLoss, "has " + std::to_string(bytes) + " bytes instead of " +
                                              std::to_string(table_.bytes));
    }
    leveldb::RandomAccessFile* file = nullptr;
    const Status opened = from_leveldb(env_.NewRandomAccessFile(table_.file, &file));
    if (opened.code() == ErrorCode::kDataLoss) {
      return Status(ErrorCode::kDataLoss, "its index or its end is damaged");
    }
    BATON_RETURN_IF_ERROR(opened);
    file_.reset(file);
    BATON_ASSIGN_OR_RETURN(const std::string footer,
                           read_bytes(bytes - kTableFooterBytes, kTableFooterBytes));
    BATON_ASSIGN_OR_RETURN(index_, index_of_table(footer, bytes));
    return {};
  }

  Result<std::string> read(const BlockHandle& block) {
    if (block.size > table_.bytes || block.offset > table_.bytes - block.size) {
      return Status(ErrorCode::kDataLoss, "is not in the file");
    }
    return read_bytes(block.offset, static_cast<std::size_t>(block.size) + kBlockTrailerBytes);
  }

  Result<std::string> read_bytes(std::uint64_t offset, std::size_t size) {
    std::string buffer(size, '\0');
    leveldb::Slice found;
    BATON_RETURN_IF_ERROR(from_leveldb(file_->Read(offset, size, &found, buffer.data())));
    if (found.data() != buffer.data()) return std::string(found.data(), found.size());
    buffer.resize(found.size());
    return buffer;
  }

  void check_block(const BlockHandle& handle, const OnEntry& on_entry, const OnDamage& on_damage) {
    const Result<std::string> block = read(handle);
    if (block.status().code() == ErrorCode::kUnavailable) {
      return on_damage(handle.offset, "a block cannot be read: " + block.status().message());
    }
    if (!block.ok() || !block_is_whole(block.value())) {
      return on_damage(handle.offset, "the checksum of a block is wrong");
    }
    const Status structure =
        read_block(block.value(), [&](std::string_view key, std::string_view value) {
          if (!last_key_.empty() && !is_behind(last_key_, key)) {
            return Status(ErrorCode::kDataLoss, "has keys out of order");
          }
          last_key_ = key;
          on_entry(key.substr(0, key.size() - kInternalKeyBytes), value);
          return Status();
        });
    if (!structure.ok()) on_damage(handle.offset, "a block " + structure.message());
  }

  leveldb::Env& env_;
  const WalCheck::Table& table_;
  std::unique_ptr<leveldb::RandomAccessFile> file_;
  BlockHandle index_;
  std::string last_key_;
};

}  // namespace

std::string advice_for_refused() {
  return "the daemon refuses to start. Copy this directory. If the other replicas have a quorum "
         "without this daemon, remove it and add it again. Restore a backup only if no other "
         "replica has the data. The steps "
         "are in docs/runbooks/will-not-start.md";
}

ExaminedStore::ExaminedStore(DurableEnv& env, std::string directory, const OnFinding& tell,
                             const OnProgress& progress)
    : env_(env),
      directory_(std::move(directory)),
      segments_directory_(directory_.substr(0, directory_.rfind('/')) + "/segments"),
      overlay_(env),
      durable_(overlay_) {
  examine_and_open(tell, progress);
  if (store_ != nullptr) {
    for (const LogSegments::Torn& torn : store_->segments().torn())
      tell(torn_write(torn.file, torn.position));
    examine_log_segments(env_, *store_, tell, progress);
    return;
  }
  for (const StoredBatch& batch : newest_in_log_segments(env_, segments_directory_)) {
    newest_[batch.header.log] = batch;
  }
}

void ExaminedStore::examine_and_open(const OnFinding& tell, const OnProgress& progress) {
  const Result<WalCheck> check = check_wal(env_, directory_);
  if (!check.ok()) {
    tell(refusal(directory_, check.status().message()));
    examine_remains(tell);
    return;
  }
  for (const WalCheck::TornTail& torn : check.value().torn) tell(torn_write(torn.file, torn.keep));
  for (const auto& [file, repairs] : check.value().damaged) {
    for (const std::size_t bit : repairs.flipped_bits) tell(correctable_bit(file, bit / 8));
    if (repairs.checksums.empty()) continue;
    Finding finding = damage(file, "the checksum of a record is wrong");
    finding.byte = repairs.checksums.begin()->first;
    tell(finding);
  }
  for (const WalCheck::Table& table : check.value().tables) examine_table(table, tell, progress);
  for (const std::string& log : check.value().logs) examine_log(log, progress);
  const Status opened = open();
  if (opened.ok()) return;
  store_.reset();
  const bool in_segments = opened.cause() == ErrorCause::kUnusableSegments;
  Finding finding = refusal(in_segments ? segments_directory_ : directory_, opened.message());
  if (opened.code() == ErrorCode::kUnsupportedVersion) {
    finding.kind = Finding::Kind::kNewer;
    finding.advice = "use the newer version of Baton that wrote it";
  }
  tell(finding);
}

ExaminedStore::~ExaminedStore() = default;

// Scans all files when the MANIFEST cannot be used. They give a lower bound on the acknowledged
// data.
void ExaminedStore::examine_remains(const OnFinding& tell) {
  std::vector<std::string> names;
  if (!env_.GetChildren(directory_, &names).ok()) return;
  const auto ignore_progress = [](std::uint64_t) {};
  for (const std::string& name : names) {
    const std::string path = directory_ + "/" + name;
    if (is_table_name(name)) {
      WalCheck::Table table{path, 0};
      if (env_.GetFileSize(path, &table.bytes).ok()) examine_table(table, tell, ignore_progress);
    } else if (name.ends_with(".log")) {
      examine_log(path, ignore_progress);
    }
  }
}

// Stops at the first defect that check_wal refuses.
void ExaminedStore::examine_log(const std::string& path, const OnProgress& progress) {
  const Result<std::string> bytes = read_file(env_, path);
  if (!bytes.ok()) return;
  const auto visit = [this](std::string_view batch, std::uint64_t) {
    for_each_put(batch, [this](std::string_view key, std::string_view value) { note(key, value); });
    return Status();
  };
  static_cast<void>(
      WalReader(bytes.value(), path).read_all(visit, [](std::string_view) { return false; }));
  progress(bytes.value().size());
}

void ExaminedStore::examine_table(const WalCheck::Table& table, const OnFinding& tell,
                                  const OnProgress& progress) {
  bool told_of_keys = false;
  TableWalk(env_, table)
      .run(
          [&](std::string_view key, std::string_view value) {
            note(key, value);
            if (told_of_keys || (!key.empty() && kKinds.find(key.front()) != kKinds.npos)) return;
            told_of_keys = true;
            tell(damage(table.file, "has a kind of key that this version of Baton never writes"));
          },
          [&](std::optional<std::uint64_t> byte, std::string what) {
            Finding finding = damage(table.file, std::move(what));
            finding.byte = byte;
            tell(finding);
          },
          progress);
  for (const auto& [file, byte] : env_.corrections()) {
    if (file == table.file) tell(correctable_bit(file, byte));
  }
}

void ExaminedStore::note(std::string_view key, std::string_view value) {
  if (key.size() != kBatchKeyBytes || key.front() != 'b') return;
  ByteReader in(key.substr(1));
  const std::uint32_t log = in.be32();
  const Lsn lsn(in.be64());
  const auto known = newest_.find(log);
  if (known != newest_.end() && known->second.lsn() >= lsn) return;
  Result<StoredBatch> batch = check_batch(log, lsn, std::string(value));
  if (batch.ok()) newest_[log] = std::move(batch).value();
}

Status ExaminedStore::open() {
  KvStore::Options options;
  options.create = false;
  options.cache_bytes = kCacheBytes;
  BATON_ASSIGN_OR_RETURN(store_, Store::open(durable_, directory_, {.keys = options}));
  return {};
}

}  // namespace baton

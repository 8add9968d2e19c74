#include "common/storage/files/table_file.h"

#include <bit>
#include <cstring>
#include <optional>
#include <utility>

#include "common/base/bytes.h"
#include "common/base/hashes/crc32c.h"
#include "common/storage/files/flipped_bit.h"
#include "common/storage/files/survivor_damage.h"
#include "common/storage/files/table_format.h"

namespace baton {
namespace {

std::string_view view(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }

std::string at_byte(const std::string& path, std::uint64_t offset) {
  return path + " (at byte " + std::to_string(offset) + ")";
}

// If all damage of the block lies within survivors, makes its checksum fit, and returns true. LevelDB
// then serves the block's other entries, and the survivors' own checksums still show the damage.
bool accept_damaged_survivors(leveldb::Slice& block, char* scratch) {
  if (block.size() < kBlockTrailerBytes) return false;
  const std::string_view covered = view(block).substr(0, block.size() - 4);
  const std::uint32_t crc = crc32c(covered);
  SurvivorDamage damage(covered);
  damage.add_checksum(covered.size(),
                      crc ^ unmask_crc(ByteReader(view(block).substr(covered.size())).u32()));
  const Status read = read_block(view(block), [&](std::string_view key, std::string_view value) {
    damage.add_entry(key.substr(0, key.size() - kInternalKeyBytes), value);
    return Status();
  });
  if (!read.ok() || !damage.explains_all()) return false;
  std::memmove(scratch, covered.data(), covered.size());
  mask_crc(crc).copy(scratch + covered.size(), 4);
  block = {scratch, block.size()};
  return true;
}

bool is_well_corrected_data(std::string_view block, std::size_t byte) {
  bool allowed = true;
  const Status read = read_block(block, [&](std::string_view key, std::string_view value) {
    key.remove_suffix(kInternalKeyBytes);
    allowed = allowed && allows_correction(key, value, &block[byte]);
    return Status();
  });
  return read.ok() && allowed;
}

// The largest table, of 16 MiB, has an index of about 35 KiB. Its blocks must follow without gaps.
bool is_well_corrected_index(std::string_view block, std::uint64_t offset) {
  constexpr std::size_t kCorrectedIndexBytesMax = std::size_t{64} << 10;
  if (block.size() > kCorrectedIndexBytesMax) return false;
  std::uint64_t next = 0;
  bool follows = true;
  const Status read = read_block(block, [&](std::string_view, std::string_view value) {
    BATON_ASSIGN_OR_RETURN(const BlockHandle handle, decode_block_handle(value));
    follows = follows && handle.offset == next;
    next += handle.size + kBlockTrailerBytes;
    return Status();
  });
  return read.ok() && follows && next + kMetaindexBytes == offset;
}

// If one flipped bit explains the damage and may be corrected, corrects it, and returns its byte.
// `index_at` is the block's offset if the block is the index.
std::optional<std::size_t> correct_flipped_bit(leveldb::Slice& block, char* scratch,
                                               std::optional<std::uint64_t> index_at) {
  if (block.size() < kBlockTrailerBytes) return std::nullopt;
  const std::size_t covered = block.size() - 4;
  const std::uint32_t crc = crc32c(view(block).substr(0, covered));
  const std::uint32_t stored = ByteReader(view(block).substr(covered)).u32();
  const std::uint32_t in_checksum = stored ^ ByteReader(mask_crc(crc)).u32();
  const std::optional<std::size_t> bit =
      std::has_single_bit(in_checksum)
          ? covered * 8 + static_cast<std::size_t>(std::countr_zero(in_checksum))
          : find_flipped_bit(covered, crc ^ unmask_crc(stored));
  if (!bit) return std::nullopt;
  std::string corrected(view(block));
  flip_bit(corrected, *bit);
  const bool allowed = index_at ? is_well_corrected_index(corrected, *index_at)
                                : is_well_corrected_data(corrected, *bit / 8);
  if (!allowed) return std::nullopt;
  block = {scratch, corrected.copy(scratch, corrected.size())};
  return *bit / 8;
}

class TableFile final : public leveldb::RandomAccessFile {
 public:
  TableFile(std::string path, std::uint64_t bytes, std::unique_ptr<leveldb::RandomAccessFile> file,
            OnDamagedBlock on_damaged, OnCorrectedByte on_corrected)
      : path_(std::move(path)),
        bytes_(bytes),
        file_(std::move(file)),
        on_damaged_(std::move(on_damaged)),
        on_corrected_(std::move(on_corrected)) {}

  leveldb::Status Read(std::uint64_t offset, std::size_t size, leveldb::Slice* result,
                       char* scratch) const override {
    leveldb::Status read = file_->Read(offset, size, result, scratch);
    // Everything but the footer is read as whole blocks.
    if (!read.ok() || offset + kTableFooterBytes >= bytes_ || block_is_whole(view(*result))) {
      return read;
    }
    on_damaged_(at_byte(path_, offset));
    if (accept_damaged_survivors(*result, scratch) || correct(offset, *result, scratch))
      return read;
    const Status usable = check_damaged(offset, view(*result));
    if (usable.ok()) return read;
    if (usable.code() == ErrorCode::kUnavailable) return leveldb::Status::IOError(usable.message());
    return leveldb::Status::Corruption(at_byte(path_, offset), "a block " + usable.message());
  }

  // Reads footer and index once, as LevelDB will.
  [[nodiscard]] leveldb::Status check_end() const {
    std::string index;
    return read_index(index);
  }

 private:
  bool correct(std::uint64_t offset, leveldb::Slice& block, char* scratch) const {
    const bool is_index = offset + block.size() + kTableFooterBytes == bytes_;
    const std::optional<std::size_t> byte =
        correct_flipped_bit(block, scratch, is_index ? std::optional(offset) : std::nullopt);
    if (byte) on_corrected_(offset + *byte);
    return byte.has_value();
  }

  leveldb::Status read_index(std::string& block) const {
    const auto damaged = [this](const std::string& what) {
      return leveldb::Status::Corruption(path_, what);
    };
    if (bytes_ < kTableFooterBytes) return damaged("is too short for a table");
    char footer[kTableFooterBytes];
    leveldb::Slice found;
    const leveldb::Status read =
        file_->Read(bytes_ - kTableFooterBytes, kTableFooterBytes, &found, footer);
    if (!read.ok()) return read;
    const Result<BlockHandle> index = index_of_table(view(found), bytes_);
    if (!index.ok()) return damaged(index.status().message());
    block.resize(static_cast<std::size_t>(index.value().size) + kBlockTrailerBytes);
    const leveldb::Status read_block =
        file_->Read(index.value().offset, block.size(), &found, block.data());
    if (!read_block.ok()) return read_block;
    if (!block_is_whole(view(found)) && !correct(index.value().offset, found, block.data()))
      return damaged("has a damaged index");
    block.assign(found.data(), found.size());
    return leveldb::Status::OK();
  }

  // Returns ok if LevelDB can safely process this block despite its bad checksum.
  [[nodiscard]] Status check_damaged(std::uint64_t offset, std::string_view block) const {
    std::string first;
    std::string last;
    BATON_RETURN_IF_ERROR(read_block(block, [&](std::string_view key, std::string_view) {
      if (first.empty()) first = key;
      last = key;
      return Status();
    }));
    std::string index;
    if (const leveldb::Status read = read_index(index); !read.ok())
      return Status(read.IsIOError() ? ErrorCode::kUnavailable : ErrorCode::kDataLoss,
                    read.ToString());
    // An index key is >= the last key of its block and < the first key of the next block.
    std::string below;
    std::string above;
    bool has_next = false;
    BATON_RETURN_IF_ERROR(read_block(index, [&](std::string_view key, std::string_view value) {
      BATON_ASSIGN_OR_RETURN(const BlockHandle handle, decode_block_handle(value));
      if (handle.offset < offset) below = key;
      if (handle.offset == offset) above = key;
      has_next = has_next || handle.offset > offset;
      return Status();
    }));
    const bool between = !first.empty() && !below.empty() && !above.empty() && has_next &&
                         is_behind(below, first) && !is_behind(above, last);
    return between
               ? Status()
               : Status(ErrorCode::kDataLoss, "is damaged and its key range cannot be verified");
  }

  const std::string path_;
  const std::uint64_t bytes_;
  const std::unique_ptr<leveldb::RandomAccessFile> file_;
  const OnDamagedBlock on_damaged_;
  const OnCorrectedByte on_corrected_;
};

}  // namespace

bool is_table_name(std::string_view path) { return path.ends_with(".ldb"); }

leveldb::Status open_table_file(const std::string& path, std::uint64_t bytes,
                                std::unique_ptr<leveldb::RandomAccessFile> file,
                                OnDamagedBlock on_damaged, OnCorrectedByte on_corrected,
                                leveldb::RandomAccessFile** result) {
  *result = nullptr;
  auto table = std::make_unique<TableFile>(path, bytes, std::move(file), std::move(on_damaged),
                                           std::move(on_corrected));
  if (leveldb::Status end = table->check_end(); !end.ok()) return end;
  *result = table.release();  // LevelDB's interface: the caller owns it
  return leveldb::Status::OK();
}

}  // namespace baton

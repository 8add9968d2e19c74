#include "common/storage/leveldb/wal_reader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/hashes/crc32c.h"
#include "common/storage/files/block_file.h"
#include "common/storage/files/flipped_bit.h"
#include "common/storage/files/survivor_damage.h"
#include "common/storage/files/table_format.h"

namespace baton {
namespace {

constexpr std::size_t kBlockBytes = 32768;
constexpr std::size_t kHeaderBytes = 7;

std::size_t block_end(std::size_t at) { return (at / kBlockBytes + 1) * kBlockBytes; }

bool all_zero(std::string_view bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](char c) { return c == 0; });
}

// Where a fragment ends within its record, and how its checksum differs from the stored one.
using Differences = std::vector<std::pair<std::size_t, std::uint32_t>>;

bool has_only_damaged_survivors(std::string_view record, const Differences& differences) {
  SurvivorDamage damage(record);
  for (const auto& [end, difference] : differences) damage.add_checksum(end, difference);
  for_each_put(record,
               [&](std::string_view key, std::string_view value) { damage.add_entry(key, value); });
  return damage.explains_all();
}

}  // namespace

// A write batch of LevelDB: sequence u64 | count u32 | {1, key, value | 0, key}..., both sized.
bool for_each_put(std::string_view record,
                  const std::function<void(std::string_view key, std::string_view value)>& visit) {
  ByteReader in(record);
  in.u64();
  const std::uint32_t count = in.u32();
  for (std::uint32_t i = 0; i < count && in.ok(); ++i) {
    const std::uint8_t kind = in.u8();
    const std::string_view key = in.sized();
    if (kind > 1) return false;
    if (kind == 1) visit(key, in.sized());
  }
  return in.at_end();
}

Result<std::uint64_t> WalReader::read_all(const Visit& visit, const Plausible& plausible) {
  std::string assembled;
  std::size_t record_start = 0;
  bool inside = false;  // between a FIRST and its LAST
  Status defect;        // of this record, unless its survivors explain it
  Differences differences;
  std::size_t at = 0;
  while (at < bytes_.size()) {
    if (block_end(at) - at < kHeaderBytes) {
      at = block_end(at);  // padding
      continue;
    }
    if (!inside) record_start = at;
    Fragment fragment{};
    if (!fragment_at(at, fragment)) {
      if (correct(record_start, at)) continue;
      if (defect.ok() && later_record(at, plausible))
        defect = damaged(at, "has a damaged record followed by valid ones");
      if (defect.ok() && torn_at(at)) return std::uint64_t{record_start};
      if (defect.ok()) defect = damaged(at, "has a damaged last record");
      if (!frame_at(at, fragment)) return defect;
    }
    const bool continues = fragment.type == kMiddle || fragment.type == kLast;
    if (continues != inside)
      return defect.ok() ? damaged(at, "has a record without its beginning or end") : defect;
    if (!continues) assembled.clear();
    assembled.append(fragment.data);
    if (fragment.crc != fragment.stored_crc) {
      differences.emplace_back(assembled.size(), fragment.crc ^ fragment.stored_crc);
      repairs_.checksums[at] = fragment.crc;
    }
    inside = fragment.type == kFirst || fragment.type == kMiddle;
    if (!inside) {
      if (!defect.ok() && !has_only_damaged_survivors(assembled, differences)) return defect;
      defect = {};
      differences.clear();
      BATON_RETURN_IF_ERROR(visit(assembled, record_start));
    }
    at = fragment.end;
  }
  BATON_RETURN_IF_ERROR(defect);
  // An unfinished record at the end was never synced as a whole.
  return std::uint64_t{inside ? record_start : bytes_.size()};
}

bool WalReader::fragment_at(std::size_t at, Fragment& fragment) const {
  return frame_at(at, fragment) && fragment.crc == fragment.stored_crc;
}

bool WalReader::frame_at(std::size_t at, Fragment& fragment) const {
  const std::size_t limit = std::min(block_end(at), bytes_.size());
  if (limit < at + kHeaderBytes) return false;
  ByteReader header(bytes_.substr(at, kHeaderBytes));
  const std::uint32_t crc = unmask_crc(header.u32());
  const std::size_t length = header.u16();
  const std::uint8_t type = header.u8();
  if (type < kFull || type > kLast || length > limit - at - kHeaderBytes) return false;
  // The CRC covers the type and the data, which are side by side.
  fragment = {static_cast<Type>(type), bytes_.substr(at + kHeaderBytes, length),
              at + kHeaderBytes + length, crc,
              crc32c(bytes_.substr(at + kHeaderBytes - 1, length + 1))};
  return true;
}

bool WalReader::correct(std::size_t record_start, std::size_t at) {
  if (bytes_.size() - at < kHeaderBytes) return false;
  if (copy_.empty()) bytes_ = copy_.assign(bytes_);
  const std::optional<std::size_t> bit = flipped_bit_at(at);
  if (!bit) return false;
  flip_bit(copy_, *bit);
  if (!is_well_corrected(record_start, *bit / 8)) {
    flip_bit(copy_, *bit);
    return false;
  }
  repairs_.flipped_bits.push_back(*bit);
  return true;
}

// The header says what the checksum covers, so each of its bits is tried.
std::optional<std::size_t> WalReader::flipped_bit_at(std::size_t at) {
  const std::size_t first_data_bit = (at + kHeaderBytes) * 8;
  Fragment fragment{};
  for (std::size_t bit = at * 8; bit < first_data_bit; ++bit) {
    flip_bit(copy_, bit);
    const bool fits = fragment_at(at, fragment);
    flip_bit(copy_, bit);
    if (fits) return bit;
  }
  if (!frame_at(at, fragment)) return std::nullopt;
  const auto bit = find_flipped_bit(fragment.data.size(), fragment.crc ^ fragment.stored_crc);
  return bit ? std::optional(first_data_bit + *bit) : std::nullopt;
}

bool WalReader::is_well_corrected(std::size_t record_start, std::size_t byte) const {
  std::string record;
  std::optional<std::size_t> in_record;  // It stays empty if the byte is in a header.
  Fragment fragment{};
  // Every fragment but the last fills its block, so there is no padding between them.
  for (std::size_t at = record_start; fragment.type != kFull && fragment.type != kLast;
       at = fragment.end) {
    if (!fragment_at(at, fragment)) return false;
    if (byte >= at + kHeaderBytes && byte < fragment.end)
      in_record = record.size() + byte - at - kHeaderBytes;
    record.append(fragment.data);
  }
  if (byte >= fragment.end) return false;
  // A fragment has fewer than 2^18 bits, so an edit needs no limit on its size.
  if (is_edit_ != nullptr) return is_edit_(record);
  bool allowed = true;
  const bool parses = for_each_put(record, [&](std::string_view key, std::string_view value) {
    allowed = allowed && allows_correction(key, value, in_record ? &record[*in_record] : nullptr);
  });
  return parses && allowed;
}

// A bad last fragment counts as a torn write only if part of it is visibly missing: the file ends
// inside it, or one of its sectors is all zeros. A complete but invalid fragment is damage.
bool WalReader::torn_at(std::size_t at) const {
  const std::size_t limit = std::min(block_end(at), bytes_.size());
  std::size_t end = limit;
  if (limit - at >= kHeaderBytes) {
    ByteReader header(bytes_.substr(at + 4, 2));
    const std::size_t claimed = at + kHeaderBytes + header.u16();
    if (claimed > limit) {
      if (length_is_wrong(at)) return false;
      if (limit == bytes_.size()) return true;
    } else {
      end = claimed;
    }
  } else {
    return true;  // not even a header
  }
  for (std::size_t part = at; part < end;) {
    const std::size_t part_end = std::min(end, (part / kSectorBytes + 1) * kSectorBytes);
    if (all_zero(bytes_.substr(part, part_end - part))) return true;
    part = part_end;
  }
  return false;
}

// Returns true if only the fragment's length field is wrong: its CRC matches another length.
bool WalReader::length_is_wrong(std::size_t at) const {
  const std::size_t limit = std::min(block_end(at), bytes_.size());
  ByteReader header(bytes_.substr(at, 4));
  const std::uint32_t wanted = unmask_crc(header.u32());
  std::uint32_t crc = 0;
  for (std::size_t i = at + kHeaderBytes - 1; i < limit; ++i) {
    crc = crc32c_extend(crc, bytes_.substr(i, 1));
    if (crc == wanted) return true;
  }
  return false;
}

// Looks for the start of a later record. Continuation fragments do not count: sectors reach the
// disk in any order, so they may belong to the torn record itself.
bool WalReader::later_record(std::size_t after, const Plausible& plausible) const {
  for (std::size_t at = after + 1; at + kHeaderBytes <= bytes_.size(); ++at) {
    const char type = bytes_[at + kHeaderBytes - 1];
    if (type != kFull && type != kFirst) continue;
    Fragment fragment{};
    if (fragment_at(at, fragment) && plausible(fragment.data)) return true;
  }
  return false;
}

Status WalReader::damaged(std::size_t at, const char* what) const {
  return Status(ErrorCode::kDataLoss,
                std::string(name_) + " " + what + " (at byte " + std::to_string(at) + ")");
}

}  // namespace baton

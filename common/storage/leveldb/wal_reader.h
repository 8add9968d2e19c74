// WalReader: a strict reader for LevelDB's log format (.log files and the MANIFEST).
//
// LevelDB's reader treats a length that points past the end as a clean end of file, and so can
// silently lose synced data. This reader distinguishes damage from a torn tail, which is an
// unfinished last write that was never acknowledged.
//
// A file consists of 32 KiB blocks of fragments {masked CRC32C u32, length u16, type u8, data}. A
// record is one FULL fragment, or FIRST, MIDDLE..., LAST. A remainder of fewer than 7 bytes in a
// block is padding.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"

namespace baton {

class WalReader {
 public:
  // `bytes` is the whole file, and `name` appears in errors. Both must outlive the reader.
  // `is_edit` is given for a MANIFEST, and says whether a corrected record parses.
  using IsEdit = bool (*)(std::string_view record);
  WalReader(std::string_view bytes, std::string_view name, IsEdit is_edit = nullptr)
      : bytes_(bytes), name_(name), is_edit_(is_edit) {}

  // Decides whether a record found after a bad fragment is genuine. Data inside a torn record may
  // merely look like a record.
  using Plausible = std::function<bool(std::string_view record_start)>;

  // Passes each complete record to `visit` in order, and stops if it returns an error. Returns the
  // length of the valid prefix, which is less than the file size if the last write was torn.
  // Returns data_loss, with the position, for any other defect but damage within survivors
  // and a flipped bit that it can correct (flipped_bit.h).
  using Visit = std::function<Status(std::string_view record, std::uint64_t position)>;
  Result<std::uint64_t> read_all(const Visit& visit, const Plausible& plausible);

  // What must change in the file before LevelDB reads the same records.
  struct Repairs {
    // The fragments with damaged survivors, by position, each with the checksum that would fit it now.
    std::map<std::uint64_t, std::uint32_t> checksums;
    std::vector<std::size_t> flipped_bits;  // counted from the start of the file
  };
  [[nodiscard]] const Repairs& repairs() const { return repairs_; }

 private:
  enum Type : std::uint8_t { kNone = 0, kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4 };
  struct Fragment {
    Type type;
    std::string_view data;
    std::size_t end;  // position just past the fragment
    std::uint32_t stored_crc;
    std::uint32_t crc;
  };

  // Returns false if there is no valid fragment at `at`. frame_at() does not mind a wrong checksum.
  bool frame_at(std::size_t at, Fragment& fragment) const;
  bool fragment_at(std::size_t at, Fragment& fragment) const;
  // Corrects the bad fragment at `at` and returns true, if one flipped bit explains it.
  bool correct(std::size_t record_start, std::size_t at);
  std::optional<std::size_t> flipped_bit_at(std::size_t at);
  [[nodiscard]] bool is_well_corrected(std::size_t record_start, std::size_t byte) const;
  [[nodiscard]] bool torn_at(std::size_t at) const;
  [[nodiscard]] bool later_record(std::size_t after, const Plausible& plausible) const;
  [[nodiscard]] bool length_is_wrong(std::size_t at) const;
  [[nodiscard]] Status damaged(std::size_t at, const char* what) const;

  std::string_view bytes_;
  std::string copy_;  // From the first bad fragment on, `bytes_` refers to this.
  const std::string_view name_;
  const IsEdit is_edit_;
  Repairs repairs_;
};

// Calls `visit` for each value that a record of a log stores, as far as the record can be parsed.
// Returns true if the whole record is a valid write batch.
bool for_each_put(std::string_view record,
                  const std::function<void(std::string_view key, std::string_view value)>& visit);

}  // namespace baton

#include "common/storage/leveldb/wal_check.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "common/base/bytes.h"
#include "common/base/text/plain_text.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/leveldb/wal_reader.h"

namespace baton {
namespace {

Status lost(const std::string& what) { return Status(ErrorCode::kDataLoss, what); }

// Extracts the live log number and tables from the VersionEdit records of a MANIFEST.
class ManifestFacts {
 public:
  // Every log file below this number is obsolete.
  [[nodiscard]] std::uint64_t log_number() const { return log_number_; }
  // Maps each table's number to its size.
  [[nodiscard]] const std::map<std::uint64_t, std::uint64_t>& tables() const { return tables_; }

  bool add_edit(std::string_view edit) {
    ByteReader in(edit);
    while (in.ok() && in.remaining() > 0) read_field(in);
    // A file that changes its level is deleted from one and added to the other.
    for (const std::uint64_t number : deleted_) tables_.erase(number);
    tables_.merge(added_);
    deleted_.clear();
    added_.clear();
    return in.ok();
  }

 private:
  void read_field(ByteReader& in) {
    switch (in.varint()) {
      case 2:
        log_number_ = in.varint();
        break;
      case 1:  // comparator
        in.sized();
        break;
      case 3:  // next file number
      case 4:  // last sequence
      case 9:  // previous log number, unused since LevelDB 1.0
        in.varint();
        break;
      case 5:  // compact pointer: level, key
        in.varint();
        in.sized();
        break;
      case 6:  // deleted file: level, number
        in.varint();
        deleted_.push_back(in.varint());
        break;
      case 7: {  // new file: level, number, size, smallest, largest
        in.varint();
        const std::uint64_t number = in.varint();
        added_[number] = in.varint();
        in.sized();
        in.sized();
        break;
      }
      default:
        in.fail();
    }
  }

  std::uint64_t log_number_ = 0;
  std::map<std::uint64_t, std::uint64_t> tables_;
  // Changes made by the edit being read.
  std::vector<std::uint64_t> deleted_;
  std::map<std::uint64_t, std::uint64_t> added_;
};

// Checks that sequence numbers have no gaps. Each LevelDB write batch starts with its first
// sequence number and a count.
class SequenceChain {
 public:
  Status follow(std::string_view batch, const std::string& where) {
    ByteReader in(batch);
    const std::uint64_t first = in.u64();
    const std::uint64_t count = in.u32();
    if (!in.ok()) return lost(where + " has a record that is not a write batch");
    if (next_ && first != *next_) {
      return lost(where + " starts at change " + std::to_string(first) + " where " +
                  std::to_string(*next_) + " should follow: records in between are missing");
    }
    next_ = first + count;
    return {};
  }

  [[nodiscard]] bool plausible(std::string_view record_start) const {
    ByteReader in(record_start);
    const std::uint64_t first = in.u64();
    in.u32();
    // A later record of this log is at most one log file of changes ahead.
    constexpr std::uint64_t kAheadMax = std::uint64_t{1} << 26;
    return in.ok() && (!next_ || (first >= *next_ && first - *next_ < kAheadMax));
  }

 private:
  std::optional<std::uint64_t> next_;
};

std::optional<std::uint64_t> log_file_number(std::string_view name) {
  constexpr std::string_view kSuffix = ".log";
  if (!name.ends_with(kSuffix)) return {};
  name.remove_suffix(kSuffix.size());
  return parse_integer<std::uint64_t>(name);
}

class Checker {
 public:
  Checker(leveldb::Env& env, const std::string& directory) : env_(env), directory_(directory) {}

  Result<WalCheck> run() {
    std::vector<std::string> names;
    // Some Envs report an error for a missing directory. Treat it as empty.
    if (const leveldb::Status listed = env_.GetChildren(directory_, &names); !listed.ok()) {
      if (env_.FileExists(directory_)) return from_leveldb(listed);
      names.clear();
    }
    if (std::find(names.begin(), names.end(), "CURRENT") == names.end()) {
      if (has_data(names)) {
        return lost("the store " + directory_ + " has lost its file CURRENT");
      }
      return WalCheck{};
    }
    result_.exists = true;
    BATON_RETURN_IF_ERROR(check_manifest());
    BATON_RETURN_IF_ERROR(check_tables());
    BATON_RETURN_IF_ERROR(check_logs(names));
    return std::move(result_);
  }

 private:
  // An interrupted creation leaves at most a MANIFEST. Tables and logs appear only after CURRENT.
  static bool has_data(const std::vector<std::string>& names) {
    return std::any_of(names.begin(), names.end(), [](const std::string& name) {
      return name.ends_with(".ldb") || name.ends_with(".log");
    });
  }

  Status check_manifest() {
    BATON_ASSIGN_OR_RETURN(std::string name, read_file(env_, directory_ + "/CURRENT"));
    if (name.empty() || name.back() != '\n') {
      return lost(directory_ + "/CURRENT is damaged");
    }
    name.pop_back();
    const std::string path = directory_ + "/" + name;
    if (!name.starts_with("MANIFEST-") || !env_.FileExists(path)) {
      return lost(directory_ + "/CURRENT names '" + name + "', which is not there");
    }
    return check_file(
        path,
        [&](std::string_view edit, std::uint64_t position) {
          if (manifest_.add_edit(edit)) return Status();
          return lost(path + " has an unreadable edit (at byte " + std::to_string(position) + ")");
        },
        [](std::string_view) { return true; },
        [](std::string_view edit) { return ManifestFacts().add_edit(edit); });
  }

  Status check_tables() {
    for (const auto& [number, bytes] : manifest_.tables()) {
      char name[32];
      std::snprintf(name, sizeof(name), "/%06llu.ldb", static_cast<unsigned long long>(number));
      const std::string path = directory_ + name;
      if (!env_.FileExists(path)) return lost(path + " is missing");
      result_.tables.push_back({path, bytes});
    }
    return {};
  }

  Status check_logs(const std::vector<std::string>& names) {
    std::map<std::uint64_t, std::string> live;
    for (const std::string& name : names) {
      const std::optional<std::uint64_t> number = log_file_number(name);
      if (number && *number >= manifest_.log_number()) {
        live[*number] = directory_ + "/" + name;
      }
    }
    if (manifest_.log_number() != 0 && !live.contains(manifest_.log_number())) {
      return lost("the store " + directory_ + " has lost its log file number " +
                  std::to_string(manifest_.log_number()));
    }
    SequenceChain chain;
    std::string torn_before;
    for (const auto& [number, path] : live) {
      result_.logs.push_back(path);
      const auto follow = [&, &file = path](std::string_view batch, std::uint64_t position) {
        const std::string where = file + " (at byte " + std::to_string(position) + ")";
        // Every write was synced before the next log file was begun.
        if (!torn_before.empty()) {
          return lost(torn_before + " ends in a damaged record, but " + where + " goes on");
        }
        return chain.follow(batch, where);
      };
      const std::size_t torn_files = result_.torn.size();
      BATON_RETURN_IF_ERROR(
          check_file(path, follow, [&](std::string_view start) { return chain.plausible(start); }));
      if (result_.torn.size() > torn_files) torn_before = path;
    }
    return {};
  }

  Status check_file(const std::string& path, const WalReader::Visit& visit,
                    const WalReader::Plausible& plausible, WalReader::IsEdit is_edit = nullptr) {
    BATON_ASSIGN_OR_RETURN(const std::string bytes, read_file(env_, path));
    WalReader reader(bytes, path, is_edit);
    BATON_ASSIGN_OR_RETURN(const std::uint64_t keep, reader.read_all(visit, plausible));
    if (keep < bytes.size()) result_.torn.push_back({path, keep});
    const WalReader::Repairs& repairs = reader.repairs();
    if (!repairs.checksums.empty() || !repairs.flipped_bits.empty())
      result_.damaged[path] = repairs;
    return {};
  }

  leveldb::Env& env_;
  const std::string& directory_;
  ManifestFacts manifest_;
  WalCheck result_;
};

}  // namespace

Result<WalCheck> check_wal(leveldb::Env& env, const std::string& directory) {
  return Checker(env, directory).run();
}

Result<std::string> read_file(leveldb::Env& env, const std::string& name) {
  std::string bytes;
  BATON_RETURN_IF_ERROR(from_leveldb(leveldb::ReadFileToString(&env, name, &bytes)));
  return bytes;
}

}  // namespace baton

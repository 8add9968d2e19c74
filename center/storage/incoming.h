// Incoming: the folder `incoming` of a center, where it gathers another center's snapshot and archive.
//
// A file gets its name there only when it is whole and verified, so a later transfer, from whichever
// center, goes on with it. The list of files is written last. Once the log has adopted the snapshot,
// finish() makes the archive that list, also at the next start. All methods block.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "proto/replica.pb.h"

#include "common/base/ids.h"
#include "common/storage/files/durable_env.h"

namespace baton::center {

class Incoming {
 public:
  using Files = std::vector<v1::CatchUpFile>;

  // `env` must outlive this object.
  Incoming(DurableEnv& env, const std::string& data)
      : env_(env), archive_(data + "/archive"), folder_(data + "/incoming") {}

  // Returns the files that neither the archive nor this folder has, and drops what else is here. The
  // first is the snapshot, which is always wanted. Fails with invalid_argument for a strange name.
  Result<Files> begin(const Files& offered);
  // Takes the next bytes of a file. With the last ones it fails with data_loss if the file is damaged.
  Status add(const v1::CatchUpFile& file, std::uint64_t offset, std::string_view bytes);
  [[nodiscard]] std::string path_of(const v1::CatchUpFile& file) const {
    return folder_ + "/" + file.name();
  }
  // Moves the snapshot to `snapshot_path`, and lists the other files.
  Status prepare(const Files& files, const std::string& snapshot_path);
  // Completes a transfer that was prepared for this snapshot. Otherwise only frees what a center with
  // this snapshot cannot use.
  Status finish(Lsn snapshot);

 private:
  [[nodiscard]] bool has_segment(const std::string& folder, const v1::CatchUpFile& file) const;
  [[nodiscard]] Result<std::vector<std::string>> list(const std::string& folder) const;
  Status remove(const std::string& path);

  DurableEnv& env_;
  const std::string archive_;
  const std::string folder_;
  const std::string part_ = folder_ + "/part";
  const std::string list_ = folder_ + "/list";
  std::unique_ptr<leveldb::WritableFile> file_;
};

}  // namespace baton::center

#include "center/service/center_directory.h"

#include <algorithm>
#include <utility>

#include "common/log/group_log.h"

namespace baton::center {

Result<std::unique_ptr<CenterDirectory>> CenterDirectory::open(DurableEnv& env,
                                                               const std::string& path,
                                                               Random& random) {
  BATON_ASSIGN_OR_RETURN(std::unique_ptr<DataDir> opened,
                         DataDir::open(env, path, StoreKind::kCenter, random));
  std::unique_ptr<CenterDirectory> directory(new CenterDirectory(env, std::move(opened)));
  if (directory->identity().name.empty() || !env.FileExists(directory->differs_file()))
    return directory;
  return Status(ErrorCode::kDataLoss,
                "history differs: the file " + directory->differs_file() +
                    " records that this center disagreed with the others. Replace it with `baton "
                    "center remove`, `baton center add` and an empty directory, but keep the old "
                    "directory. Only if no other "
                    "center is left, delete that file and use --restored",
                ErrorCause::kHistoryDiffers);
}

CenterDirectory::~CenterDirectory() = default;

Status CenterDirectory::write_note(const std::string& file, const std::string& text) {
  return write_file_atomically(env_, file, path() + "/note.tmp", text + "\n");
}

Status CenterDirectory::open_store() {
  const auto before_drop = [this] {
    if (identity().name.empty()) return Status();
    return write_note(doubtful_file(),
                      "A write was dropped. This center may have acknowledged it.");
  };
  BATON_ASSIGN_OR_RETURN(store_, directory_->open_store({}, before_drop));
  return {};
}

Status CenterDirectory::forget_dropped_write() {
  return from_leveldb(env_.RemoveFile(doubtful_file()));
}

Status CenterDirectory::condemn(const std::string& why) { return write_note(differs_file(), why); }

Status CenterDirectory::found_alone(ClusterId cluster, FeatureLevel level) {
  Identity founded = identity();
  founded.cluster = cluster;
  founded.level = level;
  return directory_->save(founded);
}

// The seat counts only once the identity has the cluster.
Status CenterDirectory::become_member(ClusterId cluster, const std::string& name, MemberId id,
                                      const Configuration& first) {
  BATON_RETURN_IF_ERROR(baton::become_member(*store_, GroupLog::kLog, id, first));
  Identity joined = identity();
  joined.cluster = cluster;
  return save_as_member(std::move(joined), name);
}

Status CenterDirectory::raise_generation(Generation generation) {
  if (generation <= std::max(identity().generation, Generation(1))) return {};
  Identity restored = identity();
  restored.generation = generation;
  return directory_->save(restored);
}

Status CenterDirectory::become_known(const std::string& name) {
  return identity().name == name ? Status() : save_as_member(identity(), name);
}

Status CenterDirectory::save_as_member(Identity identity, const std::string& name) {
  identity.name = name;
  identity.level = std::max(identity.level, FeatureLevel::k6);
  BATON_RETURN_IF_ERROR(directory_->save(identity));
  store_->use_segments();
  return {};
}

}  // namespace baton::center

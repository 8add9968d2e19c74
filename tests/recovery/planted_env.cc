#include "tests/recovery/planted_env.h"

#include <utility>

namespace baton::recovery {

class PlantedEnv::File final : public leveldb::WritableFile {
 public:
  File(leveldb::WritableFile* base, Plant plant) : base_(base), plant_(plant) {}

  leveldb::Status Append(const leveldb::Slice& data) override {
    if (std::exchange(sync_owed_, false)) {
      if (leveldb::Status synced = base_->Sync(); !synced.ok()) return synced;
    }
    return judged(base_->Append(data));
  }
  leveldb::Status Sync() override {
    if (plant_ == Plant::kNoSync) return leveldb::Status::OK();
    if (plant_ == Plant::kLateSync) {
      sync_owed_ = true;
      return leveldb::Status::OK();
    }
    return judged(base_->Sync());
  }
  leveldb::Status Close() override { return base_->Close(); }
  leveldb::Status Flush() override { return base_->Flush(); }

 private:
  [[nodiscard]] leveldb::Status judged(leveldb::Status status) const {
    return plant_ == Plant::kErrorsIgnored ? leveldb::Status::OK() : status;
  }

  const std::unique_ptr<leveldb::WritableFile> base_;
  const Plant plant_;
  bool sync_owed_ = false;
};

class PlantedEnv::Blocks final : public BlockFile {
 public:
  Blocks(BlockFilePtr base, Plant plant) : base_(std::move(base)), plant_(plant) {}

  Status write_at(std::uint64_t offset, std::span<const std::string_view> parts) override {
    if (std::exchange(sync_owed_, false)) BATON_RETURN_IF_ERROR(base_->sync());
    return judged(base_->write_at(offset, parts));
  }
  Status sync() override {
    if (plant_ == Plant::kNoSync || plant_ == Plant::kNoSegmentSync) return {};
    sync_owed_ = plant_ == Plant::kLateSync;
    return sync_owed_ ? Status() : judged(base_->sync());
  }
  Status truncate(std::uint64_t bytes) override { return judged(base_->truncate(bytes)); }
  Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) const override {
    return base_->read_at(offset, into);
  }
  Result<std::uint64_t> size() const override { return base_->size(); }

 private:
  [[nodiscard]] Status judged(const Status& status) const {
    return plant_ == Plant::kErrorsIgnored ? Status() : status;
  }

  const BlockFilePtr base_;
  const Plant plant_;
  bool sync_owed_ = false;
};

Result<BlockFilePtr> PlantedEnv::open_block_file(const std::string& name, BlockMode mode) {
  Result<BlockFilePtr> file = disk_.open_block_file(name, mode);
  if (!file.ok()) return file;
  return BlockFilePtr(std::make_unique<Blocks>(std::move(file).value(), plant_));
}

leveldb::Status PlantedEnv::wrap(const leveldb::Status& opened,
                                 leveldb::WritableFile** result) const {
  if (opened.ok()) *result = new File(*result, plant_);  // LevelDB's interface: the caller owns it
  return opened;
}

leveldb::Status PlantedEnv::NewWritableFile(const std::string& name,
                                            leveldb::WritableFile** result) {
  return wrap(target()->NewWritableFile(name, result), result);
}

leveldb::Status PlantedEnv::NewAppendableFile(const std::string& name,
                                              leveldb::WritableFile** result) {
  return wrap(target()->NewAppendableFile(name, result), result);
}

leveldb::Status PlantedEnv::sync_directory(const std::string& directory) {
  if (plant_ == Plant::kNoDirectorySync) return leveldb::Status::OK();
  return disk_.sync_directory(directory);
}

}  // namespace baton::recovery

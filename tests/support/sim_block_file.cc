// The files of a SimEnv that are overwritten in place.
#include <algorithm>
#include <utility>

#include "tests/support/sim_env.h"

namespace baton::sim {

class SimEnv::Blocks final : public BlockFile {
 public:
  Blocks(SimEnv& env, std::string path, SimFilePtr file, BlockMode mode)
      : env_(env), path_(std::move(path)), file_(std::move(file)), mode_(mode), life_(env.life_) {}

  Status write_at(std::uint64_t offset, std::span<const std::string_view> parts) override {
    BATON_RETURN_IF_ERROR(check_writable());
    std::string bytes;
    for (const std::string_view part : parts) bytes += part;
    const bool header = offset == 0 && bytes.size() == kSectorBytes;
    if (header && path_.find("/segments/log-") != std::string::npos) env_.recycling_ = path_;
    const Outcome outcome = env_.operation("write", path_, bytes.size());
    bytes.resize(static_cast<std::size_t>(static_cast<double>(bytes.size()) * outcome.part));
    const std::uint64_t room = room_for(offset, bytes.size());
    file_->write_at(offset, std::string_view(bytes).substr(0, room));
    if (outcome.status.ok() && room < bytes.size()) return error("No space left on device");
    return from_leveldb(outcome.status);
  }

  Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) const override {
    BATON_RETURN_IF_ERROR(from_leveldb(env_.read_operation(path_)));
    return file_->data.copy(into.data(), into.size(), std::min(offset, file_->data.size()));
  }

  Status sync() override {
    BATON_RETURN_IF_ERROR(check_writable());
    return from_leveldb(env_.sync(path_, *file_));
  }

  Result<std::uint64_t> size() const override { return file_->data.size(); }

  Status truncate(std::uint64_t bytes) override {
    BATON_RETURN_IF_ERROR(check_writable());
    const Outcome outcome = env_.operation("truncate", path_, bytes);
    if (outcome.status.ok() || outcome.may_have_happened) file_->truncate(bytes);
    return from_leveldb(outcome.status);
  }

 private:
  Status error(const char* what) const {
    return from_leveldb(leveldb::Status::IOError(path_, what));
  }

  Status check_writable() const {
    if (mode_ == BlockMode::kRead) return error("Bad file descriptor");
    return life_ == env_.life_ ? Status() : error("the process that opened it is dead");
  }

  // Returns how many of `bytes` fit at `offset`.
  [[nodiscard]] std::uint64_t room_for(std::uint64_t offset, std::uint64_t bytes) const {
    const std::uint64_t size = file_->data.size();
    const std::uint64_t owned = env_.copy_on_write_ ? 0 : size - std::min(offset, size);
    return bytes <= owned ? bytes : owned + std::min(bytes - owned, env_.free_bytes(path_));
  }

  SimEnv& env_;
  const std::string path_;
  const SimFilePtr file_;
  const BlockMode mode_;
  const std::uint64_t life_;
};

Result<BlockFilePtr> SimEnv::open_block_file(const std::string& path, BlockMode mode) {
  BATON_RETURN_IF_ERROR(
      from_leveldb(mode == BlockMode::kCreate ? create(path) : read_operation(path)));
  SimFilePtr file = disk_.find(path);
  if (file == nullptr) return Status(ErrorCode::kNotFound, path + " is missing");
  return BlockFilePtr(std::make_unique<Blocks>(*this, path, std::move(file), mode));
}

}  // namespace baton::sim

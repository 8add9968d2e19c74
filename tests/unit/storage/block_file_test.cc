// Files that are overwritten in place: the real, overlay and simulated disks agree, and the
// simulated one breaks in all the ways that the contract allows.
#include "common/storage/files/block_file.h"

#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/storage/files/overlay_env.h"
#include "tests/support/catch.h"
#include "tests/support/sim_env.h"
#include "tests/support/temp_directory.h"

namespace baton::block_file_test {
namespace {

using sim::Fault;
using sim::SimEnv;
using Outcomes = std::set<std::string>;

BlockFilePtr opened(Result<BlockFilePtr> file) {
  REQUIRE(file.status().message().empty());
  return std::move(file).value();
}

Status put(BlockFile& file, std::uint64_t offset, std::string_view bytes) {
  return file.write_at(offset, {&bytes, 1});
}

// Fills one sector with each of the letters.
Status put_sectors(BlockFile& file, std::size_t first, std::string_view letters) {
  std::string bytes;
  for (const char letter : letters) bytes.append(kSectorBytes, letter);
  return put(file, first * kSectorBytes, bytes);
}

std::string all_of(const BlockFile& file) {
  std::string bytes(file.size().value() + 10, '?');
  bytes.resize(file.read_at(0, bytes).value());
  return bytes;
}

void check_contract(leveldb::Env& disk, const std::string& name) {
  DurableEnv env(disk);
  CHECK(env.open_block_file(name, BlockMode::kWrite).status().code() == ErrorCode::kNotFound);
  const BlockFilePtr file = opened(env.open_block_file(name, BlockMode::kCreate));
  const BlockFilePtr reader = opened(env.open_block_file(name, BlockMode::kRead));
  REQUIRE(write_zeros(*file, 0, 40'000).ok());
  CHECK(all_of(*reader) == std::string(40'000, '\0'));

  std::vector<std::string_view> parts(3000, "ab");  // more than one system call takes
  parts.front() = "";
  parts.back() = "end";
  REQUIRE(file->write_at(39'000, parts).ok());
  CHECK(all_of(*reader).substr(39'000 + 2 * 2997) == "abend");

  REQUIRE(env.RenameFile(name, name + "2").ok());
  REQUIRE(put(*file, 0, "hello").ok());
  REQUIRE(file->truncate(4).ok());
  REQUIRE(put(*file, 5, "!").ok());
  REQUIRE(file->sync().ok());
  CHECK(all_of(*opened(env.open_block_file(name + "2", BlockMode::kWrite))) ==
        std::string("hell\0!", 6));
  char byte = 0;
  CHECK(reader->read_at(100, {&byte, 1}).value() == 0);
  CHECK(all_of(*opened(env.open_block_file(name + "2", BlockMode::kCreate))).empty());
}

// What power cuts leave of the synced sectors "aa" after `change`, as one letter for each sector.
Outcomes after_power_cuts(const std::function<void(SimEnv&, BlockFile&)>& change) {
  Outcomes outcomes;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SimEnv disk({.seed = seed});
    const BlockFilePtr file = opened(disk.open_block_file("/f", BlockMode::kCreate));
    REQUIRE(
        (disk.sync_directory("/").ok() && put_sectors(*file, 0, "aa").ok() && file->sync().ok()));
    change(disk, *file);
    const std::string cached = all_of(*file);
    disk.restart_after_kill();
    REQUIRE(all_of(*file) == cached);
    disk.restart_after_power_cut();
    const std::string left = all_of(*file);
    std::string letters;
    for (std::size_t at = 0; at < left.size(); at += kSectorBytes) {
      REQUIRE(left.substr(at, kSectorBytes) == std::string(kSectorBytes, left[at]));
      letters += left[at] == '\0' ? '0' : left[at];
    }
    outcomes.insert(letters);
  }
  return outcomes;
}

TEST_CASE("block files behave alike on the real, the simulated and the overlay disk") {
  const testing::TempDirectory directory;
  check_contract(*leveldb::Env::Default(), directory.path + "/f");
  SimEnv simulated;
  check_contract(simulated, "/f");
  DurableEnv below(simulated);
  OverlayEnv overlay(below);
  check_contract(overlay, "/g");
}

TEST_CASE("a block file that is overwritten in an overlay stays as it was") {
  SimEnv disk;
  disk.disk().create("/f")->data = "before";
  DurableEnv below(disk);
  OverlayEnv overlay(below);
  REQUIRE(put(*opened(overlay.open_block_file("/f", BlockMode::kWrite)), 2, "F").ok());
  CHECK(all_of(*opened(overlay.open_block_file("/f", BlockMode::kRead))) == "beFore");
  CHECK(disk.disk().find("/f")->data == "before");
  CHECK(disk.operations() == 0);
}

TEST_CASE("a power cut leaves each sector of a block file in any version since the last sync") {
  CHECK(after_power_cuts([](SimEnv&, BlockFile& file) {
          REQUIRE((put_sectors(file, 0, "bb").ok() && put_sectors(file, 1, "c").ok()));
        }) == Outcomes{"aa", "ab", "ac", "ba", "bb", "bc"});
  CHECK(after_power_cuts([](SimEnv&, BlockFile& file) {
          REQUIRE((put_sectors(file, 0, "bb").ok() && file.sync().ok()));
        }) == Outcomes{"bb"});
}

TEST_CASE("a power cut may undo the truncation of a block file until it is synced") {
  CHECK(after_power_cuts([](SimEnv&, BlockFile& file) {
          REQUIRE(file.truncate(kSectorBytes).ok());
        }) == Outcomes{"a", "aa"});
  CHECK(after_power_cuts([](SimEnv&, BlockFile& file) {
          REQUIRE((file.truncate(kSectorBytes).ok() && file.sync().ok()));
        }) == Outcomes{"a"});
}

TEST_CASE("after a failed sync of a block file, only what is written again becomes durable") {
  CHECK(after_power_cuts([](SimEnv& disk, BlockFile& file) {
          REQUIRE(put_sectors(file, 0, "bbbb").ok());
          disk.fail_at(disk.operations() + 1, Fault::kCleanPages);
          REQUIRE_FALSE(file.sync().ok());
          REQUIRE((put_sectors(file, 1, "bb").ok() && file.sync().ok()));
        }) == Outcomes{"abb0"});
}

TEST_CASE("overwriting a block file on a full disk fails only with copy-on-write") {
  const bool copy_on_write = GENERATE(false, true);
  SimEnv disk({.capacity_bytes = 3 * kSectorBytes, .copy_on_write = copy_on_write});
  const BlockFilePtr file = opened(disk.open_block_file("/f", BlockMode::kCreate));
  REQUIRE((put_sectors(*file, 0, "aa").ok() && file->sync().ok()));
  REQUIRE(put_sectors(*file, 0, "b").ok());
  CHECK(is_lack_of_room(put_sectors(*file, 1, "b")) == copy_on_write);
  REQUIRE(file->sync().ok());
  CHECK(put_sectors(*file, 1, "b").ok());
}

TEST_CASE("any failure to change a block file stops the store, except lack of room to prepare it") {
  const bool preparing = GENERATE(false, true);
  const Fault fault = GENERATE(Fault::kError, Fault::kNoSpace);
  const int step = GENERATE(1, 2, 3, 4);
  SimEnv disk;
  DurableEnv env(disk);
  const BlockFilePtr other = opened(env.open_block_file("/other", BlockMode::kCreate));
  REQUIRE(put(*other, 0, "x").ok());
  disk.fail_at(disk.operations() + static_cast<unsigned>(step), fault);

  const Status failed = [&]() -> Status {
    BATON_ASSIGN_OR_RETURN(
        const BlockFilePtr file,
        preparing ? env.begin_preparing("/f") : env.open_block_file("/f", BlockMode::kCreate));
    BATON_RETURN_IF_ERROR(write_zeros(*file, 0, 100));
    BATON_RETURN_IF_ERROR(file->sync());
    return file->truncate(50);
  }();

  REQUIRE_FALSE(failed.ok());
  const bool goes_on = preparing && fault == Fault::kNoSpace;
  CHECK(env.failure().ok() == goes_on);
  CHECK(put(*other, 0, "y").ok() == goes_on);
  CHECK(other->sync().ok() == goes_on);
  CHECK(env.begin_preparing("/g").ok() == goes_on);
  CHECK(all_of(*other) == (goes_on ? "y" : "x"));
}

}  // namespace
}  // namespace baton::block_file_test

#include "common/storage/files/disk_room.h"

#include <limits>

#include "tests/support/catch.h"

namespace baton::disk_room_test {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

TEST_CASE("the floor is 1 GiB, or an eighth of a smaller disk, and enough for a store to go on") {
  CHECK(disk_floor(std::numeric_limits<std::uint64_t>::max()) == 1024 * kMiB);
  CHECK(disk_floor(8192 * kMiB) == 1024 * kMiB);
  CHECK(disk_floor(900 * kMiB) == 900 * kMiB / 8);
  CHECK(disk_floor(100 * kMiB) == 64 * kMiB);
  CHECK(disk_floor(0) == 64 * kMiB);
}

TEST_CASE("a disk stays low until free space is clearly above the floor") {
  const std::uint64_t floor = 320 * kMiB;
  CHECK_FALSE(is_disk_low({.free = floor}, floor, false));
  CHECK(is_disk_low({.free = floor - 1}, floor, false));
  CHECK(is_disk_low({.free = floor + 9 * kMiB}, floor, true));
  CHECK_FALSE(is_disk_low({.free = floor + 10 * kMiB}, floor, true));
}

TEST_CASE("space can be recovered from stored tasks, but not from other files") {
  const std::uint64_t floor = 100 * kMiB;
  CHECK(may_come_back({.free = 50 * kMiB, .stored = 90 * kMiB}, floor));
  CHECK_FALSE(may_come_back({.free = 50 * kMiB, .stored = 40 * kMiB}, floor));
  CHECK_FALSE(may_come_back({.free = 50 * kMiB, .stored = 0}, floor));
}

TEST_CASE("what is stored is counted as far as it can change the answer") {
  for (const std::uint64_t floor : {64 * kMiB, 1024 * kMiB}) {
    CHECK(may_come_back({.free = 0, .stored = stored_enough(floor)}, floor));
    CHECK_FALSE(may_come_back({.free = 0, .stored = stored_enough(floor) - 1}, floor));
  }
}

TEST_CASE("the message names the folder, the free space and the floor") {
  CHECK(disk_text("/data/a", {.free = 41 * kMiB + 5}, 112 * kMiB) ==
        "/data/a has 41 MiB free and keeps 112 MiB");
  CHECK(disk_text("/data/a", {.free = 5000}, 48 * kMiB) ==
        "/data/a has 4 KiB free and keeps 48 MiB");
}

}  // namespace
}  // namespace baton::disk_room_test

#include "manager/core/disk_use.h"

#include "tests/support/catch.h"

namespace baton::manager::disk_use_test {
namespace {

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

TEST_CASE("what takes the room is named with the largest part first") {
  const DiskUse use{
      .unfinished = 3 * kMiB, .results = 1000, .topics = 20 * kMiB, .other_files = 90 * kMiB};
  CHECK(use.describe() ==
        "the room is taken by other programs' files (90 MiB), by topics (20 MiB) and by waiting or "
        "dead tasks (3 MiB)");
  CHECK(use.advice() == "let topics keep less");
  CHECK(DiskUse{.results = 1000}.describe().empty());
}

TEST_CASE("garbage is named with what holds it") {
  const auto text = [](DiskUse::Hold hold) {
    return DiskUse{.garbage = 5 * kMiB, .hold = hold}.describe();
  };
  CHECK_THAT(text(DiskUse::Hold::kNone), Catch::Contains("being collected (5 MiB)"));
  CHECK_THAT(text(DiskUse::Hold::kBackup), Catch::Contains("a backup holds"));
  CHECK_THAT(text(DiskUse::Hold::kCenterAway), Catch::Contains("without the center"));
  CHECK_THAT(text(DiskUse::Hold::kNoRoom), Catch::Contains("needs more free space"));
}

}  // namespace
}  // namespace baton::manager::disk_use_test

#include "common/daemon/file_budget.h"

#include "tests/support/catch.h"

namespace baton {
namespace {

TEST_CASE("with many files everybody gets what was wanted") {
  for (const std::size_t files : {std::size_t{20'000}, std::size_t{1} << 20, SIZE_MAX}) {
    const FileBudget budget = share_files(files, 1, 10'000);
    CHECK(budget.connections == 10'000);
    CHECK(budget.handshakes == 1024);
    CHECK(budget.tables == 500);
  }
}

TEST_CASE("with few files connections are what is left, and their limits fit the sockets") {
  for (const std::size_t nodes : {1U, 4U}) {
    for (const std::size_t files : {256U, 512U, 1000U, 1024U, 4096U, 12000U}) {
      CAPTURE(nodes, files);
      const FileBudget budget = share_files(files, nodes, 10'000);
      const std::size_t for_stores = 19 * nodes + budget.tables;
      CHECK(budget.sockets * nodes + for_stores + 24 <= files);
      CHECK(budget.connections >= 10);
      CHECK(budget.connections + budget.handshakes < budget.sockets);
    }
  }
}

TEST_CASE("a process that may open next to nothing still serves somebody") {
  CHECK(share_files(10, 17, 10'000).connections == 1);
}

TEST_CASE("a limit that was asked for leaves its room to unfinished handshakes") {
  const FileBudget few = share_files(1024, 1, 50);
  CHECK(few.connections == 50);
  CHECK(few.handshakes > share_files(1024, 1, 10'000).handshakes);
}

TEST_CASE("a door gets what it wants of many files, a third of few, and none of the store's") {
  const FileBudget many = share_files(20'000, 1, 10'000, 4096);
  CHECK(many.connections == 10'000);
  CHECK(many.door_connections == 4096);
  for (const std::size_t files : {128U, 256U, 1024U, 4096U, 12000U}) {
    CAPTURE(files);
    const FileBudget few = share_files(files, 1, 10'000, 4096);
    const std::size_t sockets = share_files(files, 1, 10'000).sockets;
    CHECK(few.sockets + few.door_sockets < sockets);
    CHECK(few.door_sockets <= sockets / 3);
    CHECK(few.door_connections > sockets / 4);
    CHECK(few.door_connections < few.door_sockets);
    CHECK(few.connections + few.handshakes < few.sockets);
  }
}

}  // namespace
}  // namespace baton

#include "center/service/peers.h"

#include "common/base/limits.h"
#include "tests/support/catch.h"

using namespace baton;
using namespace baton::center;

TEST_CASE("--peers gives each name its address, and ignores spaces around them") {
  const Result<Peers> peers = parse_peers({"c2=[::1]:7002", " c1 =\thost:7001 "}, "c1");

  REQUIRE(peers.ok());
  CHECK(peers.value() == Peers{{"c1", {"host", 7001}}, {"c2", {"::1", 7002}}});
  CHECK(parse_peers({}, "c1").value().empty());
}

TEST_CASE("a wrong item of --peers is refused with the reason") {
  const auto [item, reason] = GENERATE(table<std::string, std::string>({
      {"host:7002", "'host:7002' is not NAME=HOST:PORT"},
      {"c2=h:1 c3=h:2", "commas part the centers"},
      {"c2=http://h:1", "is not NAME=HOST:PORT"},
      {"=host:7002", "center name"},
      {"c 2=host:7002", "center name"},
      {"c2=host", "host"},
      {"c2=0.0.0.0:7002", "nobody can connect"},
      {"c2=host:0", "nobody can connect"},
      {"c1=host:7002", "c1 is named twice"},
      {"c2=host:7001", "c1 and c2 have the same address"},
  }));

  const Status status = parse_peers({"c1=host:7001", item}, "c1").status();

  CHECK(status.code() == ErrorCode::kInvalidArgument);
  CHECK_THAT(status.message(), Catch::StartsWith("--peers: ") && Catch::Contains(reason));
}

TEST_CASE("--peers must name this center, and no more than a cluster can have") {
  std::vector<std::string> items;
  for (std::size_t i = 1; i <= kCentersMax; ++i)
    items.push_back("c" + std::to_string(i) + "=host:" + std::to_string(i));
  CHECK(parse_peers(items, "c1").ok());
  CHECK_THAT(parse_peers(items, "x").status().message(), Catch::Contains("whose --name is x"));

  items.emplace_back("more=host:7000");

  CHECK_THAT(parse_peers(items, "c1").status().message(), Catch::Contains("at most"));
}

#include "common/net/own_hosts.h"

#include <sstream>

#include "tests/support/catch.h"

namespace own_hosts_test {

using namespace baton;

namespace {

std::string default_of(const std::string& lines) {
  std::istringstream routes("Iface\tDestination\tGateway\tFlags\n" + lines);
  return default_interface(routes);
}

}  // namespace

TEST_CASE("the default route is distinguished from local routes") {
  CHECK(default_of("docker0\t000011AC\t00000000\t0001\n"
                   "eth0\t00000000\t010200C0\t0003\n"
                   "eth0\t000200C0\t00000000\t0001\n") == "eth0");
  CHECK(default_of("eth1\t000200C0\t00000000\t0001\n").empty());
  CHECK(default_of("").empty());
  std::istringstream nothing;
  CHECK(default_interface(nothing).empty());
}

}  // namespace own_hosts_test

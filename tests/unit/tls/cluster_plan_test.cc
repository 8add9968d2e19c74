#include "programs/baton/cert/cluster_plan.h"

#include "tests/support/catch.h"

namespace baton::cert::cluster_plan_test {
namespace {

using enum Principal::Role;

TEST_CASE("daemons get names, ports and folders of their own, and the plan is read back") {
  ClusterPlan plan("shop");
  for (const char* host : {"H1.Example.", "h1.example", "m4=10.0.0.1:9", "2001:db8::1", "[::2]:7"})
    REQUIRE(plan.add_daemon(kManager, host).ok());
  REQUIRE(plan.add_daemon(kCenter, "h1.example").ok());
  REQUIRE(plan.add_common_host("*.lb.example").ok());

  const ClusterPlan read = ClusterPlan::parse(plan.text()).value();
  std::string all;
  for (const Holder& holder : std::span(read.holders()).subspan(1))
    all += holder.principal.name + " " + holder.address.to_string() + " " + holder.folder + "\n";
  CHECK(all ==
        "m1 h1.example:7101 h1.example/manager\n"
        "m2 h1.example:7102 h1.example/manager-2\n"
        "m4 10.0.0.1:9 10.0.0.1/manager\n"
        "m5 [2001:db8::1]:7101 2001_db8__1/manager\n"
        "m6 [::2]:7 __2/manager\n"
        "c1 h1.example:10000 h1.example/center\n");
  using Hosts = std::vector<std::string>;
  CHECK(read.hosts_of(read.holders()[1]) ==
        Hosts{"h1.example", "*.lb.example", "localhost", "127.0.0.1", "::1"});
  CHECK(read.hosts_of(read.holders().back()) ==
        Hosts{"h1.example", "localhost", "127.0.0.1", "::1"});
}

TEST_CASE("a pod has every usual name of its services, also by a plan that lists none") {
  const ClusterPlan plan =
      ClusterPlan::parse("cluster baton kubernetes shop center c=h1 manager m=h2").value();
  for (const std::string rest : {"", ".shop", ".shop.svc", ".shop.svc.cluster.local"}) {
    for (const char* name : {"baton-center", "c.baton-center"})
      CHECK_THAT(plan.hosts_of(plan.holders()[1]), Catch::VectorContains(name + rest));
    for (const char* name : {"baton", "baton-manager", "m.baton-manager"})
      CHECK_THAT(plan.hosts_of(plan.holders()[2]), Catch::VectorContains(name + rest));
  }
}

TEST_CASE("a host stays text in a path, a certificate and a config file, or is refused") {
  ClusterPlan plan("shop");
  REQUIRE(plan.add_daemon(kManager, "h1:7101").ok());
  const std::string before = plan.text();
  for (const char* host : {"",
                           "..",
                           "../up",
                           "a/b",
                           "a,URI:baton://shop/user/admin",
                           "a\"b",
                           "a b",
                           "a\nb",
                           "*.example",
                           "0.0.0.0",
                           "::",
                           "10.0.0.256",
                           "https://h1",
                           "admin",
                           "authority",
                           "b\u00fccher.example",
                           "=h2",
                           "m1=h2",
                           "h1:7101",
                           "h2:0"}) {
    CAPTURE(host);
    CHECK_FALSE(plan.add_daemon(kManager, host).ok());
  }
  for (const char* pattern : {"*.example", "*.my_co.example"})
    CHECK_FALSE(plan.add_common_host(pattern).ok());
  CHECK(plan.text() == before);
}

}  // namespace
}  // namespace baton::cert::cluster_plan_test

// Tests of how a manager chooses its own address.
#include "manager/service/own_address.h"

#include "tests/support/catch.h"

namespace baton::manager {
namespace {

AddressFacts all_addresses(std::string listen = "0.0.0.0") {
  AddressFacts facts;
  facts.listen = {std::move(listen), 7101};
  return facts;
}

std::string told(const AddressFacts& facts) {
  const Result<Address> address = own_address(facts);
  return address.ok() ? address.value().to_string()
                      : std::string(to_string(address.status().code()));
}

TEST_CASE("the advertised or listen address is used as given") {
  AddressFacts facts = all_addresses("10.0.0.1");
  facts.seen_host = "10.9.9.9";
  CHECK(is_known_at_start(facts));
  CHECK(told(facts) == "10.0.0.1:7101");
  facts.advertise = Address{"a.example", 80};
  CHECK(told(facts) == "a.example:80");
  facts.listen.host = "::";
  CHECK(is_known_at_start(facts));
  CHECK(told(facts) == "a.example:80");
}

TEST_CASE("a manager on all addresses uses the one that the center sees") {
  AddressFacts facts = all_addresses();
  CHECK_FALSE(is_known_at_start(facts));
  facts.seen_host = "10.0.0.7";
  facts.hosts = {"10.0.0.7", "172.17.0.1"};
  CHECK(told(facts) == "10.0.0.7:7101");
  facts.listen.host = "::";
  CHECK(told(facts) == "10.0.0.7:7101");
  facts.seen_host = "fd00::7";
  CHECK(told(facts) == "[fd00::7]:7101");
}

TEST_CASE("if the center sees loopback or nothing, the machine's address is used") {
  for (const char* seen : {"127.0.0.1", "::1", ""}) {
    CAPTURE(seen);
    AddressFacts facts = all_addresses("::");
    facts.seen_host = seen;
    CHECK(told(facts) == "127.0.0.1:7101");  // No other machine can connect anyway.
    facts.hosts = {"10.0.0.7"};
    CHECK(told(facts) == "10.0.0.7:7101");
    facts.hosts = {"10.0.0.7", "172.17.0.1"};
    CHECK(told(facts) == "conflict");
    const std::string why = own_address(facts).status().message();
    CHECK(why.find("--advertise") != std::string::npos);
    CHECK(why.find("10.0.0.7, 172.17.0.1") != std::string::npos);
  }
}

TEST_CASE("unserved and link-local addresses are not used") {
  AddressFacts facts = all_addresses();
  facts.hosts = {"10.0.0.7"};
  for (const char* seen : {"fd00::7", "fe80::1%eth0"}) {
    facts.seen_host = seen;
    CHECK(told(facts) == "10.0.0.7:7101");
  }
}

TEST_CASE("a wildcard address or port 0 cannot be advertised") {
  CHECK(check_advertise({"a.example", 7101}).ok());
  CHECK(check_advertise({"0.0.0.0", 7101}).code() == ErrorCode::kInvalidArgument);
  CHECK(check_advertise({"::", 7101}).code() == ErrorCode::kInvalidArgument);
  CHECK(check_advertise({"a.example", 0}).code() == ErrorCode::kInvalidArgument);
}

}  // namespace
}  // namespace baton::manager

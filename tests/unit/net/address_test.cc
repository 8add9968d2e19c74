#include "common/net/transport.h"
#include "tests/support/catch.h"

namespace baton::address_test {
namespace {

TEST_CASE("an address is printed as it is parsed") {
  for (const char* text : {"127.0.0.1:7101", "[::1]:7101", "host.example:1", "localhost:0"}) {
    const auto address = parse_address(text);
    REQUIRE(address.ok());
    CHECK(address.value().to_string() == text);
  }
}

TEST_CASE("a malformed address is refused") {
  for (const char* text : {"", ":", "host", "host:", ":7101", "host:65536", "host:-1", "host:7x",
                           "::1:7101", "[::1]", "[host]:7101", "ho st:1", "a,b:1", "[::1:7101"}) {
    CAPTURE(text);
    CHECK(parse_address(text).status().code() == ErrorCode::kInvalidArgument);
  }
}

TEST_CASE("a URL is refused as one, and not as a bad IPv6 address or port") {
  const std::string text = GENERATE("https://host:7101", "http://host", "tcp://[::1]:7101/");
  CHECK(parse_address(text).status().message() == "'" + text + "' is not HOST:PORT: it is a URL");
}

TEST_CASE("a list of addresses needs every one of them to be good") {
  const auto addresses = parse_addresses("127.0.0.1:1,[::1]:2");
  REQUIRE(addresses.ok());
  CHECK(addresses.value() == std::vector<Address>{{"127.0.0.1", 1}, {"::1", 2}});
  CHECK_FALSE(parse_addresses("127.0.0.1:1,").ok());
  CHECK_FALSE(parse_addresses("").ok());
}

TEST_CASE("loopback is judged by the text") {
  CHECK(Address{"127.0.0.1", 1}.is_loopback());
  CHECK(Address{"127.8.9.10", 1}.is_loopback());
  CHECK(Address{"::1", 1}.is_loopback());
  CHECK(Address{"localhost", 1}.is_loopback());
  CHECK_FALSE(Address{"0.0.0.0", 1}.is_loopback());
  CHECK_FALSE(Address{"::", 1}.is_loopback());
  CHECK_FALSE(Address{"127.evil.example", 1}.is_loopback());
}

TEST_CASE("wildcard addresses are recognised in every spelling") {
  for (const char* host :
       {"0.0.0.0", "::", "0", "0.0", "::0", "0:0:0:0:0:0:0:0", "::ffff:0.0.0.0"}) {
    CAPTURE(host);
    CHECK(Address{host, 1}.is_any());
  }
  for (const char* host :
       {"", "::1", "10.0.0.0", "0.0.0.1", "127.0.0.1", "::ffff:10.0.0.1", "zero"}) {
    CAPTURE(host);
    CHECK_FALSE(Address{host, 1}.is_any());
  }
}

}  // namespace
}  // namespace baton::address_test

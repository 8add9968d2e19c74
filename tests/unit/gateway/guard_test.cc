#include "gateway/http/guard.h"

#include "tests/support/catch.h"

namespace baton::http {
namespace {

// "refused", or the headers that the guard adds.
std::string verdict(const char* method, const char* host, const char* origin = nullptr) {
  Exchange exchange;
  exchange.request.method = method;
  exchange.request.headers = {{"host", host}};
  if (origin != nullptr) exchange.request.headers.emplace_back("origin", origin);
  const Guard guard = Guard::make({"Baton.Example"}, {"https://App.example:443/"}).value();
  return guard.admit(exchange) ? "refused" : exchange.headers;
}

TEST_CASE("Host is an address, localhost or a name that was given") {
  for (const char* host : {"127.0.0.1:8080", "[::1]", "[::1]:80", "LOCALHOST:1", "baton.example."})
    CHECK(verdict("GET", host).empty());
  for (const char* host : {"", "other.example", "127.0.0.1.other.example", "localhost.example",
                           "localhost, other.example", "[x]"})
    CHECK(verdict("GET", host) == "refused");
}

TEST_CASE("a write whose Origin is not its Host is refused") {
  CHECK(verdict("POST", "localhost:8080").empty());
  CHECK(verdict("POST", "localhost:8080", "http://localhost:8080").empty());
  CHECK(verdict("POST", "baton.example", "https://baton.example").empty());
  for (const char* origin : {"null", "", "http://localhost:8081", "http://app.example"})
    CHECK(verdict("DELETE", "localhost:8080", origin) == "refused");
}

TEST_CASE("over TLS, a plain page of the same name may not write") {
  Exchange exchange;
  exchange.has_tls = true;
  exchange.request.method = "POST";
  exchange.request.headers = {{"host", "localhost"}, {"origin", "http://localhost"}};
  CHECK(Guard().admit(exchange));
  exchange.request.headers.back().second = "https://localhost";
  CHECK_FALSE(Guard().admit(exchange));
}

TEST_CASE("only origins that were named get CORS") {
  CHECK(verdict("OPTIONS", "localhost", "https://other.example").empty());
  CHECK_THAT(verdict("POST", "localhost", "https://app.example"),
             Catch::StartsWith("Access-Control-Allow-Origin: https://app.example\r\n"));
  CHECK_THAT(verdict("OPTIONS", "localhost", "https://app.example"),
             Catch::Contains("Idempotency-Key"));
  CHECK_FALSE(Guard::make({}, {"*"}).ok());
  CHECK_FALSE(Guard::make({"http://baton.example"}, {}).ok());
}

}  // namespace
}  // namespace baton::http

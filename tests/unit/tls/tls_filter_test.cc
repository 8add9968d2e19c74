#include "common/net/tls/tls_filter.h"

#include "tests/support/catch.h"
#include "tests/unit/tls/filter_pair.h"
#include "tests/unit/tls/issuer.h"

namespace baton::tls_filter_test {
namespace {

using Catch::Contains;
using testing::FilterPair;
using testing::Issuer;
using testing::manager;
using testing::user;

// As a user's, so that nothing is refused before the handshake.
TlsContext::Ptr context_of(TlsFiles files) {
  return TlsContext::make(std::move(files), Principal::Role::kUser).value();
}

FilterPair connected(const TlsFiles& client, const TlsFiles& server,
                     const std::string& host = "127.0.0.1", std::size_t piece = std::string::npos) {
  FilterPair pair{{TlsFilter::of_client(*context_of(client), host)},
                  {TlsFilter::accepting(*context_of(server))}};
  pair.settle(piece);
  return pair;
}

TEST_CASE("bytes pass in both directions, however the wire cuts them") {
  const auto piece = GENERATE(as<std::size_t>(), 1, 7, 16'400, std::string::npos);
  const Issuer issuer;
  FilterPair pair =
      connected(issuer.files(user("admin")), issuer.files(manager("m1")), "127.0.0.1", piece);
  CHECK(pair.server.filter->principal() == user("admin"));
  CHECK(pair.client.filter->principal() == manager("m1"));
  const std::string large = std::string(piece == 1 ? 100 : 40'000, 'x') + "y";

  REQUIRE(pair.client.filter->encrypt(large).ok());
  REQUIRE(pair.server.filter->encrypt("answer").ok());
  CHECK_THAT(pair.server.filter->output(), !Contains("answer"));
  pair.server.filter->end();
  pair.settle(piece);

  CHECK(pair.server.received == large);
  CHECK(pair.client.received == "answer");
  CHECK(pair.client.ended);
  CHECK_FALSE(pair.server.ended);
}

TEST_CASE("a client takes a certificate only for the host that it dialled") {
  const Issuer issuer;
  const TlsFiles server = issuer.files(manager("m1"), {"h1.test", "*.lb.test", "10.0.0.1", "::1"});
  for (const char* host : {"h1.test", "H1.test.", "a.lb.test", "10.0.0.1", "::1", "::1%lo"}) {
    CAPTURE(host);
    const FilterPair pair = connected(issuer.trust(), server, host);
    CHECK(pair.server.filter->is_established());
    CHECK_FALSE(pair.server.filter->principal());
  }
  for (const char* host :
       {"h2.test", "a.b.lb.test", "lb.test", ".test", "10.0.0.2", "manager m1", ""}) {
    CAPTURE(host);
    CHECK_FALSE(connected(issuer.trust(), server, host).client.failure.ok());
  }
}

TEST_CASE("a client that dialled another host learns the names in the certificate") {
  const Issuer issuer;
  const auto refusal = [&, host = GENERATE(as<std::string>(), "h2.test", "10.0.0.2")](
                           const std::vector<std::string>& names) {
    return connected(issuer.trust(), issuer.files(manager("m1"), names), host)
        .client.failure.message();
  };
  CHECK_THAT(refusal({"h1.test", "10.0.0.1"}), Contains("mismatch; it is for h1.test, 10.0.0.1"));
  CHECK_THAT(refusal({}), Contains("mismatch; it has no host"));
  CHECK(refusal(std::vector<std::string>(500, "h1.test")).size() < 1200);
}

TEST_CASE("both ends learn whose certificate was refused") {
  const Issuer issuer;
  const auto spoiled = [&, expired = GENERATE(true, false)](const Principal& principal) {
    TlsFiles files = expired ? issuer.files(principal, {"127.0.0.1"}, std::chrono::days(2))
                             : Issuer().files(principal);
    files.authorities = issuer.trust().authorities;
    return files;
  };
  const auto check = [](const testing::FilterEnd& judge, const testing::FilterEnd& judged) {
    CHECK_FALSE(judge.filter->is_established());
    CHECK(judge.failure.code() == ErrorCode::kUnauthenticated);
    CHECK_THAT(judge.failure.message(), Contains("the other end's certificate does not pass"));
    CHECK(judged.failure.code() == ErrorCode::kUnauthenticated);
    CHECK_THAT(judged.failure.message(), Contains("the other end refuses our certificate"));
  };
  const FilterPair bad_client = connected(spoiled(user("admin")), issuer.files(manager("m1")));
  check(bad_client.server, bad_client.client);
  const FilterPair bad_server = connected(issuer.trust(), spoiled(manager("m1")));
  check(bad_server.client, bad_server.server);
}

TEST_CASE("two authorities in ca.crt both count") {
  const Issuer old_one;
  const Issuer new_one;
  TlsFiles client = old_one.files(user("admin"));
  TlsFiles server = new_one.files(manager("m1"));
  client.authorities = server.authorities = client.authorities + server.authorities;
  CHECK(connected(client, server).server.filter->principal() == user("admin"));
}

TEST_CASE("a user's certificate cannot serve, even with a host's name in it") {
  const Issuer issuer;
  CHECK(connected(issuer.trust(), issuer.files(user("admin"))).client.failure.code() ==
        ErrorCode::kUnauthenticated);
}

TEST_CASE("a changed byte ends the connection for good, after what came before it") {
  const Issuer issuer;
  FilterPair pair = connected(issuer.trust(), issuer.files(manager("m1")));
  for (const char* text : {"one", "two"}) REQUIRE(pair.client.filter->encrypt(text).ok());
  pair.client.filter->output().back() ^= 1;
  REQUIRE(pair.client.filter->encrypt("three").ok());
  pair.settle(5);
  CHECK(pair.server.received == "one");
  CHECK(pair.server.failure.code() == ErrorCode::kUnavailable);
  CHECK_FALSE(pair.server.filter->encrypt("more").ok());
}

TEST_CASE("the first bytes tell TLS from plain, and a daemon from a client") {
  const auto context = context_of(Issuer().files(manager("m1")));
  testing::FilterEnd daemon{TlsFilter::of_daemon(*context)};
  testing::FilterEnd client{TlsFilter::of_client(*context, "h1.test")};
  daemon.take({});
  client.take({});
  CHECK(TlsFilter::is_tls(client.filter->output()));
  CHECK_FALSE(TlsFilter::is_tls("BTN"));
  CHECK_FALSE(TlsFilter::is_tls("GET /"));
  CHECK(TlsFilter::claims_to_be_daemon(daemon.give()));
  CHECK_FALSE(TlsFilter::claims_to_be_daemon(client.give()));
}

}  // namespace
}  // namespace baton::tls_filter_test

#include "common/net/tls/admission.h"

#include "tests/support/catch.h"
#include "tests/unit/tls/issuer.h"

namespace baton::admission_test {
namespace {

using testing::center;
using testing::manager;
using testing::user;

// Returns a letter for each of seven proofs: + if it is admitted.
std::string verdicts(const Protection& protection, v1::Role role,
                     std::optional<std::string_view> name) {
  const Proof proofs[] = {{false},
                          {true},
                          {true, user("admin")},
                          {true, user("x")},
                          {true, manager("x")},
                          {true, manager("y")},
                          {true, center("x")}};
  std::string letters;
  for (const Proof& proof : proofs) {
    const Status verdict = admit(protection, "shop", proof, role, name);
    CHECK((verdict.ok() || verdict.code() == ErrorCode::kUnauthenticated));
    letters += verdict.ok() ? '+' : '-';
  }
  return letters;
}

TEST_CASE("each setting admits exactly these proofs in each role") {
  struct Row {
    Protection protection;
    const char* client;
    const char* manager_x;
    const char* any_manager;
    const char* center_x;
  };
  const Row row = GENERATE(values<Row>({
      {{false, false, false}, "+++++++", "+++++++", "+++++++", "+++++++"},
      {{true, true, false}, "+++++++", "+---+--", "+---++-", "+-----+"},
      {{true, false, false}, "-++++++", "----+--", "----++-", "------+"},
      {{true, true, true}, "+++++++", "----+--", "----++-", "------+"},
      {{true, false, true}, "-++++++", "----+--", "----++-", "------+"},
  }));
  CHECK(verdicts(row.protection, v1::ROLE_CLIENT, "x") == row.client);
  CHECK(verdicts(row.protection, v1::ROLE_MANAGER, "x") == row.manager_x);
  CHECK(verdicts(row.protection, v1::ROLE_MANAGER, std::nullopt) == row.any_manager);
  CHECK(verdicts(row.protection, v1::ROLE_CENTER, "x") == row.center_x);
}

TEST_CASE("an empty name in HELLO is not a wildcard") {
  CHECK(verdicts({.tls = true}, v1::ROLE_MANAGER, "") == "-------");
}

TEST_CASE("a certificate of another cluster proves nothing, although its authority is trusted") {
  const Protection all{.tls = true, .auth = true};
  CHECK(admit(all, "other", {true, manager("x")}, v1::ROLE_MANAGER, "x").message() ==
        "this link needs the certificate of baton://other/manager/x; the certificate is for "
        "baton://shop/manager/x");
  CHECK(certified_by("other", user("admin")) == "baton://shop/user/admin");
  CHECK(certified_by("shop", manager("admin")) == "baton://shop/manager/admin");
  CHECK(certified_by("shop", user("admin")) == "admin");
}

TEST_CASE("a principal is read back from its URI, and from nothing else") {
  for (const Principal& principal : {center("c1"), manager("10.0.0.1:7101"), user("admin")})
    CHECK(parse_principal(principal.uri()) == principal);
  for (const char* uri : {"", "baton://", "baton://shop", "baton://shop/user", "baton://shop/user/",
                          "baton:///user/a", "baton://shop/root/a", "baton://shop/USER/a",
                          "spiffe://shop/user/a", "baton://shop:1/user/a", "baton://shop/user/a b",
                          "baton://shop./user/a", "baton://a..b/user/a"}) {
    CAPTURE(uri);
    CHECK_FALSE(parse_principal(uri));
  }
  CHECK_FALSE(parse_principal(std::string("baton://shop/user/admin\0x", 25)));
  CHECK(parse_principal("baton://" + std::string(63, 'c') + "/user/a"));
  CHECK_FALSE(parse_principal("baton://" + std::string(64, 'c') + "/user/a"));
}

}  // namespace
}  // namespace baton::admission_test

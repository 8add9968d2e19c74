// What a change of a user writes into the catalog.
#include "manager/service/access/user_changes.h"

#include "common/net/tls/secret.h"
#include "tests/support/catch.h"

namespace baton::manager::user_changes_test {
namespace {

struct Catalog {
  ErrorCode change(v1::UserAction action, const std::string& name, const std::string& secret = "") {
    last.Clear();
    last.set_action(action);
    last.set_name(name);
    last.set_secret_hash(hash_of_secret(secret));
    last.set_secret_id(id_of_secret(last.secret_hash()));
    last.set_id(version + 1);
    return send();
  }
  ErrorCode send() {
    const Result<v1::WriteCatalog> write = plan_user_change(entries, last, WallTime{1000});
    if (!write.ok()) return write.status().code();
    ++version;
    for (const v1::CatalogItem& item : write.value().item()) {
      CHECK(item.version() == entries[item.name()].version);
      entries[item.name()] = {version, item.value()};
      if (!item.has_value()) entries.erase(item.name());
    }
    return ErrorCode::kOk;
  }

  CatalogEntries entries;
  CatalogVersion version = 0;
  v1::UserChange last;
};

TEST_CASE("a change that is sent again succeeds, but the same wish anew does not") {
  Catalog c;
  for (const auto action : {v1::USER_ADD, v1::USER_ADD_SECRET, v1::USER_REMOVE_SECRET}) {
    REQUIRE(c.change(action, "ann", "s") == ErrorCode::kOk);
    const CatalogVersion written = c.entries.at("user/ann").version;
    CHECK(c.send() == ErrorCode::kOk);
    CHECK(c.entries.at("user/ann").version == written);
  }
  CHECK(c.change(v1::USER_ADD, "ann") == ErrorCode::kConflict);
  CHECK(c.change(v1::USER_REMOVE_SECRET, "ann", "s") == ErrorCode::kNotFound);
}

TEST_CASE("a user has up to 16 secrets, each of its own, and they go with it") {
  Catalog c;
  c.change(v1::USER_ADD, "ann");
  for (int i = 0; i < 16; ++i)
    REQUIRE(c.change(v1::USER_ADD_SECRET, "ann", std::to_string(i)) == ErrorCode::kOk);
  CHECK(c.change(v1::USER_ADD_SECRET, "ann", "more") == ErrorCode::kConflict);
  CHECK(c.change(v1::USER_ADD_SECRET, "admin", "0") == ErrorCode::kConflict);
  CHECK(c.change(v1::USER_REMOVE, "ann") == ErrorCode::kOk);
  CHECK(c.entries.empty());
}

TEST_CASE("admin may have secrets, and keeps its rights") {
  Catalog c;
  CHECK(c.change(v1::USER_ADD_SECRET, "admin", "s") == ErrorCode::kOk);
  for (const auto action : {v1::USER_ADD, v1::USER_SET, v1::USER_REMOVE})
    CHECK(c.change(action, "admin") == ErrorCode::kConflict);
}

TEST_CASE("pages list every user once, wherever admin falls") {
  const std::string prefix = GENERATE("A", "z");
  const int count = GENERATE(0, 99, 100, 101, 250);
  Catalog c;
  for (int i = 0; i < count; ++i) c.change(v1::USER_ADD, prefix + std::to_string(i));
  std::vector<std::string> names;
  v1::UserList request;
  do {
    const v1::UserPage page = list_users(c.entries, request).value();
    for (const v1::UserInfo& user : page.user()) names.push_back(user.name());
    request.set_cursor(page.next());
  } while (!request.cursor().empty());
  CHECK(std::ssize(names) == count + 1);
  CHECK(std::ranges::adjacent_find(names, std::greater_equal()) == names.end());
}

}  // namespace
}  // namespace baton::manager::user_changes_test

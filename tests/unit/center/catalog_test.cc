// The catalog: versions, writes of several items, its limit, and pages.
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace baton::center::test::catalog_test {
namespace {

struct CatalogWorld : LedgerDriver {
  ErrorCode write(std::vector<CatalogItem> items) {
    return tell(Incarnation(), WriteCatalog{std::move(items)}).code();
  }
  std::vector<CatalogItem> all() { return ledger().list_catalog("", SIZE_MAX).items; }
  CatalogVersion now() { return ledger().index().value(); }
};

TEST_CASE("a write and the change of a queue that it carries happen together or not at all") {
  CatalogWorld w;
  const auto write = [&w](const WriteCatalog& command) { return w.tell({}, command).code(); };
  const SetQueue set{"q", {.ageing = 0}};
  CHECK(write({.items = {{"a", 7, "1"}}, .set_queue = set}) == ErrorCode::kConflict);
  CHECK(write({.items = {{"a", 0, "1"}}, .remove_queue = {{"q"}}}) == ErrorCode::kNotFound);
  CHECK(write({.items = {{"a", 0, "1"}}, .set_queue = {{"q", {.weight = 0}}}}) ==
        ErrorCode::kInvalidArgument);
  CHECK(w.all().empty());

  REQUIRE(write({.items = {{"a", 0, "1"}}, .set_queue = set}) == ErrorCode::kOk);
  CHECK(write({.items = {{"a", w.now()}}, .remove_queue = {{"q"}}}) == ErrorCode::kOk);
  CHECK(w.all().empty());
  CHECK(w.tell({}, RemoveQueue{"q"}).code() == ErrorCode::kNotFound);
}

TEST_CASE("an item's version is the index of its write, and a write states the last one") {
  CatalogWorld w;
  REQUIRE(w.write({{"a", 0, "1"}}) == ErrorCode::kOk);
  const CatalogVersion first = w.now();
  CHECK(w.effects().catalog == std::vector<CatalogItem>{{"a", first, "1"}});
  CHECK(w.write({{"a", 0, "2"}}) == ErrorCode::kConflict);
  CHECK(w.effects().catalog.empty());
  CHECK(w.ledger().catalog_version() == first);

  REQUIRE(w.write({{"a", first}}) == ErrorCode::kOk);
  CHECK(w.effects().catalog == std::vector<CatalogItem>{{"a", w.now()}});
  CHECK(w.ledger().catalog_value("a") == nullptr);
  REQUIRE(w.write({{"a", 0, "1"}}) == ErrorCode::kOk);
  CHECK(w.write({{"a", first, "3"}}) == ErrorCode::kConflict);
  CHECK(*w.ledger().catalog_value("a") == "1");
}

TEST_CASE("one unexpected version stops the whole write") {
  CatalogWorld w;
  REQUIRE(w.write({{"a", 0, "1"}, {"b", 0, ""}}) == ErrorCode::kOk);
  const std::vector<CatalogItem> before = w.all();
  CHECK(w.write({{"a", w.now()}, {"c", 0, "3"}, {"b", 1, "2"}}) == ErrorCode::kConflict);
  CHECK(w.all() == before);
}

TEST_CASE("an item cannot get two values with one version") {
  CatalogWorld w;
  const CatalogVersion next = w.now() + 1;
  w.apply({Batch{{}, {WriteCatalog{{{"a", 0, "1"}}}, WriteCatalog{{{"a", next, "2"}}}}}});
  CHECK(w.all() == std::vector<CatalogItem>{{"a", next, "1"}});
}

TEST_CASE("a version does not come again after a restore") {
  CatalogWorld w;
  TermStart restored{Term(2), {}};
  restored.generation = Generation(2);
  REQUIRE(w.tell(Incarnation(), restored).ok());
  REQUIRE(w.write({{"a", 0, "1"}}) == ErrorCode::kOk);
  CHECK(w.ledger().catalog_version() == public_index(Generation(2), w.ledger().index()));
}

TEST_CASE("a manager's batch cannot write to the catalog") {
  CatalogWorld w;
  const TestManager m = w.manager(1);
  CHECK(w.tell(m.incarnation, WriteCatalog{{{"a", 0, "1"}}}).code() == ErrorCode::kDenied);
}

TEST_CASE("a full catalog takes only what replaces as much, also after a restart") {
  CatalogWorld w;
  constexpr std::size_t kItems = kCatalogBytesMax / kCatalogValueBytesMax;
  const std::string value(kCatalogValueBytesMax - 5, 'v');
  for (std::size_t n = 0; n < kItems;) {
    std::vector<CatalogItem> items;
    while (items.size() < kCatalogWriteItemsMax)
      items.push_back({std::to_string(10'000 + n++), 0, value});
    REQUIRE(w.write(items) == ErrorCode::kOk);
  }
  const CatalogVersion last = w.now();
  w.restart();
  CHECK(w.ledger().catalog_version() == last);
  CHECK(w.write({{"x", 0, ""}}) == ErrorCode::kTooLarge);
  CHECK(w.write({{"x", 0, value}, {std::to_string(10'000 + kItems - 1), last}}) == ErrorCode::kOk);

  std::size_t listed = 0;
  CatalogPage page;
  do {
    page = w.ledger().list_catalog(page.next, 1 << 20);
    CHECK(page.items.size() <= 256);
    listed += page.items.size();
  } while (!page.next.empty());
  CHECK(listed == kItems);
}

}  // namespace
}  // namespace baton::center::test::catalog_test

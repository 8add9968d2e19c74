// Tests how long the center holds back the answer to a write of the catalog.
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace baton::center::testing::catalog_writes_test {
namespace {

TEST_CASE("a write is answered after a second if a manager is up but never copies it") {
  CenterWorld world;
  REQUIRE(world.start_center().ok());
  TestManager& manager = world.join_manager("m1");  // Its beats name no version of the catalog.
  v1::ChannelQuery query;
  v1::CatalogItem& item = *query.mutable_catalog_write()->mutable_write()->add_item();
  item.set_name("a");
  item.set_value("1");
  const sim::SimTime began = world.scheduler.now();

  const v1::ChannelAnswer answer = manager.ask(query);

  CHECK(answer.code() == v1::OK);
  CHECK(answer.answer().code() == v1::OK);
  const auto took = (world.scheduler.now() - began) / 1ms;
  CHECK(took >= 1000);
  CHECK(took < 1100);
  CHECK(world.center->state().ledger.list_catalog("", SIZE_MAX).items.size() == 1);
}

}  // namespace
}  // namespace baton::center::testing::catalog_writes_test

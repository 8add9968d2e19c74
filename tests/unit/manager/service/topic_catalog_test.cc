// What a change of a topic or of a subscription writes into the catalog.
#include "manager/service/topics/topic_catalog.h"

#include <string>

#include "common/base/topic_rules.h"
#include "tests/support/catch.h"

namespace baton::manager::topic_catalog_test {
namespace {

constexpr std::uint32_t kShard = 1'048'575;

v1::TopicChange change_of(v1::TopicAction action, const std::string& queue = "") {
  v1::TopicChange change;
  change.set_action(action);
  change.set_queue(queue);
  return change;
}

// Takes the writes as the ledger does.
class Catalog {
 public:
  [[nodiscard]] Result<TopicPlan> plan(const std::string& topic, const v1::TopicChange& change,
                                       std::uint32_t start_in = kShard) const {
    v1::TopicCursor start;
    start.set_shard(start_in);
    start.set_next(7);
    return plan_topic_change(topics(), topic, change, start, "ada");
  }
  v1::WriteCatalog apply(const std::string& topic, const v1::TopicChange& change) {
    v1::WriteCatalog write = plan(topic, change).value().write.write();
    ++version_;
    for (const v1::CatalogItem& item : write.item()) {
      CatalogEntry& entry = entries_[item.name()];
      REQUIRE(item.version() == entry.version);
      entry.version = version_;
      entry.value = item.value();
      if (item.name().starts_with(kTopicItems)) entry.shard = ShardId(kShard);
      if (!item.has_value()) entries_.erase(item.name());
    }
    return write;
  }
  [[nodiscard]] ErrorCode refusal(const std::string& topic, const v1::TopicChange& change) const {
    return plan(topic, change).status().code();
  }
  [[nodiscard]] Topics topics() const { return read_topics(entries_); }
  [[nodiscard]] std::size_t size() const { return entries_.size(); }

 private:
  CatalogEntries entries_;
  CatalogVersion version_ = 0;
};

TEST_CASE("creating a topic again does nothing, unless the settings differ") {
  Catalog catalog;
  v1::TopicChange create = change_of(v1::TOPIC_CREATE);
  create.set_keep_bytes(1000);
  CHECK(catalog.plan("t", create).value().write.founds_topic());
  catalog.apply("t", create);
  CHECK(catalog.apply("t", create).item().empty());
  CHECK(catalog.refusal("t", change_of(v1::TOPIC_CREATE)) == ErrorCode::kConflict);
}

TEST_CASE("setting one limit of a topic keeps the other, and an entity topic has none") {
  Catalog catalog;
  v1::TopicChange create = change_of(v1::TOPIC_CREATE);
  create.set_keep_bytes(1000);
  catalog.apply("t", create);
  v1::TopicChange set = change_of(v1::TOPIC_SET);
  set.set_keep_age_ms(1000);
  catalog.apply("t", set);
  CHECK(catalog.topics().at("t").settings.keep_bytes() == 1000);
  CHECK(catalog.topics().at("t").settings.keep_age_ms() == 1000);
  CHECK(catalog.refusal("other", set) == ErrorCode::kNotFound);

  create.set_compact(true);
  CHECK(catalog.refusal("e", create) == ErrorCode::kInvalidArgument);
  create.clear_keep_bytes();
  catalog.apply("e", create);
  CHECK(catalog.refusal("e", set) == ErrorCode::kInvalidArgument);
  for (const std::uint64_t age : {std::uint64_t{999}, ~std::uint64_t{0}}) {
    set.set_keep_age_ms(age);
    CHECK(catalog.refusal("t", set) == ErrorCode::kInvalidArgument);
  }
}

TEST_CASE("a new subscription gets its position from this very topic, and keeps it") {
  Catalog catalog;
  catalog.apply("t", change_of(v1::TOPIC_CREATE));
  v1::TopicChange subscribe = change_of(v1::TOPIC_SUBSCRIBE, "q");
  CHECK(catalog.plan("t", subscribe, kShard - 1).value().needs_start);
  CHECK(catalog.apply("t", subscribe).item(0).position() == 7);
  CHECK(catalog.topics().at("t").subscriptions.at("q").stored.ahead() == kAheadDefault);
  CHECK(catalog.apply("t", subscribe).item().empty());

  subscribe.add_match("a.#");
  CHECK_FALSE(catalog.plan("t", subscribe, 0).value().needs_start);
  CHECK(catalog.apply("t", subscribe).item(0).position() == 0);
  subscribe.add_match("a..b");
  CHECK(catalog.refusal("t", subscribe) == ErrorCode::kInvalidArgument);
}

TEST_CASE("a seek moves and purges in one write, and its repetition in none") {
  Catalog catalog;
  catalog.apply("t", change_of(v1::TOPIC_CREATE));
  v1::TopicChange seek = change_of(v1::TOPIC_SEEK, "q");
  seek.set_id(11);
  seek.set_purge(true);
  CHECK(catalog.refusal("t", seek) == ErrorCode::kNotFound);
  catalog.apply("t", change_of(v1::TOPIC_SUBSCRIBE, "q"));

  const v1::WriteCatalog write = catalog.apply("t", seek);
  CHECK(write.item(0).position() == 7);
  CHECK(write.purge().queue() == "q");
  CHECK(catalog.apply("t", seek).item().empty());
  seek.set_id(12);
  CHECK(catalog.apply("t", seek).item_size() == 1);
}

TEST_CASE("a topic goes with all its subscriptions, and with no others") {
  Catalog catalog;
  for (const char* topic : {"t", "t.more"}) catalog.apply(topic, change_of(v1::TOPIC_CREATE));
  catalog.apply("t.more", change_of(v1::TOPIC_SUBSCRIBE, "q"));
  const CatalogVersion before = catalog.topics().at("t").version;
  for (std::size_t i = 0; i < kSubscriptionsMax; ++i)
    catalog.apply("t", change_of(v1::TOPIC_SUBSCRIBE, "q" + std::to_string(i)));
  CHECK(catalog.refusal("t", change_of(v1::TOPIC_SUBSCRIBE, "more")) == ErrorCode::kTooLarge);
  // So a removal that was planned before fails.
  CHECK(catalog.topics().at("t").version > before);

  catalog.apply("t", change_of(v1::TOPIC_REMOVE));
  CHECK(catalog.size() == 2);
  CHECK(catalog.topics().at("t.more").subscriptions.size() == 1);
}

}  // namespace
}  // namespace baton::manager::topic_catalog_test

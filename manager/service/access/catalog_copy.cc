#include "manager/service/access/catalog_copy.h"

namespace baton::manager {
namespace {

constexpr Duration kCatalogPageTimeout = std::chrono::seconds(5);
constexpr Duration kAskCatalogAgain = std::chrono::milliseconds(200);

void put_items(const v1::CatalogPage& page, CatalogEntries& entries) {
  for (const v1::CatalogItem& item : page.item()) {
    if (item.has_value()) {
      entries[item.name()] = {item.version(), item.value(), ShardId(item.shard())};
    } else {
      entries.erase(item.name());
    }
  }
}

}  // namespace

void CatalogCopy::registered() {
  channel_closed();
  if (link_.catalog_version() != version_.value_or(0)) {
    fetched_.emplace();
    return ask_page("");
  }
  version_ = link_.catalog_version();
  follows_ = true;
}

void CatalogCopy::channel_closed() {
  ++channel_;
  follows_ = false;
  fetched_.reset();
}

// Pushes and pages come in the order in which the center has read them from its ledger.
void CatalogCopy::on_pushed(const v1::CatalogPage& page) {
  if (fetched_) put_items(page, *fetched_);
  if (!follows_) return;
  put_items(page, entries_);
  version_ = page.version();
  on_changed_();
}

const std::string* CatalogCopy::value(const std::string& name) const {
  const auto found = entries_.find(name);
  return found == entries_.end() ? nullptr : &found->second.value;
}

void CatalogCopy::ask_page(const std::string& cursor) {
  v1::ChannelQuery query;
  query.mutable_catalog_read()->set_cursor(cursor);
  link_.query(
      query, kCatalogPageTimeout,
      [this, cursor, channel = channel_](const Status& status, const v1::ChannelAnswer& answer) {
        if (channel != channel_) return;
        if (status.ok() && answer.has_catalog()) return on_page(answer.catalog());
        context_.logger.warn("catalog not told", {kv("status", status)});
        context_.call_after(kAskCatalogAgain, [this, cursor, channel] {
          if (channel == channel_) ask_page(cursor);
        });
      });
}

void CatalogCopy::on_page(const v1::CatalogPage& page) {
  if (!fetched_) return;
  put_items(page, *fetched_);
  if (!page.next().empty()) return ask_page(page.next());
  entries_ = std::move(*fetched_);
  fetched_.reset();
  version_ = page.version();
  follows_ = true;
  on_changed_();
}

}  // namespace baton::manager

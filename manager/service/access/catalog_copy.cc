#include "manager/service/access/catalog_copy.h"

#include "common/base/wire/wire_catalog.h"
#include "common/base/wire/wire_ledger.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kCatalogTimeout = std::chrono::seconds(5);
constexpr Duration kCatalogWriteTimeout = std::chrono::seconds(8);  // The center may wait for 5 s.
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
  for (const v1::CatalogItem& item : page.item()) {
    if (watcher_) watcher_(from_wire<CatalogItem>(item));
  }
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
      query, kCatalogTimeout,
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
  const CatalogEntries before = std::exchange(entries_, std::move(*fetched_));
  fetched_.reset();
  version_ = page.version();
  follows_ = true;
  tell_differences(before);
  on_changed_();
}

// ---- for a door ----

void CatalogCopy::watch(std::function<void(const CatalogItem&)> changed) {
  watcher_ = std::move(changed);
  tell_differences({});
}

void CatalogCopy::tell_differences(const CatalogEntries& before) const {
  if (!watcher_) return;
  for (const auto& [name, entry] : before) {
    if (!entries_.contains(name)) watcher_({name});
  }
  for (const auto& [name, entry] : entries_) {
    const auto old = before.find(name);
    if (old == before.end() || old->second.version != entry.version)
      watcher_({name, entry.version, entry.value});
  }
}

Status CatalogCopy::check() const {
  if (!version_) return {ErrorCode::kUnavailable, "this manager has not reached the center yet"};
  return link_.require(needs::kHeaders);
}

void CatalogCopy::write(const CatalogChange& change, std::function<void(const Status&)> done) {
  v1::ChannelQuery query;
  v1::WriteCatalog& write = *query.mutable_catalog_write()->mutable_write();
  for (const CatalogItem& item : change.items) baton::to_wire(item, write.add_item());
  if (change.set) {
    write.mutable_set_queue()->set_queue(change.queue);
    baton::to_wire(*change.set, write.mutable_set_queue()->mutable_settings());
  }
  if (change.purge_by) {
    write.mutable_purge()->set_queue(change.queue);
    write.mutable_purge()->set_user(*change.purge_by);
  }
  if (change.remove) write.mutable_remove_queue()->set_queue(change.queue);
  link_.query(query, kCatalogWriteTimeout,
              [done = std::move(done)](const Status& status, const v1::ChannelAnswer& answer) {
                done(status.ok() ? status_from_wire(answer) : status);
              });
}

void CatalogCopy::count(const std::vector<ItemCount>& counts) {
  v1::ChannelCommands commands;
  for (const ItemCount& count : counts) {
    v1::MovePosition& move = *commands.add_command()->mutable_move_position();
    baton::to_wire(Mark{count.item, count.version}, move.mutable_mark());
    move.set_lost(count.more);
    const bool is_last = &count == &counts.back();
    if (!is_last && commands.command_size() < static_cast<int>(kBatchItemsMax)) continue;
    if (follows_) link_.send(commands, [](const Status&, const v1::ChannelOutcomes&) {});
    commands.Clear();
  }
}

void CatalogCopy::find_surplus(const std::string& queue, std::uint64_t tasks_max,
                               std::uint64_t bytes_max,
                               std::function<void(std::vector<TaskId>)> done) {
  v1::ChannelQuery query;
  v1::QueueShow& show = *query.mutable_query()->mutable_queue_show();
  show.set_queue(queue);
  show.set_ready_max(tasks_max);
  show.set_ready_bytes_max(bytes_max);
  // A center of 0.3.0 tells no surplus, so the first tasks of its list stand in for that.
  const auto count = [=, this, done = std::move(done)](const v1::TaskPage& listed) {
    v1::ChannelQuery counting = query;
    link_.query(counting, kCatalogTimeout, [=](const Status&, const v1::ChannelAnswer& answer) {
      const v1::QueueDetail& told = answer.answer().queue();
      std::vector<TaskId> surplus(told.surplus().begin(), told.surplus().end());
      for (const v1::TaskInfo& info : listed.task()) {
        if (told.info().ready() > tasks_max + surplus.size()) surplus.emplace_back(info.task());
      }
      done(std::move(surplus));
    });
  };
  if (link_.features().has(kSoftTimeouts)) return count({});
  v1::ChannelQuery listing;
  v1::TaskList& list = *listing.mutable_query()->mutable_task_list();
  list.set_queue(queue);
  list.set_state(v1::READY);
  list.set_limit(1000);
  link_.query(listing, kCatalogTimeout, [count](const Status&, const v1::ChannelAnswer& answer) {
    count(answer.answer().tasks());
  });
}

void CatalogCopy::tell_expired(const v1::ExpiredTasks& expired) const {
  if (on_expired && follows_)
    on_expired({expired.queue(), std::vector<TaskId>(expired.dead().begin(), expired.dead().end()),
                expired.cancelled()});
}

}  // namespace baton::manager

#include "center/core/commands/apply_catalog.h"

#include <utility>

#include "center/core/commands/apply_queues.h"
#include "center/core/commands/queue_removal.h"
#include "common/base/generations.h"

namespace baton::center {
namespace {

Status check_founding(const Tables& tables, const WriteCatalog& command) {
  const CatalogItem& item = command.items.front();
  const std::uint32_t slot = tables.members.find_by_store(command.founder);
  if (item.version != 0 || !item.value)
    return {ErrorCode::kInvalidArgument, "only a new item gets a shard"};
  if (tables.topics.size() >= kTopicsMax)
    return {ErrorCode::kTooLarge, "the cluster has 256 topics, which is the most"};
  if (tables.counters.topic_ids >= kTopicShardIds)
    return {ErrorCode::kTooLarge, "the cluster has used up the ids of topics"};
  if (slot == MemberTable::kNoManager || tables.members.manager(slot).removed)
    return {ErrorCode::kConflict, "the managers have changed meanwhile"};
  return {};
}

ShardId found_topic(Tables& tables, StoreId founder) {
  const ShardId id(kShardIdMax - tables.counters.topic_ids++);
  Shard& shard = tables.topics[id];
  shard.id = id;
  shard.manager = tables.members.find_by_store(founder);
  ShardGroup& group = shard.group;
  group.led_in = tables.counters.generation;
  group.last_copy = copy_ids_of(group.led_in) + 1;
  group.copies = {{group.last_copy, founder, true, true, true}};
  group.awaits_copies = tables.counters.replicas > 1;
  return id;
}

void write_item(Work& work, const CatalogItem& item, CatalogVersion version, StoreId founder) {
  Tables& tables = work.tables;
  const CatalogTable::Stored* before = tables.catalog.by_name().find(item.name);
  CatalogTable::Stored stored = before == nullptr ? CatalogTable::Stored() : *before;
  stored.version = version;
  stored.value = item.value.value_or("");
  if (item.position != 0) stored.position = item.position, stored.lost = 0;
  if (founder) stored.shard = found_topic(tables, founder);
  work.effects.shards_changed |= founder || (!item.value && tables.topics.erase(stored.shard) > 0);
  work.effects.catalog.push_back({item.name, version, item.value, 0, stored.shard});
  tables.catalog.put(item.name, item.value ? std::optional(std::move(stored)) : std::nullopt);
}

}  // namespace

SimpleOutcome apply_write_catalog(Work& work, const WriteCatalog& command) {
  const CatalogTable& catalog = work.tables.catalog;
  Counters& counters = work.tables.counters;
  const CatalogVersion version = counters.lineage.publish(work.index());
  std::size_t bytes = catalog.bytes();
  for (const CatalogItem& item : command.items) {
    const CatalogTable::Stored* stored = catalog.by_name().find(item.name);
    // A second write in one entry would give two values the same version.
    if (item.version != (stored == nullptr ? 0 : stored->version) || item.version == version)
      return {{ErrorCode::kConflict, "the catalog has changed meanwhile"}};
    bytes -= catalog.bytes_of(item.name);
    if (item.value) bytes += item.name.size() + item.value->size();
  }
  if (bytes > kCatalogBytesMax) return {{ErrorCode::kTooLarge, "the catalog is full at 64 MiB"}};
  if (command.founder) {
    if (Status status = check_founding(work.tables, command); !status.ok()) return {status};
  }
  SimpleOutcome of_queue;
  if (command.set_queue) of_queue = apply_set_queue(work, *command.set_queue);
  if (command.remove_queue) of_queue = apply_remove_queue(work, *command.remove_queue);
  if (!of_queue.status.ok()) return of_queue;
  counters.catalog_version = version;
  StoreId founder = command.founder;
  for (const CatalogItem& item : command.items)
    write_item(work, item, version, std::exchange(founder, {}));
  if (command.purge) apply_purge(work, *command.purge);  // A queue that does not exist is empty.
  return {};
}

SimpleOutcome apply_move_position(Work& work, const MovePosition& command) {
  if (work.tables.catalog.advance(command.mark, command.lost)) return {};
  return {{ErrorCode::kConflict, "the item has changed or moved meanwhile"}};
}

}  // namespace baton::center

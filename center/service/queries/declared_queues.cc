#include "center/service/queries/declared_queues.h"

#include <string_view>

#include "proto/exchanges.pb.h"

namespace baton::center {
namespace {

constexpr std::string_view kPoolQueues = "amq+adhoc.";

std::string pool_queue_of(const v1::StoredQueue& stored) {
  return std::string(kPoolQueues) + std::to_string(stored.slot());
}

// The lists show a temporary queue under its name in the pool, while its item has the client's name.
std::string item_of_queue(const Ledger& ledger, const std::string& queue) {
  constexpr std::size_t kPageBytes = std::size_t{256} << 10;
  v1::StoredQueue stored;
  for (std::string next = "queue/"; queue.starts_with(kPoolQueues) && next.starts_with("queue/");) {
    const CatalogPage page = ledger.list_catalog(next, kPageBytes);
    for (const CatalogItem& item : page.items) {
      if (item.name.starts_with("queue/") && item.value && stored.ParseFromString(*item.value) &&
          stored.slot() != 0 && pool_queue_of(stored) == queue)
        return item.name;
    }
    next = page.next;
  }
  return "queue/" + queue;
}

}  // namespace

bool is_declared(const Ledger& ledger, std::string_view queue) {
  return queue.starts_with(kPoolQueues) ||
         ledger.catalog_value("queue/" + std::string(queue)) != nullptr;
}

Result<v1::Command> plan_queue_removal(const Ledger& ledger, const std::string& queue) {
  v1::Command command;
  const std::string item = item_of_queue(ledger, queue);
  const std::string* value = ledger.catalog_value(item);
  v1::StoredQueue stored;
  // A native queue may have the name of a temporary one, and is then the one that is meant.
  if (value == nullptr || !stored.ParseFromString(*value) ||
      (stored.slot() != 0 && queue != pool_queue_of(stored) && ledger.find_queue(queue).ok())) {
    command.mutable_remove_queue()->set_queue(queue);
    return command;
  }
  if (stored.has_owner())
    return Status(ErrorCode::kConflict, "queue '" + queue + "' is exclusive to an AMQP connection");
  v1::WriteCatalog& write = *command.mutable_write_catalog();
  const auto add_item = [&](const std::string& name) -> v1::CatalogItem& {
    v1::CatalogItem& added = *write.add_item();
    added.set_name(name);
    added.set_version(ledger.position_of(name, {}).version);
    return added;
  };
  add_item(item);
  if (stored.slot() != 0) {
    v1::StoredSlot free;
    free.set_use(stored.use());
    add_item("slot/" + std::to_string(stored.slot())).set_value(free.SerializeAsString());
  }
  const std::string tasks = stored.slot() == 0 ? queue : pool_queue_of(stored);
  if (ledger.find_queue(tasks).ok()) write.mutable_remove_queue()->set_queue(tasks);
  return command;
}

}  // namespace baton::center

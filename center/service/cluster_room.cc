#include "center/service/cluster_room.h"

#include <algorithm>
#include <string_view>

namespace baton::center {
namespace {

constexpr std::size_t kDeletionMarkBytes = 16;

// Returns how many tasks each manager may store ahead of the ledger. If it stored more while the
// centers are away, they might not fit afterwards, and the children of running tasks would wait
// behind them.
std::uint64_t unreported_max(const v1::CenterMemory& memory, std::size_t managers) {
  constexpr std::uint64_t kBytesPerTask = 256;
  const std::uint64_t room = memory.max_bytes() - std::min(memory.max_bytes(), memory.used_bytes());
  return std::max<std::uint64_t>(kCreatedTasksMax,
                                 room / kBytesPerTask / std::max<std::size_t>(managers, 1));
}

// Returns how full the catalog may be after this item has grown. An item of AMQP that exists may grow
// for longer, because consuming from a queue adds to its item.
std::size_t catalog_limit_for(std::string_view item, bool is_new) {
  if (item.starts_with("user/") || item.starts_with("secret/")) return kCatalogBytesMax;
  const bool of_topic = item.starts_with(kTopicItems) || item.starts_with(kSubscriptionItems);
  constexpr std::size_t kReserve = ClusterRoom::kCatalogReserveBytes;
  if (of_topic) return kCatalogBytesMax - kReserve;
  return kCatalogBytesMax - 2 * kReserve + (is_new ? 0 : kReserve / 4);
}

}  // namespace

std::vector<std::string> choose_keys_refused(const std::map<std::string, std::uint64_t>& keys) {
  constexpr std::size_t kNamedMax = 100;
  std::uint64_t left = 2 * kKeysMax;
  std::uint64_t most = 0;
  for (const auto& [queue, count] : keys) {
    left -= std::min(left, count);
    most = std::max(most, count);
  }
  std::vector<std::string> refused;
  bool has_largest = false;  // Of several with the same number, the first is refused.
  for (const auto& [queue, count] : keys) {
    const bool is_largest = count == most && !has_largest;
    has_largest |= is_largest;
    if (is_largest || count > left) refused.push_back(queue);
  }
  if (left == 0 || refused.size() > kNamedMax) refused.clear();
  return refused;
}

std::map<std::string, std::uint64_t> count_keys(const Ledger& ledger) {
  constexpr std::size_t kQueuesAtOnce = 1000;
  std::map<std::string, std::uint64_t> keys;
  QueuePage page;
  do {
    page = ledger.list_queues("", page.next, kQueuesAtOnce);
    for (const QueueView& queue : page.queues) {
      const std::uint64_t count = ledger.find_queue(queue.name).value().keys;
      if (count > 0) keys[queue.name] = count;
    }
  } while (!page.next.empty());
  return keys;
}

std::string ClusterRoom::no_new_queue() const {
  return "the cluster has reached its limit of " + std::to_string(queues_max_) +
         " queues: remove unused queues, or raise --queues-max of the centers";
}

const v1::ClusterRoom& ClusterRoom::summary() {
  constexpr Millis kFreshFor{500};
  const bool may_be_full = ledger_.shared_use().queue_names >= queues_max_;
  if (!may_be_full) summary_.clear_no_new_queue();
  summary_.set_unreported_max(
      summary_.has_memory() ? unreported_max(summary_.memory(), ledger_.online().size()) : 0);
  if (summed_at_ && loop_.now() - *summed_at_ < kFreshFor) return summary_;
  summed_at_ = loop_.now();
  summary_.set_no_new_queue(may_be_full && ledger_.count_queues() >= queues_max_ ? no_new_queue()
                                                                                 : "");
  summary_.set_keys_used_up(ledger_.are_keys_used_up());
  summary_.clear_keys_refused();
  if (!summary_.keys_used_up()) return summary_;
  for (const std::string& queue : choose_keys_refused(count_keys(ledger_)))
    summary_.add_keys_refused(queue);
  return summary_;
}

bool ClusterRoom::set_memory(const v1::CenterMemory& memory) {
  const v1::MemoryState before = summary_.memory().state();
  if (memory.max_bytes() == 0) {
    summary_.clear_memory();
  } else {
    *summary_.mutable_memory() = memory;
  }
  return summary_.memory().state() != before;
}

Status ClusterRoom::check_memory() const {
  if (summary_.memory().state() < v1::MEMORY_EXHAUSTED) return {};
  return {ErrorCode::kRetryLater, summary_.memory().explanation(), ErrorCause::kMemoryFull};
}

Status ClusterRoom::check_queue(const v1::Command& command) {
  if (ledger_.shared_use().queue_names < queues_max_) return {};
  // A name that only consumers have used takes memory too, but must not keep a producer out.
  const std::string& demanded = command.demand().queue();
  if (!demanded.empty() && !ledger_.knows_queue_name(demanded))
    return {
        ErrorCode::kRetryLater,
        "queue '" + demanded +
            "' does not exist yet, and consumers cannot name more queues than --queues-max allows",
        ErrorCause::kTooManyQueues};
  std::string name = command.has_set_queue() ? command.set_queue().queue()
                                             : command.write_catalog().set_queue().queue();
  for (const v1::CatalogItem& item : command.write_catalog().item()) {
    if (item.name().starts_with(kSubscriptionItems) && item.version() == 0)
      name = item.name().substr(item.name().find(' ') + 1);
  }
  if (name.empty() || ledger_.find_queue(name).ok() || summary().no_new_queue().empty()) return {};
  return {ErrorCode::kTooLarge, no_new_queue(), ErrorCause::kTooManyQueues};
}

Result<std::size_t> ClusterRoom::reserve_catalog(const v1::WriteCatalog& write) {
  std::size_t before = 0;
  std::size_t after = 0;
  std::size_t limit = kCatalogBytesMax;
  for (const v1::CatalogItem& item : write.item()) {
    const std::string* stored = ledger_.catalog_value(item.name());
    if (stored != nullptr) before += item.name().size() + stored->size();
    if (!item.has_value()) continue;
    after += item.name().size() + item.value().size();
    limit = std::min(limit, catalog_limit_for(item.name(), stored == nullptr));
  }
  // Marking a queue as deleted adds a few bytes before it frees them all.
  const bool of_queue = before > 0 && limit < kCatalogBytesMax - kCatalogReserveBytes;
  if (after <= before + (of_queue ? kDeletionMarkBytes : 0)) return std::size_t{0};
  if (ledger_.shared_use().catalog_bytes + catalog_reserved_ + after - before > limit) {
    return Status(
        ErrorCode::kTooLarge,
        "the catalog is full at " + std::to_string(limit >> 20) +
            " MiB: free some with `baton exchange remove`, `exchange unbind` or `queue remove`");
  }
  catalog_reserved_ += after - before;
  return after - before;
}

}  // namespace baton::center

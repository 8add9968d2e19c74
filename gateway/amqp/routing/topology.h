// Topology: the exchanges, queues and bindings in the catalog, parsed and indexed. Does no I/O.
//
// All names here are Baton's (names.h), unless they are said to be the client's.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/exchanges.pb.h"

#include "common/base/catalog_values.h"
#include "common/base/time.h"
#include "gateway/amqp/routing/arguments.h"
#include "gateway/amqp/routing/binding_index.h"

namespace baton::amqp {

inline constexpr std::string_view kExchangeItems = "exchange/";
inline constexpr std::string_view kQueueItems = "queue/";
inline constexpr std::string_view kBindingItems = "binding/";
inline constexpr std::string_view kSlotItems = "slot/";

struct Exchange {
  CatalogVersion version = 0;  // 0 for one that is built in
  v1::StoredExchange stored;
};

struct Queue {
  std::string name;
  std::string tasks;  // Baton's queue: `name`, or one of the pool.
  CatalogVersion version = 0;
  MonoTime written_at{};  // when this door saw that version, or the deletion
  v1::StoredQueue stored;
  QueueArguments arguments;

  [[nodiscard]] bool is_pooled() const { return stored.slot() != 0; }
  [[nodiscard]] std::uint32_t consumers() const;
  // Returns true for the use of a deleted queue that had this slot or name.
  [[nodiscard]] bool is_earlier(std::uint64_t use) const {
    return is_pooled() ? use < stored.use() : std::ranges::count(stored.earlier_use(), use) > 0;
  }
};
using QueuePtr = std::shared_ptr<const Queue>;

struct Routes {
  std::vector<QueuePtr> queues;       // distinct
  std::vector<const Binding*> taken;  // valid until the topology changes
  std::size_t steps = 0;              // a measure of the work that routing took
  std::set<const Queue*> delayed;  // These are reached only through an x-delayed-message exchange.
};

struct Slot {
  CatalogVersion version = 0;
  std::uint64_t use = 0;
};

class Topology {
 public:
  using Queues = std::map<std::string, QueuePtr, std::less<>>;

  // Gives the virtual host with this prefix its built-in exchanges.
  void add_vhost(std::string prefix) { vhosts_.insert(std::move(prefix)); }
  // Takes a write or a deletion, and ignores the items of others.
  void apply(const CatalogItem& item, MonoTime now);

  // These return null if there is none.
  [[nodiscard]] const Exchange* exchange(std::string_view name) const;
  [[nodiscard]] QueuePtr queue(std::string_view name) const;
  [[nodiscard]] QueuePtr queue_of_tasks(std::string_view tasks) const;  // by Queue::tasks
  [[nodiscard]] const Binding* binding(std::string_view item) const;
  // Returns the queue as it is now, or null if it was deleted since.
  [[nodiscard]] QueuePtr current(const Queue& earlier) const;

  // Returns true if a subscription of a topic fills the queue, which need not have an item here.
  [[nodiscard]] bool has_subscription(const std::string& queue) const;

  // These include deleted queues and void bindings.
  [[nodiscard]] const Queues& queues() const { return queues_; }
  [[nodiscard]] const auto& bindings() const { return bindings_; }
  [[nodiscard]] const Bindings& bindings_from(std::string_view exchange) const;
  [[nodiscard]] const Bindings& bindings_to(std::string_view name, bool is_exchange) const;

  // A binding is void if one of its ends was deleted. It routes nothing, and waits to be swept.
  [[nodiscard]] bool is_void(const Binding& binding) const { return void_.contains(binding.item); }
  [[nodiscard]] const Bindings& void_bindings() const { return void_; }
  [[nodiscard]] const BindingIndex& live_bindings_from(std::string_view exchange) const;

  [[nodiscard]] Slot slot(std::uint32_t number) const;
  // Returns the number of the `nth` free slot, counting from 0. Beyond those that exist, all are.
  [[nodiscard]] std::uint32_t free_slot(std::size_t nth) const;

  // The exchange in `message` is the client's name for it.
  [[nodiscard]] Routes route(std::string_view vhost, const Message& message) const;

 private:
  class Router;

  void apply_queue(std::string name, const CatalogItem& item, MonoTime now);
  void add_binding(const CatalogItem& item, const std::string& value);
  void remove_binding(const std::string& item);
  [[nodiscard]] bool has_both_ends(const Binding& binding) const;
  void set_void(const Binding& binding, bool is_void);
  void check_ends(const Bindings& bindings);

  std::map<std::string, Exchange, std::less<>> exchanges_;
  Queues queues_;
  std::map<std::string, std::string, std::less<>>
      pool_users_;  // who last had each queue of the pool
  std::map<std::string, Binding, std::less<>> bindings_;
  std::set<std::string, std::less<>> vhosts_{""};
  Bindings void_;
  std::map<std::string, BindingIndex, std::less<>> live_;  // all other bindings, by their source
  std::map<std::string, Bindings, std::less<>> from_;
  std::map<std::string, Bindings, std::less<>> to_queue_;
  std::map<std::string, Bindings, std::less<>> to_exchange_;
  std::map<std::uint32_t, Slot> slots_;
  std::set<std::uint32_t> free_slots_;
  std::set<std::pair<std::string, std::string>> subscriptions_;  // queue and topic
};

}  // namespace baton::amqp

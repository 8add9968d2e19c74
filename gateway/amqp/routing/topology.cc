#include "gateway/amqp/routing/topology.h"

#include <charconv>
#include <utility>

#include "gateway/amqp/routing/names.h"

namespace baton::amqp {
namespace {

const Exchange* built_in(std::string_view name) {
  static const auto all = [] {
    std::map<std::string, Exchange, std::less<>> made;
    for (const std::string type : {"direct", "fanout", "topic", "headers", "match"}) {
      v1::StoredExchange& stored = made[std::string(kReservedPrefix) + type].stored;
      stored.set_type(type == "match" ? "headers" : type);
      stored.set_durable(true);
    }
    return made;
  }();
  const auto found = all.find(name.substr(name.rfind('/') + 1));  // in every virtual host
  return found == all.end() ? nullptr : &found->second;
}

template <class Map>
auto* find_in(const Map& map, std::string_view name) {
  const auto found = map.find(name);
  return found == map.end() ? nullptr : &found->second;
}

template <class End>
std::optional<std::uint64_t> id_of(const End& end) {
  return end ? std::optional(end->stored.id()) : std::nullopt;
}

const Bindings& or_none(const Bindings* bindings) {
  static const Bindings none;
  return bindings == nullptr ? none : *bindings;
}

template <class Map>
void unindex(Map& index, const std::string& key, const std::string& item) {
  const auto found = index.find(key);
  found->second.erase(item);
  if (found->second.empty()) index.erase(found);
}

}  // namespace

std::uint32_t Queue::consumers() const {
  std::uint32_t count = 0;
  for (const v1::Holder& holder : stored.consumers()) count += holder.count();
  return count;
}

// ---- changes ----

void Topology::apply(const CatalogItem& item, MonoTime now) {
  const std::string name = item.name.substr(item.name.find('/') + 1);
  if (item.name.starts_with(kQueueItems)) {
    const auto before = id_of(queue(name));
    apply_queue(name, item, now);
    if (id_of(queue(name)) != before) check_ends(bindings_to(name, /*is_exchange=*/false));
  } else if (item.name.starts_with(kBindingItems)) {
    remove_binding(item.name);
    if (item.value) add_binding(item, *item.value);
  } else if (item.name.starts_with(kExchangeItems)) {
    const auto before = id_of(find_in(exchanges_, name));
    exchanges_.erase(name);
    Exchange exchange{item.version, {}};
    if (item.value && exchange.stored.ParseFromString(*item.value))
      exchanges_.emplace(name, std::move(exchange));
    if (id_of(find_in(exchanges_, name)) == before) return;
    check_ends(bindings_from(name));
    check_ends(bindings_to(name, /*is_exchange=*/true));
  } else if (item.name.starts_with(kSlotItems)) {
    std::uint32_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    slots_.erase(number);
    free_slots_.erase(number);
    v1::StoredSlot stored;
    if (!item.value || !stored.ParseFromString(*item.value)) return;
    slots_[number] = {item.version, stored.use()};
    if (!stored.taken()) free_slots_.insert(number);
  } else if (item.name.starts_with(kSubscriptionItems)) {
    const std::size_t space = name.find(' ');
    const std::pair subscription(name.substr(space + 1), name.substr(0, space));
    subscriptions_.erase(subscription);
    if (item.value) subscriptions_.insert(subscription);
  }
}

bool Topology::has_subscription(const std::string& queue) const {
  const auto next = subscriptions_.lower_bound({queue, ""});
  return next != subscriptions_.end() && next->first == queue;
}

void Topology::apply_queue(std::string name, const CatalogItem& item, MonoTime now) {
  const auto before = queues_.extract(name);
  Queue queue{name, name, item.version, now, {}, {}};
  if (!item.value || !queue.stored.ParseFromString(*item.value)) return;
  if (before && before.mapped()->stored.deleted() && queue.stored.deleted())
    queue.written_at = before.mapped()->written_at;
  if (queue.is_pooled()) queue.tasks = pool_queue(queue.stored.slot());
  if (queue.is_pooled()) pool_users_[queue.tasks] = name;
  // They were checked when it was declared.
  (void)queue.arguments.read(Table::parse(queue.stored.arguments()).value_or(Table()));
  queues_.emplace(std::move(name), std::make_shared<const Queue>(std::move(queue)));
}

void Topology::add_binding(const CatalogItem& item, const std::string& value) {
  v1::StoredBinding stored;
  if (!stored.ParseFromString(value) || stored.key().size() > UINT8_MAX) return;
  Binding& binding = bindings_[item.name];
  binding = {item.name, item.version, stored, Table::parse(stored.arguments()).value_or(Table())};
  const Bindings::value_type entry{binding.item, &binding};
  from_[stored.source()].insert(entry);
  (stored.to_exchange() ? to_exchange_ : to_queue_)[stored.destination()].insert(entry);
  void_.insert(entry);
  set_void(binding, !has_both_ends(binding));
}

void Topology::remove_binding(const std::string& item) {
  const auto found = bindings_.find(item);
  if (found == bindings_.end()) return;
  const v1::StoredBinding& stored = found->second.stored;
  set_void(found->second, true);
  void_.erase(item);
  unindex(from_, stored.source(), item);
  unindex(stored.to_exchange() ? to_exchange_ : to_queue_, stored.destination(), item);
  bindings_.erase(found);
}

bool Topology::has_both_ends(const Binding& binding) const {
  const v1::StoredBinding& stored = binding.stored;
  // A binding may belong to a virtual host that only other managers serve.
  const auto id_of_exchange = [this](const std::string& name) {
    const Exchange* declared = find_in(exchanges_, name);
    return id_of(declared != nullptr ? declared : built_in(name));
  };
  return id_of_exchange(stored.source()) == stored.source_id() &&
         (stored.to_exchange() ? id_of_exchange(stored.destination())
                               : id_of(queue(stored.destination()))) == stored.destination_id();
}

void Topology::set_void(const Binding& binding, bool is_void) {
  if (is_void == void_.contains(binding.item)) return;
  BindingIndex& index = live_[binding.stored.source()];
  if (is_void) {
    void_.emplace(binding.item, &binding);
    index.remove(binding);
  } else {
    void_.erase(binding.item);
    index.add(binding);
  }
  if (index.all().empty()) live_.erase(binding.stored.source());
}

void Topology::check_ends(const Bindings& bindings) {
  for (const auto& [item, binding] : bindings) set_void(*binding, !has_both_ends(*binding));
}

// ---- lookups ----

// A name like "logs/amq.topic" is free for clients unless "logs" is a virtual host, here or elsewhere.
const Exchange* Topology::exchange(std::string_view name) const {
  if (const Exchange* declared = find_in(exchanges_, name)) return declared;
  const bool is_in_vhost = vhosts_.contains(name.substr(0, name.rfind('/') + 1));
  return is_in_vhost || live_.contains(name) ? built_in(name) : nullptr;
}

QueuePtr Topology::queue(std::string_view name) const {
  const QueuePtr* found = find_in(queues_, name);
  return found == nullptr || (*found)->stored.deleted() ? nullptr : *found;
}

QueuePtr Topology::queue_of_tasks(std::string_view tasks) const {
  const std::string* user = find_in(pool_users_, tasks);
  QueuePtr found = queue(user == nullptr ? tasks : *user);
  return found && found->tasks == tasks ? found : nullptr;
}

QueuePtr Topology::current(const Queue& earlier) const {
  QueuePtr now = queue(earlier.name);
  return now && now->stored.id() == earlier.stored.id() ? now : nullptr;
}

const Binding* Topology::binding(std::string_view item) const { return find_in(bindings_, item); }

const Bindings& Topology::bindings_from(std::string_view exchange) const {
  return or_none(find_in(from_, exchange));
}

const Bindings& Topology::bindings_to(std::string_view name, bool is_exchange) const {
  return or_none(find_in(is_exchange ? to_exchange_ : to_queue_, name));
}

const BindingIndex& Topology::live_bindings_from(std::string_view exchange) const {
  static const BindingIndex none;
  const BindingIndex* found = find_in(live_, exchange);
  return found == nullptr ? none : *found;
}

Slot Topology::slot(std::uint32_t number) const {
  const auto found = slots_.find(number);
  return found == slots_.end() ? Slot() : found->second;
}

std::uint32_t Topology::free_slot(std::size_t nth) const {
  if (nth < free_slots_.size())
    return *std::next(free_slots_.begin(), static_cast<std::ptrdiff_t>(nth));
  const std::uint32_t last = slots_.empty() ? 0 : slots_.rbegin()->first;
  return last + 1 + static_cast<std::uint32_t>(nth - free_slots_.size());
}

}  // namespace baton::amqp

#include "gateway/amqp/routing/plans.h"

#include <algorithm>
#include <utility>

#include "common/base/hashes/key_hash.h"
#include "gateway/amqp/routing/names.h"

namespace baton::amqp {
namespace {

constexpr int kEarlierUsesMax = 16;

Plan refuse(Code code, std::string why) { return {{code, std::move(why)}}; }

Plan inequivalent(std::string_view argument, std::string_view kind, std::string_view name) {
  return refuse(Code::kPreconditionFailed, "inequivalent arg '" + std::string(argument) + "' for " +
                                               quoted(kind, name) + ", which exists with another");
}

Refusal locked(const Queue& queue) {
  return {Code::kResourceLocked, "cannot obtain exclusive access to locked " +
                                     quoted("queue", queue.stored.name()) +
                                     ": another connection has it, or it was declared otherwise"};
}

// Collects the items of one write.
class Edit {
 public:
  explicit Edit(const Topology& topology, std::string deleted_queue = {})
      : topology_(topology), deleted_queue_(std::move(deleted_queue)) {}

  // Deletes the item if `value` is null.
  void put(std::string item, CatalogVersion version, const google::protobuf::MessageLite* value) {
    std::erase_if(plan_.change.items, [&](const CatalogItem& one) { return one.name == item; });
    CatalogItem& added = plan_.change.items.emplace_back(CatalogItem{std::move(item), version});
    if (value == nullptr) return;
    added.value = value->SerializeAsString();
    if (value->ByteSizeLong() > kCatalogValueBytesMax)
      plan_.refusal = {Code::kPreconditionFailed, "the arguments may have about 3 KiB at most"};
  }
  void put_exchange(const std::string& name, const v1::StoredExchange* stored) {
    const Exchange* known = topology_.exchange(name);
    put(std::string(kExchangeItems) + name, known == nullptr ? 0 : known->version, stored);
  }
  void put_queue(const std::string& name, const v1::StoredQueue* stored) {
    const auto known = topology_.queues().find(name);
    put(std::string(kQueueItems) + name,
        known == topology_.queues().end() ? 0 : known->second->version, stored);
  }
  void put_slot(std::uint32_t number, std::uint64_t use, bool taken) {
    v1::StoredSlot slot;
    slot.set_use(use);
    slot.set_taken(taken);
    put(std::string(kSlotItems) + std::to_string(number), topology_.slot(number).version, &slot);
  }

  // Does nothing if the write is nearly full: a binding that is left is void, and is swept later.
  void erase_binding(const Binding& binding) {
    if (is_nearly_full()) return;
    put(binding.item, binding.version, nullptr);
    erased_.insert(&binding);
    const std::string& name = binding.stored.source();
    const Exchange* source = topology_.exchange(name);
    if (source == nullptr || !source->stored.auto_delete() ||
        source->stored.id() != binding.stored.source_id())
      return;
    // Written in any case, so that of two doors that each remove one of two bindings, one sees it.
    put_exchange(name, has_bindings(name) ? &source->stored : nullptr);
  }
  [[nodiscard]] bool has_bindings(const std::string& exchange) const {
    return std::ranges::any_of(
        topology_.live_bindings_from(exchange).all(), [this](const auto& one) {
          const v1::StoredBinding& stored = one.second->stored;
          return !erased_.contains(one.second) &&
                 (stored.to_exchange() || stored.destination() != deleted_queue_);
        });
  }
  [[nodiscard]] bool is_nearly_full() const {
    return plan_.change.items.size() + 4 > kCatalogWriteItemsMax;
  }

  CatalogChange& change() { return plan_.change; }
  Plan plan(bool may_share_write = false) {
    plan_.may_share_write = may_share_write;
    return std::move(plan_);
  }

 private:
  const Topology& topology_;
  const std::string deleted_queue_;
  Plan plan_;
  std::set<const Binding*> erased_;
};

// Every change of an auto-delete exchange's bindings also writes the exchange, so such changes cannot
// run side by side. This returns true if it has so many bindings that no single write can take the last.
bool is_crowded(const Topology& topology, const std::string& exchange, std::size_t leaving = 0) {
  const Exchange* found = topology.exchange(exchange);
  return found != nullptr && found->stored.auto_delete() &&
         topology.live_bindings_from(exchange).all().size() > kCatalogWriteItemsMax + leaving;
}

Plan rewrite(const Topology& topology, const Queue& queue, const v1::StoredQueue& stored) {
  Edit edit(topology);
  edit.put_queue(queue.name, &stored);
  return edit.plan();
}

bool is_unchanged(const Topology& topology, const Queue& seen) {
  const auto now = topology.queues().find(seen.name);
  return now != topology.queues().end() && now->second->version == seen.version;
}

// Replaces the queue's consumers.
Plan with_consumers(const Topology& topology, const Queue& queue,
                    const std::vector<v1::Holder>& holders) {
  if (holders.empty() && queue.stored.auto_delete())
    return plan_queue_deletion(topology, queue, "");
  v1::StoredQueue stored = queue.stored;
  stored.mutable_consumers()->Assign(holders.begin(), holders.end());
  return rewrite(topology, queue, stored);
}

// Returns the arguments without those that a policy has added.
QueueArguments declared_arguments(const v1::StoredQueue& queue) {
  QueueArguments arguments;
  (void)arguments.read(
      Table::parse(queue.has_declared_arguments() ? queue.declared_arguments() : queue.arguments())
          .value_or(Table()));
  return arguments;
}

// An import gives a queue that exists its new policy.
Plan with_policy(const Topology& topology, const Queue& known, const v1::StoredQueue& wanted,
                 const QueueArguments& arguments) {
  v1::StoredQueue stored = known.stored;
  stored.set_arguments(wanted.arguments());
  stored.set_declared_arguments(wanted.declared_arguments());
  Plan plan = rewrite(topology, known, stored);
  plan.change.queue = known.tasks;
  QueueChange set = arguments.settings(/*adopted=*/true);
  if (known.arguments.message_ttl) {
    std::optional<Millis>& old =
        known.arguments.dead_letter_exchange ? set.wait_timeout : set.time_to_live;
    old = old.value_or(Millis(0));
  }
  if (set != QueueChange()) plan.change.set = set;
  return plan;
}

Plan compare(const Queue& known, const v1::StoredQueue& wanted, const QueueArguments& arguments) {
  if (known.stored.has_owner() != wanted.has_owner()) return {locked(known)};
  if (Refusal no = check_owner(known, wanted.owner())) return {no};
  std::string_view differs = known.arguments.differs_from(arguments);
  if (!differs.empty())
    differs = declared_arguments(known.stored).differs_from(declared_arguments(wanted));
  if (known.stored.auto_delete() != wanted.auto_delete()) differs = "auto_delete";
  if (known.stored.durable() != wanted.durable()) differs = "durable";
  return differs.empty() ? Plan() : inequivalent(differs, "queue", wanted.name());
}

}  // namespace

// ---- exchanges and bindings ----

Plan plan_exchange(const Topology& topology, const std::string& name,
                   const v1::StoredExchange& wanted) {
  const Exchange* known = topology.exchange(name);
  if (known == nullptr) {
    Edit edit(topology);
    edit.put_exchange(name, &wanted);
    return edit.plan();
  }
  const v1::StoredExchange& stored = known->stored;
  std::string_view differs;
  const auto declares_alternate = [](const v1::StoredExchange& one) {
    return one.has_alternate() && !one.alternate_by_policy();
  };
  const bool has_other_alternate =
      stored.has_alternate() != wanted.has_alternate() || stored.alternate() != wanted.alternate();
  if (has_other_alternate && (declares_alternate(stored) || declares_alternate(wanted)))
    differs = "alternate-exchange";
  if (stored.internal() != wanted.internal()) differs = "internal";
  if (stored.auto_delete() != wanted.auto_delete()) differs = "auto_delete";
  if (stored.durable() != wanted.durable()) differs = "durable";
  if (stored.type() != wanted.type()) differs = "type";
  if (!differs.empty()) return inequivalent(differs, "exchange", name);
  if (!has_other_alternate || !wanted.alternate_by_policy()) return {};
  v1::StoredExchange with_new_policy = wanted;
  with_new_policy.set_id(stored.id());
  Edit edit(topology);
  edit.put_exchange(name, &with_new_policy);
  return edit.plan();
}

Plan plan_exchange_deletion(const Topology& topology, const std::string& name, bool if_unused) {
  const Exchange* known = topology.exchange(name);
  if (known == nullptr) return {};
  if (known->version == 0)
    return refuse(Code::kAccessRefused, quoted("exchange", name) + " is built in");
  Edit edit(topology);
  if (if_unused && edit.has_bindings(name))
    return refuse(Code::kPreconditionFailed, quoted("exchange", name) + " in use");
  for (const auto& [item, binding] : topology.bindings_to(name, true)) edit.erase_binding(*binding);
  for (const auto& [item, binding] : topology.bindings_from(name)) edit.erase_binding(*binding);
  edit.put_exchange(name, nullptr);
  return edit.plan();
}

Plan plan_binding(const Topology& topology, v1::StoredBinding binding, bool is_wanted) {
  std::vector<Table::Field> arguments =
      Table::parse(binding.arguments()).value_or(Table()).fields();
  std::ranges::sort(arguments);  // Their order does not make it another binding.
  binding.set_arguments(Table(arguments).bytes());
  const std::string item = std::string(kBindingItems) + binding.source() + " " +
                           to_string(key_hash(binding.SerializeAsString()));
  const Binding* known = topology.binding(item);
  Edit edit(topology);
  // An import cannot know how wide the integers of a client are, so its binding may have another item.
  if (!is_wanted && std::ranges::any_of(arguments, [](const auto& one) {
        return one.second.integer().has_value();
      })) {
    const auto are_alike = [](const Table::Field& a, const Table::Field& b) {
      return a.first == b.first && a.second.is_like(b.second);
    };
    for (const auto& [name, other] :
         topology.bindings_to(binding.destination(), binding.to_exchange())) {
      if (other->stored.source() == binding.source() && other->stored.key() == binding.key() &&
          std::ranges::equal(other->arguments.fields(), arguments, are_alike))
        edit.erase_binding(*other);
    }
    return edit.plan();
  }
  if (!is_wanted && known != nullptr) edit.erase_binding(*known);
  if (!is_wanted) return edit.plan(is_crowded(topology, binding.source()));
  if (known != nullptr && !topology.is_void(*known)) return {.reads = item};

  const Exchange* source = topology.exchange(binding.source());
  if (source == nullptr)
    return refuse(Code::kNotFound, "no " + quoted("exchange", binding.source()));
  binding.set_source_id(source->stored.id());
  if (binding.to_exchange()) {
    const Exchange* to = topology.exchange(binding.destination());
    if (to == nullptr)
      return refuse(Code::kNotFound, "no " + quoted("exchange", binding.destination()));
    binding.set_destination_id(to->stored.id());
  } else {
    const QueuePtr to = topology.queue(binding.destination());
    if (!to) return refuse(Code::kNotFound, "no " + quoted("queue", binding.destination()));
    binding.set_destination_id(to->stored.id());
  }
  edit.put(item, known == nullptr ? 0 : known->version, &binding);

  // Another door may be deleting it for want of bindings.
  if (source->stored.auto_delete()) edit.put_exchange(binding.source(), &source->stored);
  return edit.plan(source->stored.auto_delete());
}

Plan plan_sweep(const Topology& topology) {
  Edit edit(topology);
  for (const auto& [item, binding] : topology.void_bindings()) {
    if (edit.is_nearly_full()) break;
    edit.erase_binding(*binding);
  }
  return edit.plan();
}

// ---- queues ----

Refusal check_owner(const Queue& queue, const v1::Holder& connection) {
  const v1::Holder& owner = queue.stored.owner();
  const bool is_own =
      owner.life() == connection.life() && owner.connection() == connection.connection();
  return !queue.stored.has_owner() || is_own ? Refusal() : locked(queue);
}

Plan plan_queue(const Topology& topology, const std::string& name, v1::StoredQueue wanted,
                bool is_temporary, std::size_t nth) {
  QueueArguments arguments;
  if (Refusal no = arguments.read(Table::parse(wanted.arguments()).value_or(Table()))) return {no};
  const std::uint64_t least_use = wanted.use();
  wanted.set_use(wanted.id());
  if (const QueuePtr known = topology.queue(name)) {
    if (wanted.undeclared()) return {};
    if (!known->stored.undeclared()) {
      const Refusal no = compare(*known, wanted, arguments).refusal;
      if (!no && wanted.has_declared_arguments() &&
          (!known->arguments.differs_from(arguments).empty() ||
           known->arguments.is_quorum != arguments.is_quorum ||
           known->arguments.keeps_dead_letters != arguments.keeps_dead_letters))
        return with_policy(topology, *known, wanted, arguments);
      return {no, {}, std::string(kQueueItems) + name};
    }
    wanted.set_id(known->stored.id());
    wanted.set_use(known->stored.use());
    wanted.set_adopted(true);
    *wanted.mutable_consumers() = known->stored.consumers();
  } else if (topology.queues().contains(name)) {  // Baton's queue is what a deletion has left.
    if (wanted.undeclared()) return refuse(Code::kNotFound, "no " + quoted("queue", wanted.name()));
    wanted.set_adopted(false);
    *wanted.mutable_earlier_use() = topology.queues().find(name)->second->stored.earlier_use();
  }
  // The settings that a deleted queue has left behind are reset, even if its name is adopted again.
  const bool follows_deletion = !topology.queue(name) && topology.queues().contains(name);
  // The caller may have asked before this manager heard of the subscription.
  if (topology.has_subscription(name)) wanted.set_adopted(true);
  if (wanted.adopted() && is_temporary) {
    return refuse(Code::kPreconditionFailed,
                  "Baton has a " + quoted("queue", name) + ", which cannot become a temporary one");
  }
  Edit edit(topology);
  edit.change().queue = name;
  if (is_temporary) {
    wanted.set_slot(topology.free_slot(nth));
    wanted.set_use(std::max(least_use, topology.slot(wanted.slot()).use + 1));
    edit.put_slot(wanted.slot(), wanted.use(), /*taken=*/true);
    edit.change().queue = pool_queue(wanted.slot());
    edit.change().purge_by = "";
  }
  const QueueChange set = arguments.settings(wanted.adopted() && !follows_deletion);
  if (set != QueueChange()) edit.change().set = set;
  edit.put_queue(name, &wanted);
  return edit.plan();
}

Plan plan_queue_deletion(const Topology& topology, const Queue& seen, const std::string& user,
                         bool if_unused) {
  const QueuePtr queue = topology.current(seen);
  if (!queue) return {};
  if (if_unused && queue->consumers() > 0)
    return refuse(Code::kPreconditionFailed, quoted("queue", queue->stored.name()) + " in use");
  Edit edit(topology, queue->name);
  v1::StoredQueue rest;
  rest.set_id(queue->stored.id());
  rest.set_adopted(queue->stored.adopted());
  rest.add_earlier_use(queue->stored.use());
  for (const std::uint64_t use : queue->stored.earlier_use()) {
    if (rest.earlier_use_size() < kEarlierUsesMax) rest.add_earlier_use(use);
  }
  rest.set_deleted(true);
  edit.put_queue(queue->name, queue->is_pooled() ? nullptr : &rest);
  if (queue->is_pooled()) edit.put_slot(queue->stored.slot(), queue->stored.use(), /*taken=*/false);
  const Bindings& bindings = topology.bindings_to(queue->name, false);
  for (const auto& [item, binding] : bindings) {
    // The sweep removes the others, for many queues in one write.
    if (!is_crowded(topology, binding->stored.source(), bindings.size()))
      edit.erase_binding(*binding);
  }
  edit.change().queue = queue->tasks;
  edit.change().purge_by = user;
  return edit.plan();
}

Plan plan_purge(const Topology& topology, const Queue& seen, const std::string& user) {
  const auto found = topology.queues().find(seen.name);
  const Queue* queue = found == topology.queues().end() ? nullptr : found->second.get();
  if (queue == nullptr || queue->stored.id() != seen.stored.id()) return {};
  Plan plan = rewrite(topology, *queue, queue->stored);
  plan.change.queue = queue->tasks;
  plan.change.purge_by = user;
  return plan;
}

Plan plan_consumers(const Topology& topology, const Queue& seen, const v1::Holder& here) {
  const QueuePtr queue = topology.current(seen);
  if (!queue) return {};
  std::vector<v1::Holder> holders;
  std::optional<std::ptrdiff_t> place;  // A door keeps it, because the first may be the active one.
  for (const v1::Holder& holder : queue->stored.consumers()) {
    if (holder.manager() != here.manager()) holders.push_back(holder);
    if (holder.manager() != here.manager()) continue;
    // A write that is under way may be handing the queue over to the next door.
    if (holder.SerializeAsString() == here.SerializeAsString())
      return {.reads = queue->arguments.single_active_consumer
                           ? std::string(kQueueItems) + queue->name
                           : ""};
    place = std::ssize(holders);
  }
  if (here.count() == 0) return place ? with_consumers(topology, *queue, holders) : Plan();
  if (!holders.empty() && (here.exclusive() || holders.front().exclusive()))
    return refuse(Code::kAccessRefused,
                  quoted("queue", queue->stored.name()) + " in exclusive use");
  holders.insert(holders.begin() + place.value_or(std::ssize(holders)), here);
  return with_consumers(topology, *queue, holders);
}

Plan plan_clearing(const Topology& topology, const Queue& seen,
                   const std::function<bool(const v1::Holder&)>& is_gone) {
  const QueuePtr queue = topology.current(seen);
  if (!queue) return {};
  if (queue->stored.has_owner() && is_gone(queue->stored.owner()))
    return plan_queue_deletion(topology, *queue, "");
  std::vector<v1::Holder> holders(queue->stored.consumers().begin(),
                                  queue->stored.consumers().end());
  return std::erase_if(holders, is_gone) == 0 ? Plan() : with_consumers(topology, *queue, holders);
}

Plan plan_touch(const Topology& topology, const Queue& seen) {
  return is_unchanged(topology, seen) ? rewrite(topology, seen, seen.stored) : Plan();
}

Plan plan_expiry(const Topology& topology, const Queue& seen) {
  return is_unchanged(topology, seen) ? plan_queue_deletion(topology, seen, "") : Plan();
}

Plan plan_forgetting(const Topology& topology, const Queue& seen, bool remove) {
  if (!is_unchanged(topology, seen)) return {};
  Edit edit(topology);
  edit.put_queue(seen.name, nullptr);
  edit.change().queue = seen.name;
  edit.change().remove = remove;
  return edit.plan();
}

}  // namespace baton::amqp

// Plans: what a client's request changes in the catalog, given how that stands. They do no I/O.
//
// A plan is made again whenever another change came first or its write had no answer, so each finds
// nothing to do once it has happened.
#pragma once

#include <functional>
#include <string>

#include "common/access/catalog_access.h"
#include "gateway/amqp/routing/topology.h"

namespace baton::amqp {

struct Plan {
  Refusal refusal{};
  CatalogChange change{};  // without items if there is nothing to do
  std::string reads{};     // An item on which it rests without writing it.
  // It has a binding, and then its unchanged exchange. Such plans for one exchange can be written as one.
  bool may_share_write = false;
};

Plan plan_exchange(const Topology& topology, const std::string& name,
                   const v1::StoredExchange& wanted);
Plan plan_exchange_deletion(const Topology& topology, const std::string& name, bool if_unused);
// Adds or removes the binding. Its ids are filled in here.
Plan plan_binding(const Topology& topology, v1::StoredBinding binding, bool is_wanted);

// `wanted` has no slot yet. One that `is_temporary` gets the `nth` that is free, and at least the use
// that `wanted` has. Make that the time, so that a restored catalog gives no use out again.
Plan plan_queue(const Topology& topology, const std::string& name, v1::StoredQueue wanted,
                bool is_temporary, std::size_t nth);
// Refuses a queue that is exclusive to another connection than this one.
Refusal check_owner(const Queue& queue, const v1::Holder& connection);

// The remaining ones do nothing if the queue is no longer the one that the caller saw.
Plan plan_queue_deletion(const Topology& topology, const Queue& seen, const std::string& user,
                         bool if_unused = false);
// Also purges what has come late into a deleted queue. It writes the item too, so that it cannot hit
// the next queue of this name or slot. Unlike the others it happens again if its answer was lost.
Plan plan_purge(const Topology& topology, const Queue& seen, const std::string& user);
// Records the consumers at one door, and deletes an auto-delete queue that has lost its last.
Plan plan_consumers(const Topology& topology, const Queue& seen, const v1::Holder& here);
// Clears what is held by doors or connections that are gone.
Plan plan_clearing(const Topology& topology, const Queue& seen,
                   const std::function<bool(const v1::Holder&)>& is_gone);

// These three also do nothing if the item was written since.
// Writes it again, which tells every door that it is in use.
Plan plan_touch(const Topology& topology, const Queue& seen);
Plan plan_expiry(const Topology& topology, const Queue& seen);
// Forgets a deleted queue, and with `remove` only if Baton's can be removed as well.
Plan plan_forgetting(const Topology& topology, const Queue& seen, bool remove);

// Removes some of the bindings that a deletion has made void.
Plan plan_sweep(const Topology& topology);

}  // namespace baton::amqp

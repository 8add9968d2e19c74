// ManagerConnections: tracks which connection belongs to which manager.
//
// A connection is bound to an incarnation by its register, or by its first request that names one,
// provided that the incarnation belongs to the store named in HELLO. An incarnation has at most one
// connection; the latest to be bound replaces the other.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "center/core/ledger.h"
#include "common/net/reply.h"
#include "common/net/transport.h"

namespace baton::center {

// What a manager's HELLO tells operators.
struct ManagerNotice {
  std::optional<Address> page;  // Its HTTP door.
  v1::Protection protection;
};

struct ManagerConnection {
  StoreId store;
  bool beats_when_asked = false;     // HELLO listed this feature.
  Incarnation incarnation{};         // Unset until the connection is bound.
  std::size_t unanswered_bytes = 0;  // Size of the commands that await their outcomes.
  bool knows_newest_level = false;   // HELLO listed the feature of the newest level.
  bool can_keep_copies = false;      // HELLO listed the feature of the level that has copies.
  ManagerNotice notice{};
  std::optional<std::string> proven_name{};  // From its certificate.
};

class ManagerConnections {
 public:
  // The referenced objects must outlive this one.
  ManagerConnections(Outbox& outbox, const Ledger& ledger,
                     std::function<void(Incarnation)> on_bound)
      : outbox_(outbox), ledger_(ledger), on_bound_(std::move(on_bound)) {}

  void add(ConnectionId id, const v1::Hello& hello);
  void remove(ConnectionId id);
  // REQUIRES: the connection was added and has not been removed.
  [[nodiscard]] ManagerConnection& at(ConnectionId id) { return connections_.at(id); }

  // Binds the connection, and closes the one that was bound to the incarnation before.
  void bind(ConnectionId id, Incarnation incarnation);
  // Binds the connection if it may speak for `incarnation`, and fails with denied otherwise. This
  // saves a log entry; the ledger checks again when it applies one. An unset incarnation passes.
  Status check_and_bind(ConnectionId id, Incarnation incarnation);

  [[nodiscard]] std::optional<ConnectionId> find_open(Incarnation manager) const;
  // Adds the notice that the manager gave when it was last bound, even if it has gone since. A
  // wildcard in its door's address becomes the host of the manager's registered address.
  void add_notice(const ManagerView& manager, v1::ManagerInfo& info) const;
  // Includes connections that are closing.
  [[nodiscard]] const std::map<Incarnation, ConnectionId>& bound() const { return bound_; }
  void close(ConnectionId id, Status reason) { outbox_.close(id, std::move(reason)); }

 private:
  Outbox& outbox_;
  const Ledger& ledger_;
  const std::function<void(Incarnation)> on_bound_;
  std::map<ConnectionId, ManagerConnection> connections_;
  std::map<Incarnation, ConnectionId> bound_;
  std::map<StoreId, ManagerNotice> notices_;
};

}  // namespace baton::center

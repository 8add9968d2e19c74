// NodeIdentity: the name and address of this manager, and how it introduces itself in HELLO_OK.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "proto/broker.pb.h"

#include "common/base/logger.h"
#include "manager/service/members.h"
#include "manager/service/own_address.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class NodeIdentity {
 public:
  // `name` and `advertise` are those of ManagerOptions.
  NodeIdentity(Logger& logger, ShardLogs& logs, Members& members, std::string name,
               std::optional<Address> advertise)
      : logger_(logger),
        logs_(logs),
        members_(members),
        name_(std::move(name)),
        advertise_(std::move(advertise)) {}

  // Settles the address (Members::self()) and the name, as far as they do not depend on the center.
  Status on_listening(const Address& listen);
  // Settles both. Call it for every new channel, because the machine's address may have changed.
  Status on_center_reached(const std::string& seen_host);

  // HELLO_OK has the feature "agents" unless the center is known to lack it. Before the center is
  // reached, clients should wait for it rather than give up. Returns true if the feature has come
  // back.
  bool set_center_has_agents(bool has) { return !std::exchange(agents_, has) && has; }

  // Answers a HELLO. Refuses managers of other clusters. Names the active shard only if `may_store`.
  [[nodiscard]] Result<v1::HelloOk> greet(const v1::Hello& hello, bool may_store) const;

 private:
  [[nodiscard]] AddressFacts address_facts(const std::string& seen_host) const;
  Status settle_address(const AddressFacts& facts);
  Status fix_name();

  Logger& logger_;
  ShardLogs& logs_;
  Members& members_;
  const std::string name_;
  const std::optional<Address> advertise_;
  Address listen_;
  bool agents_ = true;
};

}  // namespace baton::manager

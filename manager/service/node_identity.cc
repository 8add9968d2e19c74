#include "manager/service/node_identity.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "common/base/features.h"
#include "common/base/limits.h"
#include "common/net/own_hosts.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

// A name may have neither the brackets of an IPv6 address nor the % before its zone.
std::string default_name(Address address) {
  std::ranges::replace(address.host, '%', '-');
  return address.host + ":" + std::to_string(address.port);
}

}  // namespace

Status NodeIdentity::on_listening(const Address& listen) {
  listen_ = listen;
  const AddressFacts facts = address_facts("");
  if (is_known_at_start(facts)) BATON_RETURN_IF_ERROR(settle_address(facts));
  return fix_name();
}

Status NodeIdentity::on_center_reached(const std::string& seen_host) {
  // On failure keep the previous address, if any: the machine may be switching networks.
  Status status = settle_address(address_facts(seen_host));
  if (!status.ok() && !members_.self()) return status;
  return fix_name();
}

AddressFacts NodeIdentity::address_facts(const std::string& seen_host) const {
  const bool asks_machine = listen_.is_any() && !advertise_;
  return {listen_, advertise_, asks_machine ? own_hosts() : std::vector<std::string>(), seen_host};
}

Status NodeIdentity::settle_address(const AddressFacts& facts) {
  BATON_ASSIGN_OR_RETURN(const Address address, own_address(facts));
  const Address seen{facts.seen_host, address.port};
  if (address.is_loopback() && !seen.host.empty() && !seen.is_loopback()) {
    logger_.warn("other machines cannot reach this manager",
                 {kv("address", address.to_string()), kv("center_sees", seen.host),
                  kv("hint", "pass an external address to --listen, or use --advertise")});
  }
  if (members_.self() == address) return {};
  members_.set_self(address);
  if (!(address == facts.listen)) {
    logger_.info("others reach this manager", {kv("address", address.to_string())});
  }
  return {};
}

// The name is fixed at the first start. It defaults to the address, once that is known.
Status NodeIdentity::fix_name() {
  const std::string& kept = logs_.identity().name;
  if (!name_.empty() && !kept.empty() && name_ != kept) {
    return Status(ErrorCode::kConflict, "this data directory belongs to the manager named " + kept,
                  ErrorCause::kWrongName);
  }
  const std::optional<Address>& self = members_.self();
  const std::string name = name_.empty() && self ? default_name(*self) : name_;
  if (!kept.empty() || name.empty()) return {};
  BATON_RETURN_IF_ERROR(validate_manager_name(name));
  return logs_.set_name(name);
}

Result<v1::HelloOk> NodeIdentity::greet(const v1::Hello& hello, bool may_store) const {
  const Identity& identity = logs_.identity();
  if (hello.role() == v1::ROLE_MANAGER) {
    if (!identity.cluster)
      return Status(ErrorCode::kDenied, "this manager has joined no cluster yet");
    if (ClusterId(from_wire(hello.cluster())) != identity.cluster)
      return Status(ErrorCode::kDenied, "this manager belongs to another cluster");
  } else if (hello.role() != v1::ROLE_CLIENT) {
    return Status(ErrorCode::kInvalidArgument, "HELLO needs the role of a client or a manager");
  }
  v1::HelloOk ok;
  if (identity.cluster) to_wire(identity.cluster, ok.mutable_cluster());
  ok.set_name(identity.name);
  ok.set_draining(members_.is_draining());
  for (const std::string_view feature :
       {kBearerClaims,  kTaskSearch,      kEventFeed,      kRuns,
        kFeatureLevels, kChangeOrder,     kInsight,        kCenters,
        kCopies,        kUsers,           kTopicFrames,    kTaskHeaders,
        kExchangeLists, kExchangeChanges, kSoftTimeouts,   kPostponing,
        kLookups,       kWorkflows,       kSchedules,      kMoves,
        kBackups,       kTombstones,      kUnfinishedKeys, kRetention,
        kUids,          kDeathNotices,    kMessages,       kApplications}) {
    ok.add_feature(std::string(feature));
  }
  if (agents_) ok.add_feature(std::string(kAgents));
  for (const std::string& address : members_.addresses()) ok.add_manager(address);
  LogStore* log = logs_.active();
  if (log != nullptr && may_store) ok.set_shard(log->shard().value());
  return ok;
}

}  // namespace baton::manager

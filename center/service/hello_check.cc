#include "center/service/hello_check.h"

#include <algorithm>
#include <string>
#include <utility>

#include "center/storage/wire_values.h"

namespace baton::center {
namespace {

// Returns "7", or "7 of generation 2".
std::string position(std::uint64_t index, std::uint64_t generation, bool tell_generation) {
  std::string text = std::to_string(index);
  if (tell_generation) text += " of generation " + std::to_string(generation);
  return text;
}

}  // namespace

Status check_cluster(const v1::Hello& hello, ClusterId own) {
  if (hello.role() != v1::ROLE_MANAGER) {
    return Status(ErrorCode::kDenied, "this is a center: clients talk to managers");
  }
  const ClusterId cluster(from_wire(hello.cluster()));
  if (!cluster || cluster == own) return Status();
  return Status(ErrorCode::kConflict,
                "foreign cluster: manager " + hello.name() + " belongs to cluster " +
                    to_string(cluster) + ", this center to cluster " + to_string(own) +
                    ": one of the data directories is new or foreign",
                ErrorCause::kForeignCluster);
}

Status check_owner(const v1::Hello& hello, const std::vector<ManagerView>& managers) {
  const auto owner =
      std::ranges::find(managers, StoreId(from_wire(hello.store())), &ManagerView::store);
  if (owner == managers.end() || owner->name == hello.name()) return Status();
  return Status(ErrorCode::kUnauthenticated,
                "the certificate is for manager " + hello.name() + ", but the store belongs to " +
                    owner->name,
                ErrorCause::kWrongName);
}

Status check_hello(const v1::Hello& hello, const LedgerPosition& ledger) {
  BATON_RETURN_IF_ERROR(check_cluster(hello, ledger.cluster));
  if (!from_wire(hello.cluster())) return Status();  // The manager has not enrolled yet.
  const std::uint64_t generation = ledger.generation.value();
  const std::uint64_t seen = hello.generation_seen();
  if (std::pair(seen, hello.index_seen()) <= std::pair(generation, ledger.index.value())) {
    return Status();
  }
  const bool tell = seen != generation;
  return Status(ErrorCode::kDataLoss,
                "ledger went back: manager " + hello.name() + " has seen index " +
                    position(hello.index_seen(), seen, tell) + ", this center has " +
                    (tell || ledger.index ? position(ledger.index.value(), generation, tell)
                                          : "none of that generation") +
                    "; to accept the loss, start the center with --restored " +
                    std::to_string(seen + 1) + ", or higher if an earlier restore had that number",
                ErrorCause::kLedgerWentBack);
}

}  // namespace baton::center

#include "center/service/manager_connections.h"

#include <utility>

#include "center/storage/wire_values.h"
#include "common/base/features.h"
#include "common/base/wire/wire_features.h"
#include "common/compat/needs.h"

namespace baton::center {

void ManagerConnections::add(ConnectionId id, const v1::Hello& hello) {
  connections_[id] = {.store = StoreId(from_wire(hello.store())),
                      .beats_when_asked = announces(hello, kBeatsWhenAsked)};
  at(id).knows_newest_level = announces(hello, level_feature(kFeatureLevelNewest));
  at(id).can_keep_copies = announces(hello, level_feature(needs::kMoreCopies.level));
  constexpr std::size_t kAddressBytesMax = 261;  // The longest name of a host, and a port.
  if (const Result<Address> page = parse_address(hello.page());
      page.ok() && hello.page().size() <= kAddressBytesMax)
    at(id).notice.page = page.value();
  at(id).notice.protection = hello.protection();
  at(id).notice.protection.DiscardUnknownFields();
}

void ManagerConnections::remove(ConnectionId id) {
  const auto bound = bound_.find(at(id).incarnation);
  if (bound != bound_.end() && bound->second == id) bound_.erase(bound);
  connections_.erase(id);
}

void ManagerConnections::bind(ConnectionId id, Incarnation incarnation) {
  const Incarnation before = std::exchange(at(id).incarnation, incarnation);
  if (before && before != incarnation) bound_.erase(before);
  const ConnectionId other = std::exchange(bound_[incarnation], id);
  if (other != 0 && other != id && outbox_.is_open(other))
    close(other, Status(ErrorCode::kConflict, "the manager has another connection"));
  notices_[at(id).store] = at(id).notice;
  on_bound_(incarnation);
}

Status ManagerConnections::check_and_bind(ConnectionId id, Incarnation incarnation) {
  if (!incarnation) return Status();
  if (at(id).incarnation == incarnation && bound_[incarnation] == id) {
    return Status();
  }
  const std::optional<ManagerView> manager = ledger_.find_manager(incarnation);
  if (!manager || !manager->online) {
    return Status(ErrorCode::kDenied, "this incarnation has ended: register again");
  }
  if (manager->store != at(id).store) {
    return Status(ErrorCode::kDenied, "this incarnation belongs to another store",
                  ErrorCause::kNameTaken);
  }
  bind(id, incarnation);
  return Status();
}

void ManagerConnections::add_notice(const ManagerView& manager, v1::ManagerInfo& info) const {
  const auto found = notices_.find(manager.store);
  if (found == notices_.end()) return;
  if (found->second.protection.tls()) *info.mutable_protection() = found->second.protection;
  std::optional<Address> page = found->second.page;
  if (!page) return;
  if (const Result<Address> own = parse_address(manager.address); own.ok() && page->is_any())
    page->host = own.value().host;
  info.set_page(page->to_string());
}

std::optional<ConnectionId> ManagerConnections::find_open(Incarnation manager) const {
  const auto bound = bound_.find(manager);
  if (bound == bound_.end() || !outbox_.is_open(bound->second)) return std::nullopt;
  return bound->second;
}

}  // namespace baton::center

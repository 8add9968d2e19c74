#include "center/service/pushes.h"

#include <map>

#include "center/storage/wire_values.h"

namespace baton::center {

void Pushes::send(Lsn index, const Effects& effects) {
  std::map<Incarnation, v1::ChannelGrants> by_manager;
  for (const Grant& grant : effects.grants) to_wire(grant, by_manager[grant.manager].add_grant());
  for (const LostClaim& lost : effects.lost) to_wire(lost, by_manager[lost.manager].add_lost());
  for (const Wake& wake : effects.wakes) to_wire(wake.session, by_manager[wake.manager].add_wake());
  if (!effects.rules.empty()) {
    for (const auto& [manager, connection] : connections_.bound()) {
      for (const QueueRule& rule : effects.rules) to_wire(rule, by_manager[manager].add_rule());
    }
  }
  metrics_.grants += effects.grants.size();
  for (auto& [manager, message] : by_manager) {
    if (const auto connection = connections_.find_open(manager)) {
      message.set_index(index.value());
      outbox_.push(*connection, message);
    } else {
      metrics_.grants_unrouted += static_cast<std::uint64_t>(message.grant_size());
    }
  }
}

FreshView::Asked Pushes::ask_for_beat(Lsn index, Incarnation manager, std::uint64_t number) {
  const auto connection = connections_.find_open(manager);
  if (!connection) return FreshView::Asked::kAway;
  if (!connections_.at(*connection).beats_when_asked) return FreshView::Asked::kCannotTell;
  v1::ChannelGrants message;
  message.set_index(index.value());
  message.set_ask(number);
  outbox_.push(*connection, message);
  return FreshView::Asked::kYes;
}

}  // namespace baton::center

#include "center/core/commands/presence.h"

namespace baton::center {
namespace {

void tell_if_changed(Work& work, std::uint32_t slot) {
  Tables& tables = work.tables;
  Session& session = tables.sessions.edit(slot);
  const bool present = session.consumes && is_reachable(tables, session);
  if (present == session.present) return;
  session.present = present;
  session.listed_until_ms = present ? 0 : work.now_ms() + kListedAfterGoing.count();
  if (session.of_agent) return;  // agents.h reports it
  work.effects.presence.push_back({Presence::Who::kConsumer, present, session.id, session.consumer,
                                   tables.members.manager(session.manager).name});
}

}  // namespace

bool is_reachable(const Tables& tables, const Session& session) {
  return session.connected && tables.members.manager(session.manager).online;
}

void set_connected(Work& work, std::uint32_t slot, bool connected) {
  if (!work.since(Rules::k5)) return;
  Session& session = work.tables.sessions.edit(slot);
  session.connected = connected;
  if (connected) session.has_left = false;
  session.consumes |= !session.bearer;
  tell_if_changed(work, slot);
}

void set_consuming(Work& work, std::uint32_t slot) {
  if (!work.since(Rules::k5) || work.tables.sessions[slot].present) return;
  work.tables.sessions.edit(slot).consumes = true;
  set_connected(work, slot, true);  // adopt_sessions() misses connections that had no lines
}

void tell_manager_changed(Work& work, std::uint32_t manager) {
  if (!work.since(Rules::k5)) return;
  const Manager& changed = work.tables.members.manager(manager);
  work.effects.presence.push_back({Presence::Who::kManager, changed.online, {}, {}, changed.name});
  // Iterate by id, because the order of slots can differ after a restore.
  const SessionTable& sessions = work.tables.sessions;
  for (auto at = sessions.by_id().begin(); !at.done(); ++at) {
    if (sessions[at->second].manager == manager) tell_if_changed(work, at->second);
  }
}

void tell_center_came(Work& work) {
  if (work.since(Rules::k5)) work.effects.presence.push_back({Presence::Who::kCenter, true});
}

void adopt_sessions(Tables& tables) {
  const std::int64_t real_ahead = tables.counters.real_ms - tables.counters.lease_ms;
  for (auto at = tables.sessions.by_id().begin(); !at.done(); ++at) {
    Session& session = tables.sessions.edit(at->second);
    session.consumes = true;
    session.connected = !session.lines.empty();
    session.present = is_reachable(tables, session);
    session.claims.for_each([&](Token, std::uint32_t slot) {
      TaskRow& row = tables.rows.edit(slot);
      row.claimed_real_ms = row.claimed_at_ms + real_ahead;
    });
  }
}

}  // namespace baton::center

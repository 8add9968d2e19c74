#include "center/core/tasks/migration_records.h"

#include <utility>

namespace baton::center {

void update_window(Work& work, const Agent& agent) {
  Tables& tables = work.tables;
  if (tables.sessions[agent.session].window == agent.window()) return;
  Session& session = tables.sessions.edit(agent.session);
  const bool wanted = session.wants_more();
  session.window = agent.window();
  if (session.wants_more() == wanted) return;
  if (!wanted) return work.eager_sessions.push_back(agent.session);
  for (const std::uint32_t line : session.lines) tables.lines.leave(tables.queues, line);
}

void open_migration(Work& work, TaskId task, std::uint32_t target, bool automatic) {
  Tables& tables = work.tables;
  close_migration(work, task);
  Agent& agent = tables.agents.edit(target);
  const std::int64_t until = work.now_ms() + kSlotReservedFor.count();
  tables.migrations.insert(task, {agent.name, until, automatic});
  tables.reservation_ends.insert({until, task}, {});
  ++agent.reserved;
  update_window(work, agent);
}

void end_reservation(Work& work, TaskId task) {
  Tables& tables = work.tables;
  Migration& migration = *tables.migrations.edit(task);
  if (migration.reserved_until_ms == 0) return;
  tables.reservation_ends.erase({std::exchange(migration.reserved_until_ms, 0), task});
  Agent& agent = tables.agents.edit(tables.agents.find(migration.target));
  --agent.reserved;
  update_window(work, agent);
}

void close_migration(Work& work, TaskId task) {
  if (work.tables.migrations.find(task) == nullptr) return;
  end_reservation(work, task);
  work.tables.migrations.erase(task);
}

}  // namespace baton::center

// baton dead groups: counts the dead tasks by function and error, and shows a traceback of each group.
#pragma once

#include "programs/baton/kit/list_flags.h"

namespace baton::commands {

struct GroupView {
  // An action on a group knows no filter but queue and type. With another one, the ids would name
  // tasks that were not counted.
  bool ids = true;
  bool tracebacks = false;
};

// Finishes the query as a TaskPager does.
void list_groups(Query& query, TaskListing listing, const PageFlags& pages, GroupView view);

void add_dead_groups(Program& program, CLI::App& noun);

}  // namespace baton::commands

// Prints a listing as a row for each task, or as a row for each reason.
#pragma once

#include "programs/baton/kit/list_flags.h"

namespace baton::commands {

// Both finish the query as a TaskPager does.
void list_tasks(Query& query, const TaskListing& listing, const PageFlags& pages);
void list_reasons(Query& query, const TaskListing& listing, const PageFlags& pages);

}  // namespace baton::commands

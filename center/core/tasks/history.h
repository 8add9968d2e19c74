// History: appends to the transitions of the entry, which are archived and feed the state hash.
// Their order and the way they are merged are therefore part of the format.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

// Appends `step` with its type and user, or extends the previous transition if `step` continues
// it. Only transition() calls this, except for a note.
// REQUIRES: the tasks have one queue and one type, and their title is still stored.
void record_transition(Work& work, Transition step);

// Records that an operation was refused because its claim was not current. The task is unchanged.
void record_superseded(Work& work, TaskId task, Token token, const SessionId& session);

}  // namespace baton::center

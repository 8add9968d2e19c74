// Applies the commands of sessions: attach, demand, end_wait, closed and heartbeat.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

AttachOutcome apply_attach(Work& work, Sender sender, const AttachSession& command);
SimpleOutcome apply_demand(Work& work, Sender sender, const SessionDemand& command);
SimpleOutcome apply_end_wait(Work& work, Sender sender, const SessionEndWait& command);
// Ends the lines in Session::poll, or repeats its demands for the lines that follow them.
void apply_poll_step(Work& work, std::uint64_t serial, bool begins);
SimpleOutcome apply_closed(Work& work, Sender sender, const SessionClosed& command);
HeartbeatOutcome apply_heartbeat(Work& work, const SessionHeartbeat& command);

// Records activity of the session, which keeps it for another 10 minutes of lease time.
void see_session(Work& work, std::uint32_t session);

// Checks the next session whose idle deadline has passed, and removes it if it is still idle.
// Returns false if there is no such session.
bool drop_idle_session(Work& work);

}  // namespace baton::center

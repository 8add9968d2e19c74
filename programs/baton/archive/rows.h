// Turns events into the rows of the tables in database.cc.
#pragma once

#include <string>
#include <vector>

#include "programs/baton/archive/batch.h"

namespace baton::archive {

// Returns true if the event changes a row.
bool is_archived(const client::Event& event);

// One JSON array per table. No key occurs twice, and a row omits what the events do not tell.
struct Rows {
  std::string tasks;
  std::string attempts;
  std::string results;
  std::string agents;
  std::string agent_events;
};

// REQUIRES: is_archived() is true for every event.
Rows rows_of(const std::vector<DetailedEvent>& events);

}  // namespace baton::archive

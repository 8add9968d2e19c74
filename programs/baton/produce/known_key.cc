#include "programs/baton/produce/known_key.h"

namespace baton::commands {
namespace {

std::string remedy_of(const std::string& id, client::TaskState state) {
  switch (state) {
    case client::TaskState::kDead:
      return "`baton dead redrive " + id + "` lets it run again";
    case client::TaskState::kCancelled:
      return "`baton task retry " + id + "` creates a copy; or use a different key";
    case client::TaskState::kQuarantined:
      return "its payload is unavailable; use a different key to create a new task";
    case client::TaskState::kHeld:
      return "`baton task resume " + id + "` lets it run again";
    default:
      return "";
  }
}

}  // namespace

std::string why_nothing_runs(TaskId task, client::TaskState state) {
  const std::string id = to_string(task);
  const std::string remedy = remedy_of(id, state);
  if (remedy.empty()) return "";
  return "nothing will run for task " + id + ": it already exists with this key and is " +
         std::string(client::to_string(state)) + "\n  " + remedy + "\n";
}

}  // namespace baton::commands

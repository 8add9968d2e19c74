#include "programs/baton/produce/known_key.h"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "client/admin/foresight.h"
#include "common/base/messages.h"

namespace baton::commands {
namespace {

constexpr Duration kAskPatience = std::chrono::seconds(2);
constexpr const char* kOtherKey = "use a different key to create a new task";

using TellRemedy = std::function<void(const std::string&)>;

void find_remedy_of_dead(Loop& loop, client::Admin& admin, TaskId task, const TellRemedy& tell) {
  const auto foresight =
      std::make_shared<client::Foresight>(loop, admin, kAskPatience, TaskAction::kRedrive);
  foresight->begin([foresight, task, tell] {
    foresight->look(task, [foresight, task, tell](const client::Foreseen& seen) {
      if (!seen.status.ok()) return tell(kOtherKey);
      tell("`baton dead redrive " + to_string(task) + "` lets it run again" +
           (seen.only_if.empty() ? "" : " if " + seen.only_if));
    });
  });
}

void find_remedy_of_cancelled(client::Admin& admin, TaskId task, const TellRemedy& tell) {
  admin.task(task, kAskPatience, [task, tell](const Result<client::TaskInfo>& found) {
    if (!found.ok() || !found.value().payload_kept) return tell(kOtherKey);
    tell("`baton task retry " + to_string(task) + "` creates a copy; or use a different key");
  });
}

}  // namespace

bool will_not_run(client::TaskState state) {
  using enum client::TaskState;
  return state == kDead || state == kCancelled || state == kQuarantined || state == kHeld;
}

void warn_nothing_runs(Loop& loop, client::Admin& admin, const client::ProduceOutcome& duplicate,
                       Closure done) {
  const TaskId task = duplicate.task;
  const client::TaskState state = duplicate.task_state;
  const TellRemedy tell = [task, state, done = std::move(done)](const std::string& remedy) {
    print_message("nothing will run for task " + to_string(task) +
                  ": it already exists with this key and is " + std::string(to_string(state)));
    print_message("  " + remedy);
    done();
  };
  if (state == client::TaskState::kDead) return find_remedy_of_dead(loop, admin, task, tell);
  if (state == client::TaskState::kCancelled) return find_remedy_of_cancelled(admin, task, tell);
  loop.post([=] {
    tell(state == client::TaskState::kHeld
             ? "`baton task resume " + to_string(task) + "` lets it run again"
             : std::string("its payload is unavailable; ") + kOtherKey);
  });
}

}  // namespace baton::commands

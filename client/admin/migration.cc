#include "client/admin/migration.h"

#include <algorithm>

#include "client/admin/log_reader.h"

namespace baton::client {
namespace {

// Most migrations take a moment, so the pause between two looks starts short and grows.
constexpr Duration kLookPauseMin = std::chrono::milliseconds(10);
constexpr Duration kLookPauseMax = std::chrono::milliseconds(250);

template <class Change>
std::string_view status_of_change(const Change& change) {
  if (change.agent_lost) return "RECOVERING";
  const bool moves = change.cause == "migration_asked" || change.cause == "migrated" ||
                     change.cause == "migration_forced";
  return moves && change.to != TaskState::kHeld ? "MIGRATING" : "";
}

}  // namespace

Result<Token> claim_to_migrate(const TaskInfo& task) {
  if (task.state == TaskState::kClaimed && task.token) return task.token;
  return Status(ErrorCode::kConflict, "task " + to_string(task.task) + " is " +
                                          std::string(to_string(task.state)) +
                                          ": only a running task can migrate");
}

std::string_view migration_status(const TaskInfo& task) {
  if (task.migrating) return "MIGRATING";
  const bool goes_on = task.state == TaskState::kReady || task.state == TaskState::kDelayed ||
                       task.state == TaskState::kClaimed;
  return task.recovering && goes_on ? "RECOVERING" : "";
}

std::string_view migration_status(const Event& event) { return status_of_change(event); }
std::string_view migration_status(const HistoryEvent& event) { return status_of_change(event); }

std::string room_note(const AgentInfo& agent) {
  if (agent.without_room == 0) return "";
  if (agent.without_room == 1) return "1 task would move, but no agent has a free slot for it";
  return std::to_string(agent.without_room) +
         " tasks would move, but no agent has a free slot for them";
}

void Migration::start(TaskId task, MigrateOptions options, Duration wait) {
  wait_ = wait;
  if (token_) return request(std::move(options));
  task_.task = task;
  refresh([this, options = std::move(options)](const Status& status) {
    if (!status.ok()) return done_(status, *this);
    const Result<Token> token = options.token ? options.token : claim_to_migrate(task_);
    if (!token.ok()) return done_(token.status(), *this);
    token_ = token.value();
    first_holder_ = task_.consumer;
    request(options);
  });
}

void Migration::watch(Duration wait) {
  wait_ = wait;
  poll(loop_.now());
}

void Migration::request(MigrateOptions options) {
  options.token = token_;
  admin_.migrate(task_.task, std::move(options), timeout_,
                 [weak = weak_from_this()](const Status& status) {
                   if (const auto self = weak.lock())
                     status.ok() ? self->watch(self->wait_) : self->done_(status, *self);
                 });
}

void Migration::poll(MonoTime since) {
  refresh([this, since](const Status& status) {
    const Duration waited = loop_.now() - since;
    // The request is in the ledger, so the migration goes on after an outage.
    const bool open = status.ok() ? pending() : is_outage(status);
    if (!open || waited >= wait_) return done_(status, *this);
    const Duration pause = std::clamp<Duration>(waited / 8, kLookPauseMin, kLookPauseMax);
    loop_.call_after(std::min(pause, wait_ - waited), [weak = weak_from_this(), since] {
      if (const auto self = weak.lock()) self->poll(since);
    });
  });
}

void Migration::refresh(std::function<void(const Status&)> then) {
  admin_.task(task_.task, timeout_,
              [weak = weak_from_this(), then = std::move(then)](Result<TaskInfo> found) {
                const auto self = weak.lock();
                if (!self) return;
                if (!found.ok()) return then(found.status());
                self->task_ = std::move(found).value();
                then(Status());
              });
}

}  // namespace baton::client

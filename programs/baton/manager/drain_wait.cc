#include "programs/baton/manager/drain_wait.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "common/base/messages.h"
#include "programs/baton/kit/move_text.h"

namespace baton::commands {
namespace {

using Managers = std::vector<client::ManagerInfo>;

constexpr Duration kDrainPollInterval = std::chrono::milliseconds(250);
// Without a terminal each report is a line in a log.
constexpr Duration kDrainLogInterval = std::chrono::seconds(5);
// A shorter wait is a normal step, such as the election after a shard was sealed.
constexpr Duration kDrainStuckAfter = std::chrono::seconds(1);

bool has_copy_at(const client::ShardInfo& shard, const std::string& manager) {
  return std::ranges::count(shard.copies, manager, &client::CopyInfo::manager) > 0;
}

std::string shard_name(const client::ShardInfo& shard) {
  return "shard " + std::to_string(shard.shard.value());
}

// Returns why the manager can take no copy of this size, or "". The center wants a quarter to spare.
std::string why_no_target(const client::ManagerInfo& manager, std::uint64_t bytes) {
  if (!manager.up) return manager.name + " is down";
  if (manager.drain != client::DrainState::kNone)
    return manager.name + " is " + std::string(to_string(manager.drain));
  if (manager.health.disk_full || manager.room_bytes < bytes + bytes / 4)
    return manager.name + " has no room";
  const std::vector<std::string> problems = problems_of(manager.health);
  return problems.empty() ? "" : manager.name + ": " + problems.front();
}

// The old copy leaves only when all the others are up.
std::string why_source_stays(const client::ShardInfo& shard) {
  const auto unfit = std::ranges::find_if(shard.copies, [&shard](const client::CopyInfo& copy) {
    return copy.manager != shard.moving_from && copy.state != client::CenterState::kUp;
  });
  if (unfit == shard.copies.end()) return "";
  return shard_name(shard) + " needs its copy at " + shard.moving_from + " while " +
         unfit->manager + " is " + std::string(to_string(unfit->state));
}

// Returns what keeps a copy of the shard from moving, or "".
std::string why_not_moving(const client::ShardInfo& shard, const Managers& managers,
                           bool backup_running) {
  if (shard.state == client::ShardState::kUnavailable) {
    const std::vector<std::string> problems = problems_of(shard);
    return shard_name(shard) + " is unavailable (" +
           (problems.empty() ? "no leader" : plain_text(Json(problems))) + ")";
  }
  const auto target = std::ranges::find(managers, shard.moving_to, &client::ManagerInfo::name);
  if (target != managers.end()) {
    const std::string why = why_no_target(*target, 0);
    return why.empty() ? "" : shard_name(shard) + " is moving to " + target->name + ", but " + why;
  }
  if (!shard.moving_from.empty()) return why_source_stays(shard);
  if (backup_running) {
    return "a backup is running, or was interrupted and its lease (30 s by default) has yet to "
           "expire; no move begins until then";
  }
  std::string reasons;
  for (const client::ManagerInfo& manager : managers) {
    if (has_copy_at(shard, manager.name)) continue;
    const std::string why = why_no_target(manager, shard.bytes);
    if (why.empty()) return "";
    reasons += (reasons.empty() ? "" : ", ") + why;
  }
  return "no manager can take " + shard_name(shard) + ": " +
         (reasons.empty() ? "all have a copy already, so start another" : reasons);
}

class DrainWait {
 public:
  DrainWait(Query& query, std::string name)
      : query_(query), name_(std::move(name)), logged_at_(query.loop().now() - kDrainLogInterval) {
    query_.on_interrupt([this](int signal) {
      say("the drain goes on; `baton manager drain " + name_ + " --cancel` ends it");
      query_.finish(128 + signal);
    });
  }
  ~DrainWait() { query_.loop().cancel(timer_); }
  DrainWait(const DrainWait&) = delete;
  DrainWait& operator=(const DrainWait&) = delete;

  void poll() {
    query_.admin().list_managers(query_.timeout(), [this](const Result<Managers>& managers) {
      managers.ok() ? on_managers(managers.value()) : on_error(managers.status());
    });
  }

 private:
  void on_managers(const Managers& managers) {
    const auto manager = std::ranges::find(managers, name_, &client::ManagerInfo::name);
    if (manager == managers.end())
      return fail({ErrorCode::kNotFound, "manager '" + name_ + "' was removed meanwhile"});
    if (manager->drain == client::DrainState::kNone)
      return fail({ErrorCode::kConflict, "the drain of " + name_ + " was cancelled"});
    if (manager->drain == client::DrainState::kDrained) {
      say("drained: " + name_ + " holds no data, and can be removed");
      return query_.finish();
    }
    managers_ = managers;
    query_.admin().center_status(
        query_.timeout(), [this](const Result<client::CenterInfo>& center) {
          center.ok() ? ask_for_shards(center.value().backup_running) : on_error(center.status());
        });
  }

  void ask_for_shards(bool backup_running) {
    query_.admin().list_shards(query_.timeout(),
                               [this, backup_running](const Result<client::Shards>& shards) {
                                 if (!shards.ok()) return on_error(shards.status());
                                 show_progress(shards.value());
                                 wait_for(obstacle_in(shards.value(), backup_running));
                               });
  }

  void on_error(const Status& status) {
    const ErrorCode code = status.code();
    const bool may_pass = code == ErrorCode::kUnavailable || code == ErrorCode::kDeadlineExceeded ||
                          code == ErrorCode::kNotLeader || code == ErrorCode::kRetryLater;
    may_pass ? wait_for("the cluster does not answer") : fail(status);
  }

  // Returns "" as long as any of the manager's copies can move.
  [[nodiscard]] std::string obstacle_in(const client::Shards& shards, bool backup_running) const {
    std::string first;
    for (const client::ShardInfo& shard : shards) {
      if (!has_copy_at(shard, name_)) continue;
      const std::string why = why_not_moving(shard, managers_, backup_running);
      if (why.empty()) return "";
      if (first.empty()) first = why;
    }
    return first;
  }

  // Also names a move between other managers, since only one runs at a time.
  void show_progress(const client::Shards& shards) {
    std::size_t count = 0;
    std::uint64_t bytes = 0;
    std::string move;
    for (const client::ShardInfo& shard : shards) {
      if (!shard.moving_to.empty()) move = "; " + shard_name(shard) + " is " + move_text(shard);
      if (!has_copy_at(shard, name_)) continue;
      ++count;
      bytes += shard.bytes;
    }
    const std::string line = "draining: " + std::to_string(count) +
                             (count == 1 ? " copy (" : " copies (") + approximate_size(bytes) +
                             ") left" + move;
    if (stderr_is_terminal()) return draw_line(line);
    if (line == logged_ || query_.loop().now() - logged_at_ < kDrainLogInterval) return;
    print_message(line);
    logged_ = line;
    logged_at_ = query_.loop().now();
  }

  // Names an obstacle once, if it lasts, and polls again.
  void wait_for(const std::string& obstacle) {
    const MonoTime now = query_.loop().now();
    if (obstacle != obstacle_.text) obstacle_ = {.text = obstacle, .since = now};
    if (!obstacle.empty() && now - obstacle_.since >= kDrainStuckAfter &&
        !std::exchange(obstacle_.told, true))
      say("waiting: " + obstacle);
    timer_ = query_.loop().call_after(kDrainPollInterval, [this] { poll(); });
  }

  static void say(const std::string& text) {
    if (stderr_is_terminal()) draw_line("");
    print_message(text);
  }

  void fail(const Status& status) {
    if (stderr_is_terminal()) draw_line("");
    query_.fail(status);
  }

  struct Obstacle {
    std::string text;
    MonoTime since;
    bool told = false;
  };

  Query& query_;
  std::string name_;
  Managers managers_;
  std::string logged_;
  MonoTime logged_at_;
  Obstacle obstacle_;
  Loop::TimerId timer_ = 0;
};

}  // namespace

void wait_until_drained(Query& query, const std::string& name) {
  query.own(std::make_unique<DrainWait>(query, name)).poll();
}

}  // namespace baton::commands

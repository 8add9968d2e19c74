// SimDaemon: a machine with a disk and a clock on which a daemon runs, dies and restarts.
//
// Disk and clock survive the process; memory and connections do not. The owner (SimCluster) calls
// bury_if_dead() after every event, since a daemon may die during a file operation.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/logger.h"
#include "common/base/status.h"
#include "tests/sim/cluster/sim_boot.h"
#include "tests/sim/cluster/sim_damage.h"
#include "tests/sim/cluster/sim_world.h"
#include "tests/support/sim_env.h"

namespace baton::sim {

class SimDaemon {
 public:
  SimDaemon(SimWorld& world, std::string host, Boot boot);
  ~SimDaemon();
  SimDaemon(const SimDaemon&) = delete;
  SimDaemon& operator=(const SimDaemon&) = delete;

  [[nodiscard]] const std::string& host() const { return host_; }
  [[nodiscard]] const SimClock& clock() const { return clock_; }
  [[nodiscard]] bool up() const { return life_ != nullptr; }
  // Returns null unless a center runs here.
  [[nodiscard]] const center::CenterNode* center() const;
  [[nodiscard]] const manager::ManagerParts* manager() const;  // likewise
  [[nodiscard]] bool paused() const;
  [[nodiscard]] std::uint64_t lives() const { return lives_; }

  // Starts the daemon unless it is running.
  void start();
  // kill -9. What was written but not synced stays in the page cache, until the next power cut.
  void kill(Duration back_after);
  // Loses some or all unsynced data.
  void cut_power(Duration back_after);
  // Cuts the power at an upcoming file operation, usually midway. This also works during startup.
  void cut_power_at_write(std::uint64_t operations, Duration back_after);
  // The same, counted from the next operation on a path that contains `part`.
  void cut_power_at_step(std::string part, std::uint64_t operations, Duration back_after);
  // SIGTERM: it drains and is started again.
  void restart(Duration back_after);
  void pause(Duration length);
  void jump_wall(std::int64_t ms);
  // Fails an upcoming write operation and, if `sticky`, all later ones. The daemon must exit, name
  // the file and leave the disk alone.
  void fail_disk(std::uint64_t operations, Fault fault, bool sticky);
  // Fails an upcoming read. The daemon may exit.
  void fail_read(std::uint64_t reads);
  // Limits free space to `bytes_left` for `length`. The daemon may exit.
  void fill_disk(std::uint64_t bytes_left, Duration length);
  // Gives the disk a size until the healing. Unlike fill_disk(), that excuses no exit.
  void set_disk_bytes(std::uint64_t bytes) { env_.set_capacity(disk_bytes_ = bytes); }
  // Every sync takes up to `time_max`, for a while.
  void slow_disk(Duration time_max, Duration length);
  // Every sync takes `time` longer, for a while.
  void slow_every_sync(Duration time, Duration length);
  [[nodiscard]] const SimDisk& disk() const { return env_.disk(); }
  // Returns a backup of the data directory.
  [[nodiscard]] SimDisk copy_of_disk() { return env_.disk().copy(); }
  // Returns true if the directory has no identity file yet.
  [[nodiscard]] bool is_new() const { return env_.disk().find("/data/identity") == nullptr; }
  // REQUIRES: not up.
  void set_disk(const SimDisk& disk) { env_.set_disk(disk); }
  // Stops the machine and restarts it with `disk`.
  void put_back(const SimDisk& disk, Duration back_after);
  // Kills the daemon and flips one payload bit in a table or a log segment, if there is one.
  void damage_payload(Duration back_after);
  // The same for a manager whose shards have other copies, so that it excuses no loss. Returns false
  // if there is no payload. If the daemon then refuses to start, the damage is undone.
  bool damage_copy(Duration back_after);
  // Kills the daemon and damages its last commit. Returns false if that could not be done. If the
  // daemon then refuses to start, the damage is undone.
  bool damage_tail(Duration back_after);
  // Stops the machine and gives it another disk, by default an empty one. Returns the old one.
  SimDisk swap_disk(std::optional<SimDisk> disk = {});
  [[nodiscard]] std::uint64_t swaps() const { return swaps_; }
  // Returns the disk with which it last exited as removed, once.
  std::optional<SimDisk> take_disk_at_removal() { return std::exchange(disk_at_removal_, {}); }
  // With its present disk, the daemon may exit because it was removed. A center then gets an empty one.
  void forgive_removal() { may_be_removed_ = true; }
  // Makes it a member of groups, whose commits take time off the loop. Call it before start().
  void set_replicated(RunsTransport::OnSent on_sent) { on_sent_ = std::move(on_sent); }
  // While this is set, nothing starts the daemon.
  void keep_down(bool down) { kept_down_ = down; }
  // From here on, a refusal of this daemon is not a violation, and the daemon retries.
  void forgive_refusals() { may_be_refused_ = true; }
  // Called with the line whenever this or a later life logs the event.
  using OnLogged = std::function<void(const std::string& line)>;
  void when_logged(std::string event, OnLogged call) {
    log_watches_.emplace_back(std::move(event), std::move(call));
  }

  // Counts these log events among the rare things that happened.
  void count_logged(std::initializer_list<const char*> events) {
    for (const char* event : events)
      when_logged(event, [this, event](const auto&) { world_.sometimes.happened(event); });
  }

  // Cancels an armed power cut and starts the daemon if it is down.
  void heal();
  // Stops the daemon permanently.
  void shut_down();
  void bury_if_dead();

 private:
  struct Life;

  void bury(bool power_cut, Duration back_after);
  void start_later(Duration delay);
  void count_metrics();
  void excuse_dropped_tasks();
  // Returns true if disk faults during this life explain an exit.
  [[nodiscard]] bool has_an_excuse() const;
  void ended(const char* how, const Status& why);
  [[nodiscard]] Duration draw_sync_time();
  bool crashes_at_step();
  void on_operation(const char* kind);
  void on_log(LogLevel level, std::string_view event, const std::string& line);

  SimWorld& world_;
  const std::string host_;
  const Boot boot_;
  Random random_;
  SimClock clock_;
  SimEnv env_;
  std::uint64_t disk_bytes_ = env_.capacity();
  std::unique_ptr<Life> life_;
  std::uint64_t lives_ = 0;
  std::uint64_t start_turn_ = 0;  // Identifies the planned start; a later plan replaces it.
  bool was_cut_ = false;          // The last life ended in a power cut.
  bool was_set_ = false;          // The wall clock was set.
  std::uint64_t boots_ = 1;       // of its machine
  bool refused_ = false;          // The daemon refused to run and is not restarted.
  bool may_be_refused_ = false;
  bool kept_down_ = false;
  bool has_damage_ = false;  // by damage_copy() or damage_tail()
  std::vector<std::pair<std::string, OnLogged>> log_watches_;
  Duration back_after_cut_{};
  std::uint64_t faults_before_ = 0;  // Faults hit by earlier lives.
  std::uint64_t write_faults_before_ = 0;
  bool disk_error_armed_ = false;  // The daemon must exit when this error occurs.
  bool disk_was_full_ = false;     // in this life
  std::uint64_t room_turn_ = 0;
  std::optional<PayloadBit> flipped_;  // since the last start
  std::optional<SimDisk> good_disk_;   // as it was before it was damaged
  SimTime good_until_{0};
  std::set<StoredPayload> dropped_before_final_;  // since then
  bool restore_good_disk_ = false;
  SimTime slow_until_{0};
  Duration slow_sync_min_{};
  Duration slow_sync_max_{};
  RunsTransport::OnSent on_sent_;
  std::string cut_step_;  // Empty unless a power cut waits for it.
  std::uint64_t cut_operations_ = 0;
  std::optional<SimDisk> untorn_disk_;  // until a start has taken the damaged tail
  const SimDisk empty_disk_ = env_.disk().copy();
  std::uint64_t swaps_ = 0;
  bool may_be_removed_ = false;
  std::optional<SimDisk> disk_at_removal_;
  bool was_removed_ = false;  // in this life
};

}  // namespace baton::sim

#include "tests/sim/backups/sim_backups.h"

#include <algorithm>
#include <utility>

#include "backup/reader.h"
#include "backup/restore/restore.h"
#include "tests/support/draw.h"

namespace baton::sim {
namespace {

constexpr const char* kBackupHost = "backup";
constexpr Duration kBackupLimit = 3min;
constexpr Duration kHealedWithin = 1min;  // Pauses and backoffs outlast the healing.
constexpr std::size_t kRestoresMax = 3;

}  // namespace

SimBackups::SimBackups(SimWorld& world, const std::vector<std::string>& managers,
                       RunUntil run_until)
    : world_(world),
      run_until_(std::move(run_until)),
      random_(world.scheduler.random().fork()),
      clock_(world.plan.draw_clock(random_)),
      env_(SimEnv::Options{.seed = random_.next()}) {
  for (const std::string& manager : managers) managers_.push_back(parse_address(manager).value());
  env_.disk().make_directory("/backups");
  env_.set_disk(env_.disk());
  env_.set_on_operation([this](const char*) {
    if (world_.crashes_at_step()) env_.crash_at(env_.operations() + 1);
  });
}

SimBackups::~SimBackups() {
  if (life_) end_process(/*power_cut=*/false);
}

void SimBackups::start() {
  if (world_.plan.fault_phase > Duration(0)) plan_next();
}

void SimBackups::plan_next() {
  world_.scheduler.after(below(random_, 4s), [this] {
    if (world_.healed) return;
    if (!life_) begin();
    disturb();
    plan_next();
  });
}

void SimBackups::begin() {
  running_ = {"/backups/" + std::to_string(++begun_), world_.scheduler.now(), {}};
  is_done_ = false;
  backup::FetchOptions options;
  std::ranges::rotate(managers_,
                      managers_.begin() + static_cast<int>(random_.below(managers_.size())));
  options.managers = managers_;
  options.directory = running_.directory;
  if (!finished_.empty() && random_.one_in(2))
    options.since = finished_[random_.below(finished_.size())].directory;
  // A slow backup meets more faults, and more garbage.
  if (!world_.healed && random_.one_in(2))
    options.rate = 20'000 + 10 * world_.plan.payload_bytes_max;
  rate_ = options.rate;
  options.lease = one_of<Duration>(random_, {3s, 10s});
  world_.trace("backup " + options.directory + " begins, since '" + options.since + "'");
  life_ = std::make_unique<SimLife>(world_, kBackupHost, clock_);
  life_->loop.set_death_probe([this] { return env_.stopped(); });
  fetcher_ = backup::Fetcher::start(
      {life_->loop, life_->worker, life_->transport, env_, life_->logger, random_.next()},
      std::move(options),
      [this](const Result<v1::BackupManifest>& made) { on_done(made.status()); });
}

void SimBackups::disturb() {
  const std::uint64_t operation = env_.operations() + 1 + random_.below(60);
  const std::uint64_t way = random_.below(16);
  if (way == 0) env_.crash_at(operation);
  if (way == 1) env_.fail_at(operation, one_of(random_, {Fault::kError, Fault::kNoSpace}));
  world_.scheduler.after(below(random_, 300ms), [this, way] {
    if (!life_) return;
    if (way == 2)
      life_->loop.post([this] { fetcher_->cancel({ErrorCode::kUnavailable, "interrupted"}); });
    // The holds may lapse meanwhile.
    if (way == 3 || way == 4) life_->loop.pause_until(world_.scheduler.now() + up_to(random_, 8s));
  });
}

void SimBackups::on_done(const Status& status) {
  if (env_.stopped()) return;
  is_done_ = true;
  outcome_ = status;
  if (status.ok() && fetcher_->progress().reused_bytes > 0)
    world_.sometimes.happened("backup since an older one");
}

// The power is also cut right after a success, which must be durable.
void SimBackups::look_after() {
  if (!life_ || (!is_done_ && !env_.stopped())) return;
  if (!is_done_) outcome_ = {ErrorCode::kUnavailable, "its machine has crashed"};
  end_process(outcome_.ok() || (!is_done_ && !world_.plan.sweep.keeps_power));
  running_.ended = world_.scheduler.now();
  const std::string name = "backup " + running_.directory;
  world_.trace(name + " ends: " + outcome_.to_string());
  const Status verified = verify(running_.directory);
  if (is_done_ && verified.ok() != outcome_.ok()) {
    world_.fail("B1 " + name + " ends with " + outcome_.to_string() + ", but verify says " +
                verified.to_string());
  }
  if (!verified.ok())
    return world_.sometimes.happened(is_done_ ? "backup failed" : "unfinished backup refused");
  if (!world_.healed) world_.sometimes.happened("backup finished under faults");
  finished_.push_back(running_);
}

void SimBackups::end_process(bool power_cut) {
  life_->loop.kill();
  env_.stop();
  world_.network.crash(kBackupHost, Death::kProcess);
  fetcher_.reset();
  life_.reset();
  power_cut ? env_.restart_after_power_cut() : env_.restart_after_kill();
}

void SimBackups::await_end() {
  if (run_until_([this] { return !life_; }, kBackupLimit)) return;
  // A backup that the simulation has slowed down also gets the time that its size needs at that rate.
  if (rate_ > 0 && run_until_([this] { return !life_; },
                              std::chrono::seconds(fetcher_->progress().expected_bytes / rate_)))
    return;
  world_.fail("B1 backup " + running_.directory + " neither ends nor fails");
  end_process(/*power_cut=*/false);
}

Status SimBackups::verify(const std::string& directory) {
  BATON_ASSIGN_OR_RETURN(const auto reader, backup::Reader::open(env_, directory));
  return reader.verify();
}

void SimBackups::run_once(Swept operation) {
  world_.counts_steps = operation == Swept::kBackup;
  begin();
  await_end();
  if (finished_.empty() && world_.plan.sweep.crash_step == 0)
    world_.fail("B1 a backup fails without any fault: " + outcome_.to_string());
}

void SimBackups::take_last() {
  await_end();
  if (world_.plan.sweep.operation && !finished_.empty()) return;
  const std::size_t before = finished_.size();
  for (const SimTime end = world_.scheduler.now() + kHealedWithin; world_.scheduler.now() < end;) {
    begin();
    await_end();
    if (finished_.size() > before) return;
    run_until_([] { return false; }, 2s);
  }
  world_.fail("B1 no backup succeeds long after healing: " + outcome_.to_string());
}

// ---- restoring ----

void SimBackups::restore_some(const TopicBook* topics) {
  while (finished_.size() > kRestoresMax)
    finished_.erase(finished_.begin() + static_cast<int>(random_.below(finished_.size())));
  for (const TakenBackup& backup : finished_)
    restore(backup, topics, world_.plan.sweep.operation == Swept::kRestore);
}

// What an interrupted restore leaves must either be refused, or be whole.
void SimBackups::restore(const TakenBackup& backup, const TopicBook* topics, bool counts_steps) {
  const std::string out = backup.directory + (counts_steps ? "-swept" : "-restored");
  world_.counts_steps = counts_steps;
  const Status status = write_restore(backup, out);
  world_.counts_steps = false;
  const bool crashed = env_.stopped();
  env_.stop();
  world_.plan.sweep.keeps_power ? env_.restart_after_kill() : env_.restart_after_power_cut();
  if (!status.ok() && !crashed)
    return world_.fail("B2 " + backup.directory + " cannot be restored: " + status.to_string());
  if (const Status verified = verify(backup.directory); !verified.ok())
    return world_.fail("B2 a restore has changed its backup: " + verified.to_string());

  RestoredCluster cluster(world_, backup, env_.disk(), out, random_.next());
  const Status started = cluster.start();
  if (started.ok()) return cluster.check(topics);
  if (!crashed) return world_.fail("B2 " + out + " does not start: " + started.to_string());
  world_.sometimes.happened("interrupted restore refused");
  restore(backup, topics, /*counts_steps=*/false);
}

Status SimBackups::write_restore(const TakenBackup& backup, const std::string& out) {
  const backup::RestoreOptions options{.backup = backup.directory,
                                       .out = out,
                                       .generation = Generation(2),
                                       .continues_topics = true};
  return backup::restore(env_, random_, options).status();
}

}  // namespace baton::sim

#include "tests/sim/backups/restored_cluster.h"

#include <utility>

namespace baton::sim {
namespace {

constexpr Duration kRestoredLimit = 5min;  // for old leases to expire, and backoffs to end

void copy_tree(const SimDisk& from, const std::string& path, SimDisk& to, const std::string& name) {
  if (const SimFilePtr file = from.find(path)) return void(to.create(name)->data = file->data);
  to.make_directory(name);
  for (const std::string& child : from.children(path)) {
    const std::string tail = "/" + child;
    copy_tree(from, path + tail, to, name + tail);
  }
}

}  // namespace

RestoredCluster::RestoredCluster(SimWorld& old, const TakenBackup& backup, const SimDisk& disk,
                                 const std::string& out, std::uint64_t seed)
    : old_(old), backup_(backup), world_(seed, SimPlan::draw_quiet(seed, {})) {
  world_.scheduler.set_trace_sink([&old](SimTime, std::string_view who, std::string_view what) {
    old.scheduler.trace(who, what);
  });
  world_.scheduler.run_until(backup.ended);
  world_.trace("a cluster starts from " + out);
  const BootOptions options{world_.plan.sync, old.plan.stretch_bytes, old.plan.snapshot_log_bytes};
  add_machine("center", boot_center(options), disk, out + "/center");
  const std::string parent = out + "/managers/";
  for (const std::string& name : disk.children(out + "/managers")) {
    const std::string host = "restored" + std::to_string(daemons_.size());
    add_machine(host, boot_manager(host, options), disk, parent + name);
    managers_.push_back(manager_address(host).to_string());
  }
}

void RestoredCluster::add_machine(const std::string& host, Boot boot, const SimDisk& disk,
                                  const std::string& directory) {
  SimDisk own(/*strict=*/true);
  copy_tree(disk, directory, own, "/data");
  daemons_.emplace_back(std::make_unique<SimDaemon>(world_, host, std::move(boot)))->set_disk(own);
}

Status RestoredCluster::start() {
  if (managers_.empty() || daemons_.front()->disk().files().empty())
    return {ErrorCode::kNotFound, "a directory is missing"};
  for (const auto& daemon : daemons_) daemon->start();
  if (world_.failures.empty()) return {};
  return {ErrorCode::kDataLoss, world_.failures.front().what};
}

bool RestoredCluster::run_until(const std::function<bool()>& done) {
  const auto has_ended = [&] { return !world_.failures.empty() || done(); };
  return world_.scheduler.run_until(has_ended, kRestoredLimit);
}

void RestoredCluster::check(const TopicBook* topics) {
  RestoreCheck check(world_, managers_, old_, backup_, topics);
  check.start();
  if (!run_until([&check] { return check.open().empty(); }))
    world_.fail("long after the start, this is missing: " + *check.open().begin());
  for (const SimFailure& failure : world_.failures)
    old_.fail("B3 restored from " + backup_.directory + ": " + failure.what, failure.task);
  old_.sometimes.happened("backup restored");
}

}  // namespace baton::sim

#include "tests/recovery/store_machine.h"

#include <utility>

#include "common/base/check.h"

namespace baton::recovery {

const char* to_string(Death death) { return death == Death::kKill ? "kill" : "power cut"; }

StoreMachine::StoreMachine(std::uint64_t seed, Plant plant)
    : worker_(loop_),
      random_(seed),
      seed_(seed),
      plant_(plant),
      env_({.seed = seed}),
      planted_(env_, plant) {}

void StoreMachine::play(const Trap& trap) {
  trap_ = trap;
  arm();
  try {
    run_script();
    settle();
  } catch (const Ended&) {
  }
}

// Restarting the disk clears its faults, so set those that have not fired yet again.
void StoreMachine::arm() {
  if (trap_.crash_at != Trap::kNever) env_.crash_at(trap_.crash_at);
  if (trap_.fail_at != Trap::kNever) env_.fail_at(trap_.fail_at, trap_.fault, trap_.sticky);
  if (trap_.fail_read_at != Trap::kNever) env_.fail_read_at(trap_.fail_read_at);
}

void StoreMachine::close() {
  const std::uint64_t faults = env_.write_faults_met();
  ++life_;
  close_store();
  loop_.drop_everything();
  worker_.drop_everything();
  durable_env_.reset();
  if (env_.write_faults_met() != faults) fault_met_dying_ = true;
}

void StoreMachine::die(Death death) {
  trap_ = {};
  env_.stop();
  close();
  death == Death::kPowerCut ? env_.restart_after_power_cut() : env_.restart_after_kill();
  refusal_.reset();
  failures_.clear();
}

Status StoreMachine::recover(const Trap& trap) {
  trap_ = trap;
  arm();
  faults_at_open_ = env_.write_faults_met();
  durable_env_ = std::make_unique<DurableEnv>(disk());
  Status opened = open_store();
  if (opened.ok() && env_.stopped()) opened = Status(ErrorCode::kUnavailable, "the machine stops");
  if (!opened.ok()) close();
  return opened;
}

void StoreMachine::open() {
  const Status opened = recover(trap_);
  if (opened.ok()) return end_if_over();
  if (!env_.stopped()) refusal_ = opened;
  throw Ended();
}

Status StoreMachine::open_kv_store(std::size_t write_buffer_bytes, Appends appends) {
  KvStore::Options options;
  options.write_buffer_bytes = write_buffer_bytes;
  options.cache_bytes = std::size_t{1} << 20;
  BATON_ASSIGN_OR_RETURN(store_, data_dir_->open_store(options));
  require(data_dir_->identity().has_segments() || !env_.FileExists("/data/segments"),
          "an older Baton would open a log that goes on in segments");
  return appends == Appends::kToSegments ? data_dir_->raise_level(*store_) : Status();
}

void StoreMachine::take_over() { end_unless(data_dir_->raise_level(*store_)); }

void StoreMachine::end_unless(const Status& status) {
  if (!status.ok() && !env_.stopped()) on_failed(status);
  end_if_over();
}

void StoreMachine::examine() const {
  if (env_.disk().find("/data/identity") == nullptr) return;
  sim::SimEnv copy;
  copy.set_disk(env_.disk());
  DurableEnv files(copy);
  std::string damage;
  const OnFinding tell = [&](const Finding& finding) {
    if (finding.kind != Finding::Kind::kNote) damage = finding.file + ": " + finding.what;
  };
  const OnProgress progress = [](std::uint64_t) {};
  const auto dir = ExaminedDir::open(files, "/data", tell);
  require(dir.ok(), "fsck: " + dir.status().to_string());
  dir.value()->examine_store(tell, progress);
  examine_contents(*dir.value(), tell, progress);
  require(damage.empty(), "fsck takes the crash for damage: " + damage);
  require(copy.operations() == 0, "fsck writes");
}

std::map<std::string, std::string> StoreMachine::dropped() const {
  std::map<std::string, std::string> files;
  for (const auto& [path, file] : env_.disk().files()) {
    if (path.starts_with("/data/dropped/")) files[path] = file->data;
  }
  return files;
}

void StoreMachine::restart() {
  settle();
  close();
  open();
}

void StoreMachine::restart_after(Death death) {
  end_if_over();
  const Trap trap = trap_;
  // The store is killed before it can report the fault.
  if (env_.write_faults_met() != faults_at_open_) fault_met_dying_ = true;
  die(death);
  trap_ = trap;
  open();
}

void StoreMachine::settle() {
  // Run twice, because a group commit may wait briefly for more records.
  for (int i = 0; i < 2; ++i) {
    run_until_idle(loop_, worker_);
    loop_.advance(std::chrono::milliseconds(1));
  }
  run_until_idle(loop_, worker_);
  end_if_over();
}

void StoreMachine::run_some(int steps) {
  for (int i = 0; i < steps; ++i) {
    if (!loop_.run_one()) worker_.run_job();
  }
  end_if_over();
}

void StoreMachine::advance(Duration by) {
  loop_.advance(by);
  settle();
}

void StoreMachine::end_if_over() const {
  if (env_.stopped() || !failures_.empty()) throw Ended();
}

void StoreMachine::check_may_acknowledge(std::uint64_t faults_then) const {
  // A store may continue after a failed read, but not after a failed write.
  if (trap_.fail_at == Trap::kNever) return;
  require(faults_then == faults_at_open_, "something asked for after the fault was acknowledged");
}

void StoreMachine::on_failed(const Status& status) { failures_.push_back(status); }

void StoreMachine::copy_disk(const StoreMachine& other) {
  BATON_CHECK(other.durable_env_ == nullptr);
  env_.disk() = other.env_.disk().twin();
  env_.set_capacity(other.env_.capacity());
}

}  // namespace baton::recovery

#include "backup/fetcher.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "backup/shard_fetch.h"
#include "common/base/generations.h"

namespace baton::backup {
namespace {

using Step = FetchProgress::Step;

constexpr Duration kSnapshotTimeout = std::chrono::minutes(10);
// A new leader of the centers, or a manager that has come up, needs another snapshot.
constexpr int kSnapshotsMax = 8;
// A disk that hangs must not hold the cluster for ever. With the default lease, this is 10 minutes.
constexpr int kLeasesPerDiskJobMax = 20;

// The steps of a backup, in the order of its methods.
class Steps final : public Fetcher {
 public:
  Steps(const NodeContext& context, FetchOptions options, Done done)
      : context_(context), options_(std::move(options)), done_(std::move(done)) {
    on_disk(&Writer::begin, [this] { hold(); });
  }

  void cancel(const Status& why) override {
    if (progress_.step < Step::kManifest) fail(why);
  }
  [[nodiscard]] const FetchProgress& progress() const override { return progress_; }

 private:
  void hold();
  void take_snapshot();
  void on_offer(const v1::BackupAnswer& answer);
  void find_ends(MonoTime deadline);
  void on_ends(const v1::BackupAnswer& answer);
  void fetch_ledger();
  void on_ledger_error(const Status& error);
  void fetch_shards_from(int index);
  void write_manifest();
  void record();

  void fail(const Status& why);
  void finish(const Result<v1::BackupManifest>& outcome) { std::exchange(done_, nullptr)(outcome); }
  void enter(Step step);
  void on_disk(std::function<Status(Writer&)> job, Closure then);
  void on_disk_hung();
  [[nodiscard]] bool should_hold_newcomer() const {
    return holds_.has_newcomer() && snapshots_ < kSnapshotsMax;
  }

  const NodeContext context_;
  const FetchOptions options_;
  Done done_;
  FetchProgress progress_;
  v1::BackupManifest manifest_;
  int snapshots_ = 0;
  std::map<std::uint32_t, v1::BackupShard*> without_end_;
  std::set<std::string> asked_for_ends_;  // They have not answered yet.

  Writer writer_{context_.env, options_};  // Only jobs use it.
  ClusterLink link_{context_, options_};
  Holds holds_{context_.loop, link_, options_, [this](const Status& why) { cancel(why); }};
  const Download::Shared shared_{context_.loop, link_, options_, progress_,
                                 std::bind_front(&Steps::on_disk, this)};
  std::unique_ptr<Download> ledger_;
  std::unique_ptr<ShardFetch> shard_;
  std::unique_ptr<JobGate> step_ = std::make_unique<JobGate>();  // closes when the step ends
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

void Steps::hold() {
  enter(Step::kHold);
  holds_.take([this] { take_snapshot(); });
}

void Steps::take_snapshot() {
  enter(Step::kSnapshot);
  ++snapshots_;
  v1::BackupRequest request;
  request.mutable_snapshot();
  const auto on_answer = [this](const Result<Answer>& answer) {
    answer.ok() ? on_offer(answer.value().head) : on_ledger_error(answer.status());
  };
  link_.ask("", std::move(request), options_.patience, on_answer, kSnapshotTimeout);
}

void Steps::on_offer(const v1::BackupAnswer& answer) {
  if (answer.offer().ledger().empty())
    return fail({ErrorCode::kInternal, "the center offers no snapshot"});
  enter(Step::kEnds);
  holds_.note_online(answer);
  manifest_ = answer.offer();
  without_end_.clear();
  asked_for_ends_.clear();
  for (v1::BackupShard& shard : *manifest_.mutable_shard()) {
    if (!shard.may_be_absent()) without_end_[shard.shard()] = &shard;
  }
  on_disk([offer = manifest_](Writer& writer) { return writer.check_older(offer), Status(); },
          [this] { find_ends(context_.loop.now() + options_.patience); });
}

// All ends are fixed right after the snapshot. From then on it does not matter who leads.
void Steps::find_ends(MonoTime deadline) {
  if (should_hold_newcomer()) return hold();
  if (without_end_.empty()) return fetch_ledger();
  if (context_.loop.now() > deadline)
    return fail(unreadable(*without_end_.begin()->second,
                           {ErrorCode::kUnavailable,
                            "its manager is down, or it has no leader; see `baton shard ls`"}));
  v1::BackupRequest request;
  // Topics come last, so that no shard has a task that was made of an event beyond its topic's end.
  const bool wants_topics = is_topic_shard(ShardId(without_end_.begin()->first));
  for (const auto& [id, shard] : without_end_) {
    if (is_topic_shard(ShardId(id)) != wants_topics) break;
    if (std::cmp_less(request.ends().shard_size(), kBatchItemsMax))
      request.mutable_ends()->add_shard(id);
  }
  for (const std::string& name : holds_.online()) {
    if (!asked_for_ends_.insert(name).second) continue;
    link_.ask(name, request, Duration(0),
              [this, name, watch = JobGate::Watch(*step_)](const Result<Answer>& answer) {
                if (!watch.open()) return;
                asked_for_ends_.erase(name);
                if (answer.ok()) on_ends(answer.value().head);
              });
  }
  context_.loop.call_after(kRetryPause, step_->on_loop([this, deadline] { find_ends(deadline); }));
}

void Steps::on_ends(const v1::BackupAnswer& answer) {
  for (const v1::BackupShard& found : answer.shard()) {
    const auto wanted = without_end_.extract(found.shard());
    if (wanted.empty()) continue;
    if (found.end() < wanted.mapped()->end())
      return fail(unreadable(
          found, {ErrorCode::kDataLoss, "it has just lost tasks that the ledger knows"}));
    *wanted.mapped() = found;
  }
}

void Steps::fetch_ledger() {
  enter(Step::kLedger);
  progress_.expected_bytes = size_of(manifest_);
  for (const v1::BackupShard& shard : manifest_.shard()) progress_.expected_bytes += shard.bytes();
  ledger_ = std::make_unique<Download>(shared_, "", manifest_.ledger(), options_.patience,
                                       [this](const Status& status) {
                                         if (!status.ok()) return on_ledger_error(status);
                                         enter(Step::kShards);
                                         fetch_shards_from(0);
                                       });
}

void Steps::on_ledger_error(const Status& error) {
  const bool is_forgotten = error.code() == ErrorCode::kNotFound;
  if (is_forgotten && snapshots_ < kSnapshotsMax) return hold();
  fail({is_forgotten ? ErrorCode::kUnavailable : error.code(),
        "the ledger cannot be read: " + error.message(), error.cause()});
}

void Steps::fetch_shards_from(int index) {
  while (index < manifest_.shard_size() && manifest_.shard(index).last() == 0) ++index;
  if (index == manifest_.shard_size()) return holds_.confirm([this] { write_manifest(); });
  shard_ = std::make_unique<ShardFetch>(shared_, holds_, *manifest_.mutable_shard(index),
                                        [this, index](const Status& status) {
                                          status.ok() ? fetch_shards_from(index + 1) : fail(status);
                                        });
}

void Steps::write_manifest() {
  enter(Step::kManifest);
  on_disk([this](Writer& writer) { return writer.finish(manifest_); },
          [this] {
            enter(Step::kRelease);
            holds_.release([this] { record(); });
          });
}

void Steps::record() {
  v1::BackupRequest request;
  request.mutable_record()->set_began_wall_ms(manifest_.began_wall_ms());
  request.mutable_record()->set_bytes(size_of(manifest_));
  link_.ask("", std::move(request), options_.patience, [this](const Result<Answer>& answer) {
    if (!answer.ok())
      options_.on_warning("the backup is complete, but the cluster has not recorded it: " +
                          answer.status().message());
    finish(std::move(manifest_));
  });
}

void Steps::fail(const Status& why) {
  enter(Step::kRelease);
  holds_.release([this, why] {
    on_disk([](Writer& writer) { return writer.discard(), Status(); },
            [this, why] { finish(why); });
  });
}

// Ends whatever the last step is still doing.
void Steps::enter(Step step) {
  progress_.step = step;
  step_ = std::make_unique<JobGate>();
  ledger_.reset();
  shard_.reset();
}

void Steps::on_disk(std::function<Status(Writer&)> job, Closure then) {
  const auto outcome = std::make_shared<Status>();
  const auto warnings = std::make_shared<std::vector<std::string>>();
  const auto timer = context_.loop.call_after(options_.lease * kLeasesPerDiskJobMax,
                                              step_->on_loop([this] { on_disk_hung(); }));
  context_.worker.run(gate_.job([this, outcome, warnings, job = std::move(job)] {
    *outcome = job(writer_);
    *warnings = writer_.take_warnings();
  }),
                      step_->on_loop([this, outcome, warnings, timer, then = std::move(then)] {
                        context_.loop.cancel(timer);
                        for (const std::string& warning : *warnings) options_.on_warning(warning);
                        outcome->ok() ? then() : fail(*outcome);
                      }));
}

// It warns at once, because the failure is reported only when the disk answers again.
void Steps::on_disk_hung() {
  if (progress_.step == Step::kRelease) return;
  const std::string why = "the disk of " + options_.directory + " does not answer";
  options_.on_warning(why + ", so the backup ends its hold");
  fail({ErrorCode::kUnavailable, why});
}

}  // namespace

std::unique_ptr<Fetcher> Fetcher::start(const NodeContext& context, FetchOptions options,
                                        Done done) {
  return std::make_unique<Steps>(context, std::move(options), std::move(done));
}

}  // namespace baton::backup

// The memory that a center needs for each task of an application: its ledger and its auditor.
//
// Tasks are sent singly, as a web service sends them. Neighbours differ in manager, queue, type, size
// and time, so nothing is stored as a run.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <malloc.h>

#include "bench/programs/ledger_feed.h"
#include "common/base/hashes/hash64.h"

// Only a sanitizer's allocator has it.
extern "C" [[gnu::weak]] std::size_t __sanitizer_get_current_allocated_bytes();  // NOLINT: its name

namespace baton::center::bench {

inline std::size_t allocated_bytes() {
  if (&__sanitizer_get_current_allocated_bytes != nullptr)
    return __sanitizer_get_current_allocated_bytes();
  const auto heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

// All these tasks have a type and a limit of three attempts.
struct KindOfTask {
  const char* name = "";
  std::size_t bytes_max = 0;  // what docs/internals/rules.md allows
  bool is_delayed = false;
  bool has_key = false;       // an idempotency key, and a timeout
  bool has_deadline = false;  // a total timeout, which needs a row of options, as a parent does
  bool is_reminder = false;   // a title of 35 characters, and `latest` with a key of 20
  bool finishes = false;      // with a result
  bool dies = false;
  bool is_alone = false;  // 4,095 tasks that are finished and forgotten follow each one
};

inline constexpr KindOfTask kKindsOfTask[] = {
    {.name = "waiting", .bytes_max = 40},
    {.name = "delayed", .bytes_max = 80, .is_delayed = true},
    {.name = "waiting, with a key and a timeout", .bytes_max = 130, .has_key = true},
    {.name = "waiting, with a total timeout", .bytes_max = 250, .has_deadline = true},
    {.name = "a reminder", .bytes_max = 300, .is_delayed = true, .is_reminder = true},
    {.name = "finished, with a result", .bytes_max = 250, .finishes = true},
    {.name = "finished, with a result and a key",
     .bytes_max = 270,
     .has_key = true,
     .finishes = true},
    {.name = "dead, alone among finished ones", .bytes_max = 1000, .dies = true, .is_alone = true},
    {.name = "delayed, alone among finished ones",
     .bytes_max = 1000,
     .is_delayed = true,
     .is_alone = true}};

class ApplicationFeed {
 public:
  explicit ApplicationFeed(const KindOfTask& kind) : kind_(kind) {
    feed_.begin_audit();
    feed_.send_audited({}, SetReplicas{.finished_max = kKeepCountMax});
    for (std::uint32_t i = 0; i < kQueues; ++i) {
      const SessionId session(uuid(i));
      feed_.send_audited({}, SetQueue{queue(i), {.keep_count = kKeepCountMax}});
      if (!kind.finishes) continue;
      feed_.send_audited(Incarnation(1), AttachSession{session, ConnEpoch(1), {}, "worker"});
      feed_.send_audited(
          Incarnation(1),
          SessionDemand{session, ConnEpoch(1), LineId(1), queue(i), Millis(30'000), 1, {}});
    }
  }

  void add(std::uint64_t tasks) {
    for (const std::uint64_t end = sent_ + tasks; sent_ < end; ++sent_) add_one();
  }
  LedgerFeed& feed() { return feed_; }

 private:
  static constexpr std::uint32_t kManagers = 3;
  static constexpr std::uint32_t kQueues = 16;

  static std::string queue(std::uint64_t number) { return "q" + std::to_string(number); }

  [[nodiscard]] CreatedRun run_of(std::uint64_t random) const {
    const std::uint64_t function = random % 8;
    CreatedRun run;
    run.count = 1;
    // Four queues are in use at a time, and they change before they have more keys than they keep.
    run.queue = queue((function % 4 + sent_ / 3'000'000 * 4) % kQueues);
    run.stored = WallTime{1'800'000'000'000 + static_cast<std::int64_t>(2 * sent_)};
    run.payload_bytes = {static_cast<std::uint32_t>(50 + (random >> 8) % 2000)};
    TaskOptions& options = run.options;
    options.type = "shop.tasks.function_" + std::to_string(function);
    options.max_attempts = 3;
    if (kind_.is_delayed) options.delay = std::chrono::minutes(1 + (random >> 20) % (60 * 24 * 60));
    if (kind_.has_key) {
      options.attempt_timeout = std::chrono::minutes(5);
      run.key_hash = {Uuid{random, sent_}};
    }
    if (kind_.has_deadline) options.total_timeout = std::chrono::hours(24);
    if (kind_.is_reminder) {
      const std::string order =
          std::to_string(10'000'000'000 + (random >> 40) % 100 * 100'000'000 + sent_);
      options.name = "Ask for a review, order " + order;
      options.order_key = "reminder:" + order;
      options.latest = true;
    }
    run.waits = run.only_waits = kind_.has_key || kind_.is_reminder;
    if (run.waits) run.content_hash = {random};
    return run;
  }

  void add_one() {
    const std::uint64_t random = hash64(sent_);
    const auto manager = static_cast<std::uint32_t>(1 + (random >> 48) % kManagers);
    std::vector<CreatedRun> runs{run_of(random)};
    if (kind_.is_alone) {
      runs.emplace_back().count = 4095;
      runs.back().queue = queue(0);
      runs.back().is_void = true;
    }
    const Created created = feed_.created(manager, std::move(runs));
    const TaskId task(created.shard, created.from);
    const Effects& effects = feed_.send_audited(Incarnation(manager), created);
    if (kind_.finishes) ack(effects.grants.at(0));
    if (kind_.dies)
      feed_.send_audited(
          {}, ActOn{TaskAction::kKill, {task}, "ConnectionError: the mail server has gone away"});
  }

  void ack(const Grant& grant) {
    const OpSeq answered(acks_[grant.session.hi]++);
    Operation ack;
    ack.seq = answered.next();
    ack.kind = OperationKind::kAck;
    ack.task = grant.task;
    ack.token = grant.token;
    ack.wants_next = true;
    ack.result = {ShardId(1), Lsn(sent_ + 1), 100};
    feed_.send_audited(Incarnation(1), SessionOperations{grant.session, answered, {ack}});
  }

  KindOfTask kind_;
  LedgerFeed feed_{kManagers};
  std::uint64_t sent_ = 0;
  std::vector<std::uint64_t> acks_ = std::vector<std::uint64_t>(kQueues);
};

}  // namespace baton::center::bench

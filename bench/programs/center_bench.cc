// Figures of the center without network and log: entries are encoded, decoded, applied, archived in
// real files, indexed and audited, and snapshots are encoded when they are due.
//
// center_bench [TASKS [ROW]]   (default: 2,000,000 tasks, all rows; build with the release preset)
//
// One thread does all this, and the managers' and the worker's part too. Times are its CPU time.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "bench/programs/ledger_feed.h"
#include "center/service/entry_recorder.h"
#include "center/service/snapshot_schedule.h"
#include "center/storage/command_codec.h"
#include "center/storage/entry_codec.h"
#include "common/base/check.h"
#include "common/base/wire/wire_ledger.h"
#include "tests/support/manual_loop.h"
#include "tests/support/temp_directory.h"

namespace baton::center::bench {
namespace {

struct Load {
  const char* name;
  std::uint32_t managers = 1;
  std::uint32_t sessions = 4;
  std::uint32_t queues = 1;
  std::uint32_t step = 64;  // tasks created in an entry, and the credit of a session
  std::uint32_t backlog = 0;
};

class NoLog final : public Logger {
  void write(LogLevel, std::string_view, std::span<const LogField>) override {}
  [[nodiscard]] bool enabled(LogLevel) const override { return false; }
};

class LoneCenter {
 public:
  explicit LoneCenter(const Load& load)
      : load_(load), managers_(load.managers), seqs_(load.sessions) {
    for (std::uint32_t made = 0; made < load.backlog; made += 1000) create(1000);
    for (std::uint32_t n = 0; n < load.sessions; ++n) {
      const Incarnation home(1 + n % load.managers);
      const SessionId id(uuid(n));
      encode_command(AttachSession{id, ConnEpoch(1), {}, "bench"}, add(home));
      encode_command(SessionDemand{id, ConnEpoch(1), LineId(1), queue(n), {}, load.step, {}},
                     add(home));
      commit();
    }
  }

  // Each entry acks the oldest claims and creates as many tasks, so the backlog stays as it is.
  void run(std::uint64_t tasks) {
    const Seconds began = cpu_now();
    const std::uint64_t archived = archive_->bytes();
    Seconds lap = began;
    Seconds longest{};
    std::uint64_t done = 0;
    for (std::uint64_t entry = 1; done < tasks; ++entry) {
      done += ack();
      create(load_.step);
      if (entry % 16 != 0) continue;
      const Seconds before = std::exchange(lap, cpu_now());
      longest = std::max(longest, lap - before);
    }
    const auto count = static_cast<double>(done);
    BATON_CHECK(recorder_.auditor().violations() == 0);
    std::printf("%-34s %9.0f %9.1f %7.0f %% %15.1f %19.1f\n", load_.name,
                count / (cpu_now() - began).count(), count / runs_, 100 * local_ / count,
                static_cast<double>(archive_->bytes() - archived) / count, longest.count() * 1e3);
  }

 private:
  [[nodiscard]] std::string queue(std::uint32_t n) const {
    return "q" + std::to_string(n % load_.queues);
  }

  v1::Command* add(Incarnation from) {
    v1::LedgerBatch* batch = wire_.add_batch();
    batch->set_incarnation(from.value());
    return batch->add_command();
  }

  void create(std::uint32_t count) {
    std::vector<CreatedRun> runs(1);
    runs[0].count = count;
    runs[0].queue = queue(++reports_);
    const std::uint32_t manager = 1 + reports_ % load_.managers;
    encode_command(managers_.created(manager, std::move(runs)), add(Incarnation(manager)));
    commit();
  }

  std::uint32_t ack() {
    std::uint32_t count = 0;
    for (; count < load_.step && !claims_.empty(); claims_.pop_front()) {
      const auto& [first, size] = claims_.front();
      std::uint64_t& seq = seqs_[first.session.hi];
      const Operation one{OpSeq(seq + 1), OperationKind::kAck, first.task, first.token, true};
      v1::SessionOperations* acks = add(first.manager)->mutable_operations();
      to_wire(SessionOperations{first.session, OpSeq(seq), {one}}, acks);
      if (size > 1) acks->mutable_operation(0)->set_count(size);
      seq += size;
      count += size;
      ++runs_;
      if (first.manager.value() == first.task.shard().value()) local_ += size;
    }
    return count;
  }

  void commit() {
    const std::string bytes = encode_entry(wire_);
    wire_.Clear();
    const Effects& effects =
        recorder_.apply(decode_entry(ledger_.index().next(), bytes).value(), Term(1), bytes);
    const Grant* last = nullptr;
    for (const Grant& grant : effects.grants) {
      if (last == nullptr || last->session != grant.session ||
          last->task.value() + 1 != grant.task.value())
        claims_.emplace_back(grant, 0);
      ++claims_.back().second;
      last = &grant;
    }
    schedule_.applied(effects.transitions);
    testing::run_until_idle(loop_, worker_);
    if (!schedule_.is_due(0)) return;
    schedule_.began();
    archive_->seal([](const Status& status) { BATON_CHECK(status.ok()); });
    const auto snapshot = ledger_.snapshot();
    while (const auto page = snapshot->next_page()) schedule_.wrote(page->size());
  }

  const Load load_;
  LedgerFeed managers_;
  Ledger& ledger_ = managers_.ledger();
  testing::TempDirectory directory_;
  DurableEnv env_{*leveldb::Env::Default()};
  testing::ManualLoop loop_;
  testing::ManualWorker worker_{loop_};
  NoLog log_;
  std::unique_ptr<Archive> archive_ =
      Archive::open(loop_, worker_, env_, {directory_.path}, {ledger_.index()}).value();
  EventFeed feed_{loop_, worker_, env_, *archive_, {}};
  EntryRecorder recorder_{loop_, log_, ledger_, *archive_, feed_};
  SnapshotSchedule schedule_{std::uint64_t{64} << 20};

  v1::LedgerEntry wire_;
  std::deque<std::pair<Grant, std::uint32_t>> claims_;  // the first grant of each run, and its size
  std::vector<std::uint64_t> seqs_;                     // by session
  std::uint32_t reports_ = 0;
  double runs_ = 0;
  double local_ = 0;  // tasks that went to a session at their own manager
};

constexpr Load kLoads[] = {
    {.name = "cycle, 64 an entry"},
    {.name = "cycle, 256 an entry", .step = 256},
    {.name = "cycle, three managers", .managers = 3},
    {.name = "backlog of 100,000", .managers = 3, .sessions = 6, .backlog = 100'000},
    {.name = "backlog of 10,000,000", .managers = 3, .sessions = 6, .backlog = 10'000'000},
    {.name = "one task an entry", .step = 1},
    {.name = "the same, 10,000 on 1,000 queues", .sessions = 10'000, .queues = 1000, .step = 1},
};

}  // namespace
}  // namespace baton::center::bench

int main(int argc, char** argv) {
  using namespace baton::center::bench;
  const std::uint64_t tasks = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 2'000'000;
  const std::uint64_t only = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 0;
  std::printf("%-34s  cycles/s tasks/run     local  archive B/task  worst 16 entries ms\n", "");
  std::uint64_t row = 0;
  for (const Load& load : kLoads) {
    if (++row == only || only == 0) LoneCenter(load).run(load.step == 1 ? tasks / 10 : tasks);
  }
  return 0;
}

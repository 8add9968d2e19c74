#include "center/service/replicas/outage_clock.h"

#include "common/log/group_log.h"
#include "common/storage/leveldb/log_record.h"

namespace baton::center {
namespace {

// Within a term an old reading is as true as a new one, but for the drift of the clocks.
constexpr Duration kKeepEvery = std::chrono::seconds(10);
// This machine's clock may run up to an eighth faster than the last leader's.
constexpr int kDriftParts = 8;

}  // namespace

MachineTime OutageClock::machine_time(MonoTime at) const {
  const Millis ago = std::chrono::floor<Millis>(context_.loop.now() - at);
  return {31 * context_.boot.hi + context_.boot.lo,
          std::chrono::ceil<Millis>(at.time_since_epoch()),
          WallTime{context_.loop.wall_now().ms - ago.count()}};
}

Status OutageClock::load() {
  return read_log_record(store_, GroupLog::kLog, 'r', [this](ByteReader& in) {
    const auto number = [&in] { return static_cast<std::int64_t>(in.u64()); };
    loaded_ = {{Term(in.u64()), Millis(number())},
               {in.u64(), Millis(number()), WallTime{number()}}};
  });
}

void OutageClock::keep(Stand ledger, std::optional<MonoTime> arrived) {
  if (!arrived || (ledger.term == kept_term_ && *arrived - kept_for_ < kKeepEvery)) return;
  kept_term_ = ledger.term;
  kept_for_ = *arrived;
  const MachineTime time = machine_time(*arrived);
  std::string body;
  ByteWriter out(body);
  out.u64(ledger.term.value());
  out.u64(static_cast<std::uint64_t>(ledger.real_time.count()));
  out.u64(time.boot);
  out.u64(static_cast<std::uint64_t>(time.clock.count()));
  out.u64(static_cast<std::uint64_t>(time.wall.ms));
  KvBatch changes;
  put_log_record(GroupLog::kLog, 'r', body, changes);
  // The store reports a failure itself.
  context_.worker.run(
      gate_.job([this, changes]() mutable { static_cast<void>(store_.write(changes)); }), [] {});
}

Millis OutageClock::away(Stand ledger, std::optional<MonoTime> arrived) const {
  const MonoTime now = context_.loop.now();
  if (arrived) return std::chrono::floor<Millis>(now - *arrived);
  // A later term may have lost time at its start. To add that now would cut short what began since.
  if (!loaded_ || loaded_->ledger.term != ledger.term) return Millis(0);
  const Millis passed =
      kTaskSpanMax - left_of(kTaskSpanMax, loaded_->at, machine_time(now - Millis(1)));
  // Both clocks have measured the time from the reading to the last entry. Their difference is no outage.
  const Millis counted = ledger.real_time - loaded_->ledger.real_time;
  return std::max(Millis(0), passed - counted - std::chrono::abs(counted) / kDriftParts);
}

}  // namespace baton::center

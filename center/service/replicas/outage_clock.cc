#include "center/service/replicas/outage_clock.h"

#include "common/log/group_log.h"
#include "common/storage/leveldb/log_record.h"

namespace baton::center {
namespace {

// An old reading is as true as a new one, but for the drift of the clocks.
constexpr Duration kKeepEvery = std::chrono::seconds(10);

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
    loaded_ = {Millis(number()), {in.u64(), Millis(number()), WallTime{number()}}};
  });
}

void OutageClock::keep(Millis real_time) {
  const std::optional<MonoTime> at = group_.last_data_at();
  if (!group_.store().is_seated() || !at || (kept_for_ && *at - *kept_for_ < kKeepEvery)) return;
  kept_for_ = at;
  const MachineTime time = machine_time(*at);
  std::string body;
  ByteWriter out(body);
  out.u64(static_cast<std::uint64_t>(real_time.count()));
  out.u64(time.boot);
  out.u64(static_cast<std::uint64_t>(time.clock.count()));
  out.u64(static_cast<std::uint64_t>(time.wall.ms));
  KvBatch changes;
  put_log_record(GroupLog::kLog, 'r', body, changes);
  // The store reports a failure itself.
  context_.worker.run(
      gate_.job([this, changes]() mutable { static_cast<void>(store_.write(changes)); }), [] {});
}

std::optional<Millis> OutageClock::away(Millis real_time) const {
  if (!group_.store().is_seated()) return std::nullopt;
  const MonoTime now = context_.loop.now();
  if (const std::optional<MonoTime> at = group_.last_data_at())
    return std::chrono::floor<Millis>(now - *at);
  if (!loaded_) return Millis(0);
  const Millis passed =
      kTaskSpanMax - left_of(kTaskSpanMax, loaded_->at, machine_time(now - Millis(1)));
  return std::max(Millis(0), loaded_->real_time + passed - real_time);
}

}  // namespace baton::center

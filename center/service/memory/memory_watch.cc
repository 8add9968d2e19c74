#include "center/service/memory/memory_watch.h"

#include <algorithm>
#include <utility>

namespace baton::center {
namespace {

// Between two measurements, even tasks of 1 KiB take at most a hundredth of the maximum.
constexpr std::uint64_t kMaxBytesPerTask = std::uint64_t{100} << 10;
constexpr std::uint64_t kTasksPerMeasurement = 4096;
constexpr std::size_t kQueuesPerTick = 256;
constexpr std::size_t kQueuesPerEntry = 16;
constexpr std::uint64_t kTicksPerLimit = 10;
constexpr Duration kTrimEvery = std::chrono::seconds(5);
// Adding up the ledger's size visits all its pages and ordering keys.
constexpr std::uint64_t kTicksPerLedgerSize = 3;
// A smaller ledger is not worth the pause of a trim.
constexpr std::uint64_t kLedgerBytesToTrim = std::uint64_t{2} << 20;

std::string whole_mib(std::uint64_t bytes) { return std::to_string(bytes >> 20); }

}  // namespace

MemoryWatch::MemoryWatch(const Loop& loop, Logger& logger, const std::string& name,
                         MemoryProbe probe, std::optional<std::uint64_t> max)
    : loop_(loop), logger_(logger), probe_(std::move(probe)), max_(max) {
  if (!probe_.used) return;
  last_.set_center(name);
  last_.set_max_bytes(max_.value_or(0));
  read_limit();
}

void MemoryWatch::read_limit() {
  const std::uint64_t limit = probe_.limit();
  if (limit == 0 || std::exchange(limit_, limit) == limit) return;
  last_.set_max_bytes(max_.value_or(limit / MemoryGauge::kPeakPerMax));
  if (last_.max_bytes() <= limit / 2) return;
  logger_.warn("--memory-max leaves little room",
               {kv("max_bytes", last_.max_bytes()), kv("limit_bytes", limit),
                kv("hint",
                   "a snapshot or a catch-up may get this center killed; give it three times its "
                   "--memory-max, or see docs/runbooks/memory-full.md")});
}

void MemoryWatch::tick(const Ledger& ledger) {
  if (last_.max_bytes() == 0) return;
  if (++ticks_ % kTicksPerLimit == 0) read_limit();
  if (ticks_ % kTicksPerLedgerSize == 0) trim_if_halved(ledger);
  measure(ledger, kQueuesPerTick);
}

void MemoryWatch::trim_if_halved(const Ledger& ledger) {
  const std::uint64_t bytes = ledger.totals().memory_bytes;
  ledger_peak_ = std::max(ledger_peak_, bytes);
  if (ledger_peak_ < kLedgerBytesToTrim || bytes > ledger_peak_ / 2) return;
  ledger_peak_ = bytes;
  probe_.trim();
}

bool MemoryWatch::on_entry(const Ledger& ledger) {
  if (last_.max_bytes() == 0) return false;
  const std::uint64_t every = std::min(kTasksPerMeasurement, last_.max_bytes() / kMaxBytesPerTask);
  if (ledger.outcome_totals().created - created_ <= every) return false;
  measure(ledger, kQueuesPerEntry);
  return true;
}

void MemoryWatch::measure(const Ledger& ledger, std::size_t queues_to_count) {
  created_ = ledger.outcome_totals().created;
  holdings_.count_more(ledger, queues_to_count);
  const Holdings& holdings = holdings_.last();
  const std::uint64_t max = last_.max_bytes();
  std::uint64_t bytes = probe_.used() + holdings.reserved_bytes();
  if (bytes >= max / 100 * MemoryGauge::kRelaxedBelow && loop_.now() >= next_trim_) {
    next_trim_ = loop_.now() + kTrimEvery;
    probe_.trim();
    bytes = probe_.used() + holdings.reserved_bytes();
  }
  gauge_.add(
      {bytes, holdings.count(), max, holdings.failure_bytes(), limit_, holdings.failed_bytes()},
      loop_.now());

  const v1::MemoryState before = last_.state();
  last_.set_used_bytes(gauge_.used());
  last_.set_state(gauge_.state());
  last_.clear_explanation();
  if (last_.state() != v1::MEMORY_OK) {
    last_.set_explanation("center '" + last_.center() + "' is short of memory: it needs " +
                          whole_mib(gauge_.used()) + " MiB, and its --memory-max is " +
                          whole_mib(max) + " MiB; " + holdings.explain(gauge_.used()));
  }
  if (last_.state() != before) log_change(before);
}

void MemoryWatch::log_change(v1::MemoryState before) const {
  const v1::MemoryState state = last_.state();
  if (state < before) {
    if (state >= v1::MEMORY_REFUSING || before < v1::MEMORY_REFUSING) return;
    return logger_.info("memory has room again",
                        {kv("used_bytes", last_.used_bytes()), kv("max_bytes", last_.max_bytes())});
  }
  const char* event = "memory is filling up";
  if (state == v1::MEMORY_REFUSING) event = "memory almost full, new tasks are refused";
  if (state == v1::MEMORY_EXHAUSTED) event = "memory full, children of tasks are refused too";
  logger_.warn(event,
               {kv("reason", last_.explanation()), kv("hint", "see docs/runbooks/memory-full.md")});
}

}  // namespace baton::center

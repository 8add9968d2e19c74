#include "manager/core/collection_plan.h"

#include <algorithm>

namespace baton::manager {
namespace {

// By then the tasks of a queue that keeps up have finished, so that one question is enough.
constexpr Duration kAskFirstAfter = std::chrono::seconds(3);
constexpr Duration kAskAboutOpenRecords = std::chrono::seconds(20);
constexpr Duration kAskWithoutHint = std::chrono::seconds(30);
constexpr Duration kPauseAfterVainQuestion = std::chrono::seconds(1);
// The last records of a stretch often go soon, so waiting saves copying them. A few wait only until none
// has gone for a moment.
constexpr Duration kWaitForRest = std::chrono::seconds(20);
constexpr Duration kWaitForQuiet = std::chrono::seconds(2);
constexpr Duration kWaitForRestIfShort = std::chrono::seconds(3);
constexpr Duration kWaitForQuietIfShort = std::chrono::seconds(1);
// The estimate of a collected stretch's size can be wrong by a few blocks of a table.
constexpr std::uint64_t kSizeErrorMax = std::uint64_t{64} << 10;

std::uint64_t reduced(std::uint64_t number, std::uint64_t by) {
  return number - std::min(number, by);
}

}  // namespace

std::uint64_t CollectionPlan::Entry::records_left() const {
  if (!is_answered) return reduced(records, freed.count());
  // A hint may count records of a neighbour, but bytes that are left belong to some record.
  return std::max<std::uint64_t>(
      reduced(live.tasks, freed.tasks) + reduced(live.results, freed.results),
      live.bytes() > freed.bytes() ? 1 : 0);
}

std::uint64_t CollectionPlan::Entry::kept_bytes() const {
  if (!is_answered) return reduced(size, freed.bytes() + freed.count() * kRecordOverhead);
  const std::uint64_t content = reduced(live.bytes(), freed.bytes());
  const std::uint64_t least = content + records_left() * kRecordOverhead;
  if (!weighed) return least;
  // The ledger does not know the size of options and headers, which may be most of a record.
  const std::uint64_t gone =
      reduced(weighed->content_bytes, content) +
      reduced(weighed->records, records_left()) * weighed->weight.overhead_max;
  return std::max(least, reduced(weighed->weight.bytes, gone));
}

void CollectionPlan::add(Key key, std::uint64_t size, std::uint64_t records, bool collected,
                         MonoTime now) {
  Entry& entry = entries_[key];
  dequeue(key, entry);
  entry = {.size = size, .records = records, .collected = collected, .is_size_exact = !collected};
  entry.ask_at = now + kAskFirstAfter;
  schedule(key, entry, now);
}

void CollectionPlan::forget(ShardId shard) {
  auto at = entries_.lower_bound({shard, Lsn()});
  for (; at != entries_.end() && at->first.first == shard; at = entries_.erase(at))
    dequeue(at->first, at->second);
}

void CollectionPlan::note_freed(Key key, const Records& freed, MonoTime now) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  entry.freed.tasks += freed.tasks;
  entry.freed.results += freed.results;
  entry.freed.unfinished_bytes += freed.unfinished_bytes;
  entry.freed.result_bytes += freed.result_bytes;
  entry.freed_at = now;
  if (entry.due) schedule(key, entry, now);
}

void CollectionPlan::hurry(Key key, MonoTime now) {
  const auto found = entries_.find(key);
  if (found == entries_.end()) return;
  found->second.ask_at = now;
  if (found->second.due) schedule(key, found->second, now);
}

void CollectionPlan::hurry_all(MonoTime now) {
  for (const auto& [key, entry] : entries_) hurry(key, std::min(now, entry.ask_at.value_or(now)));
}

void CollectionPlan::set_pressure(DiskPressure pressure, MonoTime now) {
  if (std::exchange(pressure_, pressure) == pressure) return;
  for (auto& [key, entry] : entries_) {
    if (entry.due) schedule(key, entry, now);
  }
}

std::optional<CollectionPlan::Key> CollectionPlan::take_due(MonoTime now) {
  const auto has_due = [now](const Queue& queue) {
    return !queue.empty() && queue.begin()->first <= now;
  };
  const Queue& queue = has_due(urgent_) || now < others_not_before_ ? urgent_ : others_;
  if (!has_due(queue)) return {};
  const Key key = queue.begin()->second;
  Entry& entry = entries_.at(key);
  dequeue(key, entry);
  // The answer will cover the hints so far, but perhaps none that comes while it is awaited.
  entry.freed = {};
  entry.ask_at.reset();
  return key;
}

void CollectionPlan::retry_at(Key key, MonoTime at) {
  Entry& entry = entries_.at(key);
  entry.ask_at = entry.not_before = at;
  enqueue(key, entry, true, at);
}

bool CollectionPlan::answered(Key key, const Records& live, bool has_open, bool is_damaged,
                              MonoTime now) {
  Entry& entry = entries_.at(key);
  entry.live = live;
  entry.has_open = has_open;
  entry.is_answered = true;
  entry.answered_at = now;
  // Survivors that another copy has just sent are in no table yet.
  if (!entry.is_size_exact) entry.size = std::max(entry.size, entry.kept_bytes());
  // The collection would keep all that the answer lists, whatever the hints since then say.
  const Records freed = std::exchange(entry.freed, {});
  const std::optional<MonoTime> collect_at = collection_time(entry, now);
  entry.freed = freed;
  if (is_damaged || (collect_at && *collect_at <= now)) return true;
  if (!entry.urgent && !collect_at) others_not_before_ = now + kPauseAfterVainQuestion;
  schedule(key, entry, now);
  return false;
}

std::uint64_t CollectionPlan::bytes_to_copy(Key key) const {
  const Entry& entry = entries_.at(key);
  return entry.collected ? 0 : entry.kept_bytes();
}

std::uint64_t CollectionPlan::bytes_worth_copying(Key key) const {
  return kept_bytes_max(entries_.at(key));
}

// The ledger does not count the bytes of open records, so the weight cannot be related to its answers.
void CollectionPlan::weigh(Entry& entry, Weight weight) {
  entry.weighed.reset();
  if (!entry.has_open) entry.weighed = {weight, entry.live.count(), entry.live.bytes()};
  entry.worth_since.reset();
}

void CollectionPlan::declined(Key key, Weight weight, MonoTime now) {
  Entry& entry = entries_.at(key);
  weigh(entry, weight);
  if (entry.has_open) return retry_at(key, now + kAskAboutOpenRecords);
  schedule(key, entry, now);
}

void CollectionPlan::collected(Key key, Weight weight, MonoTime now) {
  Entry& entry = entries_.at(key);
  if (entry.live.count() == 0) return forget(key);
  weigh(entry, weight);
  entry.size = weight.bytes;
  entry.records = entry.live.count();
  entry.collected = entry.is_size_exact = true;
  schedule(key, entry, now);
}

std::uint64_t CollectionPlan::kept_bytes_max(const Entry& entry) const {
  if (pressure_ == DiskPressure::kLow)
    return entry.collected ? entry.size * 7 / 8 : entry.size * 3 / 4;
  return entry.collected ? entry.size * 3 / 4 : entry.size * 3 / 5;
}

bool CollectionPlan::is_worth_collecting(const Entry& entry) const {
  if (entry.records_left() == 0) return true;
  const std::uint64_t kept = entry.kept_bytes();
  const bool has_garbage = entry.records_left() < entry.records;
  // Sifting the survivors measures them, and finds those that an earlier process has left uncompacted.
  if (!entry.is_size_exact && entry.is_answered)
    return has_garbage || kept + kSizeErrorMax <= kept_bytes_max(entry);
  return has_garbage && kept <= kept_bytes_max(entry);
}

std::optional<MonoTime> CollectionPlan::collection_time(Entry& entry, MonoTime now) const {
  if (!is_worth_collecting(entry)) return entry.worth_since = std::nullopt;
  const MonoTime since = entry.worth_since.value_or(now);
  entry.worth_since = since;
  if (entry.records_left() == 0) return since;
  const bool has_few = entry.kept_bytes() * 16 <= entry.size;
  if (pressure_ == DiskPressure::kNone)
    return has_few ? std::min(entry.freed_at + kWaitForQuiet, since + kWaitForRest)
                   : since + kWaitForRest;
  return has_few ? since
                 : std::min(entry.freed_at + kWaitForQuietIfShort, since + kWaitForRestIfShort);
}

void CollectionPlan::schedule(Key key, Entry& entry, MonoTime now) {
  std::optional<MonoTime> at = collection_time(entry, now);
  const auto no_later_than = [&at](MonoTime time) { at = std::min(at.value_or(time), time); };
  if (entry.ask_at) no_later_than(*entry.ask_at);
  if (entry.has_open) no_later_than(entry.answered_at + kAskAboutOpenRecords);
  // A refusal must say what takes the room, and a hint does not tell whether a finished task is kept.
  const bool has_changed = entry.freed.count() > 0 && entry.freed.bytes() * 16 >= entry.size;
  if (pressure_ == DiskPressure::kLow && (!entry.is_answered || has_changed))
    no_later_than(entry.answered_at + kWaitForQuietIfShort);
  if (at) return enqueue(key, entry, true, std::max(*at, entry.not_before));
  enqueue(key, entry, false, entry.answered_at + kAskWithoutHint);
}

void CollectionPlan::enqueue(Key key, Entry& entry, bool urgent, MonoTime at) {
  dequeue(key, entry);
  entry.urgent = urgent;
  entry.due = at;
  (urgent ? urgent_ : others_).emplace(at, key);
}

void CollectionPlan::dequeue(Key key, Entry& entry) {
  if (entry.due) (entry.urgent ? urgent_ : others_).erase({*entry.due, key});
  entry.due.reset();
}

DiskUse CollectionPlan::use() const {
  DiskUse use;
  for (const auto& [key, entry] : entries_) {
    const bool is_whole = entry.records_left() == entry.records;
    std::uint64_t kept = is_whole ? entry.size : std::min(entry.size, entry.kept_bytes());
    if (entry.records_left() == 0) kept = 0;
    (is_worth_collecting(entry) ? use.garbage : use.scattered) += entry.size - kept;
    if (!entry.is_answered) {
      use.unexamined += kept;
      continue;
    }
    const Records& live = entry.live;
    const std::uint64_t tasks = reduced(live.tasks, entry.freed.tasks);
    const std::uint64_t unfinished =
        reduced(live.unfinished_bytes, entry.freed.unfinished_bytes) +
        (live.unfinished_bytes >= live.finished_bytes ? tasks * kRecordOverhead : 0);
    const std::uint64_t all =
        reduced(live.bytes(), entry.freed.bytes()) + entry.records_left() * kRecordOverhead;
    const std::uint64_t share = all == 0 ? 0 : std::min(kept, kept * unfinished / all);
    use.unfinished += share;
    use.results += kept - share;
  }
  return use;
}

}  // namespace baton::manager

#include "manager/core/collection_plan.h"

#include <algorithm>
#include <iterator>

namespace baton::manager {
namespace {

constexpr Duration kUrgentPauseFirst = std::chrono::milliseconds(100);
constexpr Duration kUrgentPauseLast = std::chrono::seconds(4);
constexpr Duration kAskAboutBacklog = std::chrono::seconds(30);
constexpr Duration kAskAboutSurvivors = std::chrono::minutes(10);
constexpr Duration kPauseAfterVainQuestion = std::chrono::seconds(1);
// How long the last tasks of a stretch may take after the last read, and in all.
constexpr Duration kFinishAfterRead = std::chrono::seconds(3);
constexpr Duration kFinishMax = std::chrono::seconds(30);

}  // namespace

void CollectionPlan::add(Key key, std::uint64_t records, MonoTime now) {
  const auto [entry, added] = entries_.try_emplace(key, Entry{records, records});
  if (added) schedule(key, entry->second, false, now);
}

void CollectionPlan::note_read(Key key, std::uint64_t tasks, MonoTime now) {
  const auto found = entries_.find(key);
  if (found == entries_.end() || found->second.collected) return;
  Entry& entry = found->second;
  entry.unread -= std::min(entry.unread, tasks);
  if (!is_mostly_garbage(entry.unread, entry.records)) return;
  entry.read_at = now;
  entry.finishing_since = entry.finishing_since.value_or(now);
  entry.pause = kUrgentPauseFirst;
  if (entry.due) schedule(key, entry, true, std::min(*entry.due, now));
}

void CollectionPlan::hurry(Key key, MonoTime now) {
  const auto found = entries_.find(key);
  if (found != entries_.end() && found->second.due) schedule(key, found->second, true, now);
}

std::optional<CollectionPlan::Key> CollectionPlan::take_due(MonoTime now) {
  const auto has_due = [now](const Queue& queue) {
    return !queue.empty() && queue.begin()->first <= now;
  };
  Queue& queue = has_due(urgent_) || now < others_not_before_ ? urgent_ : others_;
  if (!has_due(queue)) return {};
  const Key key = queue.begin()->second;
  queue.erase(queue.begin());
  entries_.at(key).due.reset();
  return key;
}

void CollectionPlan::retry_at(Key key, MonoTime at) {
  Entry& entry = entries_.at(key);
  schedule(key, entry, entry.urgent, at);
}

void CollectionPlan::keep(Key key, std::uint64_t live, MonoTime now) {
  Entry& entry = entries_.at(key);
  if (!entry.urgent) others_not_before_ = now + kPauseAfterVainQuestion;
  if (entry.pause > Duration(0) && entry.pause <= kUrgentPauseLast) {
    return schedule(key, entry, true, now + std::exchange(entry.pause, 2 * entry.pause));
  }
  // Live tasks may have been read already. But if they did not finish in time, they need another
  // read.
  entry.unread = entry.finishing_since ? live : std::min(entry.unread, live);
  entry.finishing_since.reset();
  schedule(key, entry, false, now + kAskAboutBacklog);
}

void CollectionPlan::collected(Key key, bool has_survivors, MonoTime now) {
  const auto at = entries_.find(key);
  // Whatever emptied a stretch that nobody read has probably emptied its neighbours too.
  const auto hurry_on = [&](const auto& neighbour) {
    if (!neighbour.second.collected) hurry(neighbour.first, now);
  };
  if (!at->second.finishing_since && !at->second.collected) {
    if (at != entries_.begin()) hurry_on(*std::prev(at));
    if (std::next(at) != entries_.end()) hurry_on(*std::next(at));
  }
  if (!has_survivors) {
    entries_.erase(at);
    return;
  }
  at->second = Entry{.collected = true};
  schedule(key, at->second, false, now + kAskAboutSurvivors);
}

bool CollectionPlan::is_finishing(Key key, MonoTime now) const {
  const Entry& entry = entries_.at(key);
  return entry.finishing_since && now - *entry.finishing_since < kFinishMax &&
         now - entry.read_at < kFinishAfterRead;
}

void CollectionPlan::schedule(Key key, Entry& entry, bool urgent, MonoTime at) {
  if (entry.due) (entry.urgent ? urgent_ : others_).erase({*entry.due, key});
  entry.urgent = urgent;
  entry.due = at;
  (urgent ? urgent_ : others_).emplace(at, key);
}

}  // namespace baton::manager

#include "manager/service/topics/entities.h"

#include <algorithm>
#include <utility>

#include "common/base/topic_rules.h"

namespace baton::manager {
namespace {

// The events of some stretches. Their entities take 100 bytes each, or 300 with the longest names.
constexpr std::uint64_t kUnindexedMax = 500'000;

}  // namespace

void Entities::go_on() {
  // Forgetting looks at all that is kept, so it waits until there is much to forget.
  const Offset indexed_to = index_.indexed_to();
  if (indexed_to > recent_from_ &&
      (indexed_to >= log_.stretches().end_offset() ||
       indexed_to.value() - recent_from_.value() >= kUnindexedMax / 4)) {
    std::erase_if(recent_, [&](const auto& entry) { return entry.second.offset < indexed_to; });
    if (recent_.empty()) recent_.rehash(0);  // frees the buckets
    recent_from_ = indexed_to;
  }
  const Offset end = log_.next_offset();
  loaded_to_ = std::max(loaded_to_, recent_from_);
  loaded_ |= loaded_to_ >= end && !loading_;
  if (loaded_ || loading_ ||
      log_.stretches().end_offset().value() > recent_from_.value() + kUnindexedMax)
    return;
  loading_ = true;
  read_events(log_, loaded_to_, end, kPageEventsMax,
              [this, watch = JobGate::Watch(gate_)](const Result<EventRange>& range) {
                if (!watch.open()) return;
                loading_ = false;
                if (!range.ok()) return;
                for (const StoredEvent& event : range.value().events) {
                  if (event.offset >= recent_from_)
                    appended(event.entity(), {event.offset, event.deleted()});
                }
                loaded_to_ = range.value().next;
                go_on();
              });
}

Status Entities::check() const {
  if (loaded_ && index_.indexed_to() >= recent_from_ &&
      log_.stretches().end_offset().value() <= recent_from_.value() + kUnindexedMax)
    return {};
  return {ErrorCode::kRetryLater, "the topic's index is catching up"};
}

Newest Entities::now(const std::string& entity, Newest found) const {
  const auto recent = recent_.find(entity);
  return recent == recent_.end() ? found : recent->second;
}

// What is appended during the lookup is still in memory afterwards: it is indexed by a later job.
void Entities::find(const std::vector<std::string>& entities,
                    std::function<void(const Result<std::vector<Newest>>&)> done) {
  std::vector<Newest> found;
  std::vector<std::string> older;
  for (const std::string& entity : entities) {
    if (!found.emplace_back(now(entity, {})).offset) older.push_back(entity);
  }
  if (older.empty()) return done(found);
  index_.find(std::move(older),
              [this, found, watch = JobGate::Watch(gate_),
               done = std::move(done)](const Result<std::vector<Newest>>& indexed) mutable {
                if (!watch.open()) return;
                if (!indexed.ok()) {
                  upkeep_.on_index_error(indexed.status());
                  return done(check().ok() ? indexed.status() : check());
                }
                auto next = indexed.value().begin();
                for (Newest& newest : found) {
                  if (!newest.offset) newest = *next++;
                }
                done(found);
              });
}

}  // namespace baton::manager

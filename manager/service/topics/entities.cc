#include "manager/service/topics/entities.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "common/base/topic_rules.h"

namespace baton::manager {
namespace {

// The events of some stretches. Their entities take 100 bytes each, or 300 with the longest names.
constexpr std::uint64_t kUnindexedMax = 500'000;
constexpr std::size_t kPartEntitiesMax = 16'384;

}  // namespace

void Entities::go_on() {
  recent_from_ = std::max(recent_from_, index_.indexed_to());
  while (!recent_.empty() && recent_.front().last < recent_from_) recent_.pop_front();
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
  // Appends go on after each step of the index. That cannot get beyond the closed stretches.
  const Offset indexed_to = index_.indexed_to();
  const bool keeps_up = log_.next_offset().value() <= indexed_to.value() + kUnindexedMax ||
                        indexed_to >= log_.stretches().end_offset();
  if (loaded_ && indexed_to >= recent_from_ && keeps_up) return {};
  return {ErrorCode::kRetryLater, "the topic's index is catching up"};
}

Newest Entities::now(const std::string& entity, Newest found) const {
  for (const Part& part : recent_ | std::views::reverse) {
    const auto recent = part.newest.find(entity);
    if (recent != part.newest.end())
      return recent->second.offset >= recent_from_ ? recent->second : found;
  }
  return found;
}

void Entities::appended(const std::string& entity, Newest newest) {
  if (recent_.empty() || recent_.back().newest.size() >= kPartEntitiesMax) recent_.emplace_back();
  Part& part = recent_.back();
  part.last = newest.offset;
  if (const auto known = part.newest.find(entity); known != part.newest.end()) {
    known->second = newest;
    return;
  }
  char* const name = static_cast<char*>(part.memory.allocate(entity.size(), 1));
  part.newest.emplace(std::string_view(name, entity.copy(name, entity.size())), newest);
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

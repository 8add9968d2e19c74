#include "manager/service/copies/topic_policy.h"

#include <algorithm>

#include "manager/storage/records/payload_keys.h"
#include "manager/storage/records/task_batch.h"
#include "manager/storage/topics/topic_log.h"

namespace baton::manager {

constexpr Duration kReportEndEvery = std::chrono::seconds(1);
constexpr Duration kAwaitThirdCopy = std::chrono::milliseconds(500);

Status topic_is_sealed() {
  return {ErrorCode::kDataLoss,
          "the topic is sealed, because it has lost events whose offsets must not be given out "
          "again: read what it has, and publish to a new one",
          ErrorCause::kTopicSealed};
}

bool TopicPolicy::is_placed() const {
  return copy_in(lead_->place(), copy().group().self().value()).id() != 0;
}

Status TopicPolicy::check_serves() const {
  const ShardRole::Facts facts = lead_->facts();
  if (lead_->role().may_serve(facts)) return {};
  const bool is_refused = lead_->role().is_refused() && !facts.leaving;
  return {ErrorCode::kNotLeader,
          is_refused ? "is older than what the ledger knows: see `baton shard recover`" : ""};
}

Status TopicPolicy::check_appends() const {
  if (lead_->role().may_append(lead_->facts())) return {};
  BATON_RETURN_IF_ERROR(check_serves());
  if (is_sealed()) return topic_is_sealed();
  const std::string needed = shared_.link.level() >= FeatureLevel::k7 ? "two" : "three";
  return {ErrorCode::kNotLeader, "takes no event before " + needed + " managers have a copy of it"};
}

// The log of a deposed leader is short too, without any loss. So a majority must confirm the lead first.
void TopicPolicy::suspect_went_back(Offset seen) {
  if (lead_->role().has_gone_back() || !term() || term() != copy().led_term()) return;
  copy().confirm_lead([this, seen, asked_in = term()](const Status& leads) {
    if (leads.ok() && asked_in == term() && copy().log().next_offset() < seen)
      lead_->role().went_back();
  });
}

// ---- the life of the copy ----

// A topic begins with an empty log at its only voter. If it has had events before, the ledger finds
// that log too short, and seals the topic. So the voter waits if a learner may have the events, or if
// a restored ledger has not heard yet where the copies are.
ShardPolicy::Start TopicPolicy::how_to_start(const v1::ShardPlace& place,
                                             const v1::PlacedCopy& own) const {
  if (!own.voter()) return Start::kJoinGroup;
  const bool has_learners = std::ranges::count(place.copy(), true, &v1::PlacedCopy::member) > 1;
  return has_learners || !place.settled() ? Start::kWait : Start::kFoundGroup;
}

void TopicPolicy::on_opened(ShardLead& lead) {
  lead_ = &lead;
  events_.on_opened(copy(), *this);
}

// A restored ledger also lacks the topics that were created after its backup. So a missing topic counts
// as removed only if this generation of the ledger has placed or listed it.
ShardPolicy::Listing TopicPolicy::check_listing() {
  const Generation generation = shared_.link.generation_seen();
  if (shared_.members.places().contains(copy().shard())) {
    listed_in_ = generation;
    return Listing::kListed;
  }
  if (listed_in_ == generation || copy().group().self().value() >= copy_ids_of(generation))
    return Listing::kRemoved;
  if (!warned_unknown_)
    shared_.context.logger.warn(
        "the restored ledger does not know this topic, whose copy is kept",
        {kv("shard", copy().shard()), kv("hint", "see docs/runbooks/restore.md")});
  warned_unknown_ = true;
  return Listing::kUnknown;
}

// From the place's end on, readers may have seen the events of a later term instead of this copy's.
Lsn TopicPolicy::last_to_recover(const v1::ShardPlace& place) const {
  return copy().last_below(Offset(place.end()));
}

// An entry without events raises the topic's bounds, and those let the copy delete events.
bool TopicPolicy::frees_room(const BatchPtr& entry) const {
  const auto batch = TaskBatch::decode(copy().shard(), entry);
  return batch.ok() && batch.value()->first() == batch.value()->end();
}

// ---- answers to other copies (topics.md, "Tombstones") ----

// A start forgets how much of the tail is committed, but a sweep up to a bound in that tail may have
// begun before. Returns true if such a sweep may have taken a tombstone out of the stretch.
// A copy that stores its bound before each sweep need not guess.
bool TopicPolicy::is_below_unswept_tail(const StretchRecord& stretch) const {
  if (copy().led_term() || copy().log().sweep_bound() || !stretch.collected) return false;
  const RaftStore& store = copy().group().store();
  const Offset safe = std::max(stretch.from, copy().log().swept_to());
  for (Lsn lsn = copy().log().durable_lsn().next(); lsn <= store.last().index; lsn = lsn.next()) {
    const BatchPtr entry = store.recent(lsn);
    if (entry == nullptr) return true;  // It is committed, and the log is about to take it.
    const auto batch = TaskBatch::decode(copy().shard(), entry);
    if (!batch.ok()) continue;
    for (const TaskBatch::ResultPlace& bounds : batch.value()->results()) {
      if (Offset(bounds.token.value()) > safe) return true;  // See record_of().
    }
  }
  return false;
}

// While a sweep is under way, a tombstone may be gone and the value that it deleted still be here.
Status TopicPolicy::describe_stretch(const StretchRecord& stretch, v1::CopyPart& head) const {
  const Offset swept_to =
      copy().log().swept_to();  // After a start it can be above the log's bound.
  const Offset bound =
      std::max(bounds_of(copy().log()).tombstones_from, copy().log().sweep_bound());
  if (swept_to < bound || is_below_unswept_tail(stretch))
    return {ErrorCode::kRetryLater, "the topic is being swept"};
  head.set_tombstones_from(swept_to.value());
  return {};
}

// Names the wanted events that this copy has collected, so that the other stops looking for them.
// An expired tombstone counts too: the other copy has normally indexed it long before.
void TopicPolicy::describe_records(const std::vector<std::string>& keys, v1::CopyPart& head) const {
  const PayloadLog& log = copy().log();
  for (const std::string& key : keys) {
    const std::optional<Offset> offset = task_of_key(log.shard(), key);
    if (offset && log.stretches().was_dropped(*offset)) head.add_replaced(offset->value());
  }
  head.set_replaced_below(log.stretches().end_offset().value());
}

// ---- the ledger (topics.md, "Sealing") ----

void TopicPolicy::on_lead_began() {
  began_ = copy().log().next_offset();
  began_at_ = shared_.context.loop.now();
  if (copy().log().has_lost_end() && copy().group().is_sole_voter()) lead_->role().went_back();
}

ShardPolicy::Report TopicPolicy::plan_report(const v1::ShardPlace& place) {
  if (place.copy().empty()) return Report::kNever;
  // Only a recovery raises the generation of a configuration, and a recovery seals the topic. If the
  // ledger does not know that, it was restored from an earlier backup.
  if (!place.sealed() && copy().group().committed_configuration().generation() > Generation(1))
    lead_->role().went_back();
  const bool has_grown = reported_end_ != copy().log().next_offset();
  return has_grown && shared_.context.loop.now() >= report_end_at_ ? Report::kNow
                                                                   : Report::kIfChanged;
}

void TopicPolicy::complete_report(v1::Lead& lead) {
  lead.set_began(began_.value());
  lead.set_went_back(lead_->role().has_gone_back());
  reported_end_ = Offset(lead.end());
  report_end_at_ = shared_.context.loop.now() + kReportEndEvery;
}

// A conflict says that the ledger knows a later term. For a sealed topic it answers with the offset 0.
bool TopicPolicy::on_verdict(ErrorCode verdict, Offset created_hi) {
  if (verdict == ErrorCode::kConflict) suspect_went_back(Offset(kOffsetMax));
  return verdict == ErrorCode::kOk && !created_hi;
}

// A new topic has nothing to lose by a second voter, and takes no event without one. If a third
// manager seems to be up, it gets a moment to join, so that the first events tolerate a failure.
std::size_t TopicPolicy::enough_voters(const v1::ShardPlace& place) const {
  if (!place.awaits_copies() || shared_.link.level() < FeatureLevel::k7) return kCopiesOfShard;
  const bool awaits_third =
      place.copy_size() > 2 && shared_.context.loop.now() - began_at_ < kAwaitThirdCopy;
  return awaits_third ? kCopiesOfShard : 2;
}

}  // namespace baton::manager

// ShardPolicy: all that differs between a replicated shard of tasks (task_policy.h) and a topic
// (topic_policy.h). The other classes of this folder treat both alike, and ask the shard's policy.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/center.pb.h"
#include "proto/replica.pb.h"

#include "common/base/limits.h"
#include "common/storage/batch_envelope.h"
#include "manager/storage/stretch.h"

namespace baton::manager {

class ShardLead;

class ShardPolicy {
 public:
  virtual ~ShardPolicy() = default;

  // ---- The life of the copy ----

  // Says what to do if the ledger lists `own`, which this manager lacks, and knows of one voter at most.
  enum class Start : std::uint8_t { kJoinGroup, kFoundGroup, kWait };
  [[nodiscard]] virtual Start how_to_start(const v1::ShardPlace& place,
                                           const v1::PlacedCopy& own) const = 0;
  // The lead and its copy last until on_closed(). All methods below are called in between.
  virtual void on_opened(ShardLead& lead) = 0;
  virtual void on_changed() {}
  virtual void on_closed() {}
  // Says whether the ledger still has the shard. A copy is deleted if that was removed.
  enum class Listing : std::uint8_t { kListed, kRemoved, kUnknown };
  virtual Listing check_listing() { return Listing::kListed; }
  // Returns the last entry that the copy keeps when it recovers the shard alone, or 0 for all.
  [[nodiscard]] virtual Lsn last_to_recover(const v1::ShardPlace& /*place*/) const { return {}; }
  // Returns true for an entry that the copy takes even when its disk is full.
  [[nodiscard]] virtual bool frees_room(const BatchPtr& /*entry*/) const { return false; }

  // ---- Answers to other copies: both add to the `head`. An error means "not now". ----

  virtual Status describe_stretch(const StretchRecord& /*stretch*/, v1::CopyPart& /*head*/) const {
    return {};
  }
  virtual void describe_records(const std::vector<std::string>& /*keys*/,
                                v1::CopyPart& /*head*/) const {}

  // ---- While the copy leads ----

  virtual void on_lead_began() {}
  // Says whether to send `lead` to the ledger: not at all, if anything has changed, or in any case.
  enum class Report : std::uint8_t { kNever, kIfChanged, kNow };
  virtual Report plan_report(const v1::ShardPlace& /*place*/) { return Report::kIfChanged; }
  virtual void complete_report(v1::Lead& /*lead*/) {}
  // Takes the ledger's answer. Returns true if that seals a topic.
  virtual bool on_verdict(ErrorCode verdict, Offset created_hi) = 0;
  // Called every second or sooner once the ledger has accepted the lead on the current channel.
  virtual void while_accepted(const v1::ShardPlace& /*place*/) {}
  // The channel to the center has closed, or the lead has ended.
  virtual void on_acceptance_lost() {}
  // Returns how many voters the learners must be able to make before one is promoted.
  [[nodiscard]] virtual std::size_t enough_voters(const v1::ShardPlace& /*place*/) const {
    return kCopiesOfShard;
  }
  // Returns true if the shard is to be retired as soon as all its records are collected.
  [[nodiscard]] virtual bool is_retiring(const v1::ShardPlace& /*place*/) const { return false; }
};

}  // namespace baton::manager

// TopicPolicy: the shard of a topic. It has no owner, and whoever leads appends. The ledger hears only
// where its log ends, and seals it if that goes back (docs/internals/topics.md, "The lead").
#pragma once

#include <functional>

#include "manager/service/copies/shard_lead.h"

namespace baton::manager {

Status topic_is_sealed();

class TopicPolicy final : public ShardPolicy {
 public:
  // See HeldTopics.
  struct Events {
    std::function<void(ShardCopy&, TopicPolicy&)> on_opened;
    std::function<void(ShardId)> on_changed;
    std::function<void(ShardId)> on_closed;
  };
  // The referenced objects must outlive this one.
  TopicPolicy(const LeadContext& shared, const Events& events) : shared_(shared), events_(events) {}

  // ---- For the services of the topic ----

  [[nodiscard]] const ShardLead& lead() const { return *lead_; }
  [[nodiscard]] Term term() const { return lead_->role().term(); }
  [[nodiscard]] bool is_sealed() const {
    return lead_->role().state() == ShardRole::State::kSealed;
  }
  // Returns true if the ledger lists this very copy.
  [[nodiscard]] bool is_placed() const;
  // Both put the role's answer into words. A message of not_leader completes "topic 'x' ".
  [[nodiscard]] Status check_serves() const;
  [[nodiscard]] Status check_appends() const;
  // The ledger knows of events below `seen`. Has the topic sealed if it still leads and lacks those.
  void suspect_went_back(Offset seen);

  // ---- ShardPolicy ----

  [[nodiscard]] Start how_to_start(const v1::ShardPlace& place,
                                   const v1::PlacedCopy& own) const override;
  void on_opened(ShardLead& lead) override;
  void on_changed() override { events_.on_changed(copy().shard()); }
  void on_closed() override { events_.on_closed(copy().shard()); }
  Listing check_listing() override;
  [[nodiscard]] Lsn last_to_recover(const v1::ShardPlace& place) const override;
  [[nodiscard]] bool frees_room(const BatchPtr& entry) const override;
  Status describe_stretch(const StretchRecord& stretch, v1::CopyPart& head) const override;
  void describe_records(const std::vector<std::string>& keys, v1::CopyPart& head) const override;
  void on_lead_began() override;
  Report plan_report(const v1::ShardPlace& place) override;
  void complete_report(v1::Lead& lead) override;
  bool on_verdict(ErrorCode verdict, Offset created_hi) override;
  [[nodiscard]] std::size_t enough_voters(const v1::ShardPlace& place) const override;

 private:
  [[nodiscard]] ShardCopy& copy() const { return lead_->copy(); }
  [[nodiscard]] bool is_below_unswept_tail(const StretchRecord& stretch) const;

  const LeadContext& shared_;
  const Events& events_;
  ShardLead* lead_ = nullptr;
  Generation listed_in_;  // the ledger's generation when it last listed the topic
  bool warned_unknown_ = false;
  Offset began_;  // the log's end when the term began
  MonoTime began_at_{};
  Offset reported_end_;
  MonoTime report_end_at_{};
};

}  // namespace baton::manager

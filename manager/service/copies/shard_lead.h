// ShardLead: what a manager does for a shard while its copy leads. It tells the ledger, has the tasks
// reported, moves the configuration towards the wanted copies, and hands the lead to whom it belongs.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <tuple>

#include "common/base/generations.h"
#include "manager/service/center/center_link.h"
#include "manager/service/center/created_sender.h"
#include "manager/service/copies/shard_copy.h"
#include "manager/service/members.h"
#include "manager/service/peers/peer_service.h"
#include "manager/service/service_context.h"

namespace baton::manager {

// What the leads of one manager share.
struct LeadContext {
  ServiceContext& context;
  CenterLink& link;
  const Members& members;
  const PeerService& peers;

  std::function<bool()> registered;  // See Registrar.
  std::function<bool(ShardId)>
      may_own;  // The shard is the one that this manager has registered for.
  // This manager begins to lead its own shard; the ledger accepts that, on each channel; it ends.
  std::function<void(ShardCopy&)> on_owning;
  std::function<void(Offset created_hi)> on_accepted;
  Closure on_disowned;
  std::function<bool()> is_low;  // See DiskWatch.
  bool draining = false;
};

Status topic_is_sealed();

class ShardLead {
 public:
  // `sender` reports for a keeper. The referenced objects must outlive this one.
  ShardLead(const LeadContext& shared, ShardCopy& copy, CreatedSender& sender)
      : shared_(shared), copy_(copy), sender_(sender) {}

  // Is cheap unless the term or the configuration has changed.
  void on_change();
  // Call it a few times a second, and when the members have changed.
  void review();
  // Ends the lead as far as the manager is concerned, before the copy is closed.
  void end();
  void channel_closed();

  // Returns true if it leads as the owner, and the ledger has accepted that in this term.
  [[nodiscard]] bool appends() const { return owns_ && was_accepted_ && term_ == copy_.led_term(); }
  [[nodiscard]] bool had_all_voters() const { return had_all_voters_; }
  [[nodiscard]] bool is_refused() const { return refused_; }
  // Returns the names of the others whose disks are low, if it leads and those leave no majority.
  [[nodiscard]] std::string voters_without_room() const;
  // Returns the voter that would get the lead now, if any.
  [[nodiscard]] MemberId transferee() const;

  // ---- For a topic, where whoever leads appends ----

  [[nodiscard]] Term term() const { return term_; }
  // Returns true if the ledger lists this very copy.
  [[nodiscard]] bool is_placed() const;
  [[nodiscard]] bool is_sealed() const;
  // Both return not_leader while it may not yet, or not any more. The message completes "topic 'x' ".
  [[nodiscard]] Status check_serves() const;
  [[nodiscard]] Status check_appends() const;
  // Has the topic sealed if it still leads and ends before `seen`, which the ledger has told.
  void suspect_went_back(Offset seen);

 private:
  using Told =
      std::tuple<std::uint64_t, bool, bool>;  // the configuration's version, closing, empty

  [[nodiscard]] bool is_topic() const { return is_topic_shard(copy_.shard()); }

  void tell_ledger(const v1::ShardPlace& place);
  void on_outcome(const Told& told, const Status& status, const v1::ChannelOutcomes& outcomes);
  void report(const v1::ShardPlace& place);
  [[nodiscard]] bool hand_over();
  void steer(const v1::ShardPlace& place);
  void empty_out();

  const LeadContext& shared_;
  ShardCopy& copy_;
  CreatedSender& sender_;

  Term term_;  // 0 while it does not lead
  bool owns_ = false;
  std::uint64_t configuration_seen_ = 0;
  std::uint64_t turn_ = 0;  // Incremented to invalidate a pending answer.
  bool asking_ = false;
  MonoTime ask_at_{};
  std::optional<Told> accepted_;  // on this channel
  bool was_accepted_ = false;
  bool refused_ = false;
  int conflicts_ = 0;  // in a row
  bool had_all_voters_ = false;
  bool reporting_ = false;
  Offset created_hi_;
  Offset began_;  // the end when the term began
  MonoTime began_at_{};
  Offset end_told_;
  MonoTime tell_end_at_{};
  bool went_back_ = false;
  MonoTime hand_over_at_{};
  MonoTime hurry_at_{};
  Duration hurry_pause_{};
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager

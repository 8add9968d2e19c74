// ShardLead: gives a replicated shard's ShardRole its facts, and performs its effects. While the copy
// leads, it reports that to the ledger, moves the configuration towards the wanted copies, and hands
// the lead to whom it belongs. Rule numbers are those of docs/internals/copies.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "common/base/generations.h"
#include "manager/core/shard_role.h"
#include "manager/service/center/center_link.h"
#include "manager/service/copies/configuration_step.h"
#include "manager/service/copies/shard_copy.h"
#include "manager/service/copies/shard_policy.h"
#include "manager/service/members.h"
#include "manager/service/peers/peer_service.h"
#include "manager/service/service_context.h"

namespace baton::manager {

// What the leads of one manager share.
struct LeadContext {
  // Performs the effects that concern the services which write to the manager's own shard.
  struct OwnShard {
    std::function<void(ShardCopy&)> prepare_appends;
    std::function<void(Offset created_hi)> report_from;
    std::function<void(const char* why)> stop_appending;
  };

  ServiceContext& context;
  CenterLink& link;
  const Members& members;
  const PeerService& peers;
  OwnShard own_shard;
  std::function<bool()>
      follows_ledger;              // It is registered on this channel, and `members` is current.
  const RaftMesh* mesh = nullptr;  // set before the first copy is opened
  bool shuts_down = false;         // The process hands over its leads in order to exit.
  MonoTime needs_shard_until{};

  // Returns true while this manager wants to lead its own shard although its disk is sick.
  [[nodiscard]] bool needs_shard() const { return context.loop.now() < needs_shard_until; }
};

class ShardLead {
 public:
  // The referenced objects must outlive this one.
  ShardLead(const LeadContext& shared, ShardCopy& copy, ShardRole& role, ShardPolicy& policy)
      : shared_(shared), copy_(copy), role_(role), policy_(policy) {}

  // Call it whenever the copy has changed. It is cheap unless the term or the configuration has.
  void on_change();
  // Does whatever is due. Call it every second or sooner, and when the members have changed.
  void reconcile();
  // Call it before the copy is closed.
  void end() { perform(role_.end_lead()); }
  // Has the lead reported again, as each new channel to the center needs.
  void forget_acceptance();
  // `topics_led` counts the topics of each manager. Returns true if it hands this topic to a less busy one.
  bool spread(std::map<std::string, int>& topics_led);

  [[nodiscard]] ShardCopy& copy() const { return copy_; }
  [[nodiscard]] ShardRole& role() const { return role_; }
  [[nodiscard]] const v1::ShardPlace& place() const {
    return shared_.members.place_of(copy_.shard());
  }
  [[nodiscard]] ShardRole::Facts facts() const;
  // Returns the names of the others whose disks are low, if it leads and those leave no majority.
  [[nodiscard]] std::string voters_without_room() const;

 private:
  // The parts of a `lead` command whose change calls for another one.
  struct Reported {
    std::uint64_t configuration = 0;
    bool closing = false;
    bool empty = false;
    friend bool operator==(const Reported&, const Reported&) = default;
  };

  void perform(const ShardRole::Effects& effects);
  [[nodiscard]] bool knows_end() const;
  void report_lead(bool even_if_unchanged);
  void on_outcome(const Reported& reported, const Status& status,
                  const v1::ChannelOutcomes& outcomes);
  [[nodiscard]] const std::string& name_of(MemberId id) const {
    return copy_.group().configuration().find(id)->name;
  }
  [[nodiscard]] bool is_wanted(MemberId id) const { return copy_in(place(), id.value()).wanted(); }
  [[nodiscard]] ConfigurationStep next_step() const;
  [[nodiscard]] LeadFacts lead_facts() const;
  LeadReason transfer_if_due(const LeadFacts& facts);
  void probe_slow_owner();
  void move_configuration();
  void collect_last_records();

  const LeadContext& shared_;
  ShardCopy& copy_;
  ShardRole& role_;
  ShardPolicy& policy_;

  std::uint64_t configuration_seen_ = 0;
  std::uint64_t attempt_ = 0;  // Incremented to invalidate a pending answer.
  bool awaits_answer_ = false;
  std::optional<Reported> accepted_;  // on this channel
  // The earliest times for the next report, transfer and collection.
  MonoTime report_at_{};
  MonoTime transfer_at_{};
  MonoTime collect_at_{};
  Duration collect_pause_{};
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager

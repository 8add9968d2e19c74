// CenterDuties: the manager's routine exchanges with the center. It sends beats, passes on what peers
// and producers have reported, and keeps the member list fresh.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "proto/broker.pb.h"

#include "manager/service/center/center_link.h"
#include "manager/service/members.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class CenterDuties {
 public:
  struct Hooks {
    std::function<bool()> registered;         // See Registrar::registered().
    std::function<std::uint64_t()> sessions;  // Returns the number of sessions, for beats.
    std::function<void()> on_members;         // Called after Members was updated.
    std::function<void(v1::ChannelBeat&)> fill_beat;
  };

  CenterDuties(ServiceContext& context, ShardLogs& logs, CenterLink& link, Members& members,
               Hooks hooks)
      : context_(context), logs_(logs), link_(link), members_(members), hooks_(std::move(hooks)) {}

  // Fetches the member list and sends the first beat.
  void registered();
  void channel_closed() { asked_early_ = 0; }
  // Answers the center's liveness probe with a beat.
  void on_asked(std::uint64_t number);
  // `asked` is the probe that this beat answers, or 0. REQUIRES: the manager is registered.
  void beat(std::uint64_t asked = 0);
  // Does nothing while the channel is closed or an earlier refresh is in flight.
  void refresh_members();
  void take_members(const v1::MembersAnswer& members);

  // Passes on how far the shards of peers were durable, so that the ledger notices if one of them
  // registers with a rolled-back store.
  void report_durable_ends(const std::map<ShardId, Offset>& ends);
  // Lets the ledger forget a producer's numbers. It is never retried: forgetting late is harmless.
  void report_resolved(const v1::ProducerResolved& resolved);

 private:
  ServiceContext& context_;
  ShardLogs& logs_;
  CenterLink& link_;
  Members& members_;
  const Hooks hooks_;
  std::uint64_t asked_early_ = 0;  // A probe that arrived before registration finished.
  bool asking_members_ = false;
  v1::ChannelBeat beat_;  // kept for its memory
};

}  // namespace baton::manager

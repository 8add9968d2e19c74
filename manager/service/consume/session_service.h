// SessionService: passes the requests of consumers to SessionRelay and sends the relay's effects back.
//
// OperationIntake stores results first, RelayChannel talks to the center, and Courier delivers tasks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/broker.pb.h"
#include "proto/center.pb.h"

#include "common/net/reply.h"
#include "manager/core/result_watch.h"
#include "manager/core/session_relay.h"
#include "manager/service/center/center_link.h"
#include "manager/service/consume/courier.h"
#include "manager/service/consume/operation_intake.h"
#include "manager/service/consume/relay_channel.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class SessionService {
 public:
  // `may_append` returns whether the active shard accepts records.
  SessionService(ServiceContext& context, Outbox& outbox, ShardLogs& logs, CenterLink& link,
                 SessionRelay& relay, ResultWatch& results, Courier& courier, DiskWatch& disk,
                 std::function<bool()> may_append);

  // These return an error only for a malformed request (see common/net/reply.h).
  Status on_attach(const v1::Attach& attach, Reply<v1::Attached> reply);
  Status on_demand(const v1::Demand& demand, Reply<v1::Tasks> reply);
  Status on_end_wait(const v1::EndWait& end_wait, Reply<v1::WaitEnded> reply);
  Status on_operations(const v1::Operations& operations, std::string_view payload,
                       Reply<v1::OperationsDone> reply);
  Status on_heartbeat(const v1::Heartbeat& heartbeat, Reply<v1::HeartbeatDone> reply);
  void on_closed(ConnectionId connection);

  // While set, a consumer whose result cannot be stored is sent to another manager.
  void set_sends_away(bool sends) {
    sends_away_ = sends;
    if (!sends) sent_away_at_.clear();
  }
  // Returns the longest time for which a result that was refused since the last call has kept coming.
  Duration take_longest_refusal() { return std::exchange(longest_refusal_, {}); }

  // The channel counts as up once the manager has registered on it.
  void channel_up();
  void channel_down();
  void on_grants(const v1::ChannelGrants& grants);

  // Call after changing the relay. Its effects and commands are sent at the end of the loop's turn.
  void changed();

  void drain();
  [[nodiscard]] bool idle() const {
    return relay_.unanswered() == 0 && !relay_.has_effects() && intake_.idle();
  }

 private:
  void forward(OperationIntake::Request request);
  void abandon_records(const std::vector<Operation>& operations);

  void flush();
  void perform(TellAttached& effect);
  void perform(TellWaitEnded& effect);
  void perform(TellOperationsDone& effect);
  void perform(TellHeartbeatDone& effect);
  void perform(TellError& effect);
  void perform(TellDied& effect);
  void perform(TellLost& effect);
  void perform(TellWake& effect);
  void perform(TellClose& effect);
  void perform(Deliver& effect);
  void perform(Forgotten& effect);

  ServiceContext& context_;
  Outbox& outbox_;
  const CenterLink& link_;
  SessionRelay& relay_;
  ResultWatch& results_;
  Courier& courier_;
  OperationIntake intake_;
  RelayChannel channel_;
  bool send_planned_ = false;
  bool sends_away_ = false;
  std::map<Token, MonoTime> sent_away_at_;  // for the first time
  Duration longest_refusal_{};
  bool flush_planned_ = false;
  // The intake's refusals by connection and request, to be sent along with the ledger's outcomes.
  std::map<std::pair<ConnectionId, std::uint64_t>, std::vector<OperationOutcome>> refused_;
  v1::OperationsDone operations_done_;  // Reused to avoid allocations.
};

}  // namespace baton::manager

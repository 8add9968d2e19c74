// RelayChannel: connects SessionRelay to the center. It sends the relay's commands in batches, feeds
// outcomes and grants back, and runs the resync after every registration.
//
// If an answer makes no sense it reconnects, which makes the relay send its commands again.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "proto/center.pb.h"

#include "common/base/logger.h"
#include "manager/core/result_watch.h"
#include "manager/core/session_relay.h"
#include "manager/service/center/center_link.h"

namespace baton::manager {

class RelayChannel {
 public:
  // Each is called when the relay has received an answer and may have new effects and commands.
  struct Events {
    std::function<void()> on_outcomes;
    std::function<void()> on_resynced;
  };

  RelayChannel(Logger& logger, CenterLink& link, SessionRelay& relay, ResultWatch& results,
               Events events)
      : logger_(logger),
        link_(link),
        relay_(relay),
        results_(results),
        events_(std::move(events)) {}

  void up();
  void down();
  void on_grants(const v1::ChannelGrants& grants);
  void send_commands();

 private:
  void resync();
  void on_outcomes(const std::vector<CommandId>& ids, const Status& status,
                   const v1::ChannelOutcomes& outcomes);
  void on_outcome(CommandId id, const v1::Outcome& outcome);

  Logger& logger_;
  CenterLink& link_;
  SessionRelay& relay_;
  ResultWatch& results_;
  const Events events_;
  std::uint64_t channel_ = 0;     // Incremented by up() and down(), to recognize stale answers.
  v1::ChannelCommands commands_;  // Reused to avoid allocations.
  std::vector<Grant> grants_;     // Likewise.
};

}  // namespace baton::manager

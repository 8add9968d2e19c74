// Gathers the facts for one report with the ordinary queries, in a user's name, so that the center applies the user's rights.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proto/broker.pb.h"
#include "proto/topics.pb.h"

#include "common/access/gate.h"
#include "common/base/application_values.h"
#include "common/base/error_groups.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "manager/service/service_context.h"
#include "manager/service/status/facts.h"
#include "manager/service/status/topic_watch.h"

namespace baton::manager::warnings {

// Where the facts come from. The first two call back once, perhaps inside the call.
struct Sources {
  // Fails with unsupported_version if the center is too old for the query.
  using Answered = std::function<void(const Status&, const v1::Answer&)>;
  std::function<void(const v1::Query&, const std::string& user, Duration timeout, Answered)> ask;
  using Listed = std::function<void(const v1::TopicAnswer&)>;
  std::function<void(const std::string& cursor, const Caller&, Listed)> list_topics;
  std::function<OwnFacts()> own;
  // Its `away_for` is unset while the channel to the center is open.
  std::function<Outage()> outage;
  std::function<bool()> expects_leader;  // The centers may still be electing one.
};

// What one report leaves for the next of the same user.
struct Memory {
  struct DeadTasks {
    std::map<std::string, std::uint64_t> counts{};  // By queue, before they were read.
    std::vector<client::ErrorGroup> groups{};       // The largest.
    std::size_t more_groups = 0;
    std::size_t read = 0;
    bool is_whole = false;
    MonoTime at{};
  };
  DeadTasks dead{};
  bool reads_dead = false;  // That may outlast the report for which it began.
  TopicWatch topics{};
};

// What has not answered by then makes the report partial. A silent leader of a topic takes 2 s.
inline constexpr Millis kGatherTime{2'500};

// Calls `done` once, in a later turn and within kGatherTime: with nothing if the center has not answered.
// `facts` has what is known already. `context` and `sources` must outlive the node's callbacks.
void gather(ServiceContext& context, const Sources& sources, const Caller& caller, Facts facts,
            std::shared_ptr<Memory> memory,
            std::function<void(std::optional<client::StatusReport>)> done);

}  // namespace baton::manager::warnings

// Permits: the one table of which right each request needs. docs/reference/security.md has it for users.
//
// A manager serves a request only after permit_for() it, so one without a row does not compile.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "proto/broker.pb.h"
#include "proto/center.pb.h"
#include "proto/events.pb.h"

#include "common/access/rights.h"

namespace baton {

namespace v1 {
class BackupRequest;
class TopicRequest;
}  // namespace v1

struct Permit {
  // Where the right must hold.
  enum class On : std::uint8_t {
    kNothing,  // A log-in is enough.
    kQueue,
    kTask,       // On the task's queue, which only the center knows.
    kSomeQueue,  // The answer of a list has only those where it does.
    kAllQueues,
  };

  std::string_view what;  // Completes "user 'x' may not".
  RightSet any_of = 0;
  On on = On::kNothing;
  std::string_view queue = {};  // Points into the request.
  bool reads = false;           // So a queue on which the caller has no right at all is not_found.
  bool is_topic = false;        // The name is a topic's. Rights are given on those as on queues.
  ErrorCause denial = ErrorCause::kOther;  // The cause of the error if the right is missing.
};

// Any of these rights shows a task's result, and its signals.
inline constexpr RightSet kResultReaders = right::kLook | right::kProduce;

Permit permit_for(const v1::Produce& request);
Permit permit_for(const v1::ProducerResolved& request);
Permit permit_for(const v1::Attach& request);
Permit permit_for(const v1::Demand& request);
Permit permit_for(const v1::EndWait& request);
Permit permit_for(const v1::Heartbeat& request);
Permit permit_for(const v1::Operations& request);
Permit permit_for(const v1::Act& request);
Permit permit_for(v1::TaskAction action);
Permit permit_for(const v1::Query& request);
Permit permit_for(const v1::Follow& request);
Permit permit_for(const v1::BackupRequest& request);
Permit permit_for(const v1::TopicRequest& request);
// What a change of a subscription also needs, on its queue. Other requests pass these.
std::array<Permit, 2> permits_on_queue(const v1::TopicRequest& request);
// For a task that an option of a new one names.
Permit permit_for(v1::TaskLink link);
Permit permit_for_metrics();

}  // namespace baton

// TopicWriter: appends the events of publishers to a topic, in one term of its leader.
//
// A request is answered as a whole, once all that its outcomes rest on is committed. So an event
// that is repeated gets its first offset, and a condition is judged at one place in the log.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "manager/core/publisher_table.h"
#include "manager/service/copies/topic_policy.h"
#include "manager/service/topics/entities.h"
#include "manager/service/topics/topic_call.h"

namespace baton::manager {

class TopicWriter {
 public:
  // The referenced objects must outlive this one. Blocks while it reads the newest dedup records.
  TopicWriter(const TopicContext& shared, ShardCopy& copy, const TopicPolicy& policy,
              Entities& entities);

  void publish(const TopicCallPtr& call, const TopicDone& done);

 private:
  struct Request {
    const v1::TopicPublish& publish;
    bool compact = false;
    WallTime time;
    std::vector<std::string_view> payloads;
    std::span<const Newest> found;  // one for each event with a condition that is not handled yet
    TopicReply reply{};
    bool appended = false;
  };

  [[nodiscard]] Status admit(const TopicCall& call) const;
  void store(const TopicCall& call, std::span<const Newest> found, const TopicDone& done);
  // Gives the events [begin, end) their outcomes. With `were_refused`, it appends none of them.
  void append(Request& request, std::size_t begin, std::size_t end, bool were_refused);
  [[nodiscard]] Status validate(const Request& request, std::size_t i) const;
  WallTime stamp(const v1::TopicRoute& route);

  const TopicContext& shared_;
  ShardCopy& copy_;
  const TopicPolicy& policy_;
  Entities& entities_;
  PublisherTable publishers_{{}};
  Status opened_;  // If publishers_ could not be read from the log, every request gets this error.
  WallTime last_stamp_;
  std::uint64_t open_bytes_ = 0;  // of the requests that are not answered
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager

// A request about a topic with its payload, and its answer, on their way through a manager.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "proto/topics.pb.h"

#include "common/base/status.h"
#include "common/base/wire/wire_status.h"

namespace baton::manager {

struct TopicCall {
  v1::TopicRequest request;
  std::string payload;
};
using TopicCallPtr = std::shared_ptr<const TopicCall>;

struct TopicReply {
  TopicReply() = default;
  // `uncertain` says that the request may have taken effect all the same.
  TopicReply(const Status& status, bool uncertain = false) {
    set_status(status, &head);
    head.set_uncertain(uncertain);
  }

  v1::TopicAnswer head;
  std::string payload;
};
// Is called once. not_leader means that nothing has happened, and another manager may do better.
using TopicDone = std::function<void(TopicReply)>;

}  // namespace baton::manager

// StatusService: answers status_show, even while the manager reaches no center.
//
// It makes one report at a time for each user, with a pause in between, and all requests that have come meanwhile share
// the next one. So many open pages cost no more than a few, and a report still shows what its caller has just changed.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proto/broker.pb.h"

#include "common/access/gate.h"
#include "common/base/application_values.h"
#include "common/net/reply.h"
#include "manager/service/service_context.h"
#include "manager/service/status/gathering.h"

namespace baton::manager {

class CenterLink;
class TopicService;

// The referenced objects must outlive the result.
warnings::Sources status_sources(CenterLink& link, TopicService& topics,
                                 std::function<warnings::OwnFacts()> own);

class StatusService {
 public:
  static constexpr std::size_t kWaitingMax = 4096;  // for each user
  static constexpr std::size_t kIdleUsersMax = 64;

  StatusService(ServiceContext& context, warnings::Sources sources);

  // The caller's right to ask is checked by now.
  Status on_query(Reply<v1::Answer> reply);
  void center_opened() { center_since_ = context_.loop.now(); }

 private:
  struct Request {
    Reply<v1::Answer> reply;
    MonoTime at;
  };
  struct User {
    Caller caller{};                 // As of the latest request.
    std::vector<Request> waiting{};  // A report is being made, or is due, while there are any.
    MonoTime next_at{};
    std::shared_ptr<warnings::Memory> memory = std::make_shared<warnings::Memory>();
  };

  void plan(User& user);
  void begin(User& user);
  [[nodiscard]] warnings::Facts own_facts(const User& user) const;
  [[nodiscard]] client::StatusReport outage_report(const User& user) const;
  // Answers the requests that came until then.
  void answer(User& user, const client::StatusReport& report, MonoTime until);
  void forget_idle_user();

  ServiceContext& context_;
  const warnings::Sources sources_;
  std::optional<MonoTime> center_since_;
  std::map<std::string, User> users_;
};

}  // namespace baton::manager

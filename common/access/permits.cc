#include "common/access/permits.h"

#include "proto/backup.pb.h"
#include "proto/topics.pb.h"

namespace baton {
namespace {

using enum Permit::On;
using right::kAdmin;
using right::kAny;
using right::kConsume;
using right::kLook;
using right::kOperate;
using right::kProduce;

constexpr Permit kUnknownRequest{"make a request of an unknown kind", kAdmin, kAllQueues};

Permit reading(std::string_view what, RightSet any_of, std::string_view queue) {
  return {what, any_of, kQueue, queue, /*reads=*/true};
}

// For a request that is about one queue if it names one.
Permit looking(std::string_view what, std::string_view queue, Permit::On otherwise) {
  return queue.empty() ? Permit{what, kLook, otherwise} : reading(what, kLook, queue);
}

Permit on_topic(std::string_view what, RightSet any_of, const v1::TopicRequest& request) {
  return {what, any_of, kQueue, request.topic(), !request.has_publish() && !request.has_change(),
          true};
}

// The center checks the rights on the schedule's queues. A worker needs no right to set schedules
// as long as those that it would create exist.
Permit changing(const v1::ScheduleChange& change) {
  return {"change a schedule", change.action() == v1::SCHEDULE_CREATE ? kAny : kOperate,
          kSomeQueue};
}

// A query with a token is answered only while that claim is current, so a worker may ask it too.
RightSet look_or_hold(const auto& query) {
  return query.token() == 0 ? kLook : static_cast<RightSet>(kLook | kConsume);
}

std::string_view purpose_of(const v1::BackupRequest& request) {
  return request.has_release() || request.has_accept_size() ? "finish a restore" : "take a backup";
}

bool is_subscription(const v1::TopicRequest& request) {
  return request.change().action() >= v1::TOPIC_SUBSCRIBE;
}

}  // namespace

// clang-format off
Permit permit_for(const v1::Produce& r)        { return {"produce", kProduce, kQueue, r.queue()}; }
Permit permit_for(const v1::ProducerResolved&) { return {"produce", kProduce, kSomeQueue}; }
Permit permit_for(const v1::Attach&)           { return {"consume", kConsume, kSomeQueue}; }
Permit permit_for(const v1::Demand& r)         { return {"consume", kConsume, kQueue, r.queue()}; }
Permit permit_for(const v1::EndWait&)          { return {"consume", kConsume, kSomeQueue}; }
Permit permit_for(const v1::Heartbeat&)        { return {"consume", kConsume, kSomeQueue}; }
Permit permit_for(const v1::Operations&)       { return {"work on a task", kConsume, kTask}; }
Permit permit_for(const v1::Act& r)            { return permit_for(r.action()); }
Permit permit_for(const v1::Follow& r)         { return looking("read events", r.queue(), kSomeQueue); }
Permit permit_for(const v1::BackupRequest& r)  { return {purpose_of(r), kAdmin, kAllQueues}; }
Permit permit_for_metrics()                    { return {"read metrics", kLook, kAllQueues}; }

Permit permit_for(const v1::Query& r) {
  using Q = v1::Query;
  switch (r.what_case()) {
    case Q::kTaskShow:       return {"see a task",           kAny,             kTask};
    case Q::kTaskWait:       return {"wait for a task",      kLook | kProduce, kTask};
    case Q::kTaskResult:     return {"read a result",        kResultReaders,   kTask};
    case Q::kTaskPayload:    return {"read a payload",       kLook,            kTask};
    case Q::kTaskCheckpoint: return {"read a checkpoint",    look_or_hold(r.task_checkpoint()), kTask};
    case Q::kTaskWorkflow:   return {"read an inbox",        look_or_hold(r.task_workflow()), kTask};
    case Q::kTaskHistory:    return {"read a history",       kLook,            kTask};
    case Q::kTaskExplain:    return {"have a task explained", kLook,           kTask};
    case Q::kTaskLog:        return {"read a log",           kLook,            kTask};
    case Q::kTaskList:       return looking("list tasks", r.task_list().queue(), kSomeQueue);
    case Q::kPastShow:       return looking("see the past", r.past_show().queue(), kAllQueues);
    case Q::kTypeList:       return looking("list types", r.type_list().queue(), kSomeQueue);
    case Q::kQueueShow:      return reading("see a queue", kLook | kConsume | kOperate, r.queue_show().queue());
    case Q::kKeyFind:        return reading("find a task by its key", kLook | kProduce, r.key_find().queue());
    case Q::kDeathNoticeTake:
    case Q::kWorkerAnnounce:
    case Q::kClaimCheck:     return {"consume",              kConsume, kSomeQueue};
    case Q::kStatusShow:     return {"see the status",       kLook,    kSomeQueue};
    case Q::kQueueList:      return {"list queues",          kLook,    kSomeQueue};
    case Q::kConsumerList:   return {"list consumers",       kLook,    kSomeQueue};
    case Q::kExchangeList:   return {"list exchanges",       kLook,    kSomeQueue};
    case Q::kScheduleList:   return {"see schedules",        kLook,    kSomeQueue};
    case Q::kScheduleChange: return changing(r.schedule_change());
    case Q::kQueueSet:       return {"change a queue",       kOperate, kQueue, r.queue_set().queue()};
    case Q::kQueuePurge:     return {"purge a queue",        kOperate, kQueue, r.queue_purge().queue()};
    case Q::kQueueRemove:    return {"remove a queue",       kOperate, kQueue, r.queue_remove().queue()};
    case Q::kExchangeChange: return {"change an exchange",   kOperate, kQueue, r.exchange_change().name()};
    case Q::kAgentSet:       return {"give an agent orders", kOperate, kAllQueues};
    case Q::kManagerList:    return {"list managers",        kLook,    kAllQueues};
    case Q::kCenterStatus:   return {"see the center",       kLook,    kAllQueues};
    case Q::kCenterList:     return {"list centers",         kLook,    kAllQueues};
    case Q::kShardList:      return {"list shards",          kLook,    kAllQueues};
    case Q::kAuditStatus:    return {"see the audit",        kLook,    kAllQueues};
    case Q::kExchangeImport: return {"import exchanges",     kAdmin,   kAllQueues};
    case Q::kManagerRemove:  return {"remove a manager",     kAdmin,   kAllQueues};
    case Q::kCenterFinalize: return {"finalize an upgrade",  kAdmin,   kAllQueues};
    case Q::kCenterChange:   return {"change the centers",   kAdmin,   kAllQueues};
    case Q::kManagerDrain:   return {"drain a manager",      kAdmin,   kAllQueues};
    case Q::kCenterSet:      return {"change the cluster",   kAdmin,   kAllQueues};
    case Q::kShardRecover:   return {"recover a shard",      kAdmin,   kAllQueues};
    case Q::kUserList:       return {"list users",           kAdmin,   kAllQueues};
    case Q::kUserChange:     return {"change users",         kAdmin,   kAllQueues};
    case Q::kWhoAmI:         return {"ask who it is"};
    case Q::WHAT_NOT_SET:    break;
  }
  return kUnknownRequest;
}

Permit permit_for(const v1::TopicRequest& r) {
  using T = v1::TopicRequest;
  if (is_subscription(r))  return on_topic("change a subscription", kConsume, r);
  switch (r.what_case()) {
    case T::kPublish:      return on_topic("publish",        kProduce,                    r);
    case T::kRead:         return on_topic("read a topic",   kLook | kConsume,            r);
    case T::kGet:          return on_topic("read an entity", kLook | kConsume,            r);
    case T::kShow:         return on_topic("see a topic",    kLook | kConsume | kOperate, r);
    case T::kChange:       return on_topic("change a topic", kOperate,                    r);
    case T::kList:         return {"list topics", kLook, kSomeQueue};
    case T::WHAT_NOT_SET:  break;
  }
  return kUnknownRequest;
}
// clang-format on

// A subscription puts tasks into the queue, and a seek takes them away or brings them again.
std::array<Permit, 2> permits_on_queue(const v1::TopicRequest& request) {
  if (!is_subscription(request)) return {};
  const std::string_view queue = request.change().queue();
  return {{{"change a subscription", kProduce, kQueue, queue},
           {"change a subscription", kOperate, kQueue, queue}}};
}

Permit permit_for(v1::TaskAction action) {
  if (action == v1::SIGNAL) return {"send a signal", kProduce | kOperate, kTask};
  if (action == v1::MESSAGE) return {"send a message", kProduce | kOperate, kTask};
  return {"act on a task", kOperate, kTask};
}

Permit permit_for(v1::TaskLink link) {
  if (link == v1::LINK_AFTER)
    return {.what = "run a task after this one",
            .any_of = kLook,
            .on = kTask,
            .denial = ErrorCause::kDependencyDenied};
  if (link == v1::LINK_PARENT) return {"give this task children", kConsume, kTask};
  if (link == v1::LINK_RETRY_OF) return {"copy this task", kOperate, kTask};
  return kUnknownRequest;
}

}  // namespace baton

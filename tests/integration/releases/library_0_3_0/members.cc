// The header, members, enumerators and constants that 0.3.0 added, with their types or numbers. A
// program that names them compiles.
#include <type_traits>

#include <baton.h>
#include <client/topics.h>
#include <common/base/limits.h>

using namespace baton;
using namespace baton::client;

#define HAS(type, member, ...) \
  static_assert(std::is_same_v<decltype(type::member), __VA_ARGS__>, #type "::" #member)
#define IS(enumerator, number) static_assert(static_cast<int>(enumerator) == (number))
#define CONSTANT(name) static_assert(sizeof(name) != 0)

HAS(TaskContent, payload, std::string);
HAS(TaskContent, headers, std::string);

HAS(TaskResult, cut, bool);

HAS(ManagerInfo, page, std::string);
HAS(ManagerInfo, copies, std::vector<ShardId>);
HAS(ManagerInfo, tls, bool);
HAS(ManagerInfo, tls_optional, bool);
HAS(ManagerInfo, auth, bool);

HAS(CenterInfo, name, std::string);
HAS(CenterInfo, voters, std::uint32_t);
HAS(CenterInfo, tolerates, std::uint32_t);
HAS(CenterInfo, replicas, std::uint32_t);
HAS(CenterInfo, shards_degraded, std::uint32_t);
HAS(CenterInfo, shards_unavailable, std::uint32_t);

HAS(CenterMember, name, std::string);
HAS(CenterMember, id, std::uint64_t);
HAS(CenterMember, address, std::string);
HAS(CenterMember, role, CenterRole);
HAS(CenterMember, state, CenterState);
HAS(CenterMember, index, std::uint64_t);
HAS(CenterMember, lag, std::uint64_t);
HAS(CenterMember, verified_index, std::uint64_t);
HAS(CenterMember, version, std::string);
HAS(CenterMember, feature_level_max, std::uint32_t);

HAS(CopyInfo, manager, std::string);
HAS(CopyInfo, role, CenterRole);
HAS(CopyInfo, state, CenterState);
HAS(CopyInfo, lag, std::uint64_t);

HAS(ShardInfo, shard, ShardId);
HAS(ShardInfo, owner, std::string);
HAS(ShardInfo, leader, std::string);
HAS(ShardInfo, term, std::uint64_t);
HAS(ShardInfo, state, ShardState);
HAS(ShardInfo, tasks, std::uint64_t);
HAS(ShardInfo, sealed, bool);
HAS(ShardInfo, copies, std::vector<CopyInfo>);
HAS(ShardInfo, topic, std::string);

HAS(ShardRecovery, shard, ShardId);
HAS(ShardRecovery, manager, std::string);
HAS(ShardRecovery, end, Offset);
HAS(ShardRecovery, missing, std::uint64_t);

HAS(HistoryEvent, result_cut, bool);
HAS(HistoryEvent, writer_killed, bool);
HAS(HistoryEvent, agent_lost, bool);
HAS(HistoryEvent, user, std::string);

HAS(SecretInfo, id, std::string);
HAS(SecretInfo, created, WallTime);
HAS(SecretInfo, expires, WallTime);

HAS(UserInfo, name, std::string);
HAS(UserInfo, allow, std::vector<std::string>);
HAS(UserInfo, secrets, std::vector<SecretInfo>);
HAS(UserInfo, shown, std::string);

HAS(BindingInfo, destination, std::string);
HAS(BindingInfo, to_exchange, bool);
HAS(BindingInfo, key, std::string);
HAS(BindingInfo, arguments, std::string);
HAS(BindingInfo, pool_queue, std::string);
HAS(BindingInfo, messages, std::uint64_t);

HAS(ExchangeInfo, name, std::string);
HAS(ExchangeInfo, type, std::string);
HAS(ExchangeInfo, durable, bool);
HAS(ExchangeInfo, auto_delete, bool);
HAS(ExchangeInfo, internal, bool);
HAS(ExchangeInfo, alternate, std::string);
HAS(ExchangeInfo, bindings, std::vector<BindingInfo>);

HAS(NewSecret, secret, std::string);
HAS(NewSecret, id, std::string);

IS(CenterRole::kStandby, 0);
IS(CenterRole::kVoter, 1);
IS(CenterRole::kLeader, 2);

IS(CenterState::kDown, 0);
IS(CenterState::kDoubtful, 1);
IS(CenterState::kBehind, 2);
IS(CenterState::kUp, 3);

IS(ShardState::kUnavailable, 0);
IS(ShardState::kDegraded, 1);
IS(ShardState::kOk, 2);

HAS(ClientOptions, tls_dir, std::string);
HAS(ClientOptions, secret, std::string);
HAS(ClientOptions, secret_file, std::string);

HAS(Delivery, time_limit, Millis);

HAS(AckOptions, result_cut, bool);
HAS(AckOptions, writer_killed, bool);

HAS(Event, reason, std::string);
HAS(Event, result_bytes, std::uint32_t);
HAS(Event, result_cut, bool);
HAS(Event, writer_killed, bool);
HAS(Event, name, std::string);
HAS(Event, priority, std::uint32_t);
HAS(Event, agent_lost, bool);
HAS(Event, user, std::string);

HAS(EventOptions, details, bool);
HAS(EventOptions, stream, EventStream);
HAS(EventOptions, last, std::uint32_t);

HAS(EventBatch, detailed, bool);
HAS(EventBatch, before, std::optional<EventCursor>);

IS(EventStream::kAll, 0);
IS(EventStream::kDispatch, 1);
IS(EventStream::kStatus, 2);
IS(EventStream::kHeartbeat, 3);
IS(EventStream::kLog, 4);

HAS(AgentInfo, without_room, std::uint32_t);

CONSTANT(kCopiesOfShard);
CONSTANT(kCenterNameBytesMax);
CONSTANT(kCentersMax);
CONSTANT(kHeadersBytesMax);
CONSTANT(kElectionTimeoutDefault);
CONSTANT(kElectionTimeoutMin);
CONSTANT(kElectionTimeoutMax);

HAS(TaskInfo, time_limit, Millis);
HAS(TaskInfo, result_cut, bool);
HAS(TaskInfo, writer_killed, bool);
HAS(TaskInfo, retrying, bool);
HAS(TaskInfo, duration, std::optional<Millis>);

HAS(TaskFilter, reason_like, std::optional<std::string>);
HAS(TaskFilter, consumer, std::string);
HAS(TaskFilter, priority, std::uint32_t);
HAS(TaskFilter, retrying, bool);

HAS(QueueInfo, retrying, std::uint64_t);
HAS(QueueInfo, failed_attempts, std::uint64_t);
HAS(QueueInfo, timed_out_attempts, std::uint64_t);
HAS(QueueInfo, failures_in_a_row, std::uint64_t);
HAS(QueueInfo, last_failure, std::string);
HAS(QueueInfo, last_failure_age, Millis);

HAS(PastStep, created, std::uint64_t);
HAS(PastStep, done, std::uint64_t);
HAS(PastStep, failed, std::uint64_t);
HAS(PastStep, waiting, std::uint64_t);
HAS(PastStep, running, std::uint64_t);

HAS(Past, end, WallTime);
HAS(Past, step, Millis);
HAS(Past, last_step, Millis);
HAS(Past, steps, std::vector<PastStep>);

HAS(ConsumerInfo, has_left, bool);

IS(PastSpan::kHour, 0);
IS(PastSpan::kDay, 1);

HAS(LogRequest, all_attempts, bool);

IS(TaskAction::kRunNow, 9);

HAS(TaskOptions, headers, std::string);

HAS(TopicSettings, compact, bool);
HAS(TopicSettings, keep_age, Millis);
HAS(TopicSettings, keep_bytes, std::uint64_t);

HAS(TopicChange, keep_age, std::optional<Millis>);
HAS(TopicChange, keep_bytes, std::optional<std::uint64_t>);

HAS(TopicStart, kind, TopicStart::Kind);
HAS(TopicStart, offset, Offset);
HAS(TopicStart, time, WallTime);

HAS(SubscribeOptions, from, TopicStart);
HAS(SubscribeOptions, match, std::vector<std::string>);
HAS(SubscribeOptions, ahead, std::uint64_t);

HAS(SubscriptionInfo, queue, std::string);
HAS(SubscriptionInfo, match, std::vector<std::string>);
HAS(SubscriptionInfo, ahead, std::uint64_t);
HAS(SubscriptionInfo, position, Offset);
HAS(SubscriptionInfo, lag, std::uint64_t);
HAS(SubscriptionInfo, lost, std::uint64_t);
HAS(SubscriptionInfo, unfinished, std::uint64_t);

HAS(TopicInfo, name, std::string);
HAS(TopicInfo, shard, ShardId);
HAS(TopicInfo, settings, TopicSettings);
HAS(TopicInfo, sealed, bool);
HAS(TopicInfo, leader, std::string);
HAS(TopicInfo, first, Offset);
HAS(TopicInfo, end, Offset);
HAS(TopicInfo, bytes, std::uint64_t);
HAS(TopicInfo, subscriptions, std::vector<SubscriptionInfo>);

HAS(NewEvent, payload, std::string);
HAS(NewEvent, subject, std::string);
HAS(NewEvent, entity, std::string);
HAS(NewEvent, deleted, bool);
HAS(NewEvent, if_offset, std::optional<Offset>);

HAS(PublishOutcome, state, ProduceState);
HAS(PublishOutcome, offset, Offset);
HAS(PublishOutcome, status, Status);

HAS(TopicEvent, offset, Offset);
HAS(TopicEvent, time, WallTime);
HAS(TopicEvent, subject, std::string);
HAS(TopicEvent, entity, std::string);
HAS(TopicEvent, deleted, bool);
HAS(TopicEvent, payload, std::string);

HAS(TopicCursor, shard, ShardId);
HAS(TopicCursor, next, Offset);
HAS(TopicCursor, begun, Offset);

HAS(ReadOptions, from, TopicStart);
HAS(ReadOptions, match, std::vector<std::string>);
HAS(ReadOptions, batch_max, std::uint32_t);
HAS(ReadOptions, cursor, std::optional<TopicCursor>);

HAS(TopicBatch, events, std::vector<TopicEvent>);
HAS(TopicBatch, next, Offset);
HAS(TopicBatch, gone, std::uint64_t);
HAS(TopicBatch, caught_up, bool);
HAS(TopicBatch, cursor, TopicCursor);

HAS(ReadHandlers, on_events, std::function<void(const TopicBatch&)>);
HAS(ReadHandlers, on_link, std::function<void(const Status&)>);
HAS(ReadHandlers, on_refused, std::function<void(const Status&)>);

HAS(TopicsOptions, timeout, Duration);
HAS(TopicsOptions, unresolved_items_max, std::size_t);
HAS(TopicsOptions, unresolved_bytes_max, std::size_t);
HAS(TopicsOptions, backpressure, Backpressure);

IS(TopicStart::Kind::kFirst, 0);
IS(TopicStart::Kind::kEnd, 1);
IS(TopicStart::Kind::kOffset, 2);
IS(TopicStart::Kind::kTime, 3);

CONSTANT(kReadPatience);

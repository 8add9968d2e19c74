// The headers, members, enumerators and constants that 0.4.0 added, with their types or numbers. A
// program that names them compiles.
#include <type_traits>

#include <baton.h>
#include <client/schedules.h>
#include <common/base/limits.h>
#include <common/base/schedule_values.h>
#include <common/base/task_signal.h>

using namespace baton;
using namespace baton::client;

#define HAS(type, member, ...) \
  static_assert(std::is_same_v<decltype(type::member), __VA_ARGS__>, #type "::" #member)
#define IS(enumerator, number) static_assert(static_cast<int>(enumerator) == (number))
#define CONSTANT(name) static_assert(sizeof(name) != 0)

IS(DrainState::kNone, 0);
IS(DrainState::kDraining, 1);
IS(DrainState::kDrained, 2);

HAS(QueueDetail, ready_bytes, std::uint64_t);

HAS(Health, disk_full, bool);
HAS(Health, disk_slow, bool);
HAS(Health, cannot_reach, std::vector<std::string>);

HAS(ManagerInfo, health, Health);
HAS(ManagerInfo, drain, DrainState);
HAS(ManagerInfo, zone, std::string);
HAS(ManagerInfo, bytes, std::uint64_t);
HAS(ManagerInfo, room_bytes, std::uint64_t);

HAS(CenterInfo, repair_after, Millis);
HAS(CenterInfo, last_backup, WallTime);
HAS(CenterInfo, last_backup_bytes, std::uint64_t);
HAS(CenterInfo, backup_running, bool);

HAS(CenterMember, health, Health);

HAS(CopyInfo, health, Health);
HAS(CopyInfo, zone, std::string);
HAS(CopyInfo, bytes, std::uint64_t);

HAS(ShardInfo, bytes, std::uint64_t);
HAS(ShardInfo, shares_zone, bool);
HAS(ShardInfo, moving_from, std::string);
HAS(ShardInfo, moving_to, std::string);

HAS(ShardRecovery, trust_tail, std::vector<std::string>);

IS(AmqpDefinition::Kind::kExchange, 0);
IS(AmqpDefinition::Kind::kQueue, 1);
IS(AmqpDefinition::Kind::kQueueBinding, 2);
IS(AmqpDefinition::Kind::kExchangeBinding, 3);

HAS(AmqpDefinition, kind, AmqpDefinition::Kind);
HAS(AmqpDefinition, vhost, std::string);
HAS(AmqpDefinition, name, std::string);
HAS(AmqpDefinition, type, std::string);
HAS(AmqpDefinition, durable, bool);
HAS(AmqpDefinition, auto_delete, bool);
HAS(AmqpDefinition, internal, bool);
HAS(AmqpDefinition, passive, bool);
HAS(AmqpDefinition, arguments, std::string);
HAS(AmqpDefinition, policy, std::string);
HAS(AmqpDefinition, destination, std::string);
HAS(AmqpDefinition, key, std::string);

HAS(ClientOptions, spread, bool);

HAS(Delivery, failures, std::uint32_t);
HAS(Delivery, created, WallTime);
HAS(Delivery, signals, std::vector<Signal>);

HAS(NackOptions, cut_off, bool);

HAS(Progress, step, bool);
HAS(Progress, number, std::uint64_t);

HAS(SuspendOptions, delay, std::optional<Millis>);
HAS(SuspendOptions, signal, std::string);
HAS(SuspendOptions, children, bool);
HAS(SuspendOptions, saved, Progress);

HAS(ConsumerHandlers, on_retrying, std::function<void(const Status&)>);

IS(ScheduleAction::kSet, 0);
IS(ScheduleAction::kCreate, 1);
IS(ScheduleAction::kPause, 2);
IS(ScheduleAction::kResume, 3);
IS(ScheduleAction::kRemove, 4);

HAS(ScheduleInfo, schedule, Schedule);
HAS(ScheduleInfo, user, std::string);
HAS(ScheduleInfo, paused, bool);
HAS(ScheduleInfo, overdue, bool);
HAS(ScheduleInfo, next, std::vector<WallTime>);
HAS(ScheduleInfo, skipped, std::uint64_t);
HAS(ScheduleInfo, problem, std::string);
HAS(ScheduleInfo, unfinished_run, TaskId);
HAS(ScheduleInfo, set_back_from, WallTime);
HAS(ScheduleInfo, set_back_to, WallTime);

HAS(ScheduleFilter, queue, std::string);
HAS(ScheduleFilter, app, std::string);
HAS(ScheduleFilter, overdue, bool);

HAS(SchedulePage, schedules, std::vector<ScheduleInfo>);
HAS(SchedulePage, next, std::string);

HAS(ScheduleDetail, info, ScheduleInfo);
HAS(ScheduleDetail, runs, std::vector<TaskInfo>);
HAS(ScheduleDetail, now, WallTime);

HAS(ScheduleOutcome, changed, bool);
HAS(ScheduleOutcome, created, bool);
HAS(ScheduleOutcome, info, std::optional<ScheduleInfo>);

IS(TopicStart::Kind::kLast, 4);

HAS(TopicStart, count, std::uint64_t);

HAS(TopicInfo, degraded, bool);
HAS(TopicInfo, problems, std::vector<std::string>);

HAS(SeekRequest, topic, std::string);
HAS(SeekRequest, queue, std::string);
HAS(SeekRequest, to, TopicStart);
HAS(SeekRequest, purge, bool);
HAS(SeekRequest, discard_dead, bool);
HAS(SeekRequest, timeout, Duration);

HAS(SeekOutcome, discarded, std::uint64_t);
HAS(SeekOutcome, dead, std::uint64_t);
HAS(SeekOutcome, held, std::uint64_t);

CONSTANT(kRepairAfterDefault);
CONSTANT(kRepairAfterMin);
CONSTANT(kRepairAfterMax);
CONSTANT(kHeadersBytesMaxAtLevel6);
CONSTANT(kImportDefinitionsMax);
CONSTANT(kQueuesMaxDefault);
CONSTANT(kRatePeriodMin);
CONSTANT(kRatePeriodMax);

IS(ExplainCode::kSignal, 23);

IS(QueueFlow::kFlowing, 0);
IS(QueueFlow::kBusy, 1);
IS(QueueFlow::kSlow, 2);
IS(QueueFlow::kStopped, 3);

HAS(TaskInfo, suspended, bool);
HAS(TaskInfo, waits_for_signal, std::string);
HAS(TaskInfo, waits_for_children, bool);
HAS(TaskInfo, signals, std::vector<Signal>);
HAS(TaskInfo, replaced_by, TaskId);
HAS(TaskInfo, has_steps, bool);

HAS(QueueInfo, flow, QueueFlow);
HAS(QueueInfo, stalled_for, Millis);
HAS(QueueInfo, stalled_task, TaskId);
HAS(QueueInfo, stalled_because, ExplainCode);
HAS(QueueInfo, stalled_reason, std::string);
HAS(QueueInfo, suspended, std::uint64_t);

HAS(PastStep, blocked, std::uint64_t);

IS(TaskAction::kSignal, 10);

HAS(QueueSettings, max_rate_count, std::uint32_t);
HAS(QueueSettings, max_rate_period, Millis);
HAS(QueueSettings, max_rate_per_fair_key, std::uint32_t);
HAS(QueueSettings, max_rate_per_fair_key_period, Millis);

HAS(QueueChange, max_rate_count, std::optional<std::uint32_t>);
HAS(QueueChange, max_rate_period, std::optional<Millis>);
HAS(QueueChange, max_rate_per_fair_key, std::optional<std::uint32_t>);
HAS(QueueChange, max_rate_per_fair_key_period, std::optional<Millis>);

IS(MissedPolicy::kLast, 0);
IS(MissedPolicy::kAll, 1);
IS(MissedPolicy::kSkip, 2);

IS(OverlapPolicy::kSkip, 0);
IS(OverlapPolicy::kQueue, 1);
IS(OverlapPolicy::kAllow, 2);

HAS(Timing, cron, std::string);
HAS(Timing, zone, std::string);
HAS(Timing, every, Millis);

HAS(Schedule, name, std::string);
HAS(Schedule, queue, std::string);
HAS(Schedule, timing, Timing);
HAS(Schedule, payload, std::string);
HAS(Schedule, options, TaskOptions);
HAS(Schedule, missed, MissedPolicy);
HAS(Schedule, overlap, OverlapPolicy);
HAS(Schedule, app, std::string);

CONSTANT(kScheduleNameBytesMax);
CONSTANT(kScheduleItems);
CONSTANT(kScheduleOrderKeys);

HAS(TaskOptions, soft_total_timeout, bool);
HAS(TaskOptions, backoff_min, Millis);
HAS(TaskOptions, backoff_max, Millis);
HAS(TaskOptions, latest, bool);
HAS(TaskOptions, max_delay, Millis);
HAS(TaskOptions, awaited, bool);

HAS(Signal, name, std::string);
HAS(Signal, value, std::string);

CONSTANT(kSignalValueBytesMax);
CONSTANT(kSignalsPerTaskMax);

// Every header of 0.2.0, and every member, enumerator and constant that 0.1.0 did not have, with its
// type or its number: a program that names them compiles.
#include <type_traits>

#include <baton.h>
#include <client/admin.h>
#include <client/admin_values.h>
#include <client/client.h>
#include <client/consumer.h>
#include <client/events.h>
#include <client/metrics.h>
#include <client/producer.h>
#include <client/task_state.h>
#include <common/base/agent_values.h>
#include <common/base/check.h>
#include <common/base/ids.h>
#include <common/base/limits.h>
#include <common/base/list_values.h>
#include <common/base/log_values.h>
#include <common/base/protocol_enums.h>
#include <common/base/queue_settings.h>
#include <common/base/status.h>
#include <common/base/task_options.h>
#include <common/base/task_state.h>
#include <common/base/time.h>

// A program that asks for 0.2 may have these names for itself.
#if defined(BATON_CHECK) || defined(BATON_CONCAT) || defined(BATON_ASSIGN_OR_RETURN) || \
    defined(BATON_RETURN_IF_ERROR)
#error "a macro of Baton's own code"
#endif
using namespace baton;
using namespace baton::client;
enum OperationKind { kOwnOperation };
enum GiveBackReason { kOwnReason };
enum RegisterResult { kOwnResult };
enum SettleVerdict { kOwnVerdict };
static_assert(sizeof(OperationKind) + sizeof(GiveBackReason) + sizeof(RegisterResult) +
                  sizeof(SettleVerdict) >
              0);

#define HAS(type, member, ...) \
  static_assert(std::is_same_v<decltype(type::member), __VA_ARGS__>, #type "::" #member)
#define IS(enumerator, number) static_assert(static_cast<int>(enumerator) == (number))
#define CONSTANT(name) static_assert(sizeof(name) != 0)

HAS(ManagerInfo, clock_off, Millis);

HAS(CenterInfo, clock_off, Millis);
HAS(CenterInfo, feature_level, std::uint32_t);
HAS(CenterInfo, feature_level_max, std::uint32_t);

HAS(HistoryEvent, from_checkpoint, bool);
HAS(HistoryEvent, result_bytes, std::uint32_t);

HAS(MigrateOptions, to, std::string);
HAS(MigrateOptions, now, bool);
HAS(MigrateOptions, token, Token);

HAS(ConsumerOptions, cut_off, std::optional<CutOff>);
HAS(ConsumerOptions, agent, std::optional<AgentProfile>);

HAS(ConsumerHandlers, on_uncertain, std::function<void(const Claim&)>);
HAS(ConsumerHandlers, measure_load, std::function<AgentLoad()>);
HAS(ConsumerHandlers, on_orders, std::function<void(const AgentOrders&)>);

HAS(EventCursor, index, std::uint64_t);
HAS(EventCursor, n, std::uint32_t);

HAS(Event, cursor, EventCursor);
HAS(Event, kind, EventKind);
HAS(Event, time, WallTime);
HAS(Event, cause, std::string);
HAS(Event, task, TaskId);
HAS(Event, queue, std::string);
HAS(Event, type, std::string);
HAS(Event, from, TaskState);
HAS(Event, to, TaskState);
HAS(Event, token, Token);
HAS(Event, session, SessionId);
HAS(Event, consumer, std::string);
HAS(Event, manager, std::string);
HAS(Event, load, std::optional<AgentLoad>);
HAS(Event, log_offset, std::uint64_t);
HAS(Event, log_length, std::uint32_t);
HAS(Event, log, std::vector<LogPiece>);

HAS(EventOptions, after, std::optional<EventCursor>);
HAS(EventOptions, since, WallTime);
HAS(EventOptions, queue, std::string);
HAS(EventOptions, type, std::string);
HAS(EventOptions, task, TaskId);
HAS(EventOptions, rate_max, std::uint32_t);
HAS(EventOptions, heartbeats, bool);
HAS(EventOptions, output, bool);

HAS(EventBatch, events, std::vector<Event>);
HAS(EventBatch, cursor, EventCursor);
HAS(EventBatch, skipped, std::map<TaskState, std::uint64_t>);
HAS(EventBatch, caught_up, bool);
HAS(EventBatch, fell_behind, std::optional<EventCursor>);
HAS(EventBatch, kept_from, std::uint64_t);

HAS(EventHandlers, on_events, std::function<void(const EventBatch&)>);
HAS(EventHandlers, on_link, std::function<void(const Status&)>);
HAS(EventHandlers, on_refused, std::function<void(const Status&)>);

IS(EventKind::kTask, 0);
IS(EventKind::kConsumer, 1);
IS(EventKind::kManager, 2);
IS(EventKind::kCenter, 3);
IS(EventKind::kAgent, 4);

HAS(AgentProfile, slots, std::uint32_t);
HAS(AgentProfile, types, std::vector<std::string>);
HAS(AgentProfile, labels, std::vector<std::string>);

HAS(AgentLoad, cpu_percent, std::uint32_t);
HAS(AgentLoad, memory_percent, std::uint32_t);
HAS(AgentLoad, running, std::uint32_t);
HAS(AgentLoad, free_slots, std::uint32_t);
HAS(AgentLoad, overloaded, bool);
HAS(AgentLoad, draining, bool);

HAS(AgentOrders, draining, bool);
HAS(AgentOrders, overloaded, bool);
HAS(AgentOrders, hand_over, std::vector<Token>);

HAS(AgentInfo, state, AgentState);
HAS(AgentInfo, profile, AgentProfile);
HAS(AgentInfo, load, AgentLoad);

IS(AgentState::kIdle, 1);
IS(AgentState::kBusy, 2);
IS(AgentState::kOverloaded, 3);
IS(AgentState::kDraining, 4);
IS(AgentState::kOffline, 5);

IS(AgentAction::kDrain, 1);
IS(AgentAction::kOverload, 2);
IS(AgentAction::kRecover, 3);

HAS(TaskInfo, type, std::string);
HAS(TaskInfo, name, std::string);
HAS(TaskInfo, started, bool);
HAS(TaskInfo, labels, std::vector<std::string>);
HAS(TaskInfo, migrating, bool);
HAS(TaskInfo, migrating_to, std::string);
HAS(TaskInfo, recovering, bool);
HAS(TaskInfo, log_bytes, std::uint64_t);

HAS(TaskFilter, newest_first, bool);
HAS(TaskFilter, states, std::vector<TaskState>);
HAS(TaskFilter, type, std::string);
HAS(TaskFilter, name_has, std::string);
HAS(TaskFilter, created_after, WallTime);
HAS(TaskFilter, parent, TaskId);
HAS(TaskFilter, started, std::optional<bool>);

HAS(QueueInfo, oldest_ready, Millis);

HAS(HeldTask, task, TaskId);
HAS(HeldTask, queue, std::string);
HAS(HeldTask, held, Millis);
HAS(HeldTask, lease_left, Millis);
HAS(HeldTask, name, std::string);
HAS(HeldTask, type, std::string);
HAS(HeldTask, priority, std::uint32_t);
HAS(HeldTask, percent, std::uint32_t);
HAS(HeldTask, progress, std::string);
HAS(HeldTask, migrating, bool);
HAS(HeldTask, migrating_to, std::string);

HAS(ConsumerInfo, session, SessionId);
HAS(ConsumerInfo, name, std::string);
HAS(ConsumerInfo, manager, std::string);
HAS(ConsumerInfo, connected, bool);
HAS(ConsumerInfo, bearer, bool);
HAS(ConsumerInfo, queues, std::vector<std::string>);
HAS(ConsumerInfo, claims, std::uint32_t);
HAS(ConsumerInfo, held, std::vector<HeldTask>);
HAS(ConsumerInfo, silent, Millis);
HAS(ConsumerInfo, agent, std::optional<AgentInfo>);

HAS(ConsumerPage, consumers, std::vector<ConsumerInfo>);
HAS(ConsumerPage, next, std::string);

IS(ExplainCode::kNoAgent, 22);

HAS(LogCursor, token, Token);
HAS(LogCursor, offset, std::uint64_t);

HAS(LogRequest, task, TaskId);
HAS(LogRequest, from, LogCursor);
HAS(LogRequest, live, bool);
HAS(LogRequest, wait, Millis);
HAS(LogRequest, bytes_max, std::uint32_t);
HAS(LogRequest, last, bool);

HAS(LogPiece, kind, LogPiece::Kind);
HAS(LogPiece, attempt, std::uint32_t);
HAS(LogPiece, at, LogCursor);
HAS(LogPiece, length, std::uint64_t);
HAS(LogPiece, text, std::string);
HAS(LogPiece, manager, std::string);

HAS(LogPage, pieces, std::vector<LogPiece>);
HAS(LogPage, more, bool);
HAS(LogPage, ended, bool);
HAS(LogPage, running, Token);

IS(LogStream::kStdout, 1);
IS(LogStream::kStderr, 2);

IS(LogPiece::Kind::kStored, 0);
IS(LogPiece::Kind::kStdout, 1);
IS(LogPiece::Kind::kStderr, 2);
IS(LogPiece::Kind::kOmitted, 3);
IS(LogPiece::Kind::kUnavailable, 4);

IS(TaskAction::kMigrate, 7);
IS(TaskAction::kMigrateNow, 8);

IS(LostCause::kMigrated, 5);

HAS(QueueSettings, output_bytes, std::uint64_t);
HAS(QueueSettings, cut_off, CutOff);
HAS(QueueSettings, failed_keys, FailedKeys);
HAS(QueueSettings, strategy, Strategy);
HAS(QueueSettings, log_bytes, std::uint64_t);

HAS(QueueChange, output_bytes, std::optional<std::uint64_t>);
HAS(QueueChange, cut_off, std::optional<CutOff>);
HAS(QueueChange, failed_keys, std::optional<FailedKeys>);
HAS(QueueChange, paused_for, std::optional<Millis>);
HAS(QueueChange, strategy, std::optional<Strategy>);
HAS(QueueChange, log_bytes, std::optional<std::uint64_t>);

IS(CutOff::kStop, 0);
IS(CutOff::kFinish, 1);

IS(FailedKeys::kKeep, 0);
IS(FailedKeys::kFree, 1);

IS(Strategy::kRoundRobin, 0);
IS(Strategy::kRandom, 1);
IS(Strategy::kLeastLoad, 2);

HAS(TaskOptions, max_expiries, std::uint32_t);
HAS(TaskOptions, name, std::string);
HAS(TaskOptions, max_total_attempts, std::uint32_t);
HAS(TaskOptions, labels, std::vector<std::string>);

CONSTANT(kAgentHeartbeatEvery);
CONSTANT(kAgentLease);
CONSTANT(kLogBytesDefault);
CONSTANT(kLogBytesMax);
CONSTANT(kConnectionDeadAfter);
CONSTANT(kLogChunkBytesMax);
CONSTANT(kLogPageBytesMax);
static_assert(std::is_same_v<ConnectionId, std::uint64_t>);

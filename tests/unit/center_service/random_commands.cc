#include "tests/unit/center_service/random_commands.h"

#include "common/base/limits.h"

namespace baton::center::testing {

ShardId RandomCommands::shard() { return ShardId(static_cast<std::uint32_t>(number(kShardIdMax))); }

// Leaves room below kOffsetMax for the longest run.
Offset RandomCommands::offset() { return Offset(number(kOffsetMax - kCreatedTasksMax)); }

TaskId RandomCommands::task() { return TaskId(shard(), offset()); }

Millis RandomCommands::lease() {
  const auto range = static_cast<std::uint64_t>((kLeaseMax - kLeaseMin).count());
  return kLeaseMin + Millis(static_cast<std::int64_t>(random_.below(range + 1)));
}

std::string RandomCommands::name() {
  std::string text;
  for (std::uint64_t i = 0, n = number(20); i < n; ++i) {
    text.push_back(static_cast<char>('a' + random_.below(26)));
  }
  return text;
}

std::vector<Token> RandomCommands::tokens() {
  std::vector<Token> tokens(number(8));
  for (Token& one : tokens) one = token();
  return tokens;
}

// Sets every option that the ledger stores, either those of a child or those of `latest`.
TaskOptions RandomCommands::options() {
  const auto span = [this] { return Millis(static_cast<std::int64_t>(number(1'000'000))); };
  TaskOptions options;
  options.time_to_live = span();
  options.wait_timeout = span();
  options.attempt_timeout = span();
  options.total_timeout = span();
  options.soft_total_timeout = true;
  options.backoff_min = Millis(250);
  options.backoff_max = Millis(9000);
  options.max_attempts = static_cast<std::uint32_t>(number(kMaxAttemptsMax));
  options.max_expiries = static_cast<std::uint32_t>(number(kMaxAttemptsMax));
  options.max_total_attempts = static_cast<std::uint32_t>(number(kMaxAttemptsMax));
  options.labels.assign(number(3), "zone=eu");
  options.type = name();
  options.name = name();
  options.tombstone = TombstoneFlag::kNo;
  options.order_key = name();
  options.fair_key = name();
  options.fair_weight = static_cast<std::uint32_t>(number(kWeightMax));
  options.after = {task()};
  options.on_failed = static_cast<FailurePolicy>(number(3));
  options.retry_of = task();
  if (number(2) == 1) {
    options.latest = true;
    options.max_delay = span();
    return options;
  }
  options.not_before = WallTime{static_cast<std::int64_t>(number(1'790'000'000'000))};
  options.parent = task();
  options.parent_token = token();
  options.with_completion = options.awaited = options.over_limit = true;
  return options;
}

CreatedRun RandomCommands::run() {
  CreatedRun run;
  run.count = static_cast<std::uint32_t>(number(50));
  run.stored = WallTime{static_cast<std::int64_t>(number(1'790'000'000'000))};
  run.queue = name();
  run.queue_id = QueueId(static_cast<std::uint32_t>(number(UINT32_MAX)));
  run.priority = static_cast<std::uint32_t>(number(kPriorityMax));
  run.producer = ProducerId(random_.uuid());
  run.seq = ProducerSeq(number(std::uint64_t{1} << 60));
  run.resolved_below = ProducerSeq(number(std::uint64_t{1} << 60));
  run.waits = true;
  run.is_void = true;
  run.unreadable = true;
  for (std::uint64_t i = 0, n = number(3); i < n; ++i) run.maybe_at.push_back(shard());
  for (std::uint32_t i = 0; i < run.count; ++i) {
    run.content_hash.push_back(random_.next());
    run.key_hash.push_back(random_.uuid());
    run.payload_bytes.push_back(static_cast<std::uint32_t>(number(UINT32_MAX)));
  }
  run.only_waits = true;
  run.options = options();
  run.user = name();
  run.mark = Mark{name(), number(1000), number(1000), 1000 + number(1000)};
  return run;
}

Created RandomCommands::created() {
  Created command{.shard = shard(),
                  .epoch = Epoch(number(1'000'000)),
                  .from = offset(),
                  .runs = {},
                  .durable_end = offset(),
                  .crc_last = static_cast<std::uint32_t>(number(UINT32_MAX)),
                  .wall = WallTime{static_cast<std::int64_t>(number(std::uint64_t{1} << 42))}};
  for (std::uint64_t i = 0, n = number(4); i < n; ++i) command.runs.push_back(run());
  return command;
}

Operation RandomCommands::operation() {
  Operation operation;
  operation.seq = OpSeq(number(UINT64_MAX - 1));
  operation.kind = static_cast<OperationKind>(number(11));
  operation.task = task();
  operation.token = token();
  operation.log_offset = number(1000);
  operation.log_length = static_cast<std::uint32_t>(number(1000));
  operation.wants_next = true;
  operation.started = true;
  operation.lease = lease();
  operation.result = {shard(), Lsn(number(UINT64_MAX - 1)),
                      static_cast<std::uint32_t>(number(kResultBytesMax))};
  operation.reason = name() + std::string("\0\xff", 2);  // Not valid UTF-8.
  operation.delay = lease();
  operation.dead = true;
  operation.on_failed_child = static_cast<FailurePolicy>(number(3));
  operation.percent = static_cast<std::uint32_t>(number(100));
  operation.progress = name();
  operation.checkpoint = true;
  operation.time_limit = lease();
  operation.grace = kGraceMax;
  operation.result_cut = operation.writer_killed = operation.cut_off = true;
  operation.step = operation.children = true;
  operation.save_number = number(UINT64_MAX - 1);
  operation.signal = name();
  operation.workflow = WorkflowOptions{.keep = static_cast<std::uint32_t>(number(63)),
                                       .received = {number(1000)},
                                       .forget_signals = {name()},
                                       .children_read = true,
                                       .cancel_children = true,
                                       .news = number(1000),
                                       .cancelled = true,
                                       .step_failure = operation.reason};
  if (operation.kind == OperationKind::kNack) operation.fingerprint = operation.progress;
  return operation;
}

SessionOperations RandomCommands::operations() {
  SessionOperations command{SessionId(random_.uuid()), OpSeq(number(1'000)), {}};
  for (std::uint64_t i = 0, n = number(5); i < n; ++i) command.operations.push_back(operation());
  return command;
}

Command RandomCommands::make(int kind) {
  Command command = without_user(kind);
  std::visit(
      [this](auto& one) {
        if constexpr (requires { one.user; }) one.user = name();
      },
      command);
  return command;
}

Command RandomCommands::without_user(int kind) {
  const ConnEpoch conn_epoch(number(1'000'000));
  switch (kind) {
    case 0:
      return Enroll{StoreId(random_.uuid()), name(), name() + ":7101", shard()};
    case 1:
      return Register{.shard = shard(),
                      .store = StoreId(random_.uuid()),
                      .epoch = Epoch(number(1'000'000)),
                      .life = Life(random_.uuid()),
                      .next_offset = offset(),
                      .created_hi_seen = offset(),
                      .crc_below = static_cast<std::uint32_t>(number(UINT32_MAX)),
                      .address = name() + ":7101",
                      .written_epoch = Epoch(number(1'000'000)),
                      .keeps_copies = true};
    case 2:
      return created();
    case 3:
      return AttachSession{SessionId(random_.uuid()),           conn_epoch, tokens(), name(), true,
                           AgentProfile{4, {name()}, {name()}}, true};
    case 4:
      return SessionDemand{.session = SessionId(random_.uuid()),
                           .conn_epoch = conn_epoch,
                           .line = LineId(static_cast<std::uint32_t>(number(UINT32_MAX))),
                           .queue = name(),
                           .lease = lease(),
                           .total = number(1'000'000),
                           .task = task()};
    case 5:
      return SessionEndWait{SessionId(random_.uuid()), conn_epoch, LineId(7)};
    case 6:
      return SessionClosed{SessionId(random_.uuid()), conn_epoch};
    case 7:
      return operations();
    case 8:
      return SessionHeartbeat{SessionId(random_.uuid()), tokens(),
                              AgentLoad{90, 40, 1, 3, true, true}};
    case 9:
      return GiveBack{task(), token(), static_cast<GiveBackReason>(number(4))};
    case 10:
      return Report{shard(), offset()};
    case 11:
      return ProducerDone{ProducerId(random_.uuid()), ProducerSeq(number(1'000'000))};
    case 12:
      return ShardOffline{shard(), Epoch(number(1'000'000)), Life(random_.uuid())};
    case 13:
      return Seal{shard(), Epoch(number(1'000'000)), Life(random_.uuid()), offset(), offset()};
    case 14:
      return TermStart{
          Term(number(1'000'000)),     ClusterId(random_.uuid()), random_.uuid(), lease(),
          WallTime{1'790'000'000'000}, Generation(511),           lease(),        kCopiesOfShard};
    case 15:
      return Tick{Millis(static_cast<std::int64_t>(number(1000))),
                  WallTime{1'790'000'000'000},
                  -lease(),
                  {3, 700},
                  true};
    case 16:
      return Remove{name()};
    case 17:
      return Quarantine{shard(), Epoch(number(1'000'000)), {offset(), offset()}};
    case 19:
      return SetQueue{name(), change_to(QueueSettings())};
    case 20:
      return ActOn{static_cast<TaskAction>(number(13)),
                   {task(), task()},
                   name(),
                   name(),
                   token(),
                   "",
                   {name(), "true"},
                   {name(), "null", name(), true},
                   number(1000)};
    case 21:
      return Purge{name()};
    case 22:
      return Borrow{name(), number(1000), number(1000), number(1000), number(1000)};
    case 23:
      return RemoveQueue{name()};
    case 24:
      return SetAgent{"w" + std::to_string(number(1000)), static_cast<AgentAction>(number(3))};
    case 25:
      return Lead{shard(),
                  Epoch(number(1'000'000)),
                  offset(),
                  number(1'000'000),
                  std::vector<LeadSeat>(
                      number(4), LeadSeat{number(UINT64_MAX - 1), StoreId(random_.uuid()), true}),
                  true,
                  true,
                  Offset(1),
                  true};
    case 26:
      return PlaceCopy{shard(), StoreId(random_.uuid()), StoreId(random_.uuid())};
    case 27:
      return SetReplicas{kCopiesOfShard, std::chrono::seconds(number(1000)), 1 + number(1000)};
    case 28:
      return RecoverShard{shard(), StoreId(random_.uuid()), offset()};
    case 31:
      return SetManager{name(), true, name(), shard()};
    case 32:
      return RestoreBackup{
          ClusterId(random_.uuid()), {{shard(), StoreId(random_.uuid()), offset()}}, true};
    case 33:
      return VoidCredit{Incarnation(number(1000))};
    case 34:
      return EndDeathNotice{TaskId(shard(), Offset(1 + number(1000)))};
    case 29: {
      WriteCatalog write{{{"a/" + name(), number(1000), name(), number(1000), shard()},
                          {"b/" + name(), number(1000), {}, number(1000), shard()}},
                         StoreId(random_.uuid()),
                         Purge{name(), name()}};
      if (number(2) == 1) {
        write.set_queue = SetQueue{name(), change_to(QueueSettings())};
      } else {
        write.remove_queue = RemoveQueue{name()};
      }
      return write;
    }
    case 30:
      return MovePosition{{name(), number(1000), number(1000), 1000 + number(1000)}, number(9)};
    default:
      return Continue{};
  }
}

}  // namespace baton::center::testing

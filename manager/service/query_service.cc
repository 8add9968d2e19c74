#include "manager/service/query_service.h"

#include <algorithm>
#include <utility>

#include "common/base/agent_rules.h"
#include "common/base/generations.h"
#include "common/base/limits.h"
#include "common/base/options/setting_text.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/visible.h"
#include "common/base/usual_errors.h"
#include "common/base/wire/wire_options.h"
#include "manager/service/peers/log_fetch.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kTimeoutDefault = std::chrono::seconds(5);
constexpr Duration kTimeoutMax = std::chrono::seconds(60);
constexpr Duration kPauseMin = std::chrono::milliseconds(10);
constexpr Duration kPauseMax = std::chrono::milliseconds(250);
constexpr std::uint32_t kPageMax = 1000;

Status invalid(const char* why) { return Status(ErrorCode::kInvalidArgument, why); }

// Returns the task that the query is about, or an unset id.
TaskId task_of(const v1::Query& query) {
  if (query.what_case() == v1::Query::kTaskShow) return TaskId(query.task_show().task());
  if (query.what_case() == v1::Query::kTaskResult) return TaskId(query.task_result().task());
  if (query.what_case() == v1::Query::kTaskHistory) return TaskId(query.task_history().task());
  if (query.what_case() == v1::Query::kTaskWait) return TaskId(query.task_wait().task());
  if (query.what_case() == v1::Query::kTaskExplain) return TaskId(query.task_explain().task());
  if (query.what_case() == v1::Query::kTaskPayload) return TaskId(query.task_payload().task());
  if (query.what_case() == v1::Query::kTaskLog) return TaskId(query.task_log().task());
  if (query.has_task_checkpoint()) return TaskId(query.task_checkpoint().task());
  if (query.has_task_workflow()) return TaskId(query.task_workflow().task());
  return TaskId();
}

ResultRecordId record_at(const v1::ResultPlace& place) {
  return {TaskId(place.task()), Token(place.token()), from_wire(place.kind()), Lsn(place.lsn())};
}

// The cursor of a task list is a task number. The ledger would treat anything else as the end of
// the list.
Status check_task_cursor(const std::string& cursor) {
  if (cursor.empty() || parse_integer<std::uint64_t>(cursor)) return {};
  return invalid("the cursor is not valid for this list");
}

Status check_consumer_list(const v1::ConsumerList& list) {
  if (list.limit() == 0 || list.limit() > kPageMax) return invalid("limit must be 1 to 1,000");
  if (list.name().empty()) return {};
  return list.agents_only() ? validate_agent_name(list.name()) : invalid("name needs agents_only");
}

Status check_agent_set(const v1::AgentSet& set) {
  if (set.action() == v1::AGENT_ACTION_NONE || !v1::AgentAction_IsValid(set.action()))
    return invalid("no such action");
  return validate_agent_name(set.name());
}

Status check_queue_list(const v1::QueueList& list) {
  if (list.limit() == 0 || list.limit() > kPageMax) return invalid("limit must be 1 to 1,000");
  if (!list.cursor().empty()) BATON_RETURN_IF_ERROR(validate_queue_name(list.cursor()));
  return list.prefix().empty() ? Status() : validate_queue_name(list.prefix());
}

Status check_list(const v1::TaskList& list) {
  if (std::cmp_greater(list.task_size(), kPageMax)) return invalid("task has more than 1,000 ids");
  const bool newest_first = list.newest_first() || list.where_size() > 0;
  const bool all_queues = (newest_first || list.task_size() > 0) && list.queue().empty();
  if (!all_queues) BATON_RETURN_IF_ERROR(validate_queue_name(list.queue()));
  if (!std::all_of(list.states().begin(), list.states().end(), v1::TaskState_IsValid))
    return invalid("states contains an unknown task state");
  if (!v1::TaskState_IsValid(list.state())) return invalid("state is not a known task state");
  if (list.reason_has().size() > kReasonBytesMax) return invalid("reason_has is over 1,024 bytes");
  if (list.order_key().size() > kTaskTextBytesMax) return invalid("order_key is over 200 bytes");
  if (list.fair_key().size() > kTaskTextBytesMax) return invalid("fair_key is over 200 bytes");
  if (list.type().size() > kTaskTextBytesMax) return invalid("type is over 200 bytes");
  if (list.name_has().size() > kTaskTextBytesMax) return invalid("name_has is over 200 bytes");
  if (list.consumer().size() > kConsumerNameBytesMax) return invalid("consumer is over 200 bytes");
  if (list.priority() > kPriorityMax) return invalid("priority must be 1 to 10");
  // The center or the search checks the cursor of a newest-first list.
  return newest_first ? Status() : check_task_cursor(list.cursor());
}

// Checks only the range of each value. Whether they fit together depends on the queue's other
// settings.
Status check_queue_set(const v1::QueueSet& set) {
  BATON_RETURN_IF_ERROR(validate_queue_name(set.queue()));
  return validate_change(from_wire<QueueChange>(set.settings()));
}

// The history of tasks does not tell who has changed their queue, so the log does.
void log_queue_change(Logger& logger, const v1::Query& query, const std::string& user) {
  if (query.has_queue_purge())
    logger.info("queue purged", {kv("queue", query.queue_purge().queue()), kv("by", user)});
  if (query.has_queue_remove())
    logger.info("queue removed", {kv("queue", query.queue_remove().queue()), kv("by", user)});
  if (!query.has_queue_set()) return;
  const QueueChange change = from_wire<QueueChange>(query.queue_set().settings());
  std::string settings;
  for (const SettingRow& row : setting_rows()) {
    if (!row.get(change)) continue;
    if (!settings.empty()) settings += ' ';
    settings += std::string(row.name) + "=" + setting_text(change, row);
  }
  if (settings.empty()) return;
  logger.info("queue changed",
              {kv("queue", query.queue_set().queue()), kv("change", settings), kv("by", user)});
}

}  // namespace

QueryService::QueryService(ServiceContext& context, ShardLogs& logs, CenterLink& link,
                           RecordSource& records, const Members& members, Search search)
    : context_(context),
      logs_(logs),
      link_(link),
      records_(records),
      members_(members),
      search_(std::move(search)) {}

Status QueryService::on_query(const v1::Query& query, Reply<v1::Answer> reply) {
  auto question = std::make_shared<Question>();
  question->query = query;
  question->reply = reply;
  question->user = context_.caller_of(reply.connection()).user;
  const std::uint32_t timeout_ms = question->query.timeout_ms();
  const Duration timeout =
      timeout_ms == 0 ? kTimeoutDefault : std::min<Duration>(Millis(timeout_ms), kTimeoutMax);
  question->deadline = context_.loop.now() + timeout;
  question->pause = kPauseMin;
  if (open_[reply.connection()] >= kOpenPerConnectionMax) {
    fail(*question,
         Status(ErrorCode::kRetryLater, "this connection already has 1,024 open queries"));
    return {};
  }
  ++open_[reply.connection()];
  question->counted = true;

  if (const Status status = check(question->query); !status.ok()) {
    fail(*question, status);
  } else {
    ask(question);
  }
  return {};
}

Status QueryService::check(const v1::Query& query) {
  switch (query.what_case()) {
    case v1::Query::kTaskShow:
    case v1::Query::kTaskResult:
    case v1::Query::kTaskWait:
    case v1::Query::kTaskExplain:
    case v1::Query::kTaskPayload:
    case v1::Query::kTaskCheckpoint:
    case v1::Query::kTaskWorkflow:
    case v1::Query::kTaskLog:
      return task_of(query).valid() ? Status()
                                    : Status(ErrorCode::kNotFound, "no task has that id");
    case v1::Query::kTaskHistory:
      if (query.task_history().limit() == 0 || query.task_history().limit() > kPageMax) {
        return invalid("limit must be 1 to 1,000");
      }
      return task_of(query).valid() ? Status()
                                    : Status(ErrorCode::kNotFound, "no task has that id");
    case v1::Query::kTaskList:
      if (query.task_list().limit() == 0 || query.task_list().limit() > kPageMax) {
        return invalid("limit must be 1 to 1,000");
      }
      return check_list(query.task_list());
    case v1::Query::kQueueShow:
      return validate_queue_name(query.queue_show().queue());
    case v1::Query::kKeyFind:
      return validate_queue_name(query.key_find().queue());
    case v1::Query::kQueueSet:
      return check_queue_set(query.queue_set());
    case v1::Query::kQueuePurge:
      return validate_queue_name(query.queue_purge().queue());
    case v1::Query::kQueueRemove:
      return validate_queue_name(query.queue_remove().queue());
    case v1::Query::kPastShow:
      return query.past_show().queue().empty() ? Status()
                                               : validate_queue_name(query.past_show().queue());
    case v1::Query::kQueueList:
      return check_queue_list(query.queue_list());
    case v1::Query::kConsumerList:
      return check_consumer_list(query.consumer_list());
    case v1::Query::kAgentSet:
      return check_agent_set(query.agent_set());
    case v1::Query::kManagerDrain:
      return validate_manager_name(query.manager_drain().name());
    case v1::Query::kManagerRemove:
      return validate_manager_name(query.manager_remove().name());
    case v1::Query::kCenterChange:  // The center checks these.
    case v1::Query::kTypeList:
    case v1::Query::kWorkerAnnounce:
    case v1::Query::kDeathNoticeTake:
    case v1::Query::kScheduleList:
    case v1::Query::kScheduleChange:
    case v1::Query::kClaimCheck:
    case v1::Query::kCenterSet:
    case v1::Query::kShardRecover:
    case v1::Query::kShardList:
    case v1::Query::kCenterList:
    case v1::Query::kManagerList:
    case v1::Query::kCenterStatus:
    case v1::Query::kCenterFinalize:
    case v1::Query::kAuditStatus:
      return {};
    case v1::Query::kWhoAmI:  // UserService serves these three.
    case v1::Query::kUserList:
    case v1::Query::kUserChange:
    case v1::Query::kExchangeList:  // ExchangeService serves these three.
    case v1::Query::kExchangeChange:
    case v1::Query::kExchangeImport:
    case v1::Query::kStatusShow:  // StatusService serves it.
    case v1::Query::WHAT_NOT_SET:
      break;
  }
  return invalid("this manager does not know this kind of query");
}

Status QueryService::check_task(TaskId task) {
  LogStore* log = logs_.find(task.shard());
  if (log == nullptr || !log->never_had(task.offset())) return {};
  return Status(ErrorCode::kNotFound, "task " + to_string(task) + " does not exist");
}

void QueryService::ask(const QuestionPtr& question) {
  if (draining_) return fail(*question, Status(ErrorCode::kUnavailable, "the manager is stopping"));
  const Duration left = question->deadline - context_.loop.now();
  if (left < Millis(1)) {
    return fail(*question,
                Status(ErrorCode::kDeadlineExceeded, "the center did not answer in time"));
  }
  if (!link_.is_open() && question->query.center_list().even_without_leader()) {
    v1::Answer answer;
    *answer.mutable_centers() = link_.leaderless_centers();
    return send(*question, answer);
  }
  if (!link_.is_open()) {
    return fail(*question, center_unreachable());
  }
  if (const Status known = link_.require_program(need_of_query(question->query)); !known.ok())
    return fail(*question, known);
  auto done = [this, question](const Status& status, const v1::ChannelAnswer& answer) {
    on_answer(question, status, answer);
  };
  if (const v1::TaskList& list = question->query.task_list(); list.where_size() > 0) {
    limit_fetch(question);
    return search_(list, context_.caller_of(question->reply.connection()), left, std::move(done));
  }
  v1::ChannelQuery query;
  *query.mutable_query() = question->query;
  query.set_user(question->user);
  // The task id locates the payload. Only a center that knows users needs to hear what is wanted.
  if (question->query.has_task_payload() && !link_.features().has(kUsers)) {
    query.mutable_query()->mutable_task_show()->set_task(question->query.task_payload().task());
  }
  query.mutable_query()->set_timeout_ms(
      static_cast<std::uint32_t>(std::chrono::duration_cast<Millis>(left).count()));
  link_.query(query, left, std::move(done));
}

void QueryService::on_answer(const QuestionPtr& question, const Status& status,
                             const v1::ChannelAnswer& answer) {
  if (!status.ok()) return fail(*question, status);
  if (answer.answer().revision() != 0) return send(*question, answer.answer());
  Status outcome = status_from_wire(answer);
  if (outcome.ok() && answer.what_case() == v1::ChannelAnswer::kAnswer) {
    outcome = status_from_wire(answer.answer());
  }
  // The task is at or above created_hi. It may be confirmed but not yet reported, so retry unless
  // its shard is local and has no such offset.
  if (const TaskId task = task_of(question->query);
      outcome.code() == ErrorCode::kUnavailable && task) {
    if (const Status none = check_task(task); !none.ok()) return fail(*question, none);
    return ask_again(question, outcome);
  }
  if (!outcome.ok()) return fail(*question, outcome);
  log_queue_change(context_.logger, question->query, question->user);
  if (answer.what_case() == v1::ChannelAnswer::kResult) {
    return fetch_result(question, answer);
  }
  if (answer.has_log()) {
    limit_fetch(question);
    return fetch_log(records_, members_, task_of(question->query), answer,
                     [this, question](const v1::Answer& page, std::string_view text) {
                       send(*question, page, text);
                     });
  }
  v1::Answer completed = answer.answer();
  if (completed.index() == 0) completed.set_index(answer.index());
  if (!answer.manager_removed()) complete(completed);
  if (question->query.has_task_payload() && completed.has_task()) {
    const v1::TaskState state = completed.task().state();
    if ((state == v1::DONE || state == v1::CANCELLED) &&
        members_.place_of(task_of(question->query).shard()).retired())
      return fail(*question, {ErrorCode::kNotFound, "the payload's shard was retired or removed"});
    if (const Status gone = check_payload_exists(answer); !gone.ok()) return fail(*question, gone);
    return fetch_payload(question, std::move(completed));
  }
  if (question->query.has_death_notice_take() && completed.has_task())
    return fetch_notice(question, std::move(completed), answer.checkpoint());
  send(*question, std::move(completed));
}

void QueryService::ask_again(const QuestionPtr& question, const Status& why) {
  if (context_.loop.now() + question->pause >= question->deadline) return fail(*question, why);
  context_.call_after(question->pause, [this, question] { ask(question); });
  question->pause = std::min<Duration>(question->pause * 2, kPauseMax);
}

// ---- completing ---------------------------------------------------------------------------------

void QueryService::complete(v1::Answer& answer) const {
  if (answer.what_case() == v1::Answer::kTask) return complete(*answer.mutable_task());
  if (answer.what_case() == v1::Answer::kExplanation) {
    return complete(*answer.mutable_explanation()->mutable_task());
  }
  if (answer.what_case() == v1::Answer::kCenter) return complete(*answer.mutable_center());
  if (answer.what_case() != v1::Answer::kTasks) return;
  for (v1::TaskInfo& task : *answer.mutable_tasks()->mutable_task()) complete(task);
}

// A center that listens on all addresses does not know its own. Use the one that this manager
// connected to.
void QueryService::complete(v1::CenterInfo& center) const {
  const auto told = parse_address(center.address());
  if (told.ok() && told.value().is_any()) center.set_address(link_.address().to_string());
}

void QueryService::complete(v1::TaskInfo& task) const {
  if (!task.manager().empty()) return;
  const ShardId shard = TaskId(task.task()).shard();
  if (const Members::Place* place = members_.find(shard); place != nullptr) {
    task.set_manager(place->name);
  }
}

void QueryService::fetch_result(const QuestionPtr& question, const v1::ChannelAnswer& located) {
  const v1::ResultPlace& place = located.result();
  const ShardId shard(place.shard());
  const ResultRecordId id = record_at(place);
  if (!id.lsn) {
    return fail(*question,
                Status(ErrorCode::kNotFound, "task " + to_string(id.task) + " has no result"));
  }
  records_.fetch_result(shard, id, [this, question, located](const Result<ResultContent>& found) {
    send_result(*question, located, found);
  });
  limit_fetch(question);
}

void QueryService::limit_fetch(const QuestionPtr& question) {
  question->timer = context_.call_after(question->deadline - context_.loop.now(), [this, question] {
    fail(*question, Status(ErrorCode::kDeadlineExceeded,
                           "the manager that stores the record did not answer in time"));
  });
}

void QueryService::fetch_payload(const QuestionPtr& question, v1::Answer answer) {
  const TaskId task(answer.task().task());
  records_.fetch_task(task, [this, question, answer = std::move(answer),
                             task](const Result<StoredTask>& found) mutable {
    if (!found.ok()) {
      const bool gone = found.status().code() == ErrorCode::kNotFound;
      return fail(*question,
                  gone ? Status(ErrorCode::kNotFound,
                                "the payload of task " + to_string(task) + " is not kept any more")
                       : found.status());
    }
    const std::string_view payload = found.value().payload();
    answer.mutable_task()->set_payload_bytes(static_cast<std::uint32_t>(payload.size()));
    answer.set_headers(found.value().options().headers);
    const std::uint32_t bytes_max = question->query.task_payload().bytes_max();
    send(*question, answer, bytes_max == 0 ? payload : payload.substr(0, bytes_max));
  });
  limit_fetch(question);
}

// A checkpoint that cannot be read is left out, so that the worker still learns of the death.
void QueryService::fetch_notice(const QuestionPtr& question, v1::Answer answer,
                                const v1::ResultPlace& checkpoint) {
  const TaskId task(answer.task().task());
  records_.fetch_task(task, [this, question, answer = std::move(answer),
                             checkpoint](const Result<StoredTask>& found) mutable {
    if (!found.ok()) return fail(*question, found.status());
    to_wire(found.value().options(), answer.mutable_options());
    answer.mutable_options()
        ->clear_parent_token();  // It would let a worker end the parent's claim.
    answer.set_uid_base(context_.uid_base);
    if (checkpoint.lsn() == 0) return send(*question, answer, found.value().payload());
    records_.fetch_result(
        ShardId(checkpoint.shard()), record_at(checkpoint),
        [this, question, answer, payload = std::string(found.value().payload())](
            const Result<ResultContent>& saved) mutable {
          if (!saved.ok()) return send(*question, answer, payload);
          answer.set_checkpoint_length(static_cast<std::uint32_t>(saved.value().bytes.size()));
          send(*question, answer, payload + saved.value().bytes);
        });
  });
  limit_fetch(question);
}

void QueryService::send_result(Question& question, const v1::ChannelAnswer& located,
                               const Result<ResultContent>& found) {
  if (!found.ok()) {
    // The ledger points to this record, so a missing record means data loss.
    const std::string what = question.query.has_task_checkpoint() ? "checkpoint" : "result";
    const bool missing = found.status().code() == ErrorCode::kNotFound;
    return fail(
        question,
        missing ? Status(ErrorCode::kDataLoss,
                         "the " + what + " record is missing, as after a restore of its manager")
                : found.status());
  }
  std::string_view bytes = found.value().bytes;
  bytes.remove_prefix(std::min<std::size_t>(located.result_offset(), bytes.size()));
  v1::Answer answer;
  answer.set_index(located.index());
  v1::ResultInfo& result = *answer.mutable_result();
  result.set_task(located.result().task());
  result.set_token(located.result().token());
  result.set_cut(located.result_cut());
  result.set_length(static_cast<std::uint32_t>(bytes.size()));
  result.set_content_type(found.value().content_type);
  send(question, answer, bytes);
}

void QueryService::fail(Question& question, const Status& status) {
  v1::Answer answer;
  set_status(status, &answer);
  answer.set_message(visible(status.message()));  // It may quote a path that is not UTF-8.
  send(question, answer);
}

void QueryService::send(Question& question, v1::Answer answer, std::string_view payload) {
  if (std::exchange(question.answered, true)) return;
  if (const auto open = open_.find(question.reply.connection());
      question.counted && --open->second == 0)
    open_.erase(open);
  context_.loop.cancel(std::exchange(question.timer, 0));
  if (answer.index() != 0)
    answer.set_index(public_index(link_.generation_seen(), Lsn(answer.index())));
  if (payload.empty()) return question.reply(answer);
  question.reply(answer, {&payload, 1});
}

}  // namespace baton::manager

// Handlers that create one task, a list of tasks, a copy of a task that has ended, or an extra run of
// a schedule.

#include <algorithm>
#include <memory>

#include "client/admin/foresight.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/numbering.h"
#include "gateway/http/api/task_fields.h"
#include "gateway/http/api/task_json.h"

namespace baton::http {
namespace {

using client::ProduceOutcome;
using client::TaskState;

Result<std::string> header_key_of(const Request& request) {
  if (request.find_header("idempotency-key") == nullptr) return std::string();
  const std::string_view key = unquoted(request.header("idempotency-key"));
  if (key.empty() || key.size() > kTaskTextBytesMax)
    return wrong("Idempotency-Key must have 1 to 200 bytes");
  return std::string(key);
}

Status take_header_key(const Request& request, TaskOptions& options) {
  BATON_ASSIGN_OR_RETURN(const std::string key, header_key_of(request));
  if (options.key.empty()) options.key = key;
  return key.empty() || key == options.key
             ? Status()
             : wrong("Idempotency-Key and requestId differ: give one of them");
}

Result<NewTask> read_new_task(Fields& fields, std::string_view usual_queue) {
  NewTask task;
  task.payload = fields.bytes("payload", "payloadBase64").value_or("");
  task.queue = fields.queue().value_or(std::string(usual_queue));
  task.options = read_task_options(fields);
  BATON_RETURN_IF_ERROR(fields.check());
  if (fields.empty())
    return wrong("the task is empty: send an object such as {\"payload\": \"hello\"}");
  return task;
}

// Derives the state from the options, because a task is confirmed before the ledger knows it.
TaskState first_state_of(const TaskOptions& options, WallTime now) {
  const bool later = options.delay > Millis(0) || options.not_before > now ||
                     !options.after.empty() || options.with_completion;
  return later ? TaskState::kDelayed : TaskState::kReady;
}

Problem problem_of(const ProduceOutcome& outcome) {
  if (outcome.state == client::ProduceState::kFailed) return {outcome.status};
  return {.error = {ErrorCode::kUnavailable,
                    "the task may or may not exist: " + outcome.status.message(),
                    outcome.status.cause()},
          .hint =
              "Send it again with the same requestId, or with the same producer and seq and "
              "repeat=true, here or at another manager. Without them, sending it again may create "
              "a second task.",
          .outcome_unknown = true};
}

JsonWriter& write_made(JsonWriter& json, JsonWriter::Key id_key, const ProduceOutcome& outcome,
                       TaskState first) {
  json.id(id_key, outcome.task.value())
      .text_if_any("status", status_of(outcome.duplicate ? outcome.task_state : first));
  return outcome.duplicate ? json.flag("duplicate", true) : json;
}

// The task exists even if the wait fails, so the caller then gets 202 with the id.
void reply_at_end(const Reply& reply, TaskId task, Millis wait, Response made) {
  made.status = 202;
  const auto give_up = [reply, made] { reply.exchange->respond(made); };
  reply.exchange->hooks = {.on_gone = [] {}, .on_closing = give_up};
  await_end(reply, task, /*with_logs=*/true, reply.cluster.loop.now() + wait, give_up);
}

// It would wait for the shard until its timeout.
bool refuse_without_shard(const Reply& reply) {
  if (!reply.cluster.manager.lacks_shard()) return false;
  reply.exchange->refuse(
      {{ErrorCode::kUnavailable,
        "this manager cannot store tasks: it lacks the center, or its shard lacks copies or has "
        "another leader; or its disk is full or slow, or was within the last minute",
        ErrorCause::kCannotStore},
       "This request has stored nothing. Send it to another manager. `baton manager ls` shows a "
       "full or slow disk."});
  return true;
}

client::NumberedTask numbered(std::uint64_t seq, NewTask&& task, client::ProduceCallback done) {
  return {seq, std::move(task.queue), std::move(task.payload), std::move(task.options),
          std::move(done)};
}

void produce_one(const Reply& reply, NewTask task, JsonWriter::Key id_key, Millis wait,
                 const std::optional<Numbering>& numbering = {}) {
  if (refuse_without_shard(reply)) return;
  const bool needs_center = task.needs_center() || (numbering && numbering->numbers.repeat);
  if (const Status center = reply.cluster.check_center(); !center.ok() && needs_center) {
    return reply.exchange->refuse(
        {center,
         "This request has stored nothing. Send it again later. A new task "
         "without requestId, orderKey, latest, after and parent is taken even now."});
  }
  const TaskState first = first_state_of(task.options, reply.cluster.loop.wall_now());
  const auto done = [reply, id_key, wait, first](const ProduceOutcome& outcome) {
    if (!outcome.confirmed()) reply.exchange->refuse(problem_of(outcome));
    if (reply.exchange->over()) return;
    add_header(reply.exchange->headers, "Location",
               path_of(outcome.task, reply.exchange->request.prefix));
    JsonWriter json;
    Response made =
        write_made(json, id_key, outcome, first).response(outcome.duplicate ? 200 : 201);
    if (wait > Millis(0)) return reply_at_end(reply, outcome.task, wait, std::move(made));
    reply.exchange->respond(std::move(made));
  };
  if (!numbering) return reply.cluster.produce(std::move(task), done);
  std::vector<client::NumberedTask> one;
  one.push_back(numbered(numbering->next_seq, std::move(task), done));
  reply.cluster.produce(numbering->numbers, std::move(one));
}

// Collects the outcomes of a list and responds when the last one arrives.
struct Batch {
  struct Item {
    ProduceOutcome outcome;
    TaskState first = TaskState::kReady;
  };

  void answer_if_whole() {
    if (open > 0) return;
    JsonWriter json;
    if (center_away) json.flag("centerAway", true);
    json.list("tasks");
    for (const auto& [outcome, first] : items) {
      if (outcome.confirmed()) {
        write_made(json.object(), "taskId", outcome, first).end();
      } else {
        problem_of(outcome).write(json.object().object("error")).end().end();
      }
    }
    exchange->respond(json.response());
  }

  ExchangePtr exchange;
  std::vector<Item> items;
  std::size_t open = 0;
  bool center_away = false;
};

Status create_batch(Call& call, std::optional<Numbering> numbering) {
  const std::string usual_queue = call.fields.queue().value_or("default");
  BATON_RETURN_IF_ERROR(call.fields.check());
  BATON_ASSIGN_OR_RETURN(const std::string key, header_key_of(call.request()));
  // The keys go by position, which changes when a part of the list is sent again.
  if (numbering && !key.empty())
    return wrong("a numbered list takes no Idempotency-Key: give each item a requestId");
  if (refuse_without_shard(call.reply)) return {};
  const WallTime now = call.now();
  const auto batch = std::make_shared<Batch>();
  batch->exchange = call.reply.exchange;
  batch->items.resize(call.list->size());
  const Status center = call.reply.cluster.check_center();
  batch->center_away = !center.ok();
  std::vector<client::NumberedTask> numbered_tasks;
  if (numbering) numbered_tasks.reserve(batch->items.size());
  for (std::size_t at = 0; at < batch->items.size(); ++at) {
    Fields fields(std::move((*call.list)[at]));
    const std::uint64_t seq = numbering ? numbering->take_seq(fields) : 0;
    Result<NewTask> read = read_new_task(fields, usual_queue);
    // A caller that numbers its tasks tries again by itself, so it need not wait for the center here.
    if (read.ok() && !center.ok() && numbering &&
        (numbering->numbers.repeat || read.value().needs_center()))
      read = center;
    if (!read.ok()) {
      batch->items[at].outcome.status = read.status();
      continue;
    }
    NewTask& task = read.value();
    if (task.options.key.empty() && !key.empty()) task.options.key = key + "#" + std::to_string(at);
    batch->items[at].first = first_state_of(task.options, now);
    ++batch->open;
    auto done = [batch, at](const ProduceOutcome& outcome) {
      batch->items[at].outcome = outcome;
      --batch->open;
      batch->answer_if_whole();
    };
    if (numbering) {
      numbered_tasks.push_back(numbered(seq, std::move(task), std::move(done)));
    } else {
      call.reply.cluster.produce(std::move(task), std::move(done));
    }
  }
  if (numbering) call.reply.cluster.produce(numbering->numbers, std::move(numbered_tasks));
  batch->answer_if_whole();
  return {};
}

}  // namespace

Status create_tasks(Call& call) {
  std::optional<Numbering> numbering = Numbering::read(call.fields, call.reply.cluster.user);
  // This is a header, because older managers refuse a parameter that they do not know.
  if (numbering)
    numbering->numbers.from_handler = call.request().header("baton-from-handler") == "1";
  if (call.list) return create_batch(call, numbering);
  BATON_ASSIGN_OR_RETURN(NewTask task, read_new_task(call.fields, "default"));
  // `curl -d "$UNSET"` sends an empty body.
  if (task.payload.empty() && !call.has_body)
    return wrong("the body is empty: send an object such as {\"payload\": \"hello\"}");
  BATON_RETURN_IF_ERROR(take_header_key(call.request(), task.options));
  produce_one(call.reply, std::move(task), "taskId", preferred_wait_of(call.request()), numbering);
  return {};
}

Status retry_task(Call& call) {
  NewTask copy{call.fields.queue().value_or(""), "", read_task_options(call.fields)};
  copy.options.retry_of = call.task;
  const bool repeat_steps = call.fields.flag("repeatSteps").value_or(false);
  const bool force = call.fields.flag("force").value_or(false);
  BATON_RETURN_IF_ERROR(call.fields.check());
  BATON_RETURN_IF_ERROR(take_header_key(call.request(), copy.options));
  call.admin().task(
      call.task, kAskTimeout,
      [reply = call.reply, copy, repeat_steps,
       force](const Result<client::TaskInfo>& task) mutable {
        if (!reply.passes(task.status())) return;
        if (copy.queue.empty()) copy.queue = task.value().queue;
        if (copy.queue.empty())
          return reply.exchange->refuse({{ErrorCode::kNotFound, "this task was not kept"},
                                         "Create the task anew. A queue's 'keep' settings decide "
                                         "which tasks can be retried."});
        if (!force && !reply.passes(check_not_overtaken(task.value(), copy.queue))) return;
        if (task.value().has_steps && !repeat_steps)
          return reply.exchange->refuse(
              {{ErrorCode::kConflict,
                "this task has steps, which a copy repeats under new idempotency keys"},
               "A redrive continues a dead workflow. To copy one that has ended, set repeatSteps "
               "to true."});
        produce_one(reply, std::move(copy), "newTaskId", Millis(0));
      });
  return {};
}

Status run_schedule(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  const auto produce = [reply = call.reply](const Result<client::ScheduleDetail>& found) {
    if (!reply.passes(found.status())) return;
    const Schedule& schedule = found.value().info.schedule;
    produce_one(reply, {schedule.queue, schedule.payload, found.value().options_of_extra_run()},
                "taskId", Millis(0));
  };
  call.admin().show_schedule(call.name, /*runs_max=*/0, kAskTimeout, produce);
  return {};
}

}  // namespace baton::http

// Handlers that list and show tasks.

#include <algorithm>
#include <functional>
#include <utility>

#include "client/admin/migration.h"
#include "client/admin/state_choice.h"
#include "client/admin/task_search.h"
#include "common/base/error_groups.h"
#include "common/base/field_match.h"
#include "common/base/limits.h"
#include "common/base/text/base64.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/utf8.h"
#include "gateway/amqp/wire/json.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/input.h"
#include "gateway/http/api/previews.h"
#include "gateway/http/api/task_fields.h"
#include "gateway/http/api/task_headers.h"
#include "gateway/http/api/task_json.h"

namespace baton::http {
namespace {

using client::TaskState;

constexpr std::size_t kStatesMax = 16;
constexpr std::ptrdiff_t kLogLinesMax = 1000;

// Writes the last lines of the task's output.
void write_logs(JsonWriter& json, std::string_view output) {
  if (output.ends_with('\n')) output.remove_suffix(1);
  json.list("logs");
  for (auto left = std::ranges::count(output, '\n') + 1; !output.empty(); --left) {
    std::string_view line = take_until(output, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (left <= kLogLinesMax) json.text({}, line);
  }
  json.end();
}

void read_state_words(Fields& fields, client::TaskFilter& filter) {
  bool unstarted = false;
  bool any_claimed = false;
  for (const std::string& word : fields.list("state", kStatesMax)) {
    const auto choice = fields.judged("state", client::parse_state_choice(lower_case(word)));
    if (!choice) continue;
    filter.states.insert(filter.states.end(), choice->states.begin(), choice->states.end());
    if (choice->states.front() == TaskState::kClaimed)
      (choice->unstarted ? unstarted : any_claimed) = true;
  }
  if (unstarted && !any_claimed) filter.started = false;
}

// Returns the statuses that were asked for, with ours in place of the names of courses.
std::vector<std::string> read_status_words(Fields& fields) {
  std::vector<std::string> words;
  for (const std::string& word : fields.list("status", kStatesMax)) {
    if (const auto choice = client::find_course_name(word)) {
      for (const TaskState state : choice->states) words.emplace_back(status_of(state));
    } else {
      words.push_back(word);
    }
  }
  return words;
}

// The ledger cannot select MIGRATING or RECOVERING tasks. If they are asked for, this widens the
// filter and returns all statuses, in lower case, by which the caller must narrow the page.
std::vector<std::string> read_states(Fields& fields, client::TaskFilter& filter) {
  read_state_words(fields, filter);
  std::vector<std::string> statuses = read_status_words(fields);
  if (!statuses.empty() && !filter.states.empty())
    fields.judge("status", wrong("give either this field or state, not both"));
  bool running = false;
  bool dispatched = false;
  bool widened = false;
  bool any_other = false;
  for (std::string& status : statuses) {
    const std::string word = std::exchange(status, lower_case(status));
    if (status == "migrating" || status == "recovering") {
      widened = true;
      filter.states.push_back(TaskState::kClaimed);
      if (status == "recovering")
        filter.states.insert(filter.states.end(), {TaskState::kReady, TaskState::kDelayed});
      continue;
    }
    any_other = true;
    running = running || status == "running";
    dispatched = dispatched || status == "dispatched";
    const std::size_t before = filter.states.size();
    for (int number = 1; number <= static_cast<int>(TaskState::kVoid); ++number) {
      const auto state = static_cast<TaskState>(number);
      if (lower_case(status_of(state, status == "running")) == status)
        filter.states.push_back(state);
    }
    if (filter.states.size() == before)
      fields.judge("status", wrong(in_quotes(word) +
                                   " is not one of PENDING, SCHEDULED, DISPATCHED, "
                                   "RUNNING, MIGRATING, RECOVERING, SUCCESS, FAILED, CANCELLED, "
                                   "CREATED, ASSIGNED, COMPLETED"));
  }
  if (widened) {
    // Such tasks have been claimed before, so the center can leave out a backlog of new ones.
    if (!any_other) filter.attempts_min = std::max(filter.attempts_min, 1U);
    return statuses;
  }
  if (running != dispatched) filter.started = running;
  return {};
}

// Reads the filters that the routes of dead tasks do not have.
void read_work_filters(Fields& fields, client::TaskFilter& filter) {
  filter.consumer = checked_text(fields, "worker", fields.word("worker"));
  filter.priority = fields.number("priority", kPriorityMin, kPriorityMax).value_or(0);
  const std::optional<bool> retrying = fields.flag("retrying");
  filter.retrying = retrying.value_or(false);
  if (retrying && !*retrying) fields.judge("retrying", wrong("give true, or leave it out"));
}

// A query that repeats the field arrives with its values joined by commas.
std::vector<std::string> split_conditions(std::string_view text) {
  std::vector<std::string> conditions;
  while (!text.empty()) {
    const std::string_view part = take_until(text, ',');
    if (conditions.empty() || part.contains('=')) {
      conditions.emplace_back(part);
    } else {
      conditions.back().append(",").append(part);
    }
  }
  return conditions;
}

Result<std::vector<client::FieldMatch>> parse_where(const Field& field) {
  std::vector<client::FieldMatch> matches;
  if (trimmed(field.text).starts_with('{')) {
    BATON_ASSIGN_OR_RETURN(std::vector<Field> members, read_members(field.text));
    for (Field& member : members) {
      if (member.json && (member.text.starts_with('{') || member.text.starts_with('[')))
        return wrong(in_quotes(member.name) + " needs a single value; name a nested field as a.b");
      matches.push_back({std::move(member.name), std::move(member.text)});
    }
    if (matches.empty()) return wrong("it has no condition");
  } else {
    for (const std::string& text :
         field.listed ? split_conditions(field.text) : std::vector{field.text}) {
      BATON_ASSIGN_OR_RETURN(matches.emplace_back(), client::parse_field_match(text));
    }
  }
  BATON_RETURN_IF_ERROR(client::validate_field_matches(matches));
  return matches;
}

Response with_page_end(JsonWriter& json, const client::TaskPage& page) {
  json.end().text_if_any("next", page.next);
  if (!page.search) return json.response();
  const client::SearchProgress& search = *page.search;
  json.object("search")
      .number("searched", search.searched)
      .number("percent", search.percent)
      .time("backTo", search.back_to)
      .flag("partial", !search.unreachable_shards.empty())
      .list("unreachableShards");
  for (const ShardId shard : search.unreachable_shards) json.number({}, shard.value());
  return json.response();
}

bool has_status(const std::vector<std::string>& statuses, const client::TaskInfo& task) {
  const auto wanted = [&](std::string_view status) {
    return std::ranges::find(statuses, lower_case(status)) != statuses.end();
  };
  return wanted(status_of(task)) || wanted(status_of(task.state, task.started));
}

void reply_with_previews(const Reply& reply, const client::TaskPage& page, std::uint32_t bytes) {
  read_previews(reply.cluster, page.tasks, bytes, [reply, page](const Previews& previews) {
    JsonWriter json;
    json.list("tasks");
    for (std::size_t i = 0; i < previews.size(); ++i) {
      write_task(json.object(), page.tasks[i], reply.now());
      if (const auto& start = previews[i]) json.text("payloadStart", *start);
      json.end();
    }
    reply.exchange->respond(with_page_end(json, page));
  });
}

// Users' bytes are never served as anything that a browser would run.
Response raw_response(std::string bytes, std::string_view stated_type) {
  const std::string_view text_type = stated_type == kJsonType ? kJsonType : kTextType;
  return {200, is_utf8(bytes) ? text_type : kBytesType, std::move(bytes)};
}

void reply_with_bytes(const Reply& reply, Result<std::string> found) {
  if (reply.passes(found.status()))
    reply.exchange->respond(raw_response(std::move(found).value(), {}));
}

void write_task_headers(JsonWriter& json, const client::TaskContent& content) {
  if (const auto message = amqp::message_json(content.headers)) json.raw("amqp", *message);
  write_text_headers(json, content.headers).text("headersBase64", encode_base64(content.headers));
}

void write_history(JsonWriter& json, const client::HistoryPage& page) {
  json.list("events");
  for (const client::HistoryEvent& event : page.events) {
    json.object()
        .id("index", event.index)
        .time("time", event.time)
        .text_if_any("from", word_of(event.from))
        .text_if_any("to", word_of(event.to))
        .text("cause", event.cause)
        .text_if_any("status", client::migration_status(event))
        .id("token", event.token.value())
        .flag("uncertain", event.uncertain)
        .text_if_any("manager", event.manager)
        .text_if_any("reason", event.reason);
    if (event.from_checkpoint) json.flag("fromCheckpoint", true);
    if (event.attempt != 0) json.number("attempt", event.attempt);
    write_worker(json, event.consumer, event.session).text_if_any("user", event.user).end();
  }
  json.end().text_if_any("next", page.next).text("keptFrom", std::to_string(page.kept_from));
}

// Replaces only at the start of the sentence: later the word may be part of a name.
std::string in_api_words(std::string sentence) {
  constexpr std::string_view kWord = "consumer ";
  const std::size_t at = sentence.starts_with("no ") ? 3 : 0;
  if (sentence.compare(at, kWord.size(), kWord) == 0) sentence.replace(at, kWord.size(), "worker ");
  return sentence;
}

void write_explanation(JsonWriter& json, const client::Explanation& why) {
  write_state(json, why.task.task, why.task.state, status_of(why.task))
      .text("because", to_string(why.because))
      .text("sentence", in_api_words(why.sentence))
      .id("waitsFor", why.other.value());
}

// Without a log, the result or the reason stands in for it. `log` is unset if no lines are wanted.
void reply_with_result(const Reply& reply, const client::TaskInfo& task,
                       const std::optional<std::string>& log) {
  JsonWriter json;
  write_task(json, task, reply.now());
  if (!task.has_result) {
    write_logs(json, log == "" ? task.reason : log.value_or(""));
    return reply.exchange->respond(json.response());
  }
  const auto write = [json, log](const Result<client::TaskResult>& found) mutable {
    std::string_view output;
    if (found.ok()) {
      json.bytes("result", found.value().result)
          .text_if_any("resultType", found.value().content_type);
      if (is_utf8(found.value().result)) output = found.value().result;
    } else {  // the result's manager may be down; still report the status
      Problem{found.status()}.write(json.object("resultError")).end();
    }
    write_logs(json, log == "" ? output : log.value_or(""));
    return json.response();
  };
  reply.cluster.contents->admin().task_result(
      task.task, kAskTimeout, [reply, write](Result<client::TaskResult> found) {
        const std::size_t bytes = found.ok() ? found.value().result.size() : 0;
        reply.aside(bytes, std::bind_front(write, std::move(found)));
      });
}

// Answers with a list of one task or none.
Status find_by_key(Call& call, const std::string& queue, const std::string& key) {
  call.fields.require(!queue.empty(), "requestId needs the queue, since each has its own keys");
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().find_key(queue, key, kAskTimeout, [reply = call.reply](const Result<TaskId>& found) {
    if (!reply.passes(found.status())) return;
    if (!found.value()) return reply.exchange->respond(JsonWriter().list("tasks").response());
    reply.cluster.admin().task(found.value(), kAskTimeout,
                               reply.with([reply](JsonWriter& json, const client::TaskInfo& task) {
                                 write_task(json.list("tasks").object(), task, reply.now());
                               }));
  });
  return {};
}

}  // namespace

client::TaskFilter read_filter(Call& call) {
  Fields& fields = call.fields;
  const auto short_text = [&](Fields::Name name) {
    return checked_text(fields, name, fields.word(name));
  };
  const auto ago = [&](Fields::Name name) {
    const auto age = fields.duration(name, kTaskSpanMax);
    return age ? WallTime{call.now().ms - age->count()} : WallTime();
  };
  client::TaskFilter filter;
  filter.newest_first = true;
  filter.type = short_text("type");
  filter.name_has = short_text("name");
  filter.reason_has = fields.word("reason").value_or("");
  if (filter.reason_has.size() > kReasonBytesMax)
    fields.judge("reason", wrong("it has more than 1,024 bytes"));
  filter.reason_like = fields.text("reasonLike");
  if (filter.reason_like && filter.reason_like->size() > 3 * kReasonBytesMax)  // U+FFFD for a byte
    fields.judge("reasonLike", wrong("it is longer than any reason"));
  filter.created_before = ago("olderThan");
  filter.created_after = ago("newerThan");
  filter.attempts_min = fields.number("minAttempts", 0, UINT32_MAX).value_or(0);
  filter.order_key = short_text("orderKey");
  filter.fair_key = short_text("fairKey");
  filter.parent = fields.task("parent");
  return filter;
}

void reply_with_task_page(const Reply& reply, const Result<client::TaskPage>& page) {
  if (!reply.passes(page.status())) return;
  const WallTime now = reply.now();
  JsonWriter json;
  json.list("tasks");
  for (const client::TaskInfo& task : page.value().tasks)
    write_task(json.object(), task, now).end();
  reply.exchange->respond(with_page_end(json, page.value()));
}

Status list_tasks(Call& call) {
  const std::string queue = call.fields.queue().value_or("");
  if (auto key = call.fields.word("requestId"))
    return find_by_key(call, queue, checked_text(call.fields, "requestId", std::move(key)));
  client::TaskFilter filter = read_filter(call);
  read_work_filters(call.fields, filter);
  if (const Field* where = call.fields.find("where", /*as_list=*/true))
    filter.where = call.fields.judged("where", parse_where(*where)).value_or(filter.where);
  const std::vector<std::string> statuses = read_states(call.fields, filter);
  std::optional<client::ErrorGroupId> group;
  if (const auto id = call.fields.word("group"))
    group = call.fields.judged("group", client::parse_error_group_id(*id));
  if (group && filter.states.empty()) filter.states = {TaskState::kDead};
  const Paging paging(call.fields);
  const std::uint32_t preview = call.fields.number("preview", 1, kPreviewBytesMax).value_or(0);
  if (preview != 0 && paging.limit > kPreviewTasksMax)
    call.fields.judge("limit", wrong("with preview it is at most 100"));
  BATON_RETURN_IF_ERROR(call.fields.check());
  const auto on_page = [reply = call.reply, preview](const Result<client::TaskPage>& page) {
    if (!reply.passes(page.status())) return;
    if (preview != 0) return reply_with_previews(reply, page.value(), preview);
    reply_with_task_page(reply, page);
  };
  const auto read = [reply = call.reply, queue, filter](
                        std::uint32_t limit, const std::string& cursor, Duration timeout,
                        client::Admin::Callback<client::TaskPage> done) {
    if (reply.exchange->over()) return;
    reply.cluster.admin().list_tasks(queue, TaskState::kNone, filter, limit, cursor, timeout,
                                     std::move(done));
  };
  const auto keeps = [statuses, group](const client::TaskInfo& task) {
    return (statuses.empty() || has_status(statuses, task)) &&
           (!group || (task.state == TaskState::kDead && group->covers(task)));
  };
  if (statuses.empty() && !group) {
    read(paging.limit, paging.cursor, kAskTimeout, on_page);
  } else {
    client::search_tasks(call.reply.cluster.loop, {paging.limit, kAskTimeout, on_page, read, keeps},
                         paging.cursor);
  }
  return {};
}

void reply_with_task(const Reply& reply, const client::TaskInfo& task, bool with_logs) {
  if (!with_logs) return reply_with_result(reply, task, std::nullopt);
  read_last_lines(reply, task,
                  [reply, task](const std::string& log) { reply_with_result(reply, task, log); });
}

Status show_task(Call& call) {
  const bool with_logs = call.fields.flag("logs").value_or(true);
  BATON_RETURN_IF_ERROR(call.fields.check());
  const Reply& reply = call.reply;
  const auto show = [reply, with_logs, id = call.task] {
    reply.cluster.admin().task(id, kAskTimeout, [=](const Result<client::TaskInfo>& task) {
      if (reply.passes(task.status())) reply_with_task(reply, task.value(), with_logs);
    });
  };
  const Millis wait = preferred_wait_of(call.request());
  if (wait > Millis(0)) {
    const auto stop = [reply] {
      reply.exchange->refuse({{ErrorCode::kUnavailable, "the manager is stopping"}});
    };
    reply.exchange->hooks = {.on_gone = [] {}, .on_closing = stop};
  }
  await_end(reply, call.task, with_logs, reply.cluster.loop.now() + wait, show);
  return {};
}

Status show_history(Call& call) {
  const Paging paging(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().task_history(call.task, paging.limit, paging.cursor, kAskTimeout,
                            call.reply.with(write_history));
  return {};
}

Status explain_task(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().explain_task(call.task, kAskTimeout, call.reply.with(write_explanation));
  return {};
}

Status show_result(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.reply.cluster.contents->admin().task_result(
      call.task, kAskTimeout, [reply = call.reply](Result<client::TaskResult> found) {
        if (!reply.passes(found.status())) return;
        if (found.value().cut) add_header(reply.exchange->headers, "Baton-Result-Cut", "true");
        reply.exchange->respond(
            raw_response(std::move(found.value().result), found.value().content_type));
      });
  return {};
}

Status show_payload(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.reply.cluster.contents->admin().task_payload(call.task, kAskTimeout,
                                                    std::bind_front(reply_with_bytes, call.reply));
  return {};
}

Status show_checkpoint(Call& call) {
  const auto offset = call.fields.long_number("offset", 0, Fields::kExactNumberMax);
  const Token token = call.fields.token();
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.reply.cluster.contents->admin().checkpoint_piece(
      call.task, offset.value_or(0), token, kAskTimeout,
      std::bind_front(reply_with_bytes, call.reply));
  return {};
}

Status show_headers(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.reply.cluster.contents->admin().task_content(call.task, /*bytes_max=*/1, kAskTimeout,
                                                    call.reply.with(write_task_headers));
  return {};
}

}  // namespace baton::http

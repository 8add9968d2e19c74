// Handlers for workers: listing them, changing an agent's state, and migrating a task between agents.

#include <algorithm>
#include <cctype>
#include <memory>

#include "client/admin/migration.h"
#include "common/base/agent_rules.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/input.h"
#include "gateway/http/api/task_fields.h"
#include "gateway/http/api/task_json.h"

namespace baton::http {
namespace {

std::string_view state_of(const client::ConsumerInfo& worker) {
  // An HTTP worker can be busy without a connection.
  if (worker.claims > 0 && (worker.connected || worker.bearer)) return "busy";
  return worker.connected ? "idle" : "away";
}

void write_words(JsonWriter& json, JsonWriter::Key key, const std::vector<std::string>& words) {
  json.list(key);
  for (const std::string& word : words) json.text({}, word);
  json.end();
}

void write_agent(JsonWriter& json, const client::ConsumerInfo& worker, const AgentInfo& agent) {
  std::string status(to_string(agent.state));
  for (char& c : status) c = static_cast<char>(std::toupper(c));
  // The ledger's count of claims is newer than the last heartbeat.
  const std::uint32_t slots = agent.profile.slots;
  const std::uint32_t taken =
      agent.state == AgentState::kOffline ? slots : std::min(slots, worker.claims);
  json.text("workerId", worker.name)
      .text_if_any("session", worker.session ? to_string(worker.session) : "")
      .flag("agent", true)
      .text("status", status)
      .text("state", to_string(agent.state))
      .number("slots", slots)
      .number("freeSlots", slots - taken)
      .number("withoutRoom", agent.without_room)
      .number("cpuPercent", agent.load.cpu_percent)
      .number("memoryPercent", agent.load.memory_percent);
  write_words(json, "labels", agent.profile.labels);
  write_words(json, "types", agent.profile.types);
}

void write_held(JsonWriter& json, const client::HeldTask& task, bool of_agent) {
  json.id("taskId", task.task.value())
      .text("queue", task.queue)
      .seconds("heldFor", task.held)
      .seconds("leaseLeft", task.lease_left)
      .text_if_any("taskName", task.name)
      .text_if_any("taskType", task.type);
  if (!of_agent) return;
  json.number("priority", task.priority)
      .number("percent", task.percent)
      .text_if_any("progress", task.progress)
      .flag("migrating", task.migrating)
      .text_if_any("migratingTo", task.migrating_to);
}

void write_profile(JsonWriter& json, const client::WorkerProfile& profile) {
  json.text_if_any("host", profile.host).text_if_any("software", profile.software);
  if (profile.concurrency != 0) json.number("concurrency", profile.concurrency);
  json.list("serves");
  for (const client::ServedQueue& queue : profile.queues) {
    write_words(json.object().text("queue", queue.name), "types", queue.types);
    json.flag("anyType", queue.any_type).end();
  }
  json.end();
}

Result<client::ServedQueue> read_served_queue(Fields fields) {
  client::ServedQueue queue{fields.queue().value_or(""), fields.texts("types", kBatchItemsMax),
                            fields.flag("anyType").value_or(false)};
  fields.require(!queue.name.empty(), "queue is required");
  BATON_RETURN_IF_ERROR(fields.check());
  return queue;
}

JsonWriter& write_consumer(JsonWriter& json, const client::ConsumerInfo& worker) {
  if (worker.agent) {
    write_agent(json, worker, *worker.agent);
  } else {
    json.text("workerId", to_string(worker.session)).text("state", state_of(worker));
  }
  json.text("name", worker.name)
      .text("manager", worker.manager)
      .text("protocol", worker.bearer ? "http" : "native")
      .number("claims", worker.claims)
      .seconds("silentFor", worker.silent);
  if (worker.has_left) json.flag("left", true);
  if (worker.profile) write_profile(json, *worker.profile);
  write_words(json, "queues", worker.queues);
  json.list("tasks");
  for (const client::HeldTask& task : worker.held) {
    write_held(json.object(), task, worker.agent.has_value());
    json.end();
  }
  return json.end();
}

void write_workers(JsonWriter& json, const client::ConsumerPage& page) {
  json.list("workers");
  for (const client::ConsumerInfo& worker : page.consumers)
    write_consumer(json.object(), worker).end();
  json.end().text_if_any("next", page.next);
}

void reply_with_agent(const Reply& reply, const std::string& name) {
  const auto on_page = [reply, name](const Result<client::ConsumerPage>& page) {
    if (!reply.passes(page.status())) return;
    if (page.value().consumers.empty())
      return reply.exchange->refuse(
          {{ErrorCode::kNotFound, "there is no agent " + in_quotes(name)}});
    const client::ConsumerInfo& worker = page.value().consumers.front();
    JsonWriter json;
    write_consumer(json, worker)
        .text_if_any("note", client::room_note(worker.agent.value_or(AgentInfo())));
    reply.exchange->respond(json.response());
  };
  reply.cluster.admin().list_agents(name, 1, "", kAskTimeout, on_page);
}

}  // namespace

Status list_workers(Call& call) {
  const Paging paging(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().list_consumers(paging.limit, paging.cursor, kAskTimeout,
                              call.reply.with(write_workers));
  return {};
}

Status announce_worker(Call& call) {
  constexpr std::size_t kNamesBytesMax = std::size_t{48} << 10;
  Fields& fields = call.fields;
  const auto short_text = [&](Fields::Name name) {
    return checked_text(fields, name, fields.text(name));
  };
  const std::string name = checked_text(fields, "worker", fields.word("worker"));
  std::optional profile =
      client::WorkerProfile{short_text("host"), short_text("software"),
                            fields.number("concurrency", 0, UINT32_MAX).value_or(0)};
  fields.require(!name.empty(), "worker is required: the name with which it claims tasks");
  fields.require(fields.find("serves") == nullptr, "serves must be one list of objects");
  fields.require(!call.list || call.list->size() <= kSessionLinesMax, "serves has over 64 queues");
  std::size_t bytes = 0;
  for (std::vector<Field>& members : call.list ? *call.list : call.list.emplace()) {
    auto queue = fields.judged("serves", read_served_queue(Fields(std::move(members))));
    if (!queue) break;
    bytes += queue->name.size();
    for (const std::string& type : queue->types) bytes += type.size();
    profile->queues.push_back(std::move(*queue));
  }
  // A larger frame would be refused without a word about its cause.
  fields.require(bytes <= kNamesBytesMax, "the names in serves have over 48 KiB together");
  if (fields.flag("leaving").value_or(false)) profile.reset();
  BATON_RETURN_IF_ERROR(fields.check());
  BATON_RETURN_IF_ERROR(call.reply.cluster.check_center());
  call.admin().announce_worker(name, std::move(profile), kAskTimeout, call.reply.with_nothing());
  return {};
}

Status set_worker(Call& call, AgentAction action) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().set_agent(call.name, action, kAskTimeout,
                         [reply = call.reply, name = call.name](const Status& status) {
                           if (reply.passes(status)) reply_with_agent(reply, name);
                         });
  return {};
}

Status migrate_task(Call& call) {
  Fields& fields = call.fields;
  client::MigrateOptions options{.to = fields.word("to").value_or(""),
                                 .now = fields.flag("now").value_or(false)};
  if (!options.to.empty()) fields.judge("to", validate_agent_name(options.to));
  if (const auto token = fields.word("token"))
    options.token = fields.judged("token", parse_token(*token)).value_or(Token());
  const Millis wait = fields.duration("wait", kWaitMax).value_or(Millis(0));
  BATON_RETURN_IF_ERROR(fields.check());
  const auto answer = [reply = call.reply](const Status& status,
                                           const client::Migration& migration) {
    if (!reply.passes(status)) return;
    JsonWriter json;
    reply.exchange->respond(
        write_task(json, migration.task(), reply.now()).response(migration.pending() ? 202 : 200));
  };
  const auto migration = std::make_shared<client::Migration>(call.reply.cluster.loop, call.admin(),
                                                             kAskTimeout, answer);
  // The hook owns the migration, so that the watching ends with the exchange.
  Exchange::Hooks& hooks = call.reply.exchange->hooks;
  hooks.on_closing = [migration] { migration->stop_waiting(); };
  if (wait > Millis(0)) hooks.on_gone = [] {};
  migration->start(call.task, std::move(options), wait);
  return {};
}

}  // namespace baton::http

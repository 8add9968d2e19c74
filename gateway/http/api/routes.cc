#include "gateway/http/api/routes.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "common/base/agent_rules.h"
#include "common/base/limits.h"
#include "common/base/text/plain_text.h"
#include "common/base/topic_rules.h"
#include "common/net/tls/secret.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/input.h"
#include "gateway/http/log_in.h"
#include "openapi.h"
#include "version.h"

namespace baton::http {
namespace {

Status list_routes(Call& call);

Status show_document(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  std::string document = kOpenApi;
  document.insert(document.find(R"(/api/v1")"), call.request().prefix.value_or(""));  // "servers"
  call.reply.exchange->respond({200, kJsonType, std::move(document)});
  return {};
}

Status show_info(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  const OwnManager& manager = call.reply.cluster.manager;
  JsonWriter json;
  json.text("version", kVersion)
      .number("payloadBytesMax", manager.payload_bytes_max)
      .text_if_any("manager", manager.name())
      .text_if_any("chaos", manager.chaos);
  if (const auto away = manager.center_away_for())
    json.seconds("centerAwayFor", std::chrono::floor<Millis>(*away));
  if (manager.refuses_tasks()) json.flag("refusesTasks", true);
  if (const std::uint64_t files = manager.dropped_writes(); files > 0)
    json.number("droppedWrites", files);
  call.reply.exchange->respond(json.response());
  return {};
}

void write_caller(JsonWriter& json, const client::UserInfo& user) {
  json.text_if_any("user", user.name).text("shown", user.shown);
  for (const client::SecretInfo& secret : user.secrets)
    json.text("secretId", secret.id).time("expiresAt", secret.expires);
  json.list("allow");
  for (const std::string& right : user.allow) json.text({}, right);
}

Status show_caller(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().who_am_i(kAskTimeout, call.reply.with(write_caller));
  return {};
}

Status keep_log_in(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  const Result<std::string> secret = parse_secret(bearer_secret(call.request()));
  if (!secret.ok()) return wrong("Authorization: Bearer: " + secret.status().message());
  set_cookie(*call.reply.exchange, secret.value());
  return show_caller(call);
}

// It needs no log-in, and so has no Call.
void log_out(Exchange& exchange) {
  exchange.request.body.clear();
  Result<Input> input = read_input(exchange.request);
  const Status known =
      input.ok() ? Fields(std::move(input.value().fields)).check() : input.status();
  if (!known.ok()) return exchange.refuse({known});
  set_cookie(exchange, "");
  exchange.respond({204});
}

template <auto handle, auto action>
Status with_action(Call& call) {
  return handle(call, action);
}

struct Route {
  std::string_view method;
  std::string_view pattern;
  Status (*handle)(Call&);
};

// The most frequent routes come first.
constexpr Route kRoutes[] = {
    {"POST", "/tasks", create_tasks},
    {"POST", "/operations", run_operations},
    {"POST", "/claims", claim_from_queues},
    {"POST", "/queues/{queue}/claims", claim_tasks},
    {"POST", "/tasks/{id}/claims/{token}/complete", complete_claim},
    {"POST", "/tasks/{id}/claims/{token}/heartbeat", with_action<operate_on_claim, read_heartbeat>},
    {"POST", "/tasks/{id}/claims/{token}/progress", with_action<operate_on_claim, read_progress>},
    {"POST", "/tasks/{id}/claims/{token}/checkpoint",
     with_action<operate_on_claim, read_checkpoint>},
    {"POST", "/tasks/{id}/claims/{token}/fail", with_action<operate_on_claim, read_fail>},
    {"POST", "/tasks/{id}/claims/{token}/release", with_action<operate_on_claim, read_release>},

    {"GET", "/tasks", list_tasks},
    {"GET", "/tasks/{id}", show_task},
    {"GET", "/tasks/{id}/history", show_history},
    {"GET", "/tasks/{id}/explain", explain_task},
    {"GET", "/tasks/{id}/result", show_result},
    {"GET", "/tasks/{id}/payload", show_payload},
    {"GET", "/tasks/{id}/checkpoint", show_checkpoint},
    {"GET", "/tasks/{id}/workflow", show_workflow},
    {"GET", "/tasks/{id}/headers", show_headers},
    {"GET", "/tasks/{id}/logs", show_log},
    {"GET", "/calls", list_calls},

    {"DELETE", "/tasks/{id}", delete_task},
    {"POST", "/tasks/{id}/retry", retry_task},
    {"POST", "/tasks/{id}/cancel", with_action<act_on_task, TaskAction::kCancel>},
    {"POST", "/tasks/{id}/redrive", with_action<act_on_task, TaskAction::kRedrive>},
    {"POST", "/tasks/{id}/discard", with_action<act_on_task, TaskAction::kDiscard>},
    {"POST", "/tasks/{id}/resume", with_action<act_on_task, TaskAction::kResume>},
    {"POST", "/tasks/{id}/complete", with_action<act_on_task, TaskAction::kComplete>},
    {"POST", "/tasks/{id}/kill", with_action<act_on_task, TaskAction::kKill>},
    {"POST", "/tasks/{id}/run-now", with_action<act_on_task, TaskAction::kRunNow>},
    {"POST", "/tasks/{id}/migrate", migrate_task},
    {"POST", "/tasks/{id}/signals/{signal}", signal_task},
    {"POST", "/tasks/{id}/messages/{message}", message_task},
    {"POST", "/tasks/{id}/request-cancel", with_action<act_on_task, TaskAction::kRequestCancel>},
    {"POST", "/actions", act_on_tasks},

    {"GET", "/dead", list_dead},
    {"GET", "/dead/reasons", list_dead_reasons},
    {"GET", "/dead/groups", list_dead_groups},
    {"POST", "/dead/notices", take_death_notice},
    {"POST", "/dead/redrive", with_action<act_on_dead, TaskAction::kRedrive>},
    {"POST", "/dead/discard", with_action<act_on_dead, TaskAction::kDiscard>},

    {"GET", "/queues", list_queues},
    {"GET", "/queues/{queue}", show_queue},
    {"PATCH", "/queues/{queue}", set_queue},
    {"DELETE", "/queues/{queue}", remove_queue},
    {"POST", "/queues/{queue}/pause", pause_queue},
    {"POST", "/queues/{queue}/resume", resume_queue},
    {"POST", "/queues/{queue}/purge", purge_queue},
    {"GET", "/past", show_past},
    {"GET", "/types", list_types},

    {"GET", "/schedules", list_schedules},
    {"GET", "/schedules/{schedule}", show_schedule},
    {"PUT", "/schedules/{schedule}", set_schedule},
    {"DELETE", "/schedules/{schedule}",
     with_action<change_schedule, client::ScheduleAction::kRemove>},
    {"POST", "/schedules/{schedule}/pause",
     with_action<change_schedule, client::ScheduleAction::kPause>},
    {"POST", "/schedules/{schedule}/resume",
     with_action<change_schedule, client::ScheduleAction::kResume>},
    {"POST", "/schedules/{schedule}/run", run_schedule},

    // A name with slashes makes a path fit several of these, so the longer patterns come first.
    {"GET", "/topics/{topic}/entities/{entity}", show_entity},
    {"PUT", "/topics/{topic}/entities/{entity}", set_entity},
    {"DELETE", "/topics/{topic}/entities/{entity}", delete_entity},
    {"POST", "/topics/{topic}/subscriptions/{queue}/seek", seek_subscription},
    {"PUT", "/topics/{topic}/subscriptions/{queue}", subscribe_queue},
    {"DELETE", "/topics/{topic}/subscriptions/{queue}", unsubscribe_queue},
    {"POST", "/topics/{topic}/events", publish_events},
    {"GET", "/topics/{topic}/events", read_topic},
    {"GET", "/topics/{topic}", show_topic},
    {"PATCH", "/topics/{topic}", set_topic},
    {"DELETE", "/topics/{topic}", remove_topic},
    {"GET", "/topics", list_topics},
    {"POST", "/topics", create_topic},

    {"GET", "/exchanges", show_exchanges},
    {"GET", "/exchanges/{exchange}", show_exchanges},

    {"GET", "/events", stream_events},
    {"GET", "/events/past", list_past_events},
    {"GET", "/workers", list_workers},
    {"POST", "/workers/announce", announce_worker},
    {"POST", "/workers/{agent}/drain", with_action<set_worker, AgentAction::kDrain>},
    {"POST", "/workers/{agent}/overload", with_action<set_worker, AgentAction::kOverload>},
    {"POST", "/workers/{agent}/recover", with_action<set_worker, AgentAction::kRecover>},
    {"GET", "/status", show_status},
    {"GET", "/managers", list_managers},
    {"DELETE", "/managers/{name}", remove_manager},
    {"GET", "/shards", list_shards},
    {"GET", "/center", show_center},
    {"GET", "/centers", list_centers},
    {"GET", "/audit", show_audit},
    {"GET", "/whoami", show_caller},
    {"POST", "/login", keep_log_in},
    {"POST", "/logout", nullptr},  // see log_out()
    {"GET", "/info", show_info},
    {"GET", "/openapi.json", show_document},
    {"GET", "/", list_routes},
};

Status list_routes(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  JsonWriter json;
  json.list("routes");
  for (const Route& route : kRoutes)
    json.text({}, std::string(route.method) + " " + std::string(route.pattern));
  call.reply.exchange->respond(json.response());
  return {};
}

// A proxy may have decoded the %2F in a name.
enum class Names : std::uint8_t { kOneSegment, kWithSlashes };

// Removes and returns the part of `path` that stands for `wanted`, which `rest` follows in the
// pattern.
std::string_view take_part(std::string_view& path, std::string_view wanted, std::string_view rest,
                           Names names) {
  constexpr std::string_view kWithSlashes[] = {"{queue}",    "{name}",   "{topic}",   "{entity}",
                                               "{exchange}", "{signal}", "{message}", "{schedule}"};
  if (names == Names::kOneSegment || std::ranges::count(kWithSlashes, wanted) == 0)
    return take_until(path, '/');
  if (path.ends_with('/')) path.remove_suffix(1);
  std::size_t length = rest.empty() ? path.size() : path.rfind('/');
  // Before another name, it ends at the first word that may stand between the two.
  if (const std::size_t other = rest.find('{'); other != std::string_view::npos)
    length = path.find(std::string("/").append(rest.substr(0, other)));
  const std::string_view name = path.substr(0, length);
  path.remove_prefix(std::min(name.size() + 1, path.size()));
  return name;
}

// A "/" at the end makes no difference.
bool matches(std::string_view pattern, std::string_view path, Names names) {
  while (!pattern.empty() || !path.empty()) {
    const std::string_view wanted = take_until(pattern, '/');
    const std::string_view given = take_part(path, wanted, pattern, names);
    if (wanted.starts_with('{') ? given.empty() : wanted != given) return false;
  }
  return true;
}

// "GET /queues/mail/pause" is the wrong method, unless a proxy says that it has rewritten the path.
Names names_in(std::string_view path, const Request& request) {
  const auto fits = [&](const Route& route) {
    return matches(route.pattern, path, Names::kOneSegment);
  };
  return !request.prefix && std::ranges::any_of(kRoutes, fits) ? Names::kOneSegment
                                                               : Names::kWithSlashes;
}

Result<TaskId> task_in_path(std::string_view given) {
  Result<TaskId> task = parse_task_id(given);
  if (task.ok() || given.find_first_not_of("0123456789") != std::string_view::npos) return task;
  return Status(ErrorCode::kNotFound, "no task has this id");
}

Status read_path(std::string_view pattern, std::string_view path, Names names, Call& call) {
  while (!pattern.empty()) {
    const std::string_view wanted = take_until(pattern, '/');
    const std::string_view given = take_part(path, wanted, pattern, names);
    if (wanted == "{id}") {
      BATON_ASSIGN_OR_RETURN(call.task, task_in_path(given));
    } else if (wanted == "{token}") {
      BATON_ASSIGN_OR_RETURN(call.token, parse_token(given));
    } else if (wanted == "{agent}") {
      call.name = percent_decoded(given, false);
      BATON_RETURN_IF_ERROR(validate_agent_name(call.name));
    } else if (wanted == "{topic}") {
      call.topic = percent_decoded(given, false);
      BATON_RETURN_IF_ERROR(validate_topic_name(call.topic));
    } else if (wanted == "{entity}") {
      call.name = percent_decoded(given, false);
      BATON_RETURN_IF_ERROR(validate_entity(call.name));
    } else if (wanted == "{exchange}") {
      call.name = percent_decoded(given, false);
      BATON_RETURN_IF_ERROR(validate_exchange_name(call.name));
    } else if (wanted == "{signal}" || wanted == "{message}" || wanted == "{schedule}") {
      call.name = percent_decoded(given, false);
    } else if (wanted.starts_with('{')) {
      call.name = percent_decoded(given, false);
      BATON_RETURN_IF_ERROR(wanted == "{queue}" ? validate_queue_name(call.name)
                                                : validate_manager_name(call.name));
    }
  }
  return {};
}

bool takes_list(const Route& route) {
  return route.handle == create_tasks || route.handle == publish_events ||
         route.handle == run_operations || route.handle == announce_worker;
}

// PHP writes an object without fields as []. Where a list may come, only the query can tell. Where
// no fields mean all tasks, it is more likely a list of ids that came out empty.
bool means_no_fields(const Input& input, const Route& route) {
  if (!input.list || !input.list->empty()) return false;
  if (route.pattern.starts_with("/dead/") || route.handle == purge_queue) return false;
  const auto of_one_task = [](const Field& field) {
    constexpr std::string_view kOfList[] = {"queue", "producer", "seq", "resolvedBelow", "repeat"};
    return std::ranges::count(kOfList, field.name) == 0;
  };
  return !takes_list(route) || std::ranges::any_of(input.fields, of_one_task);
}

// Returns true if only the center can answer, and the caller has not asked to wait. What concerns one
// task may wait for its end or for its log, and topics are read without the center.
// The list of centers and the status have an answer without it.
bool is_question_to_center(const Route& route) {
  return route.method == "GET" && !route.pattern.starts_with("/tasks/") &&
         !route.pattern.starts_with("/topics") && route.handle != stream_events &&
         route.handle != show_info && route.handle != show_caller && route.handle != list_centers &&
         route.handle != show_status && route.handle != show_document &&
         route.handle != list_routes;
}

Status run(const Route& route, std::string_view path, Names names, Reply reply,
           Result<Input> read) {
  BATON_ASSIGN_OR_RETURN(Input input, std::move(read));
  if (means_no_fields(input, route)) {
    input.list.reset();
    input.has_body = false;
  }
  // A client makes such a path of .../entities/.. before it sends it.
  if (route.handle == remove_topic && path.ends_with('/'))
    return {ErrorCode::kNotFound, "to remove the whole topic, leave out the / at the end"};
  if (input.list && !takes_list(route)) return wrong("the body must be an object, not a list");
  Call call{std::move(reply), Fields(std::move(input.fields)), std::move(input.list),
            input.has_body, std::move(input.value)};
  BATON_RETURN_IF_ERROR(read_path(route.pattern, path, names, call));
  if (is_question_to_center(route)) BATON_RETURN_IF_ERROR(call.reply.cluster.check_center());
  return route.handle(call);
}

Result<Input> input_for(const Route& route, const Request& request) {
  if (route.handle == signal_task || route.handle == message_task) return read_value_input(request);
  if (route.handle == announce_worker) return read_input(request, "serves");
  return read_input(request, route.handle == run_operations ? "operations" : "");
}

void read_and_run(const Route& route, std::string_view path, Names names, const Reply& reply) {
  const auto then = [&route, path, names, reply](Result<Input> read) {
    if (const Status status = run(route, path, names, reply, std::move(read)); !status.ok())
      reply.exchange->refuse({status});
  };
  Request& request = reply.exchange->request;
  const std::size_t bytes = request.body.size();
  if (bytes <= kLoopBytesMax) return then(input_for(route, request));
  Request own;
  own.query = request.query;
  own.headers = request.headers;
  own.body = std::move(request.body);
  reply.exchange->aside(
      bytes, [own = std::move(own), &route] { return input_for(route, own); }, then);
}

}  // namespace

bool serve_api(const ExchangePtr& exchange, const std::function<Cluster*()>& log_in) {
  std::string_view path = exchange->request.path;
  if (!path.starts_with("/api")) return false;
  path.remove_prefix(path.starts_with("/api/v1") ? 7 : 4);
  std::string_view method = exchange->request.method;
  if (method == "HEAD") method = "GET";
  const Names names = names_in(path, exchange->request);
  for (const Route& route : kRoutes) {
    if (route.method != method || !matches(route.pattern, path, names)) continue;
    if (route.handle == nullptr) {
      log_out(*exchange);
    } else if (Cluster* cluster = log_in()) {
      read_and_run(route, path, names, {*cluster, exchange});
    }
    return true;
  }
  std::string allowed;
  for (const Route& route : kRoutes) {
    if (matches(route.pattern, path, names))
      allowed.append(route.method).append(route.method == "GET" ? ", HEAD, " : ", ");
  }
  if (!allowed.empty()) exchange->respond(other_method(method, allowed + "OPTIONS"));
  return !allowed.empty();
}

Response other_method(std::string_view method, std::string_view allowed) {
  Response response{204};
  if (method != "OPTIONS") {
    response = Problem{wrong("this path does not take " + in_quotes(method)),
                       "Use one of " + std::string(allowed) + ".", 405}
                   .response();
  }
  add_header(response.headers, "Allow", allowed);
  return response;
}

}  // namespace baton::http

#include "gateway/http/api/routes.h"

#include <string>
#include <utility>

#include "common/base/agent_rules.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/input.h"
#include "openapi.h"
#include "version.h"

namespace baton::http {
namespace {

Status list_routes(Call& call);

Status show_document(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.reply.exchange->respond({200, kJsonType, kOpenApi});
  return {};
}

Status show_info(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.reply.exchange->respond(JsonWriter()
                                   .text("version", kVersion)
                                   .number("payloadBytesMax", call.reply.cluster.payload_bytes_max)
                                   .response());
  return {};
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
    {"POST", "/queues/{queue}/claims", claim_tasks},
    {"POST", "/tasks/{id}/claims/{token}/complete", complete_claim},
    {"POST", "/tasks/{id}/claims/{token}/heartbeat", renew_claim},
    {"POST", "/tasks/{id}/claims/{token}/progress", save_progress},
    {"POST", "/tasks/{id}/claims/{token}/checkpoint", save_checkpoint},
    {"POST", "/tasks/{id}/claims/{token}/fail", fail_claim},
    {"POST", "/tasks/{id}/claims/{token}/release", release_claim},

    {"GET", "/tasks", list_tasks},
    {"GET", "/tasks/{id}", show_task},
    {"GET", "/tasks/{id}/history", show_history},
    {"GET", "/tasks/{id}/explain", explain_task},
    {"GET", "/tasks/{id}/result", show_result},
    {"GET", "/tasks/{id}/payload", show_payload},
    {"GET", "/tasks/{id}/logs", show_log},

    {"DELETE", "/tasks/{id}", delete_task},
    {"POST", "/tasks/{id}/retry", retry_task},
    {"POST", "/tasks/{id}/cancel", with_action<act_on_task, TaskAction::kCancel>},
    {"POST", "/tasks/{id}/redrive", with_action<act_on_task, TaskAction::kRedrive>},
    {"POST", "/tasks/{id}/discard", with_action<act_on_task, TaskAction::kDiscard>},
    {"POST", "/tasks/{id}/resume", with_action<act_on_task, TaskAction::kResume>},
    {"POST", "/tasks/{id}/complete", with_action<act_on_task, TaskAction::kComplete>},
    {"POST", "/tasks/{id}/kill", with_action<act_on_task, TaskAction::kKill>},
    {"POST", "/tasks/{id}/migrate", migrate_task},
    {"POST", "/actions", act_on_tasks},

    {"GET", "/dead", list_dead},
    {"GET", "/dead/reasons", list_dead_reasons},
    {"POST", "/dead/redrive", with_action<act_on_dead, TaskAction::kRedrive>},
    {"POST", "/dead/discard", with_action<act_on_dead, TaskAction::kDiscard>},

    {"GET", "/queues", list_queues},
    {"GET", "/queues/{queue}", show_queue},
    {"PATCH", "/queues/{queue}", set_queue},
    {"DELETE", "/queues/{queue}", remove_queue},
    {"POST", "/queues/{queue}/pause", pause_queue},
    {"POST", "/queues/{queue}/resume", resume_queue},
    {"POST", "/queues/{queue}/purge", purge_queue},

    {"GET", "/events", stream_events},
    {"GET", "/workers", list_workers},
    {"POST", "/workers/{agent}/drain", with_action<set_worker, AgentAction::kDrain>},
    {"POST", "/workers/{agent}/overload", with_action<set_worker, AgentAction::kOverload>},
    {"POST", "/workers/{agent}/recover", with_action<set_worker, AgentAction::kRecover>},
    {"GET", "/managers", list_managers},
    {"DELETE", "/managers/{name}", remove_manager},
    {"GET", "/center", show_center},
    {"GET", "/audit", show_audit},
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

// A "/" at the end makes no difference.
bool matches(std::string_view pattern, std::string_view path) {
  while (!pattern.empty() || !path.empty()) {
    const std::string_view wanted = take_until(pattern, '/');
    const std::string_view given = take_until(path, '/');
    if (wanted.starts_with('{') ? given.empty() : wanted != given) return false;
  }
  return true;
}

Status read_path(std::string_view pattern, std::string_view path, Call& call) {
  while (!pattern.empty()) {
    const std::string_view wanted = take_until(pattern, '/');
    const std::string_view given = take_until(path, '/');
    if (wanted == "{id}") {
      BATON_ASSIGN_OR_RETURN(call.task, parse_task_id(given));
    } else if (wanted == "{token}") {
      BATON_ASSIGN_OR_RETURN(call.token, parse_token(given));
    } else if (wanted == "{agent}") {
      call.name = percent_decoded(given, false);
      BATON_RETURN_IF_ERROR(validate_agent_name(call.name));
    } else if (wanted.starts_with('{')) {
      call.name = percent_decoded(given, false);
      BATON_RETURN_IF_ERROR(wanted == "{queue}" ? validate_queue_name(call.name)
                                                : validate_manager_name(call.name));
    }
  }
  return {};
}

Status run(const Route& route, std::string_view path, Reply reply) {
  BATON_ASSIGN_OR_RETURN(Input input, read_input(reply.exchange->request));
  if (input.list && route.handle != create_tasks)
    return wrong("the body must be an object, not a list");
  Call call{std::move(reply), Fields(std::move(input.fields)), std::move(input.list)};
  BATON_RETURN_IF_ERROR(read_path(route.pattern, path, call));
  return route.handle(call);
}

}  // namespace

bool serve_api(Cluster& cluster, const ExchangePtr& exchange) {
  std::string_view path = exchange->request.path;
  if (!path.starts_with("/api")) return false;
  path.remove_prefix(path.starts_with("/api/v1") ? 7 : 4);
  std::string_view method = exchange->request.method;
  if (method == "HEAD") method = "GET";
  for (const Route& route : kRoutes) {
    if (route.method != method || !matches(route.pattern, path)) continue;
    if (const Status status = run(route, path, {cluster, exchange}); !status.ok())
      exchange->refuse({status});
    return true;
  }
  std::string allowed;
  for (const Route& route : kRoutes) {
    if (matches(route.pattern, path))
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

#include "gateway/http/site.h"

#include <algorithm>
#include <utility>

#include "common/base/text/plain_text.h"
#include "gateway/http/api/routes.h"
#include "gateway/http/log_in.h"

namespace baton::http {
namespace {

// Uses the format of the Kubernetes /readyz endpoint.
Response readiness_of(const std::vector<ReadyCheck>& checks, bool verbose) {
  Response response{200, kTextType};
  for (const ReadyCheck& check : checks) {
    if (!check.problem.empty()) {
      response.status = 503;
      response.body += "[-]" + check.name + " failed: " + check.problem + "\n";
    } else if (verbose) {
      response.body += "[+]" + check.name + " ok\n";
    }
  }
  response.body += response.status == 200 ? "ok\n" : "not ready\n";
  return response;
}

void respond_to_reads(Exchange& exchange, Response response) {
  const std::string& method = exchange.request.method;
  exchange.respond(method == "GET" || method == "HEAD"
                       ? std::move(response)
                       : other_method(method, "GET, HEAD, OPTIONS"));
}

}  // namespace

Result<std::unique_ptr<Site>> Site::open(Loop& loop, Logger& logger, const DoorOptions& options) {
  std::unique_ptr<Site> site(new Site(options));
  BATON_ASSIGN_OR_RETURN(site->guard_, Guard::make(options.names, options.origins));
  if (options.manager) site->clusters_.emplace(loop, logger, *options.manager, options.gate);
  return site;
}

Response Site::readiness(const Request& request, bool draining) const {
  std::vector<ReadyCheck> checks = options_.checks ? options_.checks() : std::vector<ReadyCheck>();
  if (std::ranges::count(checks, "draining", &ReadyCheck::name) == 0)
    checks.push_back({"draining", draining ? "this daemon was told to stop" : ""});
  for (std::string_view query = request.query; !query.empty();) {
    std::string_view value = take_until(query, '&');
    if (take_until(value, '=') != "exclude") continue;
    const std::string list = percent_decoded(value, /*plus_is_space=*/true);
    for (std::string_view names = list; !names.empty();) {
      const std::string_view name = trimmed(take_until(names, ','));
      std::erase_if(checks, [name](const ReadyCheck& check) { return check.name == name; });
    }
  }
  return readiness_of(checks, request.query.find("verbose") != std::string::npos);
}

Result<Caller> Site::log_in(const Exchange& exchange) const {
  if (options_.gate == nullptr) return Caller::anybody();
  return options_.gate->log_in(shown_by(exchange), exchange.remote_host);
}

void Site::serve_metrics(Exchange& exchange) const {
  const Result<Caller> caller = log_in(exchange);
  if (!caller.ok()) return refuse_log_in(exchange, caller.status());
  if (options_.gate != nullptr && !caller.value().rights->has_metrics()) {
    if (Status allowed = options_.gate->check(caller.value(), permit_for_metrics()); !allowed.ok())
      return exchange.refuse(
          {std::move(allowed), "The right 'metrics' allows this and nothing else."});
  }
  respond_to_reads(exchange, {200, "text/plain; version=0.0.4; charset=utf-8", options_.metrics()});
}

// Returns null if it has refused the request.
Cluster* Site::cluster_for(Clusters& clusters, const ExchangePtr& exchange) const {
  const Result<Caller> caller = log_in(*exchange);
  const Result<Cluster*> cluster =
      caller.ok() ? clusters.for_caller(caller.value(), exchange) : caller.status();
  if (cluster.ok()) return cluster.value();
  refuse_log_in(*exchange, cluster.status());
  return nullptr;
}

void Site::serve(const ExchangePtr& exchange, bool draining) {
  const Request& request = exchange->request;
  // The probes of load balancers and of Kubernetes have no credentials, and often no TLS.
  if (request.path == "/livez") return respond_to_reads(*exchange, {200, kTextType, "ok\n"});
  if (request.path == "/readyz") return respond_to_reads(*exchange, readiness(request, draining));
  if (Status admitted = exchange->admit(); !admitted.ok())
    return exchange->refuse({std::move(admitted)});
  if (request.path == "/metrics" && options_.metrics) return serve_metrics(*exchange);
  if (request.path == "*") return exchange->respond(other_method(request.method, "OPTIONS"));
  if (!clusters_) {
    return exchange->refuse(
        {{ErrorCode::kNotFound, "a center serves only /livez, /readyz and /metrics"},
         "The API and the page are at the --http address of every manager."});
  }
  if (const auto problem = guard_.admit(*exchange)) return exchange->refuse(*problem);
  if (serve_api(exchange, [&, &clusters = *clusters_] { return cluster_for(clusters, exchange); }))
    return;
  // The files of the page hold no data, and have the form to log in with.
  if (auto file = page_.file_for(request)) return respond_to_reads(*exchange, std::move(*file));
  exchange->refuse({{ErrorCode::kNotFound, "nothing is at " + in_quotes(request.path)},
                    "GET /api/v1 lists the paths. A / inside a name is written %2F."});
}

}  // namespace baton::http

#include "gateway/http/guard.h"

#include <algorithm>

#include <arpa/inet.h>

namespace baton::http {
namespace {

// Returns HOST or HOST:PORT of an origin, without the scheme's default port. Empty if the origin is
// malformed.
std::string_view authority_of(std::string_view origin) {
  const bool secure = origin.starts_with("https://");
  if (!secure && !origin.starts_with("http://")) return {};
  origin.remove_prefix(secure ? 8 : 7);
  const std::string_view usual_port = secure ? ":443" : ":80";
  if (origin.ends_with(usual_port)) origin.remove_suffix(usual_port.size());
  return origin.find_first_of("/*?# ") == std::string_view::npos ? origin : std::string_view();
}

std::string_view without_port(std::string_view host) {
  const std::size_t last = host.find_last_not_of("0123456789");
  if (last != std::string_view::npos && host[last] == ':') host = host.substr(0, last);
  if (host.ends_with('.')) host.remove_suffix(1);
  return host;
}

void allow_origin(Exchange& exchange, std::string_view origin) {
  add_header(exchange.headers, "Access-Control-Allow-Origin", origin);
  add_header(exchange.headers, "Access-Control-Expose-Headers",
             "Location, Retry-After, Preference-Applied, Baton-Result-Cut");
  if (exchange.request.method != "OPTIONS") return;
  add_header(exchange.headers, "Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE");
  add_header(
      exchange.headers, "Access-Control-Allow-Headers",
      "Authorization, Baton-From-Handler, Content-Type, Idempotency-Key, Last-Event-ID, Prefer");
  add_header(exchange.headers, "Access-Control-Max-Age", "600");
}

}  // namespace

Result<Guard> Guard::make(const std::vector<std::string>& names,
                          const std::vector<std::string>& origins) {
  Guard guard;
  for (const std::string& given : names) {
    const std::string name = lower_case(without_port(given));
    if (name.empty() ||
        name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") != std::string::npos) {
      return wrong("--http-name: " + in_quotes(given) +
                   " is not a host name such as baton.example");
    }
    guard.names_.push_back(name);
  }
  for (const std::string& given : origins) {
    std::string origin = lower_case(given);
    if (origin.ends_with('/')) origin.pop_back();
    const std::string_view authority = authority_of(origin);
    if (authority.empty())
      return wrong("--http-origin: " + in_quotes(given) +
                   " is not an origin such as https://app.example");
    guard.origins_.push_back(origin.substr(0, origin.find("//") + 2).append(authority));
  }
  return guard;
}

bool Guard::knows(std::string_view host) const {
  const std::string name(without_port(host));
  in6_addr ignored{};
  if (name.starts_with('[') && name.ends_with(']'))
    return inet_pton(AF_INET6, name.substr(1, name.size() - 2).c_str(), &ignored) == 1;
  return inet_pton(AF_INET, name.c_str(), &ignored) == 1 || std::ranges::count(names_, name) > 0;
}

std::optional<Problem> Guard::admit(Exchange& exchange) const {
  const Request& request = exchange.request;
  const std::string host = lower_case(request.header("host"));
  if (host.empty()) return Problem{wrong("the request has no Host"), "Send a Host header."};
  if (!knows(host)) {
    return Problem{{ErrorCode::kDenied, "this manager is not known as " + in_quotes(host)},
                   "Use its IP address, or start it with --http-name and this name."};
  }
  if (request.find_header("origin") == nullptr) return std::nullopt;
  const std::string origin = lower_case(request.header("origin"));
  if (std::ranges::count(origins_, origin) > 0) {
    allow_origin(exchange, origin);
    return std::nullopt;
  }
  const bool reads =
      request.method == "GET" || request.method == "HEAD" || request.method == "OPTIONS";
  // A proxy may end TLS for us, but anybody on the way can forge a plain page of our name.
  const bool is_own =
      authority_of(origin) == host && (!exchange.has_tls || origin.starts_with("https://"));
  if (reads || is_own) return std::nullopt;
  return Problem{
      {ErrorCode::kDenied, "a page from " + in_quotes(origin) + " may not change anything here"},
      "Start the manager with --http-origin and this origin. A proxy must pass Host on unchanged."};
}

}  // namespace baton::http

#include "gateway/http/log_in.h"

#include <string>

#include "common/base/text/plain_text.h"
#include "common/net/tls/secret.h"

namespace baton::http {
namespace {

// With this prefix, no other host of the domain and no plain page can set it.
constexpr std::string_view kCookieName = "__Host-baton";

std::string_view cookie_secret(const Request& request) {
  for (std::string_view rest = request.header("cookie"); !rest.empty();) {
    std::string_view cookie = trimmed(take_until(rest, ';'));
    if (take_until(cookie, '=') == kCookieName) return cookie;
  }
  return {};
}

}  // namespace

// Any other scheme is meant for a proxy in front.
std::string_view bearer_secret(const Request& request) {
  std::string_view value = trimmed(request.header("authorization"));
  return lower_case(take_until(value, ' ')) == "bearer" ? trimmed(value) : std::string_view();
}

Shown shown_by(const Exchange& exchange) {
  Shown shown = exchange.shown();
  std::string_view secret = bearer_secret(exchange.request);
  if (secret.empty()) secret = cookie_secret(exchange.request);
  if (!secret.empty()) shown.secret_hash = hash_of_secret(secret);
  return shown;
}

void set_cookie(Exchange& exchange, std::string_view secret) {
  add_header(exchange.headers, "Set-Cookie",
             std::string(kCookieName) + "=" + std::string(secret) +
                 "; Path=/; Secure; HttpOnly; SameSite=Strict" +
                 (secret.empty() ? "; Max-Age=0" : ""));
}

void refuse_log_in(Exchange& exchange, const Status& why) {
  const Request& request = exchange.request;
  if (why.code() == ErrorCode::kUnauthenticated && bearer_secret(request).empty() &&
      !cookie_secret(request).empty())
    set_cookie(exchange, "");
  exchange.refuse({why});
}

}  // namespace baton::http

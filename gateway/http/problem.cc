#include "gateway/http/problem.h"

#include <utility>

#include "common/base/text/utf8.h"

namespace baton::http {
namespace {

constexpr std::size_t kDetailBytesMax = 1024;

struct Usual {
  int status;
  std::string_view hint;
};

Usual usual_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::kInvalidArgument:
      return {400, "Correct the request. /api/v1/openapi.json describes every field."};
    case ErrorCode::kUnauthenticated:
      return {
          401,
          "Use https://, and send Authorization: Bearer with a secret from `baton secret add`."};
    case ErrorCode::kDenied:
      return {403, "Ask the operator of this manager."};
    case ErrorCode::kNotFound:
      return {
          404,
          "Check the id or name. A queue's 'keep' setting decides which finished tasks remain."};
    case ErrorCode::kConflict:
      return {409, "Check the current state. The same request will be refused again."};
    case ErrorCode::kClaimSuperseded:
      return {409,
              "Stop working on this task: the claim has ended, and somebody else may have it."};
    case ErrorCode::kTooLarge:
      return {413,
              "The message names the limit. If the request is too large, send less at once, or "
              "store the "
              "data elsewhere and send its address."};
    case ErrorCode::kRetryLater:
      return {429, "Nothing was changed. Wait a moment and try again."};
    case ErrorCode::kUnavailable:
    case ErrorCode::kNotLeader:
    case ErrorCode::kDeadlineExceeded:
      return {503,
              "Try again, here or at another manager. /readyz?verbose shows which check fails."};
    case ErrorCode::kUnsupportedVersion:
      return {501,
              "Upgrade all centers and managers to the same version, and finish the upgrade as "
              "docs/guides/upgrading.md describes."};
    default:
      return {500, "Tell the operator. The daemons' logs have details."};
  }
}

}  // namespace

JsonWriter& Problem::write(JsonWriter& json) const {
  const Usual usual = usual_of(error.code());
  const int told = status != 0 ? status : usual.status;
  json.text("type", "urn:baton:" + std::string(to_string(error.code())))
      .text("title", reason_phrase(told))
      .number("status", static_cast<std::uint64_t>(told))
      .text("code", to_string(error.code()))
      .text("cause", to_string(error.cause()))
      .text("detail", utf8_cut(error.message(), kDetailBytesMax))
      .text("hint", hint.empty() ? usual.hint : hint)
      .flag("retryable", is_retriable(error.code()));
  if (outcome_unknown) json.flag("outcomeUnknown", true);
  return offset ? json.number("offset", *offset) : json;
}

Response Problem::response() const {
  JsonWriter json;
  Response made{status != 0 ? status : usual_of(error.code()).status, "application/problem+json",
                write(json).finish()};
  if (is_retriable(error.code())) add_header(made.headers, "Retry-After", "1");
  if (made.status == 401) add_header(made.headers, "WWW-Authenticate", R"(Bearer realm="baton")");
  return made;
}

Status wrong(std::string sentence) { return {ErrorCode::kInvalidArgument, std::move(sentence)}; }

}  // namespace baton::http

#include "programs/baton/push/post_runner.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "agent/exec/claim_words.h"
#include "agent/exec/command_times.h"
#include "common/base/limits.h"
#include "common/base/queue_settings.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"
#include "programs/baton/push/task_age.h"

namespace baton::push {
namespace {

using std::chrono::seconds;

constexpr long kGone = 410;
constexpr long kTooManyRequests = 429;
constexpr long kBadGateway = 502;
constexpr long kServiceUnavailable = 503;
constexpr long kGatewayTimeout = 504;
// Without Retry-After, a task waits for as long as it is old, which doubles the wait each time.
constexpr seconds kPauseMin{1};
constexpr seconds kPauseMax = std::chrono::minutes(5);
constexpr std::size_t kQuotedBytesMax = 200;

std::string reason_of(const Response& response) {
  if (!response.error.empty()) return visible(response.error);
  std::string reason = "HTTP " + std::to_string(response.status);
  if (response.status / 100 == 3) return reason + ": redirects are not followed";
  std::string quoted = visible(utf8_cut(response.body, kQuotedBytesMax));
  quoted.erase(quoted.find_last_not_of(' ') + 1);
  if (!quoted.empty()) reason += ": " + quoted;
  return reason;
}

// With 502 and 504, a proxy says that it has no response from the service.
bool is_uncertain(const Response& response) {
  if (response.status == 0) return response.was_sent;
  return response.status == kBadGateway || response.status == kGatewayTimeout;
}

}  // namespace

PostRunner::PostRunner(Loop& loop, client::Admin& admin, std::unique_ptr<Poster> poster,
                       Options options, Ended ended)
    : loop_(loop),
      admin_(admin),
      poster_(std::move(poster)),
      options_(std::move(options)),
      ended_(std::move(ended)),
      limits_(loop, admin) {}

void PostRunner::run(client::Claim claim) {
  if (ending_) return claim.release(false);
  const client::Delivery& task = claim.delivery();
  const Token token = task.token;
  ++unreported_;
  limits_.refresh(task.queue);
  auto request =
      poster_->post(webhook_headers(task, options_.keys, loop_.wall_now()), task.payload,
                    [this, claim](Response response) { on_response(claim, std::move(response)); });
  // time_out() destroys the TimeLimit, so it cannot run inside its callback.
  auto limit = std::make_unique<exec::TimeLimit>(loop_, admin_, claim, Duration(0), [this, token] {
    loop_.post([this, token] { time_out(token); });
  });
  posts_.emplace(token, Post{std::move(claim), std::move(request), std::move(limit)});
  loop_.call_after(exec::kReportStartAfter, [this, token] {
    if (const auto post = posts_.find(token); post != posts_.end())
      post->second.claim.report_start();
  });
}

// ---- aborting a request ------------------------------------------------------------------------

void PostRunner::lose(const client::Claim& claim) {
  if (posts_.erase(claim.delivery().token) > 0) release(claim);
}

void PostRunner::end_all() {
  ending_ = true;
  while (!posts_.empty()) abandon(posts_.begin()->first);
}

// The service may go on working on a request that was sent.
void PostRunner::abandon(Token token) {
  const auto post = posts_.extract(token);
  const client::Claim& claim = post.mapped().claim;
  if (!post.mapped().request->was_sent()) return release(claim);
  claim.abandon(reporting(claim, "released"));
}

void PostRunner::release(const client::Claim& claim) {
  claim.release(true, reporting(claim, "released"));
}

// To the user this is a lost claim, as it is if the ledger comes first.
void PostRunner::time_out(Token token) {
  const auto post = posts_.extract(token);
  if (!post) return;
  const client::Claim& claim = post.mapped().claim;
  const Millis limit = post.mapped().time_limit->limit();
  claim.time_out(limit,
                 [limit, report = reporting(claim, "superseded")](client::OperationResult answer) {
                   if (answer.status.ok())
                     answer.status = {ErrorCode::kClaimSuperseded, timeout_reason(limit)};
                   report(answer);
                 });
}

// ---- following the response --------------------------------------------------------------------

void PostRunner::on_response(const client::Claim& claim, Response response) {
  posts_.erase(claim.delivery().token);
  const long status = response.status;
  if (status / 100 == 2) {
    limits_.with_limit(claim.delivery().queue,
                       [this, claim, kept = std::move(response)](std::size_t bytes_max) {
                         ack(claim, kept, bytes_max);
                       });
  } else if (status == kTooManyRequests || status == kServiceUnavailable) {
    put_off(claim, response);
  } else {
    nack(claim, reason_of(response), {.dead = status == kGone, .cut_off = is_uncertain(response)});
  }
}

void PostRunner::ack(const client::Claim& claim, const Response& response, std::size_t bytes_max) {
  exec::RunResult result;
  result.bytes = utf8_cut(response.body, bytes_max);
  result.result_cut = bytes_max > 0 && response.body.size() > bytes_max;
  if (result.result_cut)
    exec::say(claim, "the response is cut to the " + std::to_string(bytes_max) +
                         " bytes that its queue keeps");
  const std::string& type =
      options_.result_type.empty() ? response.content_type : options_.result_type;
  if (!result.bytes.empty() && type.size() <= kTaskTextBytesMax && type == visible(type))
    result.content_type = type;
  claim.ack(result.bytes, result.ack_options(), reporting(claim, "done", result));
}

void PostRunner::put_off(const client::Claim& claim, const Response& response) {
  std::optional<Millis> asked;
  if (response.retry_after > seconds(0)) asked = std::min(response.retry_after, kPostponedAgeMax);
  auto decide = [this, claim, asked, reason = reason_of(response)](seconds age) {
    if (age >= kPostponedAgeMax)
      return nack(claim, reason + "; the task is over a day old", {.delay = asked});
    const Millis delay = asked.value_or(std::clamp(age, kPauseMin, kPauseMax));
    exec::say(claim, reason + "; postponed for " + to_text(delay));
    claim.postpone(delay, reporting(claim, "postponed"));
  };
  find_age(admin_, claim.delivery().task, loop_.wall_now(), std::move(decide));
}

void PostRunner::nack(const client::Claim& claim, const std::string& reason,
                      client::NackOptions options) {
  exec::say(claim, reason + (options.dead ? "; it is dead" : ""));
  claim.nack(reason, options, reporting(claim, "nacked"));
}

client::OperationCallback PostRunner::reporting(const client::Claim& claim, const char* outcome,
                                                exec::RunResult result) {
  return [this, claim, outcome, result = std::move(result)](const client::OperationResult& answer) {
    --unreported_;
    ended_(claim, answer, outcome, result);
  };
}

}  // namespace baton::push

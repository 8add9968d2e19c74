#include "programs/baton/push/post_runner.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "agent/exec/claim_words.h"
#include "agent/exec/command_times.h"
#include "common/base/hashes/hash64.h"
#include "common/base/limits.h"
#include "common/base/messages.h"
#include "common/base/queue_settings.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"
#include "programs/baton/push/task_age.h"

namespace baton::push {
namespace {

using std::chrono::seconds;

constexpr long kUnauthorized = 401;
constexpr long kProxyUnauthorized = 407;
constexpr long kGone = 410;
constexpr long kTooManyRequests = 429;
constexpr long kBadGateway = 502;
constexpr long kServiceUnavailable = 503;
constexpr long kGatewayTimeout = 504;
constexpr std::size_t kQuotedBytesMax = 200;
constexpr std::size_t kErrorBytesMax = 300;

std::string reason_of(const Response& response, const Secrets& secrets) {
  if (response.status == 0) return secrets.quote(response.error, kErrorBytesMax);
  std::string reason = "HTTP " + std::to_string(response.status);
  if (response.status / 100 == 3) return reason + ": redirects are not followed";
  const std::string quoted = secrets.quote(response.body, kQuotedBytesMax);
  if (!quoted.empty()) reason += ": " + quoted;
  return reason;
}

// With 502 and 504, a proxy says that it has no response from the service.
bool is_uncertain(const Response& response) {
  if (response.status == 0) return response.was_sent;
  return response.status == kBadGateway || response.status == kGatewayTimeout;
}

Outcome outcome_of(const Response& response) {
  if (!response.was_sent || response.status == kProxyUnauthorized) return Outcome::kNotSent;
  if (response.status == kTooManyRequests || response.status == kServiceUnavailable)
    return Outcome::kBusy;
  // A token that has expired fails every task. Some proxies report an outage with statuses of their
  // own, such as 521.
  if (is_uncertain(response) || response.status == kUnauthorized ||
      response.status > kGatewayTimeout)
    return Outcome::kDoubtful;
  return response.status / 100 == 2 || response.status == kGone ? Outcome::kAnswered
                                                                : Outcome::kFailed;
}

}  // namespace

PostRunner::PostRunner(Loop& loop, client::Admin& admin, Intake& intake,
                       std::unique_ptr<Poster> poster, Options options, Ended ended)
    : loop_(loop),
      admin_(admin),
      intake_(intake),
      poster_(std::move(poster)),
      options_(std::move(options)),
      ended_(std::move(ended)),
      limits_(loop, admin) {}

void PostRunner::run(client::Claim claim) {
  if (ending_) return claim.release(false);
  const client::Delivery& task = claim.delivery();
  if (const auto delay = brake_.delay(task.failures, loop_.now())) {
    if (!std::exchange(has_told_of_brake_, true))
      print_message("no request has succeeded lately, so retries are held back");
    return give_back(claim, *delay, {});
  }
  if (const auto delay = intake_.pass_over(task.task)) return give_back(claim, *delay, {});
  const Token token = task.token;
  ++unreported_;
  limits_.refresh(task.queue);
  Post post{claim, {}, {}, intake_.begin(task.task), options_.header_file.current()};
  std::vector<std::string> headers = webhook_headers(task, options_.keys, loop_.wall_now());
  post.added->add_to(headers);
  post.request = poster_->post(headers, task.payload, [this, token](Response response) {
    on_response(take_post(token), std::move(response));
  });
  // time_out() destroys the TimeLimit, so it cannot run inside its callback.
  post.time_limit =
      std::make_unique<exec::TimeLimit>(loop_, admin_, claim, Duration(0), [this, token] {
        loop_.post([this, token] {
          if (posts_.contains(token)) time_out(take_post(token));
        });
      });
  posts_.emplace(token, std::move(post));
  loop_.call_after(exec::kReportStartAfter, [this, token] {
    if (const auto open = posts_.find(token); open != posts_.end())
      open->second.claim.report_start();
  });
}

PostRunner::Post PostRunner::take_post(Token token) {
  return std::move(posts_.extract(token).mapped());
}

// ---- aborting a request ------------------------------------------------------------------------

void PostRunner::lose(const client::Claim& claim) {
  if (posts_.erase(claim.delivery().token) == 0) return;
  intake_.drop();
  claim.release(true, reporting(claim, "released"));
}

void PostRunner::end_all() {
  ending_ = true;
  while (!posts_.empty()) abandon(take_post(posts_.begin()->first));
}

// The service may go on working on a request that was sent.
void PostRunner::abandon(const Post& post) {
  Response response = post.request->take_response();
  if (response.status != 0) return on_response(post, std::move(response));
  intake_.drop();
  if (!response.was_sent) return post.claim.release(false, reporting(post.claim, "released"));
  post.claim.abandon(reporting(post.claim, "released"));
}

// To the user this is a lost claim, as it is if the ledger comes first.
void PostRunner::time_out(const Post& post) {
  Response response = post.request->take_response();
  if (!response.was_sent) response.error = "no connection within the task's time limit";
  if (response.status != 0 || !response.was_sent) return on_response(post, std::move(response));
  note_end(post, Outcome::kDoubtful, Millis(0));
  const client::Claim& claim = post.claim;
  const Millis limit = post.time_limit->limit();
  claim.time_out(limit,
                 [limit, report = reporting(claim, "superseded")](client::OperationResult answer) {
                   if (answer.status.ok())
                     answer.status = {ErrorCode::kClaimSuperseded, timeout_reason(limit)};
                   report(answer);
                 });
}

// ---- following the response --------------------------------------------------------------------

void PostRunner::note_end(const Post& post, Outcome outcome, Millis retry_after) {
  if (outcome == Outcome::kAnswered) has_told_of_brake_ = false;
  brake_.end(outcome, post.claim.delivery().failures, loop_.now());
  intake_.end(post.throttled, outcome, retry_after);
}

void PostRunner::on_response(const Post& post, Response response) {
  const client::Claim& claim = post.claim;
  const Outcome outcome = outcome_of(response);
  const Millis retry_after = std::clamp(response.retry_after, seconds(0), kPostponedAgeMax);
  const bool was_endpoint_at_fault = intake_.is_endpoint_at_fault();
  note_end(post, outcome, retry_after);
  if (response.status / 100 == 2) {
    return limits_.with_limit(claim.delivery().queue,
                              [this, claim, kept = std::move(response)](std::size_t bytes_max) {
                                ack(claim, kept, bytes_max);
                              });
  }
  const std::string reason = reason_of(response, post.added->secrets);
  if (outcome == Outcome::kNotSent) {
    exec::say(claim, "not sent: " + reason);
    give_back(claim, intake_.delay(), reporting(claim, can_postpone_ ? "postponed" : "released"));
  } else if (outcome == Outcome::kBusy) {
    put_off(claim, reason, retry_after, !was_endpoint_at_fault);
  } else {
    nack(claim, reason, {.dead = response.status == kGone, .cut_off = is_uncertain(response)});
  }
}

void PostRunner::ack(const client::Claim& claim, const Response& response, std::size_t bytes_max) {
  exec::RunResult result;
  result.bytes = utf8_cut(response.body, bytes_max);
  const bool is_too_long = response.body.size() > bytes_max;
  result.result_cut = bytes_max > 0 && (is_too_long || !response.is_whole);
  if (result.result_cut) {
    exec::say(claim, is_too_long ? "the response is cut to the " + std::to_string(bytes_max) +
                                       " bytes that its queue keeps"
                                 : "the response's body is incomplete");
  }
  const std::string& type =
      options_.result_type.empty() ? response.content_type : options_.result_type;
  if (!result.bytes.empty() && type.size() <= kTaskTextBytesMax && type == visible(type))
    result.content_type = type;
  claim.ack(result.bytes, result.ack_options(), reporting(claim, "done", result));
}

void PostRunner::put_off(const client::Claim& claim, const std::string& reason, Millis retry_after,
                         bool may_fail) {
  std::optional<Millis> asked;
  if (retry_after > Millis(0)) asked = retry_after;
  auto decide = [this, claim, asked, reason, may_fail](seconds age) {
    if (may_fail && age >= kPostponedAgeMax)
      return nack(claim, reason + "; the task is over a day old", {.delay = asked});
    const std::uint64_t random = hash64(claim.delivery().token.value());
    const Millis delay = asked.value_or(intake_.backoff(claim.delivery().task, random));
    exec::say(claim, reason + "; postponed for " + to_text(delay));
    claim.postpone(delay, reporting(claim, "postponed"));
  };
  find_age(admin_, claim.delivery().task, loop_.wall_now(), std::move(decide));
}

// Ends the claim without using an attempt.
void PostRunner::give_back(const client::Claim& claim, Millis delay,
                           client::OperationCallback done) {
  if (!can_postpone_) return claim.release(false, std::move(done));
  claim.postpone(delay, [this, done = std::move(done)](const client::OperationResult& answer) {
    const ErrorCode code = answer.status.code();
    if (code == ErrorCode::kUnsupportedVersion || code == ErrorCode::kInvalidArgument)
      can_postpone_ = false;
    if (done) done(answer);
  });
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

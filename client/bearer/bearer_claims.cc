#include "client/bearer/bearer_claims.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <utility>

#include "client/admin/query_engine.h"
#include "client/bearer/bearer_operations.h"
#include "client/bearer/bearer_session.h"
#include "client/consumer/operations.h"
#include "common/base/hashes/key_hash.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_options.h"

namespace baton::client {
namespace {

constexpr std::size_t kBearerSessionsMax = 4096;
// Beyond this many sessions, idle callers with one name get no further sessions of their own.
constexpr std::size_t kSplitSessionsMax = kBearerSessionsMax / 4;
constexpr std::size_t kWishesMax = 8192;
// An idle session is kept this long, so that a polling consumer stays attached between polls.
constexpr Duration kBearerSessionKept = std::chrono::seconds(60);
// Behind a load balancer, the consumer spends its next few waits at other managers.
constexpr int kWaitsKept = 6;
constexpr Duration kLongestWaitCounted = std::chrono::seconds(60);
constexpr Duration kCheckPatience = std::chrono::seconds(2);
constexpr Duration kNoticePatience = std::chrono::seconds(5);
constexpr Duration kSweepEvery = std::chrono::seconds(5);

Status check_wish(const ClaimWish& wish) {
  if (wish.queues.empty() || wish.queues.size() > kSessionLinesMax)
    return {ErrorCode::kInvalidArgument, "name 1 to 64 queues"};
  for (const std::string& queue : wish.queues) BATON_RETURN_IF_ERROR(validate_queue_name(queue));
  if (wish.tasks_max < 1 || wish.tasks_max > kSessionWindowMax)
    return {ErrorCode::kInvalidArgument, "1 to 1,024 tasks can be claimed at once"};
  if (wish.wait < Duration(0) || wish.wait > kTaskSpanMax)
    return {ErrorCode::kInvalidArgument, "the wait must be between 0 and 10 years"};
  return wish.lease == Millis(0) ? Status() : validate_lease(wish.lease);
}

// How long a task waits after it was granted to a caller that cannot read its checkpoint.
constexpr Millis kUnfitPostponed{5000};

std::string session_key(const ClaimWish& wish) {
  std::string key;
  for (const std::string& queue : wish.queues) key.append(key.empty() ? "" : ",").append(queue);
  if (wish.reads_pieces) key += '+';  // No queue's name has it.
  return key + ' ' + std::to_string(wish.lease.count()) + ' ' + wish.consumer;
}

MonoTime kept_until(const BearerSession& session) {
  const Duration wait = std::min(session.last_wait(), kLongestWaitCounted);
  return session.used_at() + std::max(kBearerSessionKept, kWaitsKept * wait);
}

std::optional<DeathNotice> read_notice(const v1::Answer& answer, std::string_view payload) {
  if (!answer.has_task()) return std::nullopt;
  const v1::TaskInfo& info = answer.task();
  DeathNotice notice;
  notice.task.task = TaskId(info.task());
  notice.task.queue = info.queue();
  notice.task.attempt = info.attempt();
  notice.task.failures = info.failures();
  notice.task.expiries = info.expiries();
  notice.task.created = WallTime{info.created_wall_ms()};
  const std::size_t length =
      payload.size() - std::min<std::size_t>(payload.size(), answer.checkpoint_length());
  notice.task.payload = payload.substr(0, length);
  notice.task.checkpoint = payload.substr(length);
  notice.task.options = from_wire<TaskOptions>(answer.options());
  notice.task.uid_base = answer.uid_base();
  notice.reason = info.reason();
  return notice;
}

// Returns the session with this key, and those that were split off it.
auto sessions_of(const auto& sessions, const std::string& key) {
  return std::ranges::subrange(sessions.lower_bound(key), sessions.lower_bound(key + '\1'));
}

}  // namespace

BearerClaims::BearerClaims(Environment environment)
    : env_(std::make_unique<BearerEnvironment>(BearerEnvironment{std::move(environment)})),
      salt_(env_->random.uuid()),
      call_turns_(env_->loop, [this] { run_calls(); }),
      sweep_turns_(env_->loop, [this] { sweep(); }) {
  const auto answered = [this](OperationCallback done, OperationResult result) {
    if (done) call([done = std::move(done), result = std::move(result)] { done(result); });
  };
  operations_ = std::make_unique<BearerOperations>(*env_, answered);
}

BearerClaims::~BearerClaims() {
  if (checks_) checks_->shutdown();
  if (notices_) notices_->shutdown();
}

BearerClaims::WishId BearerClaims::take(ClaimWish wish, std::function<void(Taken)> done) {
  const WishId id = ++last_wish_;
  wish.consumer = attachable_name(wish.consumer.empty() ? env_->name : std::move(wish.consumer));
  const Result<BearerSession*> session = session_for(wish);
  Caller& caller = callers_[id];
  caller.done = std::move(done);
  if (session.ok()) {
    caller.session = session.value();
    caller.session->add(id, wish);
  } else {
    answer(id, session.status());
  }
  return id;
}

void BearerClaims::withdraw(WishId wish) {
  const auto caller = callers_.extract(wish);
  if (!caller) return;
  const std::optional<Taken>& taken = caller.mapped().taken;
  if (!taken) return caller.mapped().session->withdraw(wish);
  if (!taken->ok()) return;
  for (const Delivery& task : taken->value()) operations_->give_back(task);
}

void BearerClaims::end_waits() {
  for (auto& [key, session] : sessions_) session->end_waits();
}

void BearerClaims::end_waits(ClaimWish like) {
  like.consumer = attachable_name(like.consumer.empty() ? env_->name : std::move(like.consumer));
  for (const auto& [key, session] : sessions_of(sessions_, session_key(like))) session->end_waits();
}

void BearerClaims::ack(const ShownClaim& claim, std::string result, AckOptions options,
                       OperationCallback done) {
  operate(claim, ack_operation(std::move(result), std::move(options), std::move(done)));
}

void BearerClaims::nack(const ShownClaim& claim, std::string reason, NackOptions options,
                        OperationCallback done) {
  operate(claim, nack_operation(std::move(reason), options, std::move(done)));
}

void BearerClaims::release(const ShownClaim& claim, bool started, OperationCallback done) {
  operate(claim, {{.kind = OperationKind::kRelease, .started = started}, std::move(done)});
}

void BearerClaims::cut_off(const ShownClaim& claim, OperationCallback done) {
  operate(claim,
          {{.kind = OperationKind::kRelease, .started = true, .cut_off = true}, std::move(done)});
}

void BearerClaims::postpone(const ShownClaim& claim, Millis delay, OperationCallback done) {
  operate(claim, {{.kind = OperationKind::kPostpone, .delay = delay}, std::move(done)});
}

void BearerClaims::suspend(const ShownClaim& claim, SuspendOptions options,
                           OperationCallback done) {
  operate(claim, suspend_operation(std::move(options), std::move(done)));
}

void BearerClaims::save(const ShownClaim& claim, Progress progress, OperationCallback done) {
  operate(claim, save_operation(std::move(progress), std::move(done)));
}

void BearerClaims::renew(const ShownClaim& claim, Millis grace, OperationCallback done) {
  operate(claim, {{.kind = OperationKind::kRenew, .grace = grace}, std::move(done)});
}

void BearerClaims::write_log(const ShownClaim& claim, std::uint64_t offset, LogRun text,
                             OperationCallback done) {
  BATON_CHECK(is_log_range(offset, text.text.size()));
  std::string runs;
  append_log_run(runs, text);
  operate(claim, {{.kind = OperationKind::kOutput,
                   .log_length = static_cast<std::uint32_t>(text.text.size()),
                   .log_offset = offset},
                  std::move(done),
                  encode_log_chunk(offset, runs)});
}

void BearerClaims::check(const std::vector<ShownClaim>& claims,
                         std::function<void(const Result<std::vector<bool>>&)> done) {
  v1::Query query;
  for (const ShownClaim& claim : claims) {
    query.mutable_claim_check()->add_task(claim.task.value());
    query.mutable_claim_check()->add_token(claim.token.value());
  }
  if (!checks_) checks_ = std::make_shared<QueryEngine>(*env_);
  checks_->ask(std::move(query), kCheckPatience,
               [this, count = claims.size(), done = std::move(done)](
                   Status status, const v1::Answer& answer, std::string_view) {
                 std::vector<bool> current(answer.current().begin(), answer.current().end());
                 if (status.ok() && current.size() != count)
                   status = {ErrorCode::kInternal,
                             "the center has checked another number of claims"};
                 call([done, status, current = std::move(current)] {
                   status.ok() ? done(current) : done(status);
                 });
               });
}

void BearerClaims::take_notice(const NoticeWish& wish,
                               std::function<void(Result<std::optional<DeathNotice>>)> done) {
  v1::Query query;
  v1::DeathNoticeTake& take = *query.mutable_death_notice_take();
  for (const std::string& queue : wish.queues) take.add_queue(queue);
  for (const std::string& type : wish.types) take.add_type(type);
  take.set_lease_ms(static_cast<std::uint32_t>(wish.lease.count()));
  take.set_done(wish.done.value());
  take.set_keep(wish.keep.value());
  if (!notices_) notices_ = std::make_shared<QueryEngine>(*env_);
  notices_->ask(std::move(query), kNoticePatience,
                [this, done = std::move(done)](const Status& status, const v1::Answer& answer,
                                               std::string_view payload) {
                  call([done, status, notice = read_notice(answer, payload)]() mutable {
                    status.ok() ? done(std::move(notice)) : done(status);
                  });
                });
}

void BearerClaims::operate(const ShownClaim& claim, PendingOperation operation) {
  operation.task = claim.task;
  operation.token = claim.token;
  operation.workflow = claim.workflow;
  operations_->submit(std::move(operation));
}

// The center writes no entry for a poll that repeats its session's last one. Polls that overlap in one
// session change its credit all the time, so idle callers with one name each get a session.
std::string BearerClaims::key_for(const ClaimWish& wish) const {
  std::string shared = session_key(wish);
  if (!wish.waits_long()) return shared;
  bool is_dry = false;
  for (const auto& [key, session] : sessions_of(sessions_, shared)) {
    if (session->has_run_dry() && !session->has_wishes()) return key;
    is_dry |= key == shared && session->has_run_dry();
  }
  for (int number = 1; is_dry; ++number) {
    std::string key = shared + '\0' + std::to_string(number);
    const auto found = sessions_.find(key);
    if (found == sessions_.end()) return sessions_.size() < kSplitSessionsMax ? key : shared;
    if (!found->second->has_wishes()) return key;
  }
  return shared;
}

Result<BearerSession*> BearerClaims::session_for(const ClaimWish& wish) {
  BATON_RETURN_IF_ERROR(check_wish(wish));
  if (callers_.size() >= kWishesMax)
    return Status(ErrorCode::kRetryLater, "too many requests are waiting for tasks");
  const std::string key = key_for(wish);
  if (const auto found = sessions_.find(key); found != sessions_.end()) return found->second.get();
  if (sessions_.size() >= kBearerSessionsMax && !drop_longest_idle())
    return Status(ErrorCode::kRetryLater, "too many consumers wait for tasks here");
  // A consumer gets the same session id even after its session was dropped.
  const Uuid hash = key_hash(key);
  const Uuid id{hash.hi ^ salt_.hi, hash.lo ^ salt_.lo};
  BearerSession::Events events{
      [this](WishId answered, Taken taken) { answer(answered, std::move(taken)); },
      [this](const Delivery& task) { operations_->give_back(task); },
      [this](const Delivery& task) {
        postpone({task.task, task.token}, kUnfitPostponed, [](const OperationResult&) {});
      }};
  sweep_turns_.by(env_->loop.now() + kSweepEvery);
  auto session = std::make_unique<BearerSession>(*env_, id, wish, std::move(events));
  return sessions_.emplace(key, std::move(session)).first->second.get();
}

bool BearerClaims::drop_longest_idle() {
  auto oldest = sessions_.end();
  for (auto at = sessions_.begin(); at != sessions_.end(); ++at) {
    if (!at->second->idle()) continue;
    if (oldest == sessions_.end() || at->second->used_at() < oldest->second->used_at()) oldest = at;
  }
  if (oldest == sessions_.end()) return false;
  sessions_.erase(oldest);
  return true;
}

void BearerClaims::sweep() {
  const MonoTime now = env_->loop.now();
  std::erase_if(sessions_, [now](const auto& entry) {
    return entry.second->idle() && now >= kept_until(*entry.second);
  });
  if (!sessions_.empty()) sweep_turns_.by(now + kSweepEvery);
}

void BearerClaims::answer(WishId wish, Taken taken) {
  callers_.at(wish).taken = std::move(taken);
  call([this, wish] {
    const auto caller = callers_.extract(wish);
    if (caller) caller.mapped().done(std::move(*caller.mapped().taken));
  });
}

void BearerClaims::call(Closure closure) {
  calls_.push_back(std::move(closure));
  call_turns_.soon();
}

void BearerClaims::run_calls() {
  const std::weak_ptr<char> alive = alive_;
  for (const Closure& closure : std::exchange(calls_, {})) {
    if (!alive.expired()) closure();
  }
}

Result<std::unique_ptr<BearerClaims>> open_bearer_claims(const EmbeddedContext& context,
                                                         ClientOptions options) {
  BATON_CHECK(options.seed != 0);
  BATON_ASSIGN_OR_RETURN(auto managers, manager_addresses(options.managers));
  BATON_ASSIGN_OR_RETURN(auto secret, secret_source(options));
  return std::make_unique<BearerClaims>(
      Environment{.loop = context.loop,
                  .transport = context.transport,
                  .logger = context.logger,
                  .managers = std::move(managers),
                  .name = options.name.empty() ? "bearer" : std::move(options.name),
                  .connect_timeout = options.connect_timeout,
                  .answer_timeout = options.answer_timeout,
                  .random = Random(options.seed),
                  .metrics = {},
                  .secret = std::move(secret)});
}

}  // namespace baton::client

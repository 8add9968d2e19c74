#include "manager/service/status/status_service.h"

#include <algorithm>
#include <utility>

#include "common/base/wire/wire_application.h"
#include "common/base/wire/wire_status.h"
#include "manager/service/center/center_link.h"
#include "manager/service/status/report.h"
#include "manager/service/topics/topic_service.h"

namespace baton::manager {
namespace {

// A manager that registers again, or has just started, is without its center for a moment.
constexpr Millis kOutageAfter{1'000};
// Between two reports. It grows with the time that the last one took.
constexpr Millis kReportPauseMin{250};
constexpr Millis kReportPauseMax{1'000};
constexpr Millis kLookForCenterEvery{50};
// A request that has waited so long for an earlier report gets that one, so that it is answered in time.
constexpr Millis kWaitForFreshReport{500};

}  // namespace

warnings::Sources status_sources(CenterLink& link, TopicService& topics,
                                 std::function<warnings::OwnFacts()> own) {
  const auto ask = [&link](const v1::Query& query, const std::string& user, Duration timeout,
                           warnings::Sources::Answered done) {
    if (const Status known = link.require_program(need_of_query(query)); !known.ok())
      return done(known, {});
    v1::ChannelQuery question;
    *question.mutable_query() = query;
    question.set_user(user);
    link.query(question, timeout,
               [done = std::move(done)](const Status& status, const v1::ChannelAnswer& answer) {
                 Status outcome = status.ok() ? status_from_wire(answer) : status;
                 if (outcome.ok()) outcome = status_from_wire(answer.answer());
                 done(outcome, answer.answer());
               });
  };
  const auto list_topics = [&topics](const std::string& cursor, const Caller& caller,
                                     warnings::Sources::Listed done) {
    topics.list(cursor, caller,
                [done = std::move(done)](const TopicReply& reply) { done(reply.head); });
  };
  const auto outage = [&link] {
    warnings::Outage facts{.away_for = link.away_for(), .centers = link.centers_known()};
    if (link.is_open()) return facts;
    const v1::CenterPage survey = link.leaderless_centers();
    facts.survey.assign(survey.center().begin(), survey.center().end());
    return facts;
  };
  return {ask, list_topics, std::move(own), outage, [&link] { return link.expects_leader(); }};
}

StatusService::StatusService(ServiceContext& context, warnings::Sources sources)
    : context_(context), sources_(std::move(sources)) {}

Status StatusService::on_query(Reply<v1::Answer> reply) {
  const Caller& caller = context_.caller_of(reply.connection());
  if (!users_.contains(caller.user)) forget_idle_user();
  User& user = users_[caller.user];
  if (user.waiting.size() >= kWaitingMax) {
    reply.fail({ErrorCode::kRetryLater, "4,096 requests of this user wait for the status"});
    return {};
  }
  user.caller = caller;
  user.waiting.push_back({reply, context_.loop.now()});
  if (user.waiting.size() == 1) plan(user);
  return {};
}

void StatusService::plan(User& user) {
  const Duration pause = std::max(user.next_at - context_.loop.now(), Duration(0));
  context_.call_after(pause, [this, &user] { begin(user); });
}

void StatusService::begin(User& user) {
  const MonoTime began = context_.loop.now();
  if (const std::optional<Duration> away = sources_.outage().away_for) {
    if (*away >= kOutageAfter && !sources_.expects_leader())
      return answer(user, outage_report(user), began);
    user.next_at = began + kLookForCenterEvery;
    return plan(user);
  }
  const auto on_report = [this, &user, began](const std::optional<client::StatusReport>& report) {
    const MonoTime now = context_.loop.now();
    user.next_at = now + std::clamp<Duration>(2 * (now - began), kReportPauseMin, kReportPauseMax);
    // Facts from before the loss of the center are incomplete, and no longer true.
    if (sources_.outage().away_for || center_since_ > began) return plan(user);
    answer(user, report ? *report : outage_report(user),
           std::max(began, now - kWaitForFreshReport));
  };
  warnings::gather(context_, sources_, user.caller, own_facts(user), user.memory, on_report);
}

warnings::Facts StatusService::own_facts(const User& user) const {
  return {.now = context_.loop.wall_now(),
          .own = sources_.own(),
          .back_for = center_since_ ? context_.loop.now() - *center_since_ : Duration(0),
          .sees_all = user.caller.sees_all()};
}

client::StatusReport StatusService::outage_report(const User& user) const {
  warnings::Facts facts = own_facts(user);
  warnings::Outage& outage = facts.outage.emplace(sources_.outage());
  outage.has_seen_center = center_since_.has_value();
  if (!facts.sees_all) outage.survey.clear();
  return warnings::draft_report(facts).report;
}

void StatusService::answer(User& user, const client::StatusReport& report, MonoTime until) {
  v1::Answer message;
  baton::to_wire(report, message.mutable_report());
  const auto later = std::ranges::upper_bound(user.waiting, until, {}, &Request::at);
  const std::vector<Request> served(user.waiting.begin(), later);
  user.waiting.erase(user.waiting.begin(), later);
  if (!user.waiting.empty()) plan(user);
  for (const Request& request : served) request.reply(message);
}

void StatusService::forget_idle_user() {
  if (users_.size() < kIdleUsersMax) return;
  const auto oldest = std::ranges::min_element(users_, {}, [](const auto& one) {
    return std::pair(!one.second.waiting.empty(), one.second.next_at);
  });
  if (oldest->second.waiting.empty()) users_.erase(oldest);
}

}  // namespace baton::manager

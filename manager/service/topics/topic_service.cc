#include "manager/service/topics/topic_service.h"

#include <algorithm>
#include <utility>

#include "common/base/generations.h"
#include "common/base/topic_rules.h"
#include "common/base/usual_errors.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr std::uint32_t kTopicTimeoutDefaultMs = 5'000;
constexpr std::uint32_t kTopicTimeoutMaxMs = 60'000;
constexpr std::size_t kOpenOfConnectionMax = 4096;
// Publishes, lists and the rest have this much each, so that no reader keeps a publisher out.
constexpr std::size_t kOpenTopicBytesMax = std::size_t{128} << 20;
// A list asks about every topic.
constexpr std::size_t kOpenListsMax = 8;
// Twice what the longest patterns take.
constexpr std::size_t kTopicQuestionBytesMax = 8192;
// Longer than an election takes, or a first connection to the leader.
constexpr Duration kAwaitLeader = std::chrono::seconds(1);
// If the ledger knows of no leader that is up, a description rather says so.
constexpr Duration kAwaitLeaderToDescribe = std::chrono::milliseconds(200);
constexpr std::uint32_t kDescribeTimeoutMs = 1'000;
constexpr std::size_t kTopicListBytes = std::size_t{512} << 10;

void send_reply(const Reply<v1::TopicAnswer>& reply, const TopicReply& answer) {
  // Many pages at once would get the connection closed as a slow reader.
  if (answer.head.event_size() > 0 && reply.is_behind())
    return reply(
        TopicReply(Status(ErrorCode::kRetryLater, "the connection has unread pages")).head);
  const std::string_view payload = answer.payload;
  reply(answer.head, {&payload, 1});
}

std::size_t budget_of(const v1::TopicRequest& request) {
  return request.has_publish() ? 0 : request.has_list() ? 1 : 2;
}

}  // namespace

// It is answered when the last of its parts has come.
struct TopicService::Description {
  TopicDone done;
  TopicReply reply{};
  std::size_t awaited = 1;
  std::size_t bytes = 0;

  void part_done() {
    if (--awaited > 0) return;
    for (v1::TopicInfo& topic : *reply.head.mutable_topic()) {
      for (v1::SubscriptionInfo& subscription : *topic.mutable_subscription()) {
        if (subscription.position() != 0)
          add_lag(Offset(topic.first()), Offset(topic.end()), subscription);
      }
    }
    done(std::move(reply));
  }
};

void TopicService::on_forwarded(v1::TopicRequest request, std::string_view payload,
                                Reply<v1::TopicAnswer> reply) {
  request.set_timeout_ms(std::min(request.timeout_ms(), kTopicTimeoutMaxMs));
  const bool relays = request.route().relay();
  request.mutable_route()->clear_relay();
  const auto call =
      std::make_shared<const TopicCall>(TopicCall{std::move(request), std::string(payload)});
  if (relays) return router_.relay(call, std::bind_front(send_reply, reply));
  held_.serve(call, std::bind_front(send_reply, reply));
}

Status TopicService::admit(const v1::TopicRequest& request, std::size_t bytes,
                           ConnectionId connection) const {
  if (draining_) return {ErrorCode::kUnavailable, "the manager is stopping"};
  if (!catalog_.version() || !members_.known())
    return {ErrorCode::kUnavailable, "this manager has not reached the center since its start"};
  // The upgrade may have been finished meanwhile.
  if (!members_.is_current() && !link_.require(needs::kTopics).ok())
    return {ErrorCode::kUnavailable, "this manager has not reached a center that serves topics"};
  BATON_RETURN_IF_ERROR(link_.require(needs::kTopics));
  const auto open = open_.find(connection);
  if (!request.has_publish() && bytes > kTopicQuestionBytesMax)
    return {ErrorCode::kTooLarge, "only a publish may have more than 8 KiB"};
  if (open_bytes_.at(budget_of(request)) >= kOpenTopicBytesMax ||
      (open != open_.end() && open->second >= kOpenOfConnectionMax))
    return {ErrorCode::kRetryLater, "too many requests about topics are open"};
  if (request.what_case() == v1::TopicRequest::WHAT_NOT_SET)
    return {ErrorCode::kInvalidArgument, "this manager does not know this kind of request"};
  return request.has_list() ? Status() : validate_topic_name(request.topic());
}

TopicDone TopicService::counted(const v1::TopicRequest& request, std::size_t bytes,
                                Reply<v1::TopicAnswer> reply) {
  const std::size_t budget = budget_of(request);
  const std::size_t weight =
      request.has_list() ? kOpenTopicBytesMax / kOpenListsMax : sizeof(TopicCall) + bytes;
  ++open_[reply.connection()];
  open_bytes_.at(budget) += weight;
  return [this, budget, weight, reply](const TopicReply& answer) {
    if (--open_[reply.connection()] == 0) open_.erase(reply.connection());
    open_bytes_.at(budget) -= weight;
    send_reply(reply, answer);
  };
}

void TopicService::on_request(v1::TopicRequest request, std::string_view payload,
                              Reply<v1::TopicAnswer> reply) {
  const std::size_t bytes = request.ByteSizeLong() + payload.size();
  if (const Status admitted = admit(request, bytes, reply.connection()); !admitted.ok())
    return send_reply(reply, admitted);
  request.set_timeout_ms(request.timeout_ms() == 0
                             ? kTopicTimeoutDefaultMs
                             : std::min(request.timeout_ms(), kTopicTimeoutMaxMs));
  TopicDone done = counted(request, bytes, reply);
  const Caller& caller = context_.caller_of(reply.connection());
  if (request.has_change()) {
    const MonoTime deadline = context_.loop.now() + Millis(request.timeout_ms());
    return change(std::make_shared<Change>(
        Change{std::move(request), caller.user, deadline, std::move(done)}));
  }
  const auto topic = held_.catalog().find(request.topic());
  if (!request.has_list() && topic == held_.catalog().end()) {
    // A catalog that is being fetched may be about to bring it.
    const bool is_sure = catalog_.follows() || !link_.is_open();
    return done(is_sure ? no_such_topic(request.topic())
                        : Status(ErrorCode::kRetryLater, "this manager is fetching the catalog"));
  }
  if (request.has_list() || request.has_show()) return describe(request, caller, std::move(done));
  route(topic->second, {std::move(request), std::string(payload)}, kAwaitLeader, std::move(done));
}

void TopicService::route(const Topic& topic, TopicCall call, Duration patience, TopicDone done) {
  const v1::ShardPlace& place = members_.place_of(topic.shard);
  if (place.sealed() && place.copy().empty())
    return done(Status(
        ErrorCode::kDataLoss,
        "topic '" + topic.name + "' is lost with the manager that had its last copy: remove it"));
  if (place.sealed() && call.request.has_publish()) return done(topic_is_sealed());
  const std::optional<WallTime> now = members_.calendar(context_.loop.now());
  if (!now && call.request.has_publish())
    return done(Status(ErrorCode::kRetryLater, "this manager has not heard the cluster's time"));
  call.request.set_topic(topic.name);
  v1::TopicRoute& route = *call.request.mutable_route();
  route.set_shard(topic.shard.value());
  route.set_compact(topic.settings.compact());
  route.set_calendar_ms(now.value_or(WallTime()).ms);
  router_.route(std::make_shared<const TopicCall>(std::move(call)), patience, std::move(done));
}

// ---- changes ----

void TopicService::change(const std::shared_ptr<Change>& change) {
  if (!catalog_.follows()) return change->done(center_unreachable());
  const auto left = std::chrono::duration_cast<Millis>(change->deadline - context_.loop.now());
  if (left < Millis(1))
    return change->done(
        Status(ErrorCode::kRetryLater, "the topic is being changed by many at once"));
  const v1::TopicRequest& request = change->request;
  Result<TopicPlan> plan = plan_topic_change(held_.catalog(), request.topic(), request.change(),
                                             change->start, change->user);
  if (!plan.ok() || plan.value().write.write().item().empty())
    return change->is_fresh ? change->done(plan.status()) : refresh(change, left);
  if (plan.value().needs_start) {
    TopicCall locate;
    locate.request.set_timeout_ms(static_cast<std::uint32_t>(left.count()));
    *locate.request.mutable_read()->mutable_start() = request.change().start();
    return route(held_.catalog().at(request.topic()), std::move(locate), kAwaitLeader,
                 [this, change](TopicReply found) {
                   if (found.head.code() != v1::OK) return change->done(std::move(found));
                   change->start = found.head.cursor();
                   context_.post([this, change] { this->change(change); });
                 });
  }
  v1::ChannelQuery query;
  *query.mutable_catalog_write() = std::move(plan.value().write);
  *query.mutable_catalog_write()->mutable_stamp() = request.change().stamp();
  link_.query(query, left, std::bind_front(&TopicService::on_written, this, change));
}

// Without a write, nothing would show that the catalog here is behind. Pushes precede any answer.
void TopicService::refresh(const std::shared_ptr<Change>& change, Millis patience) {
  v1::ChannelQuery query;
  query.mutable_positions();
  link_.query(query, patience,
              [this, change](const Status& status, const v1::ChannelAnswer& answer) {
                const Status outcome = status.ok() ? status_from_wire(answer) : status;
                change->is_fresh = outcome.ok();
                outcome.ok() ? this->change(change) : change->done(outcome);
              });
}

void TopicService::on_written(const std::shared_ptr<Change>& change, const Status& status,
                              const v1::ChannelAnswer& answer) {
  const Status outcome = status.ok() ? status_from_wire(answer) : status;
  // Another change came first. Its push is here by now, or before the next answer.
  if (outcome.code() == ErrorCode::kConflict) return this->change(change);
  const v1::TopicChange& asked = change->request.change();
  if (outcome.ok()) {
    context_.logger.info("topic changed", {kv("topic", change->request.topic()),
                                           kv("change", v1::TopicAction_Name(asked.action())),
                                           kv("queue", asked.queue()), kv("by", change->user)});
  }
  TopicReply reply(outcome,
                   /*uncertain=*/!status.ok() || outcome.code() == ErrorCode::kUnavailable);
  reply.head.set_revision(answer.answer().revision());
  change->done(std::move(reply));
}

// ---- descriptions ----

void TopicService::list(const std::string& cursor, const Caller& caller, TopicDone done) {
  if (held_.catalog().empty()) return done({});
  v1::TopicRequest request;
  request.mutable_list()->set_cursor(cursor);
  describe(request, caller, std::move(done));
}

void TopicService::describe(const v1::TopicRequest& request, const Caller& caller, TopicDone done) {
  const auto all = std::make_shared<Description>(Description{std::move(done)});
  const Topics& topics = held_.catalog();
  if (request.has_show()) describe(topics.at(request.topic()), caller, all);
  for (auto at = topics.lower_bound(request.list().cursor());
       request.has_list() && at != topics.end(); ++at) {
    if (!caller.sees(at->first)) continue;
    if (all->bytes >= kTopicListBytes) {
      all->reply.head.set_next(at->first);
      break;
    }
    describe(at->second, caller, all);
  }
  describe_shards(all, kShardIdMax - kTopicShardIds);
}

void TopicService::describe_shards(const std::shared_ptr<Description>& all, std::uint32_t after) {
  v1::ChannelQuery query;
  query.mutable_query()->mutable_shard_list()->set_after(after);
  link_.query(query, Millis(kDescribeTimeoutMs),
              [this, all](const Status&, const v1::ChannelAnswer& answer) {
                const v1::ShardPage& page = answer.answer().shards();
                for (v1::TopicInfo& topic : *all->reply.head.mutable_topic()) {
                  const auto shard =
                      std::ranges::find(page.shard(), topic.shard(), &v1::ShardInfo::shard);
                  if (shard != page.shard().end()) *topic.mutable_shard_info() = *shard;
                }
                if (page.next() != 0) return describe_shards(all, page.next());
                all->part_done();
              });
}

void TopicService::describe(const Topic& topic, const Caller& caller,
                            const std::shared_ptr<Description>& all) {
  v1::TopicInfo* info = all->reply.head.add_topic();
  info->set_name(topic.name);
  info->set_shard(topic.shard.value());
  *info->mutable_settings() = topic.settings;
  info->set_sealed(members_.place_of(topic.shard).sealed());
  v1::ChannelQuery query;
  for (const auto& [queue, subscription] : topic.subscriptions) {
    if (caller.rights->on(queue) == 0) continue;
    v1::SubscriptionInfo& row = *info->add_subscription();
    row.set_queue(queue);
    *row.mutable_match() = subscription.stored.match();
    row.set_ahead(subscription.stored.ahead());
    query.mutable_positions()->add_item(subscription.item);
    query.mutable_positions()->add_queue(queue);
  }
  all->bytes += info->ByteSizeLong();
  all->awaited += query.has_positions() ? 2 : 1;
  TopicCall show;
  const bool is_led = members_.find(topic.shard) != nullptr && members_.find(topic.shard)->online;
  show.request.set_timeout_ms((is_led ? 2 : 1) * kDescribeTimeoutMs);
  show.request.mutable_show();
  route(topic, std::move(show), is_led ? kAwaitLeader : kAwaitLeaderToDescribe,
        [all, info](const TopicReply& told) {
          if (told.head.topic_size() == 1) info->MergeFrom(told.head.topic(0));
          all->part_done();
        });
  if (!query.has_positions()) return;
  link_.query(query, Millis(kDescribeTimeoutMs),
              [all, info](const Status&, const v1::ChannelAnswer& answer) {
                for (int i = 0;
                     i < std::min(answer.positions().item_size(), info->subscription_size()); ++i) {
                  const v1::ItemPosition& told = answer.positions().item(i);
                  info->mutable_subscription(i)->set_position(told.position());
                  info->mutable_subscription(i)->set_lost(told.lost());
                  info->mutable_subscription(i)->set_unfinished(told.unfinished());
                }
                all->part_done();
              });
}

}  // namespace baton::manager

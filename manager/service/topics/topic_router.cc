#include "manager/service/topics/topic_router.h"

#include <utility>
#include <vector>

#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kNextRound = std::chrono::milliseconds(20);
constexpr Duration kNextRoundMax = std::chrono::milliseconds(100);

}  // namespace

void TopicRouter::route(TopicCallPtr call, Duration patience, TopicDone done) {
  const Millis timeout(call->request.timeout_ms());
  const MonoTime give_up_at = context_.loop.now() + std::min<Duration>(patience, timeout / 2);
  start(std::make_shared<Routing>(Routing{std::move(call), std::move(done), give_up_at}));
}

void TopicRouter::relay(TopicCallPtr call, TopicDone done) {
  start(std::make_shared<Routing>(Routing{
      .call = std::move(call), .done = std::move(done), .give_up_at = {}, .is_relay = true}));
}

void TopicRouter::start(const RoutingPtr& routing) {
  routing->timer =
      context_.call_after(Millis(routing->call->request.timeout_ms()), [this, routing] {
        finish(*routing, {Status(ErrorCode::kUnavailable, "the topic's leader does not answer"),
                          routing->call->request.has_publish()});
      });
  try_next(routing);
}

void TopicRouter::finish(Routing& routing, TopicReply reply) {
  context_.loop.cancel(routing.timer);
  if (const TopicDone done = std::exchange(routing.done, nullptr)) done(std::move(reply));
}

std::string TopicRouter::next_to_ask(const Routing& routing) const {
  const ShardId shard = routing.shard();
  std::vector<std::string> names{held_.leader_of(shard)};
  if (const auto last = answered_last_.find(shard); last != answered_last_.end())
    names.push_back(last->second);
  if (const Members::Place* told = members_.find(shard)) names.push_back(told->name);
  for (const v1::PlacedCopy& copy : members_.place_of(shard).copy()) names.push_back(copy.name());
  std::erase_if(
      names, [&](const std::string& name) { return name.empty() || routing.tried.contains(name); });
  return names.empty() ? "" : names.front();
}

void TopicRouter::try_next(const RoutingPtr& routing) {
  if (!routing->done) return;
  if (routing->is_relay && (!routing->tried.empty() || held_.leader_of(routing->shard()).empty()))
    return finish(*routing, Status(ErrorCode::kNotLeader, routing->why));
  const std::string name = next_to_ask(*routing);
  routing->tried.insert(name);
  if (name == logs_.identity().name)
    return held_.serve(routing->call, std::bind_front(&TopicRouter::on_reply, this, routing, name));
  if (!name.empty()) return forward(routing, name);
  if (context_.loop.now() >= routing->give_up_at || stopped_) {
    const std::string why =
        routing->why.empty() ? "has no leader: see `baton shard ls`" : routing->why;
    return finish(*routing, Status(ErrorCode::kUnavailable,
                                   "topic '" + routing->call->request.topic() + "' " + why));
  }
  routing->tried.clear();
  routing->pause = std::min(routing->pause + kNextRound, kNextRoundMax);
  context_.call_after(routing->pause, [this, routing] { try_next(routing); });
}

void TopicRouter::forward(const RoutingPtr& routing, const std::string& name) {
  RequestChannel* channel = channels_.to(name);
  if (channel == nullptr || !channel->is_open()) {
    routing->asks_for_relay = true;
    return try_next(routing);
  }
  const TopicCall& call = *routing->call;
  const auto on_answer = [this, routing, name](const Status& status, const Frame& frame) {
    TopicReply reply;
    const Status read = status.ok() ? parse_metadata(frame.metadata, reply.head) : status;
    if (read.ok()) reply.payload = frame.payload;
    const bool is_lost = read.code() == ErrorCode::kUnavailable;
    // Only the publisher repeats a publish, since it must know that one try may have taken effect.
    if (!read.ok())
      reply = is_lost && !routing->call->request.has_publish() ? Status(ErrorCode::kNotLeader, "")
                                                               : TopicReply(read, is_lost);
    on_reply(routing, name, std::move(reply));
  };
  std::optional<v1::TopicRequest> relayed;
  if (routing->asks_for_relay) relayed.emplace(call.request).mutable_route()->set_relay(true);
  channel->ask(v1::TOPIC_REQUEST, v1::TOPIC_ANSWER, relayed ? *relayed : call.request, call.payload,
               Millis(call.request.timeout_ms()), on_answer);
}

void TopicRouter::on_reply(const RoutingPtr& routing, const std::string& name, TopicReply reply) {
  if (reply.head.code() != v1::NOT_LEADER) {
    if (reply.head.code() == v1::OK && !routing->asks_for_relay)
      answered_last_[routing->shard()] = name;
    return finish(*routing, std::move(reply));
  }
  if (!reply.head.message().empty()) routing->why = reply.head.message();
  // This may be inside a step of the copy's group.
  context_.post([this, routing] { try_next(routing); });
}

// The timers of their requests answer those.
void TopicRouter::on_members() {
  channels_.on_members();
  std::erase_if(answered_last_,
                [this](const auto& last) { return !members_.places().contains(last.first); });
}

void TopicRouter::stop() {
  stopped_ = true;
  channels_.stop();
}

}  // namespace baton::manager

#include "manager/service/search/search_router.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "common/base/features.h"
#include "common/base/generations.h"
#include "common/net/frame.h"

namespace baton::manager {
namespace {

// For so long a holder that is up may stay unconnected, or behind.
constexpr Duration kHolderWaitMax = std::chrono::seconds(1);
constexpr Duration kHolderAskAgain = std::chrono::milliseconds(10);
constexpr Duration kHolderAnswerMax = ShardSearcher::kAnswersWithin + std::chrono::seconds(1);

Status holder_unreachable() { return {ErrorCode::kUnavailable, "the shard cannot be searched"}; }

// The page relies on every step going backwards, and on its hits lying on the way.
bool is_sound_step(const v1::PeerSearch& request, const v1::PeerSearched& found) {
  if (found.before() == 0 || found.before() > kOffsetMax || found.left() >= found.before())
    return false;
  std::uint64_t above = request.before();
  for (const v1::SearchHit& hit : found.hit()) {
    if (hit.offset() >= above || hit.offset() < found.before()) return false;
    above = hit.offset();
  }
  return request.before() == 0 || (found.before() < request.before() &&
                                   std::cmp_less_equal(found.hit_size(), request.hits_max()));
}

}  // namespace

struct SearchRouter::Errand {
  v1::PeerSearch request;
  Done done;
  std::vector<std::string> holders;
  std::size_t first = 0;
  std::size_t failed = 0;
  std::optional<MonoTime> waits_until{};  // for the current holder

  [[nodiscard]] std::size_t number() const { return (first + failed) % holders.size(); }
};

std::vector<ShardId> SearchRouter::shards() const {
  std::vector<ShardId> shards = members_.shards();
  std::erase_if(shards, [this](ShardId shard) {
    return is_topic_shard(shard) || members_.place_of(shard).retired();
  });
  return shards;
}

std::vector<std::string> SearchRouter::holders_of(ShardId shard) const {
  const Members::Place* server = members_.find(shard);
  std::vector<std::string> holders = {server != nullptr ? server->name : ""};
  for (const v1::PlacedCopy& copy : members_.place_of(shard).copy()) {
    if (copy.voter() && copy.name() != holders.front()) holders.push_back(copy.name());
  }
  return holders;
}

bool SearchRouter::is_up(const std::string& name) const {
  return std::ranges::contains(members_.peers(), name, &Members::Peer::name);
}

void SearchRouter::ask(const v1::PeerSearch& request, std::uint32_t holder, Done done) {
  ask_holder(std::make_shared<Errand>(request, std::move(done),
                                      holders_of(ShardId(request.shard())), holder));
}

void SearchRouter::ask_holder(const ErrandPtr& errand) {
  if (!errand->waits_until) errand->waits_until = context_.loop.now() + kHolderWaitMax;
  if (errand->holders[errand->number()] == logs_.identity().name)
    return searcher_.search(errand->request,
                            [this, errand](const auto& found) { on_answer(errand, found); });
  context_.post([this, errand] { ask_peer(errand); });
}

void SearchRouter::ask_peer(const ErrandPtr& errand) {
  const std::string& name = errand->holders[errand->number()];
  RequestChannel* channel = is_up(name) ? channels_.to(name) : nullptr;
  if (channel == nullptr || !channel->is_open()) return on_answer(errand, holder_unreachable());
  if (!channels_.has_feature(name, kApplications))
    return on_answer(errand, Status(ErrorCode::kUnsupportedVersion, "it is too old to search"));
  // A channel that is closed because its manager has left drops its requests, so the limit is kept here.
  const auto timer = std::make_shared<Loop::TimerId>(0);
  const auto answer = [this, errand, timer](const Result<v1::PeerSearched>& found) {
    if (*timer == 0) return;
    context_.loop.cancel(std::exchange(*timer, 0));
    on_answer(errand, found);
  };
  *timer = context_.call_after(kHolderAnswerMax, [answer] { answer(holder_unreachable()); });
  channel->ask(v1::PEER_SEARCH, v1::PEER_SEARCHED, errand->request, {}, kHolderAnswerMax,
               [answer](const Status& status, const Frame& frame) {
                 v1::PeerSearched found;
                 const Status parsed = status.ok() ? parse_metadata(frame.metadata, found) : status;
                 parsed.ok() ? answer(found) : answer(parsed);
               });
}

void SearchRouter::on_answer(const ErrandPtr& errand, const Result<v1::PeerSearched>& found) {
  const auto holder = static_cast<std::uint32_t>(errand->number());
  if (found.ok() ? is_sound_step(errand->request, found.value())
                 : found.status().code() == ErrorCode::kRetryLater)
    return errand->done(found, holder);
  const std::string& name = errand->holders[holder];
  if (found.status().code() == ErrorCode::kUnavailable &&
      context_.loop.now() < errand->waits_until && (name == logs_.identity().name || is_up(name))) {
    context_.call_after(kHolderAskAgain, [this, errand] { ask_holder(errand); });
    return;
  }
  errand->waits_until.reset();
  if (++errand->failed < errand->holders.size()) return ask_holder(errand);
  if (!members_.place_of(ShardId(errand->request.shard())).retired())
    return errand->done(holder_unreachable(), 0);
  v1::PeerSearched nothing;
  nothing.set_before(1);
  errand->done(nothing, 0);
}

}  // namespace baton::manager

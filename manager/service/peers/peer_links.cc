#include "manager/service/peers/peer_links.h"

#include <algorithm>
#include <utility>

#include "common/base/features.h"
#include "common/base/limits.h"
#include "common/net/frame.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

// A live peer reads its disk and answers well within this time. The channel detects a dead one.
constexpr Duration kFetchTimeout = std::chrono::seconds(2);
// If connecting takes longer, the task is better granted to another consumer.
constexpr Duration kConnectPatience = kConnectionDeadAfter;
constexpr std::size_t kWaitingMax = 1024;
// The center marks a dead peer offline well before this, so a crash causes no warning.
constexpr Duration kTellUnreachableAfter = std::chrono::seconds(3);
constexpr Duration kTellUnreachableEvery = std::chrono::seconds(60);
// A peer that has lost the connection has forgotten who may lead, and only sending shows that.
constexpr Duration kOfferLeadEvery = std::chrono::seconds(3);

}  // namespace

PeerLinks::PeerLinks(ServiceContext& context, Transport& transport, ShardLogs& logs,
                     const Members& members, std::function<void()> refresh_members)
    : context_(context),
      transport_(transport),
      logs_(logs),
      members_(members),
      refresh_members_(std::move(refresh_members)) {}

PeerLinks::Link* PeerLinks::find_open(const std::string& name) const {
  for (const auto& [address, link] : links_) {
    if (link->name == name && link->channel->is_open()) return link.get();
  }
  return nullptr;
}

std::vector<std::string> PeerLinks::reachable_holders(ShardId shard) const {
  const Members::Place* leader = members_.find(shard);
  std::vector<std::string> names;
  for (const v1::PlacedCopy& copy : members_.place_of(shard).copy()) {
    if (!copy.voter() || find_open(copy.name()) == nullptr) continue;
    names.push_back(leader != nullptr && leader->name == copy.name() ? "" : copy.name());
  }
  return names;
}

void PeerLinks::fetch_tasks(ShardId shard, const std::string& holder,
                            const std::vector<TaskId>& tasks,
                            std::function<void(LogStore::Tasks)> done) {
  v1::PeerFetch request;
  to_wire(tasks, request.mutable_task());
  auto hand_on = [items = tasks.size(), done = std::move(done)](Result<FetchedReader*> answer) {
    done(answer.ok() ? answer.value()->tasks() : LogStore::Tasks(items, answer.status()));
  };
  fetch(shard, holder, std::move(request), {tasks.size(), std::move(hand_on)});
}

void PeerLinks::fetch_result(ShardId shard, const std::string& holder, const ResultRecordId& id,
                             std::function<void(Result<ResultContent>)> done) {
  v1::PeerFetch request;
  v1::FetchResult& result = *request.add_result();
  result.set_task(id.task.value());
  result.set_token(id.token.value());
  result.set_kind(to_wire(id.kind));
  result.set_shard(shard.value());
  result.set_lsn(id.lsn.value());
  auto hand_on = [done = std::move(done)](Result<FetchedReader*> answer) {
    done(answer.ok() ? answer.value()->result() : answer.status());
  };
  fetch(shard, holder, std::move(request), {1, std::move(hand_on)});
}

void PeerLinks::fetch(ShardId shard, const std::string& holder, v1::PeerFetch request,
                      PendingFetch pending) {
  if (!holder.empty()) {
    if (Link* link = find_open(holder)) return send(*link, request, std::move(pending));
    return post_failed(std::move(pending), "the manager that stores the record does not answer");
  }
  const Members::Place* place = members_.find(shard);
  if (place == nullptr) return ask_where(shard, std::move(request), std::move(pending));
  if (stopped_) return post_failed(std::move(pending), "the manager is stopping");
  Link& link = open_link(place->name, place->address);
  if (link.channel->is_open()) return send(link, request, std::move(pending));
  if (link.waiting.size() >= kWaitingMax) {
    return post_failed(std::move(pending),
                       "too many requests are waiting for a manager that does not answer");
  }
  link.waiting.push_back({std::move(request), std::move(pending)});
  if (link.waiting.size() > 1) return;
  context_.call_after(kConnectPatience, [this, address = place->address.to_string()] {
    const auto found = links_.find(address);
    if (found != links_.end() && !found->second->channel->is_open()) fail_all(*found->second);
  });
}

// Holds a fetch for an unknown shard. The member list is empty right after a start, and can later
// be up to a second old.
void PeerLinks::ask_where(ShardId shard, v1::PeerFetch request, PendingFetch pending) {
  if (stopped_ || unplaced_.size() >= kWaitingMax) {
    return post_failed(std::move(pending), "the manager that stores the record is not known");
  }
  const std::uint64_t id = ++last_unplaced_;
  const Loop::TimerId timer =
      context_.call_after(kConnectPatience, [this, id] { give_up_unplaced(id); });
  unplaced_.push_back({id, shard, std::move(request), std::move(pending), timer});
  refresh_members_();
}

void PeerLinks::place_waiting() {
  for (UnplacedFetch& waiting : std::exchange(unplaced_, {})) {
    if (members_.find(waiting.shard) == nullptr) {
      unplaced_.push_back(std::move(waiting));
      continue;
    }
    context_.loop.cancel(waiting.timer);
    fetch(waiting.shard, "", std::move(waiting.request), std::move(waiting.pending));
  }
}

void PeerLinks::give_up_unplaced(std::uint64_t id) {
  const auto found = std::find_if(unplaced_.begin(), unplaced_.end(),
                                  [id](const UnplacedFetch& fetch) { return fetch.id == id; });
  if (found == unplaced_.end()) return;
  const PendingFetch pending = std::move(found->pending);
  unplaced_.erase(found);
  pending.fail("the manager that stores the record is not known");
}

void PeerLinks::post_failed(PendingFetch pending, const char* why) {
  context_.post([pending = std::move(pending), why] { pending.fail(why); });
}

PeerLinks::Link& PeerLinks::open_link(const std::string& name, const Address& address) {
  std::unique_ptr<Link>& slot = links_[address.to_string()];
  if (slot) return *slot;
  slot = std::make_unique<Link>();
  Link& link = *slot;
  link.name = name;
  link.address = address;
  ChannelOptions options;
  options.addresses = {address};
  options.role = v1::ROLE_MANAGER;
  options.what = "peer";
  options.connect_timeout = kConnectPatience;
  ChannelEvents events;
  events.fill_hello = [this](v1::Hello& hello) {
    const Identity& identity = logs_.identity();
    to_wire(identity.cluster, hello.mutable_cluster());
    to_wire(identity.store, hello.mutable_store());
    hello.set_name(identity.name);
    hello.add_feature(std::string(kRuns));
  };
  events.on_open = [this, &link](const v1::HelloOk& hello) { return on_hello(link, hello); };
  events.on_failed = [this, &link](const Status& reason) { on_failed(link, reason); };
  events.on_frame = [this, &link](const Frame& frame) { on_frame(link, frame); };
  events.on_closed = [&link](const Status&) { fail_all(link); };
  link.channel = Channel::create(context_.loop, transport_, context_.logger, context_.random.next(),
                                 std::move(options), std::move(events));
  link.channel->start();
  return link;
}

// Verifies the peer's identity, because only the owner of a shard can tell whether a record is
// gone.
Status PeerLinks::on_hello(Link& link, const v1::HelloOk& hello) {
  if (ClusterId(from_wire(hello.cluster())) != logs_.identity().cluster) {
    return Status(ErrorCode::kConflict, "the manager there belongs to another cluster");
  }
  if (!hello.name().empty() && !link.name.empty() && hello.name() != link.name) {
    return Status(ErrorCode::kConflict, "manager " + hello.name() + " answers there");
  }
  if (!link.name.empty()) BATON_RETURN_IF_ERROR(link.channel->admit(link.name));
  link.failing_since.reset();
  on_open(link);
  return {};
}

void PeerLinks::on_failed(Link& link, const Status& reason) {
  const MonoTime now = context_.loop.now();
  if (!link.failing_since) link.failing_since = now;
  const bool told =
      link.unreachable_told != MonoTime{} && now - link.unreachable_told < kTellUnreachableEvery;
  if (told || !link.online || now - *link.failing_since < kTellUnreachableAfter) return;
  link.unreachable_told = now;
  const std::optional<Address>& self = members_.self();
  context_.logger.warn("a manager that is up cannot be reached: its tasks do not come here",
                       {kv("peer", link.name), kv("peer_address", link.address.to_string()),
                        kv("manager", logs_.identity().name),
                        kv("address", self ? self->to_string() : ""), kv("reason", reason),
                        kv("hint", "check that the peer is reachable at its --advertise address")});
}

void PeerLinks::on_open(Link& link) {
  link.told.clear();
  link.told_state = {};
  for (auto& [request, pending] : std::exchange(link.waiting, {})) {
    send(link, request, std::move(pending));
  }
}

void PeerLinks::send(Link& link, const v1::PeerFetch& request, PendingFetch pending) {
  const std::uint64_t id = link.channel->next_request_id();
  pending.deadline = context_.loop.now() + kFetchTimeout;
  link.fetches.emplace(id, std::move(pending));
  watch(link);
  link.channel->set_outstanding(true);
  link.channel->send(v1::PEER_FETCH, id, request);
}

// One timer serves all fetches of a link, so that a fetch neither sets nor cancels one.
void PeerLinks::watch(Link& link) {
  if (link.fetches.empty() || std::exchange(link.watched, true)) return;
  const auto fail_late = [this, address = link.address.to_string()] {
    const auto found = links_.find(address);
    if (found == links_.end()) return;
    Link& due = *found->second;
    while (!due.fetches.empty() && due.fetches.begin()->second.deadline <= context_.loop.now())
      take(due, due.fetches.begin()->first).fail("the manager did not answer in time");
    due.watched = false;
    watch(due);
  };
  context_.loop.call_at(link.fetches.begin()->second.deadline, context_.guarded(fail_late));
}

void PeerLinks::on_frame(Link& link, const Frame& frame) {
  if (!link.fetches.contains(frame.request_id)) return;
  if (frame.type == v1::PEER_FETCHED) return on_fetched(link, frame);
  if (frame.type == v1::ERROR)
    take(link, frame.request_id).fail("the manager refused to send the record");
}

void PeerLinks::on_fetched(Link& link, const Frame& frame) {
  Status status = parse_metadata(frame.metadata, fetched_);
  FetchedReader answer(fetched_, frame.payload);
  if (status.ok()) status = answer.check(link.fetches.at(frame.request_id).items);
  if (!status.ok()) return link.channel->reconnect(status);
  take(link, frame.request_id).done(&answer);
}

PeerLinks::PendingFetch PeerLinks::take(Link& link, std::uint64_t request) {
  PendingFetch pending = std::move(link.fetches.extract(request).mapped());
  link.channel->set_outstanding(!link.fetches.empty());
  return pending;
}

void PeerLinks::fail_all(Link& link) {
  for (auto& [request, pending] : std::exchange(link.waiting, {})) {
    pending.fail("the manager that stores the record does not answer");
  }
  for (auto& [id, pending] : std::exchange(link.fetches, {})) {
    pending.fail("the manager that stores the record does not answer");
  }
}

void PeerLinks::update() {
  if (stopped_) return;
  // One that only the center cannot reach may lead shards, and must hear who could take them.
  std::vector<Members::Peer> peers = members_.peers();
  if (!members_.places().empty())
    peers.insert(peers.end(), members_.absent().begin(), members_.absent().end());
  std::erase_if(links_, [&peers](auto& entry) {
    const Link& link = *entry.second;
    if (!link.fetches.empty() || !link.waiting.empty()) return false;  // A later update closes it.
    return std::ranges::none_of(peers, [&link](const Members::Peer& peer) {
      return peer.address == link.address && peer.online == link.online;
    });
  });
  for (const Members::Peer& peer : peers) {
    const bool is_new = !links_.contains(peer.address.to_string());
    Link& link = open_link(peer.name, peer.address);
    link.name = peer.name;
    if (is_new) link.online = peer.online;
  }
  place_waiting();
}

void PeerLinks::beat(const v1::PeerBeat& state) {
  const std::tuple flags(state.full(), state.may_lead(), state.low(), state.needs_shard(),
                         state.disk_use());
  const auto collected = std::exchange(collected_, {});
  const bool repeats = state.may_lead() && context_.loop.now() >= repeat_at_;
  if (repeats) repeat_at_ = context_.loop.now() + kOfferLeadEvery;
  for (auto& [address, link] : links_) {
    if (!link->channel->is_open()) continue;
    v1::PeerBeat beat = state;
    for (const auto& [shard, first] : collected) {
      v1::CollectedStretch& stretch = *beat.add_collected();
      stretch.set_shard(shard.value());
      stretch.set_first(first.value());
    }
    for (const auto& [shard, log] : logs_.all()) {
      if (log->is_copy()) continue;
      Offset& told = link->told[shard];
      if (told == log->durable_end()) continue;
      told = log->durable_end();
      v1::ShardEnd& end = *beat.add_end();
      end.set_shard(shard.value());
      end.set_durable_end(told.value());
    }
    const bool news = std::exchange(link->told_state, flags) != flags || beat.end_size() > 0 ||
                      !collected.empty();
    if (news || repeats) link->channel->send(v1::PEER_BEAT, 0, beat);
  }
}

void PeerLinks::stop() {
  stopped_ = true;
  for (auto& [address, link] : links_) {
    link->channel->stop(Status(ErrorCode::kUnavailable, "the manager is stopping"));
  }
}

}  // namespace baton::manager

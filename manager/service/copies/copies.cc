#include "manager/service/copies/copies.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/generations.h"
#include "common/net/frame.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kGrowAgain = std::chrono::milliseconds(5);
constexpr Duration kReportAgain = std::chrono::seconds(5);
constexpr Duration kRestAfterStall = std::chrono::seconds(3);

bool has_rivals(const v1::ShardPlace& place) {
  return std::ranges::count(place.copy(), true, &v1::PlacedCopy::voter) > 1;
}

v1::CenterState to_wire(MemberState state) {
  switch (state) {
    case MemberState::kUp:
      return v1::CENTER_UP;
    case MemberState::kBehind:
      return v1::CENTER_BEHIND;
    case MemberState::kDoubtful:
      return v1::CENTER_DOUBTFUL;
    case MemberState::kDown:
      break;
  }
  return v1::CENTER_DOWN;
}

}  // namespace

Copies::Copies(LeadContext shared, Transport& transport, Outbox& outbox, ShardLogs& logs,
               const ManagerOptions& options, Events events)
    : shared_(std::move(shared)),
      transport_(transport),
      outbox_(outbox),
      logs_(logs),
      election_timeout_(options.election_timeout),
      events_(std::move(events)),
      trusts_tails_(options.trust_tail) {}

Status Copies::start() {
  const Identity& identity = logs_.identity();
  const auto is_copy = [](const auto& log) { return log.second->is_copy(); };
  if (mesh_ || !identity.cluster || identity.name.empty() ||
      (shared_.members.places().empty() && growing_.empty() &&
       std::ranges::none_of(logs_.all(), is_copy)))
    return {};
  RaftMesh::Events hooks;
  hooks.on_replaced = events_.on_failed;
  mesh_ = std::make_unique<RaftMesh>(
      context_.loop, transport_, context_.logger, outbox_, context_.random.next(),
      RaftMesh::Options{identity.name, election_timeout_, v1::ROLE_COPY}, std::move(hooks));
  mesh_->set_cluster(identity.cluster);
  links_ = std::make_unique<CopyLinks>(context_, transport_, *mesh_);
  for (const auto& [shard, log] : logs_.all()) {
    if (log->is_copy()) BATON_RETURN_IF_ERROR(open(shard));
  }
  trusts_tails_ = false;
  choose_peers();
  return {};
}

void Copies::check(const Status& status) {
  if (status.ok()) return;
  stopped_ = true;
  events_.on_failed(status);
}

Status Copies::open(ShardId shard, Generation restored, Lsn restored_to) {
  const auto fail = [this](const Status& status) { check(status); };
  const auto on_change = [this, shard] {
    Held& held = held_.at(shard);
    if (held.copy->led_term() && held.copy->is_stalled() &&
        !held.copy->group().store().is_settled())
      may_lead_from_ = context_.loop.now() + kRestAfterStall;
    held.lead->on_change();
    held.catch_up->go_on();
    if (is_topic_shard(shard)) events_.on_topic_changed(shard);
  };
  Held held;
  BATON_ASSIGN_OR_RETURN(
      held.copy,
      ShardCopy::open(logs_, *logs_.stored(shard),
                      {mesh_.get(), trusts_tails_, restored, restored_to}, {on_change, fail}));
  held.lead = std::make_unique<ShardLead>(shared_, *held.copy, sender_of(shard));
  held.catch_up = std::make_unique<CatchUp>(context_, *links_, *held.copy, fail);
  held.doubtful = held.copy->group().configuration().members.empty();  // as every new copy is
  const Held& added = held_.emplace(shard, std::move(held)).first->second;
  if (is_topic_shard(shard)) events_.on_topic_opened(*added.copy, *added.lead);
  return {};
}

void Copies::close(ShardId shard) {
  held_.at(shard).lead->end();
  held_.at(shard).copy->end_lead();
  if (is_topic_shard(shard)) events_.on_topic_closed(shard);
  held_.erase(shard);
}

CreatedSender& Copies::sender_of(ShardId shard) {
  std::unique_ptr<CreatedSender>& sender = senders_[shard];
  if (sender) return *sender;
  CreatedSender::Events hooks;
  hooks.on_reported = [](ShardId, Offset, const std::vector<LedgerVerdict>&) {};
  const auto try_again = [this, shard](Duration pause) {
    senders_.at(shard)->channel_closed();
    context_.call_after(pause, [this, shard] {
      if (const auto held = held_.find(shard); held != held_.end())
        held->second.lead->channel_closed();
    });
  };
  hooks.on_stuck = [try_again] { try_again(kPingInterval); };
  hooks.on_failed = [this, shard, try_again](const Status& why) {
    try_again(kReportAgain);
    context_.logger.error("confirmed tasks of a shard are not reported",
                          {kv("shard", shard), kv("status", why),
                           kv("hint",
                              "no worker gets these tasks yet; if this repeats and `baton manager "
                              "can-stop` agrees, stop this manager and run `baton fsck`")});
  };
  sender = std::make_unique<CreatedSender>(context_, shared_.link, std::move(hooks));
  return *sender;
}

// ---- what the ledger wants ----

void Copies::review() {
  if (!stopped_) check(start());
  if (stopped_ || !mesh_) return;
  if (shared_.registered() && shared_.members.is_current() && !shared_.draining) {
    for (const auto& [shard, place] : shared_.members.places()) {
      if (!stopped_) follow(place);
    }
    std::vector<ShardId> shards;
    shards.reserve(held_.size());
    for (const auto& [shard, held] : held_) shards.push_back(shard);
    for (const ShardId shard : shards)
      is_topic_shard(shard) ? settle_topic(shard)
                            : settle_standing(shard, shared_.members.place_of(shard));
  }
  choose_peers();
  for (auto& [shard, held] : held_) {
    RaftGroup& group = held.copy->group();
    group.set_has_room(has_room_);
    if (group.store().doubtful() && !held.doubtful)
      context_.logger.warn(
          "tail in doubt",
          {kv("shard", shard), kv("hint",
                                  "this copy may lack its last writes, and votes again when it has "
                                  "them; if this lasts, see docs/runbooks/shard-unavailable.md")});
    held.doubtful = group.store().doubtful();
    held.lead->review();
    held.catch_up->go_on();
  }
}

void Copies::follow(const v1::ShardPlace& place) {
  const ShardId shard(place.shard());
  const PayloadLog* log = logs_.stored(shard);
  const auto own = std::ranges::find_if(place.copy(), [this](const v1::PlacedCopy& copy) {
    return StoreId(from_wire(copy.store())) == logs_.identity().store;
  });
  const bool is_listed = own != place.copy().end();
  if (log == nullptr) {
    if (is_listed && !logs_.is_erasing(shard) && (own->wanted() || own->voter())) add(place, *own);
    return;
  }
  if (!log->is_copy()) {
    if (!place.copy().empty() || place.retired()) grow(shard, has_rivals(place) || !is_listed);
    return;
  }
  const auto held = held_.find(shard);
  if (held == held_.end()) return;
  const std::uint64_t id = held->second.copy->group().self().value();
  if ((is_listed && own->id() == id) || !place.settled() || id > place.last_copy() ||
      log == logs_.active())
    return;
  erase(shard);
}

// An only voter has nobody to get the shard from. A topic begins there, and is sealed if it has before.
void Copies::add(const v1::ShardPlace& place, const v1::PlacedCopy& own) {
  const ShardId shard(place.shard());
  const bool is_alone =
      !has_rivals(place) && (is_topic_shard(shard) ? own.voter() : own.id() == kOwnersCopy);
  // After a restore, the topic may have moved to copies that the ledger has not heard of yet.
  if (is_alone && (!is_topic_shard(shard) || !place.settled() ||
                   std::ranges::count(place.copy(), true, &v1::PlacedCopy::member) > 1))
    return;
  const std::optional<Address>& address = shared_.members.self();
  check(is_alone ? logs_.found_copy(shard, MemberId(own.id()), address ? address->to_string() : "")
                 : logs_.add_copy(shard, MemberId(own.id())));
  if (!stopped_) check(open(shard));
  context_.logger.info("copy added", {kv("shard", shard)});
}

void Copies::erase(ShardId shard) {
  if (logs_.stored(shard)->is_collecting()) return;
  close(shard);
  check(logs_.erase(shard));
  context_.logger.info("copy deleted", {kv("shard", shard)});
}

// The ledger lists no topic that was removed. Nor one from after the backup that it was restored from.
void Copies::settle_topic(ShardId shard) {
  Held& held = held_.at(shard);
  if (held.catch_up->is_outdated()) return erase(shard);
  if (shared_.members.places().contains(shard)) {
    held.placed_in = shared_.link.generation_seen();
    return settle_standing(shard, shared_.members.place_of(shard));
  }
  const bool is_of_generation =
      held.copy->group().self().value() >= copy_ids_of(shared_.link.generation_seen());
  if (is_of_generation || held.placed_in == shared_.link.generation_seen()) return erase(shard);
  if (!std::exchange(held.is_orphan, true))
    context_.logger.warn("the restored ledger does not know this topic, whose copy is kept",
                         {kv("shard", shard), kv("hint", "see docs/runbooks/restore.md")});
}

void Copies::join_other_voters(ShardId shard) {
  if (growing_.insert(shard).second) events_.on_growing(shard);
  check(start());
  if (!stopped_) grow(shard, /*doubtful=*/true);
}

// Whoever waits for the log gets a turn first.
void Copies::grow(ShardId shard, bool doubtful) {
  const bool begins = growing_.insert(shard).second;
  if (begins) events_.on_growing(shard);
  if (begins || !logs_.stored(shard)->may_become_copy()) {
    if (std::exchange(grows_again_, true)) return;
    context_.call_after(kGrowAgain, [this] {
      grows_again_ = false;
      review();
    });
    return;
  }
  const std::optional<Address>& address = shared_.members.self();
  check(logs_.make_copy(shard, address ? address->to_string() : "", doubtful));
  if (!stopped_) check(open(shard));
  growing_.erase(shard);
  context_.logger.info("shard has copies", {kv("shard", shard)});
  events_.on_grown();
}

// A sole voter leads only when the ledger knows of no other, or has chosen it to go on alone.
void Copies::settle_standing(ShardId shard, const v1::ShardPlace& place) {
  RaftGroup& group = held_.at(shard).copy->group();
  const bool recovers = place.recovers_from() == group.self().value();
  const bool is_alone = group.is_sole_voter() && group.configuration().members.size() == 1;
  if (recovers && !is_alone) {
    context_.logger.warn("recovering shard", {kv("shard", shard)});
    const Generation next =
        std::max(Generation(place.recovery()), group.configuration().generation().next());
    // The ledger voids tasks beyond the end. It knows of no event, so those must go.
    const Lsn kept =
        is_topic_shard(shard) ? held_.at(shard).copy->last_below(Offset(place.end())) : Lsn();
    close(shard);
    return check(open(shard, next, kept));
  }
  if (!group.waits()) return;
  const bool is_listed =
      std::ranges::count(place.copy(), group.self().value(), &v1::PlacedCopy::id) > 0;
  // A restored ledger may not know of the leader that this copy follows.
  const bool is_unrivalled = !has_rivals(place) && !group.leader();
  const bool may_lead = recovers || (is_unrivalled && (is_listed || !place.settled()));
  may_lead ? group.stop_waiting() : group.doubt_configuration();
}

// The center's address of a manager comes first. That of the configuration serves while the center is away.
void Copies::choose_peers() {
  RaftMesh::Addresses peers;
  const auto add = [&](const std::string& name, const std::string& hint) {
    const Result<Address> stored = parse_address(hint);
    if (name == logs_.identity().name) return;
    if (const std::optional<Address> address = shared_.members.address_of(name)) {
      peers[name] = {*address};
    } else if (stored.ok()) {
      peers.try_emplace(name, std::vector{stored.value()});
    }
  };
  for (const auto& [shard, held] : held_) {
    for (const Member& member : held.copy->group().configuration().members)
      add(member.name, member.address);
    for (const v1::PlacedCopy& copy : shared_.members.place_of(shard).copy()) add(copy.name(), {});
  }
  if (peers == peers_) return;
  peers_ = std::move(peers);
  mesh_->set_peers(peers_);
}

void Copies::channel_closed() {
  for (auto& [shard, held] : held_) held.lead->channel_closed();
}

// ---- telling ----

bool Copies::may_append(ShardId shard, bool awaits_copies) const {
  if (!logs_.stored(shard)->is_copy()) return !awaits_copies && !growing_.contains(shard);
  const auto held = held_.find(shard);
  return held != held_.end() && held->second.lead->appends() &&
         (!awaits_copies || held->second.lead->had_all_voters());
}

std::string Copies::voters_without_room(ShardId shard) const {
  const auto held = held_.find(shard);
  return held == held_.end() ? "" : held->second.lead->voters_without_room();
}

bool Copies::may_lead() const { return !shared_.draining && context_.loop.now() >= may_lead_from_; }

void Copies::fill(v1::ChannelBeat& beat) const {
  for (const auto& [shard, held] : held_) {
    const RaftGroup& group = held.copy->group();
    v1::CopyBeat& copy = *beat.add_copy();
    copy.set_shard(shard.value());
    copy.set_id(group.self().value());
    copy.set_term(group.term().value());
    copy.set_doubtful(group.store().doubtful());
    copy.set_last_term(group.store().last().term.value());
    copy.set_last_index(group.store().last().index.value());
    copy.set_committed(held.copy->log().next_offset().value());
    copy.set_end(held.copy->tail_end().value());
    copy.set_stopping(stopping_);
    copy.set_refused(held.lead->is_refused());
    if (!group.leads()) continue;
    for (const Member& member : group.configuration().members) {
      v1::CopyProgress& told = *copy.add_progress();
      told.set_id(member.id.value());
      told.set_state(to_wire(group.leadership().state_of(member.id)));
      told.set_lag(group.committed().value() -
                   std::min(group.leadership().match_of(member.id), group.committed()).value());
    }
  }
}

// ---- stopping ----

void Copies::drain() {
  shared_.draining = true;
  for (auto& [shard, held] : held_) held.handed_over |= held.copy->group().leads();
  review();
}

// The transferee may need this copy's vote.
bool Copies::is_drained() const {
  return std::ranges::all_of(held_, [](const auto& entry) {
    const Held& held = entry.second;
    const RaftGroup& group = held.copy->group();
    return group.leads() ? !held.lead->transferee() : !held.handed_over || group.leader();
  });
}

void Copies::stop() {
  stopped_ = true;
  if (mesh_) mesh_->set_peers({});
}

// ---- the others' connections ----

Result<v1::HelloOk> Copies::on_hello(ConnectionId id, const v1::Hello& hello,
                                     const std::string& address) {
  if (!mesh_) return Status(ErrorCode::kRetryLater, "this manager holds no copies yet");
  if (ClusterId(from_wire(hello.cluster())) != logs_.identity().cluster)
    return Status(ErrorCode::kConflict, "this manager belongs to another cluster");
  BATON_RETURN_IF_ERROR(mesh_->check(hello));
  Result<v1::HelloOk> answer =
      hello.has_life() ? mesh_->on_hello(id, hello, address) : v1::HelloOk();
  if (answer.ok()) answer.value().set_frame_bytes_max(kCopyFrameBytesMax);
  return answer;
}

Status Copies::on_frame(ConnectionId id, const v1::Hello& hello, const Frame& frame) {
  if (frame.type != v1::COPY_FETCH) return mesh_->on_frame(id, hello.name(), frame);
  v1::CopyFetch request;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, request));
  BATON_RETURN_IF_ERROR(check_items("key", request.key_size(), kBatchItemsMax));
  const Reply<v1::CopyPart> reply(outbox_, id, frame.request_id);
  const auto held = held_.find(ShardId(request.shard()));
  held != held_.end() ? held->second.catch_up->serve(request, reply)
                      : reply.fail({ErrorCode::kUnavailable, "this manager has no such copy"});
  return {};
}

void Copies::on_closed(ConnectionId id, const v1::Hello& hello) {
  mesh_->on_closed(id, hello.name());
}

}  // namespace baton::manager

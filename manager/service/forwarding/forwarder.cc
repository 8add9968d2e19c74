#include "manager/service/forwarding/forwarder.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/access/gate.h"
#include "common/base/check.h"
#include "common/base/wire/wire_features.h"
#include "common/net/forwarding.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kHelloWaitMax = std::chrono::seconds(4);  // Clients wait for 5 s.
constexpr Duration kLeaveWithin = std::chrono::seconds(3);   // Clients take up to 2 s.
constexpr Duration kTargetPauseFirst = std::chrono::milliseconds(250);
constexpr Duration kTargetPauseMax = std::chrono::seconds(10);
constexpr const char* kConnectAgain = "another shard takes this manager's tasks now: connect again";

bool needs_shard(const ServerConnection& client) {
  return client.role() == v1::ROLE_CLIENT && !announces(client.hello(), kNeedsNoShard);
}

bool may_forward(const ServerConnection& client) {
  return needs_shard(client) && !is_forwarded(client.hello());
}

// Without TLS no manager can prove that it is one, so anybody could vouch for any user.
bool can_vouch(const Protection& protection) { return protection.tls || !protection.auth; }

// One byte for the door's mark, one for the length of the hash, the hash, and the certified name.
std::string encode_shown(const Shown& shown) {
  return std::string{static_cast<char>(shown.checked_by_door),
                     static_cast<char>(shown.secret_hash.size())} +
         shown.secret_hash + shown.certified;
}

Result<Shown> decode_shown(const std::string& bytes) {
  const std::size_t hash_bytes = bytes.size() < 2 ? 0 : static_cast<unsigned char>(bytes[1]);
  if (bytes.size() < 2 + hash_bytes)
    return Status(ErrorCode::kInvalidArgument, "the forwarded credentials are malformed");
  return Shown{bytes.substr(2, hash_bytes), bytes.substr(2 + hash_bytes), bytes[0] != 0};
}

}  // namespace

Forwarder::Forwarder(ServiceContext& context, Transport& transport, Server& server, ShardLogs& logs,
                     const Members& members, IsLow is_low)
    : context_(context),
      transport_(transport),
      server_(server),
      logs_(logs),
      members_(members),
      is_low_(std::move(is_low)) {}

// ---- where clients belong -----------------------------------------------------------------------

void Forwarder::review(bool can_store, bool was_sick) {
  // Below this level, the other managers may be too old to take a forwarded connection.
  if (logs_.active() == nullptr || logs_.identity().level < FeatureLevel::k7) return;
  const ShardId own = logs_.active()->shard();
  const v1::ShardPlace& place = members_.place_of(own);
  const MonoTime now = context_.loop.now();
  const bool has_closed = state_.advance({.shard = own,
                                          .is_closing = place.closing(),
                                          .is_drained = members_.is_draining(),
                                          .disk_is_low = is_low_(logs_.identity().name),
                                          .was_sick = was_sick,
                                          .can_store = can_store},
                                         now);
  if (has_closed) {
    // Clients repeat what is unanswered, whereas a door would pass a refusal on to its caller.
    server_.for_each([this](ServerConnection& client) {
      if (needs_shard(client) && tunnel_of(client.id()) == nullptr)
        client.close({ErrorCode::kUnavailable, kConnectAgain});
    });
  }
  const bool stores = state_.at(now) == ForwarderState::State::kStoring;
  room_ = stores ? room_of_copies(place, is_low_) : Room::kNone;
  choose_targets();
  // Only HELLO_OK tells a client of the drain, and of the other managers.
  const bool drain_began = members_.is_draining() && !was_draining_;
  was_draining_ = members_.is_draining();
  if (!drain_began && !has_targets() && tunnels_.empty()) return;
  server_.for_each([&](ServerConnection& client) {
    if (client.role() == v1::ROLE_CLIENT &&
        ((drain_began && !client.is_in_process()) || is_misplaced(client)))
      send_away(client);
  });
}

void Forwarder::choose_targets() {
  const bool had_targets = has_targets();
  targets_.clear();
  if (room_ == Room::kAtAllCopies) pauses_.clear();
  if (room_ != Room::kAtAllCopies && can_vouch(transport_.protection())) {
    Room best = room_;
    for (const Members::Peer& peer : members_.peers()) {
      const Room room = room_of_peer(members_, peer.name, is_low_);
      if (room <= room_ || room < best || context_.loop.now() < pauses_[peer.name].until) continue;
      if (room > best) targets_.clear();
      best = room;
      targets_.push_back(peer);
    }
  }
  if (had_targets != has_targets())
    context_.logger.info(
        had_targets ? "clients are no longer forwarded" : "clients are forwarded to other managers",
        {});
}

bool Forwarder::is_misplaced(const ServerConnection& client) const {
  const Tunnel* tunnel = tunnel_of(client.id());
  if (tunnel == nullptr) return has_targets() && may_forward(client);
  if (std::ranges::count(targets_, tunnel->peer(), &Members::Peer::name) > 0) return false;
  // A manager that takes no further connection can still serve those that it has.
  const auto paused = pauses_.find(tunnel->peer());
  return paused == pauses_.end() || paused->second.until <= context_.loop.now();
}

void Forwarder::send_away(ServerConnection& client) {
  if (!leaving_.try_emplace(client.id(), context_.loop.now() + kLeaveWithin).second) return;
  v1::Goodbye goodbye;
  goodbye.set_reason(kConnectAgain);
  client.send(v1::GOODBYE, 0, goodbye);
}

void Forwarder::tick() {
  for (const ConnectionId client : std::exchange(waiting_, {})) server_.greet_again(client);
  for (const auto& [client, due] : leaving_) {
    if (due <= context_.loop.now()) server_.close(client, {ErrorCode::kUnavailable, kConnectAgain});
  }
  // A tunnel may remove or replace itself.
  for (auto next = tunnels_.begin(); next != tunnels_.end();) (next++)->second->tick();
}

// ---- connections --------------------------------------------------------------------------------

Result<Shown> Forwarder::shown_by(const ServerConnection& client) const {
  const v1::Hello& hello = client.hello();
  if (!is_forwarded(hello)) return client.shown();
  const Protection own = transport_.protection();
  if (!can_vouch(own) || own.auth != hello.protection().auth())
    return Status(ErrorCode::kDenied,
                  "forwarding needs --auth and TLS at both managers, or --auth at neither");
  if (ClusterId(from_wire(hello.cluster())) != logs_.identity().cluster ||
      hello.to() != logs_.identity().name)
    return Status(ErrorCode::kDenied, "the forwarded connection is meant for another manager");
  return decode_shown(hello.credentials());
}

v1::Hello Forwarder::hello_for(const ServerConnection& client, const Caller& caller) const {
  // No connection is forwarded twice, and none without a proof of who vouches for it.
  BATON_CHECK(!is_forwarded(client.hello()) && can_vouch(transport_.protection()));
  Shown shown = caller.shown;
  // The other manager may have another --anonymous.
  if (shown.secret_hash.empty()) shown.certified = caller.user;
  // Nothing that the client wrote is copied, so that it cannot make the other manager refuse this one.
  v1::Hello hello;
  hello.set_version_min(kProtocolVersion);
  hello.set_version_max(kProtocolVersion);
  hello.set_role(v1::ROLE_CLIENT);
  if (announces(client.hello(), kRuns)) hello.add_feature(std::string(kRuns));
  hello.set_credentials_kind(std::string(kForwardedKind));
  hello.set_credentials(encode_shown(shown));
  hello.set_name(logs_.identity().name);
  to_wire(logs_.identity().cluster, hello.mutable_cluster());
  hello.mutable_protection()->set_auth(transport_.protection().auth);
  return hello;
}

bool Forwarder::defers(ServerConnection& client, const Caller& caller) {
  const ConnectionId id = client.id();
  if (!may_forward(client) || tunnels_.contains(id)) return false;
  if (context_.loop.now() - client.accepted_at() >= kHelloWaitMax) return false;
  if (has_targets()) {
    const Members::Peer& target = targets_[turn_++ % targets_.size()];
    v1::Hello hello = hello_for(client, caller);
    hello.set_to(target.name);
    tunnels_[id] = std::make_shared<Tunnel>(
        server_, id, std::move(hello),
        context_.guarded([this, id](const Status& status) { on_tunnel_changed(id, status); }));
    tunnels_[id]->open(transport_, target.address);
  } else if (changes_shard() || (members_.is_draining() && client.is_in_process())) {
    waiting_.push_back(id);
  } else {
    return false;
  }
  client.defer_hello();
  return true;
}

void Forwarder::on_tunnel_changed(ConnectionId client, const Status& status) {
  const Tunnel& tunnel = *tunnels_.at(client);
  if (status.ok()) {
    pauses_.erase(tunnel.peer());
    server_.greet_again(client);
    if (!server_.is_open(client))
      on_closed(client);  // The server tells only of those that were open.
  } else if (tunnel.answer()) {
    context_.logger.info("forwarded connection ended",
                         {kv("manager", tunnel.peer()), kv("reason", status)});
    server_.close(client, {ErrorCode::kUnavailable,
                           "forwarding to manager " + tunnel.peer() + ": " + status.message(),
                           status.cause()});
  } else {
    pause(tunnel.peer(), status);
    on_closed(client);
    server_.greet_again(client);
  }
}

void Forwarder::pause(const std::string& peer, const Status& why) {
  Pause& pause = pauses_[peer];
  if (context_.loop.now() < pause.until) return;
  pause.length = std::clamp(2 * pause.length, kTargetPauseFirst, kTargetPauseMax);
  pause.until = context_.loop.now() + pause.length;
  context_.logger.info("a manager takes no forwarded clients",
                       {kv("manager", peer), kv("reason", why)});
  choose_targets();
}

void Forwarder::complete(const ServerConnection& client, v1::HelloOk& answer) const {
  if (client.is_in_process()) answer.set_draining(false);  // A door could not log in elsewhere.
  const Tunnel* tunnel = tunnel_of(client.id());
  if (tunnel == nullptr) return;
  const std::optional<v1::HelloOk>& answered = tunnel->answer();
  BATON_CHECK(answered.has_value());  // The client's HELLO was deferred until then.
  v1::HelloOk other = *answered;
  other.set_draining(answer.draining());
  *other.mutable_manager() = answer.manager();
  other.set_payload_bytes_max(std::min(other.payload_bytes_max(), answer.payload_bytes_max()));
  answer = std::move(other);
}

Tunnel* Forwarder::tunnel_of(ConnectionId client) const {
  const auto found = tunnels_.find(client);
  return found == tunnels_.end() ? nullptr : found->second.get();
}

void Forwarder::on_closed(ConnectionId client) {
  leaving_.erase(client);
  const auto found = tunnels_.extract(client);
  if (found.empty()) return;
  found.mapped()->close();
  context_.loop.post([tunnel = found.mapped()] {});  // This may be inside one of its callbacks.
}

}  // namespace baton::manager

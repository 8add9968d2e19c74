// The part of Session that attaches on each connection, and leaves it.
#include <algorithm>
#include <set>

#include "client/consumer/session.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_ledger.h"

namespace baton::client {
namespace {

// A session with claims must attach within the grace period that a restarted center gives to
// leases.
constexpr Duration kBackoffWithClaims = std::chrono::seconds(2);

}  // namespace

Status Session::on_open(const v1::HelloOk& hello) {
  const PeerFeatures features(hello);
  if (options_.agent && !features.meet(needs::kAgentSessions)) return skip_old_manager();
  too_old_.clear();
  ++env_.metrics.connections_opened;
  manager_ = hello.name();
  features_ = features;
  bytes_max_ = static_cast<std::size_t>(
      std::max<std::uint64_t>(hello.payload_bytes_max(), kFrameMetadataBytesMax));
  open_ = true;
  going_ = false;
  send_attach();
  return Status();
}

// An old manager would take an agent for a plain consumer. Gives up if all managers are old.
Status Session::skip_old_manager() {
  too_old_.insert(channel_->address().to_string());
  const auto is_old = [this](const Address& manager) {
    return too_old_.contains(manager.to_string());
  };
  if (std::ranges::all_of(env_.managers, is_old)) {
    env_.loop.post([weak = weak_from_this()] {
      if (const auto self = weak.lock())
        self->event([&] { self->events_.on_refused(manager_too_old(needs::kAgentSessions)); });
    });
  }
  return manager_too_old(needs::kAgentSessions);
}

void Session::on_closed() {
  ++env_.metrics.connections_lost;
  open_ = attached_ = going_ = false;
  attach_request_ = 0;
  lines_.reset();
  for (const auto& [number, delivery] : std::exchange(early_, {})) disown(delivery.token);
  ends_.clear();
  cut_off_.connection_lost();
  move_at_ = MonoTime::max();
  sender_.connection_lost();
  heartbeats_.connection_lost();
}

v1::Attach Session::next_attach() {
  v1::Attach attach;
  to_wire(AttachSession{SessionId(id_), ConnEpoch(++conn_epoch_), leases_.held(), name_, false,
                        options_.agent},
          &attach);
  return attach;
}

void Session::send_attach() {
  const v1::Attach attach = next_attach();
  credit_.attach(leases_.size());
  numbers_.clear();
  attach_request_ = channel_->next_request_id();
  attach_sent_at_ = env_.loop.now();
  channel_->send(v1::ATTACH, attach_request_, attach);
  channel_->set_outstanding(true);
  arm(attach_sent_at_ + heartbeats_.timeout());
}

Status Session::on_attached(const Frame& frame) {
  if (frame.request_id != attach_request_ || attached_) return Status();
  v1::Attached attached;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, attached));
  attach_request_ = 0;
  const Status status = status_from_wire(attached);
  if (!status.ok()) {
    conn_epoch_ = std::max(conn_epoch_, attached.conn_epoch());
    if (options_.agent && status.code() == ErrorCode::kRetryLater) lose_uncertain();
    attach_failed(status);
    return Status();
  }
  ++env_.metrics.attaches;
  attached_ = true;
  unseen_ = false;  // the ledger took back all grants that ATTACH did not list
  failures_ = 0;
  pause_until_ = MonoTime{};
  heartbeats_.attached(env_.loop.now());
  env_.metrics.operations_repeated += operations_.send_all_again();
  logs_.attached_at(manager_);
  std::set<std::uint64_t> kept(attached.kept().begin(), attached.kept().end());
  for (const Token token : leases_.held()) {
    if (!kept.contains(token.value())) lose(token);
  }
  arm(env_.loop.now());
  // The ledger must know an agent's load before its demand, and the agent may have missed a WAKE.
  if (options_.agent && !going_) send_heartbeat(env_.loop.now());
  return Status();
}

// Tries the next manager: immediately while there is an untried one, and with a backoff after that.
void Session::attach_failed(const Status& status) {
  if (!may_repeat(status.code()) && status.code() != ErrorCode::kConflict &&
      status.code() != ErrorCode::kNotFound) {
    events_.on_refused(status);
    return;
  }
  const MonoTime now = env_.loop.now();
  pause(now);
  const bool others = failures_ < static_cast<int>(env_.managers.size());
  const MonoTime again = leases_.size() > 0 || options_.agent
                             ? std::min(pause_until_, now + kBackoffWithClaims)
                             : pause_until_;
  // An agent's operator needs the reason, for example that the name is taken.
  refusal_ = options_.agent
                 ? status
                 : Status(ErrorCode::kUnavailable, "the manager cannot attach the consumer now");
  move_at_ = others ? now : again;
  arm(move_at_);
}

// Sends a last ATTACH without waiting for the answer. The listed claims remain until their leases
// expire; the ledger takes back all other grants.
void Session::take_leave() {
  v1::Attach attach = next_attach();
  attach.set_leaving(true);
  channel_->send(v1::ATTACH, channel_->next_request_id(), attach);
}

void Session::move_on(Status reason) {
  if (!open_) return;
  open_ = attached_ = false;  // stop using this connection
  channel_->reconnect(std::move(reason));
}

}  // namespace baton::client

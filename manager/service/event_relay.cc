#include "manager/service/event_relay.h"

#include "proto/events.pb.h"

#include "common/base/features.h"

namespace baton::manager {
namespace {

// Many times what a right FOLLOW needs: clients must not fill the channel to the center.
constexpr std::size_t kFollowBytesMax = 2048;

Status relay_stopping() { return Status(ErrorCode::kUnavailable, "the manager is stopping"); }

void send_events(ServerConnection& peer, std::uint64_t request, std::string_view metadata) {
  v1::Events events;
  if (const Status status = parse_metadata(metadata, events); !status.ok())
    return peer.send_error(request, Status(ErrorCode::kInternal, status.message()));
  peer.send(v1::EVENTS, request, events);
}

}  // namespace

Status EventRelay::on_follow(ServerConnection& peer, const Frame& frame) {
  if (frame.metadata.size() > kFollowBytesMax)
    return Status(ErrorCode::kInvalidArgument, "a FOLLOW has at most 2,048 bytes");
  v1::Follow follow;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, follow));
  if (follow.cancel() != 0) {
    const auto question = questions_.find({peer.id(), follow.cancel()});
    if (question != questions_.end()) forget(question);
    return {};
  }
  const Key key{peer.id(), frame.request_id};
  if (const Status status = admit(key); !status.ok()) {
    peer.send_error(frame.request_id, status);
    return {};
  }
  questions_[key].at_center =
      link_.follow(follow, [this, key](const Status& status, std::string_view events) {
        on_answer(key, status, events);
      });
  return {};
}

Status EventRelay::admit(const Key& key) const {
  if (draining_) return relay_stopping();
  if (!link_.is_open()) return Status(ErrorCode::kUnavailable, "the center cannot be reached");
  if (!link_.center_has(kEventFeed)) {
    return Status(ErrorCode::kUnsupportedVersion,
                  "the center is of a version without the event feed: upgrade it");
  }
  if (questions_.contains(key))
    return Status(ErrorCode::kInvalidArgument, "a FOLLOW with this request id is not answered yet");
  if (questions_.size() >= kQuestionsMax)
    return Status(ErrorCode::kRetryLater, "this manager has too many readers of events");
  return {};
}

void EventRelay::on_answer(const Key& key, const Status& status, std::string_view events) {
  ServerConnection* peer = server_.find(key.first);
  if (peer != nullptr && status.ok() && peer->is_behind()) {
    questions_.at(key).answer = events;
    return;
  }
  questions_.erase(key);
  if (peer == nullptr) return;
  status.ok() ? send_events(*peer, key.second, events) : peer->send_error(key.second, status);
}

void EventRelay::on_drained(ServerConnection& peer) {
  auto next = questions_.lower_bound({peer.id(), 0});
  while (next != questions_.end() && next->first.first == peer.id() && !peer.is_behind()) {
    const auto question = next++;
    if (!question->second.answer) continue;
    send_events(peer, question->first.second, *question->second.answer);
    questions_.erase(question);
  }
}

void EventRelay::on_closed(ConnectionId peer) {
  auto next = questions_.lower_bound({peer, 0});
  while (next != questions_.end() && next->first.first == peer) next = forget(next);
}

void EventRelay::drain() {
  draining_ = true;
  for (auto next = questions_.begin(); next != questions_.end(); next = forget(next)) {
    if (ServerConnection* peer = server_.find(next->first.first))
      peer->send_error(next->first.second, relay_stopping());
  }
}

EventRelay::Questions::iterator EventRelay::forget(Questions::iterator question) {
  link_.cancel_follow(question->second.at_center);
  return questions_.erase(question);
}

}  // namespace baton::manager

#include "manager/service/event_relay.h"

#include "proto/events.pb.h"

#include "common/base/usual_errors.h"
#include "common/net/frame.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

Status relay_stopping() { return Status(ErrorCode::kUnavailable, "the manager is stopping"); }

void send_events(const Reply<v1::Events>& reply, std::string_view metadata) {
  v1::Events events;
  if (const Status status = parse_metadata(metadata, events); !status.ok())
    return reply.fail(Status(ErrorCode::kInternal, status.message()));
  reply(events);
}

}  // namespace

Status EventRelay::on_follow(const v1::Follow& follow, Reply<v1::Events> reply) {
  if (follow.cancel() != 0) {
    const auto question = questions_.find({reply.connection(), follow.cancel()});
    if (question != questions_.end()) forget(question);
    return {};
  }
  const Key key{reply.connection(), reply.request()};
  if (const Status status = admit(key, follow); !status.ok()) {
    reply.fail(status);
    return {};
  }
  Question& question = questions_[key];
  question.reply = reply;
  question.at_center =
      link_.follow(follow, [this, key](const Status& status, std::string_view events) {
        on_answer(key, status, events);
      });
  return {};
}

Status EventRelay::admit(const Key& key, const v1::Follow& follow) const {
  if (draining_) return relay_stopping();
  if (!link_.is_open()) return center_unreachable();
  BATON_RETURN_IF_ERROR(link_.require_program(need_of_follow(follow)));
  if (questions_.contains(key))
    return Status(ErrorCode::kInvalidArgument, "a FOLLOW with this request id is not answered yet");
  if (questions_.size() >= kQuestionsMax)
    return Status(ErrorCode::kRetryLater, "this manager has too many readers of events");
  return {};
}

void EventRelay::on_answer(const Key& key, const Status& status, std::string_view events) {
  Question& question = questions_.at(key);
  const Reply<v1::Events> reply = question.reply;
  if (status.ok() && reply.is_behind()) {
    question.answer = events;
    return;
  }
  questions_.erase(key);
  status.ok() ? send_events(reply, events) : reply.fail(status);
}

void EventRelay::on_drained(ConnectionId connection) {
  auto next = questions_.lower_bound({connection, 0});
  while (next != questions_.end() && next->first.first == connection &&
         !next->second.reply.is_behind()) {
    const auto question = next++;
    if (!question->second.answer) continue;
    send_events(question->second.reply, *question->second.answer);
    questions_.erase(question);
  }
}

void EventRelay::on_closed(ConnectionId connection) {
  auto next = questions_.lower_bound({connection, 0});
  while (next != questions_.end() && next->first.first == connection) next = forget(next);
}

void EventRelay::drain() {
  draining_ = true;
  for (auto next = questions_.begin(); next != questions_.end(); next = forget(next)) {
    next->second.reply.fail(relay_stopping());
  }
}

EventRelay::Questions::iterator EventRelay::forget(Questions::iterator question) {
  link_.cancel_follow(question->second.at_center);
  return questions_.erase(question);
}

}  // namespace baton::manager

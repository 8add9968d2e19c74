#include "client/topics/topic_engine.h"

#include <algorithm>
#include <utility>

#include "common/base/wire/wire_ledger.h"

namespace baton::client {
namespace {

constexpr std::size_t kTopicQuestionsMax = 16'384;
constexpr Duration kTopicPauseFirst = std::chrono::milliseconds(10);
constexpr Duration kTopicPauseMax = std::chrono::milliseconds(500);
// The topic may be unavailable through every manager, and others share the connection.
constexpr Duration kStayAtLeast = std::chrono::seconds(1);
constexpr Duration kStayWhileOthersAreServed = std::chrono::seconds(10);

}  // namespace

void TopicEngine::ask(v1::TopicRequest request, std::string payload, MonoTime deadline,
                      Answered answered) {
  if (stopped_) return;
  const std::uint64_t id = ++last_id_;
  Question question{std::move(request), std::move(payload), env_.loop.now(), deadline,
                    std::move(answered)};
  if (question.request.has_change()) {
    question.request.mutable_change()->set_id(random_.next() | 1);
    changes_.push_back(id);
  }
  if (questions_.size() >= kTopicQuestionsMax) {
    question.deadline = env_.loop.now();
    question.last_error = {ErrorCode::kRetryLater, "too many requests about topics are waiting"};
  }
  const bool is_due = question.deadline <= env_.loop.now();
  questions_.emplace(id, std::move(question));
  if (!channel_) connect();
  is_due ? try_at(id, env_.loop.now()) : send(id);
}

void TopicEngine::shutdown() {
  stopped_ = true;
  for (const auto& [id, question] : std::exchange(questions_, {})) env_.loop.cancel(question.timer);
  channel_.reset();
}

void TopicEngine::connect() {
  ChannelEvents events;
  events.on_open = [this](const v1::HelloOk& hello) { return on_open(hello); };
  events.on_locked_out = [this](const Status& why) { fail_all(why); };
  channel_ =
      std::make_unique<RequestChannel>(env_.loop, env_.transport, env_.logger, random_.next(),
                                       env_.channel_options(), std::move(events));
}

Status TopicEngine::on_open(const v1::HelloOk& hello) {
  if (!PeerFeatures(hello).meet(needs::kTopics)) {
    if (++too_old_ >= env_.managers.size()) fail_all(manager_too_old(needs::kTopics));
    return manager_too_old(needs::kTopics);
  }
  ++env_.metrics.connections_opened;
  too_old_ = 0;
  opened_at_ = env_.loop.now();
  failing_since_.clear();
  wake_waiting();
  return {};
}

void TopicEngine::fail_all(const Status& why) {
  for (auto& [id, question] : questions_) {
    question.last_error = why;
    question.deadline = env_.loop.now();
    try_at(id, question.deadline);
  }
}

void TopicEngine::wake_waiting() {
  for (const auto& [id, question] : questions_) {
    if (question.waits) try_at(id, env_.loop.now());
  }
}

void TopicEngine::try_at(std::uint64_t id, MonoTime time) {
  Question& question = questions_.at(id);
  env_.loop.cancel(question.timer);
  question.timer = env_.loop.call_at(std::min(time, question.deadline), [this, id] {
    const Question& due = questions_.at(id);
    if (env_.loop.now() < due.deadline) return send(id);
    Status why = due.last_error;
    if (why.ok()) why = channel_->channel().last_error();
    finish(id, {why.ok() ? Status(ErrorCode::kDeadlineExceeded, "no answer in time") : why});
  });
}

void TopicEngine::send(std::uint64_t id) {
  Question& question = questions_.at(id);
  v1::TopicRequest& request = question.request;
  question.waits = !channel_->is_open() || (request.has_change() && changes_.front() != id);
  if (question.waits) return try_at(id, question.deadline);
  if (request.has_change()) {
    request.mutable_change()->mutable_stamp()->set_copy(random_.next() | 1);
    request.mutable_change()->mutable_stamp()->set_revision(revision_);
  }
  // The manager gives up first, because it knows the reason.
  const Duration patience = std::min(question.deadline - env_.loop.now(), env_.answer_timeout);
  request.set_timeout_ms(static_cast<std::uint32_t>(
      1 + std::chrono::duration_cast<Millis>(patience * 9 / 10).count()));
  channel_->ask(v1::TOPIC_REQUEST, v1::TOPIC_ANSWER, request, question.payload, patience,
                std::bind_front(&TopicEngine::on_answer, this, id));
}

void TopicEngine::on_answer(std::uint64_t id, const Status& status, const Frame& frame) {
  const auto found = questions_.find(id);
  if (found == questions_.end()) return;
  Question& question = found->second;
  Answer answer{.status = status, .payload = frame.payload};
  if (status.ok()) answer.status = parse_metadata(frame.metadata, answer.head);
  question.uncertain |= status.code() == ErrorCode::kUnavailable ||
                        (status.ok() && !answer.status.ok()) || answer.head.uncertain();
  if (answer.status.ok()) answer.status = status_from_wire(answer.head);
  const MonoTime now = env_.loop.now();
  if (answer.head.revision() != 0) {
    revision_ = answer.head.revision();
    return try_at(id, now);
  }
  if (!is_retriable(answer.status.code())) {
    served_at_ = now;
    failing_since_.erase(question.request.topic());
    return finish(id, std::move(answer));
  }
  // The manager's own reason says more than the end of a last, short try.
  if (status.ok() || question.last_error.ok() || now < question.deadline)
    question.last_error = answer.status;
  question.pause = std::clamp(2 * question.pause, kTopicPauseFirst, kTopicPauseMax);
  try_at(id, now + question.pause);
  const MonoTime since = std::max(
      opened_at_,
      failing_since_.try_emplace(question.request.topic(), question.asked_at).first->second);
  const bool may_move =
      env_.has_other_managers() && channel_->is_open() &&
      now - since >=
          (served_at_ > since + kStayAtLeast / 2 ? kStayWhileOthersAreServed : kStayAtLeast);
  if (may_move && answer.status.code() == ErrorCode::kUnavailable)
    channel_->channel().reconnect(answer.status);
}

void TopicEngine::finish(std::uint64_t id, Answer answer) {
  const auto self = shared_from_this();
  const auto node = questions_.extract(id);
  const Question& question = node.mapped();
  env_.loop.cancel(question.timer);
  if (std::erase(changes_, id) > 0 && !changes_.empty() && questions_.at(changes_.front()).waits)
    try_at(changes_.front(), env_.loop.now());
  answer.uncertain = question.uncertain;
  if (!answer.status.ok()) answer.head.Clear();
  question.answered(answer);
}

}  // namespace baton::client

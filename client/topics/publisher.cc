#include "client/topics/publisher.h"

#include <algorithm>
#include <set>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text/subject_pattern.h"
#include "common/base/topic_rules.h"
#include "common/base/wire/wire_runs.h"
#include "common/base/wire/wire_status.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::client {
namespace {

// These leave room in the smallest frame that a manager takes.
constexpr std::size_t kPublishPayloadBytes = std::size_t{1} << 20;
constexpr std::size_t kPublishHeadBytes = kFrameMetadataBytesMax - 2048;
constexpr std::size_t kNewEventBytes = 28;  // at most, beside its subject and entity
// A request is tried as long as its newest event.
constexpr Duration kDeadlineSlack = std::chrono::seconds(1);

Status check_event(const Publishing& publishing) {
  BATON_RETURN_IF_ERROR(validate_topic_name(publishing.topic));
  BATON_RETURN_IF_ERROR(validate_subject(publishing.event.subject));
  if (publishing.bytes > kPayloadBytesHardMax)
    return {ErrorCode::kTooLarge, "the payload is over 16 MiB"};
  return validate_entity(publishing.event.entity);
}

void to_wire(const NewEvent& event, v1::NewEvent& wire) {
  wire.set_length(static_cast<std::uint32_t>(event.payload.size()));
  if (!event.subject.empty()) wire.set_subject(event.subject);
  if (!event.entity.empty()) wire.set_entity(event.entity);
  wire.set_deleted(event.deleted);
  if (event.if_offset) wire.set_if_offset(event.if_offset->value());
}

}  // namespace

Publisher::Publisher(TopicEngine& engine, Duration timeout,
                     std::function<void(std::size_t)> on_resolved)
    : engine_(engine), timeout_(timeout), on_resolved_(std::move(on_resolved)) {}

void Publisher::add(std::span<Publishing> events) {
  if (stopped_) return;
  const MonoTime deadline = engine_.environment().loop.now() + timeout_;
  std::set<std::string> topics;
  for (Publishing& event : events) {
    if (const Status status = check_event(event); !status.ok()) {
      resolve(event, {ProduceState::kFailed, {}, status});
      continue;
    }
    event.deadline = deadline;
    topics.insert(event.topic);
    lanes_[event.topic].waiting.push_back(std::move(event));
  }
  for (const std::string& topic : topics) send(topic);
}

void Publisher::send(const std::string& topic) {
  Lane& lane = lanes_.at(topic);
  if (lane.in_flight || stopped_) return;
  if (lane.waiting.empty()) return void(lanes_.erase(topic));
  v1::TopicRequest request;
  request.set_topic(topic);
  v1::TopicPublish& publish = *request.mutable_publish();
  baton::to_wire(id_, publish.mutable_publisher());
  publish.set_seq(next_seq_++);
  std::string payload;
  const auto sent = std::make_shared<std::vector<Publishing>>();
  for (std::size_t heads = 0; !lane.waiting.empty() && sent->size() < kBatchItemsMax;
       lane.waiting.pop_front()) {
    NewEvent& event = lane.waiting.front().event;
    heads += kNewEventBytes + event.subject.size() + event.entity.size();
    if (!sent->empty() &&
        (lane.waiting.front().deadline > sent->front().deadline + kDeadlineSlack ||
         heads > kPublishHeadBytes || payload.size() + event.payload.size() > kPublishPayloadBytes))
      break;
    to_wire(event, *publish.add_event());
    payload += std::exchange(event.payload, {});
    sent->push_back(std::move(lane.waiting.front()));
  }
  lane.in_flight = true;
  engine_.ask(std::move(request), std::move(payload), sent->back().deadline,
              [self = shared_from_this(), topic, sent](const TopicEngine::Answer& answer) {
                self->on_answer(topic, *sent, answer);
              });
}

void Publisher::on_answer(const std::string& topic, std::vector<Publishing>& sent,
                          const TopicEngine::Answer& answer) {
  // The leader has work again while the callbacks run.
  lanes_.at(topic).in_flight = false;
  send(topic);
  auto next = sent.begin();
  for (const v1::PublishedRun& run : answer.head.published()) {
    const Status status = status_from_wire(run);
    // A confirmation without offsets is malformed, so the outcomes are unknown from here on.
    if (status.ok() && run.count() > 0 && !run_fits(run.offset(), run.count())) break;
    for (std::uint32_t i = 0; i < run.count() && next != sent.end(); ++i, ++next) {
      // An entity may come to have no value again, and an earlier try may arrive just then.
      const bool may_yet = answer.uncertain && status.code() == ErrorCode::kConflict &&
                           next->event.if_offset == Offset();
      const ProduceState state = status.ok() ? ProduceState::kConfirmed
                                 : may_yet   ? ProduceState::kUnknown
                                             : ProduceState::kFailed;
      resolve(*next, {state, Offset(run.offset() + (status.ok() ? i : 0)), status});
    }
  }
  const Status why = answer.status.ok()
                         ? Status(ErrorCode::kBadFrame, "the answer lacks this event")
                         : answer.status;
  for (; next != sent.end(); ++next)
    resolve(*next, {answer.uncertain || answer.status.ok() ? ProduceState::kUnknown
                                                           : ProduceState::kFailed,
                    {},
                    why});
}

void Publisher::resolve(Publishing& event, const PublishOutcome& outcome) {
  if (stopped_) return;
  on_resolved_(event.bytes);
  if (event.done) event.done(outcome);
}

}  // namespace baton::client

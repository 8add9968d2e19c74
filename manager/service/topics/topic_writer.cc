#include "manager/service/topics/topic_writer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/base/check.h"
#include "common/base/hashes/content_hash.h"
#include "common/base/text/subject_pattern.h"
#include "common/base/topic_rules.h"
#include "common/net/frame.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr std::uint64_t kOpenBytesMax = std::uint64_t{32} << 20;
// If the clock steps back by at most this much, events keep the last time, and so stay in order.
// A larger step is taken for the correction of a wrong clock, and is followed.
constexpr std::int64_t kSmallStepMs = 60'000;

Result<std::vector<std::string_view>> split_payloads(const TopicCall& call) {
  std::vector<std::uint32_t> lengths;
  lengths.reserve(static_cast<std::size_t>(call.request.publish().event_size()));
  for (const v1::NewEvent& event : call.request.publish().event())
    lengths.push_back(event.length());
  return cut_payload(call.payload, lengths);
}

bool is_stored_as(const StoredSpan& stored, std::span<const std::string_view> payloads) {
  if (stored.item + stored.count > payloads.size()) return false;
  StoredSpan again{.item = stored.item, .offset = stored.offset};
  for (const std::string_view payload : payloads.subspan(stored.item, stored.count))
    again.add(content_hash(payload));
  return again == stored;
}

// Extends the answer's last run if these events continue it, or else adds a run.
void add_outcome(v1::TopicAnswer& answer, std::size_t count, const Status& status, Offset offset) {
  const auto last = answer.mutable_published()->rbegin();
  if (answer.published_size() > 0 && from_wire(last->code()) == status.code() &&
      last->message() == status.message() &&
      last->offset() + (status.ok() ? last->count() : 0) == offset.value())
    return last->set_count(last->count() + static_cast<std::uint32_t>(count));
  v1::PublishedRun& run = *answer.add_published();
  run.set_count(static_cast<std::uint32_t>(count));
  set_status(status, &run);
  run.set_offset(offset.value());
}

}  // namespace

TopicWriter::TopicWriter(const TopicContext& shared, ShardCopy& copy, const TopicPolicy& policy,
                         Entities& entities)
    : shared_(shared), copy_(copy), policy_(policy), entities_(entities) {
  opened_ = copy.log().recent_runs([this](const StoredRun& run) {
    publishers_.record(run.attributes.producer, run.attributes.seq, run.first, run.content_hash);
  });
}

Status TopicWriter::admit(const TopicCall& call) const {
  BATON_RETURN_IF_ERROR(opened_);
  BATON_RETURN_IF_ERROR(policy_.check_appends());
  if (copy_.is_stalled())
    return {ErrorCode::kUnavailable, "the copies of the topic do not keep up"};
  return call.request.route().compact() ? entities_.check() : Status();
}

void TopicWriter::publish(const TopicCallPtr& call, const TopicDone& done) {
  const auto& events = call->request.publish().event();
  if (events.empty() || std::cmp_greater(events.size(), kBatchItemsMax) ||
      !from_wire(call->request.publish().publisher()))
    return done(
        Status(ErrorCode::kInvalidArgument, "a publish has a publisher, and 1 to 1,024 events"));
  const std::uint64_t bytes = call->payload.size() + call->request.ByteSizeLong();
  Status admitted = admit(*call);
  if (admitted.ok() && open_bytes_ >= kOpenBytesMax)
    admitted = {ErrorCode::kRetryLater, "events arrive faster than the topic's disks take them"};
  if (admitted.ok())
    admitted = shared_.disk.admit_events(bytes, policy_.lead().voters_without_room());
  if (!admitted.ok()) return done(admitted);
  open_bytes_ += bytes;
  const TopicDone finish = [this, bytes, done, watch = JobGate::Watch(gate_)](TopicReply reply) {
    if (watch.open()) open_bytes_ -= bytes;
    done(std::move(reply));
  };
  std::vector<std::string> entities;
  for (const v1::NewEvent& event : events) {
    if (event.has_if_offset() && call->request.route().compact())
      entities.push_back(event.entity());
  }
  entities_.find(entities, [this, call, finish](const Result<std::vector<Newest>>& found) {
    if (!found.ok()) return finish(found.status());
    // The lead may have been lost during the lookup.
    if (const Status allowed = admit(*call); !allowed.ok()) return finish(allowed);
    store(*call, found.value(), finish);
  });
}

Status TopicWriter::validate(const Request& request, std::size_t i) const {
  const v1::NewEvent& event = request.publish.event(static_cast<int>(i));
  const auto invalid = [](const char* why) { return Status(ErrorCode::kInvalidArgument, why); };
  BATON_RETURN_IF_ERROR(validate_subject(event.subject()));
  BATON_RETURN_IF_ERROR(validate_entity(event.entity()));
  if (request.compact && event.entity().empty())
    return invalid("each event of an entity topic names its entity");
  if (!request.compact && (event.deleted() || event.has_if_offset()))
    return invalid("only an entity topic has tombstones and conditions: create one with --compact");
  if (event.deleted() && event.length() > 0) return invalid("a tombstone has no payload");
  if (event.length() <= shared_.payload_bytes_max) return {};
  return {ErrorCode::kTooLarge, "the payload is over the limit of " +
                                    std::to_string(shared_.payload_bytes_max) + " bytes"};
}

void TopicWriter::store(const TopicCall& call, std::span<const Newest> found,
                        const TopicDone& done) {
  const v1::TopicPublish& publish = call.request.publish();
  Result<std::vector<std::string_view>> payloads = split_payloads(call);
  if (!payloads.ok()) return done(payloads.status());
  Request request{publish, call.request.route().compact(), stamp(call.request.route()),
                  std::move(payloads).value(), found};
  const Result<std::vector<StoredSpan>> stored =
      publishers_.admit(ProducerId(from_wire(publish.publisher())), publish.seq(), shared_.now());
  if (!stored.ok()) return done(stored.status());
  const auto is_same = [&](const StoredSpan& span) { return is_stored_as(span, request.payloads); };
  if (!std::ranges::all_of(stored.value(), is_same))
    return done(
        Status(ErrorCode::kInvalidArgument, "other payloads were published with this number"));
  std::size_t next = 0;
  for (const StoredSpan& span : stored.value()) {
    // An earlier try has stored this span and refused the events before it. Those are refused again,
    // because they would now land behind it.
    append(request, next, span.item, /*were_refused=*/true);
    for (next = span.item; next < span.item + span.count; ++next) {
      if (request.compact && publish.event(static_cast<int>(next)).has_if_offset())
        request.found = request.found.subspan(1);
    }
    add_outcome(request.reply.head, span.count, {}, span.offset);
  }
  append(request, next, request.payloads.size(), /*were_refused=*/false);
  BATON_CHECK(request.found.empty());
  auto answer = [reply = std::move(request.reply), done](const Status& committed) mutable {
    if (committed.ok()) return done(std::move(reply));
    done({Status(ErrorCode::kUnavailable, "the topic has lost its leader"), /*uncertain=*/true});
  };
  if (request.appended) return copy_.when_committed(std::move(answer));
  // No commit will prove that this copy still leads (topics.md, "The lead", rule 4).
  copy_.confirm_lead(std::move(answer));
}

// Each turn of the loop refuses one event, or appends the events [i, next), which are alike, as one run.
void TopicWriter::append(Request& request, std::size_t begin, std::size_t end, bool were_refused) {
  TaskAttributes attributes;
  attributes.producer = ProducerId(from_wire(request.publish.publisher()));
  for (std::size_t i = begin, next = begin; i < end; i = next) {
    next = i + 1;
    const v1::NewEvent& event = request.publish.event(static_cast<int>(i));
    Status verdict = validate(request, i);
    Offset current;
    if (event.has_if_offset() && request.compact) {
      current = entities_.now(event.entity(), request.found.front()).value();
      request.found = request.found.subspan(1);
      if (verdict.ok() && current != Offset(event.if_offset())) {
        verdict = {ErrorCode::kConflict,
                   current ? "the entity's value has offset " + std::to_string(current.value())
                           : "the entity has no value"};
      }
    }
    if (verdict.ok() && were_refused)
      verdict = {ErrorCode::kConflict, "an earlier try of this event was refused"};
    if (!verdict.ok()) {
      add_outcome(request.reply.head, 1, verdict,
                  verdict.code() == ErrorCode::kConflict ? current : Offset());
      continue;
    }
    const auto is_alike = [&](const v1::NewEvent& other) {
      return !other.has_if_offset() && !other.deleted() && !event.deleted() &&
             other.length() <= shared_.payload_bytes_max && other.subject() == event.subject() &&
             other.entity() == event.entity();
    };
    while (next < end && is_alike(request.publish.event(static_cast<int>(next)))) ++next;
    attributes.seq = PublisherTable::seq_of(request.publish.seq(), i);
    attributes.options =
        event_options(event.subject(), event.entity(), event.deleted(), request.time);
    const LogWriter::Appended stored =
        copy_.append_tasks(attributes, std::span(request.payloads).subspan(i, next - i));
    publishers_.record(attributes.producer, attributes.seq, stored.first, stored.content_hash);
    if (request.compact)
      entities_.appended(event.entity(),
                         {Offset(stored.first.value() + next - i - 1), event.deleted()});
    add_outcome(request.reply.head, next - i, {}, stored.first);
    request.appended = true;
    shared_.context.metrics.events_published += next - i;
  }
}

WallTime TopicWriter::stamp(const v1::TopicRoute& route) {
  const WallTime now = std::max(
      WallTime{1}, shared_.members.calendar(shared_.now()).value_or(WallTime{route.calendar_ms()}));
  if (now > last_stamp_ || last_stamp_.ms - now.ms > kSmallStepMs) last_stamp_ = now;
  return last_stamp_;
}

}  // namespace baton::manager

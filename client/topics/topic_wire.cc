#include "client/topics/topic_wire.h"

#include <charconv>
#include <string>

#include "client/admin/admin_answers.h"
#include "common/base/labels.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/time_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"
#include "common/base/wire/wire_fields.h"

namespace baton::client {

Result<TopicStart> parse_topic_start(std::string_view text, WallTime now) {
  if (same_ignoring_case(text, "first")) return TopicStart::first();
  if (same_ignoring_case(text, "end")) return TopicStart::end();
  std::uint64_t offset = 0;
  const bool counts_back = text.starts_with('-');
  if (const auto read =
          std::from_chars(text.data() + (counts_back ? 1 : 0), text.data() + text.size(), offset);
      read.ec == std::errc() && read.ptr == text.data() + text.size()) {
    if (counts_back) return offset == 0 ? TopicStart::end() : TopicStart::last(offset);
    if (offset > 0) return TopicStart::at(Offset(offset));
    return Status(ErrorCode::kInvalidArgument,
                  "offsets count from 1; `first` is the oldest that is kept");
  }
  if (const Result<Millis> ago = parse_duration(text); ago.ok())
    return TopicStart::at(WallTime{now.ms - ago.value().count()});
  if (const Result<WallTime> time = parse_rfc3339(text); time.ok())
    return TopicStart::at(time.value());
  return Status(ErrorCode::kInvalidArgument,
                "'" + visible(utf8_cut(text, 80)) +
                    "' is not first, end, an offset, -N for the last N events, a time with its "
                    "zone (2026-12-24T18:00:00Z) or a duration (10m)");
}

void write_start(const TopicStart& start, v1::TopicStart& wire) {
  if (start.kind == TopicStart::Kind::kFirst) wire.set_first(true);
  if (start.kind == TopicStart::Kind::kOffset) wire.set_offset(start.offset.value());
  if (start.kind == TopicStart::Kind::kTime) wire.set_wall_ms(start.time.ms);
  if (start.kind == TopicStart::Kind::kLast && start.count > 0) {
    wire.set_offset(0);
    wire.set_last(start.count);
  }
}

TopicInfo read_topic(const v1::TopicInfo& wire) {
  const v1::TopicSettings& settings = wire.settings();
  TopicInfo info{
      wire.name(),
      ShardId(wire.shard()),
      {settings.compact(), millis_from_wire(settings.keep_age_ms()), settings.keep_bytes()},
      wire.sealed(),
      wire.leader(),
      Offset(wire.first()),
      Offset(wire.end()),
      wire.bytes(),
      {}};
  const ShardInfo shard = read_shard(wire.shard_info());
  info.degraded = wire.has_shard_info() && !info.leader.empty() && shard.state != ShardState::kOk;
  info.problems = problems_of(shard);
  for (const v1::SubscriptionInfo& one : wire.subscription()) {
    info.subscriptions.push_back({one.queue(),
                                  {one.match().begin(), one.match().end()},
                                  one.ahead(),
                                  Offset(one.position()),
                                  one.lag(),
                                  one.lost(),
                                  one.unfinished()});
  }
  return info;
}

Result<std::vector<TopicEvent>> read_topic_events(const v1::TopicAnswer& answer,
                                                  std::string_view payload) {
  std::vector<TopicEvent> events;
  events.reserve(static_cast<std::size_t>(answer.event_size()));
  for (const v1::TopicEvent& head : answer.event()) {
    if (head.length() > payload.size()) break;
    events.push_back({Offset(head.offset()), WallTime{head.wall_ms()}, head.subject(),
                      head.entity(), head.deleted(),
                      std::string(payload.substr(0, head.length()))});
    payload.remove_prefix(head.length());
  }
  if (payload.empty() && events.size() == static_cast<std::size_t>(answer.event_size()))
    return events;
  return Status(ErrorCode::kBadFrame, "the events of an answer do not fit its payload");
}

}  // namespace baton::client

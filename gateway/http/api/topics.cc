// Topics and their subscriptions: showing and changing them.

#include "client/topics.h"

#include <algorithm>

#include "common/base/topic_rules.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/topic_values.h"

namespace baton::http {
namespace {

void write_subscription(JsonWriter& json, const client::SubscriptionInfo& info, bool is_led) {
  json.text("queue", info.queue).list("match");
  for (const std::string& pattern : info.match) json.text({}, pattern);
  json.end().number("ahead", info.ahead);
  if (!info.position) return;
  json.number("position", info.position.value());
  if (is_led) json.number("lag", info.lag);
  json.number("lost", info.lost).number("unfinished", info.unfinished);
}

JsonWriter& write_topic(JsonWriter& json, const client::TopicInfo& topic) {
  json.text("name", topic.name)
      .number("shard", topic.shard.value())
      .flag("compact", topic.settings.compact)
      .seconds("keepAge", topic.settings.keep_age)
      .number("keepBytes", std::min<std::uint64_t>(topic.settings.keep_bytes, INT64_MAX))
      .flag("sealed", topic.sealed)
      .flag("degraded", topic.degraded);
  write_problems(json, topic.problems);
  const bool is_led = !topic.leader.empty();
  if (is_led) {
    json.text("leader", topic.leader)
        .number("first", topic.first.value())
        .number("end", topic.end.value())
        .number("bytes", topic.bytes);
  }
  json.list("subscriptions");
  for (const client::SubscriptionInfo& subscription : topic.subscriptions) {
    write_subscription(json.object(), subscription, is_led);
    json.end();
  }
  return json.end();
}

void write_topics(JsonWriter& json, const std::vector<client::TopicInfo>& topics) {
  json.list("topics");
  for (const client::TopicInfo& topic : topics) write_topic(json.object(), topic).end();
}

client::TopicChange read_topic_limits(Fields& fields) {
  client::TopicChange limits{.keep_age = fields.duration("keepAge", kTaskSpanMax)};
  if (const auto given = fields.word("keepBytes"))
    limits.keep_bytes = fields.judged("keepBytes", parse_typed_size(*given));
  return limits;
}

client::Topics::Done then_show_topic(const Call& call) {
  return [reply = call.reply, topic = call.topic](const Status& changed) {
    if (reply.passes(changed)) reply.cluster.topics->show(topic, reply.with(write_topic));
  };
}

}  // namespace

Status list_topics(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.topics().list(call.reply.with(write_topics));
  return {};
}

Status show_topic(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.topics().show(call.topic, call.reply.with(write_topic));
  return {};
}

Status create_topic(Call& call) {
  const auto name = call.fields.word("name");
  call.topic = name.value_or("");
  call.fields.judge("name", name ? validate_topic_name(*name) : wrong("it is missing"));
  const bool compact = call.fields.flag("compact").value_or(false);
  const client::TopicChange limits = read_topic_limits(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.topics().create(
      call.topic, {compact, limits.keep_age.value_or(Millis(0)), limits.keep_bytes.value_or(0)},
      then_show_topic(call));
  return {};
}

Status set_topic(Call& call) {
  const client::TopicChange limits = read_topic_limits(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.topics().set(call.topic, limits, then_show_topic(call));
  return {};
}

Status remove_topic(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.topics().remove(call.topic, call.reply.with_nothing());
  return {};
}

Status subscribe_queue(Call& call) {
  client::SubscribeOptions options;
  options.from = read_topic_start(call.fields, "from", call.now()).value_or(options.from);
  options.match = read_patterns(call.fields);
  if (const auto ahead = call.fields.number("ahead", 1, kAheadMax)) options.ahead = *ahead;
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.topics().subscribe(call.topic, call.name, std::move(options), then_show_topic(call));
  return {};
}

Status unsubscribe_queue(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.topics().unsubscribe(call.topic, call.name, call.reply.with_nothing());
  return {};
}

Status seek_subscription(Call& call) {
  const auto to = read_topic_start(call.fields, "to", call.now());
  const bool purge = call.fields.flag("purge").value_or(false);
  const bool discard_dead = call.fields.flag("discardDead").value_or(false);
  BATON_RETURN_IF_ERROR(call.fields.check());
  if (!to) return wrong("to: it is missing: give first, end, an offset or a time");
  const auto on_moved = [reply = call.reply,
                         name = call.topic](const Result<client::SeekOutcome>& moved) {
    if (!reply.passes(moved.status())) return;
    const auto write = [old = moved.value()](JsonWriter& json, const client::TopicInfo& topic) {
      write_topic(json, topic)
          .object("oldTasks")
          .number("discarded", old.discarded)
          .number("dead", old.dead)
          .number("held", old.held)
          .end();
    };
    reply.cluster.topics->show(name, reply.with(write));
  };
  client::seek_for_replay(call.topics(), call.admin(),
                          {call.topic, call.name, *to, purge, discard_dead, kAskTimeout}, on_moved);
  return {};
}

}  // namespace baton::http

// Warnings about what makes tasks by itself: topics with their subscriptions, and schedules.

#include <string>

#include "manager/service/status/rules.h"

namespace baton::manager::warnings {
namespace {

void warn_of_topic(const WatchedTopic& watched, Findings& found) {
  const v1::TopicInfo& topic = watched.info;
  const auto add = [&](Kind kind, const std::string& text, const char* advice) -> Finding& {
    return found.add(kind, text).advice(advice).fact("topic", topic.name());
  };
  const std::string subject = "Topic " + topic.name();
  if (topic.sealed() && topic.leader().empty() && topic.has_shard_info() &&
      topic.shard_info().copy().empty()) {
    add("topic_gone", subject + " has lost its last copy.",
        "Its events are gone. Remove the topic and create it again.");
    return;
  }
  if (watched.stays_leaderless) {
    add("topic_leaderless", subject + " has no leader.",
        "Nobody can publish to it or read it. Start the managers that have its copies.");
  }
  if (topic.sealed()) {
    add("topic_sealed", subject + " is sealed, and takes no more events.",
        "Its remaining events can be read. Copy them into a new topic, switch the clients over, "
        "and remove the old topic.");
  }
  for (const std::string& queue : watched.stalled) {
    add("subscription_stalled",
        "The subscription of " + queue + " to " + topic.name() +
            " stands still, although the queue has nothing to do.",
        "The next event may be larger than the queue's max_bytes: raise that limit, or seek past "
        "the event. The log of the topic's leader has the reason.")
        .fact("queue", queue);
  }
  for (const v1::SubscriptionInfo& subscription : topic.subscription()) {
    if (subscription.lost() == 0) continue;
    add("events_lost",
        "The subscription of " + subscription.queue() + " to " + topic.name() + " has lost " +
            counted(subscription.lost(), "event.", "events."),
        "The events were dropped or damaged before the subscription read them. Raise the topic's "
        "limits or add workers. To clear the count, seek to the current position.")
        .fact("queue", subscription.queue())
        .fact("count", subscription.lost());
  }
}

void warn_of_overdue(const Facts& facts, const v1::ScheduleInfo& info, Findings& found) {
  const bool is_known = info.next_wall_ms_size() > 0;
  const Millis late = is_known ? facts.since(info.next_wall_ms(0)) : Millis(0);
  Finding& finding =
      found
          .add("schedule_overdue", "Schedule " + info.schedule().name() + " is overdue" +
                                       (is_known ? " by " + age_text(late) : "") + '.')
          .advice(as_sentence(info.problem()))
          .fact("schedule", info.schedule().name())
          .fact("queue", info.schedule().queue());
  if (is_known) finding.seconds("seconds", late);
}

}  // namespace

void warn_of_sources(const Facts& facts, Findings& found) {
  for (const WatchedTopic& topic : facts.topics) warn_of_topic(topic, found);
  for (const v1::ScheduleInfo& info : facts.overdue) warn_of_overdue(facts, info, found);
}

}  // namespace baton::manager::warnings

#include "programs/baton/topic/topic_loss.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "client/admin/foresight.h"

namespace baton::commands {
namespace {

using client::TopicInfo;
using OnTopic = std::function<void(client::Topics&, const TopicInfo&)>;
using OnOffset = std::function<void(std::optional<Offset>)>;

void look_at_topic(Query& query, const std::string& name, bool if_exists, const TellLoss& tell,
                   const OnTopic& on_topic) {
  with_topics(query, [&](Query&, client::Topics& topics) {
    topics.show(name, [&topics, if_exists, tell, on_topic](const Result<TopicInfo>& topic) {
      if (topic.ok()) return on_topic(topics, topic.value());
      if (if_exists && topic.status().code() == ErrorCode::kNotFound) return tell(std::string());
      tell(topic.status());
    });
  });
}

// Gives nothing if the offset cannot be found out.
void find_offset(Query& query, client::Topics& topics, const TopicInfo& topic,
                 const client::TopicStart& start, const OnOffset& done) {
  using Kind = client::TopicStart::Kind;
  if (start.kind == Kind::kFirst) return done(Offset(1));
  if (topic.leader.empty()) return done(std::nullopt);
  if (start.kind == Kind::kEnd) return done(topic.end);
  if (start.kind == Kind::kOffset) return done(std::min(start.offset, topic.end));
  // The reader ends with its first answer, or it would go on through the whole topic.
  auto& reader = query.own(std::make_unique<std::unique_ptr<client::TopicReader>>());
  const auto found = [&reader, once = std::make_shared<OnOffset>(done)](std::optional<Offset> at) {
    const OnOffset then = std::exchange(*once, {});
    reader.reset();
    if (then) then(at);
  };
  const auto on_events = [found](const client::TopicBatch& batch) {
    found(batch.events.empty() ? batch.next : batch.events.front().offset);
  };
  const auto on_trouble = [found](const Status&) { found(std::nullopt); };
  auto opened =
      topics.read(topic.name, {.from = start, .batch_max = 1}, {on_events, on_trouble, on_trouble});
  if (!opened.ok()) return found(std::nullopt);
  reader = std::move(opened).value();
}

// Estimates the first offset that `limits` keep, or gives nothing if that cannot be found out.
void find_first_kept(Query& query, client::Topics& topics, const TopicInfo& topic,
                     const client::TopicSettings& limits, const OnOffset& done) {
  if (topic.leader.empty()) return done(std::nullopt);
  Offset first = topic.first;
  if (limits.keep_bytes > 0 && topic.bytes > limits.keep_bytes) {
    const double share = static_cast<double>(limits.keep_bytes) / static_cast<double>(topic.bytes);
    const auto events = static_cast<double>(topic.end.value() - topic.first.value());
    first = Offset(topic.end.value() - static_cast<std::uint64_t>(share * events));
  }
  if (limits.keep_age == Millis(0)) return done(first);
  const WallTime cut{query.loop().wall_now().ms - limits.keep_age.count()};
  find_offset(query, topics, topic, client::TopicStart::at(cut),
              [first, end = topic.end, done](std::optional<Offset> young) {
                done(young ? std::optional(std::clamp(*young, first, end)) : std::nullopt);
              });
}

const client::SubscriptionInfo* subscription_of(const TopicInfo& topic, const std::string& queue) {
  const auto found =
      std::ranges::find(topic.subscriptions, queue, &client::SubscriptionInfo::queue);
  return found == topic.subscriptions.end() ? nullptr : &*found;
}

Status no_subscription(const TopicInfo& topic, const std::string& queue) {
  return {ErrorCode::kNotFound,
          "queue '" + queue + "' has no subscription to topic '" + topic.name + "'"};
}

// Adds the events below `to` that have not become tasks yet.
void add_skipped(LossList& list, const TopicInfo& topic, const client::SubscriptionInfo& one,
                 std::optional<Offset> to) {
  const std::string which = "that the queue has not received";
  if (to == Offset(1)) return;
  if (!to || !one.position) return list.add("an unknown number of events " + which);
  const Offset from = std::max(one.position, topic.first);
  const bool has_gaps = topic.settings.compact || !one.match.empty();
  list.add(to->value() - std::min(*to, from).value(), "event", which, has_gaps ? "at most" : "");
}

std::string limits_text(const TopicInfo& topic, std::optional<Offset> kept) {
  if (!kept) return "warning: cannot tell how many events these limits drop";
  if (*kept == topic.first) return "";
  return "warning: these limits drop about " + std::to_string(kept->value() - topic.first.value()) +
         " of the " + std::to_string(topic.end.value() - topic.first.value()) +
         " events of topic '" + topic.name + "' for good";
}

// Returns a whole line, or "" if retention drops nothing of this topic.
std::string retention_text(const TopicInfo& topic, std::optional<Offset> kept) {
  if (kept == topic.first) return "";
  const std::string opening = "warning: topic " + topic.name + ": ";
  if (!kept) return opening + "cannot tell how much retention will delete\n";
  LossList list;
  const std::uint64_t events = kept->value() - topic.first.value();
  if (topic.settings.compact) {
    // Only reading all old events would show which of them are tombstones.
    list.add(events, "tombstone", "", "at most");
    return list.sentence(opening + "retention will delete") + "\n";
  }
  list.add(events, "event", "", "about");
  std::string text = list.sentence(opening + "retention will delete");
  for (const client::SubscriptionInfo& one : topic.subscriptions) {
    const Offset from = std::max(one.position, topic.first);
    if (from >= *kept) continue;
    text += "; the subscription of queue " + one.queue + " has not received up to " +
            std::to_string(kept->value() - from.value()) + " of them";
  }
  return text + "\n";
}

// Looks at one topic after the other, beginning with the last of `left`.
void tell_of_retention(Query& query, client::Topics& topics, std::vector<TopicInfo>& left,
                       std::string& lines, const TellLoss& tell) {
  if (left.empty()) return tell(lines);
  client::TopicSettings limits = left.back().settings;
  if (limits.compact) limits.keep_age = kTombstoneLife;
  find_first_kept(query, topics, left.back(), limits, [&, tell](std::optional<Offset> kept) {
    lines.insert(0, retention_text(left.back(), kept));
    left.pop_back();
    // Without this, answers that need no request would nest once for each topic.
    query.loop().post([&, tell] { tell_of_retention(query, topics, left, lines, tell); });
  });
}

void add_tasks_and_tell(Query& query, const client::SeekRequest& request, LossList list,
                        const TellLoss& tell) {
  // The warning of a seek is about old tasks that stay.
  const std::string opening =
      "note: moving the subscription of queue '" + request.queue + "' gives up";
  if (!request.purge && !request.discard_dead) return tell(list.sentence(opening));
  query.admin().show_queue(
      request.queue, query.timeout(),
      [=, list = std::move(list)](const Result<client::QueueDetail>& queue) mutable {
        if (!queue.ok() && queue.status().code() != ErrorCode::kNotFound)
          return tell(queue.status());
        const client::QueueInfo info = queue.ok() ? queue.value().info : client::QueueInfo();
        if (request.purge) list.add(client::foresee_purge(info), "waiting task");
        if (request.discard_dead) {
          list.add(info.dead, "dead task");
          list.add(info.held, "held task");
        }
        tell(list.sentence(opening));
      });
}

}  // namespace

void foresee_topic_removal(const std::string& topic, bool if_exists, Query& query,
                           const TellLoss& tell) {
  look_at_topic(query, topic, if_exists, tell, [tell](client::Topics&, const TopicInfo& info) {
    LossList list;
    if (info.leader.empty()) list.add("an unknown number of events");
    list.add(info.end.value() - info.first.value(), "event", "",
             info.settings.compact ? "at most" : "");
    list.add(info.subscriptions.size(), "subscription");
    tell(list.warning("removing topic '" + info.name + "' gives up"));
  });
}

void foresee_unsubscribe(const std::string& topic, const std::string& queue, bool if_exists,
                         Query& query, const TellLoss& tell) {
  look_at_topic(query, topic, if_exists, tell, [=](client::Topics&, const TopicInfo& info) {
    const client::SubscriptionInfo* one = subscription_of(info, queue);
    if (one == nullptr && !if_exists) return tell(no_subscription(info, queue));
    LossList list;
    if (one != nullptr)
      add_skipped(list, info, *one, info.leader.empty() ? std::nullopt : std::optional(info.end));
    tell(list.warning("unsubscribing queue '" + queue + "' gives up"));
  });
}

void foresee_limits(const std::string& topic, const client::TopicSettings& wanted, Query& query,
                    const TellLoss& tell) {
  const auto on_topic = [&query, wanted, tell](client::Topics& topics, const TopicInfo& info) {
    const auto lowers = [](auto limit, auto old) {
      return limit != 0 && (old == 0 || limit < old);
    };
    const bool by_age = lowers(wanted.keep_age.count(), info.settings.keep_age.count());
    const bool by_bytes = lowers(wanted.keep_bytes, info.settings.keep_bytes);
    if (info.settings.compact || (!by_age && !by_bytes)) return tell(std::string());
    const client::TopicSettings lowered{.keep_age = by_age ? wanted.keep_age : Millis(0),
                                        .keep_bytes = by_bytes ? wanted.keep_bytes : 0};
    find_first_kept(query, topics, info, lowered,
                    [info, tell](std::optional<Offset> kept) { tell(limits_text(info, kept)); });
  };
  look_at_topic(query, topic, /*if_exists=*/false, tell, on_topic);
}

void foresee_retention(Query& query, const TellLoss& tell) {
  with_topics(query, [&](Query&, client::Topics& topics) {
    topics.list([&query, &topics, tell](const Result<std::vector<TopicInfo>>& all) {
      if (!all.ok()) return tell(all.status());
      auto& limited = query.own(std::make_unique<std::vector<TopicInfo>>(all.value()));
      std::erase_if(limited, [](const TopicInfo& topic) {
        const client::TopicSettings& limits = topic.settings;
        return !limits.compact && limits.keep_age == Millis(0) && limits.keep_bytes == 0;
      });
      tell_of_retention(query, topics, limited, query.own(std::make_unique<std::string>()), tell);
    });
  });
}

void foresee_seek(const client::SeekRequest& request, Query& query, const TellLoss& tell) {
  const auto on_topic = [&query, request, tell](client::Topics& topics, const TopicInfo& info) {
    const client::SubscriptionInfo* found = subscription_of(info, request.queue);
    if (found == nullptr) return tell(no_subscription(info, request.queue));
    find_offset(query, topics, info, request.to,
                [&query, request, tell, info, one = *found](std::optional<Offset> to) {
                  LossList list;
                  add_skipped(list, info, one, to);
                  add_tasks_and_tell(query, request, std::move(list), tell);
                });
  };
  look_at_topic(query, request.topic, /*if_exists=*/false, tell, on_topic);
}

}  // namespace baton::commands

#include "tests/sim/topics/topic_checkers.h"

#include <algorithm>
#include <limits>
#include <ranges>
#include <set>
#include <span>

#include "tests/support/plain_match.h"

namespace baton::sim {
namespace {

using StartKind = client::TopicStart::Kind;
using Offsets = std::span<const std::uint64_t>;

constexpr std::uint64_t kNoEnd = std::numeric_limits<std::uint64_t>::max();
// An event takes less of the log than this, beside its payload.
constexpr std::uint64_t kEventOverhead = 512;
// A manager lets the cluster's time run on by its own clock, and hears it late.
constexpr Duration kStampError = std::chrono::milliseconds(1500);

// A part of the topic that a reader or a subscription has passed.
struct Passed {
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  Offsets got;
  std::span<const std::string> match;
  SimTime tombstones_after{};  // It needs none that was published earlier.
};

class TopicJudge {
 public:
  TopicJudge(const TopicBook& book, const BookedTopic& topic) : book_(book), topic_(topic) {}

  std::vector<std::string> run() {
    check_order();
    for (const Reading& reading : topic_.readings) check_reading(reading);
    if (topic_.settings.compact) check_values();
    if (book_.has_all_tasks) check_subscriptions();
    std::vector<std::string> lines;
    lines.reserve(found_.size());
    for (const auto& [checker, what] : found_)
      lines.emplace_back(checker).append(" topic ").append(topic_.name).append(": ").append(what);
    return lines;
  }

 private:
  void fail(const char* checker, const std::string& what, std::uint64_t offset) {
    found_.try_emplace(checker, what + " " + std::to_string(offset));
  }

  // ---- what is known of the log ----

  [[nodiscard]] auto known(std::uint64_t from, std::uint64_t to) const {
    return std::ranges::subrange(topic_.log.lower_bound(from),
                                 topic_.log.lower_bound(std::max(from, to)));
  }

  // Returns true if a hole in [from, to) may be a value, or else a tombstone, of the entity.
  [[nodiscard]] bool may_hide(const std::string& entity, bool deleted, std::uint64_t from,
                              std::uint64_t to) const {
    return from < to && std::cmp_less(std::ranges::distance(known(from, to)), to - from) &&
           std::ranges::any_of(
               topic_.published,
               [&](const Published& one) {
                 return one.offset == 0 && one.outcome.state == client::ProduceState::kUnknown &&
                        one.event.entity == entity && one.event.deleted == deleted;
               });
  }

  // Returns the entity's last known event below `end`.
  [[nodiscard]] const Published* last_of(const std::string& entity, std::uint64_t end) const {
    for (const auto& [offset, one] : std::views::reverse(known(1, end))) {
      if (one->event.entity == entity) return one;
    }
    return nullptr;
  }

  // Returns true if the events below `end` may leave the entity with this value, or with 0 none.
  [[nodiscard]] bool may_have(const std::string& entity, std::uint64_t value,
                              std::uint64_t end) const {
    const Published* last = last_of(entity, end);
    const std::uint64_t after = last == nullptr ? 1 : last->offset + 1;
    if (value == (last == nullptr || last->event.deleted ? 0 : last->offset)) return true;
    if (value == 0) return may_hide(entity, /*deleted=*/true, after, end);
    return value >= after && value < end && may_hide(entity, /*deleted=*/false, value, value + 1);
  }

  [[nodiscard]] bool may_be_replaced(const Published& one) const {
    const std::string& entity = one.event.entity;
    const std::uint64_t end = topic_.end == 0 ? kNoEnd : topic_.end;
    return topic_.settings.compact &&
           (last_of(entity, end) != &one || may_hide(entity, false, one.offset, end) ||
            may_hide(entity, true, one.offset, end));
  }

  // Returns an offset that the log had not passed at this time.
  [[nodiscard]] std::uint64_t end_by(SimTime time) const {
    for (const auto& [offset, one] : topic_.log) {
      if (one->asked > time) return offset;
    }
    return topic_.published.size() + 1;
  }

  // Returns the events that it should have got, and has not.
  std::vector<std::uint64_t> missed(const char* checker, const std::string& who,
                                    const Passed& passed) {
    std::uint64_t next = passed.from;
    for (const std::uint64_t offset : passed.got) {
      if (offset < std::exchange(next, offset + 1) || offset >= passed.to)
        fail(checker, who + " gets twice or out of order the event", offset);
    }
    std::vector<std::uint64_t> lacking;
    for (const auto& [offset, one] : known(passed.from, passed.to)) {
      const bool matches = testing::plain_match(passed.match, one->event.subject);
      if (std::ranges::count(passed.got, offset) > 0) {
        if (!matches) fail(checker, who + " gets against its patterns the event", offset);
      } else if (matches && !may_be_replaced(*one) &&
                 !(one->event.deleted && one->asked <= passed.tombstones_after)) {
        lacking.push_back(offset);
      }
    }
    return lacking;
  }

  // ---- T1, T4, T5: publishers and readers ----

  void check_order() {
    std::map<std::uint64_t, std::uint64_t> last;  // by publisher
    std::uint64_t possible = 0;
    for (const Published& one : topic_.published) {
      const bool failed = one.outcome.state == client::ProduceState::kFailed;
      possible += failed ? 0 : 1;
      if (one.offset == 0) continue;
      if (failed) fail("T1", "a refused event is at", one.offset);
      if (one.offset <= topic_.told_before(one.asked))
        fail("T1", "an event lies before one that was known earlier, at", one.offset);
      if (one.offset < std::exchange(last[one.publisher], one.offset))
        fail("T1", "an event has overtaken one of its publisher, at", one.offset);
    }
    const std::uint64_t highest = topic_.told_before(SimTime::max());
    if (topic_.end != 0 && (topic_.end <= highest || topic_.end > possible + 1))
      fail("T1", "events were lost or added, since it ends at", topic_.end);
    if (topic_.first > 1) check_dropped(topic_.first - 1, SimTime::max());
  }

  void check_dropped(std::uint64_t offset, SimTime by) {
    const client::TopicSettings& settings = topic_.settings;
    const auto dropped = topic_.log.find(offset);
    std::uint64_t bytes = 0;
    for (const Published& one : topic_.published) {
      if (one.asked <= by && (one.offset == 0 || one.offset >= offset))
        bytes += one.event.payload.size() + kEventOverhead;
    }
    const bool is_old = settings.keep_age > Millis(0) &&
                        (!book_.exact_calendar || dropped == topic_.log.end() ||
                         dropped->second->asked + settings.keep_age - kStampError <= by);
    if (!is_old && (settings.keep_bytes == 0 || bytes < settings.keep_bytes))
      fail("T5", "its limits do not explain the end of event", offset);
    if (topic_.first != 0 && offset >= topic_.first)
      fail("T5", "it still has what was told to be gone: event", offset);
  }

  // Checks where a start may lie, which the leader has looked up between these times.
  void check_start(const char* checker, const std::string& who, const client::TopicStart& start,
                   std::uint64_t at, SimTime asked, SimTime answered) {
    if (start.kind == StartKind::kFirst && at > 1) check_dropped(at - 1, answered);
    if ((start.kind == StartKind::kOffset && at != start.offset.value()) || at > end_by(answered) ||
        (start.kind == StartKind::kEnd && at <= topic_.told_before(asked)))
      fail(checker, who + " begins at the wrong offset", at);
  }

  // Only a start at an offset tells where the first batch has begun. Otherwise this is the latest.
  [[nodiscard]] std::uint64_t start_of(const Reading& reading) const {
    const client::ReadOptions& options = reading.options;
    const Reading::Batch& batch = reading.batches.front();
    if (options.from.kind == StartKind::kOffset) return options.from.offset.value();
    const std::uint64_t latest = batch.offsets.empty() ? batch.next : batch.offsets.front();
    if (options.from.kind != StartKind::kFirst) return latest - std::min(latest - 1, batch.gone);
    if (topic_.settings.compact) return 1;
    std::uint64_t start = latest;  // It may have passed events that do not match.
    while (start > 1 && !options.match.empty() &&
           (!topic_.log.contains(start - 1) ||
            !testing::plain_match(options.match, topic_.log.at(start - 1)->event.subject)))
      --start;
    return start - std::min(start - 1, batch.gone);
  }

  void check_reading(const Reading& reading) {
    if (reading.batches.empty()) return;
    const client::ReadOptions& options = reading.options;
    const std::string& who = reading.reader;
    const bool from_first = options.from.kind == StartKind::kFirst;
    const SimTime began = reading.batches.front().at;
    std::uint64_t next = start_of(reading);
    check_start("T1", who, options.from, next, reading.asked, began);
    for (const Reading::Batch& batch : reading.batches) {
      const std::uint64_t from = std::exchange(next, batch.next) + batch.gone;
      const bool is_exact = &batch != reading.batches.data() || options.match.empty();
      if (batch.gone > 0 && is_exact) check_dropped(from - 1, batch.at);
      const Passed passed{from, batch.next, batch.offsets, options.match,
                          from_first ? began : SimTime::min()};
      for (const std::uint64_t offset : missed("T1", who, passed))
        fail("T1", who + " misses the event", offset);
      const bool has_all = options.match.empty() && !topic_.settings.compact;
      if (from > batch.next || (has_all && batch.offsets.size() != batch.next - from))
        fail("T1", who + " gets a batch with a gap before", batch.next);
      if (from_first && batch.caught_up && batch.next <= topic_.told_before(reading.asked))
        fail("T1", who + " is told too early that it has caught up, at", batch.next);
    }
    if (from_first && topic_.settings.compact) check_mirror(reading);
  }

  void check_mirror(const Reading& reading) {
    std::map<std::string, std::uint64_t> values;
    for (const Published& one : topic_.published) values[one.event.entity] = 0;
    const std::uint64_t begun = topic_.told_before(reading.asked) + 1;
    for (const Reading::Batch& batch : reading.batches) {
      for (const std::uint64_t offset : batch.offsets) {
        if (!topic_.log.contains(offset)) return;  // It was reported when it came.
        const client::NewEvent& event = topic_.log.at(offset)->event;
        values[event.entity] = event.deleted ? 0 : offset;
        if (offset < begun && last_of(event.entity, begun)->offset > offset)
          fail("T4", reading.reader + " gets what was replaced before its start: event", offset);
      }
      if (!batch.caught_up || !reading.options.match.empty()) continue;
      for (const auto& [entity, value] : values) {
        if (!may_have(entity, value, batch.next))
          fail("T4", reading.reader + " has caught up with a wrong value of " + entity + ":",
               value);
      }
    }
  }

  // ---- T3: conditions and gets ----

  // The offsets order the writes, so each read needs only its earliest possible place among them.
  void check_values() {
    for (const auto& [offset, one] : topic_.log) {
      const client::NewEvent& event = one->event;
      if (event.if_offset && !may_have(event.entity, event.if_offset->value(), offset))
        fail("T3", "the condition did not hold for event", offset);
    }
    std::vector<std::pair<SimTime, std::uint64_t>> places;
    for (const SeenValue& seen : topic_.values) {
      std::uint64_t end = topic_.told_before(seen.asked) + 1;
      for (const auto& [answered, place] : places) {
        if (answered < seen.asked) end = std::max(end, place);
      }
      const std::uint64_t latest = end_by(seen.answered);
      while (end <= latest && !may_have(seen.entity, seen.offset, end)) ++end;
      if (end > latest)
        return fail("T3", "at no time of a request was the value of " + seen.entity, seen.offset);
      places.emplace_back(seen.answered, end);
    }
  }

  // ---- T2: subscriptions ----

  void check_subscriptions() {
    std::set<TaskId> owned;
    for (const auto& [queue, versions] : topic_.versions) {
      for (const SubscriptionVersion& version : versions) check_version(queue, version, owned);
    }
    std::map<std::pair<std::string, std::string>, std::uint64_t> granted;  // by queue and entity
    for (const auto& [id, task] : topic_.tasks) {
      if (!owned.contains(id)) fail("T2", "no subscription explains the task of", task.offset);
      const auto delivered = topic_.delivered.find(id);
      if (delivered == topic_.delivered.end() ? task.done : delivered->second != task.offset)
        fail("T2", "no consumer has got the task of", task.offset);
      if (topic_.end != 0 && !task.done && !task.purged)
        fail("T2", "neither a consumer nor a purge has ended the task of", task.offset);
      const auto event = topic_.log.find(task.offset);
      if (event == topic_.log.end()) continue;
      const client::NewEvent& made_of = event->second->event;
      if (task.type != made_of.subject || task.name.ends_with(" deleted") != made_of.deleted)
        fail("T2", "the type or name is wrong of the task of", task.offset);
      if (task.granted != 0 && !made_of.entity.empty() &&
          task.granted < std::exchange(granted[{task.queue, made_of.entity}], task.granted))
        fail("T2", "an earlier task of its entity was overtaken by that of", task.offset);
    }
  }

  // A task in the very entry that writes a version was stored for the one before.
  void check_version(const std::string& queue, const SubscriptionVersion& version,
                     std::set<TaskId>& owned) {
    const SubscriptionChange& change = version.change;
    const std::string who = queue + " in version " + std::to_string(version.version);
    std::vector<std::uint64_t> got;
    for (const auto& [id, task] : topic_.tasks) {
      if (task.queue != queue) continue;
      if (change.purge && task.created < version.version && task.granted > version.version)
        fail("T2", who + " has not purged the task of", task.offset);
      if (task.created <= version.version || (version.ended != 0 && task.created > version.ended))
        continue;
      owned.insert(id);
      got.push_back(task.offset);
    }
    if (change.start)
      check_start("T2", who, *change.start, version.start, change.asked, version.began_at);
    // The last steps of a version may have come at once with its end.
    const std::uint64_t to = std::max(version.position, got.empty() ? 0 : got.back() + 1);
    const std::vector<std::uint64_t> lacking =
        missed("T2", who, {version.start, to, got, change.match, first_begun(queue, version)});
    const std::uint64_t lost = version.lost - version.lost_before;
    if (lacking.size() > lost) fail("T2", who + " has no task for event", lacking[lost]);
    if (!lacking.empty() && lost > 0 && !topic_.settings.compact)
      check_dropped(lacking.back(), SimTime::max());
    if (lost > to - version.start)
      fail("T2", who + " counts more events as lost than it has passed:", lost);
  }

  // Returns when the subscription was last moved, if that was to the first event.
  [[nodiscard]] SimTime first_begun(const std::string& queue,
                                    const SubscriptionVersion& version) const {
    SimTime begun = SimTime::min();
    for (const SubscriptionVersion& one : topic_.versions.at(queue)) {
      if (one.version > version.version || !one.change.start) continue;
      begun = one.change.start->kind == StartKind::kFirst ? one.began_at : SimTime::min();
    }
    return begun;
  }

  const TopicBook& book_;
  const BookedTopic& topic_;
  std::map<std::string, std::string> found_;  // by checker
};

}  // namespace

std::vector<std::string> check_topics(const TopicBook& book) {
  std::vector<std::string> lines;
  for (const BookedTopic& topic : book.topics) {
    for (std::string& line : TopicJudge(book, topic).run()) lines.push_back(std::move(line));
  }
  return lines;
}

}  // namespace baton::sim

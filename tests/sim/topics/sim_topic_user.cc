#include "tests/sim/topics/sim_topic_user.h"

#include <algorithm>
#include <utility>

#include "tests/support/draw.h"
#include "tests/support/sim_payload.h"

namespace baton::sim {
namespace {

constexpr std::size_t kReadersOfUser = 3;

std::string entity_name(std::uint64_t number) { return "e" + std::to_string(number); }

}  // namespace

std::vector<std::string> draw_patterns(Random& random) {
  std::vector<std::string> patterns(one_of<std::size_t>(random, {0, 0, 0, 1, 1, 2}));
  for (std::string& pattern : patterns)
    pattern = one_of<const char*>(random, {"a.#", "*.x.#", "#.y", "b.*", "a.x", "#", "c"});
  return patterns;
}

client::TopicStart draw_start(const BookedTopic& topic, SimTime now, Random& random) {
  using client::TopicStart;
  return one_of(random, {TopicStart::first(), TopicStart::first(), TopicStart::end(),
                         TopicStart::at(Offset(1 + random.below(topic.told_before(now) + 1))),
                         TopicStart::at(SimTasks::calendar(up_to(random, now)))});
}

void expect_of_topic(SimWorld& world, const BookedTopic& topic, const std::string& wrong) {
  if (!wrong.empty()) world.fail("T1 topic " + topic.name + ": " + wrong);
}

SimTopicUser::SimTopicUser(SimWorld& world, TopicBook& book, std::string host,
                           std::vector<std::string> managers)
    : SimClient(world, std::move(host), std::move(managers)), book_(book) {}

void SimTopicUser::on_start() {
  process_ = world_.next_process();
  topics_ = client()
                .open_topics({.timeout = host() == "user1" ? 60s : world_.plan.produce_timeout,
                              .backpressure = client::Backpressure::kRefuse})
                .value();
  take_turn();
}

void SimTopicUser::on_gone() {
  readers_.clear();
  topics_.reset();
  open_ = 0;
}

void SimTopicUser::take_turn() {
  if (world_.healed) return;
  const TopicsPlan& plan = world_.plan.topics;
  loop().call_after(up_to(random_, 2 * plan.interval), [this] { take_turn(); });
  BookedTopic& topic = book_.topics[random_.below(book_.topics.size())];
  if (!topic.created || (topic.removed && !random_.one_in(10))) return;
  const std::uint64_t drawn = random_.below(10);
  if (drawn == 0) {
    if (readers_.size() == kReadersOfUser) readers_.pop_back();  // The oldest ones stay.
    return read(topic, {draw_start(topic, world_.scheduler.now(), random_), draw_patterns(random_),
                        one_of<std::uint32_t>(random_, {1, 3, 4096})});
  }
  if (topic.settings.compact && drawn < 6)
    return get(topic, entity_name(random_.below(plan.entities)), /*then_write=*/drawn < 4);
  for (auto n = one_of<int>(random_, {1, 1, 2, 6}); n > 0; --n) publish(topic, draw_event(topic));
}

// ---- publishing ----

client::NewEvent SimTopicUser::draw_event(const BookedTopic& topic) {
  client::NewEvent event;
  event.subject = one_of<const char*>(random_, {"a.x", "a.x", "a.y", "b.x", "b.y"});
  if (topic.settings.compact || random_.one_in(3)) {
    // Some entities are seldom written, so that their events outlive their stretches.
    event.entity = entity_name(random_.below(1 + random_.below(world_.plan.topics.entities)));
  }
  event.deleted = topic.settings.compact && random_.one_in(4);
  if (topic.settings.compact && random_.one_in(10)) event.if_offset = Offset();
  ++number_;
  if (event.deleted || random_.one_in(20)) {
    event.subject += "." + std::to_string(process_) + "-" + std::to_string(number_);
  } else {
    event.payload = make_payload({process_, number_}, world_.plan.payload_bytes_max, random_);
  }
  return event;
}

void SimTopicUser::publish(BookedTopic& topic, client::NewEvent event) {
  Published& booked = topic.publish(process_, event, world_.scheduler.now());
  ++open_;
  topics_->publish(
      topic.name, std::move(event),
      std::bind_front(&SimTopicUser::on_published, this, std::ref(topic), std::ref(booked)));
}

void SimTopicUser::publish_last(BookedTopic& topic) {
  is_last_ = true;
  client::NewEvent event = draw_event(topic);
  event.if_offset.reset();
  publish(topic, std::move(event));
}

void SimTopicUser::on_published(BookedTopic& topic, Published& event,
                                const client::PublishOutcome& outcome) {
  --open_;
  const SimTime now = world_.scheduler.now();
  event.outcome = outcome;
  const std::uint64_t offset = outcome.offset.value();
  world_.trace(host() + " has published to " + topic.name + " " + event.event.subject + " " +
               event.event.entity + (event.event.deleted ? " deleted" : "") + ": " +
               outcome.status.to_string() + " " + std::to_string(offset));
  if (outcome.confirmed()) {
    world_.sometimes.happened(event.event.if_offset ? "condition held" : "event confirmed");
    if (event.offset != 0 && now - event.asked > 1s)
      world_.sometimes.happened("event confirmed long after it was read");
    return expect_of_topic(world_, topic, topic.place(event, offset, now));
  }
  if (outcome.status.code() != ErrorCode::kConflict)
    return expect_passing(topic, "a publish", outcome.status);
  world_.sometimes.happened("condition failed");
  topic.values.push_back({event.event.entity, offset, event.asked, now});
  // The value may have gone again since an earlier try.
  if (event.event.if_offset.value_or(outcome.offset) == outcome.offset &&
      outcome.state == client::ProduceState::kFailed)
    world_.fail("T3 topic " + topic.name + ": a conflict with the very value that was expected");
}

void SimTopicUser::get(BookedTopic& topic, const std::string& entity, bool then_write) {
  ++open_;
  topics_->get(topic.name, entity,
               [this, &topic, entity, then_write, asked = world_.scheduler.now()](
                   const Result<std::optional<client::TopicEvent>>& got) {
                 --open_;
                 if (!got.ok()) return expect_passing(topic, "a get", got.status());
                 const SimTime now = world_.scheduler.now();
                 const std::optional<client::TopicEvent>& value = got.value();
                 const Offset offset = value ? value->offset : Offset();
                 world_.trace(host() + " gets of " + topic.name + " " + entity + ": " +
                              std::to_string(offset.value()));
                 if (value) expect_of_topic(world_, topic, topic.saw(*value, now));
                 topic.values.push_back({entity, offset.value(), asked, now});
                 if (!then_write || world_.healed) return;
                 client::NewEvent event = draw_event(topic);
                 event.entity = entity;
                 event.if_offset = offset;
                 publish(topic, std::move(event));
               });
}

// A manager that is cut off from the center may not have heard of a topic.
void SimTopicUser::expect_passing(const BookedTopic& topic, const std::string& what,
                                  const Status& status) {
  if (is_last_ || (!is_retriable(status.code()) && status.code() != ErrorCode::kNotFound &&
                   !(topic.removed && status.code() == ErrorCode::kDataLoss)))
    world_.fail(what + " of topic " + topic.name + " fails: " + status.to_string());
}

// ---- reading ----

void SimTopicUser::read(BookedTopic& topic, const client::ReadOptions& options) {
  const std::string name = "reader " + std::to_string(topic.readings.size() + 1) + " at " + host();
  Reading& reading = topic.readings.emplace_back(Reading{name, options, world_.scheduler.now()});
  const auto reader = readers_.insert(readers_.end(), Reader{topic, reading});
  world_.trace(name + " begins on " + topic.name + ", start of kind " +
               std::to_string(static_cast<int>(options.from.kind)));
  reader->handle =
      topics_
          ->read(topic.name, options,
                 {.on_events = std::bind_front(&SimTopicUser::on_batch, this, std::ref(*reader)),
                  .on_refused = std::bind_front(&SimTopicUser::on_refused, this, reader)})
          .value();
}

void SimTopicUser::on_batch(Reader& reader, const client::TopicBatch& batch) {
  BookedTopic& topic = reader.topic;
  const SimTime now = world_.scheduler.now();
  Reading::Batch& booked = reader.reading.batches.emplace_back(
      Reading::Batch{now, {}, batch.gone, batch.next.value(), batch.caught_up});
  std::string line = reader.reading.reader + " gets of " + topic.name + ":";
  for (const client::TopicEvent& event : batch.events) {
    booked.offsets.push_back(event.offset.value());
    line += " " + std::to_string(event.offset.value());
    expect_of_topic(world_, topic, topic.saw(event, now));
  }
  world_.trace(line + ", gone " + std::to_string(batch.gone) + ", next " +
               std::to_string(booked.next) + (batch.caught_up ? ", caught up" : ""));
  if (batch.gone > 0) world_.sometimes.happened("reader told of gone events");
  if (world_.healed || !random_.one_in(30)) return;
  // A reader that falls behind meets retention and expired tombstones.
  reader.handle->pause();
  loop().call_after(up_to(random_, 12s), [this, reading = &reader.reading] {
    for (const Reader& one : readers_) {
      if (&one.reading == reading) one.handle->resume();
    }
  });
}

void SimTopicUser::on_refused(std::list<Reader>::iterator reader, const Status& why) {
  BookedTopic& topic = reader->topic;
  world_.trace(reader->reading.reader + " of " + topic.name + " is refused: " + why.to_string());
  readers_.erase(reader);
  // A reader that was paused may learn of the removal only during the last reads.
  if (topic.removed && why.code() == ErrorCode::kNotFound) return;
  const auto is_tombstone = [](const Published& one) { return one.event.deleted; };
  if (why.code() != ErrorCode::kConflict || std::ranges::none_of(topic.published, is_tombstone))
    return expect_passing(topic, "a read", why);
  world_.sometimes.happened("reader told to start again");
  read(topic, {});
}

void SimTopicUser::read_last(BookedTopic& topic) {
  read(topic, {});
  for (std::uint64_t i = 0; topic.settings.compact && i < world_.plan.topics.entities; ++i)
    get(topic, entity_name(i), /*then_write=*/false);
}

bool SimTopicUser::has_read_all() const {
  return std::ranges::all_of(readers_, [](const Reader& reader) {
    const std::vector<Reading::Batch>& batches = reader.reading.batches;
    return !reader.topic.removed && !batches.empty() && batches.back().caught_up &&
           batches.back().next >= reader.topic.end;
  });
}

}  // namespace baton::sim

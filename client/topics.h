// Topics: events that many services read, again if need be, and the newest value of each entity.
//
// docs/concepts/topics.md explains them. Every callback runs once on the client's thread, never inside the
// call. Before the cluster has reached feature level 6, every request fails with unsupported_version.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/producer.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::client {

struct TopicSettings {
  // An entity topic keeps the newest event of each entity, and has neither of the limits.
  bool compact = false;
  Millis keep_age{0};            // 1 s to 10 years; 0 means no limit
  std::uint64_t keep_bytes = 0;  // of the log; 0 means no limit
};
// What is unset stays as it is.
struct TopicChange {
  std::optional<Millis> keep_age = {};
  std::optional<std::uint64_t> keep_bytes = {};
};

// A place in a topic. The leader looks it up after all that was confirmed before the call.
struct TopicStart {
  enum class Kind : std::uint8_t { kFirst, kEnd, kOffset, kTime, kLast };
  Kind kind = Kind::kEnd;
  Offset offset = {};       // from 1 to the end
  WallTime time = {};       // the first event that was published then or later
  std::uint64_t count = 0;  // so many events before the end

  static TopicStart first() { return {Kind::kFirst}; }
  static TopicStart end() { return {Kind::kEnd}; }
  static TopicStart at(Offset offset) { return {Kind::kOffset, offset}; }
  static TopicStart at(WallTime time) { return {Kind::kTime, {}, time}; }
  static TopicStart last(std::uint64_t count) { return {Kind::kLast, {}, {}, count}; }
};
// Parses "first", "end", an offset, "-3" for the last three events, a time (RFC 3339), or a duration
// before `now` such as "10m".
Result<TopicStart> parse_topic_start(std::string_view text, WallTime now);

struct SubscribeOptions {
  TopicStart from = {};                 // A subscription that exists keeps its position.
  std::vector<std::string> match = {};  // As in ReadOptions.
  std::uint64_t ahead = 10'000;  // So many unblocked tasks stop it, or ten times as many blocked.
};

struct SubscriptionInfo {
  std::string queue;
  std::vector<std::string> match;
  std::uint64_t ahead = 0;
  // The next offset to become a task. It is unset while the center is away, and the rest is 0 then.
  Offset position;
  std::uint64_t lag = 0;   // kept events at or behind the position; 0 while no manager leads
  std::uint64_t lost = 0;  // events that were gone before it reached them, since its last seek
  std::uint64_t unfinished = 0;  // the queue's tasks
};

struct TopicInfo {
  std::string name;
  ShardId shard;
  TopicSettings settings;
  bool sealed = false;      // it has lost events, and takes no more
  std::string leader;       // If this is empty, no manager leads it, and the next three are unset.
  Offset first;             // retention has dropped the events below
  Offset end;               // the offset of the next event
  std::uint64_t bytes = 0;  // about how much of each copy's disk it takes
  std::vector<SubscriptionInfo> subscriptions;  // to queues on which the caller has a right
  // The next two are unset if the center did not answer.
  bool degraded = false;                // it has a leader, but a copy is missing or not well
  std::vector<std::string> problems{};  // of its shard: "m2: down", "m3: disk full"
};

struct NewEvent {
  std::string payload = {};
  std::string subject = {};  // words with dots between them, at most 200 bytes
  std::string entity = {};   // at most 200 bytes of UTF-8; an entity topic requires it
  // The next two are for entity topics. A tombstone has no payload; an empty value is a value.
  bool deleted = false;
  // Publish only if the entity's value has this offset, or with Offset() if it has none.
  std::optional<Offset> if_offset = {};
};

struct PublishOutcome {
  ProduceState state = ProduceState::kFailed;  // It means what it means for a task.
  // If confirmed, the event's. After a conflict, that of the entity's value, if it has one.
  Offset offset;
  Status status;  // ok if and only if confirmed

  [[nodiscard]] bool confirmed() const { return state == ProduceState::kConfirmed; }
};

struct TopicEvent {
  Offset offset;
  WallTime time;
  std::string subject;
  std::string entity;
  bool deleted = false;
  std::string payload;
};

// Where a reader stands. Pass it on unchanged.
struct TopicCursor {
  ShardId shard;  // tells the topic from an earlier one of its name
  Offset next;
  Offset begun;  // after a start at the first event: the topic's end at that time
};

struct ReadOptions {
  // From the first event of an entity topic, values that were replaced before the start are left out.
  TopicStart from = TopicStart::first();
  // Up to 16 patterns, of which a subject must match one. The word * is one word, # any number.
  std::vector<std::string> match = {};
  std::uint32_t batch_max = 4096;  // 1 to 4,096
  // Goes on as if an earlier reader had never stopped. It overrides `from`.
  std::optional<TopicCursor> cursor = {};
};

struct TopicBatch {
  std::vector<TopicEvent> events;
  Offset next;              // the first offset that was not looked at
  std::uint64_t gone = 0;   // so many events before these were dropped by retention
  bool caught_up = false;   // the topic had no further event
  TopicCursor cursor = {};  // to go on in a later run
};

// So long a reader tries before it reports trouble.
inline constexpr Duration kReadPatience = std::chrono::seconds(5);

// All handlers run on the client's thread. A handler may destroy the reader.
struct ReadHandlers {
  // The first batch comes at once, even if it is empty. Later ones come if anything has changed.
  std::function<void(const TopicBatch&)> on_events = {};
  // Called with an error when the topic cannot be read now, and with ok when it can again.
  std::function<void(const Status&)> on_link = {};
  // Called on a permanent error, after which no handler runs. Conflict means that the reader must
  // start again from the first event: it may have missed a tombstone, or the topic is another.
  std::function<void(const Status&)> on_refused = {};
};

// Reads a topic until it is destroyed, across fail-overs, without gaps or repetitions.
class TopicReader {
 public:
  virtual ~TopicReader() = default;
  TopicReader(const TopicReader&) = delete;
  TopicReader& operator=(const TopicReader&) = delete;

  // After pause(), at most one more batch is delivered until resume().
  virtual void pause() = 0;
  virtual void resume() = 0;

 protected:
  TopicReader() = default;
};

struct TopicsOptions {
  // How long a request or an event is tried, counted from the call. At most 10 minutes.
  Duration timeout = std::chrono::seconds(60);
  // These bound the events without an outcome, as in ProducerOptions.
  std::size_t unresolved_items_max = 8192;
  std::size_t unresolved_bytes_max = std::size_t{64} << 20;
  Backpressure backpressure = Backpressure::kWait;
};

// All requests share one connection. An unknown topic or subscription gives not_found.
class Topics {
 public:
  using Done = std::function<void(const Status&)>;
  template <class T>
  using Callback = std::function<void(Result<T>)>;

  // Abandons what is open: those callbacks never run. Destroy the readers first.
  virtual ~Topics() = default;
  Topics(const Topics&) = delete;
  Topics& operator=(const Topics&) = delete;

  // These six take effect in the order of the calls. create() fails with conflict if the topic
  // exists with other settings.
  virtual void create(std::string topic, TopicSettings settings, Done done) = 0;
  virtual void set(std::string topic, TopicChange change, Done done) = 0;
  // Also removes the events and the subscriptions.
  virtual void remove(std::string topic, Done done) = 0;
  // Each matching event becomes one task of the queue. A second call replaces `match` and `ahead`.
  virtual void subscribe(std::string topic, std::string queue, SubscribeOptions options,
                         Done done) = 0;
  virtual void unsubscribe(std::string topic, std::string queue, Done done) = 0;
  // Nothing from the old position is created afterwards. With `purge`, the queue's waiting tasks are
  // cancelled in the same step. To go back, prefer seek_for_replay() below.
  virtual void seek(std::string topic, std::string queue, TopicStart to, bool purge, Done done) = 0;

  virtual void show(std::string topic, Callback<TopicInfo> done) = 0;
  virtual void list(Callback<std::vector<TopicInfo>> done) = 0;

  // The events that one thread publishes to one topic keep their order, also across a fail-over.
  // A repetition within 60 s and 1 GiB of the topic's log is not stored again.
  // Errors include conflict for `if_offset`, and data_loss for a sealed topic.
  virtual void publish(std::string topic, NewEvent event,
                       std::function<void(const PublishOutcome&)> done) = 0;
  // Same, but returns a future. Waiting for it inside a callback deadlocks.
  std::future<PublishOutcome> publish(std::string topic, NewEvent event);
  // Returns true if publish() would accept a payload of this size without blocking or refusing.
  [[nodiscard]] virtual bool has_room(std::size_t payload_bytes) const = 0;

  // Gives the entity's value, or nothing if it has none. It is linearizable.
  virtual void get(std::string topic, std::string entity,
                   Callback<std::optional<TopicEvent>> done) = 0;
  // Returns invalid_argument if the name or an option is malformed.
  virtual Result<std::unique_ptr<TopicReader>> read(std::string topic, const ReadOptions& options,
                                                    ReadHandlers handlers) = 0;

 protected:
  Topics() = default;
};

class Admin;

struct SeekRequest {
  std::string topic = {};
  std::string queue = {};
  TopicStart to = {};
  bool purge = false;
  bool discard_dead = false;  // Ends the tasks of the queue that are dead or held before the seek.
  Duration timeout = std::chrono::seconds(60);  // for each call of the Admin
};

struct SeekOutcome {
  std::uint64_t discarded = 0;
  // These tasks stay. They may block the replay of their entities, or overwrite its results.
  // Both counts are 0 if the queue cannot be looked at.
  std::uint64_t dead = 0;
  std::uint64_t held = 0;
};

// Does what `baton topic seek` does: Topics::seek(), and then counts or ends the queue's dead and held
// tasks. Until `done` has run, destroy `topics` and `admin` only together, on the client's thread.
void seek_for_replay(Topics& topics, Admin& admin, SeekRequest request,
                     Topics::Callback<SeekOutcome> done);

}  // namespace baton::client

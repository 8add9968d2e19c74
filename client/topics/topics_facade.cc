#include "client/topics/topics_facade.h"

#include <algorithm>
#include <utility>

#include "client/topics/publisher.h"
#include "client/topics/topic_pages.h"
#include "client/topics/topic_wire.h"
#include "common/base/limits.h"
#include "common/base/text/subject_pattern.h"
#include "common/base/topic_rules.h"

namespace baton::client {
namespace {

using TopicAnswer = TopicEngine::Answer;

v1::TopicChange topic_change(v1::TopicAction action, std::string queue = {}) {
  v1::TopicChange change;
  change.set_action(action);
  change.set_queue(std::move(queue));
  return change;
}

v1::TopicChange with_limits(v1::TopicChange change, const TopicChange& limits) {
  if (limits.keep_age) change.set_keep_age_ms(static_cast<std::uint64_t>(limits.keep_age->count()));
  if (limits.keep_bytes) change.set_keep_bytes(*limits.keep_bytes);
  return change;
}

// What a message cannot carry is refused here, by the rules of the manager.
Status check_names(const v1::TopicRequest& request) {
  BATON_RETURN_IF_ERROR(validate_topic_name(request.topic()));
  const v1::TopicChange& change = request.change();
  if (change.action() >= v1::TOPIC_SUBSCRIBE)
    BATON_RETURN_IF_ERROR(validate_queue_name(change.queue()));
  BATON_RETURN_IF_ERROR(validate_entity(request.get().entity()));
  return SubjectFilter::parse(
             std::vector<std::string>(change.match().begin(), change.match().end()))
      .status();
}

// Appends the topics from `cursor` on, page by page. The engine runs no callback after its end.
void ask_for_topics(TopicEngine& engine, const std::string& cursor, std::vector<TopicInfo> topics,
                    MonoTime deadline, Topics::Callback<std::vector<TopicInfo>> done) {
  v1::TopicRequest request;
  request.mutable_list()->set_cursor(cursor);
  engine.ask(std::move(request), {}, deadline,
             [&engine, cursor, topics = std::move(topics), deadline,
              done = std::move(done)](const TopicAnswer& answer) mutable {
               if (!answer.status.ok()) return done(answer.status);
               for (const v1::TopicInfo& topic : answer.head.topic())
                 topics.push_back(read_topic(topic));
               if (answer.head.next() <= cursor) return done(std::move(topics));
               ask_for_topics(engine, answer.head.next(), std::move(topics), deadline,
                              std::move(done));
             });
}

class TopicReaderFacade final : public TopicReader {
 public:
  TopicReaderFacade(std::shared_ptr<Home> home, std::shared_ptr<TopicPages> pages)
      : home_(std::move(home)), pages_(std::move(pages)) {
    home_->run([this] { pages_->set_paused(false); });
  }
  ~TopicReaderFacade() override {
    home_->run([this] { pages_->stop(); });
  }

  void pause() override {
    home_->run([this] { pages_->set_paused(true); });
  }
  void resume() override {
    home_->run([this] { pages_->set_paused(false); });
  }

 private:
  const std::shared_ptr<Home> home_;
  const std::shared_ptr<TopicPages> pages_;
};

class TopicsFacade final : public Topics {
 public:
  TopicsFacade(std::shared_ptr<Home> home, Environment& environment, const TopicsOptions& options)
      : home_(std::move(home)),
        timeout_(std::min<Duration>(options.timeout, kProducerIdleMax)),
        wait_(options.backpressure == Backpressure::kWait),
        room_(std::make_shared<Room>(options.unresolved_items_max, options.unresolved_bytes_max)) {
    home_->run([&] {
      engine_ = std::make_shared<TopicEngine>(environment);
      publisher_ = std::make_shared<Publisher>(
          *engine_, timeout_, [room = room_](std::size_t bytes) { room->give_back(1, bytes); });
    });
    inbox_ = std::make_shared<Inbox<Publishing>>(
        home_, [engine = engine_, publisher = publisher_](std::span<Publishing> events) {
          publisher->add(events);
        });
  }
  ~TopicsFacade() override {
    room_->close();
    home_->run([this] {
      publisher_->shutdown();
      engine_->shutdown();
    });
  }

  void create(std::string topic, TopicSettings settings, Done done) override {
    v1::TopicChange asked =
        with_limits(topic_change(v1::TOPIC_CREATE), {settings.keep_age, settings.keep_bytes});
    asked.set_compact(settings.compact);
    change(std::move(topic), std::move(asked), std::move(done));
  }
  void set(std::string topic, TopicChange limits, Done done) override {
    change(std::move(topic), with_limits(topic_change(v1::TOPIC_SET), limits), std::move(done));
  }
  void remove(std::string topic, Done done) override {
    change(std::move(topic), topic_change(v1::TOPIC_REMOVE), std::move(done));
  }
  void subscribe(std::string topic, std::string queue, SubscribeOptions options,
                 Done done) override {
    v1::TopicChange asked = topic_change(v1::TOPIC_SUBSCRIBE, std::move(queue));
    write_start(options.from, *asked.mutable_start());
    asked.mutable_match()->Assign(options.match.begin(), options.match.end());
    asked.set_ahead(options.ahead);
    change(std::move(topic), std::move(asked), std::move(done));
  }
  void unsubscribe(std::string topic, std::string queue, Done done) override {
    change(std::move(topic), topic_change(v1::TOPIC_UNSUBSCRIBE, std::move(queue)),
           std::move(done));
  }
  void seek(std::string topic, std::string queue, TopicStart to, bool purge, Done done) override {
    v1::TopicChange asked = topic_change(v1::TOPIC_SEEK, std::move(queue));
    write_start(to, *asked.mutable_start());
    asked.set_purge(purge);
    change(std::move(topic), std::move(asked), std::move(done));
  }

  void show(std::string topic, Callback<TopicInfo> done) override {
    v1::TopicRequest request;
    request.mutable_show();
    ask(std::move(topic), std::move(request), [done = std::move(done)](const TopicAnswer& answer) {
      if (!answer.status.ok()) return done(answer.status);
      if (answer.head.topic_size() != 1)
        return done(Status(ErrorCode::kBadFrame, "the answer lacks the topic"));
      done(read_topic(answer.head.topic(0)));
    });
  }
  void list(Callback<std::vector<TopicInfo>> done) override {
    home_->post([engine = engine_, timeout = timeout_, done = std::move(done)] {
      if (!engine->is_stopped())
        ask_for_topics(*engine, "", {}, engine->environment().loop.now() + timeout, done);
    });
  }

  void publish(std::string topic, NewEvent event,
               std::function<void(const PublishOutcome&)> done) override {
    const std::size_t bytes = event.payload.size();
    if (wait_ && !home_->here() ? room_->wait_and_take(bytes) : room_->take(bytes))
      return inbox_->push({std::move(topic), std::move(event), std::move(done)});
    home_->post([engine = engine_, done = std::move(done)] {
      if (done && !engine->is_stopped())
        done({ProduceState::kFailed,
              {},
              {ErrorCode::kRetryLater, "too many events have no outcome yet"}});
    });
  }
  [[nodiscard]] bool has_room(std::size_t payload_bytes) const override {
    return room_->has(payload_bytes);
  }

  void get(std::string topic, std::string entity,
           Callback<std::optional<TopicEvent>> done) override {
    v1::TopicRequest request;
    request.mutable_get()->set_entity(std::move(entity));
    ask(std::move(topic), std::move(request), [done = std::move(done)](const TopicAnswer& answer) {
      Result<std::vector<TopicEvent>> events =
          answer.status.ok() ? read_topic_events(answer.head, answer.payload) : answer.status;
      if (!events.ok()) return done(events.status());
      done(events.value().empty() ? std::nullopt
                                  : std::optional(std::move(events.value().front())));
    });
  }

  Result<std::unique_ptr<TopicReader>> read(std::string topic, const ReadOptions& options,
                                            ReadHandlers handlers) override {
    BATON_RETURN_IF_ERROR(validate_topic_name(topic));
    BATON_RETURN_IF_ERROR(SubjectFilter::parse(options.match).status());
    if (options.batch_max == 0 || options.batch_max > kPageEventsMax)
      return Status(ErrorCode::kInvalidArgument, "batch_max is 1 to 4,096");
    return std::unique_ptr<TopicReader>(std::make_unique<TopicReaderFacade>(
        home_, std::make_shared<TopicPages>(engine_, topic, options, std::move(handlers))));
  }

 private:
  void ask(std::string topic, v1::TopicRequest request, TopicEngine::Answered answered) {
    request.set_topic(std::move(topic));
    home_->post([engine = engine_, timeout = timeout_, request = std::move(request),
                 answered = std::move(answered)]() mutable {
      if (engine->is_stopped()) return;
      if (const Status status = check_names(request); !status.ok()) return answered({status});
      engine->ask(std::move(request), {}, engine->environment().loop.now() + timeout,
                  std::move(answered));
    });
  }

  // What a removal does not find, an earlier try may have removed.
  void change(std::string topic, v1::TopicChange asked, Done done) {
    const bool removes =
        asked.action() == v1::TOPIC_REMOVE || asked.action() == v1::TOPIC_UNSUBSCRIBE;
    v1::TopicRequest request;
    *request.mutable_change() = std::move(asked);
    ask(std::move(topic), std::move(request),
        [removes, done = std::move(done)](const TopicAnswer& answer) {
          done(removes && answer.uncertain && answer.status.code() == ErrorCode::kNotFound
                   ? Status()
                   : answer.status);
        });
  }

  const std::shared_ptr<Home> home_;
  const Duration timeout_;
  const bool wait_;
  const std::shared_ptr<Room> room_;
  std::shared_ptr<TopicEngine> engine_;
  std::shared_ptr<Publisher> publisher_;
  std::shared_ptr<Inbox<Publishing>> inbox_;
};

}  // namespace

std::unique_ptr<Topics> make_topics(std::shared_ptr<Home> home, Environment& environment,
                                    const TopicsOptions& options) {
  return std::make_unique<TopicsFacade>(std::move(home), environment, options);
}

std::future<PublishOutcome> Topics::publish(std::string topic, NewEvent event) {
  const auto promise = std::make_shared<std::promise<PublishOutcome>>();
  publish(std::move(topic), std::move(event),
          [promise](const PublishOutcome& outcome) { promise->set_value(outcome); });
  return promise->get_future();
}

}  // namespace baton::client

#include "client/topics/topic_pages.h"

#include <algorithm>
#include <utility>

#include "client/topics/topic_wire.h"

namespace baton::client {
namespace {

constexpr std::uint32_t kPageWaitMs = 2'000;  // less than half of kReadPatience

}  // namespace

TopicPages::TopicPages(std::shared_ptr<TopicEngine> engine, const std::string& topic,
                       const ReadOptions& options, ReadHandlers handlers)
    : engine_(std::move(engine)), handlers_(std::move(handlers)) {
  request_.set_topic(topic);
  v1::TopicRead& read = *request_.mutable_read();
  write_start(options.from, *read.mutable_start());
  read.mutable_match()->Assign(options.match.begin(), options.match.end());
  read.set_limit(options.batch_max);
  if (!options.cursor) return;
  read.mutable_cursor()->set_shard(options.cursor->shard.value());
  read.mutable_cursor()->set_next(options.cursor->next.value());
  read.mutable_cursor()->set_begun(options.cursor->begun.value());
}

void TopicPages::set_paused(bool paused) {
  paused_ = paused;
  ask();
}

void TopicPages::ask() {
  if (paused_ || stopped_ || std::exchange(asking_, true)) return;
  request_.mutable_read()->set_wait_ms(caught_up_ && !troubled_ ? kPageWaitMs : 0);
  engine_->ask(request_, {}, engine_->environment().loop.now() + kReadPatience,
               std::bind_front(&TopicPages::on_answer, shared_from_this()));
}

void TopicPages::on_answer(const TopicEngine::Answer& answer) {
  if (stopped_) return;
  const bool is_passing = is_retriable(answer.status.code());
  if ((answer.status.ok() || is_passing) && std::exchange(troubled_, is_passing) != is_passing &&
      handlers_.on_link)
    handlers_.on_link(answer.status);
  if (!is_passing && !stopped_) deliver(answer);
  asking_ = false;
  ask();
}

void TopicPages::deliver(const TopicEngine::Answer& answer) {
  Result<std::vector<TopicEvent>> events =
      answer.status.ok() ? read_topic_events(answer.head, answer.payload) : answer.status;
  if (!events.ok()) {
    stopped_ = true;
    if (handlers_.on_refused) handlers_.on_refused(events.status());
    return;
  }
  v1::TopicCursor& cursor = *request_.mutable_read()->mutable_cursor();
  const v1::TopicCursor& told = answer.head.cursor();
  const TopicCursor place{ShardId(told.shard()), Offset(told.next()), Offset(told.begun())};
  const TopicBatch batch{std::move(events).value(), place.next, answer.head.gone(),
                         answer.head.caught_up(), place};
  const bool is_news = std::exchange(caught_up_, batch.caught_up) != batch.caught_up ||
                       batch.next != Offset(cursor.next()) || !delivered_;
  delivered_ = true;
  cursor = told;
  if (is_news && handlers_.on_events) handlers_.on_events(batch);
}

}  // namespace baton::client

#include "programs/baton/archive/archiver.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "programs/baton/archive/database.h"
#include "programs/baton/archive/rows.h"

namespace baton::archive {
namespace {

constexpr Millis kGatherEventsFor{200};
constexpr Millis kStartAgainAfter{1000};
constexpr Millis kNoteLossesEvery{60'000};

}  // namespace

Archiver::Archiver(Loop& loop, Worker& worker, client::Client& client, Options options)
    : loop_(loop),
      worker_(worker),
      client_(client),
      options_(std::move(options)),
      postgres_(options_.url, options_.timeout),
      lookup_(client.admin(), options_.timeout) {}

void Archiver::start() {
  client_.admin().center_status(options_.timeout, [this](const Result<client::CenterInfo>& center) {
    if (!center.ok()) return on_failure(center.status());
    cluster_ = center.value().cluster;
    if (options_.once && !end_) end_ = {center.value().index + 1, 0};
    open();
  });
}

void Archiver::open() {
  const auto load_cursor = [this] {
    const Result<client::EventCursor> stored = open_database(postgres_, cluster_);
    if (stored.ok()) batch_.after = stored.value();
    return stored.status();
  };
  in_database(load_cursor, [this] { begun_&& end_&& batch_.after >= *end_ ? finish() : read(); });
}

void Archiver::read() {
  if (!std::exchange(begun_, true))
    options_.on_note("archiving cluster " + to_string(cluster_) + " from " +
                     to_string(batch_.after));
  const auto on_trouble = [this](const Status& why) {
    if (why.ok()) return;
    // Otherwise a batch is under way, and on_written() finds the reader gone.
    reading_ ? on_failure(why) : reader_.reset();
  };
  auto reader = client_.read_events(
      {.after = batch_.after},
      {.on_events = [this](const client::EventBatch& events) { on_events(events); },
       .on_link = on_trouble,
       .on_refused = on_trouble});
  if (!reader.ok()) return on_failure(reader.status());
  reader_ = std::move(reader).value();
  reading_ = true;
}

void Archiver::on_events(const client::EventBatch& events) {
  if (!std::exchange(reading_, false)) return reader_.reset();  // The next reader repeats them.
  reader_->pause();
  waiting_.clear();
  std::ranges::copy_if(events.events, std::back_inserter(waiting_), is_archived);
  read_to_ = events.cursor;
  caught_up_ = events.caught_up;
  batch_.kept_from = events.kept_from;
  look_up();
}

void Archiver::look_up() {
  lookup_.take(waiting_, [this](Result<std::vector<DetailedEvent>> events) {
    events.ok() ? write(std::move(events).value()) : on_failure(events.status());
  });
}

void Archiver::write(std::vector<DetailedEvent> events) {
  batch_.events = std::move(events);
  batch_.cursor = waiting_.empty() ? read_to_ : batch_.events.back().cursor;
  in_database([this] { return write_batch(postgres_, cluster_, batch_); },
              [this] { on_written(); });
}

void Archiver::on_written() {
  failing_since_.reset();
  if (!std::exchange(trouble_, {}).empty()) options_.on_note("archiving again");
  note_losses();
  events_written_ += batch_.events.size();
  batch_ = {batch_.cursor, {}, 0, {}};
  if (!waiting_.empty()) return look_up();
  if (end_ && batch_.after >= *end_) return finish();
  loop_.call_after(caught_up_ ? kGatherEventsFor : Millis(0), [this] {
    if (!reader_) return start();
    reading_ = true;
    reader_->resume();
  });
}

void Archiver::finish() {
  options_.on_note("caught up at " + to_string(batch_.after) +
                   "; events written: " + std::to_string(events_written_) +
                   ", results missing: " + std::to_string(results_missing_));
  options_.on_end(Status());
}

void Archiver::note_losses() {
  if (batch_.kept_from != 0) {
    options_.on_note("the events between " + to_string(batch_.after) + " and ledger entry " +
                     std::to_string(batch_.kept_from) +
                     " are not kept any more; baton.gaps records this");
  }
  for (const DetailedEvent& event : batch_.events) {
    if (event.result_missing.empty()) continue;
    ++results_missing_;
    if (loop_.now() < next_loss_note_) continue;
    next_loss_note_ = loop_.now() + kNoteLossesEvery;
    options_.on_note("the result of task " + to_string(event.task) + " in queue " + event.queue +
                     " is not kept any more; baton.results marks all such tasks as missing");
  }
}

void Archiver::on_failure(const Status& why) {
  const Status failure = why;  // `why` may belong to the reader.
  reading_ = false;
  reader_.reset();
  if (failure == overtaken()) {
    failing_since_.reset();
    if (!std::exchange(rival_noted_, true)) options_.on_note(failure.message());
  } else {
    if (!failing_since_) failing_since_ = loop_.now();
    const bool may_pass =
        is_retriable(failure.code()) || failure.code() == ErrorCode::kDeadlineExceeded;
    const bool too_long = options_.once && loop_.now() - *failing_since_ >= options_.timeout;
    if (!begun_ || !may_pass || too_long) return options_.on_end(failure);
    if (std::exchange(trouble_, failure.message()) != failure.message())
      options_.on_note(trouble_ + "; still trying");
  }
  loop_.call_after(kStartAgainAfter, [this] { start(); });
}

void Archiver::in_database(std::function<Status()> job, Closure next) {
  const auto status = std::make_shared<Status>();
  worker_.run(
      [status, job = std::move(job)] { *status = job(); },
      [this, status, next = std::move(next)] { status->ok() ? next() : on_failure(*status); });
}

}  // namespace baton::archive

#include "programs/baton/archive/archiver.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "programs/baton/archive/database.h"
#include "programs/baton/archive/rows.h"

namespace baton::archive {
namespace {

constexpr std::size_t kPagesAheadMax = 8;
constexpr Millis kGatherEventsFor{200};
constexpr Millis kStartAgainAfter{1000};
constexpr Millis kNoteLossesEvery{60'000};

}  // namespace

Archiver::Archiver(Loop& loop, Worker& worker, client::Client& client, Options options)
    : loop_(loop),
      worker_(worker),
      client_(client),
      options_(std::move(options)),
      postgres_(options_.url, options_.timeout, "baton archive"),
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
  const auto load_cursor = [this]() -> Status {
    BATON_ASSIGN_OR_RETURN(const Tables tables, open_database(postgres_, cluster_));
    batch_.cursor = tables.cursor;
    has_ = tables.has;
    return Status();
  };
  in_database(load_cursor, [this](const Status& opened) {
    if (!opened.ok()) return on_failure(opened);
    if (!has_.marks && !begun_) {
      options_.on_note(
          "truncated results are not marked as such until you run ALTER TABLE baton.results ADD "
          "result_cut boolean, ADD writer_killed boolean");
    }
    if (begun_ && end_ && batch_.cursor >= *end_) return finish();
    read();
  });
}

void Archiver::read() {
  if (!std::exchange(begun_, true))
    options_.on_note("archiving cluster " + to_string(cluster_) + " from " +
                     to_string(batch_.cursor));
  const auto on_trouble = [this](const Status& why) {
    if (!why.ok()) stop_reading(why);
  };
  auto reader = client_.read_events(
      {.after = batch_.cursor, .details = true},
      {.on_events = [this](const client::EventBatch& events) { on_events(events); },
       .on_link = on_trouble,
       .on_refused = on_trouble});
  if (!reader.ok()) return on_failure(reader.status());
  reader_ = std::move(reader).value();
}

void Archiver::on_events(const client::EventBatch& events) {
  pages_.push_back({{}, events.cursor, events.kept_from, events.detailed});
  std::ranges::copy_if(events.events, std::back_inserter(pages_.back().events), is_archived);
  if (end_ && events.cursor >= *end_) return stop_reading(Status());
  advance();
}

void Archiver::stop_reading(const Status& why) {
  failure_ = why;
  reader_.reset();
  advance();
}

void Archiver::advance() {
  if (reader_) pages_.size() < kPagesAheadMax ? reader_->resume() : reader_->pause();
  if (!write_failed_) {
    const bool may_grow = has_room() && (reader_ || !pages_.empty());
    if (gathered_ && !writing_ && (gather_timer_ == 0 || !may_grow)) write();
    if (!looking_up_ && !pages_.empty() && has_room()) return look_up();
  }
  if (reader_ || looking_up_ || writing_) return;
  loop_.cancel(std::exchange(gather_timer_, 0));
  pages_.clear();
  gathered_.reset();
  write_failed_ = false;
  failure_.ok() ? finish() : on_failure(std::exchange(failure_, Status()));
}

// A gap can only be at the beginning of a batch.
bool Archiver::has_room() const {
  return !gathered_ || (!gathered_->full() && (pages_.empty() || pages_.front().kept_from == 0));
}

void Archiver::look_up() {
  looking_up_ = true;
  lookup_.take(pages_.front(), [this](Result<std::vector<DetailedEvent>> events) {
    looking_up_ = false;
    if (events.ok()) return gather(std::move(events).value());
    pages_.clear();
    stop_reading(events.status());
  });
}

void Archiver::gather(std::vector<DetailedEvent> events) {
  Page& page = pages_.front();
  if (!gathered_)
    gathered_ = {batch_.cursor, {}, std::exchange(page.kept_from, 0), std::exchange(spare_, {})};
  gathered_->cursor = page.events.empty() ? page.cursor : events.back().cursor;
  for (DetailedEvent& event : events) {
    if (event.result) gathered_->result_bytes += event.result->result.size();
    gathered_->events.push_back(std::move(event));
  }
  if (page.events.empty()) pages_.pop_front();
  advance();
}

void Archiver::write() {
  if (!gathered_) return;
  batch_ = std::move(*gathered_);
  gathered_.reset();
  writing_ = true;
  loop_.cancel(gather_timer_);
  gather_timer_ = loop_.call_after(kGatherEventsFor, [this] {
    gather_timer_ = 0;
    advance();
  });
  in_database([this] { return write_batch(postgres_, cluster_, batch_, has_); },
              [this](const Status& written) {
                writing_ = false;
                write_failed_ = !written.ok();
                written.ok() ? on_written() : stop_reading(written);
              });
}

void Archiver::on_written() {
  failing_since_.reset();
  if (!std::exchange(trouble_, {}).empty()) options_.on_note("archiving again");
  note_losses();
  events_written_ += batch_.events.size();
  batch_.events.clear();
  spare_.swap(batch_.events);
  advance();
}

void Archiver::finish() {
  options_.on_note("caught up at " + to_string(batch_.cursor) +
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

void Archiver::on_failure(const Status& failure) {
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

void Archiver::in_database(std::function<Status()> job, std::function<void(const Status&)> done) {
  const auto status = std::make_shared<Status>();
  worker_.run([status, job = std::move(job)] { *status = job(); },
              [status, done = std::move(done)] { done(*status); });
}

}  // namespace baton::archive

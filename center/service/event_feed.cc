#include "center/service/event_feed.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/limits.h"

namespace baton::center {
namespace {

// The feed yields to the loop after this many pages.
constexpr int kPagesPerTurn = 4;
// A request that may wait and is at most this many entries behind is answered at the next wake-up.
// The reader of a busy ledger then gets a few large pages rather than one per entry.
constexpr std::uint64_t kNearlyCaughtUp = 64;

Status check_event_filter(const v1::Follow& request) {
  if (!request.queue().empty()) BATON_RETURN_IF_ERROR(validate_queue_name(request.queue()));
  if (request.type().size() > kTaskTextBytesMax)
    return Status(ErrorCode::kInvalidArgument, "a type has at most 200 bytes");
  if (!v1::EventStream_IsValid(request.stream()))
    return Status(ErrorCode::kInvalidArgument, "this center does not know this stream");
  if (request.last() != 0 && (request.has_since_wall_ms() || request.has_sample()))
    return Status(ErrorCode::kInvalidArgument, "reading backwards takes no time and no sample");
  return Status();
}

// A summary of new entries, used to decide which filters they might match.
class FeedNews {
 public:
  explicit FeedNews(std::vector<TaskId> followed) : followed_(std::move(followed)) {
    std::ranges::sort(followed_);
  }

  // The entry must outlive this object.
  void add(const FeedEntry& entry) {
    labels_.emplace("", "");
    for (const EventLabel& label : entry.facts.labels) {
      labels_.insert({label.queue, label.type});
      labels_.insert({label.queue, ""});
      labels_.insert({"", label.type});
    }
    if (followed_.empty()) return;
    for (const Transition& transition : entry.transitions) {
      auto task = std::ranges::lower_bound(followed_, transition.first);
      const TaskId end(transition.first.value() + transition.count);
      for (; task != followed_.end() && *task < end; ++task) tasks_.insert(*task);
    }
  }

  [[nodiscard]] bool may_concern(const EventFilter& filter) const {
    return filter.task ? tasks_.contains(filter.task)
                       : labels_.contains({filter.label.queue, filter.label.type});
  }

 private:
  std::vector<TaskId> followed_;
  std::set<TaskId> tasks_;  // The followed tasks that have events.
  std::set<std::pair<std::string_view, std::string_view>> labels_;
};

}  // namespace

EventFeed::EventFeed(Loop& loop, Worker& worker, leveldb::Env& env, Archive& archive,
                     ManagerOf manager_of, std::size_t memory_bytes_max)
    : loop_(loop),
      archive_(archive),
      manager_of_(std::move(manager_of)),
      memory_bytes_max_(memory_bytes_max),
      lookups_(loop, worker, env, archive),
      memory_{archive.head().index.next(), archive.head().index.next(), {}} {}

EventFeed::~EventFeed() {
  loop_.cancel(wake_timer_);
  for (const auto& [key, question] : questions_) loop_.cancel(question->wait);
}

void EventFeed::add(const AppliedEntry& applied) {
  memory_.end = applied.index.next();
  if (applied.facts) now_ = std::max(applied.facts->time, applied.times.calendar);
  if (asked_at_ && questions_.empty() && loop_.now() - *asked_at_ > kMemoryUnaskedMax) {
    asked_at_.reset();
    memory_.entries.clear();
    memory_bytes_ = 0;
  }
  if (!asked_at_) memory_.first = memory_.end;
  if (!asked_at_ || !has_events(applied.transitions, applied.facts)) return;

  memory_.entries.emplace_back(
      applied.index, applied.bytes, applied.times.calendar, applied.transitions, applied.facts,
      [this](const SessionId& session) { return archive_.name_of(session); });
  memory_bytes_ += memory_.entries.back().bytes;
  while (memory_bytes_ > memory_bytes_max_) {
    memory_.first = memory_.entries.front().index.next();
    memory_bytes_ -= memory_.entries.front().bytes;
    memory_.entries.pop_front();
  }
  news_ = !waiting_.empty();
  schedule();
}

// ---- adding and removing requests ----

Status EventFeed::follow(Key key, const v1::Follow& request, Asker asker) {
  BATON_RETURN_IF_ERROR(check_event_filter(request));
  BATON_ASSIGN_OR_RETURN(const Start start, start_of(request));
  const FeedCursor after = start.after;
  if (questions_.contains(key))
    return Status(ErrorCode::kInvalidArgument, "a FOLLOW with this request id is not answered yet");
  if (questions_.size() >= kQuestionsMax)
    return Status(ErrorCode::kRetryLater, "the center has too many readers of events");

  EventFilter filter{{request.queue(), request.type()}, TaskId(request.task()), {}};
  if (request.has_sample()) filter.sample = request.sample();
  filter.heartbeats = request.heartbeats();
  filter.output = request.output();
  filter.details = request.details();
  filter.stream = request.stream();
  filter.sees = std::exchange(asker.sees, {});
  const Place question = due_.insert(
      due_.end(), {key, std::move(asker), std::move(filter), after,
                   WallTime{request.since_wall_ms()}, 0, &due_, start.after_gap, request.last()});
  questions_.emplace(key, question);
  asked_at_ = loop_.now();
  if (request.heartbeats() || request.stream() == v1::STREAM_HEARTBEAT)
    heartbeats_until_ = loop_.now() + 2 * kWaitMax;
  // A waiting request moves on unanswered, which would hide a gap.
  const bool meets_gap = start.after_gap || lineage_.end_of(after.index) != Lineage::kNoEnd;
  if (request.wait_ms() > 0 && !meets_gap && request.last() == 0) {
    question->wait =
        loop_.call_after(std::min(Millis(request.wait_ms()), kWaitMax), [this, question] {
          question->wait = 0;
          if (question->list == &waiting_) move(question, due_);
          schedule();
        });
    if (after.index >= memory_.first &&
        memory_.end.value() - after.index.value() <= kNearlyCaughtUp) {
      move(question, waiting_);
      news_ |= after.index < memory_.end;
    }
  }
  schedule();
  return Status();
}

bool EventFeed::is_beyond(const v1::EventCursor& cursor) const {
  return FeedCursor{Lsn(cursor.index()), cursor.n()} >
         FeedCursor{Lsn(lineage_.publish(memory_.end)), 0};
}

Result<EventFeed::Start> EventFeed::start_of(const v1::Follow& request) const {
  if (request.has_since_wall_ms()) return Start();
  if (!request.has_after()) return Start{{memory_.end, 0}};
  const v1::EventCursor& after = request.after();
  if (const auto place = lineage_.find(after.index()); place && !is_beyond(after)) {
    const bool within = !place->after_gap && after.index() != 0;
    return Start{{place->index, within ? after.n() : 0}, place->after_gap};
  }
  return Status(ErrorCode::kInvalidArgument,
                "the cursor " + std::to_string(after.index()) + "." + std::to_string(after.n()) +
                    " is beyond this ledger, whose last entry is " +
                    std::to_string(lineage_.publish(memory_.end) - 1) + "; " + kRestoreAdvice);
}

void EventFeed::cancel(Key key) {
  const auto found = questions_.find(key);
  if (found == questions_.end()) return;
  const Place question = found->second;
  questions_.erase(found);
  loop_.cancel(question->wait);
  question->list->erase(question);
  asked_at_ = loop_.now();
}

void EventFeed::cancel_all(ConnectionId connection) {
  auto next = questions_.lower_bound({connection, 0});
  while (next != questions_.end() && next->first.first == connection) cancel((next++)->first);
}

void EventFeed::answer(Place question, const Result<v1::Events>& page) {
  question->asker.answer(page);
  cancel(question->key);
}

// ---- scheduling ----

bool EventFeed::is_in_memory(const Question& question) const {
  if (question.last == 0) return question.after.index >= memory_.first;
  // The past of one task is found sooner through the archive's indexes.
  return !question.filter.task && question.after > FeedCursor{memory_.first, 0};
}

void EventFeed::move(Place question, List& to) {
  to.splice(to.end(), *std::exchange(question->list, &to), question);
}

void EventFeed::schedule() {
  read_archive();
  if (!due_.empty() && !std::exchange(serve_posted_, true))
    loop_.post(gate_.on_loop([this] { serve(); }));
  if ((news_ || !crowded_.empty()) && wake_timer_ == 0)
    wake_timer_ = loop_.call_at(woken_at_ + kWakeEvery, [this] { wake(); });
}

void EventFeed::wake() {
  wake_timer_ = 0;
  woken_at_ = loop_.now();
  news_ = false;
  while (!crowded_.empty()) move(crowded_.begin(), due_);

  Lsn unseen = memory_.end;
  std::vector<TaskId> followed;
  for (const Question& question : waiting_) {
    unseen = std::min(unseen, question.after.index);
    if (question.filter.task) followed.push_back(question.filter.task);
  }
  FeedNews news(std::move(followed));
  for (auto entry = memory_.from(unseen); entry != memory_.entries.end(); ++entry) news.add(*entry);
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    const Place question = next++;
    if (question->after.index < memory_.first || news.may_concern(question->filter)) {
      move(question, due_);
    } else {
      question->after = {memory_.end, 0};
    }
  }
  schedule();
}

void EventFeed::serve() {
  serve_posted_ = false;
  for (int pages = 0; pages < kPagesPerTurn && !due_.empty();) {
    const Place question = due_.begin();
    if (!is_in_memory(*question)) {
      move(question, behind_);
    } else if (!question->asker.has_room()) {
      move(question, crowded_);
    } else {
      serve_from_memory(question);
      ++pages;
    }
  }
  schedule();
}

// ---- pages ----

v1::Events EventFeed::page_of(const FeedStretch& stretch, const Question& question,
                              bool gap) const {
  if (question.last != 0) {
    Lsn oldest = archive_.first_index();
    // The archive may have dropped what the stretch still has.
    if (!stretch.entries.empty()) oldest = std::min(oldest, stretch.first);
    return make_past_page(stretch, question.after, question.last, oldest, question.filter,
                          manager_of_, lineage_);
  }
  const FeedCursor after = std::max(question.after, FeedCursor{stretch.first, 0});
  v1::Events page = make_event_page(stretch, after, question.filter, manager_of_, lineage_);
  page.set_caught_up(page.cursor().index() == lineage_.publish(memory_.end));
  if (gap || question.after_gap) page.set_kept_from(lineage_.publish(after.index));
  return page;
}

void EventFeed::serve_from_memory(Place question) {
  v1::Events page = page_of(memory_, *question);
  const bool nothing = page.caught_up() && page.run().empty() && page.skipped().empty();
  if (!nothing || question->wait == 0) return answer(question, std::move(page));
  question->after = {memory_.end, 0};
  move(question, waiting_);
}

void EventFeed::read_archive() {
  while (!behind_.empty() && !lookups_.busy()) {
    const Place question = behind_.begin();
    if (!question->asker.has_room()) {
      move(question, crowded_);
      continue;
    }
    move(question, reading_);
    const auto done = [this](const Result<FeedLookups::Found>& found) {
      on_found(found);
      schedule();
    };
    const auto [index, n] = question->after;
    if (question->last == 0) {
      const WallTime now = question->since == WallTime() ? WallTime() : now_;
      lookups_.look_up({index, question->since, question->filter.task, now}, done);
    } else {
      lookups_.look_back(n == 0 ? Lsn(index.value() - 1) : index, question->filter.task, done);
    }
  }
}

void EventFeed::on_found(const Result<FeedLookups::Found>& found) {
  if (reading_.empty()) return;  // The request was cancelled.
  const Place question = reading_.begin();
  if (!found.ok()) return answer(question, found.status());
  v1::Events page = page_of(found.value().stretch, *question, found.value().gap);
  page.set_from_archive(true);
  answer(question, std::move(page));
}

}  // namespace baton::center

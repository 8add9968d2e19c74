#include "client/admin/query_engine.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "common/base/protocol_enums.h"
#include "common/base/wire/wire_status.h"

namespace baton::client {
namespace {

constexpr std::size_t kQuestionsMax = 1024;
// With this many requests open, new waits go to separate engines to leave room for other queries.
constexpr std::size_t kCrowded = 32;
constexpr std::size_t kWaitEnginesMax = 8;
constexpr Duration kRetryFirst = std::chrono::milliseconds(50);
constexpr Duration kRetryLast = std::chrono::seconds(2);

// A wait is sent in parts of answer_timeout / kWaitParts, so that the manager never seems silent.
constexpr int kWaitParts = 2;

// Returns true if an earlier, successful `action` could have left a task in `state`. STATE_NONE
// means that the task has ended and its row is gone.
bool may_be_done(v1::TaskAction action, v1::TaskState state) {
  switch (action) {
    case v1::CANCEL:
      return state == v1::CANCELLED;
    case v1::DISCARD:
      return state == v1::CANCELLED || state == v1::DONE || state == v1::STATE_NONE;
    case v1::COMPLETE:
      return state == v1::DONE || state == v1::STATE_NONE;
    case v1::KILL:
      return state == v1::DEAD;
    case v1::RUN_NOW:
      return state == v1::READY || state == v1::CLAIMED || state == v1::DONE ||
             state == v1::STATE_NONE;
    case v1::REDRIVE:
    case v1::FORCE_REDRIVE:
    case v1::RESUME:
      return state == v1::READY || state == v1::CLAIMED || state == v1::DELAYED;
    default:
      return false;
  }
}

// Treats not_found as success for a retried removal, because the first try may have succeeded.
Status settle_repetition(const v1::Query& query, bool repeated, Status status) {
  const bool removes = query.has_manager_remove() || query.has_queue_remove() ||
                       query.center_change().action() == v1::CENTER_REMOVE ||
                       query.schedule_change().action() == v1::SCHEDULE_REMOVE ||
                       query.exchange_change().remove() ||
                       query.user_change().action() == v1::USER_REMOVE;
  const bool removed_before = repeated && removes && status.code() == ErrorCode::kNotFound;
  return removed_before ? Status() : status;
}

}  // namespace

QueryEngine::QueryEngine(Environment& environment)
    : env_(environment), random_(environment.random.fork()) {}

template <class Event>
void QueryEngine::event(Event&& run) {
  if (stopped_) return;
  const auto self = shared_from_this();
  ++depth_;
  run();
  if (!stopped_) refuse_unsupported();
  if (!stopped_) flush();
  --depth_;
  if (!stopped_) arm();
}

void QueryEngine::connect() {
  const std::weak_ptr<QueryEngine> weak = weak_from_this();
  ChannelEvents events;
  events.on_open = [weak](const v1::HelloOk& hello) {
    const auto self = weak.lock();
    if (!self || self->stopped_) return Status(ErrorCode::kUnavailable, "the client is gone");
    ++self->env_.metrics.connections_opened;
    self->features_ = PeerFeatures(hello);
    self->has_all_features_ = self->features_.meet_all();
    self->env_.loop.post([weak] {
      if (const auto again = weak.lock()) again->event([] {});
    });
    return Status();
  };
  events.on_frame = [weak](const Frame& frame) {
    if (const auto self = weak.lock()) self->event([&] { self->on_frame(frame); });
  };
  events.on_closed = [weak](const Status& reason) {
    if (const auto self = weak.lock()) self->event([&] { self->on_closed(reason); });
  };
  events.on_locked_out = [weak](const Status&) {
    const auto self = weak.lock();
    if (!self) return;
    for (auto& [number, question] : self->questions_) question.deadline = self->env_.loop.now();
    self->event([&] { self->on_timer(); });
  };
  channel_ = Channel::create(env_.loop, env_.transport, env_.logger, random_.next(),
                             env_.channel_options(), std::move(events));
  channel_->start();
}

void QueryEngine::shutdown() {
  if (stopped_) return;
  stopped_ = true;
  env_.loop.cancel(timer_);
  questions_.clear();
  for (const auto& engine : wait_engines_) engine->shutdown();
  if (!channel_) return;
  channel_->stop(Status(ErrorCode::kUnavailable, "the client is gone"));
  // The channel must not be destroyed inside one of its own callbacks.
  if (depth_ > 0) {
    env_.loop.post([channel = std::shared_ptr<Channel>(std::move(channel_))] {});
  } else {
    channel_.reset();
  }
}

void QueryEngine::ask(v1::Query query, Duration timeout, Answered answered) {
  Question question;
  question.subjects = subjects_of_query(query);
  if (query.has_user_change()) query.mutable_user_change()->set_id(random_.next() | 1);
  question.query = std::move(query);
  question.answered = std::move(answered);
  question.deadline = env_.loop.now() + timeout;
  const bool lasts = question.waits() || question.query.task_log().wait_ms() > 0;
  QueryEngine& engine = lasts ? engine_for_wait() : *this;
  engine.add(std::move(question));
}

QueryEngine& QueryEngine::engine_for_wait() {
  if (questions_.size() < kCrowded) return *this;
  for (const auto& engine : wait_engines_) {
    if (engine->questions_.size() < kQuestionsMax) return *engine;
  }
  if (wait_engines_.size() < kWaitEnginesMax)
    wait_engines_.push_back(std::make_shared<QueryEngine>(env_));
  return *wait_engines_.back();
}

void QueryEngine::act(v1::Act act, Duration timeout, Acted acted) {
  Question question;
  question.subjects = subjects_of_act(act);
  if (act.action() == v1::SIGNAL) {
    if (act.signal_id() == 0) act.set_signal_id(random_.next());
    // A signal need only wait for those with the same name.
    for (std::uint64_t& task : question.subjects)
      task ^= subject_named("signal", act.signal().name());
  }
  // A message need not wait for those of other senders.
  if (act.action() == v1::MESSAGE) {
    if (act.task_message().id().empty())
      act.mutable_task_message()->set_id(std::to_string(random_.next()));
    question.subjects = {subject_named("message", act.task_message().id())};
  }
  question.act = std::move(act);
  question.acted = std::move(acted);
  question.deadline = env_.loop.now() + timeout;
  add(std::move(question));
}

void QueryEngine::add(Question question) {
  if (stopped_) return;
  ++env_.metrics.queries;
  if (questions_.size() >= kQuestionsMax) {
    env_.loop.post([answered = std::move(question.answered), acted = std::move(question.acted)] {
      const Status status(ErrorCode::kRetryLater, "too many queries are waiting");
      if (acted) return acted(status, {});
      answered(status, v1::Answer(), {});
    });
    return;
  }
  for (const std::uint64_t subject : question.subjects) changes_.emplace(subject, next_);
  questions_.emplace(next_++, std::move(question));
  if (!channel_) connect();
  env_.loop.post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->event([] {});
  });
}

void QueryEngine::on_closed(const Status& reason) {
  ++env_.metrics.connections_lost;
  for (auto& [number, question] : questions_) {
    if (question.request == 0) continue;
    question.request = 0;
    question.last_error = reason;
    question.may_have_happened = true;
  }
}

void QueryEngine::on_frame(const Frame& frame) {
  const auto found = std::ranges::find_if(questions_, [&](const auto& entry) {
    return frame.request_id != 0 && entry.second.request == frame.request_id;
  });
  if (found == questions_.end()) return;
  if (frame.type == v1::ANSWER && found->second.answered) {
    on_answer(found, frame);
  } else if (frame.type == v1::ACTED && found->second.acted) {
    on_acted(found, frame);
  } else if (frame.type == v1::ERROR) {
    v1::Error error;
    Status status = parse_metadata(frame.metadata, error);
    on_error(found, status.ok() ? from_error(error) : std::move(status));
  }
}

void QueryEngine::on_answer(Questions::iterator question, const Frame& frame) {
  v1::Answer answer;
  Status status = parse_metadata(frame.metadata, answer);
  if (status.ok() && answer.revision() != 0) return restamp(question->second, answer.revision());
  if (status.ok()) status = status_from_wire(answer);
  if (!status.ok()) return on_error(question, std::move(status));
  failures_ = 0;
  finish(question, status, answer, frame.payload);
}

void QueryEngine::on_acted(Questions::iterator found, const Frame& frame) {
  Question& question = found->second;
  v1::Acted acted;
  Status status = parse_metadata(frame.metadata, acted);
  std::vector<v1::ActedRun> outcomes;
  for (const v1::ActedRun& run : acted.run()) {
    for (std::uint32_t i = 0; i < run.count() && outcomes.size() < kBatchItemsMax; ++i)
      outcomes.push_back(run);
  }
  if (status.ok() && outcomes.size() != static_cast<std::size_t>(question.act.task_size())) {
    status = Status(ErrorCode::kBadFrame, "ACTED has the wrong number of tasks");
  }
  if (!status.ok()) return on_error(found, std::move(status));
  if (acted.revision() != 0) {
    // The manager may have acted on some of the tasks while it waited for the others.
    question.may_have_happened |= std::ranges::count(outcomes, v1::OK, &v1::ActedRun::code) > 0;
    return restamp(question, acted.revision());
  }
  // Retry if all tasks have a temporary error, for example because the ledger does not know them
  // yet. A full inbox is reported at once, because a retry delays all queries of this engine.
  const auto may_be_repeated = [&question](const v1::ActedRun& outcome) {
    if (question.act.action() == v1::MESSAGE && outcome.code() == v1::RETRY_LATER) return false;
    return is_retriable(error_code_from_wire(outcome.code()));
  };
  if (!outcomes.empty() && std::all_of(outcomes.begin(), outcomes.end(), may_be_repeated)) {
    return retry(question, status_from_wire(outcomes.front()));
  }
  failures_ = 0;
  for (v1::ActedRun& outcome : outcomes) {
    const bool refused = outcome.code() == v1::CONFLICT || outcome.code() == v1::NOT_FOUND;
    if (question.may_have_happened && refused &&
        may_be_done(question.act.action(), outcome.state())) {
      outcome.set_code(v1::OK);
    }
  }
  const Acted done = std::move(question.acted);
  remove(found);
  done(Status(), outcomes);
}

void QueryEngine::on_error(Questions::iterator found, Status status) {
  Question& question = found->second;
  if (question.waits() && status.code() == ErrorCode::kDeadlineExceeded) {
    question.request = 0;  // the task has not finished yet: keep waiting
    question.last_error = std::move(status);
  } else if (is_retriable(status.code())) {
    retry(question, std::move(status));
  } else {
    failures_ = 0;
    status = settle_repetition(question.query, question.may_have_happened, std::move(status));
    finish(found, status);
  }
}

// Retries immediately while there is an untried manager, and with a backoff after that.
void QueryEngine::retry(Question& question, Status why) {
  question.request = 0;
  question.may_have_happened |= why.code() != ErrorCode::kRetryLater;
  question.last_error = why;
  const Duration backoff =
      std::min<Duration>(kRetryFirst * (1 << std::min(failures_, 6)), kRetryLast);
  const bool others = ++failures_ < static_cast<int>(env_.managers.size());
  pause_until_ = env_.loop.now() + (others ? Duration(0) : backoff);
  if (env_.has_other_managers() && channel_->is_open()) channel_->reconnect(std::move(why));
}

void QueryEngine::restamp(Question& question, std::uint64_t revision) {
  revision_ = revision;
  question.request = 0;
}

void QueryEngine::remove(Questions::iterator found) {
  for (const std::uint64_t subject : found->second.subjects)
    changes_.erase({subject, found->first});
  questions_.erase(found);
}

void QueryEngine::finish(Questions::iterator question, const Status& status,
                         const v1::Answer& answer, std::string_view payload) {
  const Answered answered = std::move(question->second.answered);
  const Acted acted = std::move(question->second.acted);
  remove(question);
  if (acted) return acted(status, {});
  answered(status, answer, payload);
}

Status QueryEngine::check_features(const Question& question) const {
  const Need& of_act = need_of(static_cast<TaskAction>(question.act.action()));
  const Need& need = of_act ? of_act : need_of_query(question.query);
  return features_.meet(need) ? Status() : manager_too_old(need);
}

// Fails the requests with fields that an old manager would silently ignore.
void QueryEngine::refuse_unsupported() {
  while (!stopped_ && !has_all_features_ && channel_ && channel_->is_open()) {
    const auto found = std::ranges::find_if(
        questions_, [this](const auto& entry) { return !check_features(entry.second).ok(); });
    if (found == questions_.end()) return;
    finish(found, check_features(found->second));
  }
}

bool QueryEngine::is_first(std::uint64_t number, const Question& question) const {
  return std::ranges::all_of(question.subjects, [&](std::uint64_t subject) {
    return changes_.lower_bound({subject, 0})->second == number;
  });
}

void QueryEngine::flush() {
  const MonoTime now = env_.loop.now();
  const bool open = channel_ && channel_->is_open();
  bool outstanding = false;
  for (auto& [number, question] : questions_) {
    // With a single manager there is no fail-over, so only the requests that failed back off.
    const bool untouched = !env_.has_other_managers() && question.last_error.ok();
    const bool may_send = open && (untouched || now >= pause_until_) && question.deadline > now;
    if (question.request == 0 && may_send && is_first(number, question)) send(question, now);
    outstanding = outstanding || question.request != 0;
  }
  if (channel_ && channel_->is_open()) channel_->set_outstanding(outstanding);
}

void QueryEngine::send(Question& question, MonoTime now) {
  const Duration patience =
      question.waits() ? env_.answer_timeout / kWaitParts : env_.answer_timeout;
  const auto left =
      std::chrono::duration_cast<Millis>(std::min<Duration>(question.deadline - now, patience));
  const auto timeout_ms = static_cast<std::uint32_t>(left.count() + 1);
  question.request = channel_->next_request_id();
  question.sent_at = now;
  if (!question.subjects.empty()) {
    // A manager without the feature would not pass on the revision that a refusal gives.
    v1::ChangeStamp& stamp =
        question.acted ? *question.act.mutable_stamp() : *question.query.mutable_stamp();
    stamp.set_copy(features_.has(kChangeOrder) ? random_.next() | 1 : 0);
    stamp.set_revision(revision_);
  }
  if (question.acted) {
    question.act.set_timeout_ms(timeout_ms);
    channel_->send(v1::ACT, question.request, question.act);
  } else {
    question.query.set_timeout_ms(timeout_ms);
    channel_->send(v1::QUERY, question.request, question.query);
  }
}

void QueryEngine::on_timer() {
  const MonoTime now = env_.loop.now();
  bool silent = false;
  std::vector<std::uint64_t> over;
  for (const auto& [number, question] : questions_) {
    if (question.deadline <= now) {
      over.push_back(number);
    } else if (question.request != 0 && question.sent_at + env_.answer_timeout <= now) {
      silent = true;
    }
  }
  if (silent && channel_->is_open()) {
    channel_->reconnect(Status(ErrorCode::kDeadlineExceeded, "the manager does not answer"));
  }
  for (const std::uint64_t number : over) {
    const auto found = questions_.find(number);
    Status why = found->second.last_error;
    if (why.ok() && !channel_->is_open()) why = channel_->last_error();
    if (why.ok() || (found->second.waits() && channel_->is_open())) {
      why = Status(ErrorCode::kDeadlineExceeded,
                   found->second.waits() ? "the task has not finished" : "no answer in time");
    }
    finish(found, why);
    if (stopped_) return;
  }
}

void QueryEngine::arm() {
  env_.loop.cancel(timer_);
  timer_ = 0;
  MonoTime next = MonoTime::max();
  const MonoTime now = env_.loop.now();
  for (const auto& [number, question] : questions_) {
    next = std::min(next, question.deadline);
    if (question.request != 0 && channel_->is_open()) {
      next = std::min(next, question.sent_at + env_.answer_timeout);
    } else if (pause_until_ > now) {
      next = std::min(next, pause_until_);
    }
  }
  if (next == MonoTime::max()) return;
  timer_ = env_.loop.call_at(next, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self) self->event([&] { self->on_timer(); });
  });
}

}  // namespace baton::client

#include "client/events/event_engine.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "proto/events.pb.h"

#include "client/events/event_pace.h"
#include "common/base/limits.h"
#include "common/base/text/utf8.h"
#include "common/base/wire/wire_agent.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::client {
namespace {

constexpr Duration kFollowWait = std::chrono::seconds(20);
constexpr Duration kFollowAgainAfter = std::chrono::milliseconds(250);
constexpr Duration kFollowConnectMax = std::chrono::seconds(1);
// An outage is reported after this time, so that a quick fail-over goes unreported.
constexpr Duration kTroubleToldAfter = std::chrono::milliseconds(750);
constexpr Duration kUnusedChannelStays = std::chrono::seconds(5);
// A reader that looks back sends at most this many requests to fill its batch.
constexpr int kPastRequestsMax = 32;

v1::Follow follow_of(const EventOptions& options) {
  v1::Follow follow;
  if (options.after) {
    follow.mutable_after()->set_index(options.after->index);
    follow.mutable_after()->set_n(options.after->n);
  } else if (options.since.ms != 0) {
    follow.set_since_wall_ms(options.since.ms);
  }
  follow.set_queue(options.queue);
  follow.set_type(options.type);
  follow.set_task(options.task.value());
  follow.set_heartbeats(options.heartbeats);
  follow.set_output(options.output);
  follow.set_details(options.details);
  follow.set_last(options.last);
  follow.set_stream(static_cast<v1::EventStream>(options.stream));
  return follow;
}

Event first_event_of(const v1::EventRun& run, const v1::Events& page) {
  Event event;
  event.cursor = {run.index(), run.n()};
  event.kind = static_cast<EventKind>(run.kind());
  event.time = WallTime{run.wall_ms()};
  event.cause = run.cause();
  event.task = TaskId(run.task());
  event.from = task_state_from_wire(run.from());
  event.to = task_state_from_wire(run.to());
  event.token = Token(run.token());
  event.log_offset = run.log_offset();
  event.log_length = run.log_length();
  event.reason = run.reason();
  event.result_bytes = run.result_bytes();
  event.result_cut = run.result_cut();
  event.writer_killed = run.writer_killed();
  event.name = run.name();
  event.priority = run.priority();
  event.agent_lost = run.agent_lost();
  if (run.has_load()) event.load = from_wire<AgentLoad>(run.load());
  if (run.label() != 0) {
    const v1::EventLabel& label = page.label(static_cast<int>(run.label() - 1));
    event.queue = label.queue();
    event.type = label.type();
    event.user = label.user();
  }
  if (run.party() != 0) {
    const v1::EventParty& party = page.party(static_cast<int>(run.party() - 1));
    event.session = SessionId(baton::from_wire(party.session()));
    event.consumer = party.consumer();
    event.manager = party.manager();
  }
  return event;
}

Result<EventBatch> batch_of(const v1::Events& page) {
  EventBatch batch;
  for (const v1::EventRun& run : page.run()) {
    if (std::cmp_greater(run.label(), page.label_size()) ||
        std::cmp_greater(run.party(), page.party_size()) ||
        batch.events.size() + run.count() > kBatchItemsMax) {
      return Status(ErrorCode::kBadFrame, "EVENTS contains an invalid run");
    }
    if (!v1::EventKind_IsValid(run.kind())) continue;  // skip kinds added by a later version
    Event event = first_event_of(run, page);
    for (std::uint32_t i = 0; i < run.count(); ++i) {
      batch.events.push_back(event);
      ++event.cursor.n;
      event.task = TaskId(event.task.value() + 1);
    }
  }
  for (const v1::SkippedEvents& skipped : page.skipped())
    batch.skipped[task_state_from_wire(skipped.to())] += skipped.count();
  batch.cursor = {page.cursor().index(), page.cursor().n()};
  batch.caught_up = page.caught_up();
  batch.kept_from = page.kept_from();
  batch.detailed = page.detailed();
  return batch;
}

}  // namespace

Status validate(const EventOptions& options) {
  const auto wrong = [](const char* why) { return Status(ErrorCode::kInvalidArgument, why); };
  if (options.after && options.since.ms != 0)
    return wrong("events can start after a cursor or at a time, not both");
  if (options.last != 0 && (options.since.ms != 0 || options.rate_max != 0))
    return wrong("the last events are read without a time and without a rate");
  if (options.last > kBatchItemsMax)
    return wrong("at most the last 1,024 events can be read at once");
  if (!options.queue.empty()) BATON_RETURN_IF_ERROR(validate_queue_name(options.queue));
  if (options.type.size() > kTaskTextBytesMax || !is_utf8(options.type))
    return wrong("a type must be at most 200 bytes of UTF-8");
  if (options.task && !options.task.valid()) return wrong("no task has that id");
  return Status();
}

struct EventEngine::Reader {
  ReaderId id = 0;
  EventOptions options;  // `after` moves with each answer, and `last` shrinks
  EventHandlers handlers;
  std::optional<EventPace> pace;
  ClusterId cluster;  // the cluster that the cursor belongs to
  bool paused = false;

  // Properties of the last answer.
  bool answered = false;
  bool caught_up = false;
  bool from_memory = false;

  // What a reader that looks back has gathered, and from how many answers.
  EventBatch past;
  int past_answers = 0;

  std::uint64_t request = 0;
  Loop::TimerId timer = 0;  // the deadline of `request`, or else when to send the next one

  Status trouble;  // the last error since the last answer
  bool trouble_told = false;
  Loop::TimerId trouble_timer = 0;
};

EventEngine::~EventEngine() {
  while (!readers_.empty()) remove(readers_.begin()->first);
  env_.loop.cancel(idle_timer_);
}

// ---- readers ------------------------------------------------------------------------------------

EventEngine::ReaderId EventEngine::add(const EventOptions& options, EventHandlers handlers) {
  const auto reader = std::make_shared<Reader>();
  reader->id = ++last_id_;
  reader->options = options;
  reader->handlers = std::move(handlers);
  if (options.rate_max != 0) reader->pace.emplace(options.rate_max);
  readers_.emplace(reader->id, reader);
  env_.loop.cancel(std::exchange(idle_timer_, 0));
  if (!channel_) connect();
  channel_->set_outstanding(true);
  ask_after(reader, Duration(0));
  return reader->id;
}

void EventEngine::remove(ReaderId id) {
  const auto found = readers_.find(id);
  if (found == readers_.end()) return;
  const ReaderPtr reader = std::move(found->second);
  readers_.erase(found);
  if (reader->request != 0) {
    v1::Follow follow;
    follow.set_cancel(reader->request);
    channel_->send(v1::FOLLOW, channel_->next_request_id(), follow);
  }
  end_question(*reader);
  env_.loop.cancel(reader->trouble_timer);
  if (!readers_.empty()) return;
  channel_->set_outstanding(false);
  idle_timer_ = env_.loop.call_after(kUnusedChannelStays, [this] { channel_.reset(); });
}

void EventEngine::set_paused(ReaderId id, bool paused) {
  const auto found = readers_.find(id);
  if (found == readers_.end()) return;
  const ReaderPtr& reader = found->second;
  reader->paused = paused;
  if (!paused && reader->timer == 0) ask_after(reader, Duration(0));
}

// ---- the connection -----------------------------------------------------------------------------

void EventEngine::connect() {
  ChannelEvents events;
  events.on_open = [this](const v1::HelloOk& hello) { return on_open(hello); };
  events.on_frame = [this](const Frame& frame) { on_frame(frame); };
  events.on_goodbye = [this] {
    channel_->reconnect(Status(ErrorCode::kUnavailable, "the manager is stopping"));
  };
  events.on_closed = [this](const Status& why) {
    ++env_.metrics.connections_lost;
    on_no_manager(why);
  };
  events.on_failed = [this](const Status& why) { on_no_manager(why); };
  events.on_locked_out = [this](const Status& why) { on_no_manager(why, /*locked_out=*/true); };
  ChannelOptions options = env_.channel_options();
  options.retry_max = kFollowConnectMax;
  too_old_.clear();
  channel_ = Channel::create(env_.loop, env_.transport, env_.logger, env_.random.next(),
                             std::move(options), std::move(events));
  channel_->start();
}

Status EventEngine::on_open(const v1::HelloOk& hello) {
  features_ = PeerFeatures(hello);
  if (!features_.meet(needs::kEvents)) {
    const std::string address = channel_->address().to_string();
    too_old_.insert(address);
    return Status(ErrorCode::kUnsupportedVersion,
                  "the manager at " + address + " is too old for the event feed: upgrade it");
  }
  ++env_.metrics.connections_opened;
  too_old_.clear();
  cluster_ = ClusterId(baton::from_wire(hello.cluster()));
  for (const auto& [id, reader] : readers_) ask_after(reader, Duration(0));
  return Status();
}

void EventEngine::on_no_manager(const Status& why, bool locked_out) {
  const bool hopeless = why.code() == ErrorCode::kUnsupportedVersion &&
                        std::ranges::all_of(env_.managers, [this](const Address& manager) {
                          return too_old_.contains(manager.to_string());
                        });
  const auto readers = readers_;  // a copy, because handlers may add and remove readers
  for (const auto& [id, reader] : readers) {
    if (!readers_.contains(id)) continue;
    end_question(*reader);
    hopeless || locked_out ? refuse(reader, why) : note_trouble(reader, why);
  }
}

void EventEngine::on_frame(const Frame& frame) {
  const auto found = asking_.find(frame.request_id);
  if (found == asking_.end() || (frame.type != v1::EVENTS && frame.type != v1::ERROR)) return;
  const ReaderPtr reader = found->second;
  end_question(*reader);
  if (frame.type == v1::ERROR) {
    v1::Error error;
    const Status parsed = parse_metadata(frame.metadata, error);
    return on_error(reader, parsed.ok() ? from_error(error) : parsed);
  }
  v1::Events page;
  if (const Status parsed = parse_metadata(frame.metadata, page); !parsed.ok())
    return refuse(reader, parsed);
  Result<EventBatch> batch = batch_of(page);
  if (!batch.ok()) return refuse(reader, batch.status());
  if (reader->options.last != 0)
    return on_older(reader, std::move(batch).value(), {page.end().index(), page.end().n()});
  on_batch(reader, std::move(batch).value(), page.from_archive());
}

// ---- questions and answers ----------------------------------------------------------------------

void EventEngine::ask_after(const ReaderPtr& reader, Duration pause) {
  end_question(*reader);
  reader->timer = env_.loop.call_after(pause, [this, id = reader->id] {
    const ReaderPtr held = readers_.at(id);
    held->timer = 0;
    ask(held);
  });
}

void EventEngine::ask(const ReaderPtr& reader) {
  if (reader->paused || !channel_->is_open()) return;
  if (reader->cluster && cluster_ && reader->cluster != cluster_) {
    return refuse(reader, Status(ErrorCode::kConflict,
                                 "the manager at " + channel_->address().to_string() +
                                     " belongs to another cluster than the earlier events"));
  }
  v1::Follow follow = follow_of(reader->options);
  if (const Need& need = need_of_follow(follow); !features_.meet(need))
    return refuse(reader, manager_too_old(need));
  // After an error, ask for an immediate answer to detect the recovery.
  Duration wait = reader->caught_up && reader->trouble.ok() ? kFollowWait : Duration(0);
  if (reader->pace) {
    const EventPace::Share share = reader->pace->share(env_.loop.now());
    follow.set_sample(share.events);
    wait = std::min(wait, share.holds_for);
  }
  follow.set_wait_ms(static_cast<std::uint32_t>(std::chrono::ceil<Millis>(wait).count()));
  reader->request = channel_->next_request_id();
  asking_.emplace(reader->request, reader);
  reader->timer = env_.loop.call_after(wait + env_.answer_timeout, [this] {
    channel_->reconnect(Status(ErrorCode::kDeadlineExceeded, "the manager does not answer"));
  });
  channel_->send(v1::FOLLOW, reader->request, follow);
}

void EventEngine::end_question(Reader& reader) {
  asking_.erase(std::exchange(reader.request, 0));
  env_.loop.cancel(std::exchange(reader.timer, 0));
}

void EventEngine::on_batch(const ReaderPtr& reader, EventBatch batch, bool from_archive) {
  if (from_archive && reader->from_memory) batch.fell_behind = reader->options.after;
  const bool tells_something = !reader->answered || batch.cursor != reader->options.after ||
                               batch.caught_up != reader->caught_up;
  reader->options.after = batch.cursor;
  reader->answered = true;
  reader->caught_up = batch.caught_up;
  reader->from_memory = !from_archive;
  if (cluster_) reader->cluster = cluster_;
  Duration pause(0);
  if (reader->pace) {
    pause = reader->pace->told(env_.loop.now(), static_cast<std::uint32_t>(batch.events.size()),
                               !batch.skipped.empty());
  }
  ask_after(reader, batch.caught_up ? pause : Duration(0));
  if (end_trouble(reader) && tells_something && reader->handlers.on_events)
    reader->handlers.on_events(batch);
}

void EventEngine::on_older(const ReaderPtr& reader, EventBatch older, EventCursor end) {
  if (cluster_) reader->cluster = cluster_;
  if (!end_trouble(reader)) return;
  EventBatch& past = reader->past;
  if (reader->past_answers++ == 0) past.cursor = end;
  past.events.insert(past.events.begin(), std::make_move_iterator(older.events.begin()),
                     std::make_move_iterator(older.events.end()));
  EventOptions& options = reader->options;
  const bool wants_more = older.events.size() < options.last;
  if (wants_more && !older.caught_up && reader->past_answers < kPastRequestsMax) {
    options.last -= static_cast<std::uint32_t>(older.events.size());
    options.after = older.cursor;
    return ask_after(reader, Duration(0));
  }
  if (!older.caught_up) past.before = older.cursor;
  past.kept_from = older.kept_from;
  past.detailed = older.detailed;
  remove(reader->id);
  if (reader->handlers.on_events) reader->handlers.on_events(past);
}

bool EventEngine::end_trouble(const ReaderPtr& reader) {
  reader->trouble = Status();
  env_.loop.cancel(std::exchange(reader->trouble_timer, 0));
  const EventHandlers& handlers = reader->handlers;
  if (std::exchange(reader->trouble_told, false) && handlers.on_link) handlers.on_link(Status());
  return readers_.contains(reader->id);
}

void EventEngine::on_error(const ReaderPtr& reader, const Status& why) {
  if (!is_retriable(why.code())) return refuse(reader, why);
  note_trouble(reader, why);
  ask_after(reader, kFollowAgainAfter);
  // Another manager may still reach the center. Stay with one that is merely busy, since it serves
  // the other readers.
  if (why.code() != ErrorCode::kRetryLater && env_.has_other_managers()) channel_->reconnect(why);
}

// Outages are not reported to a paused reader: it sends no requests and would not see the recovery.
void EventEngine::note_trouble(const ReaderPtr& reader, const Status& why) {
  reader->trouble = why;
  if (reader->trouble_told || reader->trouble_timer != 0) return;
  reader->trouble_timer = env_.loop.call_after(kTroubleToldAfter, [this, id = reader->id] {
    const ReaderPtr held = readers_.at(id);
    held->trouble_timer = 0;
    held->trouble_told = !held->paused;
    if (held->trouble_told && held->handlers.on_link) held->handlers.on_link(held->trouble);
  });
}

void EventEngine::refuse(const ReaderPtr& reader, const Status& why) {
  remove(reader->id);
  if (reader->handlers.on_refused) reader->handlers.on_refused(why);
}

}  // namespace baton::client

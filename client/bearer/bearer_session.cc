#include "client/bearer/bearer_session.h"

#include <algorithm>
#include <utility>

#include "client/consumer/session_wire.h"
#include "common/base/usual_errors.h"
#include "common/base/wire/wire_ledger.h"
#include "common/base/wire/wire_status.h"

namespace baton::client {
namespace {

// Limit on the payloads and checkpoints in one answer. A single task may exceed it.
constexpr std::size_t kWishBytesMax = std::size_t{4} << 20;
// Ready tasks usually arrive within this time, which saves the query to the center.
constexpr Duration kWishWaitMin = std::chrono::milliseconds(20);
// Timeouts for the center: from the start of a wish, from the end of its wait, and when the answer
// is urgent because a lease is running or the caller is shutting down.
constexpr Duration kWishPatience = std::chrono::seconds(5);
constexpr Duration kPatienceAfterWait = std::chrono::seconds(2);
constexpr Duration kUrgentPatience = std::chrono::seconds(1);
constexpr Duration kDemandPause = std::chrono::milliseconds(250);
// An open line prevents removing its queue even without credit, but ending it costs a ledger entry.
// So only a busy consumer keeps its line for the next wish, and only briefly.
constexpr std::uint64_t kBusyAfterTasks = 16;
constexpr Duration kSpentLineKept = std::chrono::milliseconds(100);

std::size_t bytes_of(const Delivery& task) {
  std::size_t bytes = task.payload.size() + task.checkpoint.size() + task.options.headers.size();
  for (const Signal& signal : task.signals) bytes += signal.name.size() + signal.value.size();
  return bytes;
}

}  // namespace

BearerSession::BearerSession(BearerEnvironment& environment, Uuid id, const ClaimWish& kind,
                             Events events)
    : env_(environment),
      queues_(kind.queues),
      lease_(kind.lease),
      reads_pieces_(kind.reads_pieces),
      events_(std::move(events)),
      used_at_(env_.loop.now()),
      turns_(env_.loop, [this] { turn(); }),
      link_(env_, id, kind.consumer,
            {[this] { on_attached(); }, [this](const Frame& frame) { return on_frame(frame); },
             [this](const Status& status) { answer_all(status); }}) {}

// ---- wishes ---------------------------------------------------------------------------------

void BearerSession::add(WishId id, const ClaimWish& wish) {
  const Duration wait = wish.wait;
  last_wait_ = wait;
  const MonoTime now = env_.loop.now();
  wishes_.emplace(id, Wish{.tasks_max = wish.tasks_max,
                           .waits = wait > Duration(0),
                           .waits_long = wish.waits_long(),
                           .ends_at = now + std::max(wait, kWishWaitMin),
                           .give_up_at = now + std::max(wait + kPatienceAfterWait, kWishPatience)});
  turns_.soon();
}

void BearerSession::withdraw(WishId id) {
  auto wish = wishes_.extract(id);
  if (!wish) return;
  for (const Delivery& task : wish.mapped().tasks) events_.on_surplus(task);
  used_at_ = env_.loop.now();
  turns_.soon();
}

void BearerSession::end_waits() {
  const MonoTime now = env_.loop.now();
  for (auto& [id, wish] : wishes_) {
    wish.ends_at = std::min(wish.ends_at, now);
    wish.give_up_at = std::min(wish.give_up_at, now + kUrgentPatience);
    if (wish.stage != Stage::kEnding) wish.stage = Stage::kCaughtUp;
  }
  turns_.soon();
}

bool BearerSession::idle() const {
  return wishes_.empty() && (!link_.attached() || (!lines_open_ && ends_.empty()));
}

void BearerSession::hand_out(Delivery delivery) {
  if (delivery.checkpoint_pieces != 0 && !reads_pieces_) return events_.on_unfit(delivery);
  const std::size_t bytes = bytes_of(delivery);
  auto first = wishes_.begin();
  if (first != wishes_.end() && !first->second.tasks.empty() &&
      first->second.bytes + bytes > kWishBytesMax) {
    first = answer(first);
  }
  if (first == wishes_.end()) return events_.on_surplus(delivery);
  has_run_dry_ = false;
  Wish& wish = first->second;
  wish.tasks.push_back(std::move(delivery));
  wish.bytes += bytes;
  wish.give_up_at = std::min(wish.give_up_at, env_.loop.now() + kUrgentPatience);
  if (wish.tasks.size() == wish.tasks_max || wish.bytes + bytes > kWishBytesMax) answer(first);
}

BearerSession::Wishes::iterator BearerSession::answer(Wishes::iterator wish,
                                                      const Status& failure) {
  if (failure.ok() || !wish->second.tasks.empty()) {
    events_.on_answer(wish->first, std::move(wish->second.tasks));
  } else {
    events_.on_answer(wish->first, failure);
  }
  used_at_ = env_.loop.now();
  return wishes_.erase(wish);
}

void BearerSession::answer_all(const Status& failure) {
  while (!wishes_.empty()) answer(wishes_.begin(), failure);
}

// ---- events of the link ---------------------------------------------------------------------

void BearerSession::on_attached() {
  line_ = 0;
  lines_open_ = false;
  credit_ = came_ = 0;
  ends_.clear();
  start_over();
  turns_.soon();
}

Status BearerSession::on_frame(const Frame& frame) {
  Status status;
  if (frame.type == v1::TASKS) status = on_tasks(frame);
  if (frame.type == v1::ANSWER) status = on_answer(frame);
  if (frame.type == v1::ERROR) status = on_error(frame);
  if (frame.type == v1::WAIT_ENDED) on_line_ended(frame.request_id);
  turns_.soon();
  return status;
}

Status BearerSession::on_tasks(const Frame& frame) {
  v1::Tasks tasks;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, tasks));
  std::string_view payload = frame.payload;
  BATON_RETURN_IF_ERROR(check_deliveries(tasks, payload));
  came_ += sum_of_run_sizes(tasks.delivery()) + static_cast<std::uint64_t>(tasks.died_size());
  if (tasks.delivery_size() > 0) task_bytes_ = 1;
  for (const v1::Delivery& run : tasks.delivery()) {
    const std::string& queue = queues_[(run.line() - 1) % queues_.size()];
    for (std::uint32_t i = 0; i < run_size(run); ++i) {
      Delivery task = read_delivery(run, i, queue, link_.manager(), payload);
      task.uid_base = tasks.uid_base();
      task_bytes_ = std::max(task_bytes_, bytes_of(task));
      hand_out(std::move(task));
    }
  }
  return {};
}

// The query is only a barrier. The content of the answer is ignored, even not_found.
Status BearerSession::on_answer(const Frame& frame) {
  if (frame.request_id != question_) return {};
  question_ = 0;
  v1::Answer said;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, said));
  if (const Status status = status_from_wire(said); is_retriable(status.code())) {
    pause(status);
    return {};
  }
  trouble_ = Status();
  for (auto& [id, wish] : wishes_) {
    if (wish.stage == Stage::kAsking) wish.stage = Stage::kCaughtUp;
  }
  return {};
}

Status BearerSession::on_error(const Frame& frame) {
  Status status = read_error(frame.metadata);
  if (status.code() == ErrorCode::kDenied) answer_all(status);
  // These errors need a new attach, for example if the ledger has forgotten the session.
  if (!is_retriable(status.code()) || ends_.contains(frame.request_id)) return status;
  pause(std::move(status));
  return {};
}

void BearerSession::on_line_ended(std::uint64_t request) {
  ends_.erase(request);
  for (auto at = wishes_.begin(); at != wishes_.end();) {
    Wish& wish = at->second;
    // Also wait for older lines, whose last grants may still be in flight.
    const bool ended =
        wish.stage == Stage::kEnding && (ends_.empty() || *ends_.begin() > wish.end_request);
    if (ended && came_ < wish.end_credit) {
      has_run_dry_ |= wish.waits_long && wish.tasks.empty();
      at = answer(at);
      continue;
    }
    if (ended) wish.stage = Stage::kCaughtUp;  // the credit ran out, so more may be ready
    ++at;
  }
}

// After an error the ledger may not know the line, so its end would not prove that nothing is
// ready.
void BearerSession::pause(Status why) {
  trouble_ = std::move(why);
  pause_until_ = env_.loop.now() + kDemandPause;
  end_lines();
  start_over();
}

void BearerSession::start_over() {
  question_ = 0;
  for (auto& [id, wish] : wishes_) wish.stage = Stage::kWaiting;
}

// ---- sending --------------------------------------------------------------------------------

void BearerSession::turn() {
  const MonoTime now = env_.loop.now();
  give_up(now);
  if (!link_.attached()) return;
  if (link_.is_going()) {
    end_lines();  // A grant that is lost with the connection would stay claimed until its lease ends.
  } else if (now < pause_until_) {
    turns_.by(pause_until_);
  } else {
    state_credit();
    catch_up(now);
    if (lines_open_) end_caught_up();
  }
  link_.set_outstanding(lines_open_ || !ends_.empty());
}

void BearerSession::give_up(MonoTime now) {
  for (auto at = wishes_.begin(); at != wishes_.end();) {
    if (now < at->second.give_up_at) {
      turns_.by(at->second.give_up_at);
      ++at;
    } else if (trouble_.code() == ErrorCode::kRetryLater) {
      at = answer(at, trouble_);
    } else {
      at = answer(at, center_unreachable());
    }
  }
}

// Requests only as many tasks as are likely to fit into the answers. Others would be given back.
std::uint64_t BearerSession::wanted() const {
  std::uint64_t tasks = 0;
  for (const auto& [id, wish] : wishes_) {
    if (wish.stage == Stage::kEnding) continue;
    tasks += std::clamp<std::size_t>((kWishBytesMax - wish.bytes) / task_bytes_, 1,
                                     wish.tasks_max - wish.tasks.size());
  }
  return tasks;
}

void BearerSession::state_credit() {
  const std::uint64_t total = came_ + wanted();
  if (total < credit_) end_lines();
  if (total == came_) return end_spent_lines();
  if (lines_open_ && total == credit_) return;
  // The ledger may see new lines before the ends of the old ones, and has room for only so many.
  if (!lines_open_ && !ends_.empty() && 2 * queues_.size() > kSessionLinesMax) return;
  const auto demand = [this](const std::string& queue, std::uint64_t credit) {
    v1::Demand message;
    to_wire(SessionDemand{{}, {}, LineId(line_), queue, lease_, credit, {}}, &message);
    link_.send(v1::DEMAND, message);
  };
  credit_ = total;
  if (std::exchange(lines_open_, true)) return demand(queues_.back(), total);
  // The credit comes with the last line, so that the ledger can choose among all queues.
  for (const std::string& queue : queues_) {
    ++line_;
    demand(queue, &queue == &queues_.back() ? total : 0);
  }
}

// Sends one query at a time, on behalf of all wishes whose wait is over. During a long wait the ledger
// has had time to learn of all earlier tasks, and on several centers each query would cost an entry.
void BearerSession::catch_up(MonoTime now) {
  bool asks = false;
  for (auto& [id, wish] : wishes_) {
    if (wish.stage != Stage::kWaiting) continue;
    if (wish.tasks.empty() && now < wish.ends_at) {
      turns_.by(wish.ends_at);
    } else if (wish.tasks.empty() ? wish.waits_long && trouble_.ok() : wish.waits) {
      wish.stage = Stage::kCaughtUp;  // it has waited long, or its wait ended with the first task
    } else if (question_ == 0) {
      wish.stage = Stage::kAsking;
      asks = true;
    }
  }
  if (!asks) return;
  v1::Query query;
  query.mutable_queue_show()->set_queue(queues_.front());
  question_ = link_.send(v1::QUERY, query);
}

// REQUIRES: state_credit() has run.
void BearerSession::end_caught_up() {
  for (auto& [id, wish] : wishes_) {
    if (wish.stage != Stage::kCaughtUp) continue;
    end_lines();
    wish.stage = Stage::kEnding;
    wish.end_request = *ends_.rbegin();
    wish.end_credit = credit_;
  }
  if (!lines_open_) state_credit();  // open a new line for the remaining wishes
}

void BearerSession::end_spent_lines() {
  const MonoTime kept_until = used_at_ + kSpentLineKept;
  if (came_ >= kBusyAfterTasks && env_.loop.now() < kept_until) return turns_.by(kept_until);
  end_lines();
}

void BearerSession::end_lines() {
  if (!std::exchange(lines_open_, false)) return;
  v1::EndWait message;
  for (auto left = static_cast<std::uint32_t>(queues_.size()); left > 0; --left) {
    message.set_line(line_ + 1 - left);
    ends_.insert(link_.send(v1::END_WAIT, message));
  }
  // Line numbers run out after months on one connection. A new attach resets them.
  if (line_ > UINT32_MAX - kSessionLinesMax)
    link_.reconnect(Status(ErrorCode::kUnavailable, "the line numbers are used up"));
}

}  // namespace baton::client

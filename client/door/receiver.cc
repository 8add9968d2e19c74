#include "client/door/receiver.h"

#include <algorithm>
#include <utility>

#include "client/consumer/operations.h"
#include "client/consumer/session.h"

namespace baton::client {
namespace {

constexpr std::size_t kLaneClaimsMax = 1000;
// A fast caller fills a session again and again. Only one that stays full is worth another.
constexpr Duration kLaneFullFor = std::chrono::milliseconds(20);
constexpr Duration kReadyKept = std::chrono::seconds(1);
// It asks for about so many bytes ahead, and gives up if the tasks are much larger than it thought.
constexpr std::size_t kAheadBytes = std::size_t{16} << 20;
constexpr std::size_t kReadyBytesMax = 4 * kAheadBytes;
// Each extension is an event of the task's history, so old claims get longer ones.
constexpr Duration kExtensionMax = std::chrono::minutes(5);
constexpr int kAgePerExtension = 10;

std::size_t size_of(const Delivery& task) {
  return task.payload.size() + task.checkpoint.size() + task.options.headers.size();
}

}  // namespace

Receiver::Receiver(SessionPool& pool, std::string name, Events events)
    : pool_(pool),
      name_(attachable_name(std::move(name))),
      events_(std::move(events)),
      giving_back_(std::make_shared<Closure>([this] { turns_.soon(); })),
      turns_(pool.loop(), [this] { turn(); }) {}

Receiver::~Receiver() {
  *giving_back_ = nullptr;
  shed();
  while (!claims_.empty()) end(claims_.begin()->first, End::kCutOff);
  for (Lane* lane : lanes_) pool_.give_back(*lane);
}

// ---- calls of the owner ----

void Receiver::set_queues(std::vector<std::string> queues, Ticket ticket) {
  if (queues == queues_) return;
  queues_ = std::move(queues);
  if (ticket) tickets_.push_back(std::move(ticket));
  const auto is_wanted = [this](const Delivery& task) { return wants(task.queue); };
  std::ranges::all_of(ready_, is_wanted) ? stop_waiting() : shed();
}

void Receiver::set_limit(std::size_t limit) {
  if (std::exchange(limit_, limit) != limit && waiting_ != nullptr) on_change(*waiting_);
}

void Receiver::confirm_demand(Ticket ticket) {
  demand_ticket_ = std::move(ticket);
  turns_.soon();
}

void Receiver::take(std::string queue, std::size_t count, Closure done) {
  take_ = Take{std::move(queue), std::min(count, kLaneClaimsMax / 2), std::move(done)};
  turns_.soon();
}

std::optional<Delivery> Receiver::next() {
  while (!ready_.empty()) {
    Delivery task = std::move(ready_.front());
    ready_.pop_front();
    ready_bytes_ -= size_of(task);
    ready_since_ = MonoTime::max();
    if (!claims_.at(task.token).lane->session->lost(task.token)) return task;
    end(task.token, End::kUnseen);
  }
  return std::nullopt;
}

void Receiver::end(Token token, End how, OperationCallback done, std::string reason) {
  const auto held = claims_.extract(token);
  if (!held) return;  // Its session was refused.
  Lane& lane = *held.mapped().lane;
  PendingOperation operation{{.kind = OperationKind::kRelease, .started = how != End::kUnseen}};
  if (how == End::kAck) operation = {};
  if (how == End::kDead) operation = nack_operation(std::move(reason), {.dead = true}, {});
  operation.task = held.mapped().task;
  operation.token = token;
  operation.cut_off = how == End::kCutOff;
  operation.done = std::move(done);
  --lane.claims;
  operation.wants_next = &lane == waiting_ && !take_ && lane.claims < window_of(lane);
  lane.session->submit(std::move(operation));
  if (&lane == waiting_) full_since_ = MonoTime::max();
  turns_.soon();
}

// ---- events of the sessions ----

void Receiver::on_delivery(Lane& lane, Delivery&& delivery, MonoTime now) {
  const MonoTime extend_at = now + delivery.time_limit - SessionPool::kLease;
  claims_[delivery.token] = {delivery.task, &lane, now, extend_at};
  extend_at_ = std::min(extend_at_, extend_at);
  ++lane.claims;
  if (shedding_ || !wants(delivery.queue)) return give_back(delivery.token);
  if (take_) --take_->left;
  const std::size_t bytes = size_of(delivery);
  task_bytes_ = std::max(bytes + 1, task_bytes_ - task_bytes_ / 8);
  ready_bytes_ += bytes;
  ready_.push_back(std::move(delivery));
  tell_ready_ = !take_;
  if (take_ && ready_bytes_ > kAheadBytes) take_->left = 0;
  if (ready_bytes_ > kReadyBytesMax) shed();
}

void Receiver::on_change(Lane& lane) {
  if (&lane == waiting_) lane.session->set_window(window_of(lane));
  turns_.soon();
}

void Receiver::on_refused(Lane& lane, const Status& why) {
  shed();
  std::erase_if(claims_, [&lane](const auto& held) { return held.second.lane == &lane; });
  std::erase(lanes_, &lane);
  if (stopping_ == &lane) stopping_ = nullptr;
  queues_.clear();
  take_.reset();
  refusal_ = why;
}

// ---- steering ----

bool Receiver::wants(const std::string& queue) const {
  if (take_) return take_->left > 0 && queue == take_->queue;
  return std::ranges::find(queues_, queue) != queues_.end();
}

std::size_t Receiver::window_of(const Lane& lane) const {
  if (take_) return lane.session->held() + take_->left;
  const std::size_t elsewhere = claims_.size() - lane.claims;
  const std::size_t seen = lane.claims - std::min(lane.claims, ready_.size());
  return std::min({kLaneClaimsMax, limit_ - std::min(limit_, elsewhere),
                   seen + std::max<std::size_t>(1, kAheadBytes / task_bytes_)});
}

void Receiver::give_back(Token token) {
  end(token, End::kUnseen, [wake = giving_back_](const OperationResult&) {
    if (*wake) (*wake)();
  });
}

void Receiver::shed() {
  stop_waiting();
  shedding_ = true;
  ready_bytes_ = 0;
  for (const Delivery& task : std::exchange(ready_, {})) give_back(task.token);
}

void Receiver::stop_waiting() {
  turns_.soon();
  if (waiting_ == nullptr) return;
  stopping_ = std::exchange(waiting_, nullptr);
  stopping_->session->end_wait();
}

void Receiver::start_waiting() {
  const std::vector<std::string> queues = take_ ? std::vector{take_->queue} : queues_;
  const auto roomiest = std::ranges::min_element(lanes_, {}, &Lane::claims);
  const bool has_room = roomiest != lanes_.end() && (*roomiest)->claims < kLaneClaimsMax / 2;
  waiting_ = has_room ? *roomiest : lanes_.emplace_back(&pool_.borrow(*this, queues));
  full_since_ = MonoTime::max();
  waiting_->session->wait_on(queues, name_, /*once=*/take_.has_value());
}

void Receiver::turn() {
  const MonoTime now = pool_.loop().now();
  if (!refusal_.ok() && events_.on_refused)
    return std::function(events_.on_refused)(std::exchange(refusal_, {}));
  if (std::exchange(tell_ready_, false) && !ready_.empty()) {
    turns_.soon();
    return Closure(events_.on_ready)();
  }
  if (take_ && waiting_ != nullptr && waiting_->session->has_ended_wait()) {
    waiting_ = nullptr;
    turns_.soon();
    const Closure done = std::move(take_->done);
    take_.reset();
    return done();
  }
  ready_since_ = ready_.empty() ? MonoTime::max() : std::min(ready_since_, now);
  if (!ready_.empty() && !take_)
    now < ready_since_ + kReadyKept ? turns_.by(ready_since_ + kReadyKept) : shed();
  watch_fullness(now);
  extend_old_claims(now);
  if (stopping_ != nullptr && stopping_->session->has_ended_wait()) stopping_ = nullptr;
  if (waiting_ == nullptr && stopping_ == nullptr && giving_back_.use_count() == 1) {
    shedding_ = false;
    tickets_.clear();
    if (take_ || !queues_.empty()) start_waiting();
  }
  if (waiting_ != nullptr) {
    waiting_->session->set_window(window_of(*waiting_));
    if (demand_ticket_) waiting_->session->confirm_demand(std::exchange(demand_ticket_, {}));
  }
  std::erase_if(lanes_, [this](Lane* lane) {
    const bool is_spare = lane->claims == 0 && lane != waiting_ && lane != stopping_;
    if (is_spare) pool_.give_back(*lane);
    return is_spare;
  });
}

void Receiver::watch_fullness(MonoTime now) {
  if (waiting_ == nullptr || waiting_->claims < kLaneClaimsMax || claims_.size() >= limit_) return;
  full_since_ = std::min(full_since_, now);
  now < full_since_ + kLaneFullFor ? turns_.by(full_since_ + kLaneFullFor) : stop_waiting();
}

// Heartbeats keep no claim beyond its time limit, but extensions do.
void Receiver::extend_old_claims(MonoTime now) {
  if (now >= extend_at_) {
    extend_at_ = MonoTime::max();
    for (auto& [token, held] : claims_) {
      if (now >= held.extend_at && !held.lane->session->lost(token)) {
        const Duration lease = std::clamp<Duration>((now - held.since) / kAgePerExtension,
                                                    SessionPool::kLease, kExtensionMax);
        held.lane->session->submit({{.kind = OperationKind::kExtend,
                                     .task = held.task,
                                     .token = token,
                                     .lease = std::chrono::ceil<Millis>(lease)}});
        held.extend_at = now + lease / 3;
      }
      extend_at_ = std::min(extend_at_, held.extend_at);
    }
    extend_at_ = std::max(extend_at_, now + std::chrono::seconds(1));
  }
  turns_.by(extend_at_);
}

}  // namespace baton::client

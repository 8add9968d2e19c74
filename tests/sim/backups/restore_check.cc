#include "tests/sim/backups/restore_check.h"

#include <algorithm>
#include <utility>

#include "tests/sim/workflows/inbox_checkers.h"
#include "tests/support/sim_payload.h"

namespace baton::sim {
namespace {

constexpr Duration kRestoredAskLimit = 20s;
constexpr Duration kReportedWithin = 3s;  // Until then the ledger may not know a task.
constexpr const char* kNewTask = "a new task";

}  // namespace

RestoreCheck::RestoreCheck(SimWorld& world, std::vector<std::string> managers, SimWorld& old,
                           TakenBackup backup, const TopicBook* topics)
    : SimClient(world, "restore-check", std::move(managers)),
      old_(old),
      backup_(std::move(backup)),
      book_(topics) {
  using check::Action;
  for (const check::Event& event : old.history.events()) {
    const bool is_ok = event.outcome == check::Outcome::kOk;
    if (is_ok && (event.action == Action::kProduce || event.action == Action::kDelivery)) {
      tasks_[event.task].content = event.content;
      tasks_[event.task].promised |= event.at < backup_.began;
      last_token_ = std::max(last_token_, event.token);
    } else if (event.action == Action::kAck && tasks_.contains(event.task)) {
      tasks_[event.task].acked |= is_ok && event.at < backup_.began;
      tasks_[event.task].may_be_done |= event.at <= backup_.ended;
    }
  }
}

void RestoreCheck::on_start() {
  consumer_ = client()
                  .make_consumer({.queues = {"q0", "q1", "q2"}, .concurrency = 32},
                                 {.on_task = std::bind_front(&RestoreCheck::on_task, this)})
                  .value();
  produce_new();
  Duration delay = kReportedWithin;
  for (const auto& entry : tasks_) {
    open_.insert("task " + to_string(entry.first));
    loop().call_after(delay += 2ms, [this, task = entry.first] { look_at(task); });
  }
  if (old_.inboxes != nullptr) {
    for (const auto& entry : old_.inboxes->tasks) {
      open_.insert("workflow " + to_string(entry.first));
      loop().call_after(delay += 2ms, [this, task = entry.first] { read_inbox(task); });
    }
  }
  if (book_ == nullptr) return;
  topics_ = client().open_topics({}).value();
  for (const BookedTopic& topic : book_->topics) {
    if (!topic.removed && topic.told_before(backup_.began) > 0) read_topic(topic);
  }
}

void RestoreCheck::on_gone() {
  readers_.clear();
  topics_.reset();
  producer_.reset();
  consumer_.reset();
}

void RestoreCheck::fail(TaskId task, const std::string& what) {
  world_.fail("task " + to_string(task) + " " + what, task);
}

void RestoreCheck::produce_new() {
  open_.insert(kNewTask);
  producer_ = client().make_producer({.backpressure = client::Backpressure::kRefuse});
  producer_->produce("q0", kNewTask, {}, [this](const client::ProduceOutcome& outcome) {
    if (!outcome.confirmed()) return world_.fail("no task is taken: " + outcome.status.to_string());
    if (!tasks_.empty() && outcome.task.shard() <= tasks_.rbegin()->first.shard())
      fail(outcome.task, "has an id that the old cluster could give out");
  });
}

void RestoreCheck::on_task(const client::Claim& claim) {
  const client::Delivery& delivery = claim.delivery();
  if (delivery.token <= last_token_) fail(delivery.task, "has a token of the old cluster");
  if (delivery.payload == kNewTask) open_.erase(kNewTask);
  delivered_.insert(content_of(delivery.payload));
  if (const auto known = tasks_.find(delivery.task); known != tasks_.end()) {
    OldTask& old = known->second;
    if (old.acked) fail(delivery.task, "was completed before the backup, and runs again");
    if (content_of(delivery.payload) != old.content) fail(delivery.task, "has another payload");
    old.ran_again = true;
    old_.sometimes.happened("restored task delivered");
  }
  claim.ack();
}

void RestoreCheck::look_at(TaskId task) {
  client().admin().task(
      task, kRestoredAskLimit, [this, task](const Result<client::TaskInfo>& info) {
        using enum client::TaskState;
        const OldTask& old = tasks_.at(task);
        const client::TaskState state = info.ok() ? info.value().state : kNone;
        if (state == kQuarantined) return fail(task, "is quarantined");
        // The ledger keeps no row for a finished task, so a lost task looks finished.
        if (state == kDone && !old.ran_again && !old.may_be_done)
          return fail(task, "is done without an ack");
        // A task that was sent to two managers during the backup may now have the other of its two ids.
        const bool has_twin = state == kVoid && delivered_.contains(old.content);
        const bool is_later =
            !old.promised && (has_twin || info.status().code() == ErrorCode::kNotFound);
        if (state != kDone && !is_later && (state != kDead || old.acked))
          return void(loop().call_after(1s, [this, task] { look_at(task); }));
        open_.erase("task " + to_string(task));
        if (state == kDone && !old.ran_again) read_result(task);
      });
}

void RestoreCheck::read_result(TaskId task) {
  if (!old_.results.contains(task) || old_.results.at(task).empty()) return;
  const std::string name = "the result of " + to_string(task);
  open_.insert(name);
  client().admin().task_result(
      task, kRestoredAskLimit, [this, task, name](const Result<client::TaskResult>& got) {
        open_.erase(name);
        if (!got.ok()) return fail(task, "has lost its result: " + got.status().to_string());
        if (got.value().result != old_.results.at(task)) fail(task, "has another result");
        old_.sometimes.happened("restored result compared");
      });
}

void RestoreCheck::read_inbox(TaskId task) {
  read_workflow(
      client().admin(), task, {}, backup_.began, [this, task](const Result<InboxReading>& read) {
        const ErrorCode code = read.status().code();
        if (code == ErrorCode::kUnavailable)
          return void(loop().call_after(1s, [this, task] { read_inbox(task); }));
        open_.erase("workflow " + to_string(task));
        // A backup from below level 8 has no inbox, which is a fault if anything was confirmed before it.
        if (!read.ok() && code != ErrorCode::kNotFound && code != ErrorCode::kUnsupportedVersion)
          return fail(task, "has lost a piece: " + read.status().to_string());
        const InboxReading reading = read.ok() ? read.value() : InboxReading{backup_.began};
        const std::string fault = fault_of(reading, old_.inboxes->tasks.at(task));
        if (!fault.empty()) fail(task, fault);
        if (reading.pieces.size() > 1) old_.sometimes.happened("restored pieces compared");
      });
}

// ---- topics ----

void RestoreCheck::read_topic(const BookedTopic& topic) {
  open_.insert("topic " + topic.name);
  const client::ReadHandlers handlers{
      .on_events = std::bind_front(&RestoreCheck::on_events, this, std::cref(topic)),
      .on_refused = [this, &topic](const Status& why) {
        world_.fail(topic.name + " cannot be read: " + why.to_string());
      }};
  readers_.push_back(topics_->read(topic.name, {}, handlers).value());
}

void RestoreCheck::on_events(const BookedTopic& topic, const client::TopicBatch& batch) {
  for (const client::TopicEvent& event : batch.events) {
    read_[topic.name].insert(event.offset.value());
    const auto known = topic.log.find(event.offset.value());
    if (known == topic.log.end()) continue;
    old_.sometimes.happened("restored event compared");
    const client::NewEvent& sent = known->second->event;
    if (sent.payload != event.payload || sent.subject != event.subject ||
        sent.entity != event.entity)
      world_.fail(topic.name + " has another event at " + std::to_string(known->first));
  }
  if (!batch.caught_up) return;
  topics_->show(topic.name, [this, &topic](const Result<client::TopicInfo>& info) {
    if (info.ok()) judge_topic(topic, info.value());
  });
}

void RestoreCheck::judge_topic(const BookedTopic& topic, const client::TopicInfo& info) {
  open_.erase("topic " + topic.name);
  if (info.sealed) return world_.fail(topic.name + " is sealed, although topics are to continue");
  if (info.end.value() <= topic.told_before(backup_.began))
    return world_.fail(topic.name + " ends at " + std::to_string(info.end.value()));
  // An event whose offset nobody was told may have replaced any value of its entity.
  std::set<std::string> replaced;
  for (const Published& one : topic.published) {
    if (one.offset == 0 && one.outcome.state == client::ProduceState::kUnknown)
      replaced.insert(one.event.entity);
  }
  const bool drops = topic.settings.keep_age > Millis(0) || topic.settings.keep_bytes > 0;
  const std::uint64_t first = drops ? info.first.value() : 1;
  for (std::uint64_t offset = info.end.value(); offset-- > first;) {
    if (!topic.log.contains(offset)) continue;
    const client::NewEvent& event = topic.log.at(offset)->event;
    const bool may_be_swept = !replaced.insert(event.entity).second || event.deleted;
    if (!read_[topic.name].contains(offset) && !(topic.settings.compact && may_be_swept))
      return world_.fail(topic.name + " lacks the event at " + std::to_string(offset));
  }
}

}  // namespace baton::sim

#include "tests/sim/workflows/sim_inbox_user.h"

#include <algorithm>
#include <vector>

namespace baton::sim {

void SimInboxUser::take_turn() {
  loop().call_after(up_to(random_, world_.healed ? 2s : 400ms), [this] { take_turn(); });
  if (!book_.has_queues) return;
  std::vector<TaskId> open;
  for (const auto& [task, known] : book_.tasks) {
    if (known.produce->queue == kInboxQueue && !book_.has_ended(task)) open.push_back(task);
  }
  if (world_.healed) {
    for (const TaskId task : open) send(task);
    return;
  }
  if (random_.below(100) >= world_.plan.workflows.inboxes) return;
  if (open.size() < 4 && random_.one_in(3)) start_workflow("");
  for (std::uint64_t left = random_.below(3); left > 0; left--)
    send_by_key("customer" + std::to_string(random_.below(2)));
  if (open.empty()) return;
  const TaskId task = open[random_.below(open.size())];
  if (random_.one_in(6)) return request_cancel(task);
  // A signal counts as news only from feature level 8, which a confirmed message proves.
  const auto is_confirmed = [](const BookedMessage& sent) {
    return sent.confirmed_at != SimTime::max();
  };
  if (!random_.one_in(6) || std::ranges::none_of(book_.inboxes.tasks[task].messages, is_confirmed))
    return send(task);
  client().admin().signal(task, {one_of(random_, kSignalNames), "true"}, kRequestLimit,
                          [](const auto&) {});
}

// The payload is the number of messages that the workflow waits for.
void SimInboxUser::start_workflow(const std::string& key, const client::ProduceCallback& done) {
  TaskOptions options;
  options.key = key;
  produce(kInboxQueue, std::to_string(1 + random_.below(4)), options, done);
}

void SimInboxUser::send_by_key(const std::string& key, TaskId refused_by) {
  client().admin().find_key(
      kInboxQueue, key, kRequestLimit, [=, this](const Result<TaskId>& found) {
        if (!found.ok()) return;
        if (refused_by && found.value() == refused_by)
          return world_.fail("W8 task " + to_string(refused_by) +
                             " keeps its key after a refused start");
        if (found.value()) return send(found.value(), key);
        if (world_.healed) return;
        if (refused_by) world_.sometimes.happened("key freed for a new workflow");
        // A conflict means that another sender has started the workflow.
        start_workflow(key, [=, this](const client::ProduceOutcome& outcome) {
          if (outcome.confirmed() || outcome.status.code() == ErrorCode::kConflict)
            send_by_key(key);
        });
      });
}

void SimInboxUser::send(TaskId task, const std::string& key) {
  std::deque<BookedMessage>& all = book_.inboxes.tasks[task].messages;
  // Different tasks get the same ids.
  const std::string number = std::to_string(all.size());
  all.push_back({{"m" + number, number, number, !key.empty()}, world_.scheduler.now()});
  repeat(task, all.back(), key);
}

// Repeats the request until its outcome is known, and sometimes beyond that.
void SimInboxUser::repeat(TaskId task, BookedMessage& sent, const std::string& key) {
  client().admin().send_message(
      task, sent.message, kRequestLimit, [=, this, &sent](const auto& answer) {
        world_.trace("message " + sent.message.name + " to task " + to_string(task) + ": " +
                     answer.status().to_string());
        if (answer.status().code() == ErrorCode::kConflict) {
          sent.refused = true;
          if (!key.empty()) send_by_key(key, task);
          return;
        }
        if (answer.ok()) {
          if (sent.confirmed_at != SimTime::max()) world_.sometimes.happened("message repeated");
          sent.confirmed_at = std::min(sent.confirmed_at, world_.scheduler.now());
        }
        if (!world_.healed && (!answer.ok() || random_.one_in(4)))
          loop().call_after(up_to(random_, 1s), [=, this, &sent] { repeat(task, sent, key); });
      });
}

void SimInboxUser::request_cancel(TaskId task) {
  client().admin().act(TaskAction::kRequestCancel, {task}, "", kRequestLimit,
                       [this, task](const auto& answer) {
                         SimTime& confirmed_at = book_.inboxes.tasks[task].cancel_confirmed_at;
                         if (answer.ok() && answer.value().at(0).status.ok())
                           confirmed_at = std::min(confirmed_at, world_.scheduler.now());
                       });
}

}  // namespace baton::sim

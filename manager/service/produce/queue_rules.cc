#include "manager/service/produce/queue_rules.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kRulesTimeout = std::chrono::seconds(2);
constexpr Duration kRulesRetry = std::chrono::milliseconds(200);
constexpr std::uint32_t kRetryAfterAskingMs = 50;
constexpr std::uint32_t kRetryAfterMs = 500;

}  // namespace

// ---- rules --------------------------------------------------------------------------------------

void QueueRules::registered() {
  ++channel_;
  registered_ = true;
  credit_.registered();
  credit_.begin_list();
  ask_page("");
}

void QueueRules::channel_closed() {
  ++channel_;
  registered_ = false;
  credit_.channel_lost();
}

void QueueRules::on_rules(const v1::ChannelGrants& grants) {
  for (const v1::QueueRule& rule : grants.rule()) credit_.set_rule(from_wire<QueueRule>(rule));
}

void QueueRules::ask_page(const std::string& cursor) {
  v1::ChannelQuery query;
  query.mutable_queue_rules()->set_cursor(cursor);
  link_.query(
      query, kRulesTimeout,
      [this, cursor, channel = channel_](const Status& status, const v1::ChannelAnswer& answer) {
        if (channel != channel_) return;
        if (status.ok() && answer.code() == v1::OK) return on_page(answer.queue_rules());
        // A center too old to know this query has no rules.
        const bool older =
            status.code() == ErrorCode::kInvalidArgument || answer.code() == v1::INVALID_ARGUMENT;
        if (older) return on_page({});
        context_.logger.warn("queue rules not told", {kv("status", status)});
        context_.call_after(kRulesRetry, [this, cursor, channel] {
          if (channel == channel_) ask_page(cursor);
        });
      });
}

void QueueRules::on_page(const v1::QueueRulesAnswer& page) {
  for (const v1::QueueRule& rule : page.rule()) credit_.set_rule(from_wire<QueueRule>(rule));
  if (!page.next().empty()) return ask_page(page.next());
  credit_.end_list();
  known_ = true;
  borrow();
}

void QueueRules::set_room(const v1::ClusterRoom& room) {
  if (!has_room_for_queues() && room.no_new_queue().empty()) old_names_.clear();
  room_ = room;
}

bool QueueRules::are_keys_used_up(const std::string& queue) const {
  const auto& refused = room_.keys_refused();
  return room_.keys_used_up() && (refused.empty() || std::ranges::count(refused, queue) > 0);
}

Status QueueRules::check_memory(std::uint64_t unreported) const {
  if (room_.memory().state() >= v1::MEMORY_REFUSING)
    return {ErrorCode::kRetryLater, room_.memory().explanation(), ErrorCause::kMemoryFull};
  if (room_.unreported_max() == 0 || unreported < room_.unreported_max()) return {};
  return {ErrorCode::kRetryLater,
          "this manager has stored " + std::to_string(unreported) +
              " tasks that have not reached the centers yet, and more would leave those short of "
              "memory; check that the centers have a leader and room on their disks",
          ErrorCause::kMemoryFull};
}

Status QueueRules::check_name(const std::string& queue) {
  Status as_new = queue.starts_with('.') ? validate_new_queue_name(queue) : Status();
  if (as_new.ok() && has_room_for_queues()) return {};
  if (as_new.ok())
    as_new = {ErrorCode::kTooLarge, room_.no_new_queue(), ErrorCause::kTooManyQueues};
  const auto [known, is_first] = old_names_.try_emplace(queue);
  if (const std::optional<bool> exists = known->second) return *exists ? Status() : as_new;
  if (is_first) ask_whether_exists(queue);
  return {ErrorCode::kRetryLater, "this manager does not know yet whether the queue exists"};
}

void QueueRules::ask_whether_exists(const std::string& queue) {
  v1::ChannelQuery query;
  query.mutable_query()->mutable_queue_show()->set_queue(queue);
  link_.query(query, kRulesTimeout,
              [this, queue](const Status& status, const v1::ChannelAnswer& answer) {
                const auto code = answer.code() == v1::OK ? answer.answer().code() : answer.code();
                if (status.ok() && (code == v1::OK || code == v1::NOT_FOUND)) {
                  old_names_[queue] = code == v1::OK;
                  // Another manager may still create it.
                  if (code != v1::OK)
                    context_.call_after(kRulesTimeout, [this, queue] { old_names_.erase(queue); });
                } else {
                  old_names_.erase(queue);
                }
              });
}

// ---- credit -------------------------------------------------------------------------------------

bool QueueRules::take(std::string_view queue, std::uint64_t payload_bytes) {
  if (credit_.take(queue, payload_bytes, context_.loop.now())) return true;
  if (!std::exchange(borrowing_planned_, true)) {
    context_.post([this] {
      borrowing_planned_ = false;
      borrow();
    });
  }
  return false;
}

bool QueueRules::take_for(const ProduceRequest& request, std::size_t item) {
  const std::uint64_t bytes = request.payloads[item].size();
  if (request.options_of(item).over_limit) {
    take(request.queue, bytes);  // Where there is room, the task uses it up as any other does.
    return true;
  }
  if (!request.options_of(item).latest) return take(request.queue, bytes);
  const std::optional<std::uint64_t> freed = replacements_.freed_by(request, item);
  const bool fits =
      (freed && credit_.take_replacing(request.queue, bytes, *freed, context_.loop.now())) ||
      take(request.queue, bytes);
  if (fits) {
    replacements_.stored(request, item);
  } else {
    replacements_.refused(request, item);
  }
  return fits;
}

std::size_t QueueRules::take_first(std::string_view queue,
                                   std::span<const std::string_view> payloads) {
  return credit_.take_first(queue, payloads, context_.loop.now());
}

bool QueueRules::may_ever_take(std::string_view queue, std::uint64_t payload_bytes) const {
  const QueueRule* rule = credit_.find_rule(queue);
  return rule == nullptr || !rule->limits_bytes() || payload_bytes <= rule->max_bytes;
}

std::string QueueRules::final_refusal(const std::string& queue) const {
  const QueueRule* rule = credit_.find_rule(queue);
  return "the payload is larger than queue " + queue + " allows: its max_bytes is " +
         std::to_string(rule == nullptr ? 0 : rule->max_bytes);
}

Status QueueRules::refusal(const std::string& queue) const {
  const QueueRule* rule = credit_.find_rule(queue);
  const bool both = rule != nullptr && rule->limits_tasks && rule->limits_bytes();
  const bool bytes = rule != nullptr && rule->limits_bytes();
  const char* limit = both ? "max_tasks or max_bytes" : bytes ? "max_bytes" : "max_tasks";
  return {ErrorCode::kRetryLater,
          "queue " + queue + " has a limit (" + limit +
              "), and is full, or other managers have reserved the remaining room",
          ErrorCause::kQueueHasLimit};
}

std::uint32_t QueueRules::retry_after_ms(std::string_view queue) const {
  return credit_.asking(queue) || borrowing_planned_ ? kRetryAfterAskingMs : kRetryAfterMs;
}

void QueueRules::borrow() {
  if (!registered_) return;
  const std::vector<QueueCredit::Ask> asks = credit_.take_asks(context_.loop.now());
  for (std::size_t at = 0; at < asks.size(); at += kBatchItemsMax) {
    v1::ChannelCommands commands;
    std::vector<std::string> queues;
    for (std::size_t i = at; i < std::min(asks.size(), at + kBatchItemsMax); ++i) {
      v1::Borrow& borrow = *commands.add_command()->mutable_borrow();
      borrow.set_queue(asks[i].queue);
      borrow.set_have_tasks(asks[i].have.tasks);
      borrow.set_have_bytes(asks[i].have.bytes);
      borrow.set_want_tasks(asks[i].want.tasks);
      borrow.set_want_bytes(asks[i].want.bytes);
      queues.push_back(asks[i].queue);
    }
    link_.send(commands, [this, queues = std::move(queues), channel = channel_](
                             const Status& status, const v1::ChannelOutcomes& outcomes) {
      if (channel == channel_) on_borrowed(queues, status, outcomes);
    });
  }
}

void QueueRules::on_borrowed(const std::vector<std::string>& queues, const Status& status,
                             const v1::ChannelOutcomes& outcomes) {
  const MonoTime now = context_.loop.now();
  for (std::size_t i = 0; i < queues.size(); ++i) {
    if (!status.ok() || outcomes.outcome_size() != static_cast<int>(queues.size()) ||
        !outcomes.outcome(static_cast<int>(i)).has_borrow()) {
      credit_.failed(queues[i], now);
      continue;
    }
    const v1::BorrowOutcome& borrowed = outcomes.outcome(static_cast<int>(i)).borrow();
    if (borrowed.code() != v1::OK) {
      credit_.failed(queues[i], now);
      continue;
    }
    credit_.answered(queues[i], {borrowed.tasks(), borrowed.bytes()}, now);
    if (!borrowed.rule().queue().empty()) credit_.set_rule(from_wire<QueueRule>(borrowed.rule()));
  }
}

}  // namespace baton::manager

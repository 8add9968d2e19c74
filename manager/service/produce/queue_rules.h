// QueueRules: keeps QueueCredit in step with the center, so that the manager knows which queues are
// ordered and how much it may store in limited ones.
//
// After each registration it fetches all rules, page by page; the center pushes later changes. It
// borrows the credit that QueueCredit asks for, and asks again after a lost channel.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "proto/center.pb.h"

#include "manager/core/queue_credit.h"
#include "manager/service/center/center_link.h"
#include "manager/service/produce/known_keys.h"
#include "manager/service/produce/replacement_room.h"
#include "manager/service/service_context.h"

namespace baton::manager {

class QueueRules {
 public:
  QueueRules(ServiceContext& context, CenterLink& link)
      : context_(context), link_(link), replacements_(context, link), known_keys_(context, link) {}

  void registered();
  void channel_closed();
  void on_rules(const v1::ChannelGrants& grants);
  void reported(Offset created_hi) { credit_.reported(created_hi); }
  void shard_changed() { credit_.shard_changed(); }
  // Call a few times a second while registered.
  void tick() { borrow(); }

  // Returns true once all rules have been fetched. No task is confirmed before that.
  [[nodiscard]] bool known() const { return known_; }
  [[nodiscard]] const QueueRule* find(std::string_view queue) const {
    return credit_.find_rule(queue);
  }
  void set_room(const v1::ClusterRoom& room);
  [[nodiscard]] bool has_room_for_queues() const { return room_.no_new_queue().empty(); }
  // Returns true if the cluster has no room for another idempotency key of this queue.
  [[nodiscard]] bool are_keys_used_up(const std::string& queue) const;
  // Returns retry_later if the centers have no memory for new tasks, beyond the `unreported` ones that
  // this manager has stored. The center's last word holds while it cannot be reached.
  [[nodiscard]] Status check_memory(std::uint64_t unreported) const;
  // Returns true if there is not even room for the children of running tasks.
  [[nodiscard]] bool is_memory_exhausted() const {
    return room_.memory().state() >= v1::MEMORY_EXHAUSTED;
  }
  [[nodiscard]] KnownKeys& known_keys() { return known_keys_; }
  // Fails if no queue of that name exists, and none may be created: with invalid_argument because of
  // the name, or with too_large because of the cluster's limit. Returns retry_later while the center
  // is asked whether it exists.
  Status check_name(const std::string& queue);
  // See QueueCredit::take() and stored(). If take() finds too little credit, it borrows more.
  bool take(std::string_view queue, std::uint64_t payload_bytes);
  // Like take(), but a task with the option `latest` also fits in the place of the one it replaces.
  bool take_for(const ProduceRequest& request, std::size_t item);
  // Call after the last take_for() of a request.
  void end_request() { replacements_.end_request(); }
  // Takes credit for these tasks in order, as far as it goes, and returns for how many.
  std::size_t take_first(std::string_view queue, std::span<const std::string_view> payloads);
  void stored(std::string_view queue, Offset end, CreditAmount amount) {
    credit_.stored(queue, end, amount);
  }
  // The error and the retry delay for a task that take() refused.
  [[nodiscard]] Status refusal(const std::string& queue) const;
  [[nodiscard]] std::uint32_t retry_after_ms(std::string_view queue) const;
  // Returns false if the payload alone exceeds the queue's max_bytes.
  [[nodiscard]] bool may_ever_take(std::string_view queue, std::uint64_t payload_bytes) const;
  // Returns the error message for a payload that may_ever_take() refused.
  [[nodiscard]] std::string final_refusal(const std::string& queue) const;

 private:
  void ask_page(const std::string& cursor);
  void on_page(const v1::QueueRulesAnswer& page);
  void ask_whether_exists(const std::string& queue);
  void borrow();
  void on_borrowed(const std::vector<std::string>& queues, const Status& status,
                   const v1::ChannelOutcomes& outcomes);

  ServiceContext& context_;
  CenterLink& link_;
  QueueCredit credit_;
  ReplacementRoom replacements_;
  KnownKeys known_keys_;
  v1::ClusterRoom room_;
  // Whether queues exist that could not be created now. Unset while the center is asked.
  std::map<std::string, std::optional<bool>> old_names_;
  bool known_ = false;
  bool registered_ = false;  // Applies to the current channel.
  bool borrowing_planned_ = false;
  std::uint64_t channel_ = 0;  // Incremented to invalidate pending callbacks.
};

}  // namespace baton::manager

#include "manager/service/consume/tasks_frame.h"

#include <cstdint>
#include <tuple>

#include "common/base/limits.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

// Returns true if the options that are of interest to a consumer are equal.
bool look_alike(const Grant& grant, const TaskOptions& a, const TaskOptions& b) {
  const auto shown = [](const TaskOptions& options) {
    return std::tie(options.priority, options.type, options.name, options.key, options.order_key,
                    options.fair_key, options.parent, options.retry_of, options.headers,
                    options.tombstone, options.uid);
  };
  return &a == &b || (grant.is_detailed() ? a == b : shown(a) == shown(b));
}

void write_shown_options(const Grant& grant, const TaskOptions& options, v1::TaskOptions& out) {
  if (grant.is_detailed()) {
    to_wire(options, &out);
    return out.clear_parent_token();  // It would let the child end its parent's claim.
  }
  // Setting a string allocates, even if it is empty.
  if (options.priority != kPriorityDefault) out.set_priority(options.priority);
  if (!options.type.empty()) out.set_type(options.type);
  if (!options.name.empty()) out.set_name(options.name);
  if (!options.key.empty()) out.set_key(options.key);
  if (!options.order_key.empty()) out.set_order_key(options.order_key);
  if (!options.fair_key.empty()) out.set_fair_key(options.fair_key);
  if (!options.headers.empty()) out.set_headers(options.headers);
  if (!options.uid.empty()) out.set_uid(options.uid);
  out.set_parent(options.parent.value());
  out.set_retry_of(options.retry_of.value());
  out.set_tombstone(static_cast<v1::TombstoneFlag>(options.tombstone));
}

// Returns the size in a frame, without the fixed overhead of a delivery.
std::size_t bytes_in_frame(const Parcel& parcel) {
  const TaskOptions& options = parcel.task.options();
  constexpr std::size_t kDetailsBytesMax = 256;  // All numbers among the options, and `after`.
  constexpr std::size_t kSignalFramingBytes = 10;
  std::size_t signals = 0;
  for (const Signal& signal : parcel.delivery.grant.signals)
    signals += kSignalFramingBytes + signal.name.size() + signal.value.size();
  return signals + (parcel.delivery.grant.is_detailed() ? kDetailsBytesMax : 0) +
         parcel.task.payload().size() + parcel.checkpoint.size() +
         parcel.delivery.grant.progress.size() + options.type.size() + options.key.size() +
         options.order_key.size() + options.fair_key.size() + options.name.size() +
         options.headers.size() + options.uid.size();
}

}  // namespace

bool TasksFrame::add(const Parcel& parcel) {
  const Grant& grant = parcel.delivery.grant;
  const std::size_t bytes = bytes_in_frame(parcel);
  if (empty()) {
    message_.set_conn_epoch(grant.conn_epoch.value());
    runs_ = outbox_.takes_runs(parcel.delivery.connection);
  } else if (tasks_ == kBatchItemsMax || bytes_ + bytes > bytes_max_ ||
             grant.conn_epoch != last_->delivery.grant.conn_epoch) {
    return false;
  }
  const TaskOptions& options = parcel.task.options();
  const auto length = static_cast<std::uint32_t>(parcel.task.payload().size());
  if (runs_ && !empty() && continues_run(last_->delivery.grant, grant) &&
      look_alike(grant, last_->task.options(), options)) {
    lengthen_run(length, message_.mutable_delivery(message_.delivery_size() - 1));
  } else {
    v1::Delivery& delivery = *message_.add_delivery();
    to_wire(grant, &delivery);
    delivery.set_length(length);
    delivery.set_checkpoint_length(static_cast<std::uint32_t>(parcel.checkpoint.size()));
    if (!look_alike(grant, options, StoredTask::no_options()))
      write_shown_options(grant, options, *delivery.mutable_options());
  }
  pieces_.push_back(parcel.task.payload());
  if (!parcel.checkpoint.empty()) pieces_.push_back(parcel.checkpoint);
  last_ = &parcel;
  ++tasks_;
  bytes_ += bytes;
  return true;
}

void TasksFrame::send(UidBase uid_base) {
  if (empty()) return;
  message_.set_uid_base(uid_base);
  outbox_.push(last_->delivery.connection, message_, pieces_);
  message_.Clear();
  pieces_.clear();
  last_ = nullptr;
  tasks_ = bytes_ = 0;
}

}  // namespace baton::manager

#include "manager/service/produce/pending_copies.h"

#include "manager/core/task_copy.h"

namespace baton::manager {
namespace {

// Per request. It is small because payloads in flight do not count against Limits::bytes_max.
constexpr std::size_t kCopiesAtOnce = 4;

}  // namespace

void PendingCopies::add(ProduceRequest request) {
  auto copying = std::make_shared<Copying>();
  copying->request = std::move(request);
  ProduceRequest& kept = copying->request;
  // The payloads must outlive their frame, and each copy needs its own options.
  for (std::string_view& payload : kept.payloads) payload = copying->payloads.emplace_back(payload);
  kept.options.resize(kept.payloads.size(), kept.options.front());
  copying_.insert(copying);
  fetch_more(copying);
}

void PendingCopies::fetch_more(const std::shared_ptr<Copying>& copying) {
  const ProduceRequest& request = copying->request;
  ++copying->open;
  for (; copying->next < request.payloads.size() && copying->open <= kCopiesAtOnce;
       ++copying->next) {
    const std::size_t item = copying->next;
    if (!request.options[item].retry_of || request.refused.contains(item)) continue;
    ++copying->open;
    fetch_(request.options[item].retry_of, request.timeout,
           [this, copying, item](Result<StoredTask> task) {
             on_fetched(copying, item, std::move(task));
           });
  }
  if (--copying->open > 0) return;
  if (copying_.erase(copying) == 0) return;
  copying_bytes_ -= copying->bytes;
  if (!copying->closed) ready_(copying->request);
}

void PendingCopies::on_fetched(const std::shared_ptr<Copying>& copying, std::size_t item,
                               Result<StoredTask> task) {
  ProduceRequest& request = copying->request;
  --copying->open;
  const std::size_t bytes = task.ok() ? task.value().bytes() : 0;
  // Always accept the first original, so that every request makes progress.
  const bool too_many = copying->bytes > 0 && copying_bytes_ + bytes > limits_.bytes_max;
  if (task.ok() && !too_many) {
    copying->bytes += bytes;
    copying_bytes_ += bytes;
    request.options[item] =
        copy_options(task.value().options(), request.options[item], task.value().payload());
    request.payloads[item] = copying->payloads.emplace_back(task.value().payload());
  } else if (task.ok()) {
    request.refused[item] = {1, ErrorCode::kRetryLater, TaskId(),
                             "too many bytes are being copied at once on this manager",
                             kProduceRetryAfterMs};
  } else {
    request.refused[item] = refused_item(task.status(), kProduceRetryAfterMs);
  }
  fetch_more(copying);
}

void PendingCopies::on_closed(ConnectionId connection) {
  for (const std::shared_ptr<Copying>& copying : copying_) {
    if (copying->request.connection() == connection) copying->closed = true;
  }
}

}  // namespace baton::manager

#include "programs/baton/outbox/database_calls.h"

#include <algorithm>

namespace baton::outbox {
namespace {

constexpr int kReadsPerLease = 5;
constexpr std::size_t kReadBytesMin = std::size_t{16} << 10;
constexpr std::size_t kReadBytesMax = std::size_t{4} << 20;

}  // namespace

DatabaseCalls::DatabaseCalls(Loop& loop, Worker& worker, Tables& tables, Millis lease)
    : loop_(loop),
      worker_(worker),
      tables_(tables),
      read_time_max_(lease / kReadsPerLease),
      read_bytes_(kReadBytesMin) {}

void DatabaseCalls::read(std::function<Result<Batch>(Tables&, std::size_t)> call,
                         std::function<void(Result<Batch>)> done) {
  Closure start_read = [this, call = std::move(call), done = std::move(done)]() mutable {
    start([call = std::move(call),
           bytes_max = read_bytes_](Tables& tables) { return call(tables, bytes_max); },
          [this, began = loop_.now()](const Result<Batch>& batch) {
            adjust_read_size(batch, loop_.now() - began);
          },
          std::move(done));
  };
  waiting_.push_back({std::move(start_read), true});
  start_next();
}

void DatabaseCalls::drop_reads() {
  std::erase_if(waiting_, [](const Entry& entry) { return entry.is_read; });
}

void DatabaseCalls::start_next() {
  if (busy_ || waiting_.empty()) return;
  busy_ = true;
  const Closure start_call = std::move(waiting_.front().start);
  waiting_.pop_front();
  start_call();
}

void DatabaseCalls::adjust_read_size(const Result<Batch>& batch, Duration time) {
  if (batch.status().code() == ErrorCode::kRetryLater) return;  // A lock says nothing of the link.
  if (!batch.ok()) {
    read_bytes_ = kReadBytesMin;
  } else if (time > read_time_max_) {
    read_bytes_ /= static_cast<std::size_t>(time / read_time_max_) + 1;
  } else if (batch.value().unread) {
    read_bytes_ *= 2;
  }
  read_bytes_ = std::clamp(read_bytes_, kReadBytesMin, kReadBytesMax);
}

}  // namespace baton::outbox

#include "gateway/amqp/cluster/length_limits.h"

#include <utility>

namespace baton::amqp {
namespace {

constexpr Duration kRoomHolds = std::chrono::seconds(1);

}  // namespace

LengthLimits::Verdict LengthLimits::take(const QueuePtr& queue, std::size_t body_bytes,
                                         MonoTime arrived, Closure wake) {
  Room& room = rooms_[queue->stored.id()];
  if (room.waiting.empty() && loop_.now() < room.good_until) {
    if (room.left > 0 && std::cmp_less_equal(body_bytes, room.bytes_left)) {
      --room.left;
      room.bytes_left -= static_cast<std::int64_t>(body_bytes);
      ++room.in_flight;
      return Verdict::kTaken;
    }
    if (room.counted_from >= arrived) return Verdict::kFull;
  }
  room.waiting.push_back(std::move(wake));
  if (room.waiting.size() == 1 && room.in_flight == 0) ask(queue);
  return Verdict::kWait;
}

void LengthLimits::settled(const QueuePtr& queue) {
  Room& room = rooms_.at(queue->stored.id());
  if (--room.in_flight == 0 && !room.waiting.empty()) ask(queue);
}

// Nothing is in flight, so no message is counted twice. Without the center, tasks are still taken.
void LengthLimits::ask(const QueuePtr& queue) {
  const auto on_count = [this, queue,
                         asked = loop_.now()](const Result<client::QueueDetail>& told) {
    Room& room = rooms_.at(queue->stored.id());
    const std::uint64_t ready = told.ok() ? told.value().info.ready : 0;
    room.left = queue->arguments.max_length.value_or(INT64_MAX) - static_cast<std::int64_t>(ready);
    const std::uint64_t bytes = told.ok() ? told.value().ready_bytes : 0;
    room.bytes_left =
        queue->arguments.max_length_bytes.value_or(INT64_MAX) - static_cast<std::int64_t>(bytes);
    room.counted_from = asked;
    room.good_until = loop_.now() + kRoomHolds;
    for (const Closure& wake : std::exchange(room.waiting, {})) wake();
  };
  login_.admin().show_queue(queue->tasks, kRoomHolds, on_count);
}

void LengthLimits::sweep() {
  std::erase_if(rooms_, [now = loop_.now()](const auto& one) {
    return one.second.in_flight == 0 && one.second.waiting.empty() && now >= one.second.good_until;
  });
}

}  // namespace baton::amqp

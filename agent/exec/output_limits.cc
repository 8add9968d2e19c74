#include "agent/exec/output_limits.h"

#include <algorithm>
#include <utility>

namespace baton::exec {
namespace {

constexpr Duration kAskEvery = std::chrono::seconds(10);
constexpr Duration kPatience = std::chrono::seconds(2);

}  // namespace

OutputLimits::~OutputLimits() { *alive_ = false; }

void OutputLimits::refresh(const std::string& queue) {
  const MonoTime now = loop_.now();
  const auto [found, first] = entries_.try_emplace(queue);
  if (!first && now < found->second.asked_at + kAskEvery) return;
  found->second.asked_at = now;
  admin_.show_queue(queue, first ? kPatience : kAskEvery,
                    [this, queue, alive = alive_](const Result<client::QueueDetail>& answer) {
                      if (!*alive) return;
                      if (answer.ok())
                        entries_[queue].bytes_max =
                            std::min(answer.value().settings.output_bytes, kResultBytesMax);
                      settle(queue);
                    });
}

void OutputLimits::with_limit(const std::string& queue, Then then) {
  Entry& entry = entries_[queue];
  if (entry.known) return then(entry.bytes_max);
  entry.waiting.push_back(std::move(then));
}

void OutputLimits::settle(const std::string& queue) {
  Entry& entry = entries_[queue];
  entry.known = true;
  const std::size_t bytes_max = entry.bytes_max;  // A copy, since callbacks may change the entries.
  for (const Then& then : std::exchange(entry.waiting, {})) then(bytes_max);
}

}  // namespace baton::exec

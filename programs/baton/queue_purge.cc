#include "programs/baton/queue_purge.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "client/admin/foresight.h"
#include "common/base/messages.h"

namespace baton::commands {
namespace {

constexpr Duration kPurgePollInterval = std::chrono::milliseconds(50);
constexpr Duration kPurgeNoteAfter = std::chrono::seconds(1);

// No answer says whether a queue is being purged, so this follows the queue's counters.
class PurgeWait {
 public:
  PurgeWait(Query& query, std::string name) : query_(query), name_(std::move(name)) {}

  void start() {
    query_.admin().show_queue(
        name_, query_.timeout(), [this](const Result<client::QueueDetail>& queue) {
          // A queue that has only had consumers is not shown, but can be purged.
          if (!queue.ok() && queue.status().code() != ErrorCode::kNotFound)
            return query_.fail(queue.status());
          if (queue.ok()) cancelled_before_ = queue.value().info.cancelled;
          query_.admin().purge_queue(
              name_, query_.timeout(), [this](const Result<std::uint64_t>& tasks) {
                tasks.ok() ? on_begun(tasks.value()) : query_.fail(tasks.status());
              });
        });
  }

 private:
  void on_begun(std::uint64_t tasks) {
    print_object(query_.out(), query_.format(), Json{{"name", name_}, {"cancelled", tasks}});
    if (tasks == 0 || !query_.out().flush()) return query_.finish();
    tasks_ = left_ = tasks;
    query_.loop().call_after(kPurgeNoteAfter, [this] { print_message("waiting: " + progress()); });
    query_.loop().call_after(query_.timeout(), [this] { stop_waiting(progress()); });
    poll();
  }

  void poll() {
    query_.admin().show_queue(
        name_, query_.timeout(), [this](const Result<client::QueueDetail>& queue) {
          if (queue.ok()) return on_counters(queue.value().info);
          if (queue.status().code() == ErrorCode::kNotFound) return query_.finish();
          stop_waiting("the center cannot be asked (" + queue.status().message() + ")");
        });
  }

  // Neither counter is enough alone: new tasks wait too, and an old task may die before the purge
  // reaches it.
  void on_counters(const client::QueueInfo& queue) {
    const std::uint64_t cancelled = std::min(queue.cancelled - cancelled_before_, tasks_);
    left_ = std::min(tasks_ - cancelled, client::foresee_purge(queue));
    if (left_ == 0) return query_.finish();
    query_.loop().call_after(kPurgePollInterval, [this] { poll(); });
  }

  [[nodiscard]] std::string progress() const {
    return "the purge has yet to cancel " + std::to_string(left_) + " of " +
           std::to_string(tasks_) + " tasks";
  }

  void stop_waiting(const std::string& why) {
    print_message("gave up waiting: " + why + "; the purge goes on, and `baton queue show " +
                  name_ + "` counts what is left");
    query_.finish();
  }

  Query& query_;
  const std::string name_;
  std::uint64_t cancelled_before_ = 0;
  std::uint64_t tasks_ = 0;
  std::uint64_t left_ = 0;
};

}  // namespace

void purge_and_wait(Query& query, const std::string& name) {
  query.own(std::make_unique<PurgeWait>(query, name)).start();
}

}  // namespace baton::commands

// Producer: adds tasks to queues, asynchronously and in batches.
//
// Every task gets exactly one outcome: confirmed, failed or unknown. A task that may exist is never
// reported as failed. If a connection breaks, the producer resends the task to the same manager or
// to another one. The cluster recognises the retry, so the task is created only once.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <string>

#include "client/task_state.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/time.h"

namespace baton::client {

enum class ProduceState : std::uint8_t {
  kConfirmed,  // the task is durable, and `task` is its id
  kFailed,     // the task does not exist and never will; `status` gives the reason
  kUnknown,    // the task may or may not exist; producing it again may create a duplicate
};

struct ProduceOutcome {
  ProduceState state = ProduceState::kFailed;
  TaskId task;    // set only if confirmed
  Status status;  // ok if and only if confirmed
  // True if a task with the same idempotency key and content already existed. The outcome is then
  // kConfirmed, `task` is the existing task, and no new task was created.
  bool duplicate = false;
  TaskState task_state = TaskState::kNone;  // the state of the existing task, if `duplicate`

  [[nodiscard]] bool confirmed() const { return state == ProduceState::kConfirmed; }
};
using ProduceCallback = std::function<void(const ProduceOutcome&)>;

// What produce() does when `unresolved_items_max` or `unresolved_bytes_max` is reached.
enum class Backpressure : std::uint8_t {
  kWait,    // block until there is room; inside a callback this behaves like kRefuse
  kRefuse,  // report kFailed with retry_later without waiting
};

struct ProducerOptions {
  // How long the producer keeps trying a task, counted from produce(). Capped at 10 minutes: after
  // that the cluster forgets a producer's sequence numbers, and a retry could store the task twice.
  Duration timeout = std::chrono::seconds(60);

  // Maximum number of tasks per request, 1 to 1,024. A request holds tasks of one queue and must
  // also fit into a frame.
  std::size_t batch_items_max = 1024;

  // Maximum number of tasks without an outcome. At most 1,024 of them are in flight, and fewer
  // while the manager answers much later than usual; the rest wait in the producer.
  std::size_t unresolved_items_max = 8192;
  // Maximum total payload size of those tasks. One larger payload is accepted if no other task is
  // unresolved.
  std::size_t unresolved_bytes_max = std::size_t{64} << 20;
  Backpressure backpressure = Backpressure::kWait;
};

class Producer {
 public:
  // Abandons the tasks that have no outcome yet: their callbacks never run, and their futures
  // report a broken promise. Call close() first to wait for them.
  virtual ~Producer() = default;
  Producer(const Producer&) = delete;
  Producer& operator=(const Producer&) = delete;

  // Adds a task to `queue`. `done` runs exactly once on the client's thread, never inside this
  // call.
  //
  // Tasks that one thread produces to one queue arrive in order, unless the producer fails over to
  // another manager in between. Tasks with the same ordering key stay in order even then.
  //
  // Errors include:
  // - invalid_argument: an option is out of range, or a copy (`retry_of`) has a payload.
  // - conflict: the idempotency key belongs to a task with different content.
  // - claim_superseded: the claim on the parent task has ended.
  // - not_found: the task named by `retry_of` is not stored.
  virtual void produce(std::string queue, std::string payload, TaskOptions options,
                       ProduceCallback done) = 0;
  // Same, with default options.
  void produce(std::string queue, std::string payload, ProduceCallback done);

  // Same, but returns a future. Waiting for it inside a callback deadlocks.
  std::future<ProduceOutcome> produce(std::string queue, std::string payload);
  std::future<ProduceOutcome> produce(std::string queue, std::string payload, TaskOptions options);

  // Returns true if produce() would accept a payload of this size without blocking or refusing.
  [[nodiscard]] virtual bool has_room(std::size_t payload_bytes) const = 0;

  // Closes the producer; later calls to produce() fail with conflict. `done` runs on the client's
  // thread after all earlier tasks have an outcome and the manager, if connected, was notified that
  // none of them will be resent.
  virtual void close(std::function<void()> done) = 0;
  // Same, but blocks until the producer is closed. Do not call it from a callback.
  void close();

 protected:
  Producer() = default;
};

}  // namespace baton::client

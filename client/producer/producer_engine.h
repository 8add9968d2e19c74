// ProducerEngine: implements Producer. It batches tasks, sends and retries them, and reports their
// outcomes. Use it only on the loop.
//
// A task gets its sequence number when it is first sent (producer_window.h) and is in at most one
// request at a time. Only answers on the connection of its last send count.
//
// A resend that the receiving shard cannot recognise by itself is marked as moved, and the ledger
// decides which copy counts. Once a task was sent as moved, it is always sent as moved.
//
// Resends go first, lowest number first, so that the tasks of a series are sent in the order in
// which they were produced. `resolved_below` lets the receiver skip numbers that were given up.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "client/environment.h"
#include "client/producer.h"
#include "client/producer/flight_limit.h"
#include "client/producer/new_task.h"
#include "client/producer/producer_window.h"
#include "common/base/random.h"
#include "common/net/channel.h"

namespace baton::client {

class ProducerEngine : public std::enable_shared_from_this<ProducerEngine> {
 public:
  // Called with the count and payload size of tasks that got their outcome, to free their room.
  using Settled = std::function<void(std::size_t items, std::size_t bytes)>;

  ProducerEngine(Environment& environment, ProducerOptions options, Settled settled);
  ~ProducerEngine() = default;
  ProducerEngine(const ProducerEngine&) = delete;
  ProducerEngine& operator=(const ProducerEngine&) = delete;

  void start();
  // Moves from the tasks. Their callbacks never run inside this call.
  void add(std::span<NewTask> tasks);
  // Makes add() fail from now on, and calls `done` once all tasks have an outcome.
  void close(std::function<void()> done);
  // Stops immediately and drops all tasks without running their callbacks.
  void shutdown();

 private:
  struct Item;
  struct Queue {
    std::string name;
    std::deque<Item*> waiting;  // items not sent yet, oldest first
    std::size_t unsettled = 0;  // items that point to this queue; it is erased at 0
  };
  struct Item : NewTask {
    explicit Item(NewTask&& task) : NewTask(std::move(task)) {}

    Queue* queue = nullptr;
    MonoTime deadline;
    std::uint64_t seq = 0;  // 0 until the item is first sent
    bool moved = false;
    std::vector<ShardId> maybe_at;  // shards that may have stored the item
    std::list<std::optional<Item>>::iterator self;
  };
  struct Request {
    std::uint64_t seq = 0;
    std::size_t count = 0;
    std::size_t bytes = 0;
    MonoTime sent_at;
    bool waits = false;
  };
  struct Batch;
  using Callback = std::pair<ProduceCallback, ProduceOutcome>;

  void add(NewTask&& task, MonoTime deadline);

  // ---- events of the channel ------------------------------------------------------------------
  Status on_open(const v1::HelloOk& hello);
  void on_closed(const Status& reason);
  void on_frame(const Frame& frame);

  // ---- sending (producer_sending.cc) -----------------------------------------------------------
  void flush();
  [[nodiscard]] bool may_send() const;
  [[nodiscard]] bool window_has_room() const;
  // Returns an error if the connected manager cannot accept the item.
  [[nodiscard]] Status check_for_manager(const Item& item) const;
  void send_repeats();
  void send_fresh();
  // Adds the item to the batch. Returns false if the batch is full or the item does not match it.
  bool add_to(Batch& batch, Item& item);
  void send(Batch& batch);
  void send_resolved();
  [[nodiscard]] bool fits_plain(const Item& item) const;

  // ---- outcomes (producer_outcomes.cc) ---------------------------------------------------------
  void on_produced(const Frame& frame);
  void on_error(const Frame& frame);
  // `per_item` is true for a run of PRODUCED, and false for an ERROR about the whole request.
  void answered(Item& item, const v1::ProducedRun& run, std::uint32_t index, bool per_item);
  void settle(Item& item, ProduceOutcome&& outcome);
  // Settles the item as failed, or as unknown if it may have been stored.
  void give_up(Item& item, Status status, bool in_flight = false);
  [[nodiscard]] static bool decided_by_ledger(const Item& item, ErrorCode code);
  void refused(const Request& request, const Status& status, std::uint32_t retry_after_ms);
  void deliver();  // runs the callbacks of the settled items

  // ---- time -----------------------------------------------------------------------------------
  void expire(MonoTime now);
  void arm();
  void on_timer();
  [[nodiscard]] MonoTime answer_due() const;

  void schedule_flush();
  template <class Event>
  void event(Event&& run);

  Environment& env_;
  const ProducerOptions options_;
  const Settled settled_;
  Random random_;
  const Uuid producer_;
  std::unique_ptr<Channel> channel_;

  std::list<std::optional<Item>> items_;  // unresolved items by arrival, and thus by deadline
  std::list<std::optional<Item>> spare_;  // empty nodes for items_
  std::map<std::string, Queue> queues_;   // the queues of items_
  std::deque<Queue*> ring_;               // queues with waiting items, next to send first
  ProducerWindow<Item> window_;
  // Items that wait for the ledger do not count for the limit: their latency is not the manager's.
  FlightLimit limit_;
  std::size_t limited_ = 0;                     // the items of window_ that count
  std::map<std::uint64_t, Request> in_flight_;  // by request id, oldest first
  std::size_t in_flight_bytes_ = 0;

  ShardId shard_;                      // the shard of the connected manager
  std::size_t payload_bytes_max_ = 0;  // that manager's limit
  PeerFeatures features_;              // of that manager
  Status no_shard_;  // of the last manager that answered, which says more than one that is down
  MonoTime no_shard_until_{};
  bool going_ = false;                     // that manager sent GOODBYE: send nothing more
  int refusals_ = 0;                       // consecutive tries that met a temporary error
  MonoTime refused_at_ = MonoTime::min();  // when the last of them was counted
  MonoTime pause_until_{};
  Status pause_reason_;
  MonoTime send_gathered_at_ = MonoTime::max();
  std::uint64_t resolved_told_ = 1;
  MonoTime tell_resolved_at_ = MonoTime::max();

  std::vector<Callback> settled_now_;
  std::vector<Callback> delivering_;
  std::size_t settled_bytes_ = 0;
  std::vector<std::function<void()>> on_closed_;
  bool closing_ = false;
  bool finished_ = false;  // close() has completed
  bool stopped_ = false;
  bool flush_scheduled_ = false;
  int depth_ = 0;  // nesting depth of event(); the channel must outlive it
  Loop::TimerId timer_ = 0;
  MonoTime timer_at_{};
};

}  // namespace baton::client

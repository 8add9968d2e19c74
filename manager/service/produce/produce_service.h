// ProduceService: admits produced tasks, appends them to the log, and confirms them.
//
// A plain item is confirmed when its batch is durable, and a repeated item when the batch of its
// original is. An item that needs the ledger's decision (it is moved, or has a key, an order, a parent
// or `after`) is appended as a waiting record and answered by LedgerWaits. All items of a request are
// answered together.
//
// Nothing is appended before the shard is registered, below the disk floor, or beyond the credit that
// the ledger has lent for a limited queue. While the centers are short of memory, only repetitions and
// the tasks that running tasks send are. In an overload SurplusPacer delays confirmations.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proto/broker.pb.h"

#include "common/base/ids.h"
#include "common/net/reply.h"
#include "manager/core/dedup_table.h"
#include "manager/core/order_gate.h"
#include "manager/core/produce_admission.h"
#include "manager/core/surplus_pacer.h"
#include "manager/service/center/created_sender.h"
#include "manager/service/produce/disk_watch.h"
#include "manager/service/produce/ledger_waits.h"
#include "manager/service/produce/link_verdicts.h"
#include "manager/service/produce/pending_copies.h"
#include "manager/service/produce/produce_answers.h"
#include "manager/service/produce/produce_request.h"
#include "manager/service/produce/queue_rules.h"
#include "manager/service/service_context.h"
#include "manager/storage/log_store.h"

namespace baton::manager {

class ProduceService {
 public:
  struct Options {
    std::size_t payload_bytes_max = kPayloadBytesDefaultMax;
    std::size_t waiting_max = 65'536;  // Items that wait for the ledger.
    PendingCopies::Limits copies{};
    DedupTable::Options dedup{};
    // New tasks are refused while more than these bytes wait for the disk, the oldest for this
    // long. A longer line would only cost memory and make every confirmation late.
    std::uint64_t overload_bytes = std::uint64_t{8} << 20;
    Duration overload_wait = std::chrono::milliseconds(500);
    SurplusPacer::Options surplus{};
    std::function<ConsumerLoad()> consumer_load = [] { return ConsumerLoad(); };
  };

  // For `may_append`, see ShardRole.
  ProduceService(ServiceContext& context, CreatedSender& sender, QueueRules& rules,
                 PendingCopies::Fetch fetch_original, DiskWatch& disk,
                 std::function<bool()> may_append, Options options);

  // Switches to a new active log and rebuilds the dedup table from its plain records. Returns an
  // error if they cannot be read; nothing may be stored then.
  Status open(LogStore& log, LogWriter& writer);
  Status open(LogStore& log) { return open(log, log); }
  // Confirms nothing more of that log, and answers what waits for the ledger with unavailable.
  void close(const char* why);

  Status on_produce(const v1::Produce& produce, std::string_view payload, Reply<v1::Produced> reply,
                    const LinkVerdicts& links = {});
  void on_closed(ConnectionId connection);
  // See CreatedSender::Events::on_reported.
  void reported(ShardId shard, Offset created_hi, const std::vector<LedgerVerdict>& verdicts);
  // Notes that the producer will not repeat any number below `below`.
  void resolve(ConnectionId connection, ProducerId producer, ProducerSeq below);

  // Stores the first tasks, as many as the queue has room for, and returns their number. `done` then
  // gets that number, and whether the ledger is known to have created the last of them.
  struct MarkedTask {
    std::string_view payload;
    TaskOptions options;
    Mark mark;
  };
  using MarkedDone = std::function<void(std::size_t count, bool created)>;
  Result<std::size_t> store_marked(const std::string& queue, const std::string& user,
                                   std::span<const MarkedTask> tasks, MarkedDone done);

  // Returns the error that new tasks get while the centers have no memory for them.
  [[nodiscard]] Status check_memory() const;

  // Refuses new requests, and answers items that wait for the ledger with unavailable.
  void drain();
  [[nodiscard]] bool idle() const { return durable_queue_.empty() && answers_.idle(); }

 private:
  // What remains to be done for a request once batch `lsn` is durable.
  struct WhenDurable {
    Lsn lsn{};
    ProduceCaller caller{};
    LedgerWaits::Id waiting = 0;  // If set, LedgerWaits sends the answer.
    ShardId shard{};
    std::uint64_t bytes = 0;
    std::vector<ProduceOutcome> outcomes{};
    std::vector<ReportRun> reports{};
    bool is_marked = false;  // It has no caller.
  };

  void read_rule(ProduceRequest& request) const;
  void note_waited(ProduceRequest& request) const;
  void handle(ProduceRequest& request);
  // Returns ok if the request may be stored, and otherwise the outcome for all its items.
  [[nodiscard]] ProduceOutcome refusal(const ProduceRequest& request);
  [[nodiscard]] bool is_overloaded(MonoTime now) const;
  void refuse_all(const ProduceRequest& request, ProduceOutcome refused);
  void close_gate(const ProduceRequest& request);
  void store(ProduceRequest& request);
  void append(ProduceRequest& request, const AdmittedRun& run, WhenDurable& stored);
  std::size_t append_plain(const ProduceRequest& request, const AdmittedRun& run,
                           WhenDurable& stored);
  ProduceOutcome judge(const ProduceRequest& request, std::size_t item);
  [[nodiscard]] bool may_use_reserve(const ProduceRequest& request, std::size_t item) const;
  void refuse(const ProduceRequest& request, std::size_t item, ProduceOutcome verdict,
              WhenDurable& stored);
  void append_run(const ProduceRequest& request, std::size_t begin, std::size_t end,
                  WhenDurable& stored);
  ReportRun& note_appended(const TaskAttributes& attributes, const LogWriter::Appended& appended,
                           WhenDurable& stored);
  void end_marked(Offset below, const std::vector<LedgerVerdict>& verdicts);
  void enqueue(WhenDurable stored);
  void on_durable(Lsn lsn, const Status& status);

  ServiceContext& context_;
  CreatedSender& sender_;
  QueueRules& rules_;
  DiskWatch& disk_;
  const std::function<bool()> may_append_;
  const Options options_;
  ProduceAnswers answers_{context_};
  LedgerWaits waits_{context_, answers_};
  PendingCopies copies_;
  LogWriter* log_ = nullptr;
  std::unique_ptr<DedupTable> dedup_ = std::make_unique<DedupTable>();
  OrderGate order_;
  SurplusPacer pacer_{options_.surplus};
  bool draining_ = false;

  std::deque<WhenDurable> durable_queue_;  // Ordered by lsn.
  std::uint64_t unsynced_bytes_ = 0;       // The total of durable_queue_.
  Lsn durable_asked_;
  std::map<Offset, std::function<void(bool)>> marked_;  // By the last task of each call.

  // Reused to avoid allocations.
  ProduceRequest request_;
  TaskAttributes attributes_;
};

}  // namespace baton::manager

// LedgerWaits: holds the answers to produce requests until the ledger has decided on their items.
//
// A request is answered exactly once: when it is durable and all its waiting items are decided, when
// it times out, or when it is abandoned. All items belong to the active shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "manager/core/order_gate.h"
#include "manager/service/center/created_sender.h"
#include "manager/service/produce/produce_answers.h"
#include "manager/service/produce/produce_request.h"
#include "manager/service/service_context.h"

namespace baton::manager {

class LedgerWaits {
 public:
  using Id = std::uint64_t;  // Never 0.

  LedgerWaits(ServiceContext& context, ProduceAnswers& answers)
      : context_(context), answers_(answers) {}

  // Takes over answering `request`. `outcomes` covers all its items, in order.
  Id add(const ProduceRequest& request, ShardId shard, std::span<const ProduceOutcome> outcomes);
  // Notes that all records of the request are durable. Does nothing if it was already answered.
  void on_durable(Id id);
  // See CreatedSender::Events::on_reported.
  void on_reported(Offset created_hi, const std::vector<LedgerVerdict>& verdicts);

  // Marks the first waiting ordered item of each request as refused in `gate`.
  void close_gates(OrderGate& gate) const;
  // Answers all requests. Items that are not decided or not durable get unavailable.
  void abandon_all(const char* message);

  [[nodiscard]] std::size_t undecided_items() const { return waiting_items_.size(); }

 private:
  struct Waiting {
    ProduceCaller caller{};
    ShardId shard{};
    ProducerId producer{};
    std::vector<ProduceOutcome> items{};
    std::vector<std::size_t> plain{};            // The stored items that do not wait.
    std::vector<Offset> offsets{};               // The records that wait.
    std::optional<ProducerSeq> first_ordered{};  // The first waiting item that is ordered.
    std::size_t open = 0;                        // The number of undecided items.
    bool durable = false;
    Loop::TimerId timer = 0;
  };
  struct WaitingItem {
    Id waiting = 0;
    std::size_t item = 0;
    bool keyed = false;
    bool latest = false;
    bool awaited = false;
  };

  // Returns the message for an item that the ledger refused.
  static std::string refusal_text(ErrorCode code, const WaitingItem& item);
  void decide(WaitingItem where, ProduceOutcome outcome);
  void try_answer(Id id);
  // Items without an outcome get the error `rest`.
  void answer(Id id, ErrorCode rest, const char* message);

  ServiceContext& context_;
  ProduceAnswers& answers_;
  std::map<Id, Waiting> waiting_;
  std::map<Offset, WaitingItem> waiting_items_;
  Id next_id_ = 1;
};

}  // namespace baton::manager

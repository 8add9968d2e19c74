// OperationIntake: prepares a client's operations for the ledger.
//
// It refuses invalid operations and appends results, checkpoints and logs to the local shard. A request is
// passed on only when its records are durable, so the ledger never points to a record that a crash
// could lose. The requests of a connection keep their order: an ack must not overtake a checkpoint.
// Only where records wait for other copies may a request without one overtake those of other claims.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proto/broker.pb.h"

#include "common/base/operation.h"
#include "manager/core/result_watch.h"
#include "manager/service/center/center_link.h"
#include "manager/service/produce/disk_watch.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class OperationIntake {
 public:
  struct Request {
    ConnectionId connection = 0;
    std::uint64_t id = 0;
    SessionId session{};
    OpSeq answered_through{};
    std::vector<Operation> accepted{};
    std::vector<OperationOutcome> refused{};
    Token unstored{};  // The first claim whose record was refused because the shard takes none now.
  };

  // `may_append` returns whether the active shard accepts records.
  OperationIntake(ServiceContext& context, ShardLogs& logs, const CenterLink& link,
                  ResultWatch& results, DiskWatch& disk, std::function<bool()> may_append,
                  std::function<void(Request)> on_ready);

  // Sorts the operations of `wire` into `request` and passes it to `on_ready`, possibly before
  // returning. `payloads` has one piece for each message.
  // REQUIRES: count_operations() accepts them.
  void submit(Request request, const v1::Operations& wire,
              std::span<const std::string_view> payloads);

  void on_closed(ConnectionId connection) { postponed_saves_.erase(connection); }

  [[nodiscard]] bool idle() const { return unfinished_ == 0; }
  // Returns how many operations of the connection wait for the disk.
  [[nodiscard]] std::size_t waiting(ConnectionId connection) const;

 private:
  struct Waiting {
    Request request;
    bool durable = false;
  };

  Result<Operation> accept(const v1::Operation& wire, std::string_view payload);
  Result<Operation> accept_save(const Request& request, const v1::Operation& wire,
                                std::string_view payload);
  Status store_chunk(std::string_view bytes, Operation& operation);
  Status store_record(std::string_view bytes, const std::string& content_type,
                      Operation& operation);
  // `last_lsn` is the batch of the request's last record, or unset if it has no records.
  void enqueue(Request request, Lsn last_lsn);
  [[nodiscard]] bool must_wait(const Request& request) const;
  void release_durable(ConnectionId connection);
  void drop(ConnectionId connection);

  ServiceContext& context_;
  ShardLogs& logs_;
  const CenterLink& link_;
  ResultWatch& results_;
  DiskWatch& disk_;
  const std::function<bool()> may_append_;
  const std::function<void(Request)> on_ready_;
  std::map<ConnectionId, std::deque<std::shared_ptr<Waiting>>> waiting_;  // No deque is empty.
  // The saves that got retry_later, and that their client may still repeat.
  std::map<ConnectionId, std::map<OpSeq, Token>> postponed_saves_;
  std::set<Token> writing_chunks_;  // The claims with a chunk that is not durable yet.
  Lsn checkpoints_batch_;           // The last batch with a checkpoint.
  std::set<Token> checkpoints_in_batch_;
  std::size_t unfinished_ = 0;  // The waiting requests.
};

}  // namespace baton::manager

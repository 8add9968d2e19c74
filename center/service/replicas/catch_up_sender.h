// CatchUpSender: offers this center's snapshot and archive to centers that are too far behind for the
// log, and sends the parts that they ask for, each on a connection of its own. Backups use it too.
//
// The snapshot's file is held open from the offer on, so it may be replaced meanwhile.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "proto/replica.pb.h"

#include "center/service/ledger_host.h"
#include "common/log/group_log.h"
#include "common/net/reply.h"

namespace baton::center {

class CatchUpSender {
 public:
  static constexpr std::size_t kPartBytes = std::size_t{1} << 20;

  // The referenced objects must outlive this one.
  CatchUpSender(Worker& worker, DurableEnv& env, GroupLog& log, std::string archive_directory)
      : worker_(worker), env_(env), log_(log), archive_directory_(std::move(archive_directory)) {}

  // Fails with not_found for a file that was not offered, or is gone. One request at a time.
  void on_request(const v1::CatchUp& request, LedgerHost& host, Reply<v1::CatchUpPart> reply);
  // The same for a transfer that has no connection of its own. `done` may be called at once.
  using Done = std::function<void(const Result<v1::CatchUpPart>&, std::string_view bytes)>;
  void serve(ConnectionId id, const v1::CatchUp& request, LedgerHost& host, const Done& done);
  void on_closed(ConnectionId id) { transfers_.erase(id); }

 private:
  // Only the worker uses it while it is busy.
  struct Transfer {
    bool busy = false;
    v1::CatchUpPart offer;
    std::set<std::string> names;
    BlockFilePtr snapshot;
    std::string part;
  };

  void list(Transfer& transfer, LedgerHost& host) const;
  Status read(Transfer& transfer, const v1::CatchUp& request) const;

  Worker& worker_;
  DurableEnv& env_;
  GroupLog& log_;
  const std::string archive_directory_;
  std::map<ConnectionId, std::shared_ptr<Transfer>> transfers_;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center

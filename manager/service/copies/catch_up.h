// CatchUp: fetches from the leader the closed stretches that a copy lacks, and that Raft cannot send.
// It also fetches single records that are damaged, and answers both kinds of request.
//
// It keeps nothing that a restart or another leader would need: it goes on from the last committed batch.
// See docs/internals/copies.md, "Stretches" and "Damage".
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/net/reply.h"
#include "manager/service/copies/copy_links.h"
#include "manager/service/copies/shard_copy.h"
#include "manager/service/copies/shard_policy.h"
#include "manager/service/service_context.h"

namespace baton::manager {

class CatchUp {
 public:
  // The referenced objects must outlive this one.
  CatchUp(ServiceContext& context, CopyLinks& links, ShardCopy& copy, const ShardPolicy& policy,
          std::function<void(const Status&)> on_failed);
  ~CatchUp() { copy_.log().repairer().set_fetch(nullptr); }

  // Takes the next step, if there is one. Call it whenever the copy has changed, and now and then.
  void advance();
  void serve(const std::string& asker, const v1::CopyFetch& request, Reply<v1::CopyPart> reply);
  // Returns true if this copy of a topic may lack a tombstone that the leader no longer has. It must
  // then be erased and fetched anew, or the deleted value would come back.
  [[nodiscard]] bool is_outdated() const { return outdated_; }

 private:
  [[nodiscard]] bool may_lack_tombstone(const v1::CopyPart& head);
  void fetch_part();
  // Returns retry_later if the answer has to wait.
  Status store(CopyLinks::Answer& answer);
  Status store_collected(CopyLinks::Answer& answer);
  // Asks the members one after the other. `asked_all` says that all before them have answered.
  void fetch_records(std::vector<std::string> keys, std::vector<std::string> members,
                     bool asked_all, const std::function<void(bool)>& done);
  // Strikes out the events that nobody needs. Returns false if this copy lacks what replaces them.
  bool take_replaced(const v1::CopyPart& head, std::vector<std::string>& keys);

  ServiceContext& context_;
  CopyLinks& links_;
  ShardCopy& copy_;
  const ShardPolicy& policy_;
  const std::function<void(const Status&)> on_failed_;
  bool busy_ = false;  // with the leader or the disk
  MonoTime not_before_{};
  std::optional<CopyLinks::Answer> answer_;  // It has arrived, and is not stored yet.
  Lsn from_;                                 // the first batch that was asked for
  // Within a collected stretch: whose it is, where it ends, and the last key that is stored.
  std::string sender_;
  Lsn last_;
  std::string after_;
  // While all of the log has come by transfer: its end, and the least tombstones_from of the parts.
  Lsn fetched_to_;
  Offset clean_below_;
  bool outdated_ = false;
  std::uint64_t bytes_ = 0;  // since the copy last followed by Raft
  JobGate gate_;             // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager

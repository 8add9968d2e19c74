// Fellows: a center's dealings with the other centers, apart from Raft itself.
//
// The centers send each other reports. From those an empty center learns that it may found a cluster or
// has been given a seat, and a member that it was removed, is an old copy, or has another history.
// docs/internals/replicas.md has the rules.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "proto/replica.pb.h"

#include "center/core/ledger.h"
#include "center/service/center_directory.h"
#include "center/service/peers.h"
#include "center/service/replicas/history_check.h"
#include "common/net/node_context.h"
#include "common/raft/raft_group.h"

namespace baton::center {

class Fellows {
 public:
  struct Options {
    std::string name;
    Peers peers;
    Duration election_timeout = kElectionTimeoutDefault;
    Generation restored{};  // The one that this start begins, unless the ledger has reached it.
  };
  // None is called inside a call of a method, or from within the mesh's handling of a frame.
  struct Events {
    Closure on_seated;  // The directory has become a member's.
    Closure on_review;  // The leader or the configuration has changed, or the mesh has beaten.
    std::function<void(const Status&)> on_failed;
  };

  // `outbox` has the accepted connections. The referenced objects must outlive this one.
  Fellows(const NodeContext& context, Outbox& outbox, CenterDirectory& directory,
          std::uint64_t seed, Options options, Events events);

  [[nodiscard]] RaftMesh& mesh() { return mesh_; }
  [[nodiscard]] const RaftMesh& mesh() const { return mesh_; }
  [[nodiscard]] const Options& options() const { return options_; }
  [[nodiscard]] const HistoryCheck& history() const { return history_; }
  [[nodiscard]] Generation generation() const { return generation_; }

  // Call it when the center listens.
  void start(const Address& listen);
  void stop() { stopped_ = true; }
  // Call it once the directory is a member's. `group` must outlive all later calls.
  void set_group(RaftGroup& group) { group_ = &group; }
  // Cheap enough for every change of the group, and every entry.
  void on_group_change();
  void on_applied(const Ledger& ledger);
  void set_disk_low(bool low) { mesh_.set_disk_full(low); }
  [[nodiscard]] v1::Health health() const { return mesh_.health(); }
  // Takes this center's measurement. The others hear of a new state at once.
  void set_memory(const v1::CenterMemory& memory);
  // Returns the memory of the running member that has least room. Each member holds the whole ledger.
  [[nodiscard]] const v1::CenterMemory& tightest_memory() const;
  // Tells the others, who then count this center as down.
  void set_stopping();
  [[nodiscard]] bool is_stopping(const std::string& name) const;

  // Returns null unless that center is linked, and has reported.
  [[nodiscard]] const v1::CenterReport* report_of(const std::string& name) const;
  // Returns where that center is reached best, or "".
  [[nodiscard]] std::string address_of(const std::string& name) const;
  // Returns the addresses of all members, or none if there is only one.
  [[nodiscard]] std::vector<std::string> addresses() const;
  [[nodiscard]] const Address& listen() const { return listen_; }
  // Returns the voters whose disks are nearly full, if the others are no majority.
  [[nodiscard]] std::string voters_without_room() const;

 private:
  Status on_report(const std::string& sender, const Frame& frame);
  void report_to(const std::string& name);
  [[nodiscard]] std::uint64_t version_of(const Configuration& configuration) const;
  void review_soon();
  void review();
  void choose_peers();
  Status found_or_join();
  [[nodiscard]] std::string obstacle_to_founding() const;
  void tell_waiting(const char* event, const std::string& hint);
  Status check_membership();
  Status ask_before_leading();
  void tell_changes();

  const NodeContext& context_;
  CenterDirectory& directory_;
  Random random_;
  const Options options_;
  const Events events_;
  RaftMesh mesh_;
  RaftGroup* group_ = nullptr;
  Address listen_;
  MonoTime started_{};
  bool stopped_ = false;
  bool stopping_ = false;
  bool review_posted_ = false;
  bool outgrown_ = false;
  std::uint64_t beats_ = 0;
  Generation generation_;
  HistoryCheck history_;
  v1::CenterMemory memory_;
  std::map<std::string, v1::CenterReport> reports_;
  std::tuple<MemberId, Lsn, std::uint64_t, bool, bool> seen_;  // of the group, at the last change

  // What the log has said.
  std::string told_waiting_;
  std::optional<std::string> told_leader_;
  std::uint64_t told_version_ = 0;
  bool told_doubt_ = false;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center

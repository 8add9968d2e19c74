// Registry: a door's Topology, kept up with the catalog, and the writing of plans.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>

#include "client/turn_timer.h"
#include "common/access/catalog_access.h"
#include "common/base/job_gate.h"
#include "gateway/amqp/routing/plans.h"

namespace baton::amqp {

class Registry {
 public:
  using Planner = std::function<Plan(const Topology&)>;
  using Done = std::function<void(const Refusal&)>;

  // Both references must outlive this object. `on_queue` hears the name of each queue that is written
  // from now on.
  Registry(Loop& loop, CatalogAccess& catalog, std::function<void(const std::string&)> on_queue);
  ~Registry() { catalog_.watch({}); }
  Registry(const Registry&) = delete;
  Registry& operator=(const Registry&) = delete;

  [[nodiscard]] const Topology& topology() const { return topology_; }
  void add_vhost(std::string prefix) { topology_.add_vhost(std::move(prefix)); }
  [[nodiscard]] bool has_level_7() const { return catalog_.has_level_7(); }
  [[nodiscard]] std::size_t headers_bytes_max() const {
    return has_level_7() ? kHeadersBytesMax : kHeadersBytesMaxAtLevel6;
  }
  [[nodiscard]] bool is_current() const { return catalog_.is_current(); }

  // Plans and writes until that succeeds or is refused, or for 20 s. A plan with nothing to do needs
  // no center. `done` never runs inside this call.
  void change(Planner plan, Done done = {});

  // Routes the message, and counts it on the bindings that it takes.
  Routes route(std::string_view vhost, const Message& message);
  // Hands those counts to the ledger. It also happens by itself, every few seconds.
  void flush_counts();

  // Hears of the owner of each exclusive queue that another door has deleted.
  std::function<void(const v1::Holder&)> on_owner_cleared = [](const v1::Holder&) {};

 private:
  struct Change {
    Planner plan;
    Done done;
    MonoTime deadline;
    MonoTime not_before{};
  };

  struct Write {
    CatalogChange content;
    std::vector<Change> changes;
  };

  void turn();
  // Returns false if the change has to wait.
  bool begin(Change& change);
  bool join_shared_write(Change& change, const Plan& plan);
  void send(const Write& write);
  void on_written(const Write& write, const Status& status);

  Loop& loop_;
  CatalogAccess& catalog_;
  Topology topology_;
  std::list<Change> waiting_;
  std::set<std::string> writing_;     // Items. A second write of one would only meet a conflict.
  std::set<std::uint64_t> deleting_;  // Ids of exclusive queues whose deletion this door has sent.
  std::map<std::string, Write> shared_;  // by the item of their exchange; sent at the end of turn()
  std::map<std::string, ItemCount, std::less<>> counts_;
  client::TurnTimer turns_;
  client::TurnTimer count_turns_;
  JobGate gate_;
};

}  // namespace baton::amqp

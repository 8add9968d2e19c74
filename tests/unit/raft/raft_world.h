// RaftWorld: five simulated machines, whose RaftGroups are joined by real RaftMeshes.
//
// Whatever a test does, it fails if a term has two leaders, if a leader lacks a committed entry, if
// two members use different entries at one index, if a member's commit index falls below what it has
// used, or if a member forgets a term that it has told.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/log/snapshot_place.h"
#include "common/net/server.h"
#include "common/raft/raft_group.h"
#include "tests/support/sim_env.h"
#include "tests/support/sim_network.h"

namespace baton::testing {

using namespace std::chrono_literals;

// The text of an entry that fills at least one sector.
inline const std::string kPrecious(2 * kSectorBytes, 'p');

class RaftWorld;
struct RaftMachine;

// A worker whose jobs take time, or hang while it is held.
class HeldWorker final : public Worker {
 public:
  explicit HeldWorker(sim::SimLoop& loop)
      : loop_(loop), worker_(loop, sim::SimWorker::Mode::kDelayed) {}
  void run(Closure job, Closure done) override;
  void hold() { held_ = true; }
  void let_go();

  std::uint64_t jobs = 0;
  Duration job_time{0};

 private:
  sim::SimLoop& loop_;
  MonoTime busy_until_{};
  sim::SimWorker worker_;
  bool held_ = false;
  std::vector<std::pair<Closure, Closure>> waiting_;
};

// One life of a daemon. It owns log 0 as a ledger would.
class RaftProcess final : private ServerHandler, private Logger {
 public:
  RaftProcess(RaftWorld& world, RaftMachine& machine);
  Status open(RaftGroup::Options options);
  // Takes a snapshot and drops the whole log, or what no other member lacks.
  void compact(bool cut_all);
  // Takes over the other's snapshot.
  Status adopt(const RaftProcess& other);

  sim::SimLoop loop;
  sim::SimTransport transport;
  HeldWorker worker;
  HeldWorker commits;
  DurableEnv env;
  std::unique_ptr<Store> store;
  Server server;
  RaftMesh mesh;
  std::vector<std::unique_ptr<RaftGroup>> groups;  // by log
  SnapshotPlace snapshot;
  SnapshotPlace applied;
  Status failure;
  std::map<std::string, ConnectionId> callers;  // by name

 private:
  void apply();

  Result<v1::HelloOk> on_hello(ServerConnection& connection, const v1::Hello& hello) override;
  Status on_frame(ServerConnection& connection, const Frame& frame) override;
  void on_closed(ServerConnection& connection, const Status& reason) override;
  void write(LogLevel, std::string_view, std::span<const LogField>) override {}
  [[nodiscard]] bool enabled(LogLevel) const override { return false; }

  RaftWorld& world_;
  RaftMachine& machine_;
  bool compacting_ = false;
};

// What the members of one cluster have done so far.
struct RaftHistory {
  std::map<Term, MemberId> leaders;
  std::map<Lsn, std::uint32_t> crcs;  // of the committed entries
  std::map<std::string, Lsn> texts;
};

struct RaftMachine {
  std::string name;
  std::shared_ptr<RaftHistory> history{};
  MemberId id{};
  bool dropped_a_write = false;
  Term told{};  // the highest term in any of its requests
  std::unique_ptr<sim::SimEnv> disk{};
  std::unique_ptr<RaftProcess> process{};

  [[nodiscard]] bool runs() const { return process && !disk->stopped(); }
  [[nodiscard]] bool leads() const { return runs() && group().leads(); }
  [[nodiscard]] RaftGroup& group() const { return *process->groups.front(); }
  [[nodiscard]] Lsn last() const { return group().store().last().index; }
  [[nodiscard]] bool doubtful() const { return group().store().doubtful(); }
  // Returns true if it has applied the entry with that text.
  [[nodiscard]] bool has(const std::string& text) const;
};

class RaftWorld {
 public:
  struct Options {
    std::size_t voters = 3;
    std::size_t learners = 0;
    std::uint64_t seed = 1;
    std::uint32_t more_groups = 0;  // of a, b and c, which all vote
    Duration election_timeout = kElectionTimeoutDefault;
    v1::Role role = v1::ROLE_CENTER;  // Only the groups of ROLE_COPY fall quiet.
  };
  // `a` founds the group of log 0 and leads it. The next machines join.
  explicit RaftWorld(Options options);
  RaftWorld() : RaftWorld(Options{}) {}

  // ---- machines ----

  void start(RaftMachine& machine, RaftGroup::Options options = {});
  void kill(RaftMachine& machine) { end(machine, sim::Death::kProcess); }
  void cut_power(RaftMachine& machine) { end(machine, sim::Death::kMachine); }
  // Kills it, and wipes a sector of kPrecious, which then looks like a torn write.
  void damage(RaftMachine& machine);
  // Starts it on an empty disk, as that member. A founder founds a group only the first time.
  void seat(RaftMachine& machine, MemberId id);
  void isolate(const RaftMachine& machine);
  // Delivers a message of log 0 at once, as if `from` had sent it in that term over its open link.
  static void tell(const RaftMachine& from, RaftMachine& to, Term term, v1::RaftMessage message);

  // ---- time ----

  void run_for(Duration length) { scheduler.run_for(length); }
  [[nodiscard]] bool soon(const std::function<bool()>& done, Duration limit = 5s) {
    return scheduler.run_until(done, limit);
  }
  // Returns the one that leads in the highest term, or null.
  [[nodiscard]] RaftMachine* leader();
  RaftMachine& await_leader();
  [[nodiscard]] bool nobody_leads_for(Duration length);

  // ---- through the leader; all but the first two wait for the commit ----

  Lsn append(const std::string& text);
  // Appends a configuration that differs from the last by `edit`.
  void begin_change(const std::function<void(Configuration&)>& edit);
  void commit(const std::string& text);
  void change(const std::function<void(Configuration&)>& edit);
  void add(RaftMachine& machine);
  void promote(const RaftMachine& machine) { change(promotion_of(machine.id)); }

  static std::function<void(Configuration&)> addition_of(const std::string& name);
  static std::function<void(Configuration&)> promotion_of(MemberId id);
  static std::function<void(Configuration&)> removal_of(MemberId id);

  const Options options;
  sim::SimScheduler scheduler;
  sim::SimNetwork network;
  std::array<RaftMachine, 5> machines{{{"a"}, {"b"}, {"c"}, {"d"}, {"e"}}};
  RaftMachine& a = machines[0];
  RaftMachine& b = machines[1];
  RaftMachine& c = machines[2];
  RaftMachine& d = machines[3];
  RaftMachine& e = machines[4];
  // Sees each frame of requests as it arrives.
  std::function<void(const RaftMachine& to, const v1::RaftFrame&, std::size_t payload_bytes)> spy;

 private:
  void end(RaftMachine& machine, sim::Death death);
  void await_commit(Lsn index);
};

}  // namespace baton::testing

// NodeWorld: one real ManagerNode with simulated time, disk and network, a scripted center, and
// clients that send raw frames.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "proto/broker.pb.h"
#include "proto/peer.pb.h"

#include "common/net/frame.h"
#include "manager/service/manager_node.h"
#include "tests/support/catch.h"
#include "tests/support/scripted_connection.h"
#include "tests/support/sim_env.h"
#include "tests/support/sim_loop.h"
#include "tests/support/sim_network.h"
#include "tests/unit/manager/service/fake_center.h"
#include "tests/unit/manager/service/line_logger.h"

namespace baton::manager {

using sim::ScriptedConnection;

// A peer that serves the records that the test has given it.
class FakeManager final : private ServerHandler {
 public:
  FakeManager(sim::SimScheduler& scheduler, sim::SimNetwork& network, Logger& logger, Uuid cluster);
  ~FakeManager() override;

  std::string name;                               // Its name in HELLO_OK. May be empty.
  std::map<std::uint64_t, std::string> payloads;  // This and the following maps are keyed by task.
  std::map<std::uint64_t, std::string> results;
  std::map<std::uint64_t, v1::TaskOptions> options;
  std::map<std::uint64_t, std::string> content_types;
  std::map<std::uint64_t, v1::ErrorCode> result_codes;  // Sent instead of a result.
  bool answers = true;
  std::map<std::uint64_t, v1::ErrorCode> codes;  // Sent instead of a payload.
  std::size_t fetches = 0;
  std::vector<v1::PeerBeat> beats;

 private:
  Result<v1::HelloOk> on_hello(ServerConnection&, const v1::Hello&) override;
  Status on_frame(ServerConnection& connection, const Frame& frame) override;
  void on_closed(ServerConnection&, const Status&) override {}

  const Uuid cluster_;
  sim::SimLoop loop_;
  sim::SimTransport transport_;
  std::unique_ptr<Server> server_;
};

class NodeWorld {
 public:
  static constexpr std::uint32_t kShard = 5;

  NodeWorld();
  ~NodeWorld();

  // Adds a manager at "peer:7101" with shard 9 to the center's member list.
  void enroll_peer();

  // These control the manager's process.
  Status start();  // Returns the status of ManagerNode::open().
  void start_registered();
  void kill();
  void cut_power();
  // Corrupts the first byte of `text` in the batch. REQUIRES: the manager is down.
  void spoil_batch(Lsn lsn, std::string_view text);
  void drain(bool* done);
  // Moves the manager's wall clock.
  void jump_wall(Millis by);
  [[nodiscard]] bool up() const { return life_ != nullptr; }
  [[nodiscard]] const ManagerMetrics& metrics() const;

  // Runs until `done` holds; fails the test after `limit`.
  void until(const std::function<bool()>& done, Duration limit = std::chrono::seconds(5));
  void run_for(Duration length) { scheduler.run_for(length); }

  std::unique_ptr<ScriptedConnection> client(v1::Role role = v1::ROLE_CLIENT,
                                             const std::string& name = "");
  // Sends `request` with these payloads and returns the answer.
  v1::Produced produce(ScriptedConnection& client, v1::Produce request,
                       const std::vector<std::string>& payloads);
  // Returns all reported runs, keyed by their first offset.
  [[nodiscard]] std::map<std::uint64_t, v1::CreatedRun> created_runs() const;
  static v1::Produce produce_request(std::uint64_t seq, const std::vector<std::string>& payloads);
  v1::Produced produce(ScriptedConnection& client, std::uint64_t seq,
                       const std::vector<std::string>& payloads);
  v1::Attached attach(ScriptedConnection& client, std::uint64_t conn_epoch = 1);
  // Attaches and opens line 1.
  void consume(ScriptedConnection& client);
  static v1::Grant grant(std::uint64_t number, TaskId task, std::uint64_t conn_epoch = 1);
  static TaskId task(std::uint64_t offset) { return {ShardId(kShard), Offset(offset)}; }

  sim::SimScheduler scheduler{1};
  sim::SimNetwork network{scheduler};
  LineLogger logger;
  sim::SimEnv env;
  FakeCenter center{scheduler, network, logger};
  ManagerOptions options;
  Status failure;  // The status passed to on_failed.
  // The clock and boot id of the manager's machine. Changes apply at its next start.
  sim::SimClock clock;
  Uuid boot{1, 1};

 private:
  struct Life;
  std::unique_ptr<Life> life_;
  std::uint64_t clients_ = 0;
  std::uint64_t requests_ = 0;
};

}  // namespace baton::manager

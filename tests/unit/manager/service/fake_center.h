// FakeCenter: a scripted center. It answers every command with success unless the test sets another
// answer, records what it receives, and grants on request. It speaks the real protocol but has no
// ledger.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "proto/center.pb.h"

#include "common/compat/feature_level.h"
#include "common/net/server.h"
#include "tests/support/sim_loop.h"
#include "tests/support/sim_network.h"

namespace baton::manager {

class FakeCenter final : private ServerHandler {
 public:
  FakeCenter(sim::SimScheduler& scheduler, sim::SimNetwork& network, Logger& logger,
             std::string host = "center");

  // start() begins listening and stop() drops all connections. The state below survives both.
  void start();
  void stop();

  // ---- the ledger state that a manager can observe ----
  Uuid cluster{77, 77};
  std::uint32_t generation = 1;
  std::uint64_t index = 10;
  std::uint32_t shard = 5;
  std::uint64_t created_hi = 1;
  std::map<std::uint32_t, std::uint64_t> sealed_created_hi;  // For shards other than `shard`.
  std::uint64_t incarnation = 900;
  std::uint32_t feature_level = level_number(kFeatureLevelNewest);
  std::deque<v1::RegisterOutcome> register_script;  // Used before the default answer.
  std::deque<v1::EnrollOutcome> enroll_script;
  std::deque<v1::AttachOutcome> attach_script;
  bool disk_low = false;  // Postpones reports of new tasks.
  std::deque<v1::SessionHeartbeatOutcome> heartbeat_script;
  // Maps an offset to the winning task. By default each record wins itself.
  std::map<std::uint64_t, std::uint64_t> winners;
  std::map<std::uint64_t, v1::Winner> winner_script;  // By offset. Overrides `winners`.
  std::vector<v1::QueueRule> rules;                   // Returned one per page.
  // The most that each queue lends. Unlimited by default.
  std::map<std::string, std::uint64_t> room_tasks;
  // The outcomes of acts on each task. The last one repeats. The default is cancelled.
  std::map<std::uint64_t, std::deque<v1::ActedItem>> acted;
  std::vector<v1::Member> members;
  v1::ClusterRoom cluster_room;
  std::map<std::uint64_t, v1::ResyncState> resyncs;  // By the low half of the session id.
  std::function<v1::ChannelAnswer(const v1::Query&)> on_query;
  std::function<v1::LiveAnswer(const v1::Live&)> on_live;
  v1::FreedAnswer freed;             // Told once.
  std::uint64_t answers_behind = 0;  // How far the index in answers lags behind `index`.
  // If true, refuses the HELLO of a foreign manager as the real center does. If false, the manager
  // must detect the mismatch itself.
  bool checks_hello = true;
  bool has_event_feed = false;       // Announces the feed. Every FOLLOW gets an empty page.
  bool takes_runs = false;           // Announces runs.
  bool tells_lies = false;           // Tolerates invalid commands, which false answers may cause.
  Status refusal;                    // If not ok, every HELLO gets this error.
  bool is_of_0_1_0 = false;          // Imitates the HELLO_OK and the refusals of version 0.1.0.
  std::vector<std::string> centers;  // The addresses that it names.
  std::uint64_t ask = 0;  // If set, this probe is sent just before the outcome of a registration.
  // A frame that contains one of these commands gets no answer.
  std::vector<v1::Command::KindCase> silent;
  // These commands are executed, but the answer to their frame is lost.
  std::vector<v1::Command::KindCase> answers_lost;

  // ---- what managers sent ----
  std::vector<v1::Command> commands;
  std::vector<v1::ChannelBeat> beats;
  std::vector<v1::Live> lives;
  std::vector<v1::SettleItem> settled;
  template <class Pick>
  [[nodiscard]] std::size_t count(Pick pick) const {
    std::size_t found = 0;
    for (const v1::Command& command : commands) found += pick(command) ? 1 : 0;
    return found;
  }
  [[nodiscard]] std::size_t count(v1::Command::KindCase kind) const {
    return count([kind](const v1::Command& command) { return command.kind_case() == kind; });
  }
  // Returns the last command of this kind. REQUIRES: there is one.
  [[nodiscard]] const v1::Command& last(v1::Command::KindCase kind) const;

  // ---- actions ----
  void grant(const v1::Grant& grant);
  void push(const v1::ChannelGrants& grants);
  // Sends a frame to every connected manager.
  void say(v1::FrameType type);
  void say(v1::FrameType type, std::uint64_t request, const google::protobuf::MessageLite& message);
  void drop_connections();

 private:
  Result<v1::HelloOk> on_hello(ServerConnection& connection, const v1::Hello& hello) override;
  Status on_frame(ServerConnection& connection, const Frame& frame) override;
  void on_closed(ServerConnection&, const Status&) override {}
  void on_commands(ServerConnection& connection, const Frame& frame);
  void on_question(ServerConnection& connection, const Frame& frame);
  void answer(const v1::Command& command, v1::Outcome& out);
  void answer_created(const v1::Created& created, v1::CreatedOutcome& out);
  void answer_act(const v1::ActOn& act, v1::ActOutcome& out);
  void answer_borrow(const v1::Borrow& borrow, v1::BorrowOutcome& out);

  sim::SimScheduler& scheduler_;
  sim::SimNetwork& network_;
  Logger& logger_;
  const std::string host_;
  std::unique_ptr<sim::SimLoop> loop_;
  std::unique_ptr<sim::SimTransport> transport_;
  std::unique_ptr<Server> server_;
};

}  // namespace baton::manager

// A center on a simulated disk and network, and scripted managers.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proto/center.pb.h"

#include "center/service/center_node.h"
#include "common/net/channel.h"
#include "tests/support/sim_env.h"
#include "tests/support/sim_loop.h"
#include "tests/support/sim_network.h"
#include "tests/support/sim_scheduler.h"

namespace baton::center::testing {

using namespace std::chrono_literals;

// Records log lines so that tests can check them.
class CapturingLogger final : public Logger {
 public:
  void write(LogLevel level, std::string_view event, std::span<const LogField> fields) override;
  [[nodiscard]] bool enabled(LogLevel) const override { return true; }
  [[nodiscard]] bool contains(std::string_view text) const { return find(text) < lines.size(); }
  // Returns the index of the first line that contains `text`, or lines.size().
  [[nodiscard]] std::size_t find(std::string_view text) const;

  std::vector<std::string> lines;
};

// A manager as the center sees it: a store, a life, and a channel.
class TestManager {
 public:
  TestManager(sim::SimScheduler& scheduler, sim::SimNetwork& network, Logger& logger,
              const std::string& name);
  ~TestManager();

  // Connects, and beats every 200 ms once it has an incarnation.
  void start(const Address& center);
  void stop_beating() { beating_ = false; }
  void disconnect();
  // Simulates a restart: the same store with a new epoch and life.
  void new_life() {
    ++epoch;
    life = Life(random_.uuid());
    incarnation = {};
  }

  // Sends one frame of commands and waits for the answer in simulated time.
  v1::ChannelOutcomes send(const std::vector<v1::Command>& commands);
  // Like send(), but returns nothing if the channel closes before the answer arrives.
  std::optional<v1::ChannelOutcomes> try_send(const std::vector<v1::Command>& commands);
  std::optional<v1::ChannelAnswer> try_ask(const v1::ChannelQuery& query);
  void send_without_waiting(const std::vector<v1::Command>& commands);
  v1::ChannelAnswer ask(const v1::ChannelQuery& query);
  v1::ChannelAnswer ask_client(const v1::Query& query);
  // The post functions send a query and return its request id. The await functions return its
  // answer.
  std::uint64_t post_query(const v1::ChannelQuery& query);
  std::uint64_t post_client_query(const v1::Query& query);
  std::optional<v1::ChannelAnswer> try_await(std::uint64_t request);
  v1::ChannelAnswer await_answer(std::uint64_t request);

  // Enrolls and registers.
  void join();
  v1::RegisterOutcome register_again();
  std::optional<v1::RegisterOutcome> try_register(Offset created_hi_seen);

  [[nodiscard]] bool is_open() const { return channel_ && channel_->is_open(); }

  std::string name;
  StoreId store;
  Epoch epoch_value() const { return Epoch(epoch); }
  std::uint64_t epoch = 1;
  Life life;
  ShardId shard;
  Offset next_offset{1};
  std::uint32_t crc = 0;
  Offset durable_end{1};
  Incarnation incarnation;
  ClusterId cluster;
  std::uint64_t index_seen = 0;
  std::uint32_t generation_seen = 0;

  Uuid boot;
  Millis clock_off{0};  // How far its wall clock is ahead.

  bool beats_when_asked = false;             // Announced as a feature in HELLO.
  bool takes_runs = false;                   // Likewise.
  FeatureLevel level = kFeatureLevelNewest;  // The newest that its HELLO knows of.
  std::uint64_t asked = 0;         // The number in the center's latest request for a beat.
  std::vector<v1::Grant> grants;   // In order of arrival.
  std::vector<Status> failures;    // Failed connection attempts.
  std::vector<std::string> order;  // "outcomes" and "grants", in order of arrival.
  int closed = 0;
  int wakes = 0;

 private:
  v1::Command register_command(Offset created_hi_seen) const;
  std::uint64_t post_commands(const std::vector<v1::Command>& commands);
  void beat();
  void send_beat(std::uint64_t answered);
  void on_frame(const Frame& frame);

  sim::SimScheduler& scheduler_;
  Logger& logger_;
  Random random_;
  sim::SimLoop loop_;
  sim::SimTransport transport_;
  std::unique_ptr<Channel> channel_;
  std::map<std::uint64_t, v1::ChannelOutcomes> outcomes_;
  std::map<std::uint64_t, v1::ChannelAnswer> answers_;
  bool beating_ = true;
};

class CenterWorld {
 public:
  explicit CenterWorld(std::uint64_t seed = 1);
  ~CenterWorld();

  Status start_center();
  // kProcess is like kill -9 and keeps all written data. kMachine keeps only synced data.
  void kill_center(sim::Death death = sim::Death::kProcess);
  void restart_center();

  TestManager& add_manager(const std::string& name);
  // Adds a manager that is connected, enrolled and registered.
  TestManager& join_manager(const std::string& name);
  void reconnect(TestManager& manager);
  void run(Duration length) { scheduler.run_for(length); }

  sim::SimScheduler scheduler;
  sim::SimNetwork network;
  sim::SimEnv env;
  CapturingLogger logger;
  CenterOptions options;
  Uuid boot;
  sim::SimWorker::Mode worker_mode = sim::SimWorker::Mode::kMixed;
  Duration sync_delay_max = 800us;
  std::unique_ptr<sim::SimLoop> loop;
  std::unique_ptr<sim::SimTransport> transport;
  std::unique_ptr<sim::SimWorker> worker;
  std::unique_ptr<CenterNode> center;
  std::vector<Status> failures;
  std::vector<std::unique_ptr<TestManager>> managers;
};

// ---- commands ----
v1::Command created(const TestManager& manager, Offset from, std::uint32_t count,
                    const std::string& queue);
v1::Command created(ShardId shard, Epoch epoch, Offset from, std::uint32_t count,
                    const std::string& queue);
v1::Command attach(SessionId session, std::uint64_t conn_epoch,
                   const std::vector<Token>& held = {});
v1::Command demand(SessionId session, std::uint64_t conn_epoch, std::uint32_t line,
                   const std::string& queue, std::uint64_t total, Millis lease = 30s);
v1::Command ack(SessionId session, std::uint64_t seq, const v1::Grant& grant);
v1::Command heartbeat(SessionId session, const std::vector<std::uint64_t>& tokens);

inline constexpr SessionId kSession{Uuid{7, 7}};

}  // namespace baton::center::testing

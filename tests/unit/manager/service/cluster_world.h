// ClusterWorld: a real center and the managers m1 to m3, or m1 alone, with simulated time, disks and
// network. It has no clients: a test calls the parts of a manager. Each manager has a copy of each shard.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "center/service/center_node.h"
#include "manager/service/manager_node.h"
#include "manager/service/manager_parts.h"
#include "tests/support/catch.h"
#include "tests/support/sim_env.h"
#include "tests/support/sim_loop.h"
#include "tests/support/sim_network.h"
#include "tests/unit/manager/service/line_logger.h"

namespace baton::manager {

class ClusterWorld {
 public:
  static constexpr std::size_t kStretchBytes = 4096;
  static constexpr std::uint64_t kDiskFreeMin = std::uint64_t{1} << 30;

  struct Disks {
    std::size_t stretch_bytes = kStretchBytes;
    std::uint64_t free_min = kDiskFreeMin;
    // If set, the managers have real directories in it. Only those can compact LevelDB on request.
    std::string folder{};
  };

  // Runs until each manager may append to its own shard.
  explicit ClusterWorld(std::uint32_t managers, const ManagerOptions& options = {})
      : ClusterWorld(managers, options, Disks()) {}
  ClusterWorld(std::uint32_t managers, ManagerOptions options, const Disks& disks,
               center::CenterOptions center = {});

  void start_center();
  void start(const std::string& name);
  void kill(const std::string& name);
  // Moves the wall clocks of all machines.
  void jump_wall(Millis by);
  ManagerParts& parts(const std::string& name);
  center::CenterNode& center() { return *machines_.at("center").process->center; }
  sim::SimEnv& disk(const std::string& name) { return machines_.at(name).env; }
  LineLogger& logger(const std::string& name) { return machines_.at(name).logger; }

  // Runs until `done` holds, which is asked every `step`. Fails the test after 10 simulated seconds.
  void until(const std::function<bool()>& done, Duration step = Millis(1));
  void run_for(Duration length) { scheduler.run_for(length); }
  // Gives `call` a callback, runs until that is called, and returns its argument.
  template <class Value, class Call>
  Value await(const Call& call) {
    std::optional<Value> value;
    call([&value](Value given) { value.emplace(std::move(given)); });
    until([&value] { return value.has_value(); });
    return *std::move(value);
  }

  // Pads `text` with dots, so that a record with this payload closes its stretch.
  static std::string padded(const std::string& text) {
    return text + std::string(kStretchBytes, '.');
  }
  // Returns the payload without that padding, or else the name of the error.
  static std::string text_of(const Result<StoredTask>& task);
  // Collects the stretch that has `offset` in this copy alone, and keeps only the `live` records.
  void collect(PayloadLog& log, Offset offset, const std::vector<Offset>& live);

  // ---- The topic "news" ----

  struct Event {
    std::string payload{};
    std::string subject{};
    std::string entity{};
    bool deleted = false;
    std::optional<std::uint64_t> if_offset{};
  };

  void create_topic(bool compact = false);
  void change_topic(const v1::TopicChange& change);
  // Runs until a manager may append to the topic, and returns its name.
  std::string leader();
  // Returns that manager's copy of the topic.
  PayloadLog& log(const std::string& name) { return *parts(name).logs.stored(topic_shard()); }
  [[nodiscard]] ShardId topic_shard() const { return ShardId(route_.shard()); }
  // Returns the publisher's next request.
  TopicCall request(const std::vector<Event>& events);
  // Both hand a request to the leader. The second waits for the answer.
  void send(TopicCall call, TopicDone done);
  TopicReply ask(const TopicCall& call);
  // Fails the test unless all events are stored.
  void publish(const std::vector<Event>& events);

  sim::SimScheduler scheduler{1};
  sim::SimNetwork network{scheduler};

 private:
  struct Process {
    Process(ClusterWorld& world, const std::string& name)
        : loop(world.scheduler, name), transport(world.network, loop, name) {}
    ~Process() { loop.kill(); }

    sim::SimLoop loop;
    sim::SimWorker worker{loop, sim::SimWorker::Mode::kDelayed};
    sim::SimWorker background{loop, sim::SimWorker::Mode::kDelayed};
    sim::SimTransport transport;
    std::unique_ptr<center::CenterNode> center;  // One of these two is set.
    std::unique_ptr<ManagerNode> manager;
  };
  struct Machine {
    sim::SimEnv env;
    LineLogger logger;
    std::unique_ptr<Process> process;  // null while it is down
  };

  NodeContext new_process(const std::string& name);

  ManagerOptions options_;
  const std::string folder_;
  center::CenterOptions center_options_;
  std::vector<std::string> managers_;
  std::map<std::string, Machine> machines_;
  v1::TopicRoute route_;
  std::uint64_t last_request_ = 0;
};

}  // namespace baton::manager

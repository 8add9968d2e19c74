// SimProbe: a program that does small jobs at a steady rate, and fails the run if one takes too long.
//
// Each machine has one. It knows all managers, and prefers that of its machine, but runs elsewhere.
// It produces for each probe's queue in turn, so tasks cross every link. It publishes to three topics
// in turn, and reads its own events.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/consumer.h"
#include "client/producer.h"
#include "client/topics.h"
#include "tests/sim/cluster/sim_client.h"

namespace baton::sim {

inline constexpr Duration kWorkGoesOnWithin = 5s;

// The open jobs of all probes. A job's name is the payload of its task or event.
class ProbeJobs {
 public:
  explicit ProbeJobs(SimWorld& world) : world_(world) {}

  // Returns the name of a new job, all of whose steps must be taken within kWorkGoesOnWithin.
  std::string begin(const std::string& what, std::set<std::string> steps);
  void take_step(const std::string& name, const std::string& step);
  // In jobs that begin from now on, each step must take less than `limit`. 0 means no limit.
  void set_step_limit(Duration limit) { step_limit_ = limit; }
  // Only the first failure is reported.
  void fail(const std::string& what);
  [[nodiscard]] bool failed() const { return failed_; }

 private:
  struct Job {
    std::set<std::string> steps_left;
    SimTime last_step_at;
    Duration step_limit;
  };

  SimWorld& world_;
  std::map<std::string, Job> open_;
  Duration step_limit_{0};
  bool failed_ = false;
};

class SimProbe final : public SimClient {
 public:
  SimProbe(SimWorld& world, ProbeJobs& jobs, std::size_t machine,
           std::vector<std::string> managers);
  ~SimProbe() override { shut_down(); }

  // The first three topics are for jobs, and the others for load.
  void create_topics(std::size_t count);
  void remove_load_topics(std::size_t count);
  // Publishes 2 MiB to each load topic that the manager of this machine leads.
  void publish_load();
  // Returns true once the calls above have all their answers.
  [[nodiscard]] bool is_answered() const { return unanswered_ == 0; }

  // REQUIRES: the topics exist.
  void start_reading();
  // Begins one task and one event.
  void begin_jobs();

 private:
  void on_start() override;
  void on_gone() override;
  void order_managers(std::vector<std::string>& managers) override;
  client::Topics::Done expect_ok(const char* what);
  void produce(const std::string& queue, const std::string& job);
  void publish(const std::string& topic, const std::string& job);
  void on_task(const client::Claim& claim);
  void on_events(const client::TopicBatch& batch);

  ProbeJobs& jobs_;
  const std::size_t machine_;
  std::string own_manager_;
  std::unique_ptr<client::Producer> producer_;
  std::unique_ptr<client::Consumer> consumer_;
  std::unique_ptr<client::Topics> topics_;
  std::vector<std::unique_ptr<client::TopicReader>> readers_;
  std::size_t turns_ = 0;
  std::uint64_t unanswered_ = 0;
};

}  // namespace baton::sim

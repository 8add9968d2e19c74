#include "tests/sim/machines/sim_probe.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace baton::sim {
namespace {

constexpr Duration kProbeRetry = 100ms;
constexpr std::size_t kLoadEventBytes = std::size_t{128} << 10;
constexpr int kLoadEventsPerTopic = 16;

// Names a probe's host and its queue.
std::string probe_name(std::size_t machine) { return "probe" + std::to_string(machine + 1); }

std::string probe_topic(std::size_t i) {
  return (i < kMachines ? "jobs" : "load") + std::to_string(i + 1);
}

std::string in_millis(Duration time) { return std::to_string(time / 1ms) + " ms"; }

}  // namespace

std::string ProbeJobs::begin(const std::string& what, std::set<std::string> steps) {
  const SimTime now = world_.scheduler.now();
  std::string name = what + " at " + in_millis(now);
  open_.emplace(name, Job{std::move(steps), now, step_limit_});
  world_.scheduler.after(kWorkGoesOnWithin, [this, name] {
    const auto job = open_.find(name);
    if (job == open_.end()) return;
    std::string missing;
    for (const std::string& step : job->second.steps_left) missing.append(", not ").append(step);
    fail("work stops for " + in_millis(kWorkGoesOnWithin) + ": " + name + missing);
  });
  return name;
}

void ProbeJobs::take_step(const std::string& name, const std::string& step) {
  const auto found = open_.find(name);
  if (found == open_.end()) return;
  Job& job = found->second;
  if (job.steps_left.erase(step) == 0) return;
  const Duration took = world_.scheduler.now() - job.last_step_at;
  job.last_step_at = world_.scheduler.now();
  const std::string line = name + " is " + step + " after " + in_millis(took);
  world_.trace(line);
  if (job.step_limit > Duration(0) && took >= job.step_limit)
    fail("work still waits for syncs of " + in_millis(job.step_limit) + ": " + line);
  if (job.steps_left.empty()) open_.erase(found);
}

void ProbeJobs::fail(const std::string& what) {
  if (failed_) return;
  failed_ = true;
  world_.fail("only one machine is sick (" + name_of(world_.plan.machines.sickness) + "), but " +
              what);
}

SimProbe::SimProbe(SimWorld& world, ProbeJobs& jobs, std::size_t machine,
                   std::vector<std::string> managers)
    : SimClient(world, probe_name(machine), std::move(managers)), jobs_(jobs), machine_(machine) {}

void SimProbe::order_managers(std::vector<std::string>& managers) {
  own_manager_ = managers[machine_];
  SimClient::order_managers(managers);
  std::iter_swap(managers.begin(), std::ranges::find(managers, own_manager_));
}

void SimProbe::on_start() {
  producer_ = client().make_producer({.backpressure = client::Backpressure::kRefuse});
  consumer_ = client()
                  .make_consumer({.queues = {host()}, .concurrency = 16},
                                 {.on_task = std::bind_front(&SimProbe::on_task, this)})
                  .value();
  topics_ = client().open_topics({.backpressure = client::Backpressure::kRefuse}).value();
}

void SimProbe::on_gone() {
  readers_.clear();
  topics_.reset();
  consumer_.reset();
  producer_.reset();
}

client::Topics::Done SimProbe::expect_ok(const char* what) {
  unanswered_++;
  return [this, what](const Status& status) {
    unanswered_--;
    if (!status.ok()) jobs_.fail(what + (" fails: " + status.to_string()));
  };
}

void SimProbe::create_topics(std::size_t count) {
  for (std::size_t i = 0; i < count; i++)
    topics_->create(probe_topic(i), {}, expect_ok("creating a topic"));
}

void SimProbe::remove_load_topics(std::size_t count) {
  for (std::size_t i = kMachines; i < count; i++)
    topics_->remove(probe_topic(i), expect_ok("removing a topic"));
}

void SimProbe::publish_load() {
  topics_->list([this, done = expect_ok("listing the topics")](
                    const Result<std::vector<client::TopicInfo>>& listed) {
    done(listed.status());
    if (!listed.ok()) return;
    for (const client::TopicInfo& topic : listed.value()) {
      if (!topic.name.starts_with("load") || topic.leader != own_manager_) continue;
      world_.sometimes.happened("busy topic behind a narrow link");
      for (int i = 0; i < kLoadEventsPerTopic; i++) {
        topics_->publish(topic.name, {.payload = std::string(kLoadEventBytes, 'x')},
                         [answered = expect_ok("a large event")](
                             const client::PublishOutcome& outcome) { answered(outcome.status); });
      }
    }
  });
}

void SimProbe::start_reading() {
  for (std::size_t i = 0; i < kMachines; i++) {
    client::ReadHandlers handlers;
    handlers.on_events = std::bind_front(&SimProbe::on_events, this);
    handlers.on_refused = [this](const Status& why) {
      jobs_.fail("a reader is refused: " + why.to_string());
    };
    readers_.push_back(
        topics_->read(probe_topic(i), {.match = {host()}}, std::move(handlers)).value());
  }
}

void SimProbe::begin_jobs() {
  const std::size_t target = (machine_ + turns_++) % kMachines;
  const std::string queue = probe_name(target);
  const std::string topic = probe_topic(target);
  produce(queue, jobs_.begin("the task of " + host() + " for " + queue,
                             {"confirmed", "delivered", "acked"}));
  publish(topic, jobs_.begin("the event of " + host() + " in " + topic, {"confirmed", "read"}));
}

void SimProbe::produce(const std::string& queue, const std::string& job) {
  producer_->produce(queue, job, [this, queue, job](const client::ProduceOutcome& outcome) {
    world_.trace(job + " is task " + to_string(outcome.task) + ": " + outcome.status.to_string());
    if (outcome.confirmed()) return jobs_.take_step(job, "confirmed");
    loop().call_after(kProbeRetry, [this, queue, job] { produce(queue, job); });
  });
}

void SimProbe::publish(const std::string& topic, const std::string& job) {
  topics_->publish(topic, {.payload = job, .subject = host()},
                   [this, topic, job](const client::PublishOutcome& outcome) {
                     if (outcome.confirmed()) return jobs_.take_step(job, "confirmed");
                     world_.trace(job + " fails: " + outcome.status.to_string());
                     loop().call_after(kProbeRetry, [this, topic, job] { publish(topic, job); });
                   });
}

void SimProbe::on_task(const client::Claim& claim) {
  const std::string& job = claim.delivery().payload;
  jobs_.take_step(job, "delivered");
  claim.ack("", [this, job](const client::OperationResult& result) {
    if (result.status.ok()) jobs_.take_step(job, "acked");
  });
}

void SimProbe::on_events(const client::TopicBatch& batch) {
  for (const client::TopicEvent& event : batch.events) jobs_.take_step(event.payload, "read");
}

}  // namespace baton::sim

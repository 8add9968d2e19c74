#include "tests/unit/manager/service/cluster_world.h"

#include <algorithm>
#include <utility>

#include "tests/support/fake_outbox.h"

namespace baton::manager {
namespace {

void on_node_failed(const Status& why) { FAIL_CHECK("a node has failed: " << why.to_string()); }

}  // namespace

ClusterWorld::ClusterWorld(std::uint32_t managers, ManagerOptions options, const Disks& disks,
                           center::CenterOptions center)
    : options_(std::move(options)), folder_(disks.folder), center_options_(std::move(center)) {
  center_options_.listen = {"center", 10000};
  center_options_.data = "/data";
  center_options_.replicas = managers;
  start_center();

  options_.centers = {center_options_.listen};
  options_.data = "/data";
  options_.stretch_bytes = disks.stretch_bytes;
  options_.disk_free_min = disks.free_min;
  for (std::uint32_t i = 1; i <= managers; ++i)
    start(managers_.emplace_back("m" + std::to_string(i)));
  for (const std::string& name : managers_)
    until([&] { return parts(name).may_append() && parts(name).members.known(); });
}

NodeContext ClusterWorld::new_process(const std::string& name) {
  Machine& machine = machines_[name];
  machine.process = std::make_unique<Process>(*this, name);
  Process& process = *machine.process;
  const bool is_real = !folder_.empty() && name != "center";
  return {process.loop,
          process.worker,
          process.transport,
          is_real ? *leveldb::Env::Default() : machine.env,
          machine.logger,
          scheduler.random().next(),
          is_real ? &process.background : nullptr};
}

void ClusterWorld::start_center() {
  auto opened = center::CenterNode::open(new_process("center"), center_options_, on_node_failed);
  REQUIRE(opened.ok());
  machines_.at("center").process->center = std::move(opened).value();
}

void ClusterWorld::start(const std::string& name) {
  options_.name = name;
  options_.listen = {name, 7101};
  if (!folder_.empty()) options_.data = folder_ + "/" + name;
  auto opened = ManagerNode::open(new_process(name), options_, on_node_failed);
  INFO(opened.status().to_string());
  REQUIRE(opened.ok());
  machines_.at(name).process->manager = std::move(opened).value();
}

void ClusterWorld::kill(const std::string& name) {
  Machine& machine = machines_.at(name);
  machine.process->loop.kill();
  network.crash(name, sim::Death::kProcess);
  machine.env.stop();
  machine.process.reset();
  machine.env.restart_after_kill();
  machine.logger.lines.clear();
}

void ClusterWorld::jump_wall(Millis by) {
  for (auto& [name, machine] : machines_) machine.process->loop.jump_wall(by.count());
}

ManagerParts& ClusterWorld::parts(const std::string& name) {
  return const_cast<ManagerParts&>(machines_.at(name).process->manager->parts());
}

void ClusterWorld::until(const std::function<bool()>& done, Duration step) {
  const sim::SimTime deadline = scheduler.now() + std::chrono::seconds(10);
  for (; scheduler.now() < deadline; run_for(step)) {
    if (done()) return;
  }
  for (const auto& [name, machine] : machines_) {
    for (const std::string& line : machine.logger.lines) UNSCOPED_INFO(name << ": " << line);
  }
  FAIL("the condition has not come true");
}

std::string ClusterWorld::text_of(const Result<StoredTask>& task) {
  if (!task.ok()) return std::string(to_string(task.status().code()));
  const std::string_view payload = task.value().payload();
  return std::string(payload.substr(0, payload.find('.')));
}

void ClusterWorld::collect(PayloadLog& log, Offset offset, const std::vector<Offset>& live) {
  std::optional<Stretch> stretch;
  until([&] {
    if (const StretchRecord* record = log.stretches().find(offset))
      stretch = log.closed_stretch(record->first);
    return stretch.has_value();
  });
  REQUIRE(await<Status>([&](auto done) { log.collect(*stretch, live, {}, done); }).ok());
}

void ClusterWorld::create_topic(bool compact) {
  v1::TopicChange change;
  change.set_action(v1::TOPIC_CREATE);
  change.set_compact(compact);
  change_topic(change);
  route_.set_shard(parts("m1").held_topics.catalog().at("news").shard.value());
  route_.set_compact(compact);
  until([&] { return voters_of(parts("m1").members.place_of(topic_shard())) == managers_.size(); });
}

void ClusterWorld::change_topic(const v1::TopicChange& change) {
  v1::TopicRequest request;
  request.set_topic("news");
  *request.mutable_change() = change;
  FakeOutbox outbox;
  parts("m1").topics.on_request(request, {}, {outbox, 0, 1});
  until([&] { return !outbox.sent.empty(); });
  const v1::TopicAnswer answer = outbox.messages<v1::TopicAnswer>().at(0);
  INFO(answer.message());
  REQUIRE(answer.code() == v1::OK);
}

std::string ClusterWorld::leader() {
  const ShardId shard = topic_shard();
  const auto appends = [&](const std::string& name) {
    if (!machines_.at(name).process || parts(name).logs.stored(shard) == nullptr) return false;
    return parts(name).logs.role(shard).may_append(parts(name).shard_copies.facts_of(shard));
  };
  until([&] { return std::ranges::any_of(managers_, appends); });
  return *std::ranges::find_if(managers_, appends);
}

TopicCall ClusterWorld::request(const std::vector<Event>& events) {
  TopicCall call;
  v1::TopicPublish& publish = *call.request.mutable_publish();
  publish.mutable_publisher()->set_lo(1);
  publish.set_seq(++last_request_);
  for (const Event& event : events) {
    v1::NewEvent& added = *publish.add_event();
    added.set_length(static_cast<std::uint32_t>(event.payload.size()));
    added.set_subject(event.subject);
    added.set_entity(event.entity);
    added.set_deleted(event.deleted);
    if (event.if_offset) added.set_if_offset(*event.if_offset);
    call.payload += event.payload;
  }
  return call;
}

void ClusterWorld::send(TopicCall call, TopicDone done) {
  ManagerParts& leading = parts(leader());
  route_.set_calendar_ms(leading.context.loop.wall_now().ms);
  *call.request.mutable_route() = route_;
  leading.held_topics.serve(std::make_shared<const TopicCall>(std::move(call)), std::move(done));
}

TopicReply ClusterWorld::ask(const TopicCall& call) {
  return await<TopicReply>([&](auto done) { send(call, done); });
}

void ClusterWorld::publish(const std::vector<Event>& events) {
  const v1::TopicAnswer answer = ask(request(events)).head;
  INFO(answer.message());
  REQUIRE(answer.published_size() == 1);
  REQUIRE(answer.published(0).code() == v1::OK);
}

}  // namespace baton::manager

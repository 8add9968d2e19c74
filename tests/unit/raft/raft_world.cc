#include "tests/unit/raft/raft_world.h"

#include <algorithm>

#include "tests/support/catch.h"

namespace baton::testing {
namespace {

constexpr std::uint16_t kRaftPort = 7100;
constexpr char kRaftStore[] = "/store";

}  // namespace

void HeldWorker::run(Closure job, Closure done) {
  ++jobs;
  if (job_time > Duration(0)) {
    busy_until_ = std::max(busy_until_, loop_.now()) + job_time;
    loop_.call_at(busy_until_, [this, job, done] { worker_.run(job, done); });
    return;
  }
  if (!held_) return worker_.run(std::move(job), std::move(done));
  waiting_.emplace_back(std::move(job), std::move(done));
}

void HeldWorker::let_go() {
  held_ = false;
  for (auto& [job, done] : std::exchange(waiting_, {}))
    worker_.run(std::move(job), std::move(done));
}

// ---- a process ----

RaftProcess::RaftProcess(RaftWorld& world, RaftMachine& machine)
    : loop(world.scheduler, machine.name),
      transport(world.network, loop, machine.name),
      worker(loop),
      commits(loop),
      env(*machine.disk),
      server(loop, *this, *this, {.listen = {machine.name, kRaftPort}}),
      mesh(loop, transport, *this, server, world.scheduler.random().next(),
           {machine.name, world.options.election_timeout, world.options.role}, {}),
      world_(world),
      machine_(machine) {
  loop.set_death_probe([&machine] { return machine.disk->stopped(); });
}

Status RaftProcess::open(RaftGroup::Options options) {
  const auto before_drop = [this] {
    machine_.dropped_a_write = true;
    return Status();
  };
  BATON_ASSIGN_OR_RETURN(
      store, Store::open(env, kRaftStore, {.segments = true, .before_drop = before_drop}));
  BATON_ASSIGN_OR_RETURN(snapshot, read_snapshot_place(*store));
  applied = snapshot;
  options.mesh = &mesh;
  options.store.name = machine_.name;
  options.store.batches.checkpoint_bytes = std::size_t{64} << 10;
  options.store.batches.workers.commits = &commits;
  options.store.recent_bytes = 1000;
  for (std::uint32_t log = 0; log <= world_.options.more_groups; ++log) {
    RaftGroup::Options own = options;
    own.store.batches.log = log;
    if (log == 0) {
      own.store.snapshot = snapshot.index;
      own.store.snapshot_chain = snapshot.chain;
      if (std::exchange(machine_.dropped_a_write, false)) own.store.doubtful = true;
    }
    BATON_ASSIGN_OR_RETURN(
        groups.emplace_back(),
        RaftGroup::open(loop, worker, *store, world_.scheduler.random(), std::move(own)));
  }
  CHECK(groups.front()->term() >= machine_.told);

  BATON_RETURN_IF_ERROR(server.listen(transport));
  RaftMesh::Addresses peers;
  for (const RaftMachine& other : world_.machines) {
    if (&other != &machine_) peers[other.name] = {{other.name, kRaftPort}};
  }
  mesh.set_cluster(ClusterId(Uuid{1, 1}));
  mesh.set_peers(peers);
  const auto on_failed = [this](const Status& status) { failure = status; };
  groups.front()->start({[this] { apply(); }, on_failed});
  for (std::size_t log = 1; log < groups.size(); ++log) groups[log]->start({[] {}, on_failed});
  return {};
}

void RaftProcess::apply() {
  RaftGroup& group = *groups.front();
  RaftHistory& history = *machine_.history;
  if (group.leads()) {
    const bool is_newest =
        history.leaders.empty() || history.leaders.rbegin()->first < group.term();
    if (history.leaders.emplace(group.term(), group.self()).first->second != group.self())
      FAIL("term " << group.term().value() << " has two leaders");
    if (is_newest && !history.crcs.empty() && machine_.last() < history.crcs.rbegin()->first)
      FAIL(machine_.name << " leads without a committed entry");
  }
  if (group.committed() < applied.index) FAIL(machine_.name << "'s commit index has fallen");
  while (applied.index < group.usable()) {
    const BatchPtr batch = group.store().recent(applied.index.next());
    applied = {batch->lsn(), batch->crc};
    if (history.crcs.emplace(applied.index, batch->crc).first->second != batch->crc)
      FAIL(machine_.name << " has another entry " << applied.index.value());
    history.texts.emplace(batch->body(), applied.index);
    group.release(applied.index);
  }
}

void RaftProcess::compact(bool cut_all) {
  if (applied.index <= snapshot.index || std::exchange(compacting_, true)) return;
  KvBatch changes;
  put_snapshot_place(applied, changes);
  snapshot = applied;
  groups.front()->compact(applied.index, applied.chain, cut_all, std::move(changes),
                          [this](const Status&) { compacting_ = false; });
}

Status RaftProcess::adopt(const RaftProcess& other) {
  const RaftStore& theirs = other.groups.front()->store();
  const SnapshotPlace place = other.snapshot;
  KvBatch changes;
  put_snapshot_place(place, changes);
  BATON_RETURN_IF_ERROR(groups.front()->skip_to({theirs.term_of(place.index), place.index},
                                                place.chain, theirs.configuration_at(place.index),
                                                std::move(changes)));
  applied = snapshot = place;
  return {};
}

Result<v1::HelloOk> RaftProcess::on_hello(ServerConnection& connection, const v1::Hello& hello) {
  callers[hello.name()] = connection.id();
  return mesh.on_hello(connection.id(), hello, connection.address());
}

Status RaftProcess::on_frame(ServerConnection& connection, const Frame& frame) {
  const std::string& sender = connection.hello().name();
  v1::RaftFrame requests;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, requests));
  RaftMachine& from = *std::ranges::find(world_.machines, sender, &RaftMachine::name);
  for (const v1::RaftMessage& message : requests.message()) {
    if (message.log() == 0 && MemberId(message.from()) == from.id)
      from.told = std::max(from.told, Term(message.term()));
  }
  if (world_.spy) world_.spy(machine_, requests, frame.payload.size());
  return mesh.on_frame(connection.id(), sender, frame);
}

void RaftProcess::on_closed(ServerConnection& connection, const Status&) {
  mesh.on_closed(connection.id(), connection.hello().name());
}

bool RaftMachine::has(const std::string& text) const {
  const auto found = history->texts.find(text);
  return found != history->texts.end() && found->second <= process->applied.index;
}

// ---- machines ----

RaftWorld::RaftWorld(Options given) : options(given), scheduler(given.seed), network(scheduler) {
  const auto history = std::make_shared<RaftHistory>();
  for (RaftMachine& machine : machines) machine.history = history;
  seat(a, kFounder);
  for (std::size_t i = 1; i < options.voters + options.learners; ++i) add(machines.at(i));
  for (std::size_t i = 1; i < options.voters; ++i) promote(machines.at(i));
  run_for(options.election_timeout);
}

void RaftWorld::start(RaftMachine& machine, RaftGroup::Options group) {
  kill(machine);
  network.revive(machine.name);
  machine.process = std::make_unique<RaftProcess>(*this, machine);
  const Status opened = machine.process->open(std::move(group));
  if (!opened.ok()) FAIL(machine.name << " does not start: " << opened.to_string());
}

void RaftWorld::end(RaftMachine& machine, sim::Death death) {
  if (!machine.process) return;
  machine.process->loop.kill();
  machine.disk->stop();
  network.crash(machine.name, death);
  machine.process.reset();
  death == sim::Death::kProcess ? machine.disk->restart_after_kill()
                                : machine.disk->restart_after_power_cut();
}

void RaftWorld::damage(RaftMachine& machine) {
  kill(machine);
  int damaged = 0;
  for (const auto& [path, file] : machine.disk->disk().files()) {
    const std::size_t at = file->data.find(kPrecious);
    if (at == std::string::npos) continue;
    file->data.replace((at / kSectorBytes + 1) * kSectorBytes, kSectorBytes, kSectorBytes, '\0');
    ++damaged;
  }
  REQUIRE(damaged == 1);
}

void RaftWorld::seat(RaftMachine& machine, MemberId id) {
  kill(machine);
  const bool is_new = std::exchange(machine.id, id) != id;
  machine.told = {};
  machine.disk = std::make_unique<sim::SimEnv>(sim::SimEnv::Options{scheduler.random().next()});
  {
    DurableEnv env(*machine.disk);
    const auto store = Store::open(env, kRaftStore, {.segments = true}).value();
    const StoreId any(Uuid{1, 1});
    const Configuration first{.members = {{kFounder, machine.name, {}, any, true}}};
    REQUIRE(become_member(*store, 0, id, id == kFounder && is_new ? first : Configuration{}).ok());
    Configuration three;
    for (std::uint64_t i = 0; i < 3; ++i)
      three.members.push_back({MemberId(i + 1), machines.at(i).name, {}, any, true});
    for (std::uint32_t log = 1; log <= options.more_groups; ++log)
      REQUIRE(become_member(*store, log, three.find(machine.name)->id, three).ok());
  }
  start(machine);
}

void RaftWorld::isolate(const RaftMachine& machine) {
  for (const RaftMachine& other : machines) {
    if (&other != &machine) network.partition(machine.name, other.name);
  }
}

void RaftWorld::tell(const RaftMachine& from, RaftMachine& to, Term term, v1::RaftMessage message) {
  message.set_from(from.id.value());
  message.set_to(to.id.value());
  message.set_term(term.value());
  v1::RaftFrame frame;
  *frame.add_message() = std::move(message);
  const std::string metadata = frame.SerializeAsString();
  const ConnectionId link = to.process->callers.at(from.name);
  REQUIRE(to.process->mesh.on_frame(link, from.name, {v1::RAFT, 0, metadata, {}}).ok());
}

// ---- the leader ----

RaftMachine* RaftWorld::leader() {
  RaftMachine* newest = nullptr;
  for (RaftMachine& machine : machines) {
    if (machine.leads() && (newest == nullptr || machine.group().term() > newest->group().term()))
      newest = &machine;
  }
  return newest;
}

RaftMachine& RaftWorld::await_leader() {
  REQUIRE(soon([this] { return leader() != nullptr && leader()->group().takes_entries(); }));
  return *leader();
}

bool RaftWorld::nobody_leads_for(Duration length) {
  return !soon([this] { return leader() != nullptr; }, length);
}

Lsn RaftWorld::append(const std::string& text) {
  return await_leader().group().append(BatchKind::kData, text);
}

void RaftWorld::await_commit(Lsn index) {
  const RaftMachine& machine = *leader();
  REQUIRE(soon([&] { return machine.process->applied.index >= index; }));
}

void RaftWorld::commit(const std::string& text) {
  await_commit(append(text));
  REQUIRE(leader()->has(text));
}

void RaftWorld::begin_change(const std::function<void(Configuration&)>& edit) {
  RaftGroup& group = await_leader().group();
  if (!group.may_change_configuration()) await_commit(group.append(BatchKind::kBarrier));
  Configuration next = group.configuration();
  next.version = group.next_version({});
  edit(next);
  group.change_configuration(next);
}

void RaftWorld::change(const std::function<void(Configuration&)>& edit) {
  begin_change(edit);
  await_commit(leader()->last());
}

void RaftWorld::add(RaftMachine& machine) {
  change(addition_of(machine.name));
  const RaftMachine& head = *leader();
  machine.history = head.history;
  seat(machine, head.group().configuration().find(machine.name)->id);
  REQUIRE(soon([&] { return head.group().leadership().match_of(machine.id) == head.last(); }));
}

std::function<void(Configuration&)> RaftWorld::addition_of(const std::string& name) {
  return [name](Configuration& configuration) {
    configuration.members.push_back(
        {MemberId(configuration.version), name, {}, StoreId(Uuid{1, 1})});
  };
}

std::function<void(Configuration&)> RaftWorld::promotion_of(MemberId id) {
  return [id](Configuration& configuration) {
    std::ranges::find(configuration.members, id, &Member::id)->voter = true;
  };
}

std::function<void(Configuration&)> RaftWorld::removal_of(MemberId id) {
  return [id](Configuration& configuration) {
    std::erase_if(configuration.members, [id](const Member& member) { return member.id == id; });
  };
}

}  // namespace baton::testing

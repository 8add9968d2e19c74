#include "common/raft/raft_mesh.h"

#include <algorithm>
#include <utility>

#include "common/base/wire/wire_uuid.h"

namespace baton {
namespace {

constexpr std::size_t kFrameBytesEnough = std::size_t{512} << 10;
constexpr Duration kRedialMax = std::chrono::milliseconds(250);
// The others may have a shorter timeout, as while it is raised at one daemon after the other.
constexpr Duration kHeartbeatIntervalMax = std::chrono::milliseconds(100);
// After a power cut the others hear the last process for a moment, so one refusal proves nothing.
constexpr int kSilencesUntilReplaced = 5;
// A period of the send window ends at the next heartbeat after this part of an election timeout.
constexpr int kPeriodsPerTimeout = 8;

}  // namespace

RaftMesh::RaftMesh(Loop& loop, Transport& transport, Logger& logger, Outbox& outbox,
                   std::uint64_t seed, Options options, Events events)
    : loop_(loop),
      transport_(transport),
      logger_(logger),
      outbox_(outbox),
      random_(seed),
      options_(std::move(options)),
      events_(std::move(events)),
      life_(random_.uuid()) {}

RaftMesh::~RaftMesh() { loop_.cancel(timer_); }

const RaftMesh::Link* RaftMesh::find(const std::string& name) const {
  const auto found = links_.find(name);
  return found == links_.end() ? nullptr : &found->second;
}

bool RaftMesh::answers(const std::string& name) const {
  const Link* link = find(name);
  return link != nullptr && link->is_dialled();
}

bool RaftMesh::reaches(const std::string& name) const {
  const Link* link = find(name);
  return link != nullptr && link->is_dialled() && link->dialled_member;
}

MonoTime RaftMesh::last_heartbeat(const std::string& name) const {
  const Link* link = find(name);
  return link == nullptr ? MonoTime::min() : link->heartbeat_at;
}

bool RaftMesh::is_steady(const std::string& name) const {
  const Link* link = find(name);
  return link != nullptr && link->is_steady;
}

bool RaftMesh::misses(const std::string& name) const {
  const Link* link = find(name);
  return link != nullptr && link->missed.has_value();
}

bool RaftMesh::is_reached() const {
  return std::ranges::any_of(links_, [](const auto& link) { return link.second.accepted != 0; });
}

std::optional<Address> RaftMesh::address_of(const std::string& name) const {
  const Link* link = find(name);
  return link == nullptr ? std::nullopt : link->reached_at;
}

std::string RaftMesh::host_seen_by(const std::string& name) const {
  const Link* link = find(name);
  return link == nullptr ? "" : link->seen_host;
}

std::vector<std::string> RaftMesh::linked() const {
  std::vector<std::string> names;
  for (const auto& [name, link] : links_) {
    if (link.is_dialled() || link.accepted != 0) names.push_back(name);
  }
  return names;
}

Duration RaftMesh::heartbeat_interval() const {
  return std::min(options_.election_timeout / kHeartbeatsPerTimeout, kHeartbeatIntervalMax);
}

Duration RaftMesh::dead_after() const {
  return std::max<Duration>(kConnectionDeadAfter, 2 * options_.election_timeout);
}

// ---- health ----

void RaftMesh::on_synced(const Worker* worker, Duration took) {
  // Groups share their workers. The wait for the syncs of other groups says nothing about the disk.
  took = std::min(took, loop_.now() - synced_at_[worker]);
  synced_at_[worker] = loop_.now();
  hangs_for_ = {};
  std::optional<Duration> others;
  for (const auto& [name, link] : links_) {
    if (link.last_sync && link.is_dialled())
      others = std::min(*link.last_sync, others.value_or(Duration::max()));
  }
  const bool was_slow = disk_.is_slow(loop_.now());
  disk_.on_sync(took, others, loop_.now());
  if (was_slow || !disk_.is_slow(loop_.now())) return;
  logger_.warn("disk slow",
               {kv("sync_ms", took / Millis(1)),
                kv("hint", "check this machine's disk; see docs/runbooks/slow-cluster.md")});
}

v1::Health RaftMesh::health() const {
  v1::Health health;
  health.set_disk_full(disk_.is_full());
  health.set_disk_slow(disk_.is_slow(loop_.now()) || hangs_for_ >= DiskHealth::kSlowAfter);
  for (const auto& [name, link] : links_) {
    // A first attempt that is still under way says nothing yet. Most moves of a copy begin with one.
    if (link.channel && !link.is_dialled() && !link.channel->last_error().ok())
      health.add_cannot_reach(name);
  }
  return health;
}

std::string_view RaftMesh::sickness() const {
  if (disk_.is_full()) return "disk full";
  return disk_.is_slow(loop_.now()) ? "disk slow" : "";
}

bool RaftMesh::is_well(const std::string& name) const {
  if (name == options_.name) return disk_.is_well(loop_.now());
  const Link* link = find(name);
  return link == nullptr || !link->was_sick;
}

bool RaftMesh::is_healthier(const std::string& name) const {
  const Link* link = find(name);
  if (link == nullptr || link->was_sick) return false;
  return disk_.is_full() ||
         (link->last_sync && DiskHealth::kSlowFactor * *link->last_sync < disk_.last_sync());
}

// ---- dialling ----

void RaftMesh::set_cluster(ClusterId cluster) {
  cluster_ = cluster;
  for (auto& [name, link] : links_) {
    drop_accepted(link, "this center has joined a cluster");
    if (link.channel) dial(name, link);
  }
}

void RaftMesh::set_peers(const Addresses& peers) {
  for (auto& [name, link] : links_) {
    if (!peers.contains(name)) link.channel.reset();
  }
  std::erase_if(links_,
                [](const auto& link) { return !link.second.channel && link.second.accepted == 0; });
  for (const auto& [name, addresses] : peers) {
    Link& link = links_[name];
    if (link.channel && link.addresses == addresses) continue;
    link.addresses = addresses;
    if (link.is_dialled()) {
      link.channel->set_addresses(addresses);
    } else {
      dial(name, link);
    }
  }
  arm();
}

void RaftMesh::introduce(const std::string& to, v1::Hello& hello) const {
  if (cluster_) to_wire(cluster_, hello.mutable_cluster());
  hello.set_name(options_.name);
  hello.set_to(to);
}

void RaftMesh::dial(const std::string& name, Link& link) {
  ChannelOptions options;
  options.addresses = link.addresses;
  options.role = options_.role;
  options.what = noun() + " " + name;
  options.retry_max = kRedialMax;
  options.dead_after = dead_after();
  options.connect_timeout = options.hello_timeout = 3 * dead_after();
  ChannelEvents events;
  events.fill_hello = [this, name](v1::Hello& hello) {
    introduce(name, hello);
    to_wire(life_, hello.mutable_life());
  };
  events.on_open = [this, name](const v1::HelloOk& answer) { return on_dialled(name, answer); };
  events.on_frame = [this, name, &link](const Frame& frame) {
    if (const Status status = receive(name, frame, link.dialled_member); !status.ok())
      link.channel->reconnect(status);
  };
  events.on_failed = [this, name](const Status& why) { on_dial_failed(name, why); };
  link.channel = Channel::create(loop_, transport_, logger_, random_.next(), std::move(options),
                                 std::move(events));
  link.channel->set_outstanding(true);
  link.channel->start();
}

// If two processes claim a name, the one that answers at that daemon's address keeps it.
Status RaftMesh::on_dialled(const std::string& name, const v1::HelloOk& answer) {
  if (answer.name() != name) return {ErrorCode::kConflict, "another daemon has this address"};
  Link& link = links_.at(name);
  const Uuid life = from_wire(answer.life());
  if (std::exchange(link.life, life) != life) {
    drop_accepted(link, "another process has this name");
    events_.on_new_process(name);
  }
  link.heard_at = now();
  link.dialled_member = cluster_ && ClusterId(from_wire(answer.cluster())) == cluster_;
  link.missed.reset();
  link.window.on_reconnected();
  link.reached_at = link.channel->address();
  link.seen_host = answer.seen_host();
  replaced_since_.reset();
  events_.on_reached(name);
  if (!link.dialled_member) return {};
  for (const auto& [log, group] : groups_) group->on_reached(name);
  return {};
}

void RaftMesh::on_dial_failed(const std::string& name, const Status& why) {
  Link& link = links_.at(name);
  // A refusal tells what to do, so it is logged even if the daemon was just absent before.
  const std::optional<ErrorCode> before = std::exchange(link.missed, why.code());
  if (!before || (why.code() == ErrorCode::kConflict && before != why.code()))
    logger_.warn(
        options_.role == v1::ROLE_CENTER ? "center cannot be reached" : "copies cannot be reached",
        {kv(options_.role == v1::ROLE_CENTER ? "center" : "manager", name), kv("reason", why),
         kv("hint",
            options_.role == v1::ROLE_CENTER
                ? "check that center and the network; see docs/runbooks/center-down.md"
                : "check that manager and the network; see docs/runbooks/manager-down.md")});
  const bool accepted_somewhere =
      std::ranges::any_of(links_, [](const auto& other) { return other.second.is_dialled(); });
  if (why.code() != ErrorCode::kDenied || accepted_somewhere) return;
  if (!replaced_since_) replaced_since_ = now();
  if (now() - *replaced_since_ >= kSilencesUntilReplaced * dead_after()) events_.on_replaced(why);
}

// ---- accepting ----

Status RaftMesh::check(const v1::Hello& hello) const {
  BATON_RETURN_IF_ERROR(options_.role == v1::ROLE_CENTER ? validate_center_name(hello.name())
                                                         : validate_manager_name(hello.name()));
  if (hello.to() != options_.name || hello.name() == options_.name)
    return {ErrorCode::kConflict, "the " + noun() + " at this address is named " + options_.name};
  const ClusterId cluster(from_wire(hello.cluster()));
  if (!cluster || !cluster_ || cluster == cluster_) return {};
  return {ErrorCode::kConflict,
          "foreign cluster: center " + hello.name() + " belongs to cluster " + to_string(cluster) +
              ", center " + options_.name + " to cluster " + to_string(cluster_) +
              "; a center joins only with an empty directory and --peers",
          ErrorCause::kForeignCluster};
}

Result<v1::HelloOk> RaftMesh::on_hello(ConnectionId id, const v1::Hello& hello,
                                       const std::string& address) {
  BATON_RETURN_IF_ERROR(check(hello));
  Link& link = links_[hello.name()];
  const Uuid life = from_wire(hello.life());
  if (life != link.life && (link.accepted != 0 || link.is_dialled())) {
    const Status in_use(ErrorCode::kDenied,
                        "another process runs as " + noun() + " " + hello.name(),
                        ErrorCause::kDuplicateDaemon);
    if (now() - link.heard_at < dead_after()) return in_use;
    if (link.channel)
      link.channel->reconnect({ErrorCode::kUnavailable, "the " + noun() + " has restarted"});
  }
  drop_accepted(link, "a later connection replaces this one");
  link.accepted = id;
  link.received_bytes = link.reported_bytes = 0;
  link.accepted_member = cluster_ && hello.has_cluster();
  // That daemon has just started, so the pause before the next attempt would be wasted.
  if (life != link.life && link.channel && link.missed) dial(hello.name(), link);
  if (std::exchange(link.life, life) != life) events_.on_new_process(hello.name());
  link.heard_at = now();
  arm();

  v1::HelloOk answer;
  if (cluster_) to_wire(cluster_, answer.mutable_cluster());
  answer.set_name(options_.name);
  to_wire(life_, answer.mutable_life());
  if (const Result<Address> seen = parse_address(address); seen.ok())
    answer.set_seen_host(seen.value().host);
  return answer;
}

void RaftMesh::drop_accepted(Link& link, const char* why) {
  if (link.accepted != 0)
    outbox_.close(std::exchange(link.accepted, 0), {ErrorCode::kUnavailable, why});
}

Status RaftMesh::on_frame(ConnectionId id, const std::string& name, const Frame& frame) {
  const Link* link = find(name);
  return link != nullptr && link->accepted == id ? receive(name, frame, link->accepted_member)
                                                 : Status();
}

void RaftMesh::on_closed(ConnectionId id, const std::string& name) {
  const auto found = links_.find(name);
  if (found == links_.end() || found->second.accepted != id) return;
  found->second.accepted = 0;
  if (!found->second.channel) links_.erase(found);
  visit_quiet_at_ = {};
  for (const auto& [log, group] : groups_) group->on_lost(name);
}

// ---- frames ----

Status RaftMesh::receive(const std::string& name, const Frame& frame, bool from_member) {
  Link& link = links_.at(name);
  link.heard_at = now();
  if (frame.type != v1::RAFT) return events_.on_frame(name, frame);
  if (!from_member) return {};
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, received_));
  if (received_.heartbeat()) link.heartbeat_at = link.heard_at;
  link.was_sick = received_.was_sick();
  link.last_sync.reset();
  if (received_.sync_ms() != 0) link.last_sync = Millis(received_.sync_ms());
  link.received_bytes = std::max(link.received_bytes, received_.sent_bytes());
  // A daemon of 0.3.0 sends no receipts, so each of its frames counts as one for everything.
  link.window.on_received(link.last_sync ? received_.received_bytes() : link.window.sent());
  share_room(link);
  if (link.owes_receipt()) flush(link);
  std::vector<std::uint32_t> lengths;
  for (const v1::RaftMessage& message : received_.message())
    lengths.insert(lengths.end(), message.append().length().begin(),
                   message.append().length().end());
  BATON_ASSIGN_OR_RETURN(const std::vector<std::string_view> batches,
                         cut_payload(frame.payload, lengths));
  std::span<const std::string_view> rest(batches);
  for (const v1::RaftMessage& message : received_.message()) {
    const auto count = static_cast<std::size_t>(message.append().length_size());
    if (const auto group = groups_.find(message.log()); group != groups_.end()) {
      wake(message.log());
      group->second->on_message(name, message, rest.first(count));
    }
    rest = rest.subspan(count);
  }
  return {};
}

// Fair queueing: a group's turn comes when each waiting group could have sent as much as it wants to.
// So a small entry does not wait for the large ones of many busy topics.
std::size_t RaftMesh::ask_for_room(const std::string& name, std::uint32_t log, std::size_t wanted) {
  Link& link = links_.at(name);
  const std::size_t room = link.window.room();
  if (room == 0)
    link.waiting.try_emplace(log, link.window.sent() + wanted * (link.waiting.size() + 1));
  return std::min(room, wanted);
}

void RaftMesh::share_room(Link& link) {
  while (!link.waiting.empty() && link.window.room() > 0) {
    const auto next =
        std::ranges::min_element(link.waiting, {}, [](const auto& one) { return one.second; });
    const auto group = groups_.find(next->first);
    link.waiting.erase(next);
    if (group != groups_.end()) group->second->on_room();
  }
}

void RaftMesh::send(const std::string& name, v1::RaftMessage message,
                    std::span<const BatchPtr> batches) {
  const auto found = links_.find(name);
  if (found == links_.end()) return;
  Link& link = found->second;
  const bool is_answer =
      message.has_appended() || message.has_voted() || (message.has_log_status() && !link.channel);
  Pending& pending = is_answer ? link.answers : link.requests;
  for (const BatchPtr& batch : batches) {
    message.mutable_append()->add_length(static_cast<std::uint32_t>(batch->bytes.size()));
    pending.batches.push_back(batch);
    pending.bytes += batch->bytes.size();
    link.window.on_sent(batch->bytes.size());
  }
  *pending.frame.add_message() = std::move(message);
  pending.bytes >= kFrameBytesEnough ? flush(link) : flush_later();
}

void RaftMesh::flush_later() {
  if (std::exchange(flush_posted_, true)) return;
  loop_.post(gate_.on_loop([this] {
    flush_posted_ = false;
    for (auto& [other, each] : links_) flush(each);
  }));
}

void RaftMesh::flush(Link& link) {
  Pending& requests = link.requests;
  for (v1::RaftFrame* frame : {&requests.frame, &link.answers.frame}) {
    frame->set_sync_ms(static_cast<std::uint32_t>(disk_.last_sync() / Millis(1)) + 1);
    frame->set_was_sick(!disk_.is_well(loop_.now()));
  }
  if ((requests.frame.message_size() > 0 || requests.frame.heartbeat()) && link.channel) {
    std::vector<std::string_view> payload;
    payload.reserve(requests.batches.size());
    for (const BatchPtr& batch : requests.batches) payload.emplace_back(batch->bytes);
    if (!payload.empty()) requests.frame.set_sent_bytes(link.window.sent());
    link.channel->send(v1::RAFT, 0, requests.frame, payload);
  }
  requests.frame.Clear();
  requests.batches.clear();
  requests.bytes = 0;
  if (link.answers.frame.message_size() > 0 || link.owes_receipt()) {
    link.reported_bytes = link.received_bytes;
    link.answers.frame.set_received_bytes(link.received_bytes);
    outbox_.push(link.accepted, link.answers.frame);
  }
  link.answers.frame.Clear();
}

// ---- time ----

MonoTime RaftMesh::now() const {
  const MonoTime now = loop_.now();
  return (timer_ == 0 ? now : std::min(now, heartbeat_due_ + heartbeat_interval())) - slept_;
}

void RaftMesh::arm() {
  if (timer_ != 0 || links_.empty()) return;
  heartbeat_due_ = loop_.now() + heartbeat_interval();
  timer_ = loop_.call_at(heartbeat_due_, [this] { heartbeat(); });
}

void RaftMesh::heartbeat() {
  slept_ += std::max(Duration(0), loop_.now() - heartbeat_due_ - heartbeat_interval());
  timer_ = 0;
  arm();
  for (auto& [name, link] : links_) {
    link.window.advance(now(), options_.election_timeout / kPeriodsPerTimeout);
    link.is_steady = reaches(name) && link.heartbeat_at > now() - options_.election_timeout / 2;
    // A center has only one group, so it would save nothing.
    link.requests.frame.set_heartbeat(options_.role == v1::ROLE_COPY);
  }
  flush_later();
  is_writing_ = false;
  call_groups();
  hangs_for_ = is_writing_ ? hangs_for_ + heartbeat_interval() : Duration(0);
  events_.on_heartbeat();
}

void RaftMesh::call_groups() {
  const bool all_steady =
      std::ranges::all_of(links_, [](const auto& link) { return link.second.is_steady; });
  if (!all_steady || now() >= visit_quiet_at_) {
    visit_quiet_at_ = now() + kVisitQuietEvery;
    for (const auto& [log, group] : groups_) wake(log);
  }
  for (auto log = awake_.begin(); log != awake_.end();)
    log = groups_.at(*log)->on_heartbeat() ? std::next(log) : awake_.erase(log);
}

}  // namespace baton

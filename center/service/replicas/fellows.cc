#include "center/service/replicas/fellows.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "center/storage/wire_values.h"
#include "common/base/generations.h"
#include "version.h"

namespace baton::center {
namespace {

constexpr std::uint64_t kBeatsPerReport = 4;
// A sole voter waits this long for centers that neither answer nor refuse.
constexpr Duration kAskingMax = std::chrono::seconds(2);

const v1::CenterSeat* seat_of(const v1::CenterReport& report, const std::string& name) {
  const auto seat = std::ranges::find(report.seat(), name, &v1::CenterSeat::name);
  return seat == report.seat().end() ? nullptr : &*seat;
}

// `seat` is the one with this center's name, if there is any. `add` is the command that adds it.
std::string hint_for_joining(const v1::CenterSeat* seat, const std::string& add) {
  if (seat == nullptr) return add;
  const std::string again = "baton center remove " + seat->name() + ", then " + add;
  if (seat->has_store()) return "another directory has this name; to replace it: " + again;
  return "the leader has not reached this center at " + seat->address() +
         " yet; if that address is wrong: " + again;
}

std::string names_of(const Configuration& configuration, bool voters) {
  std::string names;
  for (const Member& member : configuration.members) {
    if (member.voter == voters) names.append(names.empty() ? "" : ",").append(member.name);
  }
  return names;
}

}  // namespace

Fellows::Fellows(const NodeContext& context, Outbox& outbox, CenterDirectory& directory,
                 std::uint64_t seed, Options options, Events events)
    : context_(context),
      directory_(directory),
      random_(seed),
      options_(std::move(options)),
      events_(std::move(events)),
      mesh_(context.loop, context.transport, context.logger, outbox, random_.next(),
            {options_.name, options_.election_timeout},
            {.on_frame = std::bind_front(&Fellows::on_report, this),
             .on_reached = std::bind_front(&Fellows::report_to, this),
             .on_new_process = [this](const std::string& name) { reports_.erase(name); },
             .on_heartbeat =
                 [this] {
                   if (++beats_ % kBeatsPerReport == 0) {
                     for (const std::string& name : mesh_.linked()) report_to(name);
                   }
                   review_soon();
                 },
             .on_replaced = events_.on_failed}) {
  mesh_.set_cluster(directory.identity().cluster);
}

void Fellows::start(const Address& listen) {
  listen_ = listen;
  started_ = context_.loop.now();
  review_soon();
}

void Fellows::on_group_change() {
  const auto now = std::tuple(group_->leader(), group_->store().configuration_index(),
                              group_->committed_configuration().version, group_->needs_snapshot(),
                              group_->may_change_configuration());
  if (std::exchange(seen_, now) != now) review_soon();
}

void Fellows::on_applied(const Ledger& ledger) {
  generation_ = std::max(ledger.generation(), directory_.identity().generation);
  history_.applied(ledger.index(), ledger.state_hash());
}

// ---- reports ----

// A backup that was restored may have no configuration of its new generation, but has left all others behind.
std::uint64_t Fellows::version_of(const Configuration& configuration) const {
  return std::max(configuration.version,
                  public_index(std::max(generation_, options_.restored), Lsn()));
}

void Fellows::report_to(const std::string& name) {
  v1::CenterReport report;
  to_wire(directory_.identity().store, report.mutable_store());
  for (const auto& [peer, address] : options_.peers) report.add_peer(peer);
  report.set_version(kVersion);
  report.set_feature_level_max(level_number(kFeatureLevelNewest));
  *report.mutable_health() = health();
  report.set_disk_low(report.health().disk_full());
  report.set_stopping(stopping_);
  if (memory_.max_bytes() != 0) *report.mutable_memory() = memory_;
  if (group_ != nullptr) {
    const Configuration& configuration = group_->committed_configuration();
    to_wire(directory_.identity().cluster, report.mutable_cluster());
    report.set_id(group_->self().value());
    report.set_configuration_version(version_of(configuration));
    report.set_founding(!configuration.founders.empty());
    for (const Member& member : configuration.members) {
      v1::CenterSeat& seat = *report.add_seat();
      seat.set_id(member.id.value());
      seat.set_name(member.name);
      seat.set_address(member.address);
      if (member.store) to_wire(member.store, seat.mutable_store());
      seat.set_voter(member.voter);
    }
    history_.fill(report);
  }
  mesh_.tell(name, report);
}

Status Fellows::on_report(const std::string& sender, const Frame& frame) {
  if (frame.type != v1::CENTER_REPORT)
    return {ErrorCode::kInvalidArgument, "a center sent a strange frame"};
  v1::CenterReport report;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, report));
  const ClusterId own = directory_.identity().cluster;
  if (own && report.has_cluster() && ClusterId(from_wire(report.cluster())) != own) return {};
  if (group_ != nullptr && group_->configuration().find(MemberId(report.id())) != nullptr)
    history_.heard(report);
  if (reports_.insert_or_assign(sender, std::move(report)).second) report_to(sender);
  review_soon();
  return {};
}

const v1::CenterReport* Fellows::report_of(const std::string& name) const {
  const auto report = reports_.find(name);
  return report == reports_.end() ? nullptr : &report->second;
}

void Fellows::set_stopping() {
  if (std::exchange(stopping_, true)) return;
  for (const std::string& name : mesh_.linked()) report_to(name);
  review_soon();
}

void Fellows::set_memory(const v1::CenterMemory& memory) {
  const bool has_changed = memory.state() != memory_.state();
  memory_ = memory;
  if (!has_changed) return;
  for (const std::string& name : mesh_.linked()) report_to(name);
}

const v1::CenterMemory& Fellows::tightest_memory() const {
  const auto tightness = [](const v1::CenterMemory& memory) {
    const auto max = static_cast<double>(memory.max_bytes());
    return std::pair(memory.state(),
                     max == 0 ? -1 : static_cast<double>(memory.used_bytes()) / max);
  };
  const v1::CenterMemory* tightest = &memory_;
  for (const auto& [name, report] : reports_) {
    const bool is_member = group_ != nullptr && group_->configuration().find(name) != nullptr;
    if (is_member && tightness(report.memory()) > tightness(*tightest)) tightest = &report.memory();
  }
  return *tightest;
}

bool Fellows::is_stopping(const std::string& name) const {
  const v1::CenterReport* report = report_of(name);
  return name == options_.name ? stopping_ : report != nullptr && report->stopping();
}

std::string Fellows::voters_without_room() const {
  if (group_ == nullptr) return "";
  Configuration full;
  std::size_t with_room = 0;
  for (const Member& member : group_->configuration().members) {
    const v1::CenterReport* report = report_of(member.name);
    if (report != nullptr && report->disk_low()) {
      full.members.push_back(member);
    } else if (member.voter && (report != nullptr || member.id == group_->self())) {
      ++with_room;
    }
  }
  return with_room > group_->configuration().voters().size() / 2 ? ""
                                                                 : names_of(full, /*voters=*/true);
}

// ---- addresses ----

std::string Fellows::address_of(const std::string& name) const {
  if (const std::optional<Address> reached = mesh_.address_of(name)) return reached->to_string();
  if (const auto peer = options_.peers.find(name); peer != options_.peers.end())
    return peer->second.to_string();
  const Member* member = group_ == nullptr ? nullptr : group_->configuration().find(name);
  if (member != nullptr && parse_center_address(member->address).ok()) return member->address;
  if (name == options_.name) return listen_.to_string();
  const v1::CenterReport* report = report_of(name);
  const v1::CenterSeat* seat = report == nullptr ? nullptr : seat_of(*report, name);
  return seat == nullptr ? "" : seat->address();
}

std::vector<std::string> Fellows::addresses() const {
  std::vector<std::string> addresses;
  if (group_ == nullptr || group_->configuration().members.size() < 2) return addresses;
  for (const Member& member : group_->configuration().members) {
    if (std::string address = address_of(member.name); parse_center_address(address).ok())
      addresses.push_back(std::move(address));
  }
  return addresses;
}

// --peers comes first. The configuration's address counts too, or a name could not be added again elsewhere.
void Fellows::choose_peers() {
  const bool looks_around = group_ == nullptr || group_->waits() ||
                            group_->configuration().find(group_->self()) == nullptr;
  RaftMesh::Addresses peers;
  for (const auto& [name, address] : options_.peers) {
    if (looks_around || group_->configuration().find(name) != nullptr) peers[name] = {address};
  }
  for (const Member& member :
       group_ == nullptr ? std::vector<Member>() : group_->configuration().members) {
    const Result<Address> stored = parse_center_address(member.address);
    if (!stored.ok() || member.id == group_->self()) continue;
    if (std::vector<Address>& known = peers[member.name]; known != std::vector{stored.value()})
      known.push_back(stored.value());
  }
  peers.erase(options_.name);
  mesh_.set_peers(peers);
}

// ---- conclusions ----

void Fellows::review_soon() {
  if (std::exchange(review_posted_, true)) return;
  context_.loop.post(gate_.on_loop([this] {
    review_posted_ = false;
    if (!stopped_) review();
  }));
}

void Fellows::review() {
  const std::vector<std::string> linked = mesh_.linked();
  std::erase_if(reports_, [&](const auto& report) {
    return !std::ranges::binary_search(linked, report.first);
  });
  choose_peers();
  if (const Status status = group_ == nullptr ? found_or_join() : check_membership(); !status.ok())
    return events_.on_failed(status);
  if (stopped_) return;
  if (group_ != nullptr) tell_changes();
  events_.on_review();
}

// Returns "" if this center may found the cluster now.
std::string Fellows::obstacle_to_founding() const {
  for (const auto& [name, address] : options_.peers) {
    if (name == options_.name) continue;
    const v1::CenterReport* report = report_of(name);
    if (report == nullptr) return name + " does not answer at " + address.to_string();
    if (!std::equal(report->peer().begin(), report->peer().end(), options_.peers.begin(),
                    options_.peers.end(),
                    [](const std::string& theirs, const auto& own) { return theirs == own.first; }))
      return "the --peers of " + name + " has other names";
    if (report->feature_level_max() < level_number(kFeatureLevelNewest))
      return name + " runs an older version of Baton";
  }
  const std::string& founder = options_.peers.begin()->first;
  return founder == options_.name ? "" : founder + " will create the cluster";
}

Status Fellows::found_or_join() {
  const auto take = [this](ClusterId cluster, MemberId id, const Configuration& first,
                           const char* event) {
    BATON_RETURN_IF_ERROR(directory_.become_member(cluster, options_.name, id, first));
    context_.logger.info(event, {kv("cluster", cluster), kv("id", id)});
    reports_.clear();
    mesh_.set_cluster(cluster);
    events_.on_seated();
    return Status();
  };
  const std::string& name = options_.name;
  const std::string add = "baton center add " + name + " " + options_.peers.at(name).to_string();
  std::optional<std::string> hint;
  std::optional<std::string> leaderless;  // one that has not heard of a leader since its start
  bool is_founded = false;
  for (const auto& [sender, report] : reports_) {
    if (!report.has_cluster()) continue;
    is_founded = true;
    const v1::CenterSeat* seat = seat_of(report, name);
    // A voter has had entries, so this is a copy of its directory from before.
    if (seat != nullptr && StoreId(from_wire(seat->store())) == directory_.identity().store &&
        !seat->voter())
      return take(ClusterId(from_wire(report.cluster())), MemberId(seat->id()), {},
                  "joined the cluster");
    if (report.seat().empty()) leaderless = sender;
    if (!report.founding() && !report.seat().empty()) hint = hint_for_joining(seat, add);
  }
  if (hint) tell_waiting("waiting to be added", *hint);
  if (!hint && leaderless) {
    tell_waiting("waiting for a leader",
                 *leaderless +
                     " has a cluster already: start its other centers. If most have lost their "
                     "directories, it needs --restored; see docs/runbooks/no-leader.md");
  }
  if (is_founded) return {};
  if (const std::string obstacle = obstacle_to_founding(); !obstacle.empty()) {
    tell_waiting("waiting for the other centers", obstacle);
    return {};
  }
  Configuration first{
      .members = {{kFounder, name, address_of(name), directory_.identity().store, true}}};
  for (const auto& [peer, address] : options_.peers) first.founders.push_back(peer);
  return take(ClusterId(random_.uuid()), kFounder, first, "new cluster");
}

void Fellows::tell_waiting(const char* event, const std::string& hint) {
  if (std::exchange(told_waiting_, hint) != hint) context_.logger.warn(event, {kv("hint", hint)});
}

Status Fellows::check_membership() {
  const MemberId self = group_->self();
  const Configuration own{version_of(group_->configuration())};
  const auto has_removed_this = [&](const auto& heard) {
    const v1::CenterReport& report = heard.second;
    // Those whom a restore has left out have no say.
    return !report.seat().empty() && self.value() <= report.configuration_version() &&
           Configuration{report.configuration_version()}.generation() >= own.generation() &&
           std::ranges::find(report.seat(), self.value(), &v1::CenterSeat::id) ==
               report.seat().end();
  };
  if (group_->committed_configuration().has_removed(self) ||
      std::ranges::any_of(reports_, has_removed_this)) {
    return {ErrorCode::kConflict,
            "removed from the cluster: to let center " + options_.name +
                " join again, add it, and give it an empty directory. Keep "
                "this one until `baton center remove` has succeeded",
            ErrorCause::kRemoved};
  }
  history_.forget_all_but(group_->configuration());
  if (const Lsn index = history_.outvoted_at(group_->configuration(), self)) {
    return {ErrorCode::kDataLoss,
            "history differs: a majority has another ledger after entry " +
                std::to_string(index.value()),
            ErrorCause::kHistoryDiffers};
  }
  return group_->is_sole_voter() ? ask_before_leading() : Status();
}

// The directory of a sole voter may be a copy from before the cluster grew.
Status Fellows::ask_before_leading() {
  const std::uint64_t own = version_of(group_->configuration());
  const bool outgrown = std::ranges::any_of(reports_, [own](const auto& heard) {
    return heard.second.configuration_version() > own &&
           std::ranges::count(heard.second.seat(), true, &v1::CenterSeat::voter) > 1;
  });
  if (outgrown && !group_->waits())
    return {ErrorCode::kDataLoss,
            "history differs: this center has led alone, but the cluster has grown without it",
            ErrorCause::kHistoryDiffers};
  if (outgrown && !std::exchange(outgrown_, true)) {
    BATON_RETURN_IF_ERROR(directory_.become_known(options_.name));
    group_->doubt_configuration();
  }
  if (outgrown_ || !group_->waits()) return {};
  const auto is_awaited = [this](const std::string& name) {
    return name != options_.name && !reports_.contains(name) && !mesh_.misses(name);
  };
  const bool awaits =
      std::ranges::any_of(options_.peers,
                          [&](const auto& peer) { return is_awaited(peer.first); }) ||
      std::ranges::any_of(group_->configuration().members, [&](const Member& member) {
        return member.id != group_->self() && is_awaited(member.name);
      });
  if (!awaits || context_.loop.now() - started_ >= kAskingMax) group_->stop_waiting();
  return {};
}

void Fellows::tell_changes() {
  Logger& logger = context_.logger;
  const Configuration& configuration = group_->committed_configuration();
  if (std::exchange(told_version_, configuration.version) != configuration.version)
    logger.info("members changed", {kv("voters", names_of(configuration, true)),
                                    kv("standbys", names_of(configuration, false))});
  if (const bool doubtful = group_->store().doubtful();
      std::exchange(told_doubt_, doubtful) != doubtful) {
    doubtful
        ? logger.warn(
              "tail in doubt",
              {kv("hint",
                  "this center may lack its last writes, and does not vote yet. Start all other "
                  "centers; before you use --trust-tail, see docs/runbooks/no-leader.md")})
        : logger.info("doubt ended");
  }
  const std::string leader = group_->leader_name();
  const std::optional<std::string> before = std::exchange(told_leader_, leader);
  if (before == leader || group_->leads()) return;
  if (!leader.empty()) logger.info("following", {kv("leader", leader), kv("term", group_->term())});
  if (leader.empty() && before)
    logger.warn(
        "no leader",
        {kv("term", group_->term()),
         kv("hint",
            "if this lasts, start the centers that are down; see docs/runbooks/no-leader.md")});
}

}  // namespace baton::center

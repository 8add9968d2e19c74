// Warnings about centers and managers that are away or unwell. A host whose daemons are all down is one warning.

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/text/plain_text.h"
#include "common/net/transport.h"
#include "manager/service/status/rules.h"

namespace baton::manager::warnings {
namespace {

// Daemons that are down together: those of a host, or one manager.
struct Loss {
  std::vector<const v1::ManagerInfo*> managers{};
  std::vector<const v1::CenterMember*> centers{};
};

std::vector<std::string> problems_of(const v1::Health& health) {
  std::vector<std::string> problems;
  if (health.disk_full()) problems.emplace_back("disk full");
  if (health.disk_slow()) problems.emplace_back("disk slow");
  for (const std::string& name : health.cannot_reach()) problems.push_back("cannot reach " + name);
  return problems;
}

// One that reports problems runs, even if it is cut off.
bool runs(const v1::ManagerInfo& manager) {
  return manager.up() || !problems_of(manager.health()).empty();
}

bool is_missed(const v1::ManagerInfo& manager) {
  return !runs(manager) && manager.drain() != v1::DRAIN_DRAINED;
}

// Empty if the address names no host that could be down. 127.0.0.1 is the machine that answers, whereas
// other loopback addresses are given to daemons in order to tell hosts apart.
std::string host_of(const std::string& address) {
  const Result<Address> parsed = parse_address(address);
  if (!parsed.ok() || parsed.value().is_any()) return {};
  const std::string host = lower_case(parsed.value().host);
  return host == "127.0.0.1" || host == "localhost" || host == "::1" ? "" : host;
}

// A machine may call itself by the first label of its name. An agent is named after it by default.
bool is_at(const v1::ConsumerInfo& worker, const std::string& host) {
  const std::string own = lower_case(
      worker.has_agent() && !worker.has_profile() ? worker.name() : worker.profile().host());
  const bool is_name = host.find_first_not_of("0123456789.") != std::string::npos;
  return own == host || (is_name && !own.empty() && host.starts_with(own + '.'));
}

std::map<std::string, Loss> dead_hosts(const Facts& facts) {
  // Without both lists, any host may have a further daemon.
  if (facts.managers.empty() || (facts.centers.empty() && facts.center.voters() != 0)) return {};
  std::map<std::string, Loss> hosts;
  std::set<std::string> alive{"", host_of(facts.center.address())};
  for (const v1::ManagerInfo& manager : facts.managers) {
    const std::string host = host_of(manager.address());
    if (runs(manager) || manager.name() == facts.own.name) alive.insert(host);
    if (is_missed(manager)) hosts[host].managers.push_back(&manager);
  }
  for (const v1::CenterMember& center : facts.centers) {
    const std::string host = host_of(center.address());
    if (center.state() != v1::CENTER_DOWN) alive.insert(host);
    hosts[host].centers.push_back(&center);
  }
  std::erase_if(hosts, [&](const auto& host) {
    return alive.contains(host.first) || std::ranges::any_of(facts.workers, [&](const auto& one) {
             return one.connected() && !is_gone(one) && is_at(one, host.first);
           });
  });
  return hosts;
}

bool has_copy_at(const v1::ShardInfo& shard, const v1::ManagerInfo* manager) {
  return std::ranges::contains(shard.copy(), manager->name(), &v1::CopyInfo::manager);
}

// Counts the degraded shards that have a copy at one of the managers.
std::uint64_t degraded_by(const Facts& facts, const std::vector<const v1::ManagerInfo*>& managers) {
  if (!facts.has_copies()) return 0;
  return static_cast<std::uint64_t>(std::ranges::count_if(facts.shards, [&](const auto& shard) {
    return shard.state() == v1::SHARD_DEGRADED &&
           std::ranges::any_of(managers, [&](const auto* one) { return has_copy_at(shard, one); });
  }));
}

std::string degraded_text(std::uint64_t shards) {
  return counted(shards, "shard has", "shards have") + " a missing or unhealthy copy.";
}

std::string tolerance_text(const Facts& facts) {
  if (facts.center.tolerates() == 0) return "The ledger stops if one more center fails.";
  return counted(facts.center.tolerates(), "more center", "more centers") + " may fail.";
}

std::string state_text(const v1::CenterMember& center) {
  const std::string subject = "Center " + center.name();
  if (center.state() == v1::CENTER_DOWN) return subject + " is down.";
  if (center.state() == v1::CENTER_BEHIND) return subject + " is behind.";
  return subject + " may have lost entries, and does not vote.";
}

// Adds a warning that begins with `text`, and goes on with what follows from the loss of the managers.
Finding& add_loss(const Facts& facts, const Loss& loss, Kind kind, std::string text,
                  Findings& found) {
  std::uint64_t waiting = 0;
  for (const v1::ManagerInfo* manager : loss.managers)
    waiting += facts.has_copies() ? 0 : manager->waiting();
  const std::uint64_t degraded = degraded_by(facts, loss.managers);
  if (waiting != 0) text += ' ' + counted(waiting, "task waits", "tasks wait") + " for it.";
  if (degraded != 0) text += ' ' + degraded_text(degraded);
  return found.add(kind, text)
      .critical_if(waiting != 0)
      .fact("waiting", waiting)
      .fact("degraded", degraded);
}

void warn_of_host(const Facts& facts, const std::string& host, const Loss& loss, Findings& found) {
  std::vector<std::string> managers;
  std::vector<std::string> centers;
  std::set<std::string> workers;
  std::int64_t since = 0;  // The host has lived for as long as its last daemon.
  bool votes = false;
  for (const v1::ManagerInfo* manager : loss.managers) {
    managers.push_back(manager->name());
    since = std::max<std::int64_t>(since, manager->since_wall_ms());
  }
  for (const v1::CenterMember* center : loss.centers) {
    centers.push_back(center->name());
    votes |= center->role() != v1::CENTER_STANDBY;
  }
  for (const v1::ConsumerInfo& worker : facts.workers) {
    if (is_gone(worker) && !worker.has_left() && is_at(worker, host)) workers.insert(worker.name());
  }
  std::vector<std::string> lost;
  lost.reserve(managers.size() + centers.size() + 1);
  for (const std::string& name : managers) lost.push_back("manager " + name);
  for (const std::string& name : centers) lost.push_back("center " + name);
  if (!workers.empty()) lost.push_back(counted(workers.size(), "worker", "workers"));
  const std::string state =
      since == 0 ? " is unreachable" : " has been unreachable for " + age_text(facts.since(since));
  Finding& finding =
      add_loss(facts, loss, "host_down",
               "Host " + host + state + ". Down with it: " + joined(lost, ", ") + '.', found)
          .advice((votes ? tolerance_text(facts) + ' ' : "") +
                  "Check the machine and the network to it. Then start its daemons again on their "
                  "data directories.")
          .fact("host", host)
          .fact("managers", joined(managers, ", "))
          .fact("centers", joined(centers, ", "))
          .fact("workers", workers.size());
  if (since != 0) finding.seconds("seconds", facts.since(since));
  if (votes) finding.fact("tolerates", facts.center.tolerates());
  if (managers.empty()) finding.runbook_of("center_down");
}

void warn_of_managers(const Facts& facts, const std::map<std::string, Loss>& hosts,
                      Findings& found) {
  std::vector<const v1::ManagerInfo*> missed;
  for (const v1::ManagerInfo& manager : facts.managers) {
    if (!is_missed(manager)) continue;
    missed.push_back(&manager);
    if (hosts.contains(host_of(manager.address()))) continue;
    const Millis away = facts.since(manager.since_wall_ms());
    const bool is_known = manager.since_wall_ms() != 0;
    Finding& finding = add_loss(facts, {.managers = {&manager}}, "manager_down",
                                "Manager " + manager.name() + " has been unreachable for " +
                                    (is_known ? age_text(away) : "?") + '.',
                                found)
                           .advice("Start it again on its data directory.")
                           .fact("manager", manager.name());
    if (is_known) finding.seconds("seconds", away);
  }
  // Both numbers come from one list, since a shard may change between two answers.
  const std::uint64_t all = facts.shards.empty()
                                ? facts.center.shards_degraded()
                                : static_cast<std::uint64_t>(std::ranges::count(
                                      facts.shards, v1::SHARD_DEGRADED, &v1::ShardInfo::state));
  const std::uint64_t others = all - degraded_by(facts, missed);
  if (!facts.has_copies() || others == 0) return;
  Finding& finding = found.add("shards_degraded", degraded_text(others)).fact("count", others);
  if (refuses_tasks(facts)) return;  // That warning has the advice.
  finding.advice(
      "Such a shard may stop if one more manager fails. Start the missing manager, free space on a "
      "full disk, or wait for the copies to catch up.");
}

// A sole center tolerates nothing by design.
void warn_of_centers(const Facts& facts, const std::map<std::string, Loss>& hosts,
                     Findings& found) {
  bool are_all_up = true;
  for (const v1::CenterMember& center : facts.centers) {
    if (center.state() == v1::CENTER_UP) continue;
    are_all_up = false;
    if (hosts.contains(host_of(center.address()))) continue;
    const bool is_down = center.state() == v1::CENTER_DOWN;
    const bool is_standby = center.role() == v1::CENTER_STANDBY;
    const Kind lagging =
        center.state() == v1::CENTER_BEHIND ? Kind("center_behind") : Kind("center_doubtful");
    const std::string consequence =
        is_standby ? "It is a standby and does not vote, so the work does not depend on it."
                   : tolerance_text(facts);
    found.add(is_down ? Kind("center_down") : lagging, state_text(center))
        .advice(consequence +
                (is_down ? " Start it again, or check the network to it."
                         : " It catches up by itself. If it stays behind, check its disk and its "
                           "log."))
        .fact("center", center.name())
        .fact("tolerates", facts.center.tolerates())
        .flag("standby", is_standby);
  }
  if (are_all_up && facts.center.voters() == 2) {
    found.add("two_voters", "Only two centers vote, so neither may fail.")
        .advice("Add a third: baton center add NAME HOST:PORT");
  }
}

void warn_of_health(const char* role, const std::string& name, const v1::Health& health,
                    Kind cut_off, bool stops_sends, Findings& found) {
  const std::string problems = joined(problems_of(health), ", ");
  if (problems.empty()) return;
  const Kind of_disk = health.disk_full() ? Kind("disk_full") : Kind("disk_slow");
  const bool is_disk = health.disk_full() || health.disk_slow();
  found.add(is_disk ? of_disk : cut_off, name + ": " + problems)
      .advice(is_disk ? "" : "It is running. Check the network between the two.")
      .critical_if(stops_sends && health.disk_full())
      .fact(role, name)
      .fact("problems", problems);
}

}  // namespace

void warn_of_outage(const Facts& facts, const Outage& outage, Findings& found) {
  std::vector<std::string> advice;
  std::map<v1::CenterState, std::vector<std::string>> weak;
  for (const v1::CenterMember& center : outage.survey) {
    // A leader that has answered for itself has an index.
    if (center.role() == v1::CENTER_LEADER && center.index() == 0 && outage.away_for) {
      found.add("leader_unreachable", center.name() + " leads, but this manager cannot reach it.")
          .advice("Use another manager.")
          .fact("center", center.name());
      return;
    }
    if (center.state() != v1::CENTER_DOWN && center.state() != v1::CENTER_DOUBTFUL) continue;
    advice.push_back(state_text(center));
    weak[center.state()].push_back(center.name());
  }
  const bool elects = outage.centers > 1 || outage.survey.size() > 1;
  const std::string age = age_text(outage.away_for.value_or(Duration(0)));
  std::string text = "All work has stopped. ";
  if (elects) {
    text +=
        outage.away_for ? "No leading center has answered for " + age : "No leading center answers";
    advice.emplace_back(
        "More than half of the centers must run and reach each other. Start them, or check the "
        "network. No task is lost meanwhile.");
  } else {
    text += outage.away_for ? "The center has been unreachable for " + age
                            : "The center does not answer";
    advice = {
        "Start the center again, or check the network to it. No task is lost while it is down."};
    if (!outage.has_seen_center)
      advice.emplace_back("If there are several centers, more than half of them must run.");
  }
  text += facts.own.refuses_tasks ? ". No task can start. This manager accepts no new tasks."
                                  : ". No task can start. New tasks are still accepted.";
  Finding& finding = found.add(elects ? Kind("no_leader") : Kind("center_away"), text)
                         .advice(joined(advice, " "))
                         .fact("down", joined(weak[v1::CENTER_DOWN], ", "))
                         .fact("doubtful", joined(weak[v1::CENTER_DOUBTFUL], ", "))
                         .flag("refuses", facts.own.refuses_tasks)
                         .flag("never_reached", !outage.has_seen_center);
  if (outage.away_for) finding.seconds("seconds", *outage.away_for);
}

void warn_of_daemons(const Facts& facts, Findings& found) {
  for (const v1::ManagerInfo& manager : facts.managers)
    warn_of_health("manager", manager.name(), manager.health(), "manager_cut_off",
                   facts.own.refuses_tasks && manager.name() == facts.own.name, found);
  for (const v1::CenterMember& center : facts.centers)
    warn_of_health("center", center.name(), center.health(), "center_cut_off", false, found);
  const std::map<std::string, Loss> hosts = dead_hosts(facts);
  for (const auto& [host, loss] : hosts) warn_of_host(facts, host, loss, found);
  warn_of_managers(facts, hosts, found);
  warn_of_centers(facts, hosts, found);
}

std::set<std::string> lost_with_hosts(const Facts& facts) {
  std::set<std::string> names;
  for (const auto& [host, loss] : dead_hosts(facts)) {
    for (const v1::ConsumerInfo& worker : facts.workers) {
      if (is_at(worker, host)) names.insert(worker.name());
    }
  }
  return names;
}

}  // namespace baton::manager::warnings

#include "tests/sim/cluster/replica_check.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "center/core/ledger.h"
#include "center/service/center_node.h"
#include "center/storage/audit_archive.h"
#include "tests/sim/cluster/ledger_contents.h"
#include "tests/support/sim_env.h"

namespace baton::sim {
namespace {

using Segments = std::map<std::string, std::string>;  // by path

Segments archive_of(const SimDisk& disk) {
  Segments segments;
  for (const auto& [path, file] : disk.files()) {
    if (path.starts_with("/data/archive/segment-")) segments[path] = file->data;
  }
  return segments;
}

// Returns a segment of `own` that `other` should have too, or "". The last of each may be unfinished.
std::string first_difference(SimWorld& world, const Segments& own, const Segments& other) {
  for (const auto& [path, bytes] : own) {
    if (other.empty() || path < other.begin()->first || path > other.rbegin()->first) continue;
    const auto twin = other.find(path);
    if (twin == other.end()) return path;
    const bool is_last = path == own.rbegin()->first || path == other.rbegin()->first;
    const std::size_t length =
        is_last ? std::min(bytes.size(), twin->second.size()) : std::string::npos;
    if (bytes.compare(0, length, twin->second, 0, length) != 0) return path;
    if (!is_last) world.sometimes.happened("archive segments compared");
  }
  return "";
}

void audit(SimWorld& world, const std::string& host, const SimDisk& disk) {
  SimEnv env;
  env.set_disk(disk);
  const Result<center::AuditReport> report =
      center::audit_archive(env, "/data", [](std::uint64_t) {});
  if (!report.ok()) return world.fail("no audit of " + host + ": " + report.status().to_string());
  if (const auto& problem = report.value().problem)
    world.fail("the audit fails: " + host + ", " + problem->file + ": " + problem->what);
  // Only a small disk makes an archive drop its beginning.
  if (report.value().first > Lsn(1) && world.sometimes.count("disk full") == 0 &&
      !world.phrases.contains("archive file left out"))
    world.fail("an archive has lost its beginning: " + host);
}

}  // namespace

bool replicas_are_level(const std::vector<SimReplica>& centers) {
  return std::ranges::all_of(centers, [&centers](const SimReplica& replica) {
    if (replica.center == nullptr) return false;
    const center::CenterRole role = replica.center->role();
    return (role.serving || role.following) &&
           role.ledger.index() == centers.front().center->role().ledger.index();
  });
}

void compare_replicas(SimWorld& world, const std::vector<SimReplica>& centers) {
  const LedgerContents ledger = contents_of(centers.front().center->role().ledger);
  std::map<std::string, Segments> archives;
  for (const SimReplica& replica : centers) {
    const LedgerContents own = contents_of(replica.center->role().ledger);
    if (own != ledger) {
      const auto section = std::ranges::mismatch(own, ledger).in1;
      world.fail("two ledgers end in different states: " + replica.host +
                 " and the first, in snapshot section " +
                 std::to_string(section == own.end() ? 0 : section->first));
    }
    audit(world, replica.host, replica.disk);
    archives[replica.host] = archive_of(replica.disk);
  }
  for (const auto& [host, own] : archives) {
    for (const auto& [other_host, other] : archives) {
      const std::string path = host == other_host ? "" : first_difference(world, own, other);
      if (path.empty()) continue;
      return world.fail(std::string("two archives differ: ")
                            .append(path)
                            .append(" of ")
                            .append(host)
                            .append(" and ")
                            .append(other_host));
    }
  }
  world.sometimes.happened("replicas compared");
}

}  // namespace baton::sim

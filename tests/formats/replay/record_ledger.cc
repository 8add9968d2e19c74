// baton_record_ledger: records what this build's ledger does (recording.h), for later builds to
// compare with.
//
// Run once for a release, by its own code. `simulated-SEED` is the log of a simulated cluster;
// `modelled-SEED` one that the generator of the ledger's model made, for what is too rare there.
// `replicated-SEED` simulates three centers and three copies, and `topics-SEED` adds topics to that.
// Likewise `moves` and `backups`, while `workflows` and `schedules` have one center and one copy.
// `modelled_workflows` and `modelled_moves` let the generator use those commands too.
//
//   baton_record_ledger DIR NAME...
//       records each to DIR/NAME.gz, and to DIR/uses.txt what they make use of
//   baton_record_ledger --look NAME...
//       how large each would be, and what it makes use of: to choose by
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "center/core/ledger.h"
#include "center/storage/archive/archive_segment.h"
#include "center/storage/command_codec.h"
#include "center/storage/entry_codec.h"
#include "tests/formats/replay/coverage.h"
#include "tests/formats/replay/effects_text.h"
#include "tests/formats/replay/recording.h"
#include "tests/model/ledger/generator.h"
#include "tests/sim/cluster/sim_cluster.h"

namespace baton::center {
namespace {

constexpr std::uint64_t kModelledEntries = 300;
constexpr std::size_t kSnapshots = 3;  // Per recording; the last follows the final entry.

using Entries = std::vector<std::string>;  // the bytes of the entries 1, 2, ...

void read_segment(leveldb::Env& env, const std::string& path, Entries& entries) {
  Result<SegmentInfo> info = read_segment_info(env, path);
  if (info.status().code() == ErrorCode::kNotFound) info = read_segment_header(env, path);
  if (!info.ok()) throw std::runtime_error(info.status().to_string());
  SegmentReader reader(env, info.value(), SegmentReader::Check::kHashes);
  for (;;) {
    const Result<const ArchivedEntry*> next = reader.next();
    if (!next.ok()) throw std::runtime_error(next.status().to_string());
    if (next.value() == nullptr) return;
    if (next.value()->index != Lsn(entries.size() + 1))
      throw std::runtime_error(path + " has a gap before it");
    entries.push_back(next.value()->entry);
  }
}

// The archive of the cluster's center keeps every entry as it was in the log.
Entries simulate(std::uint64_t seed, sim::SimShape shape) {
  sim::SimWorld world(seed, sim::SimPlan::draw(seed, shape));
  sim::SimCluster cluster(world);
  cluster.run();
  cluster.run_for(std::chrono::minutes(1));  // Let the last entries reach the archive.
  sim::SimEnv env;
  env.set_disk(cluster.center().copy_of_disk());
  Entries entries;
  for (const auto& [path, file] : env.disk().files()) {
    const bool is_segment = path.starts_with("/data/archive/segment-");
    // The newest segment may not even have a header yet.
    if (is_segment && file->data.size() > kSegmentHeaderBytes) read_segment(env, path, entries);
  }
  return entries;
}

Entries model(std::uint64_t seed, const std::vector<void (model::Generator::*)()>& uses) {
  model::Oracle oracle;
  model::Generator generator(seed, oracle);
  for (const auto use : uses) (generator.*use)();
  Entries entries;
  while (entries.size() < kModelledEntries) {
    const Lsn index(entries.size() + 1);
    const Entry made = generator.next(index);
    v1::LedgerEntry wire;
    for (const Batch& from : made.batches) {
      v1::LedgerBatch& batch = *wire.add_batch();
      batch.set_incarnation(from.incarnation.value());
      for (const Command& command : from.commands) encode_command(command, batch.add_command());
    }
    std::string bytes = encode_entry(wire);
    const Result<Entry> entry = decode_entry(index, bytes);
    if (!entry.ok()) continue;  // no manager can send it
    generator.learn(oracle.apply(entry.value()));
    entries.push_back(std::move(bytes));
  }
  return entries;
}

Recording record(const Entries& entries, std::set<std::string>& used) {
  Ledger ledger;
  Recording recording;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const Effects effects = ledger.apply(decode_entry(Lsn(i + 1), entries[i]).value());
    add_used(entries[i], used);
    add_used(effects, used);
    RecordedEntry& recorded =
        recording.emplace_back(RecordedEntry{entries[i], effects_text(effects), {}});
    const std::size_t after = i + 1;
    if (after * kSnapshots / entries.size() == (after - 1) * kSnapshots / entries.size()) continue;
    const auto snapshot = ledger.snapshot();
    while (auto page = snapshot->next_page()) recorded.pages.push_back(*std::move(page));
  }
  return recording;
}

// Generates the entries for a name such as "simulated-17".
Entries entries_of(std::string_view name) {
  const std::size_t dash = std::min(name.find('-'), name.size() - 1);
  std::uint64_t seed = 0;
  const auto [end, error] =
      std::from_chars(name.data() + dash + 1, name.data() + name.size(), seed);
  const std::string_view kind = name.substr(0, dash);
  const bool right = error == std::errc() && end == name.data() + name.size();
  if (right && kind == "simulated") return simulate(seed, {});
  if (right && (kind == "replicated" || kind == "topics"))
    return simulate(seed, {.centers = 3, .replicas = 3, .topics = kind == "topics"});
  if (right && kind == "moves") return simulate(seed, {.centers = 3, .replicas = 3, .moves = true});
  if (right && kind == "backups")
    return simulate(seed, {.centers = 3, .replicas = 3, .backups = true});
  if (right && kind == "workflows") return simulate(seed, {.workflows = true});
  if (right && kind == "schedules") return simulate(seed, {.schedules = true});
  using model::Generator;
  if (right && kind == "modelled") return model(seed, {});
  if (right && kind == "modelled_workflows")
    return model(seed, {&Generator::use_workflows, &Generator::use_marks});
  if (right && kind == "modelled_moves")
    return model(seed, {&Generator::use_copies, &Generator::use_moves, &Generator::use_restores});
  throw std::runtime_error("not a name such as simulated-17: " + std::string(name));
}

void look(std::string_view name) {
  std::set<std::string> used;
  std::cout << name << " " << pack(record(entries_of(name), used)).size();
  for (const std::string& one : used) std::cout << "|" << one;
  std::cout << std::endl;
}

void record_all(const std::string& directory, const std::vector<std::string>& names) {
  std::set<std::string> used;
  for (const std::string& name : names)
    write_recording(directory + "/" + name + ".gz", record(entries_of(name), used));
  std::ofstream uses(directory + "/uses.txt");
  for (const std::string& one : used) uses << one << "\n";
  if (!uses.flush()) throw std::runtime_error(directory + "/uses.txt cannot be written");
  for (const std::string& one : all_there_is()) {
    if (!used.contains(one)) std::cout << "not used: " << one << "\n";
  }
}

}  // namespace
}  // namespace baton::center

int main(int argc, char** argv) {
  const std::vector<std::string> names(argv + std::min(argc, 2), argv + argc);
  if (names.empty()) {
    std::cerr << "usage: baton_record_ledger DIR|--look KIND-SEED...\n"
                 "KIND is simulated, replicated, topics, moves, backups, workflows, schedules,\n"
                 "modelled, modelled_workflows or modelled_moves.\n";
    return 2;
  }
  try {
    if (std::string_view(argv[1]) != "--look") {
      baton::center::record_all(argv[1], names);
      return 0;
    }
    for (const std::string& name : names) baton::center::look(name);
  } catch (const std::exception& error) {
    std::cerr << error.what() << "\n";
    return 1;
  }
  return 0;
}

// LevelDB skips a block that it cannot read. The gap that this leaves must not be taken for a loss,
// which would send an operator to a backup, or quarantine a task that is whole.
#include <functional>
#include <string>
#include <vector>

#include "common/storage/files/small_record.h"
#include "manager/storage/record_finder.h"
#include "manager/storage/records/payload_keys.h"
#include "manager/storage/stretch_table.h"
#include "tests/support/catch.h"
#include "tests/support/payload_log_rig.h"
#include "tests/unit/storage/log_rig.h"

namespace baton::read_error_test {
namespace {

// Runs `read` once for each of its reads of the disk, and lets that one fail.
void check_never_lost(sim::SimEnv& disk, const std::function<Status()>& read) {
  const std::uint64_t before = disk.reads();
  static_cast<void>(read());
  const std::uint64_t reads = disk.reads() - before;
  REQUIRE(reads > 2);
  int refused = 0;
  for (std::uint64_t failing = 1; failing <= reads; ++failing) {
    disk.fail_read_at(disk.reads() + failing);
    const Status status = read();
    INFO("read " << failing << ": " << status.to_string());
    CHECK((status.ok() || status.code() == ErrorCode::kUnavailable));
    refused += status.ok() ? 0 : 1;
  }
  CHECK(refused > 0);
}

TEST_CASE("a failed read among the batches of a log is no missing batch") {
  testing::LogRig rig;
  rig.open_log();
  rig.add_batches(std::vector<std::string>(8, std::string(20'000, 'x')));
  rig.end(false);
  rig.open_log();

  check_never_lost(rig.env(), [&] {
    return rig.log->reader().scan(Lsn(1), Lsn(8), {}, [](const StoredBatch&) { return Status(); });
  });
}

TEST_CASE("a damaged block does not hide a failed read of the same scan") {
  testing::LogRig rig;
  rig.open_log();
  rig.add_batches({std::string(20'000, 'a'), std::string(20'000, 'b'), std::string(20'000, 'c')});
  rig.end(false);
  rig.open_log();
  for (const auto& [path, file] : rig.env().disk().files()) {
    if (path.ends_with(".ldb")) file->data[file->data.find("aaaa") + 100] ^= 1;
  }
  const auto scan = [&] {
    return rig.log->reader().scan_raw(Lsn(1), Lsn(3), [](Lsn, std::string_view) { return true; });
  };
  const std::uint64_t before = rig.env().reads();
  REQUIRE(scan().code() == ErrorCode::kDataLoss);
  const std::uint64_t reads = rig.env().reads() - before;

  rig.env().fail_read_at(rig.env().reads() + reads);
  CHECK(scan().code() == ErrorCode::kUnavailable);
}

TEST_CASE("a failed read among the stretch records is no missing record") {
  const ShardId shard(7);
  testing::StoreRig rig;
  rig.open();
  KvBatch records;
  for (std::uint64_t i = 1; i <= 3000; ++i) {
    manager::StretchRecord record;
    record.first = record.last = Lsn(i);
    record.from = Offset(i);
    record.to = Offset(i + 1);
    record.collected = true;
    const std::string key = manager::stretch_key(shard, record.first);
    records.put(key, seal_record(key, manager::kStretchVersion, encode_stretch(record)));
  }
  REQUIRE(rig.store().write(records).ok());
  rig.kill();
  rig.open();

  check_never_lost(rig.env(),
                   [&] { return manager::StretchTable::load(rig.store(), shard).status(); });
}

TEST_CASE("a failed read behind a damaged batch is no damaged task") {
  manager::testing::PayloadLogRig rig(manager::testing::Medium::kLevelDb);
  rig.options().stretch_bytes = 1 << 20;
  rig.open();
  for (int i = 0; i < 6; ++i) {
    rig.append("q", {std::string(20'000, 'x')});
    rig.settle();
  }
  rig.reopen();
  const std::string key = batch_key(rig.shard().value(), Lsn(2));
  std::string batch = rig.store().get(key).value();
  batch[10'000] ^= 1;
  KvBatch damage;
  damage.put(key, batch);
  REQUIRE(rig.store().write(damage).ok());
  const manager::RecordFinder finder(rig.store(), rig.shard());

  check_never_lost(rig.env(), [&] {
    manager::RecordFinder::Batches batches;
    return finder.read({{Offset(3), Lsn(1), Lsn(6)}}, 1, batches).at(0).status();
  });
}

}  // namespace
}  // namespace baton::read_error_test

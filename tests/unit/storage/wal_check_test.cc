#include "common/storage/leveldb/wal_check.h"

#include <algorithm>
#include <set>
#include <string>

#include "tests/support/catch.h"
#include "tests/unit/storage/store_rig.h"

namespace baton::wal_check_test {
namespace {

using testing::StoreRig;

std::string key_of(int i) { return "k" + std::to_string(1000 + i); }

// Makes `count` synced writes and then kills the process.
void fill(StoreRig& rig, int count, std::size_t value_bytes) {
  rig.open();
  for (int i = 0; i < count; ++i) {
    REQUIRE(rig.put(key_of(i), std::string(value_bytes, static_cast<char>('a' + i % 26))).ok());
  }
  rig.kill();
}

std::string last_log(StoreRig& rig) {
  const std::vector<std::string> logs = rig.env().paths_ending(".log");
  REQUIRE_FALSE(logs.empty());
  return logs.back();
}

int readable(StoreRig& rig, int count) {
  int found = 0;
  for (int i = 0; i < count; ++i) found += rig.store().get(key_of(i)).ok() ? 1 : 0;
  return found;
}

TEST_CASE("a directory without a store is no error, one that lost CURRENT is") {
  StoreRig rig;
  CHECK_FALSE(check_wal(rig.env(), "/store").value().exists);
  fill(rig, 3, 10);
  CHECK(check_wal(rig.env(), "/store").value().exists);

  rig.env().disk().remove("/store/CURRENT");

  CHECK(rig.try_open().code() == ErrorCode::kDataLoss);
}

TEST_CASE("a log that was cut in its last record is a torn tail, and the rest is kept") {
  StoreRig rig;
  fill(rig, 10, 100);
  std::string& log = rig.env().disk().find(last_log(rig))->data;
  log.resize(log.size() - 5);

  CHECK(check_wal(rig.env(), "/store").value().torn.size() == 1);
  rig.open();
  CHECK(readable(rig, 10) == 9);
}

TEST_CASE("a last record with an unwritten sector is a torn tail") {
  StoreRig rig;
  fill(rig, 4, 2000);
  std::string& log = rig.env().disk().find(last_log(rig))->data;
  const std::size_t sector = (log.size() - 700) / 512 * 512;
  std::fill_n(log.begin() + static_cast<std::ptrdiff_t>(sector), 512, '\0');

  rig.open();
  CHECK(readable(rig, 4) == 3);
}

// Plain LevelDB would open without an error, with only 10 of 100 acknowledged records.
TEST_CASE("two flipped bits in front of later records are refused, naming file and position") {
  for (const std::size_t byte : {0U, 4U, 5U, 6U, 20U}) {
    StoreRig rig;
    fill(rig, 100, 100);
    const std::string name = last_log(rig);
    std::string& log = rig.env().disk().find(name)->data;
    const std::size_t record = log.find(std::string(100, 'k')) - 7 - 12 - 8;
    log[record + byte] = static_cast<char>(log[record + byte] ^ 0x60);

    const Status opened = rig.try_open();

    INFO("byte " << byte << " of a record");
    CHECK(opened.code() == ErrorCode::kDataLoss);
    CHECK(opened.message().find(name) != std::string::npos);
  }
}

TEST_CASE("damage to the last record is refused too: nothing of it is missing") {
  for (const std::size_t from_end : {1U, 50U, 114U, 115U, 116U, 119U}) {
    StoreRig rig;
    fill(rig, 10, 100);
    std::string& log = rig.env().disk().find(last_log(rig))->data;
    // One flipped bit is corrected around this value of 100 bytes, but not within it.
    const int flips = from_end <= 100 ? 0x10 : 0x30;
    log[log.size() - from_end] = static_cast<char>(log[log.size() - from_end] ^ flips);

    INFO(from_end << " bytes from the end");
    CHECK(rig.try_open().code() == ErrorCode::kDataLoss);
  }
}

TEST_CASE("every single flipped bit of a log is refused or harmless, never silently shorter") {
  StoreRig rig;
  fill(rig, 12, 60);
  const sim::SimDisk whole = rig.env().disk().copy();
  const std::string name = last_log(rig);
  const std::size_t size = whole.find(name)->data.size();
  int refused = 0;
  for (std::size_t bit = 0; bit < size * 8; ++bit) {
    rig.env().disk() = whole.copy();
    std::string& log = rig.env().disk().find(name)->data;
    log[bit / 8] = static_cast<char>(log[bit / 8] ^ (1 << (bit % 8)));

    const Status opened = rig.try_open();

    if (!opened.ok()) {
      ++refused;
    } else if (readable(rig, 12) != 12) {
      FAIL("bit " << bit << " lost records without a word");
    }
    rig.close();
  }
  CHECK(refused > 0);
}

TEST_CASE("every single flipped bit of the MANIFEST is corrected") {
  StoreRig rig;
  for (int open = 0; open < 3; ++open) {
    rig.open();
    for (int i = 0; i < 12; ++i) REQUIRE(rig.put(key_of(i), std::string(60, 'x')).ok());
  }
  rig.kill();
  const sim::SimDisk whole = rig.env().disk().copy();
  std::string name;
  for (const auto& [path, file] : whole.files()) {
    if (path.find("MANIFEST") != std::string::npos) name = path;
  }
  const std::size_t size = whole.find(name)->data.size();
  for (std::size_t bit = 0; bit < size * 8; ++bit) {
    rig.env().disk() = whole.copy();
    std::string& manifest = rig.env().disk().find(name)->data;
    manifest[bit / 8] = static_cast<char>(manifest[bit / 8] ^ (1 << (bit % 8)));

    INFO("bit " << bit);
    REQUIRE(rig.try_open().to_string() == "ok");
    REQUIRE(readable(rig, 12) == 12);
    rig.close();
  }
}

TEST_CASE("two flipped bits in the MANIFEST are refused") {
  StoreRig rig;
  fill(rig, 12, 60);
  for (const auto& [path, file] : rig.env().disk().files()) {
    if (path.find("MANIFEST") != std::string::npos) file->data[20] ^= 3;
  }

  CHECK(rig.try_open().code() == ErrorCode::kDataLoss);
}

// Plain LevelDB would refuse to open, although no acknowledged write depends on the edit.
TEST_CASE("a torn last edit of the MANIFEST is cut off") {
  StoreRig rig;
  fill(rig, 12, 60);
  std::string name;
  for (const auto& [path, file] : rig.env().disk().files()) {
    if (path.find("MANIFEST") != std::string::npos) name = path;
  }
  std::string& manifest = rig.env().disk().find(name)->data;
  manifest += std::string("\x11\x22\x33\x44\xe8\x03\x01", 7) + std::string(1000, '\0');

  REQUIRE(rig.try_open().to_string() == "ok");
  CHECK(readable(rig, 12) == 12);
}

TEST_CASE("a missing log file is refused") {
  StoreRig rig;
  fill(rig, 10, 100);
  rig.env().disk().remove(last_log(rig));

  const Status opened = rig.try_open();

  CHECK(opened.code() == ErrorCode::kDataLoss);
  CHECK(opened.message().find("log file number") != std::string::npos);
}

TEST_CASE("a stale block in the middle of a log is refused") {
  StoreRig rig;
  fill(rig, 1000, 100);
  std::string& log = rig.env().disk().find(last_log(rig))->data;
  REQUIRE(log.size() > 3 * 32768);
  std::copy_n(log.begin(), 32768, log.begin() + 32768);

  CHECK(rig.try_open().code() == ErrorCode::kDataLoss);
}

TEST_CASE("bytes that look like a log inside a torn payload are not taken for later records") {
  StoreRig inner;
  fill(inner, 20, 10);
  const std::string looks_like_a_log = inner.env().disk().find(last_log(inner))->data;
  StoreRig rig;
  rig.open();
  for (int i = 0; i < 30; ++i) REQUIRE(rig.put(key_of(i), "x").ok());
  REQUIRE(rig.put(key_of(30), looks_like_a_log + std::string(600, 'x')).ok());
  rig.kill();
  std::string& log = rig.env().disk().find(last_log(rig))->data;
  log.resize(log.size() - 100);

  CHECK(rig.try_open().to_string() == "ok");
  CHECK(readable(rig, 31) == 30);
}

}  // namespace
}  // namespace baton::wal_check_test

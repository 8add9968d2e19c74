// Damage within a survivor costs only that survivor, in LevelDB's log and in its tables, and one
// flipped bit around it costs nothing.
#include <map>
#include <random>
#include <string>
#include <vector>

#include "common/base/hashes/crc32c.h"
#include "common/storage/files/flipped_bit.h"
#include "common/storage/files/small_record.h"
#include "common/storage/files/table_format.h"
#include "tests/support/catch.h"
#include "tests/unit/storage/store_rig.h"

namespace baton::survivor_damage_test {
namespace {

using testing::StoreRig;

// A store with three writes. The second has survivors, one of which spans several blocks of the log.
struct Written {
  explicit Written(bool as_table) {
    StoreRig rig;
    rig.open();
    for (const auto& write :
         {std::map<std::string, std::size_t>{{"hfirst", 40}},
          {{"rresult", 60}, {"sstretch", 40}, {"vlarge", 70'000}, {"vsmall", 90}},
          {{"hlast", 40}, {"slarge", 4096}}}) {
      KvBatch batch;
      for (const auto& [key, bytes] : write) {
        values[key] = seal_record(key, 1, "<" + key + ">" + std::string(bytes, '.'));
        batch.put(key, values[key]);
      }
      REQUIRE(rig.store().write(batch).ok());
    }
    rig.kill();
    if (as_table) {
      rig.open();
      rig.kill();
    }
    file = rig.env().paths_ending(as_table ? ".ldb" : ".log").back();
    disk = rig.env().disk().copy();
  }

  [[nodiscard]] const std::string& bytes() const { return disk.find(file)->data; }
  [[nodiscard]] std::size_t value_at(const std::string& key) const {
    return bytes().find("<" + key + ">") - 1;
  }

  // Returns the keys whose records are damaged after that change, or "refused" if LevelDB's checks fail.
  [[nodiscard]] std::string lost_by(std::size_t at, std::string_view flips) const {
    StoreRig rig;
    rig.env().disk() = disk.copy();
    for (const char flip : flips) {
      char& byte = rig.env().disk().find(file)->data.at(at++);
      byte = static_cast<char>(byte ^ flip);
    }
    if (!rig.try_open().ok()) return "refused";
    rig.kill();
    rig.open();
    std::string lost;
    for (const auto& [key, value] : values) {
      const Result<std::string> found = rig.store().get(key);
      if (found.status().code() == ErrorCode::kDataLoss) return "refused";
      REQUIRE(found.ok());
      if (found.value() == value) continue;
      REQUIRE_FALSE(open_record(key, found.value(), 1, "").ok());
      lost += key;
    }
    return lost;
  }

  std::map<std::string, std::string> values;
  sim::SimDisk disk{true};
  std::string file;
};

TEST_CASE("a flipped bit anywhere in a survivor costs only that survivor") {
  const Written store(GENERATE(false, true));
  for (const std::string key : {"rresult", "vsmall"}) {
    for (std::size_t i = 0; i < store.values.at(key).size(); i += 3) {
      INFO(key << ", byte " << i);
      REQUIRE(store.lost_by(store.value_at(key) + i, "\x10") == key);
    }
  }
}

TEST_CASE("overwritten bytes in any part of a large survivor cost only that survivor") {
  const Written store(GENERATE(false, true));
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  std::string noise(512, '\0');
  for (char& byte : noise) byte = static_cast<char>(random());
  for (const std::size_t at : {0U, 40'000U, 69'000U})
    CHECK(store.lost_by(store.value_at("vlarge") + at, noise) == "vlarge");
  std::string two_parts(60'000, '\0');
  two_parts.front() = two_parts.back() = 1;
  CHECK(store.lost_by(store.value_at("vlarge"), two_parts) == "vlarge");
}

TEST_CASE("damage to a key or to bookkeeping is not taken for damage to a survivor") {
  const Written store(GENERATE(false, true));
  CHECK(store.lost_by(store.value_at("sstretch") + 20, "\x03") == "refused");
  CHECK(store.lost_by(store.value_at("slarge") + 20, "\x01") == "refused");
  CHECK(store.lost_by(store.bytes().find("small"), "\x03") == "refused");
  // This makes the key of a result out of the key of a stretch.
  CHECK(store.lost_by(store.bytes().find("sstretch"), "\x01\x01") == "refused");

  const std::size_t result = store.value_at("rresult");
  std::string both(store.value_at("sstretch") + 20 - result, '\0');
  both.front() = both.back() = 1;
  CHECK(store.lost_by(result, both) == "refused");
}

TEST_CASE("a flipped bit in a key, a length, a header or a checksum costs nothing") {
  const bool as_table = GENERATE(false, true);
  const Written store(as_table);
  const std::string& bytes = store.bytes();
  std::vector<bool> around(bytes.size(), true);
  for (const auto& [key, value] : store.values) {
    for (std::size_t at = store.value_at(key), left = value.size(); left > 0; ++at) {
      if (!as_table && at % 32768 < 7) continue;  // This is the header of a fragment.
      around[at] = false;
      --left;
    }
  }
  // The data blocks of a table are followed by an empty metaindex block of 13 bytes.
  std::size_t end = bytes.size();
  if (as_table)
    end = index_of_table(bytes.substr(end - kTableFooterBytes), end).value().offset - 13;
  for (std::size_t bit = 0; bit < end * 8; bit += 3) {
    if (!around[bit / 8]) continue;
    INFO("table " << as_table << ", bit " << bit);
    REQUIRE(store.lost_by(bit / 8, std::string(1, static_cast<char>(1 << (bit % 8)))).empty());
  }
}

TEST_CASE("a flipped bit in a small value of the bookkeeping costs nothing") {
  const Written store(GENERATE(false, true));
  for (const std::string key : {"hfirst", "sstretch", "hlast"}) {
    for (std::size_t bit = 0; bit < store.values.at(key).size() * 8; bit += 3) {
      INFO(key << ", bit " << bit);
      const std::string flip(1, static_cast<char>(1 << (bit % 8)));
      REQUIRE(store.lost_by(store.value_at(key) + bit / 8, flip).empty());
    }
  }
}

TEST_CASE("the search for a flipped bit leaves out the middle of a large block") {
  const std::string whole(std::size_t{1} << 20, '.');
  const auto found = [&](std::size_t bit) {
    std::string damaged = whole;
    flip_bit(damaged, bit);
    return find_flipped_bit(whole.size(), crc32c(whole) ^ crc32c(damaged));
  };
  const std::size_t bits = whole.size() * 8;
  const std::size_t searched = std::size_t{64} * 1024 * 8;
  for (const std::size_t bit : {std::size_t{0}, searched - 1, bits - searched, bits - 1})
    CHECK(found(bit) == bit);
  CHECK_FALSE(found(searched).has_value());
  CHECK_FALSE(found(bits - searched - 1).has_value());
}

// Returns the polynomial of CRC32C, whose flips no such checksum notices. Bit 0 is one of them.
std::string unnoticed_flips() { return "\xf1\x76\xec\x05\x01"; }

TEST_CASE(
    "wider damage that looks like one flipped bit within a large value or a survivor is not "
    "corrected") {
  const Written store(GENERATE(false, true));
  std::string flips = unnoticed_flips();
  REQUIRE(crc32c(flips) == crc32c(std::string(flips.size(), '\0')));
  flip_bit(flips, 0);

  // A correction would flip that bit too, and the changed value would pass every checksum.
  CHECK(store.lost_by(store.value_at("slarge") + 20, flips) == "refused");
  CHECK(store.lost_by(store.value_at("vsmall") + 20, flips) == "vsmall");
}

TEST_CASE("wider damage to a survivor's key that looks like one flipped bit is not corrected") {
  const Written store(GENERATE(false, true));
  std::string flips = unnoticed_flips();
  flip_bit(flips, 0);
  // These end behind the key, so the survivor's own checksum covers only a part of them.
  CHECK(store.lost_by(store.bytes().find("rresult") + 3, flips) == "refused");
}

}  // namespace
}  // namespace baton::survivor_damage_test

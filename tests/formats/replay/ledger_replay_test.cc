// Tests that entries recorded by each release still have the same effects, byte for byte.
//
// The center replays its log at every start and compares the outcome with its archive, and the
// state hash depends on the same transitions. Changing an entry's effect therefore needs a new
// feature level (common/compat/feature_level.h). Never rewrite recordings: baton_record_ledger adds
// a folder for each release.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>

#include "center/core/ledger.h"
#include "center/storage/entry_codec.h"
#include "tests/formats/replay/coverage.h"
#include "tests/formats/replay/effects_text.h"
#include "tests/formats/replay/recording.h"
#include "tests/support/catch.h"

namespace baton::center {
namespace {

namespace fs = std::filesystem;

struct NamedRecording {
  std::string name;
  Recording entries;
};

const std::vector<NamedRecording>& recordings_of(const std::string& release) {
  static std::map<std::string, std::vector<NamedRecording>> all;
  std::vector<NamedRecording>& found = all[release];
  if (!found.empty()) return found;
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(fs::path(BATON_RECORDINGS_DIR) / release)) {
    if (entry.path().extension() == ".gz") files.push_back(entry.path());
  }
  std::sort(files.begin(), files.end());
  for (const fs::path& file : files)
    found.push_back({release + "/" + file.filename().string(), read_recording(file.string())});
  return found;
}

std::vector<std::string> pages_of(const Ledger& ledger) {
  std::vector<std::string> pages;
  const auto snapshot = ledger.snapshot();
  while (auto page = snapshot->next_page()) pages.push_back(*std::move(page));
  return pages;
}

// Describes the first differing page, or returns "" if all are equal.
std::string difference(const std::vector<std::string>& recorded,
                       const std::vector<std::string>& replayed) {
  for (std::size_t i = 0; i < std::max(recorded.size(), replayed.size()); ++i) {
    const std::string was = i < recorded.size() ? recorded[i] : "";
    const std::string is = i < replayed.size() ? replayed[i] : "";
    if (was == is) continue;
    const std::string& page = was.empty() ? is : was;
    const auto byte = std::mismatch(was.begin(), was.end(), is.begin(), is.end()).first;
    return "page " + std::to_string(i) + " of section " +
           std::to_string(static_cast<unsigned char>(page.at(6))) + " is another from byte " +
           std::to_string(byte - was.begin()) + " on; it has " + std::to_string(was.size()) +
           " bytes recorded, " + std::to_string(is.size()) + " replayed";
  }
  return {};
}

// Replays the recording in two ledgers. One starts at the first entry. The other restarts from each
// recorded snapshot (its own snapshots may be ordered differently). Returns the first difference,
// or "".
std::string replay(const Recording& recording) {
  Ledger ledger;
  std::optional<Ledger> restored;
  for (std::size_t i = 0; i < recording.size(); ++i) {
    const RecordedEntry& recorded = recording[i];
    const Lsn index(i + 1);
    const std::string at = "entry " + std::to_string(index.value());
    const Result<Entry> entry = decode_entry(index, recorded.bytes);
    if (!entry.ok()) return at + " is not read: " + entry.status().to_string();

    const auto apply = [&](Ledger& to) {
      return first_difference(recorded.effects, effects_text(to.apply(entry.value())));
    };
    if (const std::string found = apply(ledger); !found.empty()) return at + "\n" + found;
    if (restored) {
      if (const std::string found = apply(*restored); !found.empty())
        return at + ", after a snapshot was restored\n" + found;
    }

    if (recorded.pages.empty()) continue;
    Result<Ledger> again = Ledger::restore(recorded.pages);
    if (!again.ok()) return at + ", the snapshot behind it: " + again.status().to_string();
    const std::string found = difference(recorded.pages, pages_of(ledger));
    if (!found.empty()) return at + ", the snapshot behind it: " + found;
    restored = std::move(again).value();
  }
  return {};
}

std::set<std::string> uses_of(const std::string& release) {
  std::ifstream file(fs::path(BATON_RECORDINGS_DIR) / release / "uses.txt");
  std::set<std::string> uses;
  for (std::string line; std::getline(file, line);) uses.insert(line);
  return uses;
}

struct Release {
  std::string version;
  std::string commit;
  int level = 0;
};

std::vector<Release> releases() {
  std::ifstream file(BATON_RELEASE_LIST);
  std::vector<Release> all;
  for (std::string line; std::getline(file, line);) {
    std::istringstream words(line.substr(0, line.find('#')));
    if (Release one; words >> one.version >> one.commit >> one.level) all.push_back(one);
  }
  REQUIRE(!all.empty());
  return all;
}

TEST_CASE("the entries of each release do what they did, also in a cluster that it finalized") {
  std::set<int> levels;
  for (const Release& release : releases()) {
    levels.insert(release.level);
    std::set<int> first_levels;
    for (const NamedRecording& recording : recordings_of(release.version)) {
      INFO(recording.name);
      first_levels.insert(recording.entries.front().bytes.front());
      CHECK(recording.entries.back().bytes.front() == release.level);
      CHECK(replay(recording.entries) == "");
    }
    CHECK(first_levels == levels);
  }
}

TEST_CASE("further entries of version 5 do what they did, also after their snapshots") {
  REQUIRE(recordings_of("entries-5").size() == 8);
  for (const NamedRecording& recording : recordings_of("entries-5")) {
    INFO(recording.name);
    CHECK(replay(recording.entries) == "");
  }
}

TEST_CASE("the recordings of a release have all of its commands and causes") {
  const std::string release = GENERATE(from_range(releases())).version;
  std::set<std::string> used;
  for (const NamedRecording& recording : recordings_of(release)) {
    Ledger ledger;
    for (std::size_t i = 0; i < recording.entries.size(); ++i) {
      const std::string& bytes = recording.entries[i].bytes;
      add_used(bytes, used);
      add_used(ledger.apply(decode_entry(Lsn(i + 1), bytes).value()), used);
    }
  }
  const std::set<std::string> uses = uses_of(release);
  REQUIRE(uses.size() > 300);
  std::vector<std::string> missing;
  std::set_difference(uses.begin(), uses.end(), used.begin(), used.end(),
                      std::back_inserter(missing));
  CHECK(missing == std::vector<std::string>{});
}

TEST_CASE("a recording tells the first line in which an entry does something else") {
  Recording recording = recordings_of("0.1.0").front().entries;
  const auto granted =
      std::find_if(recording.begin(), recording.end(), [](const RecordedEntry& entry) {
        return entry.effects.find("\ngrant ") != std::string::npos;
      });
  REQUIRE(granted != recording.end());
  const std::size_t at = granted->effects.find("\ngrant ") + 1;
  granted->effects.replace(at, 5, "leant");

  const std::string found = replay(recording);
  CHECK(found.starts_with("entry " + std::to_string(granted - recording.begin() + 1) + "\n"));
  CHECK(found.find("recorded: leant ") != std::string::npos);
  CHECK(found.find("replayed: grant ") != std::string::npos);
}

}  // namespace
}  // namespace baton::center

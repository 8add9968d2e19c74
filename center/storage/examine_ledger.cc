#include "center/storage/examine_ledger.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "center/storage/archive/archive_segment.h"
#include "center/storage/archive/record_writer.h"
#include "center/storage/entry_codec.h"
#include "center/storage/snapshot_pages.h"
#include "common/log/snapshot_file.h"
#include "common/log/snapshot_place.h"
#include "common/raft/group_records.h"
#include "common/storage/files/stored_files.h"
#include "common/storage/fsck/examine_segments.h"
#include "common/storage/log/batch_log_meta.h"

namespace baton::center {
namespace {

constexpr std::uint32_t kLedgerLog = 0;
constexpr char kAdviceRefused[] =
    "the center refuses to start. If the other centers have a leader, replace this center, which "
    "loses nothing. Otherwise restore a backup with --restored. The steps are in "
    "docs/runbooks/will-not-start.md";
constexpr char kAdviceShortLog[] =
    "do not start the center, because it has forgotten entries that it confirmed. If the other "
    "centers have a leader, replace this center. Otherwise restore a backup; see "
    "docs/runbooks/will-not-start.md";
constexpr char kAdviceArchive[] =
    "the center refuses to start until the archive is restored from a copy or moved away. "
    "If you move it away, the history starts over, and no task is lost";
constexpr char kAdviceOldSegment[] =
    "this part of the history is damaged, but no task is lost: restore the file from a copy";

std::string entry_text(Lsn index) { return "entry " + std::to_string(index.value()); }

class LedgerExamination {
 public:
  LedgerExamination(const ExaminedDir& dir, const OnFinding& tell, const OnProgress& progress)
      : dir_(dir), tell_(tell), progress_(progress) {}

  LedgerReport run() {
    read_versions();
    if (dir_.store() == nullptr) {
      const auto newest = dir_.newest().find(kLedgerLog);
      if (newest != dir_.newest().end()) report_.last_index = newest->second.lsn();
    } else if (read_place() && restore_snapshot()) {
      replay();
    }
    examine_archive();
    if (report_.replayed) {
      report_.state_hash = ledger_->state_hash();
      report_.totals = ledger_->totals();
      report_.managers = ledger_->managers();
    }
    return report_;
  }

 private:
  void tell(const Status& status, const std::string& file, const char* advice, Lsn index = {}) {
    Finding found;
    const bool newer = status.code() == ErrorCode::kUnsupportedVersion;
    found.kind = newer ? Finding::Kind::kNewer : Finding::Kind::kDamage;
    found.file = file;
    found.first = found.last = index;
    if (file.empty()) found.log = kLedgerLog;
    if (dir_.store() != nullptr) locate_finding(*dir_.store(), found);
    found.what = status.message();
    found.advice = newer ? "use the newer version of Baton that wrote it" : advice;
    found.stops_start = advice == kAdviceRefused || advice == kAdviceArchive;
    tell_(found);
  }

  void read_versions() {
    const std::string folder = dir_.path() + "/archive";
    std::vector<std::string> names;
    if (!dir_.env().GetChildren(folder, &names).ok()) return;
    for (const std::string& name : names) {
      if (!name.starts_with("segment-")) continue;
      const Result<SegmentInfo> header = read_segment_header(dir_.env(), folder + "/" + name);
      if (header.ok()) versions_[header.value().first] = header.value().version;
    }
  }

  bool read_place() {
    const Result<SnapshotPlace> place = read_snapshot_place(*dir_.store());
    if (!place.ok()) {
      tell(place.status(), "", kAdviceRefused);
      return false;
    }
    place_ = place.value();
    report_.snapshot_index = place_.index;
    return true;
  }

  bool restore_snapshot() {
    const std::string path = snapshot_path(dir_.path() + "/snapshots", place_.index);
    ReplicatedLog::Restored restored{.index = place_.index, .pages = {}};
    if (place_.index) {
      Result<std::vector<std::string>> pages = read_snapshot_file(dir_.env(), path, place_.index);
      if (!pages.ok()) {
        tell(pages.status(), path, kAdviceRefused);
        return false;
      }
      restored.pages = std::move(pages).value();
      for (const std::string& page : restored.pages) progress_(page.size());
    }
    Result<RestoredCenter> center = restore_center(std::move(restored));
    if (!center.ok()) {
      tell(center.status(), path, kAdviceRefused);
      return false;
    }
    ledger_ = std::move(center.value().ledger);
    head_ = center.value().archive;
    snapshot_head_ = head_;
    return true;
  }

  // Checks the log's own records, then applies every entry after the snapshot, as a start would.
  void replay() {
    const Result<LogState> state =
        recover_log(*dir_.store(), kLedgerLog, [](const StoredBatch&) { return Status(); });
    if (!state.ok()) tell(state.status(), "", kAdviceRefused);
    const Result<std::optional<GroupRecords>> group = read_group_records(*dir_.store(), kLedgerLog);
    if (!group.ok()) return tell(group.status(), "", kAdviceRefused);
    group_ = group.value();
    if (state.ok()) {
      report_.term = Term(state.value().opened.epoch.value());
      // A member keeps older entries for the others.
      if (const Lsn first = state.value().first;
          first != place_.index.next() && (!group.value() || first > place_.index)) {
        tell(Status(ErrorCode::kDataLoss, "the log begins at " + entry_text(state.value().first) +
                                              ", the snapshot ends at " + entry_text(place_.index)),
             "", kAdviceRefused);
        return;
      }
    }
    report_.last_index = place_.index;
    const Status read = BatchReader(*dir_.store(), kLedgerLog)
                            .scan_to_end(place_.index.next(), place_.chain,
                                         [this](const StoredBatch& batch) { return apply(batch); });
    report_.replayed = read.ok();
    // Do not report recover_log's error a second time.
    if (!read.ok() && (state.ok() || read != state.status())) {
      tell(read, "", kAdviceRefused, report_.last_index.next());
    }
  }

  Status apply(const StoredBatch& batch) {
    BATON_CHECK(ledger_.has_value());
    const Lsn index = batch.lsn();
    if (group_ && batch.header.kind == BatchKind::kConfiguration) {
      BATON_ASSIGN_OR_RETURN(group_->base.configuration, decode_configuration(batch.body()));
    }
    const std::string_view bytes =
        entry_or_empty(batch.header.kind == BatchKind::kData ? batch.body() : "", ledger_->rules());
    BATON_ASSIGN_OR_RETURN(const Entry entry, decode_entry(index, bytes, ledger_->rules()));
    const Effects effects = ledger_->apply(entry);
    // A record's bytes depend on where its segment begins and on the segment's version.
    if (const auto begins = versions_.find(index); begins != versions_.end()) {
      writer_.begin_segment(begins->second);
    }
    std::string record;
    head_.hash =
        writer_.append(record, head_.hash,
                       {index, Term(batch.header.epoch.value()), bytes, entry, effects.transitions,
                        ledger_->times(), event_facts(entry, effects, *ledger_)});
    head_.index = index;
    // check_replayed() compares these with the ends of the segments after the snapshot.
    hashes_.push_back(head_);
    if (hashes_.size() > kHashesKept) hashes_.pop_front();
    report_.last_index = index;
    progress_(batch.bytes.size());
    return Status();
  }

  void examine_archive() {
    const std::string folder = dir_.path() + "/archive";
    std::vector<std::string> names;
    const Status listed = from_leveldb(dir_.env().GetChildren(folder, &names));
    if (!listed.ok() && dir_.env().FileExists(folder)) return tell(listed, folder, kAdviceArchive);
    std::sort(names.begin(), names.end());
    examine_kept_snapshots(folder, names);
    std::erase_if(names, [](const std::string& name) { return !name.starts_with("segment-"); });
    std::optional<SegmentInfo> before;
    bool reached = false;
    for (const std::string& name : names) {
      const bool newest = name == names.back();
      const std::string path = folder + "/" + name;
      const std::optional<SegmentInfo> segment = examine_segment(path, newest);
      if (!segment) {
        before.reset();
        continue;
      }
      if (before && (segment->first != before->last.next() || segment->before != before->after)) {
        tell(Status(ErrorCode::kDataLoss, "does not follow " + before->path), path, kAdviceArchive);
      }
      if (!report_.archive_first) report_.archive_first = segment->first;
      report_.archive_last = segment->last;
      reached = reached || fits_snapshot(*segment);
      check_replayed(*segment);
      before = segment;
    }
    if (!names.empty() && !reached && ledger_ && report_.archive_first) {
      tell(Status(ErrorCode::kDataLoss,
                  "does not fit the ledger's snapshot at " + entry_text(snapshot_head_.index)),
           folder, kAdviceArchive);
    }
    if (report_.snapshot_index && report_.archive_first != Lsn(1)) {
      Finding found;
      found.kind = Finding::Kind::kNote;
      found.file = folder;
      found.what = report_.archive_first ? "begins with " + entry_text(report_.archive_first)
                                         : "is empty, although the ledger has a snapshot";
      found.advice = "older segments were dropped when it was full, or were removed by hand";
      tell_(found);
    }
  }

  // Damage here is only a note. No acknowledged data depends on kept snapshots, or on the indexes,
  // which are rebuilt.
  void examine_kept_snapshots(const std::string& folder, const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      if (!name.starts_with(kSnapshotFilePrefix)) continue;
      const std::string path = folder + "/" + name;
      std::uint64_t number = 0;
      const char* digits = name.data() + kSnapshotFilePrefix.size();
      std::from_chars(digits, name.data() + name.size(), number);
      const Result<std::vector<std::string>> pages =
          read_snapshot_file(dir_.env(), path, Lsn(number));
      if (pages.ok()) continue;
      Finding found;
      found.kind = Finding::Kind::kNote;
      found.file = path;
      found.what = pages.status().message();
      found.advice = "the center starts without it, but baton audit verify cannot replay from it";
      tell_(found);
    }
  }

  std::optional<SegmentInfo> examine_segment(const std::string& path, bool newest) {
    const Result<SegmentInfo> info = read_segment_info(dir_.env(), path);
    Status status = info.status();
    if (info.ok()) status = verify_segment(dir_.env(), info.value());
    if (info.ok()) progress_(info.value().bytes);
    if (status.ok()) return info.value();
    const bool needed =
        !newest || path <= numbered_path(dir_.path() + "/archive", "segment-", place_.index);
    if (!needed && status.code() != ErrorCode::kUnsupportedVersion) {
      Finding found;
      // A killed center can leave its open segment cut off at any point.
      found.kind = Finding::Kind::kNote;
      found.file = path;
      found.what = info.status().code() == ErrorCode::kNotFound ? "is not finished"
                                                                : "is damaged or cannot be read";
      found.advice = "the next start rebuilds it from the log";
      tell_(found);
      return {};
    }
    const bool starts = info.ok() && !newest;  // A start checks only the ends of older segments.
    if (status.code() == ErrorCode::kNotFound) status = Status(ErrorCode::kDataLoss, "is cut off");
    tell(status, path, starts ? kAdviceOldSegment : kAdviceArchive);
    return starts ? std::optional(info.value()) : std::nullopt;
  }

  bool fits_snapshot(const SegmentInfo& segment) const {
    return (segment.last == snapshot_head_.index && segment.after == snapshot_head_.hash) ||
           (segment.first == snapshot_head_.index.next() && segment.before == snapshot_head_.hash);
  }

  bool leads_at_once() const {
    return !group_ || group_->base.configuration.is_sole_voter(group_->hard_state.self);
  }

  void check_replayed(const SegmentInfo& segment) {
    if (segment.last <= snapshot_head_.index) return;
    // Only synced entries are archived. A center that lacks some of them refuses to lead.
    if (report_.replayed && segment.last > report_.last_index) {
      tell(Status(ErrorCode::kDataLoss,
                  "has lost its end: " + segment.path + " goes on to " + entry_text(segment.last)),
           "", leads_at_once() ? kAdviceRefused : kAdviceShortLog);
    }
    for (const Archive::Position& position : hashes_) {
      if (position.index != segment.last || position.hash == segment.after) continue;
      tell(Status(ErrorCode::kDataLoss,
                  "differs from the replayed log at " + entry_text(segment.last)),
           segment.path, kAdviceArchive);
    }
  }

  // Enough for several full segments of the smallest entries.
  static constexpr std::size_t kHashesKept = std::size_t{1} << 20;

  const ExaminedDir& dir_;
  const OnFinding& tell_;
  const OnProgress& progress_;
  LedgerReport report_;
  SnapshotPlace place_;
  std::optional<GroupRecords> group_;     // Its configuration is the newest that was replayed.
  std::map<Lsn, std::uint8_t> versions_;  // Segment versions by first entry.
  std::optional<Ledger> ledger_;
  RecordWriter writer_{[this](const SessionId& id) { return ledger_->session_name(id); }};
  Archive::Position head_;
  Archive::Position snapshot_head_;
  std::deque<Archive::Position> hashes_;
};

}  // namespace

LedgerReport examine_ledger(const ExaminedDir& dir, const OnFinding& tell,
                            const OnProgress& progress) {
  return LedgerExamination(dir, tell, progress).run();
}

}  // namespace baton::center

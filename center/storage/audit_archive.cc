#include "center/storage/audit_archive.h"

#include <algorithm>
#include <array>
#include <deque>
#include <utility>

#include "center/core/audit/auditor.h"
#include "center/core/audit/transition_rules.h"
#include "center/core/ledger.h"
#include "center/storage/archive/archive_segment.h"
#include "center/storage/archive/chain_hash.h"
#include "center/storage/entry_codec.h"
#include "center/storage/snapshot_pages.h"
#include "common/log/snapshot_file.h"
#include "common/log/snapshot_place.h"

namespace baton::center {
namespace {

std::string to_text(const Transition& transition) {
  std::string text = "task " + to_string(transition.first);
  if (transition.count != 1) text += " and " + std::to_string(transition.count - 1) + " more";
  return text + " from " + std::string(to_string(transition.from)) + " to " +
         std::string(to_string(transition.to)) + " (" + std::string(to_string(transition.cause)) +
         ", token " + std::to_string(transition.token.value()) + ")";
}

// Describes the first difference. Returns an empty string if there is none.
std::string difference(const std::vector<Transition>& archived,
                       const std::vector<Transition>& replayed) {
  const std::size_t both = std::min(archived.size(), replayed.size());
  for (std::size_t i = 0; i < both; ++i) {
    if (same_in_archive(archived[i], replayed[i])) continue;
    return "the archive has " + to_text(archived[i]) + ", but the replay has " +
           to_text(replayed[i]);
  }
  if (archived.size() > both)
    return "the archive has " + to_text(archived[both]) + ", which the replay lacks";
  if (replayed.size() > both)
    return "the replay has " + to_text(replayed[both]) + ", which the archive lacks";
  return {};
}

constexpr std::array kSnapshotFolders{"/archive", "/snapshots"};

// Where one replay ends and the next begins, the whole ledger must be equal. Its state_hash() would
// not do: that is only stored in a snapshot, and says nothing about the other contents.
ChainHash digest_of(const Ledger& ledger) {
  ChainHash digest{};
  const auto snapshot = ledger.snapshot();
  while (const auto page = snapshot->next_page()) digest = chain_hash(digest, *page);
  return digest;
}

class Audit {
 public:
  Audit(leveldb::Env& env, std::string data, const OnProgress& progress)
      : env_(env), data_(std::move(data)), archive_(data_ + "/archive"), progress_(progress) {}

  Result<AuditReport> run(const RunJobs& run_jobs) {
    BATON_RETURN_IF_ERROR(find_segments());
    audit_from(run_jobs && !report_.problem ? audit_side_by_side(run_jobs) : 0);
    if (!report_.problem) finish();
    if (!report_.problem && report_.entries == 0)
      return Status(ErrorCode::kNotFound, "the archive of " + data_ + " has no entry");
    report_.tasks = auditor_.counts().created;
    report_.claims = auditor_.counts().claims;
    report_.completions = auditor_.counts().completions;
    report_.unfinished = auditor_.known_tasks() - auditor_.finished_tasks();
    return std::move(report_);
  }

 private:
  void audit_from(std::size_t first) {
    for (std::size_t i = first; i < segments_.size() && !report_.problem; ++i) {
      if (i > 0) follow(segments_[i - 1], segments_[i]);
      if (!report_.problem) audit_segment(segments_[i]);
    }
  }

  [[nodiscard]] bool is_clean() const { return !report_.problem && report_.notes.empty(); }

  [[nodiscard]] bool follows_snapshot(const SegmentInfo& segment) const {
    return std::ranges::any_of(kSnapshotFolders, [&](const char* folder) {
      return env_.FileExists(snapshot_path(data_ + folder, Lsn(segment.first.value() - 1)));
    });
  }

  // Audits the finished segments and returns their number. If there is anything to report, returns
  // 0 and changes nothing.
  std::size_t audit_side_by_side(const RunJobs& run_jobs) {
    Audit guarantees(env_, data_, progress_);
    guarantees.replays_ = false;
    std::deque<Audit> replays;
    for (const SegmentInfo& segment : segments_) {
      if (!segment.last) break;
      if (replays.empty() || follows_snapshot(segment))
        replays.emplace_back(env_, data_, progress_).checks_guarantees_ = false;
      replays.back().segments_.push_back(segment);
      guarantees.segments_.push_back(segment);
    }
    if (replays.empty()) return 0;
    std::vector<std::function<void()>> jobs{[&guarantees] { guarantees.audit_from(0); }};
    for (Audit& part : replays) {
      jobs.emplace_back([&part, is_last = &part == &replays.back()] {
        part.audit_from(0);
        if (is_last) return;
        if (part.ledger_) part.ended_as_ = digest_of(*part.ledger_);
        part.ledger_.reset();
      });
    }
    run_jobs(jobs);

    const auto breaks = [](const Audit& a, const Audit& b) { return a.ended_as_ != b.began_as_; };
    if (!guarantees.is_clean() || !std::ranges::all_of(replays, &Audit::is_clean) ||
        std::ranges::adjacent_find(replays, breaks) != replays.end())
      return 0;
    guarantees.report_.first = report_.first;
    guarantees.report_.notes = std::move(report_.notes);
    report_ = std::move(guarantees.report_);
    for (const Audit& part : replays) {
      report_.replayed += part.report_.replayed;
      report_.uncertain += part.report_.uncertain;
    }
    auditor_ = std::move(guarantees.auditor_);
    ledger_ = std::move(replays.back().ledger_);
    return guarantees.segments_.size();
  }

  void wrong(const std::string& file, Lsn index, std::string what) {
    if (!report_.problem) report_.problem = {file, index, std::move(what)};
  }

  Status find_segments() {
    std::vector<std::string> names;
    if (Status listed = from_leveldb(env_.GetChildren(archive_, &names)); !listed.ok()) {
      if (env_.FileExists(archive_)) return listed;
      return Status(ErrorCode::kNotFound,
                    data_ + " has no archive: is it a center's data directory?");
    }
    std::erase_if(names, [](const std::string& name) { return !name.starts_with("segment-"); });
    std::sort(names.begin(), names.end());
    for (const std::string& name : names) {
      const std::string path = archive_ + "/" + name;
      Result<SegmentInfo> info = read_segment_info(env_, path);
      const bool unfinished = info.status().code() == ErrorCode::kNotFound;
      if (unfinished && name == names.back()) {
        info = read_segment_header(env_, path);
        if (!info.ok()) {
          note_unread(path, info.status());
          continue;
        }
      }
      if (!info.ok()) {
        if (info.status().code() == ErrorCode::kUnsupportedVersion) return info.status();
        wrong(path, Lsn(),
              unfinished ? "the segment is cut off, although a newer one exists"
                         : info.status().message());
        return Status();
      }
      segments_.push_back(std::move(info).value());
    }
    if (!segments_.empty()) report_.first = segments_.front().first;
    return Status();
  }

  // The header of the newest segment may be unwritten, torn by a crash, or damaged. These cases
  // look alike, so this is a note and not a problem.
  void note_unread(const std::string& path, const Status& why) {
    std::uint64_t bytes = 0;
    if (!env_.GetFileSize(path, &bytes).ok() || bytes <= kSegmentHeaderBytes) return;
    report_.notes.push_back("the newest segment was not read (" + why.message() + "): its " +
                            std::to_string(bytes) +
                            " bytes were cut off by a crash, or damaged since");
  }

  void follow(const SegmentInfo& before, const SegmentInfo& segment) {
    if (segment.first != before.last.next()) {
      wrong(segment.path, before.last.next(),
            "entries are missing: the segment before ends with entry " +
                std::to_string(before.last.value()) + ", this one begins with entry " +
                std::to_string(segment.first.value()));
    } else if (segment.before != before.after) {
      wrong(segment.path, segment.first,
            "its starting hash differs from the final hash of " + before.path);
    }
  }

  // Returns the snapshot taken after entry `index`, if a usable one exists.
  std::optional<RestoredCenter> find_snapshot(Lsn index) {
    for (const char* folder : kSnapshotFolders) {
      const std::string path = snapshot_path(data_ + folder, index);
      if (!env_.FileExists(path)) continue;
      Result<std::vector<std::string>> pages = read_snapshot_file(env_, path, index);
      if (!pages.ok()) {
        // The newest snapshot may be unfinished or in the middle of being replaced.
        report_.notes.push_back(path + " cannot be used: " + pages.status().message());
        continue;
      }
      Result<RestoredCenter> center =
          restore_center({.index = index, .pages = std::move(pages).value()});
      if (center.ok()) return std::move(center).value();
      report_.notes.push_back(path + " cannot be used: " + center.status().message());
    }
    return std::nullopt;
  }

  // If there is a snapshot at the start of the segment, begins the replay from it or compares the
  // two.
  void begin_segment(const SegmentInfo& segment) {
    const Lsn before(segment.first.value() - 1);
    const bool oldest = segment.first == segments_.front().first;
    if (!oldest && !replays_) return;
    if (!before) {
      ledger_.emplace();
      report_.replayed_from = before;
      return;
    }
    std::optional<RestoredCenter> center = find_snapshot(before);
    if (!center) {
      if (oldest) {
        auditor_.begin_anywhere();
        trusting_ = true;
        report_.notes.push_back("there is no snapshot at entry " + std::to_string(before.value()) +
                                ", where the archive begins: older tasks cannot be verified");
      }
      return;
    }
    if (center->archive.hash != segment.before) {
      return wrong(segment.path, segment.first,
                   "the snapshot at entry " + std::to_string(before.value()) +
                       " belongs to another history");
    }
    if (!ledger_) {
      if (oldest && checks_guarantees_) auditor_.begin_at(center->ledger);
      if (!checks_guarantees_) began_as_ = digest_of(center->ledger);
      if (replays_) ledger_ = std::move(center->ledger);
      report_.replayed_from = before;
    } else if (center->ledger.state_hash() != ledger_->state_hash()) {
      wrong(segment.path, before, "the snapshot after it differs from the replayed state");
    }
  }

  void audit_segment(const SegmentInfo& segment) {
    begin_segment(segment);
    SegmentReader reader(env_, segment, SegmentReader::Check::kHashes);
    std::uint64_t told = 0;
    while (!report_.problem) {
      const Result<const ArchivedEntry*> entry = reader.next();
      if (!entry.ok()) {
        return wrong(segment.path, reader.next_index(), entry.status().message());
      }
      if (entry.value() == nullptr) break;
      audit_entry(segment, *entry.value());
      if (checks_guarantees_) progress_(reader.position() - std::exchange(told, reader.position()));
    }
    segment.last ? static_cast<void>(++report_.segments)
                 : static_cast<void>(report_.open_end = true);
  }

  void audit_entry(const SegmentInfo& segment, const ArchivedEntry& archived) {
    if (!replays_) return check_transitions(segment, archived);
    const Result<Entry> entry =
        decode_entry(archived.index, archived.entry, ledger_ ? ledger_->rules() : Rules::k1);
    if (!entry.ok()) return wrong(segment.path, archived.index, entry.status().message());
    for (const Transition& transition : archived.transitions) {
      report_.uncertain += attempt_end(transition, entry.value()) == AttemptEnd::kUncertain;
    }
    if (checks_guarantees_) check_transitions(segment, archived);
    if (ledger_) replay(segment, archived, entry.value());
  }

  void check_transitions(const SegmentInfo& segment, const ArchivedEntry& archived) {
    ++report_.entries;
    report_.last = archived.index;
    report_.transitions += archived.transitions.size();
    if (auditor_.check(archived.index, archived.transitions) != 0) {
      wrong(segment.path, archived.index, "a promise is broken: " + auditor_.first().what);
    }
  }

  void replay(const SegmentInfo& segment, const ArchivedEntry& archived, const Entry& entry) {
    ledger_->apply(entry, effects_);
    ++report_.replayed;
    if (const std::string found = difference(archived.transitions, effects_.transitions);
        !found.empty()) {
      return wrong(segment.path, archived.index, "the replay differs: " + found);
    }
    if (archived.times != ledger_->times()) {
      return wrong(segment.path, archived.index,
                   "the replayed time differs from the archived time");
    }
    if (archived.facts != event_facts(entry, effects_, *ledger_)) {
      return wrong(
          segment.path, archived.index,
          "the replay gives its events another time, queue or type, or other presence events");
    }
    for (const SessionName& name : archived.names) {
      if (name == ledger_->session_name(name.session)) continue;
      return wrong(segment.path, archived.index,
                   "the replay has another name for session " + to_string(name.session));
    }
  }

  // A segment is finished before the snapshot that follows it, so an archive that ends before a
  // snapshot has lost its end. (On startup the center rewrites the part that its log still has.)
  void find_lost_end() {
    std::vector<std::string> names;
    static_cast<void>(env_.GetChildren(data_ + "/snapshots", &names));
    for (const std::string& name : names) {
      const Lsn index = snapshot_index(name);
      if (index <= report_.last || !find_snapshot(index)) continue;
      wrong(data_ + "/snapshots/" + name, index,
            "the archive ends with entry " + std::to_string(report_.last.value()) +
                ", before this snapshot");
    }
  }

  void finish() {
    find_lost_end();
    if (!ledger_ || trusting_) return;
    const std::string lost = auditor_.disagreement(*ledger_);
    if (!lost.empty()) wrong(segments_.back().path, report_.last, lost);
  }

  leveldb::Env& env_;
  const std::string data_;
  const std::string archive_;
  const OnProgress& progress_;
  std::vector<SegmentInfo> segments_;
  std::optional<Ledger> ledger_;
  Effects effects_;
  // A job of audit_side_by_side() does only one of the two.
  bool replays_ = true;
  bool checks_guarantees_ = true;
  ChainHash began_as_{};
  ChainHash ended_as_{};
  Auditor auditor_;
  bool trusting_ = false;  // The auditor does not know the state before the first segment.
  AuditReport report_;
};

}  // namespace

Result<AuditReport> audit_archive(leveldb::Env& env, const std::string& data,
                                  const OnProgress& progress, const RunJobs& run_jobs) {
  return Audit(env, data, progress).run(run_jobs);
}

}  // namespace baton::center

// RecordWriter: encodes applied entries as segment records and decides which session names each
// record includes.
//
// A name is written when a segment first mentions the session, and again after an attach, which may
// change its name and manager. No state carries over between segments, so each is self-contained
// and a replay reproduces its bytes.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "center/core/command.h"
#include "center/storage/archive/archive_segment.h"

namespace baton::center {

// One applied entry. It does not own the data that it refers to.
struct AppliedEntry {
  Lsn index;
  Term term;
  std::string_view bytes;
  const Entry& entry;  // Decoded from `bytes`.
  const std::vector<Transition>& transitions;
  LedgerTimes times;  // The ledger's times after the entry.
  std::optional<EventFacts> facts = {};
};

class RecordWriter {
 public:
  using NameOf = std::function<SessionName(const SessionId&)>;

  // `name_of` returns a session's name after the entry being written.
  explicit RecordWriter(NameOf name_of) : name_of_(std::move(name_of)) {}

  void begin_segment(std::uint8_t version);
  // Appends the record and returns the hash after it.
  ChainHash append(std::string& out, const ChainHash& before, const AppliedEntry& applied);
  // Returns the names written in the last record.
  [[nodiscard]] const std::vector<SessionName>& names() const { return names_; }
  // Returns this segment's name for a session that the last record mentions.
  [[nodiscard]] SessionName name_of(const SessionId& session) const;

 private:
  void forget_attached(const Entry& entry);
  void name_sessions(const std::vector<Transition>& transitions);

  const NameOf name_of_;
  std::uint8_t version_ = kSegmentVersion;
  std::map<SessionId, SessionName> named_;  // Names written in this segment.
  SessionId last_;  // Saves lookups, since a session's transitions are usually adjacent.
  std::vector<SessionName> names_;
};

}  // namespace baton::center

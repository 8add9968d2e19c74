#include "center/storage/archive/record_writer.h"

#include <variant>

namespace baton::center {

void RecordWriter::begin_segment(std::uint8_t version) {
  version_ = version;
  named_.clear();
  last_ = {};
}

ChainHash RecordWriter::append(std::string& out, const ChainHash& before,
                               const AppliedEntry& applied) {
  names_.clear();
  forget_attached(applied.entry);
  name_sessions(applied.transitions);
  return append_archive_record(
      out, before,
      {applied.index, applied.term, applied.times, applied.bytes, applied.transitions, names_,
       applied.facts ? &*applied.facts : nullptr},
      version_);
}

SessionName RecordWriter::name_of(const SessionId& session) const {
  const auto named = named_.find(session);
  return named == named_.end() ? SessionName{session, {}, {}} : named->second;
}

void RecordWriter::forget_attached(const Entry& entry) {
  for (const Batch& batch : entry.batches) {
    for (const Command& command : batch.commands) {
      const auto* attach = std::get_if<AttachSession>(&command);
      if (attach == nullptr) continue;
      named_.erase(attach->session);
      last_ = {};
    }
  }
}

void RecordWriter::name_sessions(const std::vector<Transition>& transitions) {
  for (const Transition& transition : transitions) {
    if (!transition.session || transition.session == last_) continue;
    last_ = transition.session;
    if (named_.contains(last_)) continue;
    names_.push_back(name_of_(last_));
    named_.emplace(last_, names_.back());
  }
}

}  // namespace baton::center

#include "center/service/change_order.h"

#include <algorithm>

namespace baton::center {
namespace {

constexpr int kRevisionBitsInTerm = 36;

}  // namespace

void ChangeOrder::start(Term term) {
  revision_ = std::uint64_t{term.value()} << kRevisionBitsInTerm;
  forget();
}

Status ChangeOrder::admit(const v1::ChangeStamp& stamp, const Subjects& subjects) {
  if (is_overtaken(stamp, subjects))
    return Status(ErrorCode::kRetryLater, "another change may have overtaken this one");
  if (last_.size() + subjects.size() > kSubjectsMax) forget();
  ++revision_;
  for (const std::uint64_t subject : subjects) last_[subject] = {revision_, stamp.copy()};
  return {};
}

bool ChangeOrder::is_overtaken(const v1::ChangeStamp& stamp, const Subjects& subjects) const {
  if (stamp.copy() == 0) return false;
  if (stamp.revision() < known_since_ || stamp.revision() > revision_) return true;
  return std::ranges::any_of(subjects, [&](std::uint64_t subject) {
    const auto last = last_.find(subject);
    return last != last_.end() && last->second.revision > stamp.revision() &&
           last->second.copy != stamp.copy();
  });
}

void ChangeOrder::forget() {
  last_.clear();
  known_since_ = revision_;
}

}  // namespace baton::center

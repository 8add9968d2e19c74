#include "center/service/replicas/history_check.h"

#include <algorithm>

namespace baton::center {

void HistoryCheck::applied(Lsn index, std::uint64_t hash) {
  last_ = {index, hash};
  if (recent_.empty()) return;
  recent_[index.value() % kRemembered] = last_;
  for (auto& [id, other] : others_) {
    if (!other.ahead || other.ahead->index > index) continue;
    if (other.ahead->index == index) compare(other, *other.ahead, hash);
    other.ahead.reset();
  }
}

void HistoryCheck::heard(const v1::CenterReport& report) {
  if (recent_.empty()) {
    recent_.resize(kRemembered);
    applied(last_.index, last_.hash);
  }
  Other& other = others_[MemberId(report.id())];
  other.agrees_with.assign(report.agrees_with().begin(), report.agrees_with().end());
  other.verified = std::max(other.verified, Lsn(report.verified_index()));
  const Reading theirs{Lsn(report.index()), report.state_hash()};
  const Reading& own = recent_[theirs.index.value() % kRemembered];
  if (theirs.index && own.index == theirs.index) compare(other, theirs, own.hash);
  // An earlier one stays, or a center that lags would never reach any.
  if (theirs.index > last_.index && !other.ahead) other.ahead = theirs;
}

void HistoryCheck::compare(Other& other, const Reading& theirs, std::uint64_t own) {
  if (theirs.index < other.compared_at) return;
  other.compared_at = theirs.index;
  other.agrees = theirs.hash == own;
  if (theirs.hash != own) return;
  other.verified = std::max(other.verified, theirs.index);
  verified_ = std::max(verified_, theirs.index);
}

void HistoryCheck::fill(v1::CenterReport& report) const {
  report.set_index(last_.index.value());
  report.set_state_hash(last_.hash);
  report.set_verified_index(verified_.value());
  for (const auto& [id, other] : others_) {
    if (other.agrees == true) report.add_agrees_with(id.value());
  }
}

void HistoryCheck::forget_all_but(const Configuration& configuration) {
  std::erase_if(others_,
                [&](const auto& other) { return configuration.find(other.first) == nullptr; });
}

// Each of the majority must itself have been found to differ, since what one says of another may be old.
Lsn HistoryCheck::outvoted_at(const Configuration& configuration, MemberId self) const {
  const std::vector<MemberId> voters = configuration.voters();
  for (const auto& [witness, said] : others_) {
    const auto is_with_witness = [&](MemberId voter) {
      const auto other = others_.find(voter);
      return voter != self && other != others_.end() && other->second.agrees == false &&
             (voter == witness || std::ranges::count(said.agrees_with, voter.value()) != 0);
    };
    if (said.agrees == false && static_cast<std::size_t>(std::ranges::count_if(
                                    voters, is_with_witness)) > voters.size() / 2)
      return said.compared_at;
  }
  return {};
}

Lsn HistoryCheck::verified_index(MemberId id) const {
  const auto other = others_.find(id);
  return other == others_.end() ? Lsn() : other->second.verified;
}

}  // namespace baton::center

// HistoryCheck: compares this ledger's state hash with those that the other centers report.
//
// A report is compared when this ledger has the same entry: at once if that was among the last ones, or
// when it gets there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "proto/replica.pb.h"

#include "common/raft/configuration.h"

namespace baton::center {

class HistoryCheck {
 public:
  static constexpr std::size_t kRemembered = 8192;

  // Call it after each entry, and after a jump.
  void applied(Lsn index, std::uint64_t hash);
  void heard(const v1::CenterReport& report);
  // Sets the fields of a report that concern the history.
  void fill(v1::CenterReport& report) const;
  void forget_all_but(const Configuration& configuration);

  // Returns an entry at which a majority of the voters agree on another hash, or 0.
  [[nodiscard]] Lsn outvoted_at(const Configuration& configuration, MemberId self) const;
  // Returns where that member's history was last found equal to another's, by either of them.
  [[nodiscard]] Lsn verified_index(MemberId id) const;
  [[nodiscard]] Lsn verified_index() const { return verified_; }

 private:
  struct Reading {
    Lsn index;
    std::uint64_t hash = 0;
  };
  struct Other {
    std::optional<Reading> ahead;
    std::optional<bool> agrees;
    Lsn compared_at;
    Lsn verified;
    std::vector<std::uint64_t> agrees_with;
  };

  void compare(Other& other, const Reading& theirs, std::uint64_t own);

  Reading last_;
  std::vector<Reading> recent_;  // by index modulo its size; empty until there is a report
  std::map<MemberId, Other> others_;
  Lsn verified_;
};

}  // namespace baton::center

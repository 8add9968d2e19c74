// ChangeOrder: keeps a late copy of an operator's request from undoing what came after it.
//
// A client that gets no answer sends its request again, and the first copy may still arrive. So the
// center counts the changes that it admits, and a copy carries the count that its sender last heard:
// the revision. The copy is refused if one of its subjects has changed since. The refusal gives the
// current revision, with which a sender that still waits tries again. Nobody does so for a late copy.
//
// This needs no entry in the ledger: a center that has forgotten a change refuses every revision
// from before it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>

#include "proto/broker.pb.h"

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/wire/wire_changes.h"

namespace baton::center {

class ChangeOrder {
 public:
  static constexpr std::size_t kSubjectsMax = 65'536;

  // Call this when leadership begins. A term's revisions are above those of all earlier terms.
  void start(Term term);

  // Admits a change, which the caller must propose in the same step, or returns retry_later. A
  // change without a stamp is always admitted. A manager may send the same copy several times.
  Status admit(const v1::ChangeStamp& stamp, const Subjects& subjects);

  // Returns true if admit() would refuse the change.
  [[nodiscard]] bool is_overtaken(const v1::ChangeStamp& stamp, const Subjects& subjects) const;
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

 private:
  struct Change {
    std::uint64_t revision = 0;
    std::uint64_t copy = 0;
  };

  void forget();

  std::uint64_t revision_ = 0;
  std::uint64_t known_since_ = 0;
  std::unordered_map<std::uint64_t, Change> last_;  // by subject; never iterated
};

}  // namespace baton::center

// All that a ledger's snapshot holds, in a form that two ledgers with the same history share.
//
// Their snapshots differ, because a ledger that was restored reuses its free slots in another order. So
// each slot is replaced by the name of what is in it, and items that are stored by slot are sorted.
#pragma once

#include <map>
#include <set>
#include <string>

namespace baton::center {
class Ledger;
}  // namespace baton::center

namespace baton::sim {

using LedgerContents = std::map<int, std::multiset<std::string>>;  // by SnapshotSection

LedgerContents contents_of(const center::Ledger& ledger);

}  // namespace baton::sim

// What a store records about a Raft group, besides the records of its log (batch_log_meta.h), whose
// epoch is the member's term.
//
//   'h' log 'v'   the hard state: member id u64 | voted in term u64 | for member u64 | doubtful u8
//   'h' log 'b'   the base: configuration sized | terms varint | terms: first entry u64, term u64 each
//
// A log that has never had a second member has neither, so earlier releases can open it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "common/raft/configuration.h"
#include "common/storage/leveldb/kv_store.h"

namespace baton {

// What a member must not forget, besides its term and its log (Raft thesis, section 3.8).
struct HardState {
  MemberId self = kFounder;
  Term voted_in{};
  MemberId voted_for{};
  bool doubtful = false;
};

// What the entries up to the owner's snapshot said.
struct GroupBase {
  Configuration configuration;  // empty at a member that has not got any yet
  // The entry at which each term begins. Where the true term is not known, 1 stands for it.
  std::map<Lsn, Term> terms{{Lsn(), Term(1)}};
};

struct GroupRecords {
  HardState hard_state;
  GroupBase base;
};

void put_hard_state(std::uint32_t log, const HardState& hard_state, KvBatch& changes);
void put_group_base(std::uint32_t log, const GroupBase& base, KvBatch& changes);
// Returns nothing if the log has no such records, and data_loss if one is missing or damaged.
Result<std::optional<GroupRecords>> read_group_records(const KvStore& store, std::uint32_t log);

void remove_group_records(std::uint32_t log, KvBatch& changes);
// Calls `visit` for each log that has them, in order.
Status for_each_group(const KvStore& store, const std::function<void(std::uint32_t log)>& visit);

// Makes an empty log that of member `self`. A founder gives the first configuration. Blocks.
Status become_member(KvStore& store, std::uint32_t log, MemberId self,
                     const Configuration& first = {});

}  // namespace baton

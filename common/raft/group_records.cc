#include "common/raft/group_records.h"

#include <string>

#include "common/storage/leveldb/log_record.h"

namespace baton {

void put_hard_state(std::uint32_t log, const HardState& hard_state, KvBatch& changes) {
  std::string body;
  ByteWriter out(body);
  out.u64(hard_state.self.value());
  out.u64(hard_state.voted_in.value());
  out.u64(hard_state.voted_for.value());
  out.u8(hard_state.doubtful ? 1 : 0);
  put_log_record(log, 'v', body, changes);
}

void put_group_base(std::uint32_t log, const GroupBase& base, KvBatch& changes) {
  std::string body;
  ByteWriter out(body);
  out.sized(encode_configuration(base.configuration));
  out.varint(base.terms.size());
  for (const auto& [first, term] : base.terms) {
    out.u64(first.value());
    out.u64(term.value());
  }
  put_log_record(log, 'b', body, changes);
}

Result<std::optional<GroupRecords>> read_group_records(const KvStore& store, std::uint32_t log) {
  GroupRecords records;
  int found = 0;
  BATON_RETURN_IF_ERROR(read_log_record(store, log, 'v', [&](ByteReader& in) {
    ++found;
    records.hard_state = {MemberId(in.u64()), Term(in.u64()), MemberId(in.u64()), in.u8() != 0};
  }));
  std::string configuration;
  BATON_RETURN_IF_ERROR(read_log_record(store, log, 'b', [&](ByteReader& in) {
    ++found;
    configuration = in.sized();
    records.base.terms.clear();
    for (std::uint64_t left = in.varint(); left > 0 && in.ok(); --left) {
      const Lsn first(in.u64());
      records.base.terms[first] = Term(in.u64());
    }
  }));
  if (found == 0) return std::optional<GroupRecords>();
  if (found == 1) {
    return Status(ErrorCode::kDataLoss,
                  "log " + std::to_string(log) + " has lost a bookkeeping record of its group");
  }
  BATON_ASSIGN_OR_RETURN(records.base.configuration, decode_configuration(configuration));
  return std::optional(std::move(records));
}

void remove_group_records(std::uint32_t log, KvBatch& changes) {
  remove_log_records(log, "vb", changes);
}

Status for_each_group(const KvStore& store, const std::function<void(std::uint32_t log)>& visit) {
  return for_each_log_record(store, "v", visit);
}

Status become_member(KvStore& store, std::uint32_t log, MemberId self, const Configuration& first) {
  KvBatch changes;
  put_hard_state(log, {.self = self}, changes);
  put_group_base(log, {.configuration = first}, changes);
  return store.write(changes);
}

}  // namespace baton

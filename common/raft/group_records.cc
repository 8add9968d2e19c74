#include "common/raft/group_records.h"

#include <string>

#include "common/storage/leveldb/log_record.h"

namespace baton {

void put_seat(std::uint32_t log, const Seat& seat, KvBatch& changes) {
  std::string body;
  ByteWriter out(body);
  out.u64(seat.self.value());
  out.u64(seat.voted_in.value());
  out.u64(seat.voted_for.value());
  out.u8(seat.doubtful ? 1 : 0);
  put_log_record(log, 'v', body, changes);
}

void put_group_base(std::uint32_t log, const GroupBase& base, KvBatch& changes) {
  std::string body;
  ByteWriter out(body);
  out.sized(encode_roster(base.roster));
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
    records.seat = {MemberId(in.u64()), Term(in.u64()), MemberId(in.u64()), in.u8() != 0};
  }));
  std::string roster;
  BATON_RETURN_IF_ERROR(read_log_record(store, log, 'b', [&](ByteReader& in) {
    ++found;
    roster = in.sized();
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
  BATON_ASSIGN_OR_RETURN(records.base.roster, decode_roster(roster));
  return std::optional(std::move(records));
}

void remove_group_records(std::uint32_t log, KvBatch& changes) {
  remove_log_records(log, "vb", changes);
}

Status for_each_group(const KvStore& store, const std::function<void(std::uint32_t log)>& visit) {
  return for_each_log_record(store, "v", visit);
}

Status take_seat(KvStore& store, std::uint32_t log, MemberId self, const Roster& first) {
  KvBatch changes;
  put_seat(log, {.self = self}, changes);
  put_group_base(log, {.roster = first}, changes);
  return store.write(changes);
}

}  // namespace baton

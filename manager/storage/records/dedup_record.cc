#include "manager/storage/records/dedup_record.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/bytes.h"
#include "common/base/limits.h"

namespace baton::manager {

bool is_deduplicated(const TaskAttributes& attributes) {
  return attributes.producer && !attributes.waits;
}

void DedupRuns::add(const TaskAttributes& attributes, Offset first, WallTime stored_at,
                    std::span<const std::uint64_t> content_hash) {
  runs_.push_back({attributes.producer, attributes.seq, first, stored_at,
                   static_cast<std::uint32_t>(hashes_.size()),
                   static_cast<std::uint32_t>(content_hash.size())});
  hashes_.insert(hashes_.end(), content_hash.begin(), content_hash.end());
}

void DedupRuns::drop_resolved() {
  std::map<ProducerId, std::uint64_t> highest;
  for (const Run& run : runs_) {
    std::uint64_t& seq = highest[run.producer];
    seq = std::max(seq, run.last_seq());
  }
  std::erase_if(runs_, [&](const Run& run) {
    return highest[run.producer] - run.last_seq() >= kProducerWindow;
  });
}

void DedupRuns::for_each(const std::function<void(const StoredRun&)>& visit) const {
  StoredRun stored;
  for (const Run& run : runs_) {
    stored.first = run.first;
    stored.count = run.count;
    stored.attributes.producer = run.producer;
    stored.attributes.seq = run.seq;
    stored.stored_at = run.stored_at;
    const std::span hashes = hashes_of(run);
    stored.content_hash.assign(hashes.begin(), hashes.end());
    visit(stored);
  }
}

std::string encode_dedup(const DedupRuns& runs) {
  std::vector<ProducerId> producers;
  std::map<ProducerId, std::size_t> index;
  for (const DedupRuns::Run& run : runs.runs_) {
    if (index.try_emplace(run.producer, producers.size()).second) producers.push_back(run.producer);
  }
  std::string body;
  ByteWriter out(body);
  out.varint(producers.size());
  for (const ProducerId& producer : producers) out.uuid(producer);
  out.varint(runs.runs_.size());
  std::uint64_t offset = 0;
  std::int64_t stored_at = 0;
  for (const DedupRuns::Run& run : runs.runs_) {
    out.varint(index.at(run.producer));
    out.varint(run.first.value() - std::exchange(offset, run.first.value()));
    out.varint(run.seq.value());
    out.zigzag(run.stored_at.ms - std::exchange(stored_at, run.stored_at.ms));
    out.varint(run.count);
    for (const std::uint64_t hash : runs.hashes_of(run)) out.u64(hash);
  }
  return body;
}

Result<DedupRuns> decode_dedup(std::string_view body) {
  ByteReader in(body);
  std::vector<ProducerId> producers(in.varint_max(in.remaining() / 16));
  for (ProducerId& producer : producers) producer = ProducerId(in.uuid());
  DedupRuns runs;
  runs.runs_.resize(in.varint_max(in.remaining() / 13));  // a run takes >= 13 bytes
  runs.hashes_.reserve(in.remaining() / 8);
  std::uint64_t offset = 0;
  std::int64_t stored_at = 0;
  for (DedupRuns::Run& run : runs.runs_) {
    const std::uint64_t producer = in.varint();
    if (producer >= producers.size()) in.fail();
    if (!in.ok()) break;
    run.producer = producers[producer];
    run.first = Offset(offset += in.varint());
    run.seq = ProducerSeq(in.varint());
    if (__builtin_add_overflow(stored_at, in.zigzag(), &stored_at)) in.fail();
    run.stored_at.ms = stored_at;
    run.first_hash = static_cast<std::uint32_t>(runs.hashes_.size());
    run.count = static_cast<std::uint32_t>(in.varint_max(in.remaining() / 8));
    for (std::uint32_t task = 0; task < run.count; ++task) runs.hashes_.push_back(in.u64());
  }
  if (!in.at_end()) return Status(ErrorCode::kDataLoss, "a dedup record is malformed");
  return runs;
}

}  // namespace baton::manager

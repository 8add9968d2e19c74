#include "manager/service/produce/produce_request.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/wire/wire_options.h"
#include "common/net/frame.h"
#include "manager/service/wire.h"
#include "manager/storage/records/record_codec.h"

namespace baton::manager {
namespace {

constexpr Duration kProduceTimeoutMax = std::chrono::seconds(60);

Status invalid_produce(const char* why) { return Status(ErrorCode::kInvalidArgument, why); }

Status check_produce(const v1::Produce& wire, std::size_t items) {
  if (items == 0) return invalid_produce("a produce request must have at least one item");
  BATON_RETURN_IF_ERROR(validate_queue_name(wire.queue()));
  const bool named = wire.producer().hi() != 0 || wire.producer().lo() != 0;
  if (named) BATON_RETURN_IF_ERROR(validate_producer_seqs(wire.seq(), items));
  if (wire.moved() && !named) return invalid_produce("a moved request must name its producer");
  if (wire.maybe_at_size() > static_cast<int>(kMaybeAtMax)) {
    return invalid_produce("maybe_at has more than 64 shards");
  }
  for (const std::uint32_t shard : wire.maybe_at()) {
    if (shard == 0 || shard > kShardIdMax)
      return invalid_produce("maybe_at names a shard that cannot exist");
  }
  return {};
}

Status read_options(const v1::Produce& wire, ProduceRequest& request) {
  const auto given = static_cast<std::size_t>(wire.options_size());
  if (given > 1 && given != request.payloads.size()) {
    return invalid_produce("give no options, one set for all items, or one set for each item");
  }
  request.options.clear();
  for (const v1::TaskOptions& options : wire.options()) {
    request.options.push_back(from_wire<TaskOptions>(options));
  }
  if (request.options.empty()) request.options.emplace_back();
  return {};
}

void refuse_invalid_items(const OptionsCheck& check, ProduceRequest& request) {
  request.refused.clear();
  const auto refuse = [&request](std::size_t item, const Status& status) {
    request.refused[item] = refused_item(status);
  };
  const std::size_t items = request.payloads.size();
  for (std::size_t i = 0; i < request.options.size(); ++i) {
    TaskOptions& options = request.options[i];
    const Status status = check(options);
    if (status.ok() && !options.retry_of) continue;
    const bool for_all = request.options.size() == 1;
    for (std::size_t item = for_all ? 0 : i; item < (for_all ? items : i + 1); ++item) {
      if (!status.ok()) {
        refuse(item, status);
      } else if (options.retry_of && !request.payloads[item].empty()) {
        refuse(item, invalid_produce("a copy (retry_of) must have no payload of its own"));
      }
    }
    if (!status.ok()) options = TaskOptions();
  }
}

}  // namespace

std::uint64_t ProduceRequest::bytes() const {
  std::uint64_t sum = payloads.size() * RecordHeader::kBytes;
  for (const std::string_view payload : payloads) sum += payload.size();
  for (const TaskOptions& one : options) sum += one.headers.size();
  return sum;
}

bool ProduceRequest::has_copies() const {
  return std::ranges::any_of(
      options, [](const TaskOptions& one) { return static_cast<bool>(one.retry_of); });
}

Result<std::vector<std::string_view>> cut_produce_payload(const v1::Produce& wire,
                                                          std::string_view payload) {
  BATON_RETURN_IF_ERROR(check_items("length", wire.length_size(), kBatchItemsMax));
  return cut_payload(payload, {wire.length().data(), static_cast<std::size_t>(wire.length_size())});
}

Status read_produce(const v1::Produce& wire, std::vector<std::string_view> payloads,
                    const OptionsCheck& check, ProduceRequest& request) {
  BATON_RETURN_IF_ERROR(check_produce(wire, payloads.size()));
  request.queue = wire.queue();
  request.producer = ProducerId(from_wire(wire.producer()));
  request.seq = ProducerSeq(wire.seq());
  request.resolved_below = ProducerSeq(wire.resolved_below());
  request.moved = wire.moved();
  request.from_handler = wire.from_handler();
  request.maybe_at.clear();
  for (const std::uint32_t shard : wire.maybe_at()) request.maybe_at.emplace_back(shard);
  request.timeout = wire.timeout_ms() == 0
                        ? kProduceTimeoutMax
                        : std::min<Duration>(Millis(wire.timeout_ms()), kProduceTimeoutMax);
  request.payloads = std::move(payloads);
  BATON_RETURN_IF_ERROR(read_options(wire, request));
  refuse_invalid_items(check, request);
  return {};
}

}  // namespace baton::manager

#include "manager/service/produce/known_keys.h"

#include "common/base/hashes/key_hash.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::manager {
namespace {

constexpr Duration kKeysKnownTimeout = std::chrono::seconds(2);
constexpr Duration kKeyKnownFor = std::chrono::seconds(30);  // Longer than a producer's backoff.
constexpr std::size_t kKnownKeysMax = 16'384;
constexpr std::size_t kKeyQueriesMax = 64;

}  // namespace

bool KnownKeys::has(const std::string& queue, const std::string& key) const {
  if (key.empty()) return false;
  const auto known = known_until_.find({queue, key_hash(key)});
  return known != known_until_.end() && known->second > context_.loop.now();
}

void KnownKeys::ask(const ProduceRequest& request) {
  if (queries_ >= kKeyQueriesMax) return;
  v1::ChannelQuery query;
  v1::KeysKnown& asked = *query.mutable_keys_known();
  asked.set_queue(request.queue);
  for (std::size_t item = 0; item < request.payloads.size(); ++item) {
    const std::string& key = request.options_of(item).key;
    if (!key.empty() && !has(request.queue, key)) to_wire(key_hash(key), asked.add_key_hash());
  }
  if (asked.key_hash().empty()) return;
  ++queries_;
  link_.query(query, kKeysKnownTimeout,
              [this, asked](const Status& status, const v1::ChannelAnswer& answer) {
                --queries_;
                if (status.ok()) on_answer(asked, answer.keys_known());
              });
}

void KnownKeys::on_answer(const v1::KeysKnown& asked, const v1::KeysKnownAnswer& answer) {
  // A key that is forgotten too early is only asked about again.
  if (known_until_.size() >= kKnownKeysMax) known_until_.clear();
  for (const std::uint32_t item : answer.item()) {
    if (std::cmp_greater_equal(item, asked.key_hash_size())) return;
    known_until_[{asked.queue(), from_wire(asked.key_hash(static_cast<int>(item)))}] =
        context_.loop.now() + kKeyKnownFor;
  }
}

}  // namespace baton::manager

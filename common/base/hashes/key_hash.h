// key_hash: the 128-bit hash that the ledger stores in place of an idempotency key.
//
// It consists of two independent 64-bit hashes of the key and does not include the queue. It must
// never change, because existing ledgers contain these hashes.
#pragma once

#include <cstdint>
#include <string_view>

#include "common/base/hashes/hash64.h"
#include "common/base/ids.h"

namespace baton {

constexpr Uuid key_hash(std::string_view key) {
  Hash64 high(0x6a09e667f3bcc908U);
  Hash64 low(0xbb67ae8584caa73bU);
  high.add(key);
  low.add(key);
  return {high.value(), low.value()};
}

}  // namespace baton

// The key of a batch that was written at feature level 1: 'b' | log, big-endian | lsn, big-endian.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace baton {

inline std::string batch_key(std::uint32_t log, Lsn lsn) {
  std::string key;
  ByteWriter out(key);
  out.u8('b');
  out.be32(log);
  out.be64(lsn.value());
  return key;
}

}  // namespace baton

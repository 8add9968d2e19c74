// TypeMetrics: what the leading center's metrics say about one type in one queue.
#pragma once

#include <cstdint>

#include "common/base/application_values.h"

namespace baton::center {

struct TypeTotals {
  std::uint64_t created = 0;
  std::uint64_t done = 0;
  std::uint64_t failed = 0;
  std::uint64_t dead = 0;

  void add(const TypeTotals& more) {
    *this = {created + more.created, done + more.done, failed + more.failed, dead + more.dead};
  }
};

struct TypeMetrics {
  client::TypeInfo info;  // Its `total` covers the last five minutes and the present one.
  TypeTotals totals;  // Since this center leads, or since the type got its place if that is later.
};

}  // namespace baton::center

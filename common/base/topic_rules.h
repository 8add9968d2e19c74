// The limits of topics, and the checks that client and manager share.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/catalog_values.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton {

// One write of the catalog removes a topic with all of them.
inline constexpr std::size_t kSubscriptionsMax = kCatalogWriteItemsMax - 1;
inline constexpr std::uint64_t kAheadDefault = 10'000;
inline constexpr std::uint64_t kAheadMax = 100'000'000;
inline constexpr std::uint32_t kPageEventsMax = 4096;
inline constexpr Millis kKeepAgeMin = std::chrono::seconds(1);
inline constexpr Millis kTombstoneLife = std::chrono::hours(24);

// Both return invalid_argument. A topic is named like a new queue.
Status validate_topic_name(std::string_view name);
// An entity is an ordering key: at most 200 bytes of UTF-8.
Status validate_entity(std::string_view entity);

}  // namespace baton

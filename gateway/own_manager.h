// What every door needs in order to be a client of its own manager.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/base/logger.h"
#include "common/base/time.h"
#include "common/net/local_transport.h"

namespace baton {

// The manager that a door is a client of.
struct OwnManager {
  LocalTransport& transport;  // reaches `address` without a socket
  Address address;
  std::uint64_t seed = 0;  // for the door's clients; must not be 0
  std::size_t payload_bytes_max = kPayloadBytesDefaultMax;
  std::function<std::string()> name = [] { return std::string(); };
  // Returns nothing while the manager reaches the center.
  std::function<std::optional<Duration>()> center_away_for = [] { return std::nullopt; };
  std::function<bool()> lacks_shard = [] { return false; };  // for some seconds, with three copies
  std::function<bool()> refuses_tasks = [] { return false; };  // for that or another lasting reason
  std::function<std::vector<std::string>()> others_up = [] { return std::vector<std::string>(); };
  std::function<std::uint64_t()> dropped_writes = [] { return 0; };
  std::string chaos = {};  // the value of `baton dev --chaos`
};

// Keeps the opening and closing of in-process connections out of the log.
class InnerLogger final : public Logger {
 public:
  explicit InnerLogger(Logger& outer) : outer_(outer) {}

  void write(LogLevel level, std::string_view event, std::span<const LogField> fields) override {
    outer_.write(level == LogLevel::kError ? level : LogLevel::kDebug, event, fields);
  }
  [[nodiscard]] bool enabled(LogLevel level) const override { return outer_.enabled(level); }

 private:
  Logger& outer_;
};

}  // namespace baton

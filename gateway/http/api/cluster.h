// Cluster: the clients through which the API reaches its own manager, and so all of Baton.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "client/bearer_claims.h"
#include "client/queue_producers.h"
#include "gateway/http/door.h"

namespace baton::http {

// How long the cluster may take to answer a question.
inline constexpr Duration kAskTimeout = std::chrono::seconds(5);
// How long a caller may ask to be kept waiting.
inline constexpr Millis kWaitMax = std::chrono::minutes(5);

struct NewTask {
  std::string queue;
  std::string payload;
  TaskOptions options;
};

struct Cluster {
  static Result<std::unique_ptr<Cluster>> open(Loop& loop, Logger& logger,
                                               const OwnManager& manager);

  client::Admin& admin() { return main->admin(); }
  void produce(NewTask task, client::ProduceCallback done);

  Loop& loop;
  std::size_t payload_bytes_max;
  std::unique_ptr<Logger> logger;
  std::unique_ptr<client::Client> main = {};
  // An Admin backs off with all its questions when one must be repeated. So payloads and results,
  // whose manager may be away, are asked for apart.
  std::unique_ptr<client::Client> contents = {};
  std::unique_ptr<client::BearerClaims> claims = {};
  // Apart for the same reason: while the center is away, plain tasks are still confirmed.
  std::optional<client::QueueProducers> plain_producers = {};
  std::optional<client::QueueProducers> ledger_producers = {};
  std::size_t event_streams = 0;
};

}  // namespace baton::http

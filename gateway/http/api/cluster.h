// Cluster: the clients through which the API reaches its own manager, and so all of Baton.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/bearer/bearer_claims.h"
#include "client/door/numbered_producer.h"
#include "client/producer/queue_producers.h"
#include "client/topics.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/base/random.h"
#include "gateway/http/door_options.h"

namespace baton::http {

// How long the cluster may take to answer a question.
inline constexpr Duration kAskTimeout = std::chrono::seconds(5);
// The longest wait that a caller may request.
inline constexpr Millis kWaitMax = std::chrono::minutes(5);

struct NewTask {
  std::string queue;
  std::string payload;
  TaskOptions options;

  [[nodiscard]] bool needs_center() const { return options.waits_for_ledger() || options.retry_of; }
};

struct Cluster {
  // Its clients log in as the caller.
  static Result<std::unique_ptr<Cluster>> open(Loop& loop, Logger& logger,
                                               const OwnManager& manager, const Caller& caller,
                                               Random& random);

  client::Admin& admin() { return main->admin(); }
  // Returns unavailable once the center has been away for longer than a question would wait for it.
  // A restart is waited for, but a long outage must not tie up the few connections of a browser.
  [[nodiscard]] Status check_center() const;
  void produce(NewTask task, client::ProduceCallback done);
  void produce(const client::ProducerNumbers& numbers, std::vector<client::NumberedTask> tasks);

  Loop& loop;
  const OwnManager manager;
  const std::string user;  // empty without --auth
  std::unique_ptr<Logger> logger;
  std::unique_ptr<Transport> transport;
  std::unique_ptr<client::Client> main = {};
  // When an Admin retries one query, it delays all of them. Payloads and results may be on a
  // manager that is down, so they have a client of their own.
  std::unique_ptr<client::Client> contents = {};
  // Likewise for the status, which is wanted most while other queries wait for a center.
  std::unique_ptr<client::Client> watcher = {};
  std::unique_ptr<client::BearerClaims> claims = {};
  // Reads of previews.h. Shared with their callbacks, which may come after the cluster is gone.
  std::shared_ptr<std::size_t> previews_open = std::make_shared<std::size_t>(0);
  // Separate producers, so that plain tasks are still confirmed while the center is down.
  std::optional<client::QueueProducers> plain_producers = {};
  std::optional<client::QueueProducers> ledger_producers = {};
  std::unique_ptr<client::NumberedProducer> numbered_producer = {};
  std::unique_ptr<client::Topics> topics = {};
  // Events have longer to be confirmed, and their answers do not wait behind pages.
  std::unique_ptr<client::Topics> publisher = {};
  std::size_t event_streams = 0;
};

}  // namespace baton::http

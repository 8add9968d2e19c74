// Client: a program's connection to a Baton cluster. It creates producers, consumers and event
// readers, and provides the Admin interface.
//
// A Client owns one thread, which does all network I/O and runs all callbacks. Unless its comment
// states otherwise, every method of this library may be called from any thread, also from a
// callback. A callback must not block, because that would stall the whole client.
//
// Code inside Baton that has its own event loop uses client/embedded.h instead.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "client/metrics.h"
#include "common/base/limits.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::client {

class Admin;
class Consumer;
struct ConsumerHandlers;
struct ConsumerOptions;
struct EventHandlers;
struct EventOptions;
class EventReader;
class Producer;
struct ProducerOptions;
class Topics;
struct TopicsOptions;

struct ClientOptions {
  // Manager addresses as HOST:PORT, at least one. The client starts with the first and moves to the
  // next when a manager is unreachable, shuts down, or has lost its connection to the center.
  std::vector<std::string> managers = {"127.0.0.1:7101"};

  // The name shown for this client in claims and logs. If empty, "pid-<process id>" is used.
  std::string name = {};

  // The client gives up on a manager if connecting takes longer than this. After half a second it
  // tries the next manager beside it, and keeps the first that answers.
  Duration connect_timeout = std::chrono::seconds(2);

  // If a connected manager does not answer a request within this time, the client retries the
  // request at the next manager.
  Duration answer_timeout = std::chrono::seconds(10);

  // Seed for ids, jitter and Pick::kRandom; 0 takes a seed from the system. Set it only in
  // simulations, because two clients with the same seed generate the same ids.
  std::uint64_t seed = 0;

  // If not empty, every connection uses TLS, and the manager's certificate must be for the host that
  // `managers` names. The folder has `ca.crt`, and `tls.crt` and `tls.key` to log in with. They are
  // read anew for each connection. If most of `managers` refuse a client and none lets it in, its
  // requests end with unauthenticated.
  std::string tls_dir = {};

  // A secret to log in with, as `baton secret add` prints it, or else the path of a file with one.
  // A regular file is read anew for each connection, so that the secret can be changed without a
  // restart. A secret counts before a certificate, and is sent without TLS only to loopback.
  std::string secret = {};
  std::string secret_file = {};

  // Starts each connection at a random manager: one of `managers`, or another one of their cluster.
  // The others are also used when a manager fails. An address that this client cannot reach delays a
  // connection by at most half a second. BATON_SPREAD=1 in the environment also turns this on.
  bool spread = false;
};

class Client {
 public:
  // Creates a client and starts its thread. Connections are opened on demand, so no manager has to
  // be running yet. Returns invalid_argument if `managers` is empty or has a malformed address, or
  // if the secret or a file in `tls_dir` cannot be used.
  static Result<std::unique_ptr<Client>> open(ClientOptions options);

  // Destroy the client's producers, consumers, topics and readers first.
  virtual ~Client() = default;
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  virtual std::unique_ptr<Producer> make_producer(const ProducerOptions& options) = 0;
  std::unique_ptr<Producer> make_producer();

  // Starts a consumer. Returns invalid_argument if an option is out of range.
  virtual Result<std::unique_ptr<Consumer>> make_consumer(const ConsumerOptions& options,
                                                          ConsumerHandlers handlers) = 0;

  virtual Admin& admin() = 0;

  // Returns the totals since the client was opened, including destroyed producers and consumers.
  [[nodiscard]] virtual ClientMetrics metrics() const = 0;

  // Starts reading the event feed (client/events.h). All readers of a client share one connection.
  // Returns invalid_argument if a filter is malformed, or if options exclude each other.
  virtual Result<std::unique_ptr<EventReader>> read_events(const EventOptions& options,
                                                           EventHandlers handlers);

  // Gives access to topics (client/topics.h), on a connection of its own.
  virtual Result<std::unique_ptr<Topics>> open_topics(const TopicsOptions& options);

 protected:
  Client() = default;
};

}  // namespace baton::client

// The contract between the load driver and the adapter of one system.
//
// An adapter connects in its constructor, which may block. After that it only reacts to its socket,
// and gathers what it has to say into one write. Every failure is a std::runtime_error.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace baton::load {

// What a client tells the driver. A producer's tasks are counted from 0 in the order of publish().
class Observer {
 public:
  virtual ~Observer() = default;
  virtual void confirmed(std::uint64_t first, std::uint64_t count) = 0;
  // The tasks were not stored. The driver publishes them again.
  virtual void refused(std::uint64_t first, std::uint64_t count) = 0;
  virtual void delivered(std::string_view payload) = 0;
  virtual void acked(std::uint64_t count) = 0;
};

struct ClientOptions {
  std::string system;
  std::string address;  // IPv4:PORT
  std::string queue;
  std::size_t queues = 1;  // Baton only: producers take them in turns, a consumer waits on one
  bool consumes = false;
  std::size_t index = 0;   // among the producers, or among the consumers
  std::size_t fetch = 64;  // the most tasks that a consumer holds
  bool runs = true;        // Baton only: use runs if the manager knows them
  // A topic only: event N is about the entity N * stride % entities.
  std::uint64_t entities = 0;
  std::uint64_t stride = 1;
  std::size_t copies = 0;  // NATS only: not a work queue, but a stream with so many replicas
};

// One connection: a producer, or a consumer that acks every task as soon as it was delivered.
class Client {
 public:
  virtual ~Client() = default;
  [[nodiscard]] virtual int socket() const = 0;
  // False while a producer is better off gathering tasks.
  [[nodiscard]] virtual bool may_publish() const { return true; }
  virtual void publish(std::span<const std::string_view> payloads) = 0;
  virtual void start_consuming() = 0;
  virtual void read() = 0;
  // Returns false if the socket did not take everything.
  virtual bool flush() = 0;
  virtual void say_goodbye() {}
};

using Connect = std::unique_ptr<Client>(const ClientOptions& options, Observer& observer);
Connect connect_baton, connect_beanstalkd, connect_nats, connect_postgres, connect_rabbitmq,
    connect_redis, connect_topic;
// Producers publish to a topic, and consumers work on the queue of the same name.
Connect connect_subscription;

}  // namespace baton::load

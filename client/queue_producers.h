// QueueProducers: produces for many callers who must not wait for each other, as those of a door.
//
// A Producer pauses as a whole when a queue is full. Here each queue with tasks under way has a
// producer to itself; only beyond 64 such queues are producers shared.
//
// For embedded clients only, and not installed.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "client/embedded.h"

namespace baton::client {

class QueueProducers {
 public:
  // Loop and client outlive it. `options` are those of each producer; all together hold at most four
  // times the bytes of one.
  QueueProducers(Loop& loop, Client& client, ProducerOptions options)
      : loop_(loop), client_(client), options_(options) {}
  QueueProducers(const QueueProducers&) = delete;
  QueueProducers& operator=(const QueueProducers&) = delete;

  // As Producer::produce with Backpressure::kRefuse. No callback runs after the destructor.
  void produce(std::string queue, std::string payload, TaskOptions options, ProduceCallback done);

 private:
  struct Outlet {
    std::unique_ptr<Producer> producer;
    std::size_t queues = 0;   // that use it now
    MonoTime confirmed_at{};  // the last time
  };
  using Outlets = std::list<Outlet>;
  struct Use {
    Outlets::iterator outlet;
    std::size_t unresolved = 0;
  };
  using Uses = std::map<std::string, Use>;

  Outlets::iterator pick_outlet();
  void resolved(Uses::iterator use, const ProduceOutcome& outcome);

  Loop& loop_;
  Client& client_;
  const ProducerOptions options_;
  Outlets outlets_;
  Uses uses_;              // by queue, while it has tasks without an outcome
  std::size_t bytes_ = 0;  // of those tasks
  const std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace baton::client

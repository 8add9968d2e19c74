// QueueProducers: produces for many independent callers, such as the clients of a door.
//
// One full queue pauses a whole Producer. This class therefore gives each queue with unresolved
// tasks its own producer, and shares producers only beyond 64 such queues.
//
// For embedded clients only. This header is not installed.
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
  // `loop` and `client` must outlive this object. `options` apply to each producer. All producers
  // together hold at most four times `unresolved_bytes_max`.
  QueueProducers(Loop& loop, Client& client, ProducerOptions options)
      : loop_(loop), client_(client), options_(options) {}
  QueueProducers(const QueueProducers&) = delete;
  QueueProducers& operator=(const QueueProducers&) = delete;

  // Like Producer::produce with Backpressure::kRefuse. No callback runs after the destructor.
  void produce(std::string queue, std::string payload, TaskOptions options, ProduceCallback done);

 private:
  struct Outlet {
    std::unique_ptr<Producer> producer;
    std::size_t queues = 0;   // the number of queues that use this producer
    MonoTime confirmed_at{};  // when it last confirmed a task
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
  Uses uses_;              // the queues that have unresolved tasks
  std::size_t bytes_ = 0;  // total payload size of those tasks
  const std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace baton::client

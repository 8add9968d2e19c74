// Publisher: numbers events, and has one request for each topic in flight. Use it only on the loop.
//
// What comes meanwhile shares the next request. So no event can overtake another, wherever a request
// is repeated.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "client/topics.h"
#include "client/topics/topic_engine.h"

namespace baton::client {

struct Publishing {
  std::string topic;
  NewEvent event;
  std::function<void(const PublishOutcome&)> done;
  MonoTime deadline{};
  std::size_t bytes = event.payload.size();
};

class Publisher : public std::enable_shared_from_this<Publisher> {
 public:
  // `on_resolved` gets the payload size of each event, just before its outcome.
  Publisher(TopicEngine& engine, Duration timeout, std::function<void(std::size_t)> on_resolved);

  void add(std::span<Publishing> events);
  // No further callback runs, not even for the answer at hand.
  void shutdown() { stopped_ = true; }

 private:
  struct Lane {
    std::deque<Publishing> waiting;
    bool in_flight = false;
  };

  void send(const std::string& topic);
  void on_answer(const std::string& topic, std::vector<Publishing>& sent,
                 const TopicEngine::Answer& answer);
  void resolve(Publishing& event, const PublishOutcome& outcome);

  TopicEngine& engine_;
  const Duration timeout_;
  const std::function<void(std::size_t)> on_resolved_;
  const Uuid id_ = engine_.environment().random.uuid();
  std::uint64_t next_seq_ = 1;
  std::map<std::string, Lane> lanes_;  // only those that have events
  bool stopped_ = false;
};

}  // namespace baton::client

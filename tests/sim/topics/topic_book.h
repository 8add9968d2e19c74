// TopicBook: what the programs of a run have asked of its topics, and what they were told.
//
// Nobody reads the logs for it. An offset is known once a program was told of its event, so an event
// whose publisher got no answer and that was collected at once stays a hole.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/topics.h"
#include "tests/support/sim_scheduler.h"

namespace baton::sim {

struct Published {
  std::uint64_t publisher = 0;
  client::NewEvent event;
  SimTime asked{};
  client::PublishOutcome outcome{client::ProduceState::kUnknown, {}, {}};
  std::uint64_t offset = 0;  // once it is known
};

// The answer to a get, or a conflict.
struct SeenValue {
  std::string entity;
  std::uint64_t offset = 0;  // 0 if there was no value
  SimTime asked{};
  SimTime answered{};
};

struct Reading {
  struct Batch {
    SimTime at{};
    std::vector<std::uint64_t> offsets;
    std::uint64_t gone = 0;
    std::uint64_t next = 0;
    bool caught_up = false;
  };

  std::string reader;
  client::ReadOptions options;
  SimTime asked{};
  std::vector<Batch> batches{};
};

// A task that the ledger has made of an event. Its steps are public indexes of the ledger, or 0.
struct FedTask {
  std::string queue;
  std::uint64_t offset = 0;
  std::string name;
  std::string type;
  std::uint64_t created = 0;
  std::uint64_t granted = 0;  // first
  bool purged = false;
  bool done = false;
};

// What the operator has asked for.
struct SubscriptionChange {
  std::vector<std::string> match;
  std::optional<client::TopicStart> start;  // unset if the position is kept
  bool purge = false;
  SimTime asked{};
};

// One version of a subscription, as the ledger had it.
struct SubscriptionVersion {
  SubscriptionChange change;
  std::uint64_t version = 0;
  SimTime began_at{};
  std::uint64_t start = 0;
  std::uint64_t lost_before = 0;
  // As last seen:
  std::uint64_t position = 0;
  std::uint64_t lost = 0;
  std::uint64_t ended = 0;  // the index by which it was replaced or deleted
};

struct BookedTopic {
  // Notes that a program was told of this event. Returns what is wrong with that, or "".
  std::string saw(const client::TopicEvent& event, SimTime now);
  std::string place(Published& event, std::uint64_t offset, SimTime now);
  Published& publish(std::uint64_t publisher, client::NewEvent event, SimTime now);
  // Returns the highest offset that anybody was told before this time, or 0.
  [[nodiscard]] std::uint64_t told_before(SimTime time) const;

  std::string name;
  client::TopicSettings settings;  // The limits are never below these.
  bool created = false;
  bool removed = false;  // or about to be
  std::deque<Published> published{};
  std::map<std::string, Published*> by_content{};
  std::map<std::uint64_t, const Published*> log{};
  std::vector<std::pair<SimTime, std::uint64_t>> told{};  // Both rise.
  std::vector<SeenValue> values{};
  std::list<Reading> readings{};
  std::deque<std::pair<TaskId, FedTask>> tasks{};                      // in the ledger's order
  std::map<std::string, std::vector<SubscriptionVersion>> versions{};  // by queue
  std::map<TaskId, std::uint64_t> delivered{};                         // with their offsets
  // At the end of the run, or 0:
  std::uint64_t first = 0;
  std::uint64_t end = 0;
};

struct TopicBook {
  std::deque<BookedTopic> topics;
  bool exact_calendar = false;
  bool has_all_tasks = true;  // or the center has dropped a part of its feed
};

}  // namespace baton::sim

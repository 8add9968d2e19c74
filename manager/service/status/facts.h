// Facts: what is known about the cluster when a report is made, as far as one user may see it.
//
// What the user may not see, and what has not answered, is empty or unset.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "proto/broker.pb.h"
#include "proto/topics.pb.h"

#include "common/base/error_groups.h"
#include "common/base/time.h"

namespace baton::manager::warnings {

// About the manager that makes the report.
struct OwnFacts {
  std::string name{};
  bool refuses_tasks = false;
  std::uint64_t dropped_writes = 0;
};

// The manager reaches no leading center.
struct Outage {
  std::optional<Duration> away_for{};      // Unset if the connection is open, but nothing answers.
  std::size_t centers = 1;                 // How many the manager knows of.
  bool has_seen_center = true;             // If not, there may be more centers than it knows of.
  std::vector<v1::CenterMember> survey{};  // What the centers that it reaches say.
};

struct WatchedTopic {
  v1::TopicInfo info{};
  bool stays_leaderless = false;
  // The queues that could take tasks, but whose subscription lags and does not move.
  std::vector<std::string> stalled{};
};

struct Facts {
  WallTime now{};
  OwnFacts own{};
  std::optional<Outage> outage{};       // If set, nothing below is known.
  Duration back_for = Duration::max();  // For how long the manager has had its center.
  bool sees_all = true;
  bool partial = false;

  v1::CenterInfo center{};
  std::vector<v1::CenterMember> centers{};
  std::vector<v1::ManagerInfo> managers{};
  std::vector<v1::ShardInfo> shards{};
  std::optional<v1::Past> past{};

  std::vector<v1::QueueInfo> queues{};
  bool has_all_queues = false;
  std::vector<v1::ConsumerInfo> workers{};
  bool has_all_workers = false;
  std::vector<v1::TypeInfo> types{};
  std::vector<v1::ScheduleInfo> overdue{};
  std::vector<WatchedTopic> topics{};
  bool has_all_topics = false;
  std::vector<client::ErrorGroup> dead{};  // The largest groups.
  std::size_t more_dead_groups = 0;

  // Returns true if payloads are meant to have other copies, so that they need not wait for their manager.
  [[nodiscard]] bool has_copies() const { return center.replicas() > 1; }
  [[nodiscard]] Millis since(std::int64_t wall_ms) const {
    return Millis(wall_ms < now.ms ? now.ms - wall_ms : 0);
  }
};

}  // namespace baton::manager::warnings

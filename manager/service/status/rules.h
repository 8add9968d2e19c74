// The rules that turn facts into warnings, by subject. They are pure.
//
// No warning promises that other work goes on, since its rule cannot know. None has a task's arguments.
#pragma once

#include <set>
#include <string>

#include "proto/broker.pb.h"

#include "common/base/time.h"
#include "manager/service/status/facts.h"
#include "manager/service/status/findings.h"

namespace baton::manager::warnings {

// A worker that polls over HTTP is not seen between its requests, for up to so long.
inline constexpr Millis kPollPause{10'000};

// daemon_rules.cc: the centers, the managers and their hosts
void warn_of_outage(const Facts& facts, const Outage& outage, Findings& found);
void warn_of_daemons(const Facts& facts, Findings& found);
// Returns the names of the workers for which the warning about a dead host stands too.
std::set<std::string> lost_with_hosts(const Facts& facts);

// cluster_rules.cc: memory, refusals, restores, backups, drains and upgrades
void warn_of_cluster(const Facts& facts, Findings& found);
bool refuses_tasks(const Facts& facts);

// worker_rules.cc: workers, and whether any work is done
void warn_of_workers(const Facts& facts, Findings& found);
bool is_gone(const v1::ConsumerInfo& worker);
bool lacks_workers(const Facts& facts);
// Returns true if a ready task of the queue should have been claimed by now.
bool is_late(const Facts& facts, const v1::QueueInfo& queue);

// work_rules.cc: queues, functions and their tasks
void warn_of_work(const Facts& facts, Findings& found);

// source_rules.cc: topics and schedules
void warn_of_sources(const Facts& facts, Findings& found);

}  // namespace baton::manager::warnings

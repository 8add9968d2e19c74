// ScheduledRuns: asks the center for the runs of schedules that are due, and stores them as marked tasks.
//
// It asks again only when the ledger has decided on the last ones, so a slow manager gets few. What it
// fails to store, the center hands out again. See docs/internals/schedules.md.
#pragma once

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "proto/center.pb.h"

#include "manager/service/center/center_link.h"
#include "manager/service/produce/produce_service.h"
#include "manager/service/service_context.h"

namespace baton::manager {

class ScheduledRuns {
 public:
  // `should_ask` returns true if there are schedules, and this manager can store tasks.
  ScheduledRuns(ServiceContext& context, CenterLink& link, ProduceService& produce,
                std::function<bool()> should_ask)
      : context_(context), link_(link), produce_(produce), should_ask_(std::move(should_ask)) {}

  // Asks the center, unless it is busy. Call it a few times a second.
  void ask();

 private:
  void on_due(const v1::DueRuns& due);
  // REQUIRES: the runs have the same queue and user.
  void store(std::vector<v1::DueRun> runs, MonoTime deadline);

  ServiceContext& context_;
  CenterLink& link_;
  ProduceService& produce_;
  const std::function<bool()> should_ask_;
  bool asking_ = false;
  std::size_t in_flight_ = 0;  // runs and frames of skips that await the ledger's verdict
  v1::DueRunsQuery next_query_;
};

}  // namespace baton::manager

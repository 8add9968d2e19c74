// TypeCoverage: which types the workers and agents of each queue know, at one moment.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "center/core/ledger.h"
#include "center/service/workers/worker_profiles.h"

namespace baton::center {

class TypeCoverage {
 public:
  struct OfQueue {
    std::map<std::string_view, std::uint32_t> workers;  // by type, without those that take any
    std::uint32_t any_type = 0;
    struct OfAgents {
      std::string spelling;
      std::uint32_t agents = 0;
    };
    std::map<std::string, OfAgents> agents;  // by type in lower case
    bool has_stranger = false;  // A consumer without a profile serves it, which may know any type.
  };

  // Looks at every consumer. This object is valid until `profiles` changes.
  TypeCoverage(const Ledger& ledger, WorkerProfiles& profiles, MonoTime now);

  // Returns the number of workers and agents that are known to run the type.
  [[nodiscard]] std::uint32_t workers_of(std::string_view queue, std::string_view type) const;
  // Returns true if it is certain that nobody runs the type.
  [[nodiscard]] bool nobody_knows(std::string_view queue, std::string_view type) const;
  [[nodiscard]] bool has_workers(std::string_view queue) const { return queues_.contains(queue); }
  [[nodiscard]] const auto& queues() const { return queues_; }

 private:
  void add_agents(const Ledger& ledger);
  void add_strangers(const Ledger& ledger, const WorkerProfiles& profiles, MonoTime now);

  std::map<std::string, OfQueue, std::less<>> queues_;
  bool uncertain_ = false;  // Any queue may have a worker of which nothing is known.
};

}  // namespace baton::center

// SimUpgrader: an operator who finalizes a cluster that began at a lower feature level.
#pragma once

#include <chrono>

#include "common/compat/feature_level.h"
#include "tests/sim/cluster/sim_client.h"

namespace baton::sim {

class SimUpgrader final : public SimClient {
 public:
  using SimClient::SimClient;
  ~SimUpgrader() override { shut_down(); }

  [[nodiscard]] bool finished() const { return finished_; }

 private:
  void on_start() override {
    client().admin().finalize(
        std::chrono::seconds(5), [this](const Result<client::CenterInfo>& center) {
          if (!center.ok()) return exit_soon(std::chrono::milliseconds(200));
          finished_ = world_.has_level_6 = true;
          if (!world_.healed) world_.sometimes.happened("upgrade finalized under faults");
          if (center.value().feature_level != level_number(kFeatureLevelNewest))
            world_.fail("finalize succeeded without raising the level");
        });
  }
  void on_gone() override {}

  bool finished_ = false;
};

}  // namespace baton::sim

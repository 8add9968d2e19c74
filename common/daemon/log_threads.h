// LogThreads: the real threads behind a node's LogWorkers.
#pragma once

#include <array>
#include <optional>
#include <utility>

#include "common/base/log_workers.h"
#include "common/net/asio_loop.h"

namespace baton {

class LogThreads {
 public:
  explicit LogThreads(AsioLoop& loop)
      : commits_(loop, "commits"),
        upkeep_(loop, "upkeep"),
        copies_{CopyWorker(loop), CopyWorker(loop), CopyWorker(loop)} {}

  [[nodiscard]] LogWorkers workers() {
    return {&commits_, &upkeep_, {&copies_.at(0), &copies_.at(1), &copies_.at(2)}};
  }

 private:
  // Starts its thread at its first job, because most nodes hold no copies. Use it only on the loop.
  class CopyWorker final : public Worker {
   public:
    explicit CopyWorker(AsioLoop& loop) : loop_(loop) {}

    void run(Closure job, Closure done) override {
      if (!started_) started_.emplace(loop_, "copy-commits");
      started_->run(std::move(job), std::move(done));
    }

   private:
    AsioLoop& loop_;
    std::optional<AsioWorker> started_;
  };

  AsioWorker commits_;
  AsioWorker upkeep_;
  std::array<CopyWorker, 3> copies_;
};

}  // namespace baton

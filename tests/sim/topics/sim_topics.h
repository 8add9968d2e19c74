// SimTopics: all programs of a run that use topics, and the steps in which they end.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/copies/sim_managers.h"
#include "tests/sim/topics/sim_subscribers.h"
#include "tests/sim/topics/sim_topic_operator.h"
#include "tests/sim/topics/sim_topic_user.h"

namespace baton::sim {

class SimTopics {
 public:
  SimTopics(SimWorld& world, const SimCenters& centers, const SimManagers& managers,
            const std::vector<std::string>& addresses);

  // Those that meet faults. The caller starts them.
  [[nodiscard]] std::vector<SimClient*> programs() const;
  void start();
  // Call it after every event.
  void look_after();
  // Lets every reader and subscription reach the end, and then fails the run for what the checkers
  // find. `await` runs the world until its argument holds, or returns false.
  using Await = std::function<bool(const std::function<bool()>&)>;
  void finish(const Await& await);
  [[nodiscard]] const TopicBook& book() const { return book_; }

 private:
  // Returns what does not happen, or "".
  std::string reach_ends(const Await& await);
  [[nodiscard]] bool has_removed_copies() const;
  void count_leaders();

  SimWorld& world_;
  const SimCenters& centers_;
  const SimManagers& managers_;
  TopicBook book_;
  SimTopicOperator operator_;
  SimFeedReader feed_;
  std::vector<std::unique_ptr<SimTopicUser>> users_;
  std::vector<std::unique_ptr<SimSubscriber>> subscribers_;
  std::map<ShardId, SimDaemon*> leaders_;
  SimTime look_at_{0};
  Lsn watched_index_;  // of the ledger that the operator saw last
  bool had_two_leaders_ = false;
  bool finished_ = false;
};

}  // namespace baton::sim

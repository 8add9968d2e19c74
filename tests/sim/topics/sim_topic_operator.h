// SimTopicOperator: creates and removes the run's topics, subscribes and seeks.
//
// It makes one change at a time and waits for the answer however long, so each version that appears
// in the ledger is that of the open change.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/topics.h"
#include "tests/sim/cluster/sim_boot.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/topics/topic_book.h"

namespace baton::sim {

class SimTopicOperator final : public SimClient {
 public:
  SimTopicOperator(SimWorld& world, TopicBook& book, std::vector<std::string> managers);
  ~SimTopicOperator() override { shut_down(); }

  // Books the versions and positions. Call it now and then, and after every event while is_changing().
  void watch(const center::Ledger& ledger);
  [[nodiscard]] bool is_changing() const { return is_changing_; }
  // Returns true once it has made its last change, after the healing.
  [[nodiscard]] bool finished() const { return finished_; }
  // Asks for the topics until each subscription is at the end, then books their bounds.
  void await_ends();
  [[nodiscard]] bool has_ends() const { return has_ends_; }
  [[nodiscard]] const std::string& last_seen() const { return last_seen_; }

 private:
  struct Open {
    BookedTopic* topic = nullptr;
    std::string queue;
    std::optional<SubscriptionChange> change;  // unset for an unsubscribe
    bool took_effect = false;
  };

  void on_start() override;
  void on_gone() override { topics_.reset(); }
  void take_turn();
  void change_subscription(BookedTopic& topic, const std::string& queue);
  // Returns a callback that checks the outcome, calls `then` if it is ok, and plans the next turn.
  client::Topics::Done next(const std::string& what, Closure then = {});
  void watch(const center::Ledger& ledger, BookedTopic& topic, const std::string& queue);
  [[nodiscard]] bool book_ends(const std::vector<client::TopicInfo>& listed);

  TopicBook& book_;
  std::unique_ptr<client::Topics> topics_;
  Open open_;
  std::uint64_t ahead_ = 0;
  bool is_changing_ = false;
  bool finished_ = false;
  bool has_ends_ = false;
  std::string last_seen_;
};

}  // namespace baton::sim

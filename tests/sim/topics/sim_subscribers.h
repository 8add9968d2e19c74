// The programs that meet the tasks of subscriptions: consumers, and a reader of the ledger's feed.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/events.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/topics/topic_book.h"

namespace baton::sim {

inline const std::vector<std::string> kSubscribedQueues{"s0", "s1"};

// Acks every task after a while.
class SimSubscriber final : public SimClient {
 public:
  SimSubscriber(SimWorld& world, TopicBook& book, std::string host,
                std::vector<std::string> managers);
  ~SimSubscriber() override { shut_down(); }

 private:
  void on_start() override;
  void on_gone() override;
  void on_task(const client::Claim& claim);

  TopicBook& book_;
  std::unique_ptr<client::Consumer> consumer_;
  std::map<Token, client::Claim> claims_;
};

// Books each task that the ledger creates, also one that is purged before anybody gets it.
class SimFeedReader final : public SimClient {
 public:
  SimFeedReader(SimWorld& world, TopicBook& book, std::vector<std::string> managers);
  ~SimFeedReader() override { shut_down(); }

  [[nodiscard]] std::uint64_t tasks_open() const { return open_.size(); }
  // It has read the entry with this index, or a part of it.
  [[nodiscard]] std::uint64_t index() const { return index_; }

 private:
  void on_start() override;
  void on_gone() override { reader_.reset(); }
  void on_event(const client::Event& event);

  TopicBook& book_;
  std::unique_ptr<client::EventReader> reader_;
  std::map<TaskId, FedTask*> open_;
  std::uint64_t index_ = 0;
};

}  // namespace baton::sim

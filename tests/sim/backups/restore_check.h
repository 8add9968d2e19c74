// RestoreCheck: a client of a restored cluster, which compares it with the history of the old one.
//
// It finishes every task, and reads every result, topic and inbox. All that was confirmed before the backup
// began must be there. No task may be quarantined, and no token or id of the old cluster may come again.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/topics/topic_book.h"

namespace baton::sim {

struct TakenBackup {
  std::string directory;
  SimTime began{};
  SimTime ended{};
};

class RestoreCheck final : public SimClient {
 public:
  // `topics` may be null.
  RestoreCheck(SimWorld& world, std::vector<std::string> managers, SimWorld& old,
               TakenBackup backup, const TopicBook* topics);
  ~RestoreCheck() override { shut_down(); }

  // Returns the names of what it has not found yet.
  [[nodiscard]] const std::set<std::string>& open() const { return open_; }

 private:
  struct OldTask {
    std::uint64_t content = 0;
    bool promised = false;     // It was confirmed or delivered before the backup began,
    bool acked = false;        // and so was its ack.
    bool may_be_done = false;  // An ack was sent before the backup ended.
    bool ran_again = false;
  };

  void on_start() override;
  void on_gone() override;
  void on_task(const client::Claim& claim);
  void produce_new();
  void look_at(TaskId task);
  void read_result(TaskId task);
  void read_inbox(TaskId task);
  void read_topic(const BookedTopic& topic);
  void on_events(const BookedTopic& topic, const client::TopicBatch& batch);
  void judge_topic(const BookedTopic& topic, const client::TopicInfo& info);
  void fail(TaskId task, const std::string& what);

  SimWorld& old_;
  const TakenBackup backup_;
  const TopicBook* book_;
  std::map<TaskId, OldTask> tasks_;
  Token last_token_;                                     // of the old cluster
  std::map<std::string, std::set<std::uint64_t>> read_;  // offsets, by topic
  std::set<std::string> open_;
  std::set<std::uint64_t> delivered_;  // The contents of the tasks that have run since the restore.
  std::unique_ptr<client::Consumer> consumer_;
  std::unique_ptr<client::Producer> producer_;
  std::unique_ptr<client::Topics> topics_;
  std::vector<std::unique_ptr<client::TopicReader>> readers_;
};

}  // namespace baton::sim

// SimTopicUser: a program that publishes to the run's topics, gets values, and reads.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "client/topics.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/topics/topic_book.h"

namespace baton::sim {

std::vector<std::string> draw_patterns(Random& random);
client::TopicStart draw_start(const BookedTopic& topic, SimTime now, Random& random);
// Fails the run with T1 unless `wrong` is empty.
void expect_of_topic(SimWorld& world, const BookedTopic& topic, const std::string& wrong);

class SimTopicUser final : public SimClient {
 public:
  SimTopicUser(SimWorld& world, TopicBook& book, std::string host,
               std::vector<std::string> managers);
  ~SimTopicUser() override { shut_down(); }

  // After the healing it starts nothing new by itself.
  [[nodiscard]] bool is_answered() const { return open_ == 0; }
  // Publishes one more event, which must be confirmed.
  void publish_last(BookedTopic& topic);
  // Reads everything, and gets each entity's value.
  void read_last(BookedTopic& topic);
  // Returns true if its readers have reached the ends that the book has.
  [[nodiscard]] bool has_read_all() const;

 private:
  struct Reader {
    BookedTopic& topic;
    Reading& reading;
    std::unique_ptr<client::TopicReader> handle{};
  };

  void on_start() override;
  void on_gone() override;
  void take_turn();
  client::NewEvent draw_event(const BookedTopic& topic);
  void publish(BookedTopic& topic, client::NewEvent event);
  void on_published(BookedTopic& topic, Published& event, const client::PublishOutcome& outcome);
  // With `then_write`, it publishes on the condition that the value is still the same.
  void get(BookedTopic& topic, const std::string& entity, bool then_write);
  void read(BookedTopic& topic, const client::ReadOptions& options);
  void on_batch(Reader& reader, const client::TopicBatch& batch);
  void on_refused(std::list<Reader>::iterator reader, const Status& why);
  // Fails the run unless the request was allowed to end like this.
  void expect_passing(const BookedTopic& topic, const std::string& what, const Status& status);

  TopicBook& book_;
  std::unique_ptr<client::Topics> topics_;
  std::list<Reader> readers_;
  std::uint64_t process_ = 0;  // of this life
  std::uint64_t number_ = 0;
  std::uint64_t open_ = 0;
  bool is_last_ = false;  // Every request must succeed.
};

}  // namespace baton::sim

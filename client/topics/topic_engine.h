// TopicEngine: sends requests about topics to the managers, and repeats each until it is answered or
// its time is over. One that fails delays no other. Use it only on the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "proto/topics.pb.h"

#include "client/environment.h"
#include "common/net/request_channel.h"

namespace baton::client {

class TopicEngine : public std::enable_shared_from_this<TopicEngine> {
 public:
  struct Answer {
    Status status;
    bool uncertain = false;      // A try that got no answer may have taken effect, or may yet.
    v1::TopicAnswer head{};      // empty unless `status` is ok
    std::string_view payload{};  // valid during the call
  };
  using Answered = std::function<void(const Answer&)>;

  explicit TopicEngine(Environment& environment)
      : env_(environment), random_(environment.random.fork()) {}

  [[nodiscard]] Environment& environment() const { return env_; }
  // `answered` runs once, never inside this call. Changes are sent one after the other.
  void ask(v1::TopicRequest request, std::string payload, MonoTime deadline, Answered answered);
  // Drops all requests without running their callbacks.
  void shutdown();
  [[nodiscard]] bool is_stopped() const { return stopped_; }

 private:
  struct Question {
    v1::TopicRequest request;
    std::string payload;
    MonoTime asked_at;
    MonoTime deadline;
    Answered answered;
    bool waits = false;  // for the connection, or for earlier changes
    Loop::TimerId timer = 0;
    Duration pause{};
    Status last_error{};
    bool uncertain = false;
  };

  void connect();
  Status on_open(const v1::HelloOk& hello);
  void wake_waiting();
  void try_at(std::uint64_t id, MonoTime time);
  void send(std::uint64_t id);
  void on_answer(std::uint64_t id, const Status& status, const Frame& frame);
  void finish(std::uint64_t id, Answer answer);
  void fail_all(const Status& why);

  Environment& env_;
  Random random_;
  std::unique_ptr<RequestChannel> channel_;  // created for the first request
  std::map<std::uint64_t, Question> questions_;
  std::deque<std::uint64_t> changes_;
  std::uint64_t last_id_ = 0;
  std::uint64_t revision_ = 0;  // the last that the center told
  std::size_t too_old_ = 0;     // managers in a row
  MonoTime opened_at_{};
  MonoTime served_at_{};                           // the last answer that was final
  std::map<std::string, MonoTime> failing_since_;  // by topic, on this connection
  bool stopped_ = false;
};

}  // namespace baton::client

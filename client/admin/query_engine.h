// QueryEngine: sends queries and acts to the managers, and retries them until they are answered or
// time out. Changes of one subject are sent one after the other (wire_changes.h). Use it only on
// the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/environment.h"
#include "common/base/random.h"
#include "common/base/wire/wire_changes.h"
#include "common/net/channel.h"

namespace baton::client {

class QueryEngine : public std::enable_shared_from_this<QueryEngine> {
 public:
  // The status is that of the answer, or the last error after a timeout. `answer` and `payload` are
  // valid only during the call.
  using Answered =
      std::function<void(const Status&, const v1::Answer& answer, std::string_view payload)>;

  explicit QueryEngine(Environment& environment);
  QueryEngine(const QueryEngine&) = delete;
  QueryEngine& operator=(const QueryEngine&) = delete;

  // Receives one outcome per task, in order, or an error if the whole act failed.
  using Acted = std::function<void(const Status&, const std::vector<v1::ActedRun>&)>;

  // `answered` runs once, never inside this call. It gets retry_later if 1,024 requests are already
  // open. Up to 8,192 further waits for tasks use additional connections.
  void ask(v1::Query query, Duration timeout, Answered answered);
  void act(v1::Act act, Duration timeout, Acted acted);
  // Drops all requests without running their callbacks.
  void shutdown();
  [[nodiscard]] const Loop& loop() const { return env_.loop; }

 private:
  struct Question {
    v1::Query query;  // unused if `acted` is set; `act` is sent instead
    v1::Act act;
    Answered answered;
    Acted acted;
    Subjects subjects;
    MonoTime deadline;
    std::uint64_t request = 0;  // the request id, or 0 if not in flight
    MonoTime sent_at;
    Status last_error;
    bool may_have_happened = false;  // an earlier try may have taken effect

    [[nodiscard]] bool waits() const { return query.has_task_wait(); }
  };
  using Questions = std::map<std::uint64_t, Question>;

  QueryEngine& engine_for_wait();
  [[nodiscard]] Status check_features(const Question& question) const;
  void refuse_unsupported();
  void connect();
  void on_frame(const Frame& frame);
  void on_answer(Questions::iterator question, const Frame& frame);
  void on_acted(Questions::iterator question, const Frame& frame);
  // Retries the request if the error is temporary, and fails it otherwise.
  void on_error(Questions::iterator question, Status status);
  void add(Question question);
  void send(Question& question, MonoTime now);
  // Lets the request go out again at once, with the center's revision.
  void restamp(Question& question, std::uint64_t revision);
  void on_closed(const Status& reason);
  void on_timer();
  // Returns false while an older request changes one of the same subjects.
  [[nodiscard]] bool is_first(std::uint64_t number, const Question& question) const;
  void flush();
  void arm();
  void retry(Question& question, Status why);
  void remove(Questions::iterator found);
  void finish(Questions::iterator question, const Status& status, const v1::Answer& answer = {},
              std::string_view payload = {});
  template <class Event>
  void event(Event&& run);

  Environment& env_;
  Random random_;
  std::unique_ptr<Channel> channel_;  // created for the first request
  Questions questions_;               // oldest first
  std::uint64_t next_ = 1;
  std::set<std::pair<std::uint64_t, std::uint64_t>> changes_;  // each subject of each question
  // These engines handle only waits for tasks.
  std::vector<std::shared_ptr<QueryEngine>> wait_engines_;
  PeerFeatures features_;  // of the manager
  bool has_all_features_ = false;
  std::uint64_t revision_ = 0;  // the last that the center told
  int failures_ = 0;            // consecutive temporary errors
  MonoTime pause_until_{};
  bool stopped_ = false;
  int depth_ = 0;
  Loop::TimerId timer_ = 0;
};

}  // namespace baton::client

// QueryService: serves QUERY requests of clients.
//
// It forwards each query to the center, retries for tasks that have not been reported to the ledger
// yet, adds the location of payloads, and fetches results and payloads. Searches go to search/ instead.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "proto/broker.pb.h"
#include "proto/center.pb.h"

#include "common/net/reply.h"
#include "manager/service/center/center_link.h"
#include "manager/service/members.h"
#include "manager/service/peers/record_source.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class QueryService {
 public:
  // Keeps one client from using up the center's capacity for waiting queries.
  static constexpr std::size_t kOpenPerConnectionMax = 1024;

  // Answers a list with `where` in place of the center. See SearchService::list().
  using Search = std::function<void(const v1::TaskList&, const Caller&, Duration timeout,
                                    CenterLink::AnswerDone)>;

  QueryService(ServiceContext& context, ShardLogs& logs, CenterLink& link, RecordSource& records,
               const Members& members, Search search);

  Status on_query(const v1::Query& query, Reply<v1::Answer> reply);
  // After this call, new queries and retries fail with unavailable.
  void drain() { draining_ = true; }

 private:
  struct Question {
    Reply<v1::Answer> reply;
    v1::Query query;
    std::string user;
    MonoTime deadline{};
    Duration pause{};         // The delay before the next retry.
    Loop::TimerId timer = 0;  // Enforces the deadline while a record is fetched.
    bool counted = false;     // Whether open_ includes this question.
    bool answered = false;
  };
  using QuestionPtr = std::shared_ptr<Question>;

  [[nodiscard]] static Status check(const v1::Query& query);
  // Returns not_found if the task's shard is local and has no such offset.
  [[nodiscard]] Status check_task(TaskId task);
  void ask(const QuestionPtr& question);
  void ask_again(const QuestionPtr& question, const Status& why);
  void on_answer(const QuestionPtr& question, const Status& status,
                 const v1::ChannelAnswer& answer);
  void complete(v1::Answer& answer) const;
  void complete(v1::TaskInfo& task) const;
  void complete(v1::CenterInfo& center) const;
  void fetch_result(const QuestionPtr& question, const v1::ChannelAnswer& located);
  void send_result(Question& question, const v1::ChannelAnswer& located,
                   const Result<ResultContent>& found);
  void fetch_payload(const QuestionPtr& question, v1::Answer answer);
  void fetch_notice(const QuestionPtr& question, v1::Answer answer,
                    const v1::ResultPlace& checkpoint);
  void limit_fetch(const QuestionPtr& question);
  void fail(Question& question, const Status& status);
  // Does nothing if the question has already been answered.
  void send(Question& question, v1::Answer answer, std::string_view payload = {});

  ServiceContext& context_;
  ShardLogs& logs_;
  CenterLink& link_;
  RecordSource& records_;
  const Members& members_;
  const Search search_;
  bool draining_ = false;
  std::map<ConnectionId, std::size_t> open_;  // The number of unanswered questions.
};

}  // namespace baton::manager

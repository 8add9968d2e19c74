// Call: one API request as its handler sees it. This file also declares all handlers.
//
// A handler reads its fields and queries the cluster. It either returns an error about the request,
// or returns ok and answers later through the Reply that its callbacks keep.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gateway/http/api/claim_operations.h"
#include "gateway/http/api/cluster.h"
#include "gateway/http/api/fields.h"
#include "gateway/http/exchange.h"

namespace baton::http {

struct Reply {
  Cluster& cluster;  // may be gone once the exchange is over
  ExchangePtr exchange;

  // True if the caller is still there and `status` is ok. Sends an error as the response.
  [[nodiscard]] bool passes(const Status& status) const {
    if (!status.ok()) exchange->refuse({status});
    return !exchange->over();
  }

  // Makes a callback for the client library. It responds with the object that `write(json, value)`
  // fills.
  template <class Write>
  auto with(Write write) const {
    return [reply = *this, write](const auto& result) {
      if (!reply.passes(result.status())) return;
      JsonWriter json;
      write(json, result.value());
      reply.exchange->respond(json.response());
    };
  }

  [[nodiscard]] WallTime now() const { return cluster.loop.wall_now(); }
  // Responds with what `make` returns; see Exchange::aside().
  template <class Make>
  void aside(std::size_t bytes, Make make) const {
    exchange->aside(bytes, std::move(make),
                    [to = exchange](Response made) { to->respond(std::move(made)); });
  }

  [[nodiscard]] std::function<void(const Status&)> with_nothing() const {
    return [reply = *this](const Status& status) {
      if (reply.passes(status)) reply.exchange->respond({204});
    };
  }
};

struct Paging {
  explicit Paging(Fields& fields)
      : limit(fields.number("limit", 1, 1000).value_or(100)), cursor(fields.cursor()) {}

  std::uint32_t limit;
  std::string cursor;
};

struct Call {
  [[nodiscard]] client::Admin& admin() const { return reply.cluster.admin(); }
  [[nodiscard]] client::Topics& topics() const { return *reply.cluster.topics; }
  [[nodiscard]] const Request& request() const { return reply.exchange->request; }
  [[nodiscard]] WallTime now() const { return reply.now(); }

  Reply reply;
  Fields fields = {};
  std::optional<std::vector<std::vector<Field>>> list = {};  // the body, where a route takes a list
  bool has_body = false;
  std::string value = {};  // the body as JSON, where a route takes any value
  // From the path.
  TaskId task = {};
  Token token = {};
  std::string topic = {};
  std::string name =
      {};  // of a queue, manager, agent, entity, exchange, signal, message or schedule
};

// new_tasks.cc
Status create_tasks(Call& call);
Status retry_task(Call& call);
Status run_schedule(Call& call);

// tasks.cc
Status list_tasks(Call& call);
Status show_task(Call& call);
Status show_history(Call& call);
Status explain_task(Call& call);
Status show_result(Call& call);
Status show_payload(Call& call);
Status show_checkpoint(Call& call);
Status show_headers(Call& call);
// Answers with the task and its result.
void reply_with_task(const Reply& reply, const client::TaskInfo& task, bool with_logs);
void reply_with_task_page(const Reply& reply, const Result<client::TaskPage>& page);
// Reads every filter of a list except queue and state.
client::TaskFilter read_filter(Call& call);

// previews.cc
Status list_calls(Call& call);

// task_waits.cc
// Reads "Prefer: wait=30". Returns 0 if it is absent or malformed: RFC 7240 allows no error.
Millis preferred_wait_of(const Request& request);
// Answers with the task once it has ended. Calls `give_up` instead at the deadline, or after an error.
void await_end(const Reply& reply, TaskId task, bool with_logs, MonoTime deadline,
               const Closure& give_up);

// logs.cc
Status show_log(Call& call);
void write_log_pieces(JsonWriter& json, const std::vector<LogPiece>& pieces);
// Calls `done` with the end of the task's log, which is empty if there is none or it cannot be read.
void read_last_lines(const Reply& reply, const client::TaskInfo& task,
                     const std::function<void(std::string)>& done);

// acts.cc
Status delete_task(Call& call);
Status act_on_task(Call& call, TaskAction action);
Status act_on_tasks(Call& call);

// inbox.cc
Status signal_task(Call& call);
Status message_task(Call& call);
Status show_workflow(Call& call);

// dead.cc
Status list_dead(Call& call);
Status list_dead_reasons(Call& call);
Status list_dead_groups(Call& call);
Status act_on_dead(Call& call, TaskAction action);

// claims.cc
Status claim_tasks(Call& call);
Status claim_from_queues(Call& call);
Status take_death_notice(Call& call);
Status operate_on_claim(Call& call, ClaimOperation (*read)(Fields&));
Status complete_claim(Call& call);

// operations.cc
Status run_operations(Call& call);

// queues.cc
Status list_queues(Call& call);
Status show_queue(Call& call);
Status set_queue(Call& call);
Status remove_queue(Call& call);
Status pause_queue(Call& call);
Status resume_queue(Call& call);
Status purge_queue(Call& call);
Status show_past(Call& call);

// schedules.cc
Status list_schedules(Call& call);
Status show_schedule(Call& call);
Status set_schedule(Call& call);
Status change_schedule(Call& call, client::ScheduleAction action);

// topics.cc
Status list_topics(Call& call);
Status show_topic(Call& call);
Status create_topic(Call& call);
Status set_topic(Call& call);
Status remove_topic(Call& call);
Status subscribe_queue(Call& call);
Status unsubscribe_queue(Call& call);
Status seek_subscription(Call& call);

// topic_writes.cc
Status publish_events(Call& call);
Status set_entity(Call& call);
Status delete_entity(Call& call);

// topic_reads.cc
Status read_topic(Call& call);
Status show_entity(Call& call);

// exchanges.cc
Status show_exchanges(Call& call);  // all, or the one in the path

// workers.cc
Status list_workers(Call& call);
Status announce_worker(Call& call);
Status set_worker(Call& call, AgentAction action);
Status migrate_task(Call& call);

// application.cc
Status list_types(Call& call);
Status show_status(Call& call);

// members.cc
void write_problems(JsonWriter& json, const std::vector<std::string>& problems);
Status list_managers(Call& call);
Status remove_manager(Call& call);
Status show_center(Call& call);
Status list_centers(Call& call);
Status list_shards(Call& call);
Status show_audit(Call& call);

// events.cc
Status stream_events(Call& call);
Status list_past_events(Call& call);

}  // namespace baton::http

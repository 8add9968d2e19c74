// Shared set-up for the consumer tests: a recording handler, manager messages and ConsumerWorld.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/client/fake_manager.h"

namespace baton::client {

// Records every call that a consumer makes to its handlers.
class Handler {
 public:
  std::vector<Claim> claims;
  std::vector<Token> superseded;
  std::vector<Token> uncertain;
  std::optional<ConsumerSummary> summary;
  std::vector<OperationResult> answers;

  ConsumerHandlers handlers() {
    return {.on_task = [this](Claim claim) { claims.push_back(std::move(claim)); },
            .on_superseded =
                [this](const Claim& claim) { superseded.push_back(claim.delivery().token); },
            .on_end = [this](const ConsumerSummary& end) { summary = end; },
            .on_uncertain =
                [this](const Claim& claim) { uncertain.push_back(claim.delivery().token); }};
  }
  OperationCallback keep() {
    return [this](const OperationResult& result) { answers.push_back(result); };
  }
};

inline ConsumerOptions options_for(std::size_t concurrency, Millis lease = 30s) {
  ConsumerOptions options;
  options.queues = {"mail"};
  options.concurrency = concurrency;
  options.lease = lease;
  return options;
}

// Accepts the next ATTACH, confirms the tokens in `kept`, and returns the request.
inline Received attach(FakeManager& manager, const std::vector<std::uint64_t>& kept = {}) {
  Received request = manager.expect(v1::ATTACH);
  request.answer(v1::ATTACHED, attached(request, kept));
  return request;
}

inline std::vector<std::uint64_t> held(const Received& attach) {
  const auto message = attach.as<v1::Attach>();
  std::vector<std::uint64_t> tokens(message.held().begin(), message.held().end());
  std::ranges::sort(tokens);
  return tokens;
}

struct Task {
  std::uint64_t number;
  std::uint64_t token;
  std::string payload = "work";
  std::uint32_t line = 1;
  std::uint64_t time_limit_ms = 0;
};

inline void deliver(const Received& to, std::uint64_t conn_epoch, const std::vector<Task>& tasks,
                    Millis lease = 30s) {
  v1::Tasks message;
  message.set_conn_epoch(conn_epoch);
  std::string payload;
  for (const Task& task : tasks) {
    v1::Delivery& delivery = *message.add_delivery();
    delivery.set_number(task.number);
    delivery.set_line(task.line);
    delivery.set_task(1000 + task.token);
    delivery.set_token(task.token);
    delivery.set_attempt(1);
    delivery.set_time_limit_ms(task.time_limit_ms);
    delivery.set_lease_ms(static_cast<std::uint32_t>(lease.count()));
    delivery.set_length(static_cast<std::uint32_t>(task.payload.size()));
    payload += task.payload;
  }
  to.push(v1::TASKS, message, payload);
}

inline std::uint64_t total(const Received& demand) { return demand.as<v1::Demand>().total(); }

// Waits for the next OPERATIONS request, answers it with `code` and returns its first operation.
inline v1::Operation answer_operation(FakeManager& manager, v1::ErrorCode code = v1::OK,
                                      std::string* payload = nullptr) {
  const Received operations = manager.expect(v1::OPERATIONS);
  if (payload != nullptr) *payload = operations.payload;
  operations.answer(v1::OPERATIONS_DONE, done(operations, code));
  return operations.as<v1::Operations>().operation(0);
}

// A ClientWorld with one consumer. A test calls one of the three start functions.
class ConsumerWorld : public ClientWorld {
 public:
  using ClientWorld::ClientWorld;

  void start(const ConsumerOptions& options = options_for(1)) {
    auto made = client().make_consumer(options, handler.handlers());
    REQUIRE(made.ok());
    consumer = std::move(made).value();
  }
  // Also accepts the consumer's ATTACH at the first manager.
  void start_attached(const ConsumerOptions& options = options_for(1)) {
    start(options);
    greeted = attach(manager());
  }
  // Also takes the first DEMAND, delivers a task with token 71 and waits until the handler has it.
  void start_with_task(const ConsumerOptions& options = options_for(1)) {
    start_attached(options);
    manager().expect(v1::DEMAND);
    deliver(greeted, 1, {{1, 71}}, options.lease);
    await_claims(1);
  }

  [[nodiscard]] const Claim& claim(std::size_t index = 0) const { return handler.claims.at(index); }
  void await_claims(std::size_t count) {
    run_until([&] { return handler.claims.size() == count; });
  }
  void await_answers(std::size_t count) {
    run_until([&] { return handler.answers.size() == count; });
  }
  void await_end(Duration limit = 10s) {
    run_until([&] { return handler.summary.has_value(); }, limit);
  }

  Handler handler;
  std::unique_ptr<Consumer> consumer;
  Received greeted;  // the accepted ATTACH; tasks are delivered on its connection
};

}  // namespace baton::client

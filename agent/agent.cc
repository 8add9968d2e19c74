#include "agent/agent.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "agent/attempt.h"
#include "agent/exec/claim_words.h"
#include "common/base/status_macros.h"

namespace baton::agent {
namespace {

// How long to wait for the answers to the last operations. A result that is not delivered means
// that its task runs again, so a drain outwaits a restart of the center.
constexpr Duration kDrainPatience = std::chrono::minutes(5);
constexpr Duration kEndPatience = std::chrono::seconds(2);

}  // namespace

Agent::Agent(AgentContext context, AgentOptions options, AgentEvents events)
    : context_(context),
      options_(std::move(options)),
      events_(std::move(events)),
      result_limits_(context.loop, context.client.admin()),
      overload_(options_.overload_at) {}

Agent::~Agent() = default;

Status Agent::start() {
  client::ConsumerOptions consumer;
  consumer.queues = options_.queues;
  consumer.lease = kAgentLease;
  consumer.concurrency = options_.profile.slots;
  consumer.cut_off = CutOff::kFinish;
  consumer.agent = options_.profile;

  client::ConsumerHandlers handlers;
  handlers.on_task = [this](client::Claim claim) { on_task(std::move(claim)); };
  handlers.on_superseded = [this](const client::Claim& claim) {
    context_.logger.warn("claim lost",
                         {kv("task", claim.delivery().task), kv("cause", exec::cause_of(claim))});
    const auto found = attempts_.find(claim.delivery().token);
    if (found != attempts_.end()) found->second->abandon();
  };
  handlers.on_end = [this](const client::ConsumerSummary& summary) {
    if (summary.end == client::ConsumerEnd::kRefused && !attempts_.empty()) {
      refusal_ = summary.status;
      context_.logger.error("refused, stopping the tasks",
                            {kv("running", running()), kv("reason", refusal_)});
      for (const auto& [token, attempt] : attempts_) attempt->abandon();
    } else if (events_.on_end) {
      events_.on_end(summary.status);
    }
  };
  handlers.on_cut_off = [this](const Status& why) {
    context_.logger.warn("not connected, still trying",
                         {kv("reason", why.ok() ? "no answer" : why.message())});
  };
  handlers.on_retrying = [this](const Status& why) {
    context_.logger.warn("request refused, still trying", {kv("reason", why.message())});
  };
  handlers.on_uncertain = [this](const client::Claim& claim) {
    context_.logger.warn("lease not renewed, task keeps running",
                         {kv("task", claim.delivery().task)});
  };
  handlers.measure_load = [this] { return measure_load(); };
  handlers.on_orders = [this](const AgentOrders& orders) { on_orders(orders); };
  BATON_ASSIGN_OR_RETURN(consumer_, context_.client.make_consumer(consumer, std::move(handlers)));
  return {};
}

void Agent::drain() {
  stopping_ = true;
  consumer_->stop(client::Consumer::StopMode::kFinish, kDrainPatience);
}

void Agent::end() {
  stopping_ = true;
  consumer_->stop(client::Consumer::StopMode::kFinish, kEndPatience);
  for (const auto& [token, attempt] : attempts_) attempt->abandon();
}

void Agent::on_task(client::Claim claim) {
  if (stopping_ || claim.superseded()) return claim.release(false);
  const Token token = claim.delivery().token;
  const auto attempt =
      std::make_shared<Attempt>(Attempt::Context{context_.loop, context_.logger, options_, events_,
                                                 result_limits_, context_.client.admin()},
                                std::move(claim), [this, token] { on_over(token); });
  attempts_.emplace(token, attempt);
  attempt->start(context_.machine);
}

void Agent::on_over(Token token) {
  attempts_.erase(token);
  if (attempts_.empty() && !refusal_.ok() && events_.on_end) events_.on_end(refusal_);
}

// The ledger itself keeps tasks away from an agent that is drained or overloaded, and chooses those
// that it should hand over.
void Agent::on_orders(const AgentOrders& orders) {
  if (!std::exchange(ready_, true) && events_.on_ready) events_.on_ready();
  if (orders.draining != orders_.draining || orders.overloaded != orders_.overloaded) {
    const char* state = orders.draining     ? "draining"
                        : orders.overloaded ? "overloaded"
                                            : "recovered";
    context_.logger.info("state set by an operator", {kv("state", state)});
  }
  orders_ = orders;
  for (const auto& [token, attempt] : attempts_)
    attempt->want_hand_over(std::ranges::count(orders.hand_over, token) > 0);
}

AgentLoad Agent::measure_load() {
  const MachineLoad load = context_.machine.load();
  if (overload_.observe(load, context_.loop.now())) {
    context_.logger.info(
        overload_.overloaded() ? "overloaded" : "recovered",
        {kv("cpu_percent", load.cpu_percent), kv("memory_percent", load.memory_percent)});
  }
  const auto busy = static_cast<std::uint32_t>(running());
  return {.cpu_percent = load.cpu_percent,
          .memory_percent = load.memory_percent,
          .running = busy,
          .free_slots = options_.profile.slots - busy,
          .overloaded = overload_.overloaded(),
          .draining = stopping_};
}

}  // namespace baton::agent

#include "gateway/http/api/cluster.h"

#include "common/base/text/duration_text.h"

namespace baton::http {
namespace {

// The ledger compares only the payload of a duplicate. This also compares type and name, as long as
// the first task is kept.
client::ProduceCallback comparing_titles(client::Admin& admin, const TaskOptions& options,
                                         client::ProduceCallback done) {
  return [&admin, type = options.type, name = options.name,
          done = std::move(done)](const client::ProduceOutcome& outcome) {
    if (!outcome.duplicate) return done(outcome);
    admin.task(outcome.task, kAskTimeout, [=](const Result<client::TaskInfo>& first) {
      const bool kept = first.ok() && !first.value().queue.empty();
      if (!kept || (first.value().type == type && first.value().name == name)) return done(outcome);
      done({client::ProduceState::kFailed,
            TaskId(),
            {ErrorCode::kConflict, "the key names task " + to_string(outcome.task) +
                                       ", which has another taskType or taskName"}});
    });
  };
}

}  // namespace

Result<std::unique_ptr<Cluster>> Cluster::open(Loop& loop, Logger& logger,
                                               const OwnManager& manager, const Caller& caller,
                                               Random& random) {
  const auto options = [&] {
    return client::ClientOptions{
        .managers = {manager.address.to_string()}, .name = "http", .seed = random.next() | 1};
  };
  std::unique_ptr<Cluster> cluster(new Cluster{loop, manager, caller.user,
                                               std::make_unique<InnerLogger>(logger),
                                               manager.transport.showing(caller.shown)});
  const client::EmbeddedContext context{loop, *cluster->transport, *cluster->logger};
  BATON_ASSIGN_OR_RETURN(cluster->main, client::open_embedded(context, options()));
  BATON_ASSIGN_OR_RETURN(cluster->contents, client::open_embedded(context, options()));
  BATON_ASSIGN_OR_RETURN(cluster->claims, client::open_bearer_claims(context, options()));
  const client::ProducerOptions each{.timeout = std::chrono::seconds(10),
                                     .unresolved_items_max = 65'536};
  cluster->plain_producers.emplace(loop, *cluster->main, each);
  cluster->ledger_producers.emplace(loop, *cluster->main, each);
  BATON_ASSIGN_OR_RETURN(cluster->topics, cluster->main->open_topics({.timeout = kAskTimeout}));
  const client::TopicsOptions publishing{.timeout = each.timeout,
                                         .unresolved_items_max = each.unresolved_items_max};
  BATON_ASSIGN_OR_RETURN(cluster->publisher, cluster->main->open_topics(publishing));
  cluster->numbered_producer = client::NumberedProducer::open(
      context, {manager.address, manager.payload_bytes_max, each.timeout, random.next()});
  BATON_ASSIGN_OR_RETURN(cluster->watcher, client::open_embedded(context, options()));
  return cluster;
}

Status Cluster::check_center() const {
  const Duration away = manager.center_away_for().value_or(Duration(0));
  if (away < kAskTimeout) return {};
  return {ErrorCode::kUnavailable,
          "the center cannot be reached; it has been away for " +
              to_text(std::chrono::floor<std::chrono::seconds>(away)),
          ErrorCause::kCenterUnreachable};
}

void Cluster::produce(NewTask task, client::ProduceCallback done) {
  if (!task.options.key.empty() && !task.options.retry_of)
    done = comparing_titles(admin(), task.options, std::move(done));
  const bool needs_center = task.needs_center();
  (needs_center ? ledger_producers : plain_producers)
      ->produce(std::move(task.queue), std::move(task.payload), std::move(task.options),
                std::move(done));
}

void Cluster::produce(const client::ProducerNumbers& numbers,
                      std::vector<client::NumberedTask> tasks) {
  for (client::NumberedTask& task : tasks) {
    if (!task.options.key.empty())
      task.done = comparing_titles(admin(), task.options, std::move(task.done));
  }
  numbered_producer->produce(numbers, std::move(tasks));
}

}  // namespace baton::http

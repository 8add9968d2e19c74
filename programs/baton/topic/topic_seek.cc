// baton topic seek: moves a subscription, and deals with the dead and held tasks of its queue.
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "programs/baton/kit/task_ids.h"
#include "programs/baton/topic/topic_kit.h"

namespace baton::commands {
namespace {

struct SeekFlags {
  std::string topic;
  std::string queue;
  std::string to;
  bool purge = false;
  bool discard_dead = false;
};

// The old tasks are listed before the seek, so that no task of the replay is among them. They are
// ended after it, so that the tasks behind them are purged before they can run.
class Seeker {
 public:
  Seeker(Query& query, client::Topics& topics, const SeekFlags& flags)
      : query_(query), topics_(topics), flags_(flags) {}

  void start() { flags_.discard_dead ? list(client::TaskState::kDead) : seek(); }

 private:
  void list(client::TaskState state) {
    read(state, query_.own(make_listed_ids(query_.loop(), query_.admin(), {flags_.queue, state, {}},
                                           query_.timeout())));
  }

  void read(client::TaskState state, TaskIds& ids) {
    ids.next(1000, [this, state, &ids](Result<std::vector<TaskId>> page) {
      const bool are_dead = state == client::TaskState::kDead;
      if (page.status().code() == ErrorCode::kNotFound) return seek();  // It has never had a task.
      if (!page.ok()) return query_.fail(page.status());
      if (page.value().empty()) return are_dead ? list(client::TaskState::kHeld) : seek();
      old_.emplace_back(are_dead ? TaskAction::kDiscard : TaskAction::kCancel,
                        std::move(page).value());
      read(state, ids);
    });
  }

  void seek() {
    const client::TopicStart to =
        client::parse_topic_start(flags_.to, query_.loop().wall_now()).value();
    topics_.seek(flags_.topic, flags_.queue, to, flags_.purge, [this](const Status& status) {
      if (!status.ok()) return query_.fail(status);
      print_message("topic " + flags_.topic + ": queue " + flags_.queue + " moved");
      end_old_tasks();
    });
  }

  void end_old_tasks() {
    if (old_.empty()) return report();
    auto [action, tasks] = std::move(old_.front());
    old_.pop_front();
    query_.admin().act(action, std::move(tasks), "its subscription was moved", query_.timeout(),
                       [this](const Result<std::vector<client::ActOutcome>>& acted) {
                         if (!acted.ok()) return query_.fail(acted.status());
                         for (const client::ActOutcome& one : acted.value()) {
                           if (is_retriable(one.status.code())) return query_.fail(one.status);
                           ended_ += one.status.ok() ? 1 : 0;
                         }
                         end_old_tasks();
                       });
  }

  void report() {
    if (ended_ > 0)
      print_message("queue " + flags_.queue +
                    ": dead and held tasks discarded: " + std::to_string(ended_));
    query_.admin().show_queue(
        flags_.queue, query_.timeout(), [this](const Result<client::QueueDetail>& shown) {
          const client::QueueInfo queue = shown.ok() ? shown.value().info : client::QueueInfo();
          if (queue.dead + queue.held > 0) {
            print_message("warning: queue " + flags_.queue + " still has " +
                          std::to_string(queue.dead) + " dead and " + std::to_string(queue.held) +
                          " held tasks. They may block the replay of their entities, and falsify "
                          "it if they run again. To end them, seek with --purge --discard-dead");
          }
          query_.finish();
        });
  }

  Query& query_;
  client::Topics& topics_;
  const SeekFlags& flags_;
  std::deque<std::pair<TaskAction, std::vector<TaskId>>> old_;
  std::uint64_t ended_ = 0;
};

}  // namespace

void add_subscribed_queue(CLI::App& command, std::string& queue) {
  command.add_option("-q,--queue", queue, "the subscription's queue")
      ->required()
      ->check([](const std::string& name) { return validate_new_queue_name(name).message(); });
}

void add_topic_seek(Program& program, CLI::App& noun) {
  const auto flags = std::make_shared<SeekFlags>();
  Program::CommandSpec spec{
      .name = "seek",
      .summary = "Move a subscription, to replay events or to skip them. Running tasks finish.",
      .examples =
          "  baton topic seek prices -q cache --to first --purge --discard-dead\n"
          "  baton topic seek orders -q billing --to 2026-12-24T18:00:00Z"};
  spec.formats = {};
  spec.timeout_default = kTopicChangeTimeout;
  CLI::App& seek = program.add_command(noun, spec, [flags](CommonOptions common) {
    return run_topics(std::move(common), [&](Query& query, client::Topics& topics) {
      query.own(std::make_unique<Seeker>(query, topics, *flags)).start();
    });
  });
  add_topic_name(seek, flags->topic);
  add_subscribed_queue(seek, flags->queue);
  add_start_flag(seek, "--to", flags->to, "where to go on")->required();
  seek.add_flag(
      "--purge", flags->purge,
      "cancel all tasks that wait in the queue, also those of other topics and producers");
  seek.add_flag(
      "--discard-dead", flags->discard_dead,
      "end all dead and held tasks of the queue, which could block or falsify the replay");
}

}  // namespace baton::commands

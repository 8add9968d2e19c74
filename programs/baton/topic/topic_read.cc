// baton topic read | get
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "common/daemon/flags.h"
#include "programs/baton/topic/topic_kit.h"
#include "programs/baton/topic/topic_printer.h"

namespace baton::commands {

void add_topic_read(Program& program, CLI::App& noun) {
  const auto flags = std::make_shared<TopicReadFlags>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "read",
       .summary =
           "Print a topic's events in order: offset, subject, entity and payload, with tabs "
           "between them.\n"
           "Reading an entity topic from `first` skips values that have already been replaced.",
       .examples = "  baton topic read orders --match 'orders.*.paid' --from 1h\n  baton topic "
                   "read orders --from end -f\n  baton topic read prices -o jsonl | jq .payload",
       .formats = {"table", "jsonl"}},
      [flags](CommonOptions common) { return print_topic(std::move(common), *flags); });
  add_topic_name(command, flags->topic);
  add_start_flag(command, "--from", flags->from, "where to begin")->capture_default_str();
  add_match_flag(command, flags->match);
  add_count_flag(command, "-n,--count", flags->count, "stop after this many events")
      ->default_str("");
  command.add_flag("-f,--follow", flags->follow,
                   "keep waiting for new events, even across failovers");
}

void add_topic_get(Program& program, CLI::App& noun) {
  struct Flags {
    std::string topic;
    std::string entity;
    bool raw = false;
  };
  const auto flags = std::make_shared<Flags>();
  const auto print = [flags](Query& query, const Result<std::optional<client::TopicEvent>>& found) {
    if (!found.ok()) return query.fail(found.status());
    const std::optional<client::TopicEvent>& event = found.value();
    if (!event)
      return query.fail({ErrorCode::kNotFound, "entity '" + flags->entity + "' has no value"});
    query.out().write(flags->raw ? event->payload : topic_event_line(*event, query.format()));
    query.finish();
  };
  CLI::App& command = program.add_command(
      noun,
      {.name = "get",
       .summary = "Print the newest event of an entity, as `read` does. The value is never stale.",
       .examples = "  baton topic get prices sku-17 --raw\n  baton topic get prices sku-17 -o json "
                   "| jq .offset"},
      [flags, print](CommonOptions common) {
        return run_topics(std::move(common), [&](Query& query, client::Topics& topics) {
          topics.get(flags->topic, flags->entity, [&](const auto& found) { print(query, found); });
        });
      });
  add_topic_name(command, flags->topic);
  command.add_option("ID", flags->entity, "the entity")->required()->check(entity_problem);
  command.add_flag("--raw", flags->raw, "print only the payload, byte for byte");
}

}  // namespace baton::commands

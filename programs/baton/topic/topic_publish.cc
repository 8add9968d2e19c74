// baton topic publish | delete
#include <memory>
#include <string>
#include <utility>

#include "common/base/messages.h"
#include "common/base/text/plain_text.h"
#include "programs/baton/topic/publish_run.h"
#include "programs/baton/topic/topic_kit.h"

namespace baton::commands {
namespace {

void add_event_flags(CLI::App& command, client::NewEvent& event) {
  command
      .add_option("--subject", event.subject,
                  "the subject: words separated by dots, such as orders.eu.paid")
      ->type_name("S")
      ->check([](const std::string& text) { return validate_subject(text).message(); });
  const auto set_condition = [&event](const std::string& text) {
    const auto offset = parse_integer<std::uint64_t>(text);
    if (!offset) throw CLI::ValidationError("--if-offset", "'" + text + "' is not an offset, or 0");
    event.if_offset = Offset(*offset);
  };
  command
      .add_option_function<std::string>(
          "--if-offset", set_condition,
          "only if the entity's current value has this offset; 0: only if it has no value")
      ->type_name("N");
}

}  // namespace

void add_topic_publish(Program& program, CLI::App& noun) {
  const auto flags = std::make_shared<PublishFlags>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "publish",
       .summary = "Add events to a topic, one per line or one per file. Prints each event's "
                  "offset, in input\norder, once the event is durable.",
       .examples = "  echo '{\"sum\": 42}' | baton topic publish orders --subject orders.eu.paid\n"
                   "  echo 9.90 | baton topic publish prices --entity sku-17 --if-offset 41\n"
                   "  baton topic read old -o jsonl | baton topic publish new --json-lines",
       .timeout_default = std::chrono::seconds(60),
       .formats = {"table", "jsonl"}},
      [flags](CommonOptions common) {
        TaskInput& input = flags->input;
        if (input.to_line && *input.to_line < input.from_line)
          return usage_error("topic publish", "--to-line is before --from-line");
        if (input.paths.empty()) input.paths.emplace_back("-");
        if (flags->whole_files) input.form = TaskForm::kFiles;
        if (flags->exact_lines) input.lines = LineForm::kExact;
        return run_publish(std::move(common), *flags);
      });
  flags->command = &command;
  add_topic_name(command, flags->topic);
  command.add_option("FILE", flags->input.paths,
                     "files to read (default: standard input, also written as -)");
  command
      .add_option(
          "--entity", flags->event.entity,
          "id of the thing that the events are about; it becomes the ordering key of their tasks")
      ->type_name("ID")
      ->check(entity_problem);
  add_event_flags(command, flags->event);
  CLI::Option* whole = command.add_flag("--file-per-event,--file-per-task", flags->whole_files,
                                        "each file is one event, byte for byte");
  command
      .add_flag("--json-lines", flags->json_lines,
                "each line is {\"payload\": TEXT} or {\"payload_base64\": BASE64}, and may "
                "have\nsubject, entity, if_offset, or \"deleted\": true in place of a payload")
      ->excludes(whole);
  command
      .add_flag("--exact-lines", flags->exact_lines,
                "keep all bytes between newlines, as for `produce`")
      ->excludes(whole);
  add_range_flags(command, flags->input, *whole);
}

void add_topic_delete(Program& program, CLI::App& noun) {
  const auto flags = std::make_shared<PublishFlags>();
  flags->event.deleted = true;
  CLI::App& command = program.add_command(
      noun,
      {.name = "delete",
       .summary = "Delete an entity's value by publishing a tombstone, which is kept for a day.\n"
                  "Prints the tombstone's offset.",
       .examples = "  baton topic delete prices sku-17",
       .timeout_default = std::chrono::seconds(60)},
      [flags](CommonOptions common) {
        return run_topics(std::move(common), [&](Query& query, client::Topics& topics) {
          topics.publish(flags->topic, flags->event, [&](const client::PublishOutcome& outcome) {
            if (outcome.state == client::ProduceState::kUnknown) {
              print_error("outcome unknown: it may or may not be deleted");
              return query.fail(as_unknown(outcome.status));
            }
            if (!outcome.confirmed()) return query.fail(outcome.status);
            query.out().write(published_line(flags->topic, outcome.offset, query.format()));
            query.finish();
          });
        });
      });
  add_topic_name(command, flags->topic);
  command.add_option("ID", flags->event.entity, "the entity")->required()->check(entity_problem);
  add_event_flags(command, flags->event);
}

}  // namespace baton::commands

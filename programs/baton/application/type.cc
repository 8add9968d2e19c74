// baton type ls | show

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "common/base/messages.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/time_text.h"
#include "programs/baton/application/type_rows.h"
#include "programs/baton/kit/list_flags.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"
#include "programs/baton/kit/short_text.h"

namespace baton::commands {
namespace {

WallTime start_of_step(const client::TypePage& page, const client::TypeInfo& type,
                       std::size_t step) {
  const auto later = static_cast<std::int64_t>(type.steps.size() - 1 - step);
  return {page.end.ms - page.last_step.count() - later * page.step.count()};
}

void print_types_as_json(Query& query, const client::TypePage& page, bool with_steps) {
  RowWriter rows(query.out(), query.format(), {});
  for (const client::TypeInfo& type : page.types) {
    Json json = type_json(type, page.end);
    if (with_steps) json["steps"] = Json::array();
    for (std::size_t i = 0; i < type.steps.size(); ++i) {
      json["steps"].push_back({{"from", rfc3339(start_of_step(page, type, i).ms)}});
      json["steps"].back().update(figures_json(type.steps[i]));
    }
    rows.add(json);
  }
  rows.finish();
}

// Leaves out the steps in which nothing happened. The bar is the 95th percentile of the running time.
void print_type_steps(Output& out, const client::TypePage& page, const client::TypeInfo& type) {
  constexpr std::int64_t kBarColumns = 20;
  Millis slowest(1);
  for (const client::TypeFigures& step : type.steps)
    slowest = std::max(slowest, step.run_p95.value_or(Millis(0)));
  RowWriter rows(out, OutputFormat::kTable,
                 {{"from", "FROM"},
                  {"created", "CREATED"},
                  {"done", "DONE"},
                  {"failed", "FAILED"},
                  {"dead", "DEAD"},
                  {"wait", "WAIT_P50/95"},
                  {"run", "RUN_P50/95"},
                  {.key = "bar", .title = "RUN_P95", .is_minor = true}});
  for (std::size_t i = 0; i < type.steps.size(); ++i) {
    const client::TypeFigures& step = type.steps[i];
    if (step.created + step.done + step.failed + step.dead == 0 && !step.wait_p50 && !step.run_p50)
      continue;
    Json row = figures_cells(step);
    row["from"] = rfc3339(start_of_step(page, type, i).ms).substr(0, 16) + "Z";
    const std::int64_t bar = kBarColumns * step.run_p95.value_or(Millis(0)) / slowest;
    if (step.run_p95)
      row["bar"] = std::string(static_cast<std::size_t>(std::max<std::int64_t>(bar, 1)), '#');
    rows.add(row);
  }
  rows.finish();
}

// The summary comes last, so that it stays on the screen.
void print_type(Output& out, const client::TypePage& page, const client::TypeInfo& type) {
  print_type_steps(out, page, type);
  out.write_line("");
  Json cells = type_cells(type);
  Json summary{{"function", type.type}, {"queue", type.queue}, {"covers", rounded(type.span)}};
  for (const char* key : {"rate", "waiting", "running", "workers", "done", "failed", "dead"})
    summary[key] = cells[key];
  summary["wait_p50/95"] = cells["wait"];
  summary["run_p50/95"] = cells["run"];
  summary["failing_for"] = cells["failing_for"];
  if (type.last_failure_age)
    summary["last_failure"] = rounded(*type.last_failure_age) + " ago: " + type.last_failure;
  print_object(out, OutputFormat::kTable, summary);
}

void print_types(Query& query, const client::TypeFilter& filter, const client::TypePage& page) {
  if (filter.steps && page.types.empty()) {
    return query.fail({ErrorCode::kNotFound, "there are no figures of a function " +
                                                 in_quotes(filter.type) +
                                                 "; `baton type ls` lists the functions"});
  }
  if (query.format() != OutputFormat::kTable) {
    print_types_as_json(query, page, filter.steps);
  } else if (filter.steps) {
    for (const client::TypeInfo& type : page.types) {
      if (&type != &page.types.front()) query.out().write_line("");
      print_type(query.out(), page, type);
    }
  } else {
    print_type_table(query.out(), page.types);
    if (page.types.empty())
      print_message("no task has had a type; `baton queue ls` shows the queues");
  }
  for (const client::TypeInfo& type : page.types) {
    if (!type.unserved) continue;
    print_message("warning: no worker knows " + in_quotes(type.type) + ", which has " +
                  counted(type.waiting, "waiting task") + " in queue " + in_quotes(type.queue));
  }
  if (page.more && !filter.steps)
    print_message("note: there are more functions; only the most active ones have figures");
  query.finish();
}

// `filter` gets the values of the flags.
CLI::App& add_type_verb(Program& program, CLI::App& noun, const Program::CommandSpec& spec,
                        const std::shared_ptr<client::TypeFilter>& filter) {
  CLI::App& command = program.add_command(noun, spec, [filter](CommonOptions common) {
    return run_query(std::move(common), [&](Query& query) {
      query.admin().list_types(
          *filter, query.timeout(), [&query, filter](const Result<client::TypePage>& page) {
            page.ok() ? print_types(query, *filter, page.value()) : query.fail(page.status());
          });
    });
  });
  command.add_option("-q,--queue", filter->queue, "the queue (default: all queues)")
      ->check([](const std::string& name) { return validate_queue_name(name).message(); });
  command.add_flag("--day", filter->day, "the last day instead of the last hour");
  return command;
}

}  // namespace

void add_type(Program& program) {
  CLI::App& noun =
      program.add_noun("type", "Show which functions (task types) are busy, slow or failing");
  add_type_verb(
      program, noun,
      {.name = "ls",
       .summary =
           "List the functions with their figures of the last hour.\n"
           "RATE counts completed tasks, and FAILED counts attempts. WAIT is the time from "
           "becoming "
           "ready to\n"
           "being claimed, and RUN from there to the attempt's end; both have the median and the "
           "95th percentile.",
       .examples = "  baton type ls\n"
                   "  baton type ls -q mail --day\n"
                   "  baton type ls -o jsonl | jq -r 'select(.failing_since) | .type'"},
      std::make_shared<client::TypeFilter>());
  const auto one = std::make_shared<client::TypeFilter>(client::TypeFilter{.steps = true});
  add_type_verb(
      program, noun,
      {.name = "show",
       .summary =
           "Show since when a function is slow or failing, and its last failure.\n"
           "Prints a row for each minute in which something happened, or with --day for each "
           "half hour.",
       .examples = "  baton type show send_invoice\n"
                   "  baton type show send_invoice -q mail --day -o jsonl | jq .steps"},
      one)
      .add_option("NAME", one->type, "the function, which is the type of its tasks")
      ->required()
      ->check(check_filter_text);
}

}  // namespace baton::commands

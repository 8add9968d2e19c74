#include "programs/baton/application/type_rows.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <string>

#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/short_text.h"

namespace baton::commands {
namespace {

Json millis_or_null(std::optional<Millis> time) { return time ? Json(time->count()) : Json(); }

Json percentiles_cell(std::optional<Millis> p50, std::optional<Millis> p95) {
  return p50 && p95 ? Json(rounded(*p50) + "/" + rounded(*p95)) : Json();
}

double done_each_second(const client::TypeInfo& type) {
  const auto seconds =
      static_cast<double>(std::max<Millis>(type.span, Millis(1000)).count()) / 1000;
  return static_cast<double>(type.total.done) / seconds;
}

// Takes the shortest unit in which the rate is at least 2.
std::string rate_cell(double each_second) {
  const auto in = [&](double seconds, const char* unit) {
    return std::to_string(std::llround(each_second * seconds)) + unit;
  };
  if (each_second == 0) return "0";
  if (each_second >= 2) return in(1, "/s");
  if (each_second * 60 >= 2) return in(60, "/min");
  return each_second * 3600 >= 1 ? in(3600, "/h") : in(86'400, "/d");
}

// Returns the share of the ended attempts that have failed.
std::string failed_share_cell(const client::TypeFigures& figures) {
  if (figures.failed == 0) return "";
  const std::uint64_t percent = 100 * figures.failed / (figures.failed + figures.done);
  return percent == 0 ? "<1%" : std::to_string(percent) + "%";
}

Json figure_counts(const client::TypeFigures& figures) {
  return {{"created", figures.created},
          {"done", figures.done},
          {"failed", figures.failed},
          {"dead", figures.dead}};
}

Json type_counts(const client::TypeInfo& type) {
  return {{"type", type.type},   {"queue", type.queue},     {"waiting", type.waiting},
          {"ready", type.ready}, {"running", type.running}, {"workers", type.workers}};
}

}  // namespace

Json figures_json(const client::TypeFigures& figures) {
  Json json = figure_counts(figures);
  json["wait_p50_ms"] = millis_or_null(figures.wait_p50);
  json["wait_p95_ms"] = millis_or_null(figures.wait_p95);
  json["run_p50_ms"] = millis_or_null(figures.run_p50);
  json["run_p95_ms"] = millis_or_null(figures.run_p95);
  return json;
}

Json figures_cells(const client::TypeFigures& figures) {
  Json cells = figure_counts(figures);
  cells["failed_share"] = failed_share_cell(figures);
  cells["wait"] = percentiles_cell(figures.wait_p50, figures.wait_p95);
  cells["run"] = percentiles_cell(figures.run_p50, figures.run_p95);
  return cells;
}

Json type_json(const client::TypeInfo& type, WallTime now) {
  const auto before_now = [now](std::optional<Millis> age) {
    return age ? time_or_null({now.ms - age->count()}) : Json();
  };
  Json json = type_counts(type);
  json["unserved"] = type.unserved;
  json["span_ms"] = type.span.count();
  json["done_per_second"] = done_each_second(type);
  json.update(figures_json(type.total));
  json["failing_since"] = before_now(type.failing_for);
  json["last_failure"] = text_or_null(type.last_failure);
  json["last_failed"] = before_now(type.last_failure_age);
  return json;
}

Json type_cells(const client::TypeInfo& type) {
  Json cells = type_counts(type);
  // Without `unserved`, a worker that has not announced its functions may run it.
  if (type.workers == 0) cells["workers"] = type.unserved ? "none" : "";
  cells["rate"] = rate_cell(done_each_second(type));
  cells.update(figures_cells(type.total));
  cells["failing_for"] = type.failing_for ? rounded(*type.failing_for) : "";
  return cells;
}

void print_type_table(Output& out, const std::vector<client::TypeInfo>& types) {
  RowWriter rows(out, OutputFormat::kTable,
                 {{.key = "type", .title = "FUNCTION", .cut_to = 24},
                  {.key = "queue", .title = "QUEUE", .cut_to = 8},
                  {"rate", "RATE"},
                  {"waiting", "WAITING"},
                  {.key = "running", .title = "RUNNING", .is_minor = true},
                  {"failed", "FAILED"},
                  {.key = "wait", .title = "WAIT_P50/95", .is_minor = true},
                  {"run", "RUN_P50/95"},
                  {.key = "workers", .title = "WORKERS", .is_minor = true},
                  {"failing_for", "FAILING_FOR"},
                  {.key = "failed_share", .title = "FAILED%", .is_minor = true}});
  for (const client::TypeInfo& type : types) rows.add(type_cells(type));
  rows.finish();
}

}  // namespace baton::commands

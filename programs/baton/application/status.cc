// baton status: the cluster's warnings, its totals and its most notable functions, on one screen.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "common/base/text/plain_text.h"
#include "programs/baton/application/type_rows.h"
#include "programs/baton/kit/calls.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"
#include "programs/baton/kit/short_text.h"

namespace baton::commands {
namespace {

constexpr std::size_t kScreenLines = 23;  // The prompt takes the 24th.
constexpr std::size_t kFunctionsShownMin = 3;
constexpr std::size_t kFunctionsShownMax = 10;

std::size_t count_of(const client::StatusReport& report, client::Severity severity) {
  return static_cast<std::size_t>(
      std::ranges::count(report.warnings, severity, &client::Warning::severity));
}

int exit_code_of_report(const client::StatusReport& report) {
  if (count_of(report, client::Severity::kCritical) > 0) return kFailed;
  return report.partial || count_of(report, client::Severity::kWarning) > 0 ? kPartlyDone : 0;
}

const char* verdict_of(const client::StatusReport& report) {
  const int code = exit_code_of_report(report);
  if (code == 0) return "ok";
  return code == kFailed ? "critical" : "warning";
}

Json warning_json(const client::Warning& warning) {
  Json facts = Json::object();
  for (const client::WarningFact& fact : warning.facts)
    facts[fact.name] = fact.number ? Json(*fact.number) : Json(fact.text);
  return {{"kind", warning.kind},
          {"severity", to_string(warning.severity)},
          {"text", warning.text},
          {"quote", text_or_null(warning.quote)},
          {"advice", text_or_null(warning.advice)},
          {"runbook", text_or_null(warning.runbook)},
          {"task", warning.task ? Json(to_string(warning.task)) : Json()},
          {"facts", std::move(facts)}};
}

Json totals_json(const client::StatusTotals& totals) {
  Json json{{"queues", totals.queues},   {"ready", totals.ready}, {"delayed", totals.delayed},
            {"running", totals.running}, {"dead", totals.dead},   {"workers", totals.workers}};
  if (totals.managers == 0) return json;
  json.update({{"managers", totals.managers},
               {"managers_up", totals.managers_up},
               {"centers", totals.centers},
               {"centers_up", totals.centers_up}});
  return json;
}

Json report_json(const client::StatusReport& report) {
  Json warnings = Json::array();
  for (const client::Warning& warning : report.warnings) warnings.push_back(warning_json(warning));
  return {{"status", verdict_of(report)},
          {"partial", report.partial},
          {"totals", report.totals ? totals_json(*report.totals) : Json()},
          {"warnings", std::move(warnings)},
          {"more_warnings", report.more_warnings}};
}

std::string verdict_line(const client::StatusReport& report) {
  std::vector<std::string> found;
  for (const auto& [severity, noun] : {std::pair(client::Severity::kCritical, "critical problem"),
                                       std::pair(client::Severity::kWarning, "warning"),
                                       std::pair(client::Severity::kNote, "note")}) {
    if (const std::size_t count = count_of(report, severity)) found.push_back(counted(count, noun));
  }
  if (report.more_warnings > 0) found.push_back(std::to_string(report.more_warnings) + " more");
  std::string line = "Needs attention";
  if (count_of(report, client::Severity::kNote) == report.warnings.size())
    line = report.partial ? "No problem was found" : "All is well";
  return line + (found.empty() ? "" : ": " + joined(found, ", ")) +
         (report.partial ? ". Not everything could be examined." : ".");
}

std::vector<std::string> totals_lines(const client::StatusTotals& totals) {
  using std::to_string;
  std::string machines = counted(totals.workers, "worker");
  if (totals.managers > 0) {
    machines += "; " + to_string(totals.managers_up) + " of " +
                counted(totals.managers, "manager") + " and " + to_string(totals.centers_up) +
                " of " + counted(totals.centers, "center") + " up";
  }
  return {to_string(totals.ready) + " ready, " + to_string(totals.running) + " running, " +
              to_string(totals.delayed) + " delayed and " + to_string(totals.dead) + " dead in " +
              counted(totals.queues, "queue"),
          machines};
}

// Breaks the text at blanks. All lines but the first are indented by two.
void add_wrapped(std::vector<std::string>& lines, std::string first, std::string_view text,
                 std::size_t columns) {
  lines.push_back(std::move(first));
  for (bool is_first = true; !text.empty(); is_first = false) {
    const std::string_view word = take_until(text, ' ');
    if (!is_first && text_columns(lines.back()) + 1 + text_columns(word) > columns)
      lines.emplace_back(" ");
    lines.back().append(" ").append(word);
  }
}

class StatusScreen {
 public:
  StatusScreen(Query& query, bool all) : query_(query), all_(all) {}

  void start() {
    query_.admin().show_status(query_.timeout(), [this](Result<client::StatusReport> report) {
      if (!report.ok()) return query_.fail(report.status());
      report_ = std::move(report).value();
      if (query_.format() == OutputFormat::kTable) return report_.totals ? read_types() : print();
      print_object(query_.out(), query_.format(), report_json(report_));
      query_.finish(exit_code_of_report(report_));
    });
  }

 private:
  // The verdict stands without the functions, so a failure only leaves them out.
  void read_types() {
    query_.admin().list_types({}, std::chrono::seconds(1), [this](Result<client::TypePage> page) {
      if (page.ok()) types_ = std::move(page).value().types;
      read_examples();
    });
  }

  void read_examples() {
    std::vector<TaskId> ids;
    for (const client::Warning& warning : report_.warnings) {
      if (warning.task && query_.is_for_person()) ids.push_back(warning.task);
      if (!all_ && ids.size() == kScreenLines / 2) break;
    }
    fetch_calls_by_id(query_.admin(), std::move(ids), [this](const Calls& calls) {
      calls_ = calls;
      print();
    });
  }

  // In a pipe, each part of a warning is one whole line.
  [[nodiscard]] std::vector<std::string> lines_of(const client::Warning& warning) const {
    const std::size_t columns = query_.is_for_person() ? query_.out().columns() : SIZE_MAX;
    std::vector<std::string> lines;
    add_wrapped(lines, to_string(warning.severity) + std::string(":"), warning.text, columns);
    if (!warning.quote.empty()) lines.push_back(fitted("  | " + warning.quote, columns));
    if (warning.task) {
      const std::string id = to_string(warning.task);
      const std::string call = call_of(calls_, warning.task, "");
      const std::string start = "  example: ";
      const std::size_t room = columns - std::min(columns, start.size() + id.size() + 2);
      lines.push_back(start + (call.empty() ? "task " : fitted(call, room) + "  ") + id);
    }
    std::string advice = warning.advice;
    if (!warning.runbook.empty()) advice += " See docs/runbooks/" + warning.runbook + ".md";
    if (!advice.empty()) add_wrapped(lines, " ", trimmed(advice), columns);
    return lines;
  }

  // Adds at least one warning, and as many as leave `reserved` lines of the screen free.
  void add_warnings(std::vector<std::string>& lines, std::size_t reserved) const {
    if (!report_.warnings.empty()) lines.emplace_back();
    std::size_t shown = 0;
    for (const client::Warning& warning : report_.warnings) {
      const std::vector<std::string> more = lines_of(warning);
      if (!all_ && shown > 0 && lines.size() + more.size() + 1 + reserved > kScreenLines) break;
      lines.append_range(more);
      ++shown;
    }
    if (shown == report_.warnings.size()) return;
    lines.push_back("and " + std::to_string(report_.warnings.size() - shown) +
                    " more: `baton status --all` shows them");
  }

  void print() {
    constexpr std::size_t kTableFrameLines = 3;  // An empty line, the titles, and the last line.
    std::vector<std::string> lines{verdict_line(report_)};
    if (report_.totals) lines.append_range(totals_lines(*report_.totals));
    add_warnings(
        lines, types_.empty() ? 0 : kTableFrameLines + std::min(types_.size(), kFunctionsShownMin));
    for (const std::string& line : lines) query_.out().write_line(line);
    print_functions(kScreenLines - std::min(kScreenLines, lines.size() + kTableFrameLines));
    query_.finish(exit_code_of_report(report_));
  }

  // Those in trouble come first, and then the busiest.
  void print_functions(std::size_t room) {
    if (types_.empty()) return;
    std::ranges::stable_sort(types_, std::greater(), [](const client::TypeInfo& type) {
      return std::tuple(type.unserved, type.failing_for ? type.total.failed : 0,
                        type.total.done + type.waiting + type.running);
    });
    const std::size_t all = types_.size();
    types_.resize(std::min(all, std::clamp(room, kFunctionsShownMin, kFunctionsShownMax)));
    query_.out().write_line("");
    print_type_table(query_.out(), types_);
    if (types_.size() == all) return;
    query_.out().write_line("and " + std::to_string(all - types_.size()) +
                            " more: `baton type ls` shows them");
  }

  Query& query_;
  const bool all_;
  client::StatusReport report_;
  std::vector<client::TypeInfo> types_;
  Calls calls_;
};

}  // namespace

void add_status(Program& program) {
  auto all = std::make_shared<bool>();
  program
      .add_command(
          program.app(),
          {.name = "status",
           .summary =
               "Say whether all is well: the warnings, the totals, and the failing or busiest "
               "functions.",
           .examples =
               "  baton status\n"
               "  baton status --all\n"
               "  baton status -o json | jq -r '.warnings[].kind'\n"
               "\n"
               "Exits with 0 if all is well or there are only notes, 8 if there are warnings or "
               "the\n"
               "report is partial, 1 if a warning is critical, and 5 if no manager answers."},
          [all](CommonOptions common) {
            return run_query(std::move(common), [&](Query& query) {
              query.own(std::make_unique<StatusScreen>(query, *all)).start();
            });
          })
      .add_flag("--all", *all, "show every warning, even if they take more than one screen");
}

}  // namespace baton::commands

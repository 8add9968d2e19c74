#include "manager/service/status/findings.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton::manager::warnings {
namespace {

constexpr std::size_t kQuoteBytesMax = 300;

std::uint64_t whole_seconds(Duration time) {
  return static_cast<std::uint64_t>(
      std::chrono::floor<std::chrono::seconds>(std::max(time, Duration(0))).count());
}

std::string two_units(std::uint64_t count, std::uint64_t per, const char* large,
                      const char* small) {
  return std::to_string(count / per) + large + (count % per < 10 ? "0" : "") +
         std::to_string(count % per) + small;
}

}  // namespace

std::string number_text(std::uint64_t number) {
  std::string text = std::to_string(number);
  for (std::size_t end = text.size(); end > 3; end -= 3) text.insert(end - 3, 1, ',');
  return text;
}

std::string counted(std::uint64_t count, std::string_view one, std::string_view many) {
  return (number_text(count) + ' ').append(count == 1 ? one : many);
}

std::string age_text(Duration age) {
  const std::uint64_t seconds = whole_seconds(age);
  if (seconds < 60) return std::to_string(seconds) + " s";
  if (seconds < 3600) return two_units(seconds, 60, " min ", " s");
  if (seconds < 86'400) return two_units(seconds / 60, 60, " h ", " min");
  return two_units(seconds / 3600, 24, " d ", " h");
}

std::string as_sentence(std::string_view text) {
  std::string sentence(text);
  if (sentence.empty()) return sentence;
  if (sentence[0] >= 'a' && sentence[0] <= 'z')
    sentence[0] = static_cast<char>(sentence[0] - 'a' + 'A');
  return std::string_view(".?!").contains(sentence.back()) ? sentence : sentence + '.';
}

Finding& Finding::advice(std::string_view text) {
  warning.advice = visible(text);
  return *this;
}

Finding& Finding::quote(std::string_view reason) {
  warning.quote = utf8_cut(reason, kQuoteBytesMax);
  if (reason.empty()) warning.quote = "no reason given";
  return flag("no_reason", reason.empty());
}

Finding& Finding::severity(client::Severity severity) {
  warning.severity = severity;
  return *this;
}

Finding& Finding::critical_if(bool is_critical) {
  return is_critical ? severity(client::Severity::kCritical) : *this;
}

Finding& Finding::runbook_of(Kind kind) {
  warning.runbook = kind.row().runbook;
  return *this;
}

Finding& Finding::task(TaskId task) {
  warning.task = task;
  return *this;
}

Finding& Finding::example(const std::string& queue, v1::TaskState state, const std::string& type,
                          bool retrying) {
  v1::TaskList& list = lookup.emplace();
  list.set_queue(queue);
  list.set_state(state);
  list.set_type(type);
  list.set_retrying(retrying);
  list.set_limit(1);
  return *this;
}

Finding& Finding::fact(std::string_view name, std::string_view text) {
  if (!text.empty()) warning.facts.push_back({.name = std::string(name), .text = visible(text)});
  return *this;
}

Finding& Finding::fact(std::string_view name, std::uint64_t number) {
  warning.facts.push_back({.name = std::string(name), .number = number});
  return *this;
}

Finding& Finding::seconds(std::string_view name, Duration time) {
  return fact(name, whole_seconds(time));
}

Finding& Finding::flag(std::string_view name, bool holds) { return holds ? fact(name, 1) : *this; }

Finding& Findings::add(Kind kind, std::string_view text) {
  const KindRow& row = kind.row();
  all_.push_back({.rank = kind.rank(),
                  .warning = {.kind = std::string(row.name),
                              .severity = row.severity,
                              .text = visible(text),
                              .runbook = std::string(row.runbook)}});
  return all_.back();
}

std::vector<Finding> Findings::in_order() && {
  std::ranges::stable_sort(all_, {}, [](const Finding& finding) {
    return std::pair(finding.warning.severity == client::Severity::kNote, finding.rank);
  });
  return std::move(all_);
}

}  // namespace baton::manager::warnings

#include "programs/baton/task/journal.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "programs/baton/kit/info_json.h"

namespace baton::commands {
namespace {

// Unlike Json, this type parses without recursion, and finds a key without a linear search.
using Record = nlohmann::json;

constexpr std::uint64_t kJournalVersion = 2;
constexpr int kStateDepthMax = 100;
constexpr std::uint64_t kUntilMsMax = 253'402'300'799'999;  // The end of the year 9999.

std::string text_in(const Record& record, const char* key) {
  const auto field = record.find(key);
  return field != record.end() && field->is_string() ? field->get<std::string>() : "";
}

std::uint64_t number_in(const Record& record, const char* key) {
  const auto field = record.find(key);
  return field != record.end() && field->is_number_unsigned() ? field->get<std::uint64_t>() : 0;
}

// Copying and printing are recursive, so they need this check first.
bool is_shallow(const Record& value, int depth) {
  if (!value.is_structured()) return true;
  return depth > 0 && std::ranges::all_of(value, [depth](const Record& part) {
           return is_shallow(part, depth - 1);
         });
}

bool is_last_status(std::string_view status) {
  return status == "done" || status == "failed" || status == "cancelled" || status == "abandoned";
}

struct JournalStep {
  std::string name;
  std::string kind;
  std::string status{};
  std::uint64_t attempts = 0;
  std::string last_error{};
  std::uint64_t until_ms = 0;  // The end of its wait or backoff.

  [[nodiscard]] std::string status_in(client::TaskState state) const {
    if (is_last_status(status)) return status;
    if (has_stopped(state)) return "unfinished";
    return status == "running" && state != client::TaskState::kClaimed ? "interrupted" : status;
  }
};

// Returns the status that a record gives its step, or nothing if it leaves the step as it is.
std::string status_after(const Record& record, const std::string& kind) {
  std::string is = text_in(record, "is");
  if (is == "begun") return kind == "step" ? "running" : "waiting";
  if (is == "retry") return "retrying";
  if (is == "reset") return "redriven";
  return is_last_status(is) ? is : "";
}

class JournalSummary {
 public:
  void add(Record& record) {
    if (text_in(record, "is") == "state") {
      state_ = std::move(record["value"]);
      return;
    }
    const std::string name = text_in(record, "name");
    const auto known = places_.find(name);
    const bool is_new = known == places_.end();
    const std::string kind = is_new ? text_in(record, "kind") : steps_[known->second].kind;
    std::string status = status_after(record, kind);
    if (status.empty() || kind.empty()) return;
    if (is_new) places_[name] = steps_.size();
    JournalStep& step = is_new ? steps_.emplace_back(name, kind) : steps_[known->second];
    step.status = std::move(status);
    step.until_ms = std::min(number_in(record, "until"), kUntilMsMax);
    if (record.contains("attempt")) step.attempts = number_in(record, "attempt");
    if (record.contains("error")) step.last_error = text_in(record, "error");
  }

  void put(Json& json, client::TaskState state) const {
    if (state_)
      json["workflow_state"] =
          is_shallow(*state_, kStateDepthMax) ? Json(*state_) : Json("(nested too deeply to show)");
    Json rows = Json::array();
    for (const JournalStep& step : steps_) {
      const std::string status = step.status_in(state);
      if (status == "running") json["running_steps"].push_back(step.name);
      Json row{{"name", step.name}, {"kind", step.kind}, {"status", status}};
      if (step.kind == "step") row["attempts"] = step.attempts;
      if (step.until_ms != 0 && !has_stopped(state))
        row["until"] = time_or_null(WallTime{static_cast<std::int64_t>(step.until_ms)});
      if (!step.last_error.empty()) row["last_error"] = step.last_error;
      rows.push_back(std::move(row));
    }
    json["steps"] = std::move(rows);
  }

 private:
  std::vector<JournalStep> steps_;
  std::map<std::string, std::size_t> places_;  // in steps_, by name
  std::optional<Record> state_;
};

// Removes the first line from `text`, which must have a line end, and parses it.
Record take_journal_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(line.size() + 1);
  return Record::parse(line, nullptr, false);
}

}  // namespace

std::optional<Json> summarize_journal(std::string_view checkpoint, client::TaskState state) {
  if (!checkpoint.contains('\n')) return std::nullopt;
  const Record header = take_journal_line(checkpoint);
  if (number_in(header, "batonSteps") != kJournalVersion) return std::nullopt;
  JournalSummary summary;
  // A last line without its end is a save that is not complete.
  while (checkpoint.contains('\n')) {
    Record save = take_journal_line(checkpoint);
    if (save.is_discarded()) return std::nullopt;
    if (!save.is_array()) continue;
    for (Record& record : save) summary.add(record);
  }
  Json json = Json::object();
  if (const std::uint64_t restarts = number_in(header, "run")) json["restarts"] = restarts;
  summary.put(json, state);
  return json;
}

bool has_stopped(client::TaskState state) {
  using enum client::TaskState;
  return state == kDone || state == kDead || state == kQuarantined || state == kCancelled ||
         state == kVoid;
}

}  // namespace baton::commands

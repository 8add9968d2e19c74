// Findings: collects the warnings of the rules, and words their numbers as the page does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/broker.pb.h"

#include "common/base/application_values.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "manager/service/status/kinds.h"

namespace baton::manager::warnings {

// "1,204"
std::string number_text(std::uint64_t number);
// "1 task is", "1,204 tasks are"
std::string counted(std::uint64_t count, std::string_view one, std::string_view many);
// The two largest units: "2 min 04 s".
std::string age_text(Duration age);
// Begins the text with a capital, and ends it with a full stop.
std::string as_sentence(std::string_view text);

// One warning. Every text but the quote is made valid UTF-8 without controls.
struct Finding {
  Finding& advice(std::string_view text);
  Finding& quote(std::string_view reason);
  Finding& severity(client::Severity severity);
  Finding& critical_if(bool is_critical);
  Finding& runbook_of(Kind kind);
  Finding& task(TaskId task);
  // Asks for a task of the queue in this state, and of this type unless that is empty.
  Finding& example(const std::string& queue, v1::TaskState state, const std::string& type = {},
                   bool retrying = false);
  // An empty text is left out.
  Finding& fact(std::string_view name, std::string_view text);
  Finding& fact(std::string_view name, std::uint64_t number);
  Finding& seconds(std::string_view name, Duration time);
  // The fact is 1 if it holds, and is left out otherwise.
  Finding& flag(std::string_view name, bool holds);

  std::size_t rank = 0;
  client::Warning warning{};
  std::optional<v1::TaskList> lookup{};  // Finds a task that shows the problem.
};

class Findings {
 public:
  // The result is valid until the next call.
  Finding& add(Kind kind, std::string_view text);
  // Returns them in the order of kKinds, and within a kind as they were added.
  [[nodiscard]] std::vector<Finding> in_order() &&;

 private:
  std::vector<Finding> all_;
};

}  // namespace baton::manager::warnings

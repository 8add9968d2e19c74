#include "tests/support/typed_values.h"

#include "common/base/text/time_text.h"
#include "common/daemon/flags.h"
#include "programs/baton/produce/task_flags.h"
#include "programs/baton/produce/task_option_text.h"

namespace baton::commands::typed_values_test {

using nlohmann::json;
using testing::check_typed_values;

struct Flags {
  Millis wait{0};
  std::uint64_t size = 0;
  TaskOptions task;
};

static Result<Flags> parse_flag(const std::string& flag, const std::string& text) {
  Flags flags;
  CLI::App app("x", "x");
  add_duration_flag(app, "--wait", flags.wait, "");
  add_bytes_flag(app, "--size", flags.size, "");
  add_task_flags(app, flags.task);
  try {
    app.parse(std::vector{text, flag});  // CLI11 takes the words in reverse.
  } catch (const CLI::ParseError& error) {
    return Status(ErrorCode::kInvalidArgument, error.what());
  }
  return flags;
}

static Result<SourceTask> parse_line(const std::string& key, const std::string& text) {
  return task_of_json(json{{"payload", ""}, {key, text}}.dump(), TaskOptions());
}

TEST_CASE("flags and JSON lines read the durations of the common table") {
  check_typed_values("durations", "flags", [](const std::string& text) -> Result<json> {
    BATON_ASSIGN_OR_RETURN(const Flags flags, parse_flag("--wait", text));
    return json(flags.wait.count());
  });
  check_typed_values("durations", "flags", [](const std::string& text) -> Result<json> {
    BATON_ASSIGN_OR_RETURN(const SourceTask task, parse_line("delay", text));
    return json(task.options->delay.count());
  });
  CHECK_THAT(parse_flag("--wait", "5").status().message(), Catch::Contains("needs a unit"));
}

TEST_CASE("flags and JSON lines read the times of the common table") {
  check_typed_values("times", "flags", [](const std::string& text) -> Result<json> {
    BATON_ASSIGN_OR_RETURN(const Flags flags, parse_flag("--at", text));
    return json(rfc3339(flags.task.not_before.ms));
  });
  check_typed_values("times", "flags", [](const std::string& text) -> Result<json> {
    BATON_ASSIGN_OR_RETURN(const SourceTask task, parse_line("at", text));
    return json(rfc3339(task.options->not_before.ms));
  });
}

TEST_CASE("flags read the sizes of the common table") {
  check_typed_values("sizes", "flags", [](const std::string& text) -> Result<json> {
    BATON_ASSIGN_OR_RETURN(const Flags flags, parse_flag("--size", text));
    return json(flags.size);
  });
}

}  // namespace baton::commands::typed_values_test

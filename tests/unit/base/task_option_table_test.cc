#include "common/base/options/task_option_table.h"

#include <set>

#include "proto/broker.pb.h"

#include "common/base/wire/wire_options.h"
#include "common/compat/needs.h"
#include "tests/support/catch.h"
#include "tests/support/sample_options.h"

namespace baton::task_option_table_test {

TEST_CASE("the table of task options has the defaults of the struct, and repeats no name or tag") {
  std::set<std::string> seen;
  for (const TaskOption& option : kTaskOptions) {
    CAPTURE(option.name);
    CHECK_FALSE(option.is_set_in(TaskOptions()));
    CHECK(seen.insert("name " + std::string(option.name)).second);
    if (!option.key.empty()) CHECK(seen.insert("key " + std::string(option.key)).second);
    if (!option.rest.empty()) CHECK(seen.insert("rest " + std::string(option.rest)).second);
    if (option.tag != 0) CHECK(seen.insert("tag " + std::to_string(option.tag)).second);
  }
}

TEST_CASE("each task option has a field of its own on the wire, which older levels clear") {
  CHECK(std::ssize(kTaskOptions) == v1::TaskOptions::descriptor()->field_count());
  for (const TaskOption& option : kTaskOptions) {
    CAPTURE(option.name);
    const TaskOptions options = test::with_only(option);
    v1::TaskOptions wire;
    to_wire(options, &wire);
    std::vector<const google::protobuf::FieldDescriptor*> fields;
    v1::TaskOptions::GetReflection()->ListFields(wire, &fields);
    REQUIRE(fields.size() == 1);
    const std::string_view start = option.name == "labels" ? "label" : option.name;
    CHECK(fields[0]->name().starts_with(start));

    clear_task_options_after(option.since.level, wire);
    CHECK(from_wire<TaskOptions>(wire) == options);
    clear_task_options_after(option.since.level - 1U, wire);
    CHECK(wire.ByteSizeLong() == 0);
  }
}

TEST_CASE("two task options need the higher of their levels") {
  for (const TaskOption& first : kTaskOptions) {
    for (const TaskOption& second : kTaskOptions) {
      CAPTURE(first.name, second.name);
      TaskOptions options = test::with_only(first);
      test::set_sample(options, second);
      const Need& need = need_of(options);
      CHECK(level_number(need.level) == std::max(first.since.level, second.since.level));
      if (!first.since.feature.empty()) CHECK_FALSE(need.feature.empty());
      if (!need.feature.empty()) CHECK(std::ranges::count(needs::kFeatures, need.feature) == 1);
    }
  }
  TaskOptions large{.headers = std::string(kHeadersBytesMaxAtLevel6 + 1, 'x')};
  CHECK(need_of(large).what == needs::kLargeHeaders.what);
  large.latest = true;
  CHECK(need_of(large).feature == kWorkflows);
}

TEST_CASE("a task option beyond its range is refused by its name") {
  for (const TaskOption& option : kTaskOptions) {
    const ValueType& type = option.type;
    if (type.kind == ValueKind::kBoolean || type.max == ValueType::kNoMax) continue;
    TaskOptions options;
    option.with_value(options, [&type]<class T>(T& value) {
      if constexpr (requires { value.empty(); }) {
        value.resize(type.max + 1);
      } else {
        value = from_scalar<T>(type.max + 1);
      }
    });
    CHECK_THAT(validate_task_options(options).message(), Catch::Contains(std::string(option.name)));
  }
}

}  // namespace baton::task_option_table_test

// Checks REST's reader, its writer and openapi.json against the table of task options.
#include "gateway/http/api/task_fields.h"

#include <fstream>
#include <set>

#include <nlohmann/json.hpp>

#include "gateway/http/api/input.h"
#include "tests/support/catch.h"
#include "tests/support/sample_options.h"

namespace baton::http::task_fields_test {
namespace {

using Json = nlohmann::json;
using Names = std::set<std::string>;

// Returns what the schema of an option must contain.
Json expected_schema(const TaskOption& option) {
  const ValueType& type = option.type;
  const auto reference = [](const std::string& name) {
    return Json{{"$ref", "#/components/schemas/" + name}};
  };
  if (option.is(&TaskOptions::headers)) return reference("TextHeaders");
  if (option.is(&TaskOptions::on_failed)) return reference("Policy");
  if (option.is(&TaskOptions::uid))
    return {{"type", "string"}, {"pattern", "^[A-Za-z0-9-]{1," + std::to_string(type.max) + "}$"}};
  if (option.is(&TaskOptions::latest))
    return expected_schema(kTaskOptionOf<&TaskOptions::order_key>);
  switch (type.kind) {
    case ValueKind::kBoolean:
      return {{"type", "boolean"}};
    case ValueKind::kCount:
    case ValueKind::kSize:
      return {{"type", "integer"}, {"minimum", type.min}, {"maximum", type.max}};
    case ValueKind::kDuration:
      return reference("Duration");
    case ValueKind::kTime:
      return reference("Time");
    case ValueKind::kChoice:
      return {{"enum", type.words}};
    case ValueKind::kTask:
    case ValueKind::kToken:
      return reference("Id");
    case ValueKind::kText:
    case ValueKind::kBytes:
      return {{"type", "string"}, {"x-maxBytes", type.max}};
    case ValueKind::kTasks:
    case ValueKind::kLabels:
      return {{"type", "array"}, {"maxItems", type.max}};
  }
  return {};
}

Json schemas() { return Json::parse(std::ifstream(BATON_OPENAPI)).at("components").at("schemas"); }

Names names_of(const Json& schema) {
  Names names;
  for (const auto& property : schema.at("properties").items()) names.insert(property.key());
  return names;
}

// Returns `others` and the names of all options, or of those that a schedule's runs can have.
Names with_options(Names others, bool for_runs) {
  for (const TaskOption& option : kTaskOptions) {
    if (!option.rest.empty() && (!for_runs || option.not_for_runs.empty()))
      others.emplace(option.rest);
  }
  return others;
}

}  // namespace

TEST_CASE("OpenAPI lists exactly the task options of the table") {
  const Json all = schemas();
  CHECK(names_of(all.at("NewTask")) ==
        with_options({"payload", "payloadBase64", "queue", "seq", "retryCount"}, false));
  CHECK(names_of(all.at("Copy")) ==
        with_options({"force", "queue", "repeatSteps", "retryCount"}, false));
  CHECK(names_of(all.at("RunOptions")) == with_options({}, true));
  CHECK(names_of(all.at("NewSchedule")) ==
        with_options({"queue", "cron", "zone", "every", "missed", "overlap", "app", "payload",
                      "payloadBase64", "retryCount"},
                     true));
  // A claim never shows the parent's token, and only agents get tasks with labels.
  Names of_claim = names_of(all.at("Claim"));
  of_claim.insert({"parentToken", "labels"});
  CHECK(of_claim == with_options(of_claim, false));
}

TEST_CASE("OpenAPI gives each task option the type and range of the table") {
  const Json all = schemas();
  CHECK(all.at("Policy").at("enum") == Json(task_option_table::kPolicyWords));
  for (const std::string schema : {"NewTask", "Copy", "NewSchedule"}) {
    for (const TaskOption& option : kTaskOptions) {
      const Json& properties = all.at(schema).at("properties");
      const auto property = properties.find(std::string(option.rest));
      if (property == properties.end()) continue;
      const Json expected = expected_schema(option);
      for (const auto& part : expected.items()) {
        INFO(schema << "." << option.rest << "." << part.key());
        CHECK(property->value(part.key(), Json()) == part.value());
      }
    }
  }
}

TEST_CASE("REST reads each task option as it writes it, and never writes the parent's token") {
  for (const TaskOption& option : kTaskOptions) {
    // Headers are text in REST, and AMQP's encoding in the option.
    if (option.rest.empty() || option.is(&TaskOptions::headers)) continue;
    CAPTURE(option.name);
    TaskOptions options = test::with_only(option);
    if (options.latest) options.order_key = "k";
    JsonWriter json;
    Fields fields(read_members(write_task_options(json, options).finish()).value());
    options.parent_token = Token();
    CHECK(read_task_options(fields) == options);
    CHECK(fields.check() == Status());
  }
}

}  // namespace baton::http::task_fields_test

// The table of queue settings agrees with everything that is not made from it: the protocol, the
// OpenAPI document, the page, and what the releases stored and refused.
#include <algorithm>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "proto/broker.pb.h"
#include "proto/storage.pb.h"

#include "common/base/options/setting_rows.h"
#include "common/base/wire/wire_options.h"
#include "common/compat/needs.h"
#include "common/compat/newer_fields.h"
#include "tests/support/catch.h"

namespace baton::setting_table_test {
namespace {

std::string source_file(const std::string& path) {
  const std::ifstream file(BATON_SOURCE_DIR "/" + path);
  REQUIRE(file.good());
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

// Returns ["retry", "hold"], as TypeScript writes it.
std::string word_list(const SettingRow& row) {
  std::string list;
  for (const std::string_view word : row.type.words)
    list += (list.empty() ? "[\"" : ", \"") + std::string(word) + "\"";
  return list + "]";
}

// Returns a message that sets only this setting, to its largest value.
v1::QueueSettings only(const SettingRow& row) {
  QueueChange change;
  row.set(change, std::min(row.type.max, row.capacity));
  v1::QueueSettings wire;
  to_wire(change, &wire);
  CHECK(from_wire<QueueChange>(wire) == change);
  return wire;
}

int field_number(const SettingRow& row) {
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  v1::QueueSettings::GetReflection()->ListFields(only(row), &fields);
  REQUIRE(fields.size() == 1);
  return fields.front()->number();
}

}  // namespace

TEST_CASE("the table of settings has a row for each field of the protocol, in the same order") {
  int previous = 0;
  for (const SettingRow& row : setting_rows()) {
    INFO(row.name);
    CHECK(field_number(row) > previous);
    previous = field_number(row);
  }
  // paused_for_ms is the field that is not a setting.
  const auto fields = static_cast<std::size_t>(v1::QueueSettings::descriptor()->field_count());
  CHECK(fields == setting_rows().size() + 1);
}

TEST_CASE("the table of settings admits its defaults, and no value beyond a range") {
  CHECK(validate_queue_settings(QueueSettings()).ok());
  for (const SettingRow& row : setting_rows()) {
    INFO(row.name);
    CHECK(row.get(change_to(QueueSettings())) == row.default_value);
    if (row.type.kind == ValueKind::kBoolean || row.type.max == ValueType::kNoMax) continue;
    QueueChange change;
    row.set(change, row.type.max + 1);
    const Status status = validate_queue_settings(changed(QueueSettings(), change));
    CHECK(status.message().ends_with("is outside " + range_text(row.type)));
  }
}

TEST_CASE("the table of settings gives each setting the level of the release that brought it") {
  const std::map<int, unsigned> level_up_to_field = {{29, 1}, {35, 5}, {39, 7}};
  for (const SettingRow& row : setting_rows()) {
    INFO(row.name);
    const auto released = level_up_to_field.lower_bound(field_number(row));
    const unsigned level = row.since.level;
    CHECK((released == level_up_to_field.end() ? level > 7 : level == released->second));
    CHECK(level_number(need_of_settings(only(row)).level) <= level);
    if (row.rate.empty()) CHECK(level_number(need_of_settings(only(row)).level) == level);
    for (const std::uint8_t older :
         {std::uint8_t{1}, std::uint8_t{5}, std::uint8_t{6}, std::uint8_t{7}}) {
      v1::LedgerEntry entry;
      auto* settings = entry.add_batch()->add_command()->mutable_set_queue()->mutable_settings();
      *settings = only(row);
      clear_newer_fields(entry, FeatureLevel{older});
      CHECK((settings->ByteSizeLong() == 0) == (older < level));
    }
  }
}

TEST_CASE("the table of settings is what the OpenAPI document describes") {
  const auto document = nlohmann::json::parse(source_file("gateway/http/openapi.json"));
  const nlohmann::json& properties =
      document.at("components").at("schemas").at("Settings").at("properties");
  const std::map<ValueKind, std::string> types = {
      {ValueKind::kBoolean, "boolean"},
      {ValueKind::kCount, "integer"},
      {ValueKind::kSize, "integer"},
      {ValueKind::kChoice, "string"},
      {ValueKind::kDuration, "#/components/schemas/Duration"},
      {ValueKind::kTime, "#/components/schemas/Time"}};
  CHECK(properties.size() == setting_rows().size());
  for (const SettingRow& row : setting_rows()) {
    INFO(row.name);
    REQUIRE(properties.contains(row.rest));
    const nlohmann::json& property = properties.at(row.rest);
    // A rate may list a second type, for a text such as 5/s.
    const nlohmann::json& type = property.at(property.contains("$ref") ? "$ref" : "type");
    CHECK(type.front().get<std::string>() == types.at(row.type.kind));
    const std::vector<std::string> words(row.type.words.begin(), row.type.words.end());
    CHECK(property.value("enum", std::vector<std::string>()) == words);
  }
}

TEST_CASE("the table of settings is what the page offers") {
  const std::string form = source_file("web/src/views/queue-settings.tsx");
  const std::set<std::string_view> with_own_controls = {"paused", "paused_until", "strategy"};
  const std::map<ValueKind, std::string> measures = {{ValueKind::kBoolean, R"(["false", "true"])"},
                                                     {ValueKind::kCount, "\""},
                                                     {ValueKind::kSize, "\"size\""},
                                                     {ValueKind::kDuration, "\"duration\""}};
  for (const SettingRow& row : setting_rows()) {
    if (row.is_part_of_rate() || with_own_controls.contains(row.name)) continue;
    const bool is_choice = row.type.kind == ValueKind::kChoice;
    const std::string entry =
        "[\"" + row.rest + "\", " + (is_choice ? word_list(row) : measures.at(row.type.kind));
    INFO(entry);
    CHECK(form.find(entry) != std::string::npos);
  }
  const std::string strategies = "STRATEGIES = " + word_list(*find_setting("strategy"));
  CHECK(source_file("web/src/api/types.ts").find(strategies) != std::string::npos);
}

}  // namespace baton::setting_table_test

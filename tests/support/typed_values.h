// Runs the cases of typed_values.json against one reader of durations, times or sizes.
#pragma once

#include <fstream>
#include <functional>
#include <string>

#include <nlohmann/json.hpp>

#include "common/base/status.h"
#include "tests/support/catch.h"

namespace baton::testing {

// Returns the value as the table writes it.
using ReadTypedValue = std::function<Result<nlohmann::json>(const std::string& text)>;

// `kind` is "durations", "times" or "sizes". `reader` is "flags" or "rest".
inline void check_typed_values(const char* kind, const char* reader, const ReadTypedValue& read) {
  const nlohmann::json cases = nlohmann::json::parse(std::ifstream(BATON_TYPED_VALUES)).at(kind);
  REQUIRE_FALSE(cases.empty());
  for (const nlohmann::json& row : cases) {
    INFO(row.dump());
    const auto text = row.at("text").get<std::string>();
    const nlohmann::json expected = row.value(reader, row.value("value", nlohmann::json()));
    const Result<nlohmann::json> got = read(text);
    INFO(got.status().message());
    CHECK((got.ok() ? got.value().dump() : "null") == expected.dump());
    // An empty text is refused before it reaches the parser, in other words.
    if (expected.is_null() && !text.empty())
      CHECK_THAT(got.status().message(), Catch::Contains(row.value("refused", "is not a")));
  }
}

}  // namespace baton::testing

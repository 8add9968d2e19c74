#include "agent/executors/calculation.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <limits>

#include <nlohmann/json.hpp>
#include <strings.h>

#include "agent/executors/script.h"
#include "common/base/status_macros.h"

namespace baton::agent {
namespace {

constexpr std::size_t kValuesMax = 10'000;
constexpr double kSecondsMax = 86'400;

struct NamedOperation {
  const char* name;
  Calculation::Operation apply;
};

constexpr NamedOperation kOperations[] = {
    {"addition", [](Number a, Number b, Number) { return a + b; }},
    {"subtraction", [](Number a, Number b, Number) { return a - b; }},
    {"multiplication", [](Number a, Number b, Number) { return a * b; }},
    {"division", [](Number a, Number b, Number) { return a / b; }},
    {"average", [](Number a, Number b, Number count) { return a + (b - a) / count; }},
    {"minimum", [](Number a, Number b, Number) { return std::min(a, b); }},
    {"maximum", [](Number a, Number b, Number) { return std::max(a, b); }},
};

Result<NamedOperation> operation_named(const nlohmann::json& name) {
  std::string word = name.is_string() ? name.get<std::string>() : "";
  std::erase(word, ' ');
  std::string known;
  for (const NamedOperation& operation : kOperations) {
    if (::strcasecmp(word.c_str(), operation.name) == 0) return operation;
    known.append(known.empty() ? "" : ", ").append(operation.name);
  }
  return refusal("'operation' must be one of " + known);
}

}  // namespace

Result<Calculation> parse_calculation(std::string_view payload, Millis duration) {
  BATON_ASSIGN_OR_RETURN(const std::string text, plain_text(payload));
  nlohmann::json object = nlohmann::json::parse(text, nullptr, false);
  if (!object.is_object() || !object.contains("operation"))
    return refusal(R"(the payload must be JSON such as {"operation":"addition","values":[1,2]})");
  Calculation calculation;
  BATON_ASSIGN_OR_RETURN(const NamedOperation named, operation_named(object["operation"]));
  calculation.operation = named.apply;
  calculation.duration = duration;

  const nlohmann::json& values = object["values"];
  const Status wrong = refusal("'values' must be a list of 1 to 10,000 numbers");
  if (!values.is_array() || values.empty() || values.size() > kValuesMax) return wrong;
  Number result = 0;
  for (const nlohmann::json& value : values) {
    if (!value.is_number()) return wrong;
    calculation.values.push_back(value.get<Number>());
    result = calculation.step(result, calculation.values.size() - 1);
    if (std::isnan(result) || std::abs(result) > Number{std::numeric_limits<double>::max()})
      return refusal("the calculation divides by zero or overflows");
  }

  if (const nlohmann::json& given = object["seconds"]; !given.is_null()) {
    const double seconds = given.is_number() ? given.get<double>() : -1;
    if (seconds < 0 || seconds > kSecondsMax)
      return refusal("'seconds' must be a number from 0 to 86,400");
    calculation.duration = Millis(std::llround(seconds * 1000));
  }
  return calculation;
}

std::string number_text(Number number) {
  // Fractions come as doubles, whose digits after the 15th are noise.
  const bool whole = number == std::floor(number) && std::abs(number) < 0x1p64L;
  std::array<char, 48> text{};
  std::snprintf(text.data(), text.size(), "%.*Lg", whole ? 20 : 15, number == 0 ? 0 : number);
  return text.data();
}

}  // namespace baton::agent

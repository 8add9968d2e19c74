#include "tests/support/typed_values.h"

#include "common/base/text/time_text.h"
#include "gateway/http/api/input.h"

namespace baton::http::typed_values_test {

using nlohmann::json;
using testing::check_typed_values;

// Returns the fields of a request whose body is {"v": text}.
static Fields fields_with(const std::string& text) {
  Request request;
  request.body = json{{"v", text}}.dump();
  return Fields(read_input(request).value().fields);
}

TEST_CASE("REST reads the durations of the common table") {
  check_typed_values("durations", "rest", [](const std::string& text) -> Result<json> {
    Fields fields = fields_with(text);
    const auto duration = fields.duration("v", Millis::max());
    BATON_RETURN_IF_ERROR(fields.check());
    return json(duration.value().count());
  });
}

TEST_CASE("REST reads the times of the common table") {
  check_typed_values("times", "rest", [](const std::string& text) -> Result<json> {
    Fields fields = fields_with(text);
    const auto time = fields.time("v");
    BATON_RETURN_IF_ERROR(fields.check());
    return json(rfc3339(time.value().ms));
  });
}

TEST_CASE("REST reads the sizes of the common table") {
  check_typed_values("sizes", "rest", [](const std::string& text) -> Result<json> {
    BATON_ASSIGN_OR_RETURN(const std::uint64_t size, parse_typed_size(text));
    return json(size);
  });
}

}  // namespace baton::http::typed_values_test

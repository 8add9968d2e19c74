#include "gateway/http/api/input.h"

#include "gateway/http/api/task_fields.h"
#include "gateway/http/json_writer.h"
#include "tests/support/catch.h"

namespace baton::http {
namespace {

// The payload of a new task as `curl -d` sends it, or what is wrong with the body.
std::string payload_in(std::string body) {
  Request request;
  request.headers = {{"content-type", "application/x-www-form-urlencoded"}};
  request.body = std::move(body);
  auto input = read_input(request);
  if (!input.ok()) return input.status().message();
  Fields fields(input.value().fields);
  const auto payload = fields.bytes("payload", "payloadBase64");
  read_task_options(fields);
  return fields.check().ok() ? payload.value_or("none") : fields.check().message();
}

TEST_CASE("a body is read as people send it") {
  CHECK(payload_in("\xef\xbb\xbf{\r\n \"payload\": \"a=b\"\r\n}\r\n") == "a=b");
  CHECK(payload_in("payload=a+b%21&priority=3\n") == "a b!");
  CHECK(payload_in(
            R"({"payloadBase64": "YW\nJj", "priority": " 3", "retryCount": 2.0, "ttl": null})") ==
        "abc");
  CHECK(payload_in(" \r\n") == "none");
  std::string wide = "\xff\xfe";
  for (const char c : std::string(R"({"payload":"w"})")) wide += {c, '\0'};
  CHECK(payload_in(wide) == "w");
}

TEST_CASE("a payload that is no string keeps the order of its keys, its digits and any depth") {
  const std::string text =
      R"({"z":[1.10,{},"a:",null,[]],"a\"":123456789012345678901234567890,"é":true})";
  CHECK(payload_in("{\"payload\": " + text + "}") == text);
  const std::string deep = std::string(100'000, '[') + std::string(100'000, ']');
  CHECK(payload_in("{\"payload\": " + deep + "}") == deep);
}

TEST_CASE("what is wrong with a body is said by name") {
  const auto [body, words] = GENERATE(table<std::string, std::string>({
      {R"({"paylod": 1})", "did you mean 'payload'?"},
      {R"({"retry_count": 1})", "did you mean 'retryCount'?"},
      {R"({"type": 1})", "did you mean 'taskType'?"},
      {R"({"payload": 1,})", "comma"},
      {"{}\n{}", "one list"},
      {R"({"retries": 1})", "did you mean 'retryCount'?"},
      {"[1]", "list of objects"},
      {"{\"payload\": \"\xe4\"}", "UTF-8"},
      {R"({"payload": 1, "payload": 2})", "payload: it is given twice"},
      {R"({"priority": 11})", "priority: '11' is not a whole number from 1 to 10"},
      {R"({"priority": 2.5})", "priority: '2.5' is not a whole number"},
      {"payload=1&payload=2", "payload: it is given twice"},
      {"payload[0]=1", "payload: it is given twice, or as a list"},
      {R"({"payload": [NaN]})", "send null or a string"},
      {"\n\n {\"payload\" 1}", "line 3, column 13, expected ':' but found '1}'"},
      {R"({"requestId": ""})", "requestId: it is empty"},
      {R"({"delay": -1})",
       "delay: '-1' is not a duration such as 250ms, 10s, 5m or 1h30m; a number without a unit is "
       "seconds"},
      {R"({"runAt": "2026-12-24 18:00"})", "has no time zone"},
  }));
  CHECK_THAT(payload_in(body), Catch::Contains(words));
}

TEST_CASE("durations and times are read as people type them") {
  for (const char* text : {"90", "90.0", "90s", "1.5 m", "9e1", "90S", "1m 30s", " 90000ms "})
    CHECK(parse_typed_duration(text).value() == Millis(90'000));
  for (const char* text : {"", "1 30", "1,5", "soon", "1M", "nan", "1e99"})
    CHECK_FALSE(parse_typed_duration(text).ok());
  for (const char* text :
       {"2026-12-24T18:00:00Z", "2026-12-24 19:00+01:00", "2026-12-24T19:00:00 01:00",
        "2026-12-24 13:00:00 -0500", "2026-12-24 18:00:00.000 UTC", "2026-12-24 19:00:00+01"}) {
    CHECK(parse_typed_time(text).value().ms == 1'798'135'200'000);
  }
  for (const char* text : {"", "2026-12-24", "12/24/2026 18:00Z", "2026-12-24 19:00 CET"})
    CHECK_FALSE(parse_typed_time(text).ok());
}

TEST_CASE("JSON that is written is one line, whatever users put into it") {
  CHECK(JsonWriter()
            .text("a", "\"\n\xff")
            .bytes("b", "\xff")
            .id("c", UINT64_MAX)
            .id("none", 0)
            .list("d")
            .seconds({}, Millis(-50))
            .object()
            .finish() ==
        "{\"a\":\"\\\"\\n\xef\xbf\xbd\",\"bBase64\":\"/"
        "w==\",\"c\":\"18446744073709551615\",\"d\":[-0.050,{}]}\n");
}

}  // namespace
}  // namespace baton::http

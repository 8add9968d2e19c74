// Tests which payloads and headers meet the conditions of a search.
#include "manager/service/search/task_matcher.h"

#include <string>
#include <string_view>

#include "gateway/amqp/wire/message.h"
#include "tests/support/catch.h"

namespace task_matcher_test {

using namespace baton;
using manager::TaskMatcher;

bool finds(const std::string& path, const std::string& value, std::string_view payload) {
  return TaskMatcher({{path, value}}).matches(payload);
}

TEST_CASE("a path matches the end of a field's path, by whole names and through lists") {
  const std::string order =
      R"({"a":{"order":{"x":{},"customer":7,"items":[{"n":1},[{"n":2}]]}},"z":3})";
  for (const char* path : {"customer", "order.customer", "a.order.customer"})
    CHECK(finds(path, "7", order));
  for (const char* path :
       {"tomer", "a.customer", "x.customer", "order", "Customer", "b.a.order.customer"})
    CHECK(!finds(path, "7", order));
  CHECK(finds("items.n", "2", order));
  CHECK(finds("z", "3", order));
  CHECK(!finds("a.z", "3", order));
  CHECK(finds("user.id", "7", R"({"user.id":7})"));
  CHECK(finds("tags", "b", R"([{"tags":["a",{"c":1},"b"]}])"));
  CHECK(!finds("tags", "1", R"({"tags":[{"c":1}]})"));
}

TEST_CASE("strings are compared by their content, however it is escaped") {
  CHECK(finds("name", "café 😀", R"({"name":"caf\u00e9 \ud83d\ude00"})"));
  CHECK(finds("größe", "a/b", R"({"gr\u00f6\u00dfe":"a\/b"})"));
  CHECK(finds("say", "\"hi\"", R"({"say":"\"hi\""})"));
  CHECK(finds("name", "", R"({"name":""})"));
  CHECK(!finds("name", "", R"({"name":null,"other":{"name":0}})"));
  CHECK(!finds("name", "ada", R"({"name":"Ada","other":"ada"})"));
  CHECK(!finds("name", "ada", R"({"name":"adam"})"));
  CHECK(!finds("id", "7", R"({"text":"{\"id\":7}"})"));
}

TEST_CASE("a number equals its text and its form with a point, and is never rounded") {
  for (const char* value : {"4711", "4711.0"}) {
    for (const char* payload : {R"({"n":4711})", R"({"n":4711.00})", R"({"n":"4711"})"})
      CHECK(finds("n", value, payload));
    for (const char* payload : {R"({"n":47110})", R"({"n":-4711})", R"({"n":4711.5})"})
      CHECK(!finds("n", value, payload));
  }
  CHECK(finds("n", "1.50", R"({"n":1.5})"));
  CHECK(finds("n", "1.0e10", R"({"n":1.0e10})"));
  CHECK(!finds("n", "1.0e1", R"({"n":1.0e10})"));
  CHECK(!finds("n", "10", R"({"n":100.0})"));
  CHECK(!finds("version", "1.10", R"({"version":"1.1"})"));
  CHECK(!finds("n", "007", R"({"n":7})"));
  CHECK(!finds("n", "9007199254740993", R"({"n":9007199254740992,"m":9007199254740993})"));
}

TEST_CASE("true, false and null are also found by Python's spellings") {
  const std::string payload = R"({"a":true,"b":false,"c":null,"d":"None"})";
  CHECK(TaskMatcher({{"a", "true"}, {"b", "false"}, {"c", "null"}}).matches(payload));
  CHECK(
      TaskMatcher({{"a", "True"}, {"b", "False"}, {"c", "None"}, {"d", "None"}}).matches(payload));
  CHECK(!TaskMatcher({{"a", "true"}, {"b", "true"}}).matches(payload));
}

TEST_CASE("only a payload that is JSON as a whole matches") {
  CHECK(finds("n", "1", "\xef\xbb\xbf {\n\"n\" : 1 }\r\n"));
  for (const char* payload : {"", "n=1", R"({"n":1)", R"({"n":1}x)", R"({"n":1,})", R"({"n":1])",
                              R"({"n" 1})", "{\"n\":1,\"m\":\"\xff\"}", "1", R"(["n",1])"})
    CHECK(!finds("n", "1", payload));
}

TEST_CASE("deep nesting takes no stack") {
  constexpr std::size_t kDepth = 100'000;
  std::string payload;
  for (std::size_t i = 0; i < kDepth; ++i) payload += R"({"n":[)";
  payload += '1';
  CHECK(!finds("n.n", "1", payload));
  for (std::size_t i = 0; i < kDepth; ++i) payload += "]}";
  CHECK(finds("n.n", "1", payload));
}

TEST_CASE("a header of either door meets a condition, and the payload the others") {
  const amqp::Table fields({{"Tenant", amqp::Value::of_text("acme")},
                            {"tries", amqp::Value::of_integer(3, 'I')},
                            {"urgent", amqp::Value::of_bool(true)}});
  amqp::Message message;
  message.table() = fields;
  for (const std::string& headers : {amqp::text_headers(fields), message.headers()}) {
    const TaskMatcher all({{"tenant", "acme"}, {"tries", "3.0"}, {"urgent", "true"}});
    CHECK(all.matches("no JSON", all.met_by_headers(headers)));
    const TaskMatcher mixed({{"tenant", "acme"}, {"tries", "4"}});
    CHECK(mixed.matches(R"({"tries":4})", mixed.met_by_headers(headers)));
    CHECK(!mixed.matches(R"({"tenant":"acme"})", mixed.met_by_headers(headers)));
  }
  CHECK(TaskMatcher({{"tenant", "acme"}}).met_by_headers("TEXTtenant acme").none());
}

}  // namespace task_matcher_test

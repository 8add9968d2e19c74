// Tests how executors are chosen, and what they make of payloads.
#include <catch2/catch.hpp>

#include "agent/executors/calculation.h"
#include "agent/executors/script.h"
#include "agent/executors/table.h"

namespace baton::agent {
namespace {

using namespace std::string_literals;
using Words = std::vector<std::string>;

std::string calculated(const std::string& operation, const std::string& values) {
  const auto parsed =
      parse_calculation(R"({"operation":")" + operation + R"(","values":)" + values + "}");
  if (!parsed.ok()) return parsed.status().message();
  Number result = 0;
  for (std::size_t i = 0; i < parsed.value().values.size(); ++i)
    result = parsed.value().step(result, i);
  return number_text(result);
}

TEST_CASE("an agent serves the types that are allowed and can work") {
  CHECK(ExecutorTable::make({}, {}).value().types() == Words{"COMPUTE", "SHELL"});
  CHECK_FALSE(ExecutorTable::make({"python"}, {}).ok());
  CHECK_FALSE(ExecutorTable::make({"exec"}, {}).ok());
  const auto table = ExecutorTable::make({"Compute"}, {.command = "cat"}).value();
  CHECK(table.types() == Words{"", "COMPUTE", "EXEC"});
  CHECK(table.find("exec") != nullptr);
  CHECK(table.find("SHELL") == nullptr);
}

TEST_CASE("a script is read as editors save it") {
  CHECK(parse_script("\xEF\xBB\xBFls\r\nid\r").value().text == "ls\nid");
  CHECK(parse_script("\xFF\xFEl\0s\0\r\0\n\0"s).value().text == "ls\n");
  CHECK(parse_script(R"({ "$a" b; })").value().text == R"({ "$a" b; })");
  const Script script =
      parse_script(R"( {"script":"ls\r\n","args":["",1],"stdin":"a\r\n"})").value();
  CHECK(script.text == "ls\n");
  CHECK(script.arguments == Words{"", "1"});
  CHECK(script.input == "a\r\n");
}

TEST_CASE("a payload without a usable script is refused") {
  const std::string with = R"({"script":"ls",)";
  for (const std::string& payload :
       {" \r\n"s, "{}"s, "a\0b"s, with, with + R"("args":"a"})", with + R"("args":[[]]})",
        with + R"("args":["\u0000"]})", with + R"("stdin":1})",
        with + R"("args":[")" + std::string(70'000, 'a') + "\"]}"}) {
    CAPTURE(payload.substr(0, 50));
    CHECK(parse_script(payload).status().code() == ErrorCode::kInvalidArgument);
  }
}

TEST_CASE("a calculation has a result or is refused with the cause") {
  CHECK(calculated("Addition", "[0.1,0.2]") == "0.3");
  CHECK(calculated("subtraction", "[9007199254740995,2]") == "9007199254740993");
  CHECK(calculated("multiplication", "[-2,0]") == "0");
  CHECK(calculated("division", "[1,4]") == "0.25");
  CHECK(calculated("average", "[1,2,6]") == "3");
  CHECK(calculated("minimum", "[2,1,3]") == "1");
  CHECK(calculated("maximum", "[2,3,1]") == "3");
  CHECK_THAT(calculated("division", "[1,0]"), Catch::Contains("zero"));
  CHECK_THAT(calculated("plus", "[1]"), Catch::Contains("addition"));
  CHECK_THAT(calculated("addition", "[]"), Catch::Contains("'values'"));
  CHECK_THAT(calculated("addition", R"([1],"seconds":-1)"), Catch::Contains("'seconds'"));
}

}  // namespace
}  // namespace baton::agent

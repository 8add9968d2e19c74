// Tests how executors are chosen, and what they make of payloads.
#include "agent/executors/calculation.h"
#include "agent/executors/script.h"
#include "agent/executors/table.h"
#include "tests/support/catch.h"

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

Result<ProgramPlan> plan_of(const std::string& payload, const char* type = "SHELL") {
  return ExecutorTable::make({}, {.search_path = "/usr/bin"})
      .value()
      .find(type)
      ->plan(payload, "f");
}

// Returns what follows the shell that starts the interpreter.
Words command_of(const std::string& script) {
  const Words words = plan_of(script).value().arguments;
  return words.size() > 4 ? Words(words.begin() + 4, words.end()) : words;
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

TEST_CASE("the command serves further types, but none of another executor") {
  const auto table =
      ExecutorTable::make({"exec"}, {.command = "cat", .command_types = {"mail", "Mail", "exec"}})
          .value();
  CHECK(table.types() == Words{"", "EXEC", "mail"});
  CHECK(table.find("MAIL") == table.find("EXEC"));
  CHECK_FALSE(ExecutorTable::make({}, {.command_types = {"mail"}}).ok());
  CHECK_FALSE(ExecutorTable::make({"exec"}, {.command = "cat", .command_types = {"shell"}}).ok());
}

TEST_CASE("a calculation takes the agent's time only if it names none") {
  const std::string sum = R"({"operation":"addition","values":[1])";
  CHECK(parse_calculation(sum + "}").value().duration == Millis(0));
  CHECK(parse_calculation(sum + "}", Millis(7)).value().duration == Millis(7));
  CHECK(parse_calculation(sum + R"(,"seconds":0})", Millis(7)).value().duration == Millis(0));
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

TEST_CASE("arguments arrive as they were written") {
  const auto script = parse_script(
      R"({"script":"echo \"[1.0] \\","args":[3.10,-0,1E3,1e999,123456789012345678901,true,"[2"],"n":1})");
  CHECK(script.value().text == R"(echo "[1.0] \)");
  CHECK(script.value().arguments ==
        Words{"3.10", "-0", "1E3", "1e999", "123456789012345678901", "true", "[2"});
}

TEST_CASE("a #! line is split only where one argument could not work") {
  CHECK(command_of("\r\n\t #! /bin/bash\t-e \nls") == Words{"/bin/bash", "-e", "f"});
  CHECK(plan_of("\n#!/usr/bin/perl\n1").value().script == "#!/usr/bin/perl\n1");
  CHECK(command_of("#!\nls") == Words{"/bin/sh", "f"});
  CHECK(command_of("#!/bin/bash -euo pipefail") == Words{"/bin/bash", "-euo", "pipefail", "f"});
  CHECK(command_of("#!/bin/env A=1 sh -e") == Words{"/bin/env", "A=1", "sh", "-e", "f"});
  for (const std::string& rest :
       {R"(-S A="b c" sh)"s, "-iS A=${B} sh"s, "--split-string=sh -e"s, std::string(300, 'a')})
    CHECK(command_of("#!/usr/bin/env " + rest) == Words{"/usr/bin/env", rest, "f"});
  CHECK(command_of("#!/bin/timeout 60  bash") == Words{"/bin/timeout", "60", "bash", "f"});
  CHECK(command_of("#!/bin/env -uPS1 bash") == Words{"/bin/env", "-uPS1", "bash", "f"});
  for (const std::string& rest : {"-w # -*- perl -*-"s, "-F' ' -f"s})
    CHECK(command_of("#!/bin/tool " + rest) == Words{"/bin/tool", rest, "f"});
  for (const std::string& rest :
       {""s, "A=1"s, "-S"s, "-S A=1"s, "--split-string=A=1"s, "-u FOO"s, "-S -iu FOO"s,
        "-S --uns FOO"s, R"(A="b c" sh)"s, std::string(5000, 'a')})
    CHECK(plan_of("#!/usr/bin/env " + rest).status().code() == ErrorCode::kInvalidArgument);
}

TEST_CASE("what a script asks for in vain gets a warning") {
  CHECK(plan_of(R"({"script":"ls","Env":{},"workDir":"/","owner":1})").value().warnings.size() ==
        2);
  CHECK(plan_of("# a comment\n\n#!/bin/bash -e\nls").value().warnings.size() == 1);
  CHECK(plan_of("cat <<E\n#!/bin/bash\nE").value().warnings.empty());
  CHECK(plan_of("#!/opt/venv/bin/python\n1", "PYTHON_SCRIPT").value().warnings.size() == 1);
  CHECK(plan_of("#!/usr/bin/env python3\n1", "PYTHON_SCRIPT").value().warnings.empty());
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
  CHECK_THAT(parse_calculation("{}").status().message(), Catch::Contains(R"("values":[1,2])"));
  CHECK_THAT(calculated("plus", "[1]"), Catch::Contains("addition"));
  CHECK_THAT(calculated("addition", "[]"), Catch::Contains("'values'"));
  CHECK_THAT(calculated("addition", R"([1],"seconds":-1)"), Catch::Contains("'seconds'"));
}

}  // namespace
}  // namespace baton::agent

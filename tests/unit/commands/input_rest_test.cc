#include "programs/baton/produce/input_rest.h"

#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "common/daemon/arguments.h"
#include "tests/support/catch.h"

using namespace baton;
using namespace baton::commands;

namespace {

using Why = InputRest::Why;

// A minimal `baton produce` command line for the advice to repeat.
struct Given {
  explicit Given(std::vector<std::string> words) {
    app.add_option("--manager", text);
    produce = app.add_subcommand("produce");
    produce->add_option("-q,--queue", text);
    produce->add_option("--key", text);
    produce->add_flag("--json-lines", flag);
    produce->add_option("--from-line", line);
    produce->add_option("--to-line", line);
    produce->add_option("FILE", input.paths);
    words.insert(words.begin(), "baton");
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    parse_arguments(app, static_cast<int>(argv.size()), argv.data());
    if (input.paths.empty()) input.paths.emplace_back("-");
  }

  CLI::App app{"", "baton"};
  CLI::App* produce = nullptr;
  TaskInput input;
  std::string text;
  bool flag = false;
  std::uint64_t line = 0;
};

}  // namespace

TEST_CASE("the advice continues where reading stopped, with the same flags") {
  const Given given({"--manager", "a:1", "produce", "-q", "pay", "--key=it's -5", "--json-lines",
                     "--from-line=2", "a", "b c", "d"});
  InputRest rest(*given.produce, given.input);
  rest.made();
  CHECK(rest.advice(std::nullopt).empty());
  CHECK(
      rest.advice(InputPlace{1, 70}) ==
      "  everything before line 70 of b c was produced. To continue:\n"
      "    baton --manager a:1 produce --queue pay --key 'it'\\''s -5' --json-lines --from-line 70 "
      "'b c' d\n");
  CHECK(rest.advice(InputPlace{2, 1}).ends_with("--json-lines d\n"));
}

TEST_CASE("the advice keeps the original --to-line") {
  Given given({"produce", "-q", "pay", "--from-line=2", "--to-line=100", "a", "b"});
  given.input.from_line = 2;
  given.input.to_line = 100;
  InputRest rest(*given.produce, given.input);
  rest.made();
  const std::string command = "\n    baton produce --queue pay --from-line 50 --to-line ";
  CHECK(rest.advice(InputPlace{0, 50}).ends_with(command + "100 a\n"));
  rest.missed({0, 50}, Why::kUnknown);
  rest.made();
  const std::string advice = rest.advice(InputPlace{0, 52});
  CHECK(advice.find(command + "50 a\n") != std::string::npos);
  CHECK(advice.ends_with(" --from-line 52 --to-line 100 a\n"));
}

TEST_CASE("the advice asks for the same standard input") {
  const Given given({"produce", "-q", "pay"});
  InputRest rest(*given.produce, given.input);
  rest.made();
  CHECK(rest.advice(InputPlace{0, 5}) ==
        "  everything before line 5 of standard input was produced. To continue: (with the same "
        "input)\n"
        "    baton produce --queue pay --from-line 5\n");
}

TEST_CASE("if nothing was confirmed, the advice is to run the command again") {
  const Given given({"produce", "-q", "pay", "a"});
  InputRest rest(*given.produce, given.input);
  CHECK(rest.advice(InputPlace{0, 1}) == "  nothing was confirmed: run the same command again\n");
}

TEST_CASE("an outage that lasts to the end needs only one command to continue") {
  const Given given({"produce", "-q", "pay", "a"});
  InputRest rest(*given.produce, given.input);
  rest.made();
  for (std::uint64_t line = 2; line < 9; ++line) rest.missed({0, line}, Why::kNotCreated);
  CHECK(rest.advice(std::nullopt).ends_with(" --from-line 2 a\n"));
  CHECK(rest.advice(InputPlace{0, 9}).ends_with(" --from-line 2 a\n"));
}

TEST_CASE("each gap gets its own command, so that no task is produced twice") {
  const Given given({"produce", "-q", "pay", "a", "b"});
  InputRest rest(*given.produce, given.input);
  rest.made();
  rest.missed({0, 2}, Why::kRefused);
  rest.made();
  rest.missed({0, 4}, Why::kNotCreated);
  rest.missed({0, 6}, Why::kNotCreated);
  rest.missed({1, 1}, Why::kUnknown);
  rest.made();
  CHECK(rest.advice(std::nullopt) ==
        "  not confirmed: line 2 of a\n"
        "  not confirmed: lines 4 to 6 of a. To retry:\n"
        "    baton produce --queue pay --from-line 4 --to-line 6 a\n"
        "  not confirmed: line 1 of b, no answer: the tasks may exist anyway. To retry:\n"
        "    baton produce --queue pay --to-line 1 b\n");
}

TEST_CASE("a named run goes on from its first gap, since nothing is made twice") {
  Given given({"produce", "-q", "pay", "a"});
  given.input.run = "december";
  InputRest rest(*given.produce, given.input);
  rest.made();
  rest.missed({0, 2}, Why::kUnknown);
  rest.made();
  CHECK(rest.advice(InputPlace{0, 4}).ends_with(" --from-line 2 a\n"));
}

TEST_CASE("whole files are named, and many of them are bounded") {
  std::vector<std::string> words{"produce", "-q", "pay"};
  for (int i = 0; i < 100; ++i) words.push_back("f" + std::to_string(i));
  Given given(words);
  given.input.form = TaskForm::kFiles;
  InputRest rest(*given.produce, given.input);
  rest.made();
  CHECK(rest.advice(InputPlace{98, 1}) ==
        "  everything before f98 was produced. To continue:\n    baton produce --queue pay f98 "
        "f99\n");
  CHECK(rest.advice(InputPlace{10, 1}).ends_with(" f28 f29 ... (and the 70 files after it)\n"));
  for (std::size_t i = 1; i < 100; i += 2) {
    rest.missed({i, 1}, Why::kNotCreated);
    rest.made();
  }
  CHECK(rest.advice(std::nullopt).ends_with("  and 40 more tasks: -o jsonl lists them all\n"));
}

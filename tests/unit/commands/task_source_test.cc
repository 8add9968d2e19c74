#include "programs/baton/produce/task_source.h"

#include <fstream>
#include <optional>
#include <utility>

#include "agent/exec/temporary_folder.h"
#include "tests/support/catch.h"

using namespace baton;
using namespace baton::commands;
using namespace std::chrono_literals;

namespace {

struct Files {
  std::string write(const std::string& name, const std::string& text) {
    std::ofstream(folder->path() + "/" + name) << text;
    return folder->path() + "/" + name;
  }
  // Returns all payloads, or the first error.
  Result<std::vector<std::string>> all(TaskForm form, std::vector<std::string> paths) {
    TaskInput input;
    input.form = form;
    input.paths = std::move(paths);
    return all(input);
  }
  Result<std::vector<std::string>> all(const TaskInput& input) {
    TaskSource source(loop, input, defaults);
    options.clear();
    places.clear();
    std::vector<std::string> payloads;
    std::optional<Status> ended;
    std::function<void()> more = [&] {
      source.read([&](Result<std::vector<SourceTask>> read) {
        if (!read.ok() || read.value().empty()) {
          ended = read.status();
          return;
        }
        for (SourceTask& task : read.value()) {
          payloads.push_back(std::move(task.payload));
          options.push_back(*task.options);
          places.push_back(task.place);
        }
        more();
      });
    };
    more();
    REQUIRE(loop.run_until([&] { return ended.has_value(); }, 30s));
    next = source.next_place();
    doubt = source.doubt();
    before_failure = payloads;
    if (!ended->ok()) return *ended;
    return payloads;
  }

  TaskOptions defaults;
  // Filled by all().
  std::vector<TaskOptions> options;
  std::vector<InputPlace> places;
  InputPlace next;
  std::string doubt;
  std::vector<std::string> before_failure;
  AsioLoop loop;
  std::unique_ptr<exec::TemporaryFolder> folder =
      exec::TemporaryFolder::make("baton-test-").value();
};

using Payloads = std::vector<std::string>;

}  // namespace

TEST_CASE("each line is a task, file after file, empty ones too") {
  Files files;
  const auto first = files.write("a", "one\n\ntwo");
  const auto second = files.write("b", "three\n");

  CHECK(files.all(TaskForm::kLines, {first, second}).value() ==
        Payloads{"one", "", "two", "three"});
  CHECK(files.all(TaskForm::kLines, {files.write("empty", "")}).value().empty());
}

TEST_CASE("each file is a task, newlines and all, also an empty one") {
  Files files;
  const auto paths = {files.write("a", "one\ntwo\n"), files.write("b", "")};
  CHECK(files.all(TaskForm::kFiles, paths).value() == Payloads{"one\ntwo\n", ""});
}

TEST_CASE("a file larger than a chunk is one task all the same") {
  Files files;
  const std::string large(1'000'000, 'x');
  CHECK(files.all(TaskForm::kFiles, {files.write("large", large)}).value() == Payloads{large});
  CHECK(files.all(TaskForm::kLines, {files.write("line", large + "\n")}).value() ==
        Payloads{large});
}

TEST_CASE("JSON lines carry any bytes") {
  Files files;
  const auto path = files.write("a", "{\"payload\":\"a\\nb\"}\n{\"payload_base64\":\"AP8=\"}\n");
  CHECK(files.all(TaskForm::kJsonLines, {path}).value() ==
        Payloads{"a\nb", std::string("\0\xff", 2)});
}

TEST_CASE("every task has the defaults, unless its line says otherwise") {
  Files files;
  files.defaults.priority = 7;
  REQUIRE(files.all(TaskForm::kLines, {files.write("a", "x\ny\n")}).ok());
  CHECK(files.options.at(1).priority == 7);
  const auto path = files.write("b", "{\"payload\":\"x\"}\n{\"payload\":\"y\",\"priority\":1}\n");
  REQUIRE(files.all(TaskForm::kJsonLines, {path}).ok());
  CHECK(files.options.at(0).priority == 7);
  CHECK(files.options.at(1).priority == 1);
}

TEST_CASE("a bad JSON line is named by its number") {
  Files files;
  const auto read =
      files.all(TaskForm::kJsonLines, {files.write("a", "{\"payload\":\"a\"}\nnonsense\n")});
  CHECK(read.status().code() == ErrorCode::kInvalidArgument);
  CHECK(read.status().message().find("line 2") != std::string::npos);
}

TEST_CASE("all tasks before a bad line are given, and reading ends at that line") {
  Files files;
  std::string text;
  for (int i = 1; i < 300; ++i) text += "{\"payload\":\"" + std::to_string(i) + "\"}\n";
  const auto good = files.write("good", "{\"payload\":\"0\"}\n");
  const auto bad = files.write("bad", text + "nonsense\n{\"payload\":\"x\"}\n");
  const auto read = files.all(TaskForm::kJsonLines, {good, bad});
  CHECK(read.status().message().starts_with("line 300 of " + bad + ": "));
  REQUIRE(files.before_failure.size() == 300);
  CHECK(files.before_failure.back() == "299");
  CHECK(files.places.back() == InputPlace{1, 299});
  CHECK(files.next == InputPlace{1, 300});
}

TEST_CASE("blank JSON lines are no tasks, wherever they stand") {
  Files files;
  const auto path =
      files.write("a", "\n{\"payload\":\"a\"}\r\n  \n\r\n\t{\"payload\":\"b\"} \n\n\n");
  CHECK(files.all(TaskForm::kJsonLines, {path}).value() == Payloads{"a", "b"});
  CHECK(files.places.back() == InputPlace{0, 5});
}

TEST_CASE("JSON lines that a program or a person wrote otherwise are refused with the cause") {
  const std::vector<std::pair<std::string, std::string>> wrong = {
      {"[\n{\"payload\":\"a\"},\n]\n", "jq -c '.[]'"},
      {"{\"payload\":\"a\"},\n", "a comma after the object"},
      {"{\"payload\":1e999}\n", "number is too large"},
      {"{\"payload\":\"a\",}\n", "invalid JSON: column 16"},
      {"\"{\"\"payload\"\":\"\"a\"\"}\"\n", "invalid JSON"},
      {"\"payload\"\n", "not a string"},
      {"// letters\n", "invalid JSON"},
      {"```json\n", "invalid JSON"},
      {"{\"payload\":\"gr\xfcn\"}\n", "not UTF-8"},
      {std::string("{\0\"\0", 4) + "\n", "UTF-16"},
      {"{\"payload\":\"a\"}\r{\"payload\":\"b\"}", "carriage returns do not end a line"}};
  Files files;
  for (const auto& [text, cause] : wrong) {
    const auto read = files.all(TaskForm::kJsonLines, {files.write("a", text)});
    INFO(text << read.status().message());
    CHECK(read.status().code() == ErrorCode::kInvalidArgument);
    CHECK(read.status().message().find("line 1 of ") != std::string::npos);
    CHECK(read.status().message().find(cause) != std::string::npos);
  }
}

TEST_CASE("only some lines of the first file, and then nothing else") {
  Files files;
  TaskInput input;
  input.paths = {files.write("a", "1\n2\n3\n4\n"), files.write("b", "5\n6\n")};
  input.from_line = 3;
  CHECK(files.all(input).value() == Payloads{"3", "4", "5", "6"});
  CHECK(files.places.front() == InputPlace{0, 3});
  input.to_line = 3;
  CHECK(files.all(input).value() == Payloads{"3"});
  input.to_line.reset();
  input.from_line = 5;  // Just past the last line: nothing is left to read.
  CHECK(files.all(input).value() == Payloads{"5", "6"});
  input.from_line = 6;
  CHECK(files.all(input).status().message().find("has only 4 lines") != std::string::npos);
}

TEST_CASE("a named run gives each task the same key again, and leaves keys of its own alone") {
  Files files;
  TaskInput input;
  input.form = TaskForm::kJsonLines;
  input.run = "december";
  input.paths = {files.write("a", "{\"payload\":\"x\"}\n\n{\"payload\":\"y\",\"key\":\"own\"}\n")};
  REQUIRE(files.all(input).ok());
  CHECK(files.options.at(0).key == "december:" + input.paths[0] + ":1");
  CHECK(files.options.at(1).key == "own");

  input.form = TaskForm::kLines;
  REQUIRE(files.all(input).ok());
  CHECK(files.options.at(2).key == "december:" + input.paths[0] + ":3");

  const std::string long_name(150, 'n');
  input.paths = {files.write(long_name, "x\n")};
  REQUIRE(files.all(input).ok());
  const std::string key = files.options.at(0).key;
  CHECK(key.size() < 60);
  REQUIRE(files.all(input).ok());
  CHECK(files.options.at(0).key == key);
}

TEST_CASE("UTF-16 is read as text, and whole files stay byte for byte") {
  Files files;
  const std::string wide("\xff\xfeg\0\xfc\0n\0\r\0\n\0b\0\r\0\n\0", 18);
  const auto path = files.write("wide", wide);
  CHECK(files.all(TaskForm::kLines, {path}).value() == Payloads{"g\xc3\xbcn", "b"});
  CHECK(files.all(TaskForm::kFiles, {path}).value() == Payloads{wide});
  CHECK(files.all(TaskForm::kLines, {files.write("cut", wide.substr(0, 17))})
            .status()
            .message()
            .find("UTF-16") != std::string::npos);
}

TEST_CASE("empty lines are tasks, with a warning if they end a file") {
  Files files;
  CHECK(files.all(TaskForm::kLines, {files.write("a", "one\n\r\n\n")}).value() ==
        Payloads{"one", "", ""});
  CHECK(files.doubt.ends_with("a ends with empty lines, which became empty tasks: 2"));
  for (const std::string text : {"\n", "\n\n", "one\n\ntwo\n", "one\n", ""}) {
    CHECK(files.all(TaskForm::kLines, {files.write("a", text)}).ok());
    CHECK(files.doubt.empty());
  }
}

TEST_CASE("a file with only carriage returns is one task, with a warning") {
  Files files;
  CHECK(files.all(TaskForm::kLines, {files.write("a", "one\rtwo\r")}).value() ==
        Payloads{"one\rtwo\r"});
  CHECK(files.doubt.find("tr '\\r' '\\n'") != std::string::npos);
  CHECK(files.all(TaskForm::kLines, {files.write("a", "one\rtwo\n")}).ok());
  CHECK(files.doubt.empty());
}

TEST_CASE("a file that is not there is named") {
  Files files;
  const auto read = files.all(TaskForm::kLines, {files.folder->path() + "/none"});
  CHECK(read.status().code() == ErrorCode::kNotFound);
  CHECK(read.status().message().find("/none") != std::string::npos);
}

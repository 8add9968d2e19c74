#include "programs/baton/kit/input_reader.h"

#include <filesystem>
#include <fstream>
#include <optional>

#include <fcntl.h>
#include <unistd.h>

#include "agent/exec/temporary_folder.h"
#include "tests/support/catch.h"

namespace input_reader_test {

using namespace baton;
using namespace baton::commands;
using namespace std::chrono_literals;

namespace {

constexpr Duration kPatience = 30s;

std::string read_once(AsioLoop& loop, InputReader& reader) {
  std::optional<std::string> got;
  reader.read([&](Result<std::string> bytes) { got = bytes.value(); });
  REQUIRE(loop.run_until([&] { return got.has_value(); }, kPatience));
  return *got;
}

}  // namespace

TEST_CASE("a file is read to its end") {
  AsioLoop loop;
  auto folder = exec::TemporaryFolder::make("baton-test-").value();
  const std::string path = folder->path() + "/file";
  std::ofstream(path) << "text";

  auto reader = InputReader::open(loop, path).value();
  CHECK(read_once(loop, *reader) == "text");
  CHECK(read_once(loop, *reader).empty());
}

TEST_CASE("a file that is not there, may not be read or is a folder is told apart") {
  AsioLoop loop;
  auto folder = exec::TemporaryFolder::make("baton-test-").value();

  CHECK(InputReader::open(loop, folder->path() + "/none").status().code() == ErrorCode::kNotFound);
  auto reader = InputReader::open(loop, folder->path()).value();
  std::optional<Status> status;
  reader->read([&](Result<std::string> bytes) { status = bytes.status(); });
  REQUIRE(loop.run_until([&] { return status.has_value(); }, kPatience));
  CHECK(status->code() == ErrorCode::kInvalidArgument);
}

TEST_CASE("an empty pipe holds up nothing else on the loop") {
  AsioLoop loop;
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  InputReader reader(loop, ends[0], "pipe");
  std::optional<std::string> got;
  reader.read([&](Result<std::string> bytes) { got = bytes.value(); });

  bool ran = false;
  loop.call_after(10ms, [&] { ran = true; });
  CHECK(loop.run_until([&] { return ran; }, kPatience));
  CHECK_FALSE(got.has_value());

  REQUIRE(::write(ends[1], "late", 4) == 4);
  CHECK(loop.run_until([&] { return got.has_value(); }, kPatience));
  CHECK(got == "late");
  ::close(ends[1]);
  CHECK(read_once(loop, reader).empty());
}

TEST_CASE("lines are cut wherever the chunks were, and a last one without a newline counts") {
  LineSplitter lines;
  std::string line;

  REQUIRE(lines.add("on").ok());
  CHECK_FALSE(lines.next(line));
  REQUIRE(lines.add("e\n\ntwo\nthr").ok());
  REQUIRE(lines.next(line));
  CHECK(line == "one");
  REQUIRE(lines.next(line));
  CHECK(line.empty());
  REQUIRE(lines.next(line));
  CHECK(line == "two");
  CHECK_FALSE(lines.next(line));
  REQUIRE(lines.add("ee").ok());
  REQUIRE(lines.end().ok());
  REQUIRE(lines.next(line));
  CHECK(line == "three");
  CHECK_FALSE(lines.next(line));
}

TEST_CASE("a newline at the end begins no further line") {
  LineSplitter lines;
  std::string line;
  REQUIRE(lines.add("one\n").ok());
  REQUIRE(lines.end().ok());
  CHECK(lines.next(line));
  CHECK_FALSE(lines.next(line));
}

TEST_CASE("text lines may end in CRLF, and payloads are otherwise unchanged") {
  const std::string file = "\xef\xbb\xbfone\r\ntwo\rthree\n\r\r\n\r\nlast\r";
  const auto read = [&](LineForm form) {
    LineSplitter lines(form);
    REQUIRE(lines.add(file).ok());
    REQUIRE(lines.end().ok());
    std::vector<std::string> all;
    for (std::string line; lines.next(line);) all.push_back(line);
    return all;
  };
  CHECK(read(LineForm::kText) == std::vector<std::string>{"one", "two\rthree", "\r", "", "last\r"});
  CHECK(read(LineForm::kExact) ==
        std::vector<std::string>{"\xef\xbb\xbfone\r", "two\rthree", "\r\r", "\r", "last\r"});
}

TEST_CASE("standard input that was closed is said to be closed") {
  AsioLoop loop;
  const int writable = ::open("/dev/null", O_WRONLY);
  InputReader reader(loop, writable, "standard input");
  std::optional<Status> status;
  reader.read([&](Result<std::string> bytes) { status = bytes.status(); });
  REQUIRE(loop.run_until([&] { return status.has_value(); }, kPatience));
  CHECK(status->message() == "standard input is closed");
}

}  // namespace input_reader_test
